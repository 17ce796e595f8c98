/* settlement.c: see settlement.h. */
#include "settlement.h"

#include "allocate.h"
#include "group_delivery.h"
#include "hand_over.h"
#include "held_items.h"
#include "map_pace.h"
#include "minimum.h"
#include "poll_changes.h"
#include "storage_bytes.h"

#include <stdlib.h>

/* A waiter that is to be removed. */
struct leaver {
    uint64_t taken;
    struct ticket ticket;
    enum ticket_fate fate; /* TICKET_OPEN: its node has not told */
};

struct settling {
    struct waiters *waiters;
    const struct command_context *context;
    uint64_t term, process_id, sequence;
    struct leaver *leavers;
    uint32_t leavers_count, leavers_capacity;
    uint64_t put_back_count;
    bool node_may_return; /* so what cannot go back stays in the table for that node */
};

void settlement_begin(struct byte_buffer *bytes, enum settlement_kind kind, uint64_t process_id,
                      uint64_t sequence)
{
    uint8_t head[SETTLEMENT_HEAD_BYTES] = {(uint8_t)kind};
    storage_put_u64(head + 1, process_id);
    storage_put_u64(head + 9, sequence);
    byte_buffer_append(bytes, head, sizeof head);
}

void settlement_add(struct byte_buffer *bytes, enum ticket_fate fate, uint64_t number)
{
    uint8_t ticket[SETTLEMENT_TICKET_BYTES] = {(uint8_t)fate};
    storage_put_u64(ticket + 1, number);
    byte_buffer_append(bytes, ticket, sizeof ticket);
}

/* ---- waiters that leave ---- */

static void add_leaver(struct settling *settling, const struct pop_waiter *waiter, enum ticket_fate fate)
{
    settling->leavers = allocate_reserve(settling->leavers, &settling->leavers_capacity,
                                         settling->leavers_count + 1, sizeof *settling->leavers);
    settling->leavers[settling->leavers_count++] =
        (struct leaver){waiter->taken, waiter->member.ticket, fate};
}

static int last_taken_first(const void *left, const void *right)
{
    const uint64_t of_left = ((const struct leaver *)left)->taken,
                   of_right = ((const struct leaver *)right)->taken;
    return (of_left < of_right) - (of_left > of_right);
}

static bool goes_back(const struct pop_waiter *waiter, const struct pop_content *content,
                      enum ticket_fate fate)
{
    if (waiter->state != POP_CLAIMED) {
        return waiter->state == POP_OFFERED;
    }
    if (content->is_once || byte_buffer_front(&waiter->reply)[0] == '-') {
        return false;
    }
    return waiter->is_in_doubt || fate == TICKET_WITHDRAWN ||
           (fate == TICKET_ABANDONED && content->pop.destination == NULL);
}

/* True: its items had to go back, but have expired or were moved for good. So they stay its own. */
static bool maybe_put_back(struct settling *settling, struct pop_waiter *waiter, enum ticket_fate fate)
{
    struct pop_content content;
    bool stays_out = false;
    waiters_read(waiter, &content);
    if (goes_back(waiter, &content, fate)) {
        const uint64_t count = held_items_return(settling->waiters, settling->context, waiter, &content);
        settling->put_back_count += count;
        stays_out = count == 0 && held_items_may_stay_moved(settling->context, &content);
        if (count == 0 && held_items_have_expired(settling->waiters, settling->context, waiter, &content)) {
            waiter->expiry_ms = WAITER_HAS_EXPIRED;
            stays_out = true;
        }
    }
    pop_ticket_end(&content);
    return stays_out;
}

/* The log has none of the requests of a consumer that has polled until now. */
static void note_last_poll(const struct settling *settling, const struct pop_waiter *waiter)
{
    if (waiter->state != POP_WAITING || waiter->member.poller == 0) {
        return;
    }
    struct pop_content content;
    waiters_read(waiter, &content);
    for (uint32_t i = 0; i < content.pop.keys_count; i++) {
        group_delivery_note_seen(settling->context, content.database, &content.pop.keys[i], &content.read);
    }
    pop_ticket_end(&content);
}

static void remove_leaver(struct settling *settling, const struct leaver *leaver)
{
    struct waiters *waiters = settling->waiters;
    struct pop_waiter *waiter = waiters_find(waiters, leaver->ticket);
    if (waiter == NULL) {
        return;
    }
    note_last_poll(settling, waiter);
    const bool stays_out = maybe_put_back(settling, waiter, leaver->fate);
    if (stays_out && waiter->state == POP_OFFERED) { /* so that its client gets them, and nobody repeats it */
        (void)held_items_claim(waiters, settling->context, waiter);
        if (settling->node_may_return || waiters_find(waiters, leaver->ticket) == NULL) {
            return;
        }
    }
    waiters_remove(waiters, waiter);
    waiters->note_ticket(waiters->listener, leaver->ticket);
}

static void remove_leavers(struct settling *settling)
{
    if (settling->leavers_count > 1) {
        qsort(settling->leavers, settling->leavers_count, sizeof *settling->leavers, last_taken_first);
    }
    for (uint32_t i = 0; i < settling->leavers_count; i++) {
        remove_leaver(settling, &settling->leavers[i]);
    }
}

/* ---- reports ---- */

static void apply_fate(struct settling *settling, uint8_t fate, uint64_t number)
{
    struct waiters *waiters = settling->waiters;
    const struct ticket ticket = {settling->process_id, number};
    struct pop_waiter *waiter = waiters_find(waiters, ticket);
    if (waiter == NULL) {
        waiters->note_ticket(waiters->listener, ticket);
    } else if (fate == TICKET_ABANDONED || fate == TICKET_WITHDRAWN) {
        add_leaver(settling, waiter, fate);
    } else if (waiter->state == (fate == TICKET_CONFIRMED ? POP_CLAIMED : POP_WAITING)) {
        note_last_poll(settling, waiter);
        waiters_remove(waiters, waiter);
        waiters->note_ticket(waiters->listener, ticket);
    }
}

