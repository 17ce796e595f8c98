/* notifications.h: what entries tell the subscribers of this node: the events of keys (key_events.h), and the
 * messages of transactions and scripts. The promises are in docs/pubsub.md.
 *
 * Each node makes its own, while it applies entries: none travels. The events of a command leave when it has
 * ended: behind its reply, and before the next command runs. None is dropped: applying waits instead.
 * A message leaves at once, so the earlier events of its transaction or script do too.
 */
#ifndef NOTIFICATIONS_H
#define NOTIFICATIONS_H

#include "key_events.h"
#include "lane_mark.h"
#include "raft.h"

struct replica;

struct notifications {
    const struct lane_mark *mark;       /* of the command that is being applied */
    struct key_events *events;          /* of the same command */
    struct raft_entry_id last_at_start; /* of the log. Its events, and earlier ones, may have left before */
    bool is_new;                /* the entry that is being applied: it was not in the log at the start */
    struct byte_buffer channel; /* room for a name */
};

/* `last`: of the log. */
void notifications_start(struct replica *replica, struct raft_entry_id last);
void notifications_deinit(struct replica *replica);
/* Says in the record which ones are wanted of this entry. */
void notifications_begin_entry(struct replica *replica, struct raft_entry_id id, struct key_events *events,
                               const struct lane_mark *mark);
/* True: the next command waits for a later turn. This limits the backlog that SUBSCRIBE and new messages
 * wait behind. */
bool notifications_are_far_behind(const struct replica *replica);
/* False: it has to wait for a later turn, because subscribers are behind. */
bool notifications_send(struct replica *replica, const struct key_event *event);
/* A snapshot is about to take the place of entries. Subscribers are closed if these entries may have had
 * events or messages. */
void notifications_note_snapshot(struct replica *replica, const struct map *new_map);

#endif
