/* waiters.c: see waiters.h. */
#include "waiters.h"

#include "allocate.h"
#include "minimum.h"
#include "node_bytes.h"
#include "put_back.h"
#include "storage_hash.h"

#include <assert.h>
#include <stdlib.h>

void waiters_init(struct waiters *waiters, uint64_t seed)
{
    waiting_lines_init(&waiters->lines, seed);
    TAILQ_INIT(&waiters->processes);
    TAILQ_INIT(&waiters->deferred);
    waiters->bytes_max = WAITERS_BYTES_MAX;
}

struct pop_waiter *waiters_find(const struct waiters *waiters, struct ticket ticket)
{
    return (struct pop_waiter *)waiting_lines_find(&waiters->lines, ticket);
}

struct pop_process *waiters_find_process(const struct waiters *waiters, uint64_t id)
{
    FOR_EACH_PROCESS (process, waiters) {
        if (process->id == id) {
            return process;
        }
    }
    return NULL;
}

void waiters_read(const struct pop_waiter *waiter, struct pop_content *content)
{
    struct argument_list arguments = {0};
    const struct command_call call = command_call_read_own(waiter->encoded, &arguments);
    const char *error = pop_ticket_read(content, &call);
    assert(error == NULL);
    content->mark = command_codec_mark(waiter->encoded);
    argument_list_deinit(&arguments);
}

/* Never 0. */
static uint64_t hash_key(const struct waiters *waiters, struct argument key)
{
    return storage_hash_key(waiters->lines.seed, key.bytes, key.size) | 1ull << 63;
}

static bool has_same_token(const struct pop_waiter *waiter, const struct pop_content *other)
{
    struct pop_content content;
    waiters_read(waiter, &content);
    const bool is_same =
        content.database == other->database && argument_compare(content.once.token, other->once.token) == 0;
    pop_ticket_end(&content);
    return is_same;
}

struct pop_waiter *waiters_find_offer(const struct waiters *waiters, const struct pop_content *retry)
{
    struct pop_waiter *oldest = NULL;
    for (struct hash_link *link =
             hash_chains_first(&waiters->offers_by_token, hash_key(waiters, retry->once.token));
         link != NULL; link = link->next) {
        struct pop_waiter *offered = HASH_CHAINS_ITEM(link, struct pop_waiter, by_token);
        if (!offered->is_flushed && (oldest == NULL || offered->taken < oldest->taken) &&
            has_same_token(offered, retry)) {
            oldest = offered;
        }
    }
    return oldest;
}

struct pop_process *waiters_add_process(struct waiters *waiters, uint64_t id, uint64_t node_id)
{
    assert(waiters_find_process(waiters, id) == NULL);
    struct pop_process *process = allocate(sizeof *process);
    *process = (struct pop_process){.id = id, .node_id = node_id, .seen = waiters->sequence};
    TAILQ_INIT(&process->offers);
    TAILQ_INSERT_TAIL(&waiters->processes, process, of_all);
    return process;
}

uint64_t waiters_bytes_of(const struct pop_waiter *waiter)
{
    return WAITER_HEAD_BYTES + command_codec_whole_size(waiter->encoded) + byte_buffer_size(&waiter->reply) +
           (waiter->has_rank ? WAITER_TAIL_BYTES : 0);
}

uint64_t waiters_command_bytes_of(const struct pop_waiter *waiter)
{
    const uint64_t places_count = waiter->member.places == NULL ? 0 : waiter->member.places_count;
    return command_codec_whole_size(waiter->encoded) + places_count * WAITERS_PLACE_BYTES;
}

static void add_offer(struct pop_process *process, struct pop_waiter *waiter)
{
    struct pop_waiter *older = TAILQ_LAST(&process->offers, pop_offers);
    while (older != NULL && older->taken > waiter->taken) { /* only while a row is read */
        older = TAILQ_PREV(older, pop_offers, of_offers);
    }
    if (older == NULL) {
        TAILQ_INSERT_HEAD(&process->offers, waiter, of_offers);
    } else {
        TAILQ_INSERT_AFTER(&process->offers, older, waiter, of_offers);
    }
}

