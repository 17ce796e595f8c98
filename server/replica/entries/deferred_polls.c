/* deferred_polls.c: see deferred_polls.h. */
#include "deferred_polls.h"

#include "entry_codec.h"
#include "leader_commands.h"
#include "replica_state.h"
#include "rules.h"
#include "serving_writes.h"
#include "settlement.h"

#include <string.h>

enum { POLL_TERM_SHIFT = 40 }; /* the ranks that a leader gives are above those of earlier ones */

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
        FOR_EACH_WAITER (waiter, replica->waiters) {
            struct pop_content content;
            waiters_read(waiter, &content);
            if (content.news.polls && waiter->has_rank) {
                defer(replica->waiters, waiter, &(struct poll_change){content.ticket, .is_paused = true},
                      NULL);
            }
            pop_ticket_end(&content);
        }
    }
    return polls->term == term;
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
        if (change.rank.order == 0) {
            change.rank =
                (struct wait_rank){replica->waiters->sequence, ++replica->deferred_polls->last_poll};
        }
        waiter->deferred.serial = head->serial;
        defer(replica->waiters, waiter, &change, command);
        change.command_bytes = 0;
        poll_changes_write(&taken, &change, NULL);
    }
    const struct polls_head receipt = {
        .serial = head->serial, .index = raft_last_index(replica->raft), .is_receipt = true};
    send_to(replica, head->node_id, receipt, &taken);
}

/* Scripts have served waiters on their draft. So nothing may change until their entry has left. */
static bool can_answer(struct replica *replica, const struct polls_head *head)
{
    return follow_term(replica) && !batch_has_scripts(replica) &&
           map_get_meta(replica->map)->applied_index >= head->index;
}

void deferred_polls_tick(struct replica *replica)
{
    struct deferred_polls *polls = replica->deferred_polls;
    struct polls_head head;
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

bool deferred_polls_precede(struct replica *replica, const struct batch *batch)
{
    bool may_go = follow_term(replica);
    if (!TAILQ_EMPTY(&replica->waiters->deferred) && may_serve(replica, batch)) {
        while (may_go && !TAILQ_EMPTY(&replica->waiters->deferred)) {
            may_go = propose_some(replica);
        }
    }
    return may_go;
}

bool deferred_polls_are_applied(struct replica *replica)
{
    return replica_is_leader(replica) && follow_term(replica) && TAILQ_EMPTY(&replica->waiters->deferred) &&
           map_get_meta(replica->map)->applied_index >= replica->deferred_polls->logged_index;
}

void deferred_polls_destroy(struct replica *replica)
{
    byte_buffer_deinit(&replica->deferred_polls->unsent);
    byte_buffer_deinit(&replica->deferred_polls->receipts);
    byte_buffer_deinit(&replica->deferred_polls->requests);
}
