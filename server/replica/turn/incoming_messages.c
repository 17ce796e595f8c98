/* incoming_messages.c: hands each message of another node to its part. */
#include "all_nodes.h"
#include "caches.h"
#include "channels.h"
#include "clocks.h"
#include "deferred_polls.h"
#include "formation.h"
#include "forwarding.h"
#include "leader_story.h"
#include "leases.h"
#include "membership.h"
#include "peers.h"
#include "priorities.h"
#include "promises.h"
#include "remote_scripts.h"
#include "replica_state.h"
#include "report.h"
#include "scripting.h"
#include "settling.h"
#include "verdicts.h"
#include "vitals.h"

/* The messages by which a node promises something. They are counted. */
static bool is_promise(const struct raft_message *message)
{
    return message->type == RAFT_MESSAGE_PRE_VOTE_RESPONSE || message->type == RAFT_MESSAGE_VOTE_RESPONSE ||
           message->type == RAFT_MESSAGE_APPEND_RESPONSE ||
           message->type == RAFT_MESSAGE_HEARTBEAT_RESPONSE || message->type == RAFT_MESSAGE_READ_INDEX;
}

/* By our address book, the id of a node may belong to another disk, if that node knows a newer membership
 * than we do. We listen to it, but its promises do not count as those of the member in our book. */
static bool speaks_for_itself(const struct replica *replica, const struct peer *peer)
{
    const struct replica_member *member =
        members_find_const(&replica->membership->members, peer->member.node_id);
    return member == NULL || member->disk_id == 0 || !peer->hello_known ||
           member->disk_id == peer->hello.disk_id;
}

static void on_commands(struct replica *replica, uint64_t peer, const struct bus_commands *commands)
{
    if (replica->raft != NULL && !replica->stopping) {
        remote_scripts_on_wait(replica, peer, commands);
        forwarding_on_commands(replica, commands);
        settling_on_commands(replica, commands);
    }
}

static void on_raft(struct replica *replica, uint64_t peer, const struct bus_message *message)
{
    if (message->raft.from != peer || replica->raft == NULL || replica->stopping || replica->is_suspended) {
        return;
    }
    const struct peer *known = peers_find(replica, peer);
    if (known == NULL || (is_promise(&message->raft) && !speaks_for_itself(replica, known))) {
        return;
    }
    if (message->raft.type == RAFT_MESSAGE_VOTE_RESPONSE && !message->raft.reject) {
        promises_note(replica, peer, known->hello.disk_id, message->raft.term, 0);
    }
    peers_note_message(replica, peer, message->wall_clock_ms);
    leader_story_on_message(replica, &message->raft);
    bool was_stale = !replica_has_fresh_leader(replica);
    struct raft_message raft = message->raft; /* borrowed for the call */
    leases_count_from_now(replica, &raft);
    if (raft.entries_count > 0) { /* the node may have stood still since this turn began */
        replica_look_for_pause(replica, replica_now_us(replica) / 1000);
    }
    raft_step(replica->raft, &raft);
    if (was_stale && replica_has_fresh_leader(replica)) {
        replica_wake(replica); /* waiting commands can be redirected again */
    }
}

static void on_vitals(struct replica *replica, uint64_t peer, const struct bus_vitals *vitals)
{
    vitals_on_message(replica, peer, vitals);
    priorities_on_vitals(replica, peer, &vitals->priority);
    if (!replica->stopping && !scripting_is_busy(replica)) { /* a long script would have to begin again */
        priorities_maybe_hand_over(replica, peer);
    }
}

void replica_on_message(struct replica *replica, uint64_t peer, const struct bus_message *message)
{
    peers_note_heard(replica, peer);
    switch (message->type) {
    case BUS_MESSAGE_FORMATION:
        formation_on_message(replica, peer, &message->formation);
        return;
    case BUS_MESSAGE_RAFT:
        on_raft(replica, peer, message);
        return;
    case BUS_MESSAGE_REPORT:
        report_on_message(replica, peer, &message->report);
        return;
    case BUS_MESSAGE_STATE:
        report_on_state(replica, peer, &message->state);
        clocks_on_state(replica, peer, &message->state);
        return;
    case BUS_MESSAGE_COMMANDS:
        on_commands(replica, peer, &message->commands);
        return;
    case BUS_MESSAGE_VITALS:
        on_vitals(replica, peer, &message->vitals);
        return;
    case BUS_MESSAGE_CHANNELS:
        relay_on_frame(replica, &replica->channels->relay, peer, &message->channels);
        return;
    case BUS_MESSAGE_USES:
        key_uses_take_news(&replica->caches->uses, message->bytes->bytes, message->bytes->size);
        return;
    case BUS_MESSAGE_CLIENTS:
        all_nodes_on_message(replica, peer, message->bytes);
        return;
    case BUS_MESSAGE_POLLS:
        deferred_polls_on_message(replica, peer, message->bytes);
        return;
    case BUS_MESSAGE_CONDITION:
        verdicts_on_condition(replica, peer, message->bytes);
        return;
    case BUS_MESSAGE_VERDICT:
        verdicts_on_verdict(replica, peer, message->bytes);
        return;
    case BUS_MESSAGE_REFUSED:
        replica_on_refused(replica, peer, &message->refused);
        return;
    case BUS_MESSAGE_HELLO: /* the connection took them: see BUS_MESSAGES */
    case BUS_MESSAGE_PROOF:
    case BUS_MESSAGE_JOIN_ANSWER:
    case BUS_MESSAGE_SNAPSHOT_BEGIN:
    case BUS_MESSAGE_SNAPSHOT_END:
        return;
    }
}