static void enter_state(struct waiters *waiters, struct pop_waiter *waiter)
{
    waiters->bytes += waiters_bytes_of(waiter);
    waiters->command_bytes += waiters_command_bytes_of(waiter);
    waiter->process->reply_bytes += byte_buffer_size(&waiter->reply);
    waiter->process->counts[waiter->state]++;
    waiter->process->in_doubt_count += waiter->is_in_doubt;
    if (waiter->state == POP_OFFERED) {
        add_offer(waiter->process, waiter);
    }
}

static void leave_state(struct waiters *waiters, struct pop_waiter *waiter)
{
    assert(waiters->bytes >= waiters_bytes_of(waiter) && waiter->process->counts[waiter->state] > 0);
    assert(waiter->process->in_doubt_count >= waiter->is_in_doubt);
    waiters->has_changed = true;
    waiters->bytes -= waiters_bytes_of(waiter);
    waiters->command_bytes -= waiters_command_bytes_of(waiter);
    waiter->process->reply_bytes -= byte_buffer_size(&waiter->reply);
    waiter->process->counts[waiter->state]--;
    waiter->process->in_doubt_count -= waiter->is_in_doubt;
    if (waiter->state == POP_OFFERED) {
        TAILQ_REMOVE(&waiter->process->offers, waiter, of_offers);
    }
    if (waiter->by_token.hash != 0) {
        hash_chains_remove(&waiters->offers_by_token, &waiter->by_token);
        waiter->by_token.hash = 0;
    }
    if (waiter->by_key.hash != 0) {
        hash_chains_remove(&waiters->expiring_by_key, &waiter->by_key);
        waiter->by_key.hash = 0;
    }
    waiting_lines_leave(&waiters->lines, &waiter->member);
}

struct pop_waiter *waiters_add(struct waiters *waiters, const struct command_call *call,
                               const struct pop_content *content)
{
    struct pop_waiter *waiter =
        allocate(sizeof *waiter + command_call_size(call) + command_codec_mark_size(&content->mark));
    *waiter = (struct pop_waiter){.member = {.ticket = content->ticket, .rank.order = ++waiters->sequence},
                                  .has_rank = content->news.has_rank,
                                  .process = waiters_find_process(waiters, content->ticket.process_id)};
    waiter->taken = waiters->sequence;
    if (waiter->process == NULL) {
        waiter->process = waiters_add_process(waiters, content->ticket.process_id, content->news.node_id);
    }
    command_call_write(waiter->encoded, call);
    command_codec_add_mark(waiter->encoded, &content->mark);
    waiting_lines_add(&waiters->lines, &waiter->member);
    enter_state(waiters, waiter);
    return waiter;
}

void waiters_set_state(struct waiters *waiters, struct pop_waiter *waiter, const struct pop_content *content,
                       enum pop_state state, struct byte_buffer *reply)
{
    assert(waiter->state != POP_CLAIMED); /* its reply may have left: it can only be removed */
    assert(state != POP_OFFERED || waiter->state == POP_WAITING);
    leave_state(waiters, waiter);
    if (state == POP_WAITING) {
        byte_buffer_deinit(&waiter->reply);
        waiting_lines_join(&waiters->lines, &waiter->member, content);
    } else if (reply != NULL) {
        byte_buffer_deinit(&waiter->reply);
        waiter->reply = *reply;
        *reply = (struct byte_buffer){0};
    }
    assert((state == POP_WAITING) == (byte_buffer_size(&waiter->reply) == 0));
    waiter->state = state;
    if (state == POP_OFFERED && content->is_once) {
        hash_chains_add(&waiters->offers_by_token, &waiter->by_token, hash_key(waiters, content->once.token));
    }
    if (state != POP_WAITING && waiter->expiry_ms != 0) {
        hash_chains_add(&waiters->expiring_by_key, &waiter->by_key,
                        hash_key(waiters, put_back_key(&content->pop, &waiter->reply)));
    }
    if (state == POP_CLAIMED && content->mark.gateway != 0) {
        gateway_table_keep(waiters->gateways, &content->mark, argument_of_buffer(&waiter->reply));
        gateway_table_keep_expiry(waiters->gateways, &content->mark, waiter->expiry_ms);
    }
    waiter->is_in_doubt = state == POP_CLAIMED && content->news.puts_back &&
                          waiter->expiry_ms != WAITER_HAS_EXPIRED &&
                          pop_ticket_reply_has_items(content, byte_buffer_front(&waiter->reply));
    enter_state(waiters, waiter);
}

