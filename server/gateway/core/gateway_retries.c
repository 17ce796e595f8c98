/* gateway_retries.c: a library that times out in an outage, and sends its write again, does not double it.
 *
 * Its connection has closed while the write was in flight. The gateway still finds out what has become of it.
 * If it has run, the next request that is the same, byte for byte, gets that reply instead of running. Until
 * the outcome is known, such a request waits.
 *
 * The gateway cannot tell a retry from a new request that looks the same. So replies are kept briefly, and not
 * for commands that can simply run again.
 */
#include "allocate.h"
#include "command_text.h"
#include "commands_databases.h"
#include "gateway_internal.h"
#include "minimum.h"
#include "storage_bytes.h"
#include "storage_hash.h"

#include <stdlib.h>
#include <string.h>

enum {
    KEPT_MS = 15000,   /* redis-py waits up to 10 s between two tries */
    MEMORY_PARTS = 16, /* of client-memory */
    NOT_TAKEN_OVER =
        REQUEST_BLOCKS | REQUEST_CHANGES_STATE | REQUEST_HAS_LOCALS | REQUEST_IS_SILENT | REQUEST_PREPARES,
};

struct abandoned_write {
    struct hash_link link;
    struct abandoned_list *list; /* of its lane, while it is in flight; then that of the gateway */
    TAILQ_ENTRY(abandoned_write) of_list;
    uint64_t serial;
    uint32_t place;      /* in its flight */
    uint64_t settled_ms; /* 0: it is in flight */
    struct byte_buffer reply;
};

/* ---- which requests are the same ---- */

static uint64_t hash_more(uint64_t hash, const void *bytes, size_t size)
{
    return storage_hash_key(hash, bytes, size);
}

void retries_note_login(struct gateway_lane *lane, const struct argument *words, uint32_t count)
{
    lane->login_hash = storage_get_u64(lane->gateway->options.secret);
    for (uint32_t i = 0; i < count; i++) {
        lane->login_hash = hash_more(lane->login_hash, words[i].bytes, words[i].size);
    }
}

/* Of the same host and login, in the same database and protocol. */
static uint64_t hash_sender(struct gateway_lane *lane)
{
    struct argument state = argument_of_buffer(&lane->state_bytes);
    struct selection selection = {0};
    if (lane->state.watched_bytes > 0) {
        state = (struct argument){state.bytes + lane->state.watched_bytes,
                                  state.size - lane->state.watched_bytes};
    }
    struct command_call call;
    while (request_traits_try_parse(&lane->gateway->parser, &state, &call)) {
        struct selection chosen;
        selection = call.command != NULL && command_selects(&call, &chosen) ? chosen : selection;
    }
    const uint64_t facts[] = {lane->login_hash, selection.database, lane->state.protocol == 3};
    return hash_more(hash_more(storage_get_u64(lane->gateway->options.secret), facts, sizeof facts),
                     lane->peer.host, strlen(lane->peer.host));
}

struct request_chain retries_begin_chain(struct gateway_lane *lane)
{
    struct request_chain chain = {.of_sender = hash_sender(lane)};
    chain.hash = chain.of_sender;
    for (struct argument rest = argument_of_buffer(&lane->prepared); rest.size > 0;) {
        const uint8_t *request = rest.bytes;
        (void)request_traits_parse(&lane->gateway->parser, &rest);
        chain.hash = hash_more(chain.hash, request, (size_t)(rest.bytes - request));
    }
    return chain;
}

/* Returns the hash of the request, with all that prepares it. */
static uint64_t add_to_chain(struct request_chain *chain, struct argument request, unsigned traits)
{
    const uint64_t hash = hash_more(chain->hash, request.bytes, request.size);
    chain->hash = (traits & REQUEST_PREPARES) != 0 ? hash : chain->of_sender;
    return hash;
}

static bool may_be_taken_over(unsigned traits)
{
    return (traits & (REQUEST_WRITES | NOT_TAKEN_OVER)) == REQUEST_WRITES;
}

/* It has the same effect if it runs twice. And if another write has come between the two, the second one must
 * win. */
static bool only_overwrites(const struct command_call *call)
{
    static const char *const NAMES[] = {"set", "setex",  "psetex", "mset", "hset", "hmset",  "sadd",   "zadd",
                                        "del", "unlink", "hdel",   "srem", "zrem", "expire", "pexpire"};
    static const char *const OPTIONS[] = {"nx", "get", "incr", "ifeq", "ifne"};
    bool is_one = false;
    for (size_t i = 0; i < sizeof NAMES / sizeof *NAMES; i++) {
        is_one = is_one || command_word_is(&call->arguments[0], NAMES[i]);
    }
    for (size_t i = 0; is_one && i < sizeof OPTIONS / sizeof *OPTIONS; i++) {
        is_one = !command_has_word(call->arguments, 2, call->count, OPTIONS[i]);
    }
    return is_one;
}

/* ---- the writes that were left ---- */

static void move_to(struct abandoned_write *write, struct abandoned_list *list)
{
    if (write->list != NULL) {
        TAILQ_REMOVE(write->list, write, of_list);
    }
    write->list = list;
    if (list != NULL) {
        TAILQ_INSERT_TAIL(list, write, of_list);
    }
}

static void forget(struct gateway *gateway, struct abandoned_write *write)
{
    hash_chains_remove(&gateway->abandoned.by_hash, &write->link);
    gateway->abandoned.bytes -= byte_buffer_size(&write->reply);
    gateway->abandoned.has_news = true;
    move_to(write, NULL);
    byte_buffer_deinit(&write->reply);
    free(write);
}

