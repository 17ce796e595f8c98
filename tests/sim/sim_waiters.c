/* sim_waiters.c: see sim_waiters.h. */
#include "sim_waiters.h"

#include "sim.h"

#include "minimum.h"
#include "poll_changes.h"
#include "settlement.h"
#include "storage_bytes.h"

#include <stdlib.h>

/* ---- keys ---- */

static bool waits_for(const struct sim_waiter *waiter, const char *key)
{
    for (uint32_t k = 0; waiter->state == POP_WAITING && k < waiter->keys_count; k++) {
        if (strcmp(waiter->keys[k], key) == 0) {
            return true;
        }
    }
    return false;
}

static const struct sim_waiter *first_for(const struct sim_waiters *table, const char *key)
{
    for (size_t i = 0; i < table->count; i++) {
        if (waits_for(&table->all[i], key)) {
            return &table->all[i];
        }
    }
    return NULL;
}

void sim_waiters_note_change(struct sim_waiters *table, const char *key)
{
    if (first_for(table, key) != NULL) {
        table->ready =
            sim_grow(table->ready, table->ready_count, &table->ready_capacity, sizeof *table->ready);
        (void)snprintf(table->ready[table->ready_count++], SIM_WAITER_KEY_BYTES, "%s", key);
    }
}

static void note_command(struct sim_waiters *table, const struct command_call *call)
{
    const char *name = call->command->name;
    const bool flushes_all = strcmp(name, "flushall") == 0, flushes_one = strcmp(name, "flushdb") == 0;
    for (size_t i = 0; i < table->count; i++) {
        if (flushes_all || (flushes_one && call->database == table->all[i].database)) {
            table->all[i].is_flushed = table->all[i].state != POP_WAITING;
        }
    }
    table->are_all_ready |= flushes_all || flushes_one || strcmp(name, "swapdb") == 0;
}

/* ---- waiters ---- */

static bool is_late(const struct sim_waiter *waiter)
{
    return waiter->seen < waiter->late;
}

/* With the number 0: any one of the process. */
static struct sim_waiter *find(const struct sim_waiters *table, uint64_t process_id, uint64_t number)
{
    for (size_t i = 0; i < table->count; i++) {
        const struct ticket *ticket = &table->all[i].ticket;
        if (ticket->process_id == process_id && (number == 0 || ticket->number == number)) {
            return &table->all[i];
        }
    }
    return NULL;
}

static void remove_in_state(struct sim_waiters *table, struct sim_waiter *waiter, enum pop_state state)
{
    if (waiter != NULL && waiter->state == state) {
        memmove(waiter, waiter + 1, (--table->count - (size_t)(waiter - table->all)) * sizeof *waiter);
    }
}

static int by_rank(const void *left, const void *right)
{
    const struct sim_waiter *one = left, *other = right;
    const uint64_t pairs[][2] = {{one->rank.order, other->rank.order},
                                 {one->rank.poll, other->rank.poll},
                                 {one->ticket.process_id, other->ticket.process_id},
                                 {one->ticket.number, other->ticket.number}};
    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        if (pairs[i][0] != pairs[i][1]) {
            return pairs[i][0] < pairs[i][1] ? -1 : 1;
        }
    }
    return 0;
}

/* NULL: none has joined after this sequence. */
static const struct sim_waiter *next_to_join(const struct sim_waiters *table, uint64_t after)
{
    const struct sim_waiter *next = NULL;
    for (size_t i = 0; i < table->count; i++) {
        const struct sim_waiter *waiter = &table->all[i];
        next = waiter->joined > after && (next == NULL || waiter->joined < next->joined) ? waiter : next;
    }
    return next;
}

static bool has_token(const struct sim_waiter *waiter)
{
    return waiter->is_once &&
           waiter->functions->is_due(waiter->owner, waiter, waiter->keys[waiter->keys_count - 1]);
}

static bool return_items(const struct sim_waiter *waiter)
{
    return !waiter->is_flushed && waiter->functions->put_back(waiter->owner, waiter);
}

static void claim(struct sim_waiters *table, struct sim_waiter *waiter)
{
    waiter->state = POP_CLAIMED;
    if (has_token(waiter)) {
        (void)return_items(waiter);
        return;
    }
    waiter->functions->on_claimed(waiter->owner, waiter);
    if (waiter->is_once) {
        sim_waiters_note_change(table, waiter->keys[waiter->keys_count - 1]);
    }
}