void waiters_set_rank(struct waiters *waiters, struct pop_waiter *waiter, struct wait_rank rank)
{
    assert(waiter->state == POP_WAITING && waiter->has_rank);
    struct pop_content content;
    waiters_read(waiter, &content);
    waiter->member.rank = (struct wait_rank){min_u64(rank.order, waiters->sequence), rank.poll};
    waiters_set_state(waiters, waiter, &content, POP_WAITING, NULL);
    waiters->recoveries++;
    pop_ticket_end(&content);
}

void waiters_drop_deferred(struct waiters *waiters, struct pop_waiter *waiter)
{
    if (byte_buffer_size(&waiter->deferred.change) > 0) {
        byte_buffer_deinit(&waiter->deferred.change);
        TAILQ_REMOVE(&waiters->deferred, waiter, deferred.link);
    }
}

void waiters_note_expiry(struct waiters *waiters, uint8_t database, const struct argument *key,
                         uint64_t expiry_ms)
{
    const uint64_t hash = hash_key(waiters, *key);
    for (struct hash_link *link = hash_chains_first(&waiters->expiring_by_key, hash); link != NULL;
         link = link->next) {
        struct pop_waiter *waiter = HASH_CHAINS_ITEM(link, struct pop_waiter, by_key);
        if (link->hash != hash || waiter->expiry_ms <= WAITER_HAS_EXPIRED) {
            continue;
        }
        struct pop_content content;
        waiters_read(waiter, &content);
        if (content.database == database &&
            argument_compare(put_back_key(&content.pop, &waiter->reply), *key) == 0) {
            waiter->expiry_ms = expiry_ms;
            waiters->has_changed = true;
            gateway_table_keep_expiry(waiters->gateways, &content.mark, expiry_ms);
        }
        pop_ticket_end(&content);
    }
}

void waiters_note_flush(struct waiters *waiters, uint8_t first, uint8_t last)
{
    FOR_EACH_WAITER (waiter, waiters) {
        const uint8_t database = command_codec_database(waiter->encoded);
        waiter->is_flushed |= waiter->state != POP_WAITING && database >= first && database <= last;
        waiters->has_changed = true;
    }
}

static void maybe_remove_process(struct waiters *waiters, struct pop_process *process)
{
    if (process->counts[POP_WAITING] + process->counts[POP_OFFERED] + process->counts[POP_CLAIMED] == 0) {
        assert(TAILQ_EMPTY(&process->offers) && process->in_doubt_count == 0);
        TAILQ_REMOVE(&waiters->processes, process, of_all);
        free(process);
    }
}

void waiters_remove(struct waiters *waiters, struct pop_waiter *waiter)
{
    leave_state(waiters, waiter);
    waiters_drop_deferred(waiters, waiter);
    waiting_lines_remove(&waiters->lines, &waiter->member);
    maybe_remove_process(waiters, waiter->process);
    byte_buffer_deinit(&waiter->reply);
    free(waiter);
}

void waiters_clear(struct waiters *waiters)
{
    while (!TAILQ_EMPTY(&waiters->lines.all)) {
        waiters_remove(waiters, (struct pop_waiter *)TAILQ_FIRST(&waiters->lines.all));
    }
    for (struct pop_process *process = TAILQ_FIRST(&waiters->processes), *next; process != NULL;
         process = next) {
        next = TAILQ_NEXT(process, of_all);
        maybe_remove_process(waiters, process); /* of a row that was read in part */
    }
    assert(waiters->bytes == 0 && TAILQ_EMPTY(&waiters->processes) && !waiters_are_in_line(waiters));
    ready_keys_deinit(&waiters->ready);
    waiters->sequence = 0;
}