static void forget_all(struct gateway *gateway, struct abandoned_list *list)
{
    for (struct abandoned_write *write = TAILQ_FIRST(list), *next; write != NULL; write = next) {
        next = TAILQ_NEXT(write, of_list);
        forget(gateway, write);
    }
}

void retries_expect(struct gateway_lane *lane)
{
    struct gateway *gateway = lane->gateway;
    const struct flight *flight = &lane->flight;
    const bool is_in_outage = !gateway->numbers.is_ready || lane->waiting_since_ms <= gateway->unready_ms;
    if (gateway->options.close_after_ms == 0 || !is_in_outage || !flight_is_on(flight) ||
        !flight->has_write || flight->stage != FLIGHT_HAS_LEFT || locals_are_asked(lane)) {
        return;
    }
    struct request_chain chain = retries_begin_chain(lane);
    struct argument rest = argument_of_buffer(&lane->input);
    for (uint32_t i = flight->answered_count; i < flight->head.count; i++) {
        const struct flight_request *request = &flight->requests[i];
        const uint64_t hash =
            add_to_chain(&chain, (struct argument){rest.bytes, request->size}, request->traits);
        const struct command_call call = request_traits_parse(&gateway->parser, &rest);
        if (may_be_taken_over(request->traits) && !only_overwrites(&call)) {
            struct abandoned_write *write = allocate(sizeof *write);
            *write = (struct abandoned_write){.serial = ++gateway->abandoned.last_serial, .place = i};
            hash_chains_add(&gateway->abandoned.by_hash, &write->link, hash);
            move_to(write, &lane->abandoned);
        }
    }
}

void retries_note_reply(struct gateway_lane *lane)
{
    struct abandoned_writes *all = &lane->gateway->abandoned;
    struct abandoned_write *write = TAILQ_FIRST(&lane->abandoned);
    if (write == NULL || write->place != lane->flight.answered_count) {
        return;
    }
    if (lane->whole_bytes == 0 ||
        all->bytes + lane->whole_bytes > lane->gateway->options.memory_bytes_max / MEMORY_PARTS) {
        forget(lane->gateway, write);
        return;
    }
    byte_buffer_append(&write->reply, byte_buffer_front(&lane->replies), lane->whole_bytes);
    write->settled_ms = lane->gateway->now_ms;
    all->bytes += lane->whole_bytes;
    all->has_news = true;
    move_to(write, &all->settled);
}

void retries_note_dropped(struct gateway_lane *lane)
{
    forget_all(lane->gateway, &lane->abandoned);
}

void retries_tick(struct gateway *gateway)
{
    struct abandoned_writes *all = &gateway->abandoned;
    for (struct abandoned_write *write = TAILQ_FIRST(&all->settled), *next;
         write != NULL && gateway->now_ms - max_u64(write->settled_ms, gateway->unready_ms) > KEPT_MS;
         write = next) {
        next = TAILQ_NEXT(write, of_list);
        forget(gateway, write);
    }
    if (all->has_news && all->is_awaited) {
        all->is_awaited = false;
        FOR_EACH_LANE (lane, gateway) {
            lane_mark_due(lane);
        }
    }
    all->has_news = false;
}

void retries_deinit(struct gateway *gateway)
{
    forget_all(gateway, &gateway->abandoned.settled);
}

/* ---- the retry ---- */

/* The oldest one: a pipeline may have the same request several times. NULL: there is none. */
static struct abandoned_write *find(const struct gateway *gateway, uint64_t hash)
{
    struct abandoned_write *found = NULL;
    for (struct hash_link *link = hash_chains_first(&gateway->abandoned.by_hash, hash); link != NULL;
         link = link->next) {
        struct abandoned_write *write = HASH_CHAINS_ITEM(link, struct abandoned_write, link);
        if (link->hash == hash && (found == NULL || write->serial < found->serial)) {
            found = write;
        }
    }
    return found;
}

/* The node has queued the transaction again, and has to drop it. */
static void discard(struct gateway_lane *lane)
{
    static const char DISCARD[] = "*1\r\n$7\r\ndiscard\r\n";
    struct byte_buffer input = {0};
    byte_buffer_append(&input, DISCARD, strlen(DISCARD));
    byte_buffer_move(&input, &lane->input);
    byte_buffer_deinit(&lane->input);
    lane->input = input;
    lane->hides_reply = true;
}

enum retry retries_look(struct gateway_lane *lane, struct request_chain *chain,
                        const struct flight_request *request)
{
    struct gateway *gateway = lane->gateway;
    const struct argument bytes = {byte_buffer_front(&lane->input) + lane->flight.head.bytes, request->size};
    const uint64_t hash = add_to_chain(chain, bytes, request->traits);
    struct abandoned_write *write = may_be_taken_over(request->traits) ? find(gateway, hash) : NULL;
    if (write == NULL) {
        return RETRY_NONE;
    }
    if (lane->flight.head.count > 0 || write->settled_ms == 0) {
        gateway->abandoned.is_awaited = true;
        return RETRY_WAITS;
    }
    byte_buffer_append(&lane->output, byte_buffer_front(&write->reply), byte_buffer_size(&write->reply));
    byte_buffer_consume(&lane->input, request->size);
    forget(gateway, write);
    gateway->numbers.taken_over_total++;
    if ((request->traits & REQUEST_IS_EXEC) != 0) {
        discard(lane);
    }
    return RETRY_IS_ANSWERED;
}
