/* deferred_polls.c: see deferred_polls.h. */
#include "deferred_polls.h"

#include "clocks.h"
#include "entry_codec.h"
#include "group_delivery.h"
#include "leader_commands.h"
#include "map_pace.h"
#include "peers.h"
#include "replica_state.h"
#include "rules.h"
#include "serving_writes.h"
#include "settlement.h"

#include <string.h>

enum {
    POLL_TERM_SHIFT = 40, /* the ranks that a leader gives are above those of earlier ones */
    AWAITED_PARTS = 4,    /* of the election timeout: so long a new leader waits to hear of a node's polls */
};

/* ---- messages ---- */

bool deferred_polls_read(struct argument *bytes, struct polls_head *head, struct argument *changes)
{
    if (!frame_take_fixed(bytes, head, sizeof *head) || head->changes_bytes > bytes->size) {
        return false;
    }
    *changes = (struct argument){bytes->bytes, head->changes_bytes};
    *bytes = (struct argument){bytes->bytes + changes->size, bytes->size - changes->size};
    return true;
}

void deferred_polls_on_message(struct replica *replica, uint64_t node_id, const struct raft_payload *message)
{
    struct deferred_polls *polls = replica->deferred_polls;
    struct argument rest = {message->bytes, message->size}, changes;
    struct polls_head head;
    if (replica->raft != NULL && deferred_polls_read(&rest, &head, &changes) && rest.size == 0 &&
        head.node_id == node_id) {
        byte_buffer_append(head.is_receipt ? &polls->receipts : &polls->requests, message->bytes,
                           message->size);
        replica_wake(replica);
    }
}

/* It frees the changes. */
static void send_to(struct replica *replica, uint64_t node_id, struct polls_head head,
                    struct byte_buffer *changes)
{
    head.node_id = replica->options.node_id;
    head.term = raft_get_term(replica->raft);
    head.changes_bytes = (uint32_t)byte_buffer_size(changes);
    if (head.changes_bytes == 0) {
        return;
    }
    struct raft_payload *message = raft_payload_create((uint32_t)sizeof head + head.changes_bytes);
    message->size = (uint32_t)sizeof head + head.changes_bytes;
    memcpy(mempcpy(message->bytes, &head, sizeof head), byte_buffer_front(changes), head.changes_bytes);
    byte_buffer_deinit(changes);
    if (node_id == head.node_id) {
        deferred_polls_on_message(replica, node_id, message);
    } else {
        replica->io.send(replica->io.context, node_id,
                         &(struct bus_message){.type = BUS_MESSAGE_POLLS, .bytes = message});
    }
    raft_payload_unref(message);
}

uint64_t deferred_polls_send(struct replica *replica, const struct poll_change *change,
                             const uint8_t *command)
{
    poll_changes_write(&replica->deferred_polls->unsent, change, command);
    return replica->deferred_polls->serial + 1;
}

/* ---- the leader ---- */

static void defer(struct waiters *waiters, struct pop_waiter *waiter, const struct poll_change *change,
                  const uint8_t *command)
{
    waiters_drop_deferred(waiters, waiter);
    poll_changes_write(&waiter->deferred.change, change, command);
    TAILQ_INSERT_TAIL(&waiters->deferred, waiter, deferred.link);
}

/* False: it has not applied all that earlier leaders have left. */
static bool follow_term(struct replica *replica)
{
    struct deferred_polls *polls = replica->deferred_polls;
    const uint64_t term = raft_get_term(replica->raft);
    if (polls->term != term && map_get_meta(replica->map)->applied_term == term) {
        polls->term = term;
        polls->last_poll = term << POLL_TERM_SHIFT;
        polls->logged_index = 0;
        polls->awaited_until_ms = replica->now_ms + replica->options.election_timeout_ms / AWAITED_PARTS;
        FOR_EACH_WAITER (waiter, replica->waiters) {
            struct pop_content content;
            waiters_read(waiter, &content);
            if (content.news.polls && waiter->has_rank) {
                waiter->process->owes_polls = true;
                defer(replica->waiters, waiter, &(struct poll_change){content.ticket, .is_paused = true},
                      NULL);
            }
            pop_ticket_end(&content);
        }
    }
    return polls->term == term;
}

/* Otherwise it would get an error for a key's type, or make its consumer again. */
static bool would_only_wait(struct replica *replica, const struct pop_waiter *waiter)
{
    struct pop_content content;
    waiters_read(waiter, &content);
    const struct command_context now = {.map = replica->map, .log_time_ms = clocks_stamp_ms(replica)};
    struct map_task nobody_waits = {0}, *before = map_set_task(replica->map, &nobody_waits);
    bool waits = true;
    for (uint32_t i = 0; i < content.pop.keys_count && waits; i++) {
        const struct argument *key = &content.pop.keys[i];
        waits =
            content.read.has_group
                ? group_delivery_has_consumer(&now, content.database, key, &content.read)
                : !map_look(replica->map, content.database, key->bytes, key->size, &(struct map_value){0});
    }
    (void)map_set_task(replica->map, before);
    pop_ticket_end(&content);
    return waits && nobody_waits.stop == TASK_GOES_ON;
}