static void claim_for_retry(struct sim_waiters *table, const struct sim_waiter *retry)
{
    for (size_t i = 0; i < table->count && retry->is_once && retry->is_move; i++) {
        struct sim_waiter *waiter = &table->all[i];
        if (waiter->state == POP_OFFERED && waiter->is_once && !waiter->is_flushed &&
            strcmp(waiter->keys[waiter->keys_count - 1], retry->keys[retry->keys_count - 1]) == 0) {
            claim(table, waiter);
        }
    }
}

static void note_seen(struct sim_waiters *table, uint64_t process_id, uint64_t seen)
{
    for (size_t i = 0; i < table->count; i++) {
        struct sim_waiter *waiter = &table->all[i];
        waiter->seen = waiter->ticket.process_id == process_id ? max_u64(waiter->seen, seen) : waiter->seen;
    }
}

/* NULL: it has none. */
static struct sim_waiter *oldest_offer(const struct sim_waiters *table, uint64_t process_id)
{
    struct sim_waiter *oldest = NULL;
    for (size_t i = 0; i < table->count; i++) {
        struct sim_waiter *waiter = &table->all[i];
        if (waiter->ticket.process_id == process_id && waiter->state == POP_OFFERED &&
            (oldest == NULL || waiter->taken < oldest->taken)) {
            oldest = waiter;
        }
    }
    return oldest;
}

/* The simulator gives a process either room for all its replies, or for one. */
static bool has_room_for_one(const struct sim_waiter *waiter)
{
    return waiter->news.room_bytes == 1;
}

static bool lacks_room(const struct sim_waiters *table, const struct sim_waiter *waiter)
{
    for (size_t i = 0; i < table->count && has_room_for_one(waiter); i++) {
        if (table->all[i].ticket.process_id == waiter->ticket.process_id &&
            table->all[i].state != POP_WAITING) {
            return true;
        }
    }
    return false;
}

void sim_waiters_pop(struct sim_waiters *table, struct sim_waiter waiter, const struct pop_content *content,
                     const struct sim_logged *logged)
{
    waiter.database = content->walk.call.database;
    waiter.gateway = logged->mark.gateway;
    waiter.ticket = content->ticket;
    waiter.news = content->news;
    if (waiter.news.confirmed != 0) {
        remove_in_state(table, find(table, waiter.ticket.process_id, waiter.news.confirmed), POP_CLAIMED);
    }
    if (lacks_room(table, &waiter)) {
        return;
    }
    claim_for_retry(table, &waiter);
    waiter.state = has_token(&waiter) ? POP_CLAIMED : waiter.functions->take(waiter.owner, &waiter);
    const bool has_items = waiter.state == POP_OFFERED && waiter.is_only_in_reply;
    waiter.is_flushed = waiter.state != POP_WAITING && !has_items;
    if (waiter.state == POP_OFFERED) {
        claim(table, &waiter);
    }
    if (waiter.news.only_tries && waiter.state == POP_WAITING) {
        return;
    }
    if (waiter.state == POP_WAITING || has_items || has_room_for_one(&waiter)) {
        const struct sim_waiter *sibling = find(table, waiter.ticket.process_id, 0);
        waiter.taken = waiter.joined = ++table->sequence;
        waiter.rank = waiter.news.rank.order != 0 ? waiter.news.rank : (struct wait_rank){waiter.joined, 0};
        waiter.seen = sibling == NULL ? table->sequence : sibling->seen;
        waiter.late = sibling == NULL ? 0 : sibling->late;
        table->all = sim_grow(table->all, table->count, &table->capacity, sizeof waiter);
        table->all[table->count++] = waiter;
        qsort(table->all, table->count, sizeof waiter, by_rank);
    }
    struct sim_waiter *offered = oldest_offer(table, waiter.ticket.process_id);
    if (waiter.state == POP_WAITING && offered != NULL && !is_late(offered) && !offered->is_once &&
        !offered->news.polls) {
        note_seen(table, waiter.ticket.process_id, offered->taken);
        claim(table, offered);
    }
}