static void apply_flight(const struct settling *settling, uint64_t number, uint64_t flight)
{
    struct pop_waiter *waiter =
        waiters_find(settling->waiters, (struct ticket){settling->process_id, number});
    if (waiter != NULL && waiter->state != POP_CLAIMED) {
        command_codec_raise_flight(waiter->encoded, flight);
    }
}

static void apply_report(struct settling *settling, const struct argument *report)
{
    for (size_t at = SETTLEMENT_HEAD_BYTES; at + SETTLEMENT_TICKET_BYTES <= report->size;
         at += SETTLEMENT_TICKET_BYTES) {
        const uint64_t number = storage_get_u64(report->bytes + at + 1);
        if (report->bytes[at] == TICKET_RESUMED && report->size - at >= 2 * (size_t)SETTLEMENT_TICKET_BYTES) {
            at += SETTLEMENT_TICKET_BYTES;
            apply_flight(settling, number, storage_get_u64(report->bytes + at + 1));
        } else {
            apply_fate(settling, report->bytes[at], number);
        }
    }
    remove_leavers(settling);
    struct pop_process *process;
    while ((process = waiters_find_process(settling->waiters, settling->process_id)) != NULL) {
        struct pop_waiter *offered = TAILQ_FIRST(&process->offers);
        settling->waiters->recoveries += waiters_are_late(process);
        process->seen = max_u64(process->seen, settling->sequence);
        if (offered == NULL || offered->taken > settling->sequence) {
            return;
        }
        settling->put_back_count += held_items_claim(settling->waiters, settling->context, offered);
        (void)map_yield(settling->context->map);
    }
}

/* ---- verdicts ---- */

/* The waiter returns to its places. */
static void pass_on(const struct settling *settling, struct pop_waiter *waiter)
{
    assert(waiter->state == POP_OFFERED && !waiter->is_flushed);
    struct waiters *waiters = settling->waiters;
    struct pop_content content;
    waiters_read(waiter, &content);
    if (held_items_return(waiters, settling->context, waiter, &content) > 0) {
        waiters_set_state(waiters, waiter, &content, POP_WAITING, NULL);
        for (uint32_t i = 0; i < waiter->member.places_count; i++) { /* its other keys may have items */
            ready_keys_add(&waiters->ready, waiter->member.places[i].line);
        }
        waiters->note_ticket(waiters->listener, content.ticket);
    }
    pop_ticket_end(&content);
    hand_over_serve(waiters, settling->context, settling->term);
}

static void pass_offers_on(const struct settling *settling, const struct pop_process *process)
{
    const uint64_t last = settling->waiters->sequence; /* new offers may follow */
    for (struct pop_waiter *waiter = TAILQ_FIRST(&process->offers), *next;
         waiter != NULL && waiter->taken <= last; waiter = next) {
        next = TAILQ_NEXT(waiter, of_offers);
        if (hand_over_is_wanted(settling->waiters, waiter)) {
            pass_on(settling, waiter);
        }
    }
}

static void apply_verdict(struct settling *settling, struct pop_process *process, uint8_t kind)
{
    process->watch.verdict_ms = 0;
    if (process->seen >= settling->sequence) {
        return;
    }
    if (!waiters_are_late(process)) {
        process->late = ++settling->waiters->sequence;
    }
    if (kind == SETTLEMENT_LATE) {
        pass_offers_on(settling, process);
        return;
    }
    settling->node_may_return = kind != SETTLEMENT_DEAD;
    FOR_EACH_WAITER (waiter, settling->waiters) {
        const uint8_t removed_by = waiter->state != POP_CLAIMED ? SETTLEMENT_ABSENT
                                   : waiter->is_in_doubt        ? SETTLEMENT_FAILED
                                                                : SETTLEMENT_DEAD;
        if (waiter->process == process && kind >= removed_by) {
            add_leaver(settling, waiter, TICKET_OPEN);
        }
    }
    remove_leavers(settling);
}

uint64_t settlement_apply(struct waiters *waiters, const struct command_context *context, uint64_t term)
{
    if (context->arguments_count != 2 || context->arguments[1].size < SETTLEMENT_HEAD_BYTES) {
        return 0;
    }
    const uint8_t *head = context->arguments[1].bytes;
    struct settling settling = {.waiters = waiters,
                                .context = context,
                                .term = term,
                                .process_id = storage_get_u64(head + 1),
                                .sequence = storage_get_u64(head + 9)};
    struct pop_process *process = waiters_find_process(waiters, settling.process_id);
    waiters->has_changed |= process != NULL;
    if (head[0] == SETTLEMENT_REPORT) {
        apply_report(&settling, &context->arguments[1]);
    } else if (head[0] == SETTLEMENT_POLLS) {
        poll_changes_apply(waiters, (struct argument){head + SETTLEMENT_HEAD_BYTES,
                                                      context->arguments[1].size - SETTLEMENT_HEAD_BYTES});
    } else if (process != NULL) {
        apply_verdict(&settling, process, head[0]);
    }
    free(settling.leavers);
    return settling.put_back_count;
}

void settlement_drop_gateway(struct waiters *waiters, const struct command_context *context, uint32_t gateway)
{
    struct settling settling = {.waiters = waiters, .context = context};
    FOR_EACH_WAITER (waiter, waiters) {
        if (command_codec_mark(waiter->encoded).gateway == gateway) {
            add_leaver(&settling, waiter, TICKET_OPEN);
        }
    }
    remove_leavers(&settling);
    free(settling.leavers);
}
