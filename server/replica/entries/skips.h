/* skips.h: the way out when a command of the log crashes every node that applies it.
 *
 * The operator names the command in the setting skip-command (skip_rule.h). The setting skips nothing: a node
 * that has it only *waits* before the command's entry, while Raft goes on. A leader that waits proposes a
 * *decision*, kvd.skip with a rule as its argument. The decision stands later in the log than the command, so
 * a waiting node reads ahead. When it finds a committed decision, it skips what the rule covers. So what is
 * skipped depends on the log alone, and never on the setting of one node.
 *
 * From the command's entry on, the rule is in the map's row MAP_ROW_SKIPS. So checkpoints, snapshots and
 * backups carry it. A node that comes to a decision whose rule is not in the row has run the command. Its
 * data differs, and it stops.
 *
 * The rule stays until a leader's setting does not name its place. That leader proposes its *end*: kvd.skip
 * with a minus sign before the rule. An end counts from where it stands in the log, so nobody waits for it.
 * Then the log is dropped up to the command. So a new member gets a snapshot, and needs no setting.
 */
#ifndef SKIPS_H
#define SKIPS_H

#include "entry_commands.h"
#include "skip_rule.h"

struct replica;

#define SKIPS_ERROR                                                                                          \
    "ERR this command was not carried out: an operator has excluded it after a crash (skip-command)"

struct skips {
    struct byte_buffer decided;     /* rules of decisions that were read ahead, in the order of the log */
    uint64_t read_index;            /* the log was read ahead up to here */
    struct raft_entry_id proposed;  /* the last decision or end of this node */
    uint64_t told_ms;               /* when the log line said last why this node waits */
    struct entry_commands commands; /* of the entry that is looked at */
    uint32_t entry_rules;           /* its rules version */
    bool are_in_force;              /* the row has rules for the entry that is being applied */
};

/* Between entries. A leader proposes what its setting asks for. True: the next committed entry must not be
 * applied yet. */
bool skips_wait(struct replica *replica);
/* Reading ahead: notes the entry if it is a decision. It is committed, and not applied. */
void skips_note_entry(struct replica *replica, const uint8_t *payload, size_t size);

/* Before an entry of commands begins. False: it is a decision that this node has not followed, and the
 * replica stops. */
bool skips_check_entry(struct replica *replica, const struct entry_commands *commands);
/* After map_begin_entry(). */
void skips_begin_entry(struct replica *replica, const struct entry_commands *commands, uint64_t index);
/* Only while they are in force. True: the command must not run. */
bool skips_cover(struct replica *replica, struct skip_place place, const struct command_call *call);
/* False: this node knows of no rule, in its setting or in the log. */
bool skips_may_cover(const struct replica *replica);
/* At the leader. True: it would be skipped in the next entry. */
bool skips_will_cover(const struct replica *replica, const struct command_call *call);

void skips_deinit(struct replica *replica);

#endif
