/* patience.c: how long a client waits for an answer at most. docs/direct.md names each longer wait.
 *
 * Most clients give up after 2 to 5 seconds and send their command again. A write could then happen twice. So
 * a command has one time limit for everything that it waits for: a leader, a place in the log, a majority,
 * and a leader again if its entry was lost. When the time is over, it gets an answer.
 *
 * The time begins when the command could first have been answered: when it arrived, or when the cluster
 * last answered a request before it. An error, or the answer to a local command, is no such moment: requests
 * that arrived together have waited equally long. The time begins anew after the client itself held its
 * command up by not taking replies.
 *
 * A wait that has no timeout (wait_reason.h) does not count against the requests behind it. But it does count
 * once a request of the pipeline has timed out. Otherwise each such wait would add a whole timeout.
 *
 * The log takes commands in one order. So those behind much else are late, and not lost. As long as there is
 * a leader, nobody is given up while large entries are committed one after the other (up to a limit), nor
 * before what is on its way has had the time that it needs on a slow link. What has not begun, because too
 * much is on its way, waits as long as there is a leader.
 *
 * Time does not count while scripts hold up the leader's writes, or while this node repairs itself. A
 * follower that lags gets no such time: its commands wait for the follower itself (remote_scripts.c).
 *
 * A plain client that is willing to wait for items also waits for the cluster (patient_until_ms).
 */
#include "patience.h"

#include "batch.h"
#include "client.h"
#include "forwarding.h"
#include "membership.h"
#include "minimum.h"
#include "replica_state.h"

enum {
    /* A command that begins late still has one such part of its time. By default that ends before 2 s. */
    TIME_LEFT_PARTS = 10,
    /* So many times its limit a command may be late while the cluster is busy. */
    LATE_TIMES = 3,
    LATE_LOOK_MS = 100,
};

/* ---- what moves the clock ---- */

inline void patience_start(const struct replica *replica, struct slot *slot)
{
    slot->waiting_since_ms = replica->now_ms;
    slot->renewed_ms = 0;
}

void patience_give_new_time(const struct replica *replica, struct replica_client *client)
{
    for (uint64_t n = client->next_slot; n < client->end_slot; n++) {
        struct slot *slot = client_slot(client, n);
        patience_start(replica, slot);
        slot->arrived_ns = 0;
    }
}

void patience_note_wait(const struct replica *replica, struct slot *slot, enum wait_reason why)
{
    if (!wait_reason_times_out(why)) {
        patience_start(replica, slot);
        slot->was_begun = false;
    }
}

void patience_begin(const struct replica *replica, struct slot *slot)
{
    uint64_t limit_ms = replica->options.command_timeout_ms;
    uint64_t waited_max_ms = limit_ms - limit_ms / TIME_LEFT_PARTS;
    if (!slot->was_begun && replica->now_ms - slot->waiting_since_ms > waited_max_ms) {
        slot->waiting_since_ms = replica->now_ms - waited_max_ms;
    }
    slot->was_begun = true;
}

void patience_renew(const struct replica *replica, struct slot *slot)
{
    const uint64_t busy_ms = replica->batches->busy_ms;
    const uint64_t most_ms = LATE_TIMES * replica->options.command_timeout_ms;
    if (busy_ms > slot->waiting_since_ms && slot->renewed_ms < most_ms) {
        const uint64_t ms = min_u64(busy_ms - slot->waiting_since_ms, most_ms - slot->renewed_ms);
        slot->waiting_since_ms += ms;
        slot->renewed_ms += (uint32_t)ms;
    }
}

void patience_follow(struct slot *slot, uint64_t served_ms)
{
    if (served_ms > slot->waiting_since_ms) {
        slot->waiting_since_ms = served_ms;
        slot->renewed_ms = 0;
    }
}

static bool is_late(const struct replica_client *client, const struct slot *slot)
{
    const struct replica *replica = client->replica;
    return replica->now_ms - slot->waiting_since_ms >=
           min_u64(replica->options.command_timeout_ms, patience_leader_wait_ms(replica, client));
}

uint64_t patience_end(struct replica_client *client, bool was_served, bool is_error)
{
    const struct slot *slot = client_slot(client, client->first_slot);
    client->has_timed_out = !was_served && (client->has_timed_out || (is_error && is_late(client, slot)));
    return was_served ? client->replica->now_ms : slot->waiting_since_ms;
}