static void answer(struct replica *replica, const struct polls_head *head, struct argument changes)
{
    struct byte_buffer taken = {0};
    struct poll_change change;
    const uint8_t *command;
    while (poll_changes_take(&changes, &change, &command)) {
        struct pop_waiter *waiter = waiters_find(replica->waiters, change.ticket);
        if (waiter == NULL || !waiter->has_rank || head->serial < waiter->deferred.serial) {
            continue;
        }
        if (!change.is_paused && change.rank.order == 0) {
            change.is_paused = change.is_refused = !would_only_wait(replica, waiter);
            change.rank =
                (struct wait_rank){replica->waiters->sequence, ++replica->deferred_polls->last_poll};
        }
        waiter->process->owes_polls = false;
        waiter->deferred.serial = head->serial;
        defer(replica->waiters, waiter, &change, command);
        change.command_bytes = 0;
        poll_changes_write(&taken, &change, NULL);
    }
    const struct polls_head receipt = {
        .serial = head->serial, .index = raft_last_index(replica->raft), .is_receipt = true};
    send_to(replica, head->node_id, receipt, &taken);
}

/* If scripts have served waiters on their draft, nothing may change until their entry has left. */
static bool can_answer(struct replica *replica, const struct polls_head *head)
{
    return follow_term(replica) && !replica->is_within_command &&
           !(replica->deferred_polls->draft_has_served && batch_has_scripts(replica)) &&
           map_get_meta(replica->map)->applied_index >= head->index;
}

void deferred_polls_tick(struct replica *replica)
{
    struct deferred_polls *polls = replica->deferred_polls;
    struct polls_head head;
    if (raft_leader(replica->raft) != RAFT_NODE_NONE && !replica_is_leader(replica)) {
        polls->last_leader = raft_leader(replica->raft);
    }
    polls->draft_has_served &= batch_has_scripts(replica);
    if (byte_buffer_size(&polls->unsent) > 0 && raft_leader(replica->raft) != RAFT_NODE_NONE) {
        head = (struct polls_head){.serial = ++polls->serial,
                                   .index = map_get_meta(replica->map)->applied_index};
        send_to(replica, raft_leader(replica->raft), head, &polls->unsent);
    }
    struct argument rest = argument_of_buffer(&polls->requests), changes;
    while (deferred_polls_read(&rest, &head, &changes)) {
        if (replica_is_leader(replica) && head.term == raft_get_term(replica->raft)) {
            if (!can_answer(replica, &head)) {
                return;
            }
            answer(replica, &head, changes);
        }
        byte_buffer_consume(&polls->requests, sizeof head + changes.size);
    }
    byte_buffer_deinit(&polls->requests);
}

/* As many as fit into one entry. */
static bool propose_some(struct replica *replica)
{
    struct waiters *waiters = replica->waiters;
    struct byte_buffer settlement = {0};
    struct raft_entry_id id;
    const struct pop_waiter *end = TAILQ_FIRST(&waiters->deferred);
    settlement_begin(&settlement, SETTLEMENT_POLLS, 0, 0);
    do {
        byte_buffer_append(&settlement, byte_buffer_front(&end->deferred.change),
                           byte_buffer_size(&end->deferred.change));
        end = TAILQ_NEXT(end, deferred.link);
    } while (end != NULL && byte_buffer_size(&settlement) < replica->options.entry_bytes_max);
    const bool is_proposed = leader_commands_propose_alone(
        replica, COMMAND_OPCODE_SETTLE, argument_of_buffer(&settlement), rules_in_force(replica), &id);
    byte_buffer_deinit(&settlement);
    if (!is_proposed) {
        return false;
    }
    replica->deferred_polls->logged_index = id.index;
    while (TAILQ_FIRST(&waiters->deferred) != end) {
        waiters_drop_deferred(waiters, TAILQ_FIRST(&waiters->deferred));
    }
    return true;
}

/* Entries that are not applied yet may add waiters. Then the disks are busy anyway. */
static bool may_serve(const struct replica *replica, const struct batch *batch)
{
    const struct argument commands = {batch->payload->bytes + ENTRY_HEADER_BYTES,
                                      batch_commands_bytes(batch)};
    return replica->is_within_entry ||
           map_get_meta(replica->map)->applied_index != raft_last_index(replica->raft) ||
           serving_writes_are_among(replica->waiters, replica->map, commands);
}

/* Otherwise a push would pass over their workers. A leader that has fallen silent is not awaited. */
static bool awaits_nodes(const struct replica *replica)
{
    const struct deferred_polls *polls = replica->deferred_polls;
    FOR_EACH_PROCESS (process, replica->waiters) {
        const struct peer *peer = peers_find(replica, process->node_id);
        if (process->owes_polls && replica->now_ms < polls->awaited_until_ms && peer != NULL &&
            peer->dialled && peer->hello.process_id == process->id &&
            (process->node_id != polls->last_leader ||
             replica->now_ms < peer->heard_ms + replica->options.election_timeout_ms / 2)) {
            return true;
        }
    }
    return false;
}

bool deferred_polls_precede(struct replica *replica, const struct batch *batch)
{
    bool may_go = follow_term(replica);
    if (!TAILQ_EMPTY(&replica->waiters->deferred) && may_serve(replica, batch)) {
        may_go = may_go && !awaits_nodes(replica);
        while (may_go && !TAILQ_EMPTY(&replica->waiters->deferred)) {
            may_go = propose_some(replica);
        }
    }
    return may_go;
}

bool deferred_polls_allow_draft(struct replica *replica)
{
    struct deferred_polls *polls = replica->deferred_polls;
    const bool allows = replica_is_leader(replica) && follow_term(replica) &&
                        TAILQ_EMPTY(&replica->waiters->deferred) &&
                        map_get_meta(replica->map)->applied_index >= polls->logged_index;
    polls->draft_has_served |= allows;
    return allows;
}

void deferred_polls_destroy(struct replica *replica)
{
    byte_buffer_deinit(&replica->deferred_polls->unsent);
    byte_buffer_deinit(&replica->deferred_polls->receipts);
    byte_buffer_deinit(&replica->deferred_polls->requests);
}