static void serve_key(struct sim_waiters *table, const char *key, bool takes_late, uint64_t term)
{
    for (size_t i = 0; i < table->count; i++) {
        struct sim_waiter *waiter = &table->all[i];
        if (!waits_for(waiter, key) || is_late(waiter) != takes_late ||
            !waiter->functions->is_due(waiter->owner, waiter, key)) {
            continue;
        }
        if (waiter->is_paused || lacks_room(table, waiter)) {
            remove_in_state(table, waiter, POP_WAITING);
            i--;
            continue;
        }
        waiter->taken = ++table->sequence;
        claim_for_retry(table, waiter);
        waiter->state = has_token(waiter) ? POP_CLAIMED : waiter->functions->take(waiter->owner, waiter);
        if (waiter->state == POP_OFFERED && waiter->news.led_term == term && !waiter->is_once) {
            claim(table, waiter);
        }
    }
}

static void serve_ready(struct sim_waiters *table, uint64_t term)
{
    char key[SIM_WAITER_KEY_BYTES];
    for (size_t i = 0; i < table->ready_count; i++) {
        memcpy(key, table->ready[i], sizeof key);
        serve_key(table, key, false, term);
        serve_key(table, key, true, term);
    }
    table->ready_count = 0;
}

void sim_waiters_serve(struct sim_waiters *table, uint64_t term)
{
    serve_ready(table, term);
    for (const struct sim_waiter *waiter = next_to_join(table, 0); waiter != NULL && table->are_all_ready;
         waiter = next_to_join(table, waiter->joined)) {
        for (uint32_t k = 0; k < waiter->keys_count; k++) {
            const char *key = waiter->keys[k];
            if (first_for(table, key) == waiter) {
                sim_waiters_note_change(table, key);
            }
        }
    }
    table->are_all_ready = false;
    serve_ready(table, term);
}

/* ---- settlements ---- */

static bool is_in_doubt(const struct sim_waiter *waiter)
{
    return waiter->news.puts_back && waiter->is_only_in_reply;
}

static bool is_wanted(const struct sim_waiters *table, const struct sim_waiter *offered)
{
    for (size_t i = 0; i < table->count; i++) {
        const struct sim_waiter *waiter = &table->all[i];
        if (waits_for(waiter, offered->got_key) && !is_late(waiter) && waiter->group == offered->group) {
            return true;
        }
    }
    return false;
}

/* The chosen one that got its items last, or first. NULL: none is left. */
static struct sim_waiter *take_chosen(const struct sim_waiters *table, bool takes_last)
{
    struct sim_waiter *best = NULL;
    for (size_t i = 0; i < table->count; i++) {
        struct sim_waiter *waiter = &table->all[i];
        best = waiter->is_chosen && (best == NULL || (waiter->taken > best->taken) == takes_last) ? waiter
                                                                                                  : best;
    }
    if (best != NULL) {
        best->is_chosen = false;
    }
    return best;
}

/* `keeps_claimed`: their node may still send a reply. */
static void remove_chosen(struct sim_waiters *table, bool keeps_claimed)
{
    struct sim_waiter *waiter;
    while ((waiter = take_chosen(table, true)) != NULL) {
        const bool may_return =
            !waiter->is_once && (is_in_doubt(waiter) || waiter->fate == TICKET_WITHDRAWN ||
                                 (waiter->fate == TICKET_ABANDONED && !waiter->is_move));
        if (waiter->state == POP_OFFERED || (waiter->state == POP_CLAIMED && may_return)) {
            waiter->is_back = return_items(waiter);
        }
        const bool stays_moved = waiter->state == POP_OFFERED && waiter->is_move && !waiter->is_back;
        if (stays_moved) {
            claim(table, waiter);
        }
        if (waiter->state == POP_CLAIMED && may_return) {
            waiter->functions->on_returned(waiter->owner, waiter);
        }
        if (!stays_moved || !keeps_claimed) {
            remove_in_state(table, waiter, waiter->state);
        }
    }
}

static void follow_report(struct sim_waiters *table, uint64_t process_id, uint64_t seen,
                          const struct argument *report)
{
    struct sim_waiter *waiter;
    for (size_t at = SETTLEMENT_HEAD_BYTES; at < report->size; at += SETTLEMENT_TICKET_BYTES) {
        waiter = find(table, process_id, storage_get_u64(report->bytes + at + 1));
        if (report->bytes[at] < TICKET_ABANDONED) {
            remove_in_state(table, waiter, report->bytes[at] == TICKET_CONFIRMED ? POP_CLAIMED : POP_WAITING);
        } else if (waiter != NULL) {
            waiter->is_chosen = true;
            waiter->fate = report->bytes[at];
        }
    }
    remove_chosen(table, false);
    note_seen(table, process_id, seen);
    while ((waiter = oldest_offer(table, process_id)) != NULL && waiter->taken <= seen) {
        claim(table, waiter);
    }
}