void patience_pass_on(struct replica_client *client, uint64_t since_ms)
{
    if (client->first_slot == client->end_slot) {
        client->has_timed_out = false;
    } else if (!client->has_timed_out) {
        patience_follow(client_slot(client, client->first_slot), since_ms);
    }
}

void patience_restart_all(struct replica *replica)
{
    FOR_EACH_CLIENT (client, replica) {
        for (uint64_t n = client->first_slot; n < client->end_slot; n++) {
            patience_start(replica, client_slot(client, n));
        }
    }
}

/* ---- what it shows ---- */

/* A plain client has nobody else to ask. */
uint64_t patience_leader_wait_ms(const struct replica *replica, const struct replica_client *client)
{
    const struct replica_options *options = &replica->options;
    const enum wait_reason why = client->waits_for;

    if (client->info.is_plain) {
        return options->command_timeout_ms;
    }
    /* parking-time may be shorter than a round trip, for which requests also wait in a healthy cluster. */
    const bool is_outage = why == BEGUN || why == WAIT_LEADER || why == WAIT_REPAIR || why == WAIT_VERSION ||
                           (wait_reason_times_out(why) && replica->seen.leader == RAFT_NODE_NONE);
    return is_outage ? options->parking_ms : max_u64(options->parking_ms, options->command_timeout_ms);
}

static uint64_t waited_ms(const struct replica *replica, const struct replica_client *client)
{
    return replica->now_ms - client_slot(client, client->next_slot)->waiting_since_ms;
}

/* Otherwise an earlier request must be answered first. */
static bool next_could_be_answered(const struct replica_client *client)
{
    return client->next_slot == client->first_slot;
}

/* True: there is a leader, and what is on its way to it or from it may still arrive. */
static bool may_be_late(const struct replica *replica, uint64_t due_ms)
{
    const uint64_t limit_ms = replica->options.command_timeout_ms, busy_ms = replica->batches->busy_ms;
    if (!replica_leads(replica) && (raft_leader(replica->raft) == RAFT_NODE_NONE ||
                                    replica->now_ms - raft_leader_contact_ms(replica->raft) >= limit_ms)) {
        return false;
    }
    const uint64_t bytes = replica->forwarding->bytes + batch_bytes_on_way(replica);
    return replica->now_ms < due_ms + bytes / FORWARDING_BYTES_PER_MS ||
           (replica->now_ms < busy_ms + limit_ms && replica->now_ms < due_ms + LATE_TIMES * limit_ms) ||
           (replica_leads(replica) && replica->now_ms < replica->batches->large_entries_until_ms);
}

uint64_t patience_due_ms(const struct replica *replica, const struct replica_client *client, uint64_t number)
{
    uint64_t limit_ms = replica->options.command_timeout_ms;
    const struct slot *slot = client_slot(client, number);
    uint64_t due_ms = slot->waiting_since_ms + limit_ms;
    bool could_be_answered = !client->open || number == client->first_slot;
    if (replica->now_ms < client_patient_until_ms(client)) {
        return replica->now_ms + LATE_LOOK_MS;
    }
    if (due_ms <= replica->now_ms && may_be_late(replica, due_ms - slot->renewed_ms)) {
        return replica->now_ms + LATE_LOOK_MS;
    }
    return could_be_answered || due_ms > replica->now_ms ? due_ms
                                                         : replica->now_ms + limit_ms / TIME_LEFT_PARTS;
}

bool patience_with_leader_is_over(const struct replica *replica, const struct replica_client *client)
{
    /* A removed node will not hear of a leader any more. */
    return replica->membership->left ||
           (next_could_be_answered(client) && replica->now_ms >= client_patient_until_ms(client) &&
            waited_ms(replica, client) >= patience_leader_wait_ms(replica, client));
}

bool patience_is_over(const struct replica *replica, const struct replica_client *client)
{
    return client_slot(client, client->next_slot)->was_begun && next_could_be_answered(client) &&
           replica->now_ms >= client_patient_until_ms(client) &&
           waited_ms(replica, client) >= replica->options.command_timeout_ms;
}