static bool is_meant(const struct sim_waiter *waiter, uint8_t verdict)
{
    if (verdict == SETTLEMENT_LATE) {
        return waiter->state == POP_OFFERED;
    }
    return waiter->state != POP_CLAIMED || verdict == SETTLEMENT_DEAD ||
           (verdict == SETTLEMENT_FAILED && is_in_doubt(waiter));
}

static void follow_verdict(struct sim_waiters *table, const struct sim_waiter *any, uint8_t verdict,
                           uint64_t term)
{
    const uint64_t late = is_late(any) ? any->late : ++table->sequence;
    struct sim_waiter *waiter;
    for (size_t i = 0; i < table->count; i++) {
        waiter = &table->all[i];
        if (waiter->ticket.process_id == any->ticket.process_id) {
            waiter->late = late;
            waiter->is_chosen = is_meant(waiter, verdict);
        }
    }
    if (verdict != SETTLEMENT_LATE) {
        remove_chosen(table, verdict != SETTLEMENT_DEAD);
    }
    while ((waiter = take_chosen(table, false)) != NULL) {
        if (is_wanted(table, waiter) && return_items(waiter)) {
            waiter->state = POP_WAITING;
            for (uint32_t k = 0; k < waiter->keys_count; k++) {
                sim_waiters_note_change(table, waiter->keys[k]);
            }
            serve_ready(table, term);
        }
    }
}

static void follow_polls(struct sim_waiters *table, struct argument changes)
{
    struct poll_change change;
    const uint8_t *command;
    while (poll_changes_take(&changes, &change, &command)) {
        struct sim_waiter *waiter = find(table, change.ticket.process_id, change.ticket.number);
        if (waiter != NULL) {
            waiter->is_paused = change.is_paused != 0;
            waiter->rank = !waiter->is_paused && waiter->state == POP_WAITING ? change.rank : waiter->rank;
            qsort(table->all, table->count, sizeof *waiter, by_rank);
        }
    }
}

static void settle(struct sim_waiters *table, const struct argument *settlement, uint64_t term)
{
    const uint64_t process_id = storage_get_u64(settlement->bytes + 1),
                   sequence = storage_get_u64(settlement->bytes + 9);
    const struct sim_waiter *any = find(table, process_id, 0);
    if (settlement->bytes[0] == SETTLEMENT_REPORT) {
        follow_report(table, process_id, sequence, settlement);
    } else if (settlement->bytes[0] == SETTLEMENT_POLLS) {
        follow_polls(table, (struct argument){settlement->bytes + SETTLEMENT_HEAD_BYTES,
                                              settlement->size - SETTLEMENT_HEAD_BYTES});
    } else if (any != NULL && any->seen < sequence) {
        follow_verdict(table, any, settlement->bytes[0], term);
    }
}

/* What they have claimed stays out: the gateway finds it among its kept replies. */
static void drop_gateway(struct sim_waiters *table, uint32_t gateway)
{
    for (size_t i = 0; i < table->count; i++) {
        if (table->all[i].gateway == gateway) {
            table->all[i].is_chosen = true;
            table->all[i].fate = TICKET_OPEN;
        }
    }
    remove_chosen(table, false);
}

void sim_waiters_follow(struct sim_waiters *table, const struct sim_logged *logged)
{
    if (logged->call.command->opcode == COMMAND_OPCODE_SETTLE) {
        settle(table, &logged->call.arguments[1], logged->term);
    } else if (logged->moved_gateway != 0) {
        drop_gateway(table, logged->moved_gateway);
    } else {
        FOR_EACH_COMMAND (walk, &logged->call) {
            note_command(table, &walk.call);
        }
    }
}

uint32_t sim_waiters_find_offer(const struct sim_waiters *table, const void *owner)
{
    for (size_t i = 0; i < table->count; i++) {
        if (table->all[i].state == POP_OFFERED && table->all[i].owner == owner) {
            return table->all[i].request;
        }
    }
    return 0;
}

void sim_waiters_deinit(struct sim_waiters *table)
{
    free(table->all);
    free(table->ready);
}
