/* gateway_retries.c: a library that times out in an outage, and sends its writes again, does not double them.
 *
 * Its connection has closed while they were in flight. The gateway still finds out what has become of them.
 * If they have run, the next requests that are the same, byte for byte, get those replies instead of running.
 * Until the outcome is known, such requests wait.
 *
 * The unit is all from the first write of a flight to its last one: DEL and RPUSH make sense only together.
 * A blocking pop separates two units, because its items go back and it has to run again.
 * The gateway cannot tell a retry from new requests that look the same. So replies are kept briefly, and not
 * if all the writes can simply run again.
 */
#include "allocate.h"
#include "command_text.h"
#include "commands_databases.h"
#include "gateway_internal.h"
#include "minimum.h"
#include "storage_bytes.h"
#include "storage_hash.h"
#include "transaction_rows.h"

#include <stdlib.h>
#include <string.h>

enum {
    KEPT_MS = 15000,   /* redis-py waits up to 10 s between two tries */
    MEMORY_PARTS = 16, /* of client-memory */
    NOT_TAKEN_OVER =
        REQUEST_BLOCKS | REQUEST_CHANGES_STATE | REQUEST_HAS_LOCALS | REQUEST_IS_SILENT | REQUEST_PREPARES,
};

struct abandoned_writes {
    struct hash_link link; /* by the first one, with what prepares it */
    TAILQ_ENTRY(abandoned_writes) of_settled;
    uint64_t settled_ms;     /* 0: they are in flight */
    uint32_t first, end;     /* their places in the flight */
    size_t size;             /* of all these requests */
    uint64_t hash;           /* ... and of their bytes */
    size_t answered_size;    /* of those that are answered */
    size_t run_size;         /* ... up to the last write among them, */
    size_t run_replies_size; /* ... and of their replies */
    int database;            /* of the last SELECT among those that are answered; -1: there is none */
    int run_database;        /* the same, up to that write */
    struct byte_buffer replies;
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

static uint8_t find_database(struct gateway_lane *lane)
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
    return selection.database;
}

/* Of the same host and login, in the same database and protocol. */
static uint64_t hash_sender(const struct gateway_lane *lane, uint8_t database)
{
    const uint64_t facts[] = {lane->login_hash, database, lane->state.protocol == 3, lane->peer.flags};
    return hash_more(hash_more(storage_get_u64(lane->gateway->options.secret), facts, sizeof facts),
                     lane->peer.host, strlen(lane->peer.host));
}

struct request_chain retries_begin_chain(struct gateway_lane *lane)
{
    struct request_chain chain = {.of_sender = hash_sender(lane, find_database(lane))};
    chain.hash = chain.of_sender;
    for (struct argument rest = argument_of_buffer(&lane->prepared); rest.size > 0;) {
        const uint8_t *request = rest.bytes;
        (void)request_traits_parse(&lane->gateway->parser, &rest);
        chain.hash = hash_more(chain.hash, request, (size_t)(rest.bytes - request));
    }
    return chain;
}

/* Returns the hash of the request, with all that prepares it. */
static uint64_t add_to_chain(const struct gateway_lane *lane, struct request_chain *chain,
                             const uint8_t *bytes, const struct flight_request *request)
{
    const uint64_t hash = hash_more(chain->hash, bytes, request->size);
    if ((request->traits & REQUEST_SELECTS) != 0) {
        chain->of_sender = hash_sender(lane, request->database);
    }
    chain->hash = (request->traits & REQUEST_PREPARES) != 0 ? hash : chain->of_sender;
    return hash;
}

static bool may_be_taken_over(unsigned traits)
{
    return (traits & (REQUEST_WRITES | NOT_TAKEN_OVER)) == REQUEST_WRITES;
}

/* It has the same effect if it runs twice. And if another write has come between the two, the second one must
 * win. */
static bool can_run_again(const struct command_call *call)
{
    static const char *const NAMES[] = {"set",  "setnx", "setex", "psetex", "mset",
                                        "hset", "hmset", "sadd",  "del",    "unlink",
                                        "hdel", "srem",  "zrem",  "expire", "pexpire"};
    if (call->command == NULL) {
        return false;
    }
    bool can = (call->command->flags & (COMMAND_WRITE | COMMAND_RUNS_SCRIPT | COMMAND_PUBLISHES)) == 0 ||
               (call->command->flags & COMMAND_ONLY_READS) != 0 || call->command->opcode == OPCODE_exec ||
               (command_word_is(&call->arguments[0], "zadd") &&
                !command_has_word(call->arguments, 2, call->count, "incr"));
    for (size_t i = 0; i < sizeof NAMES / sizeof *NAMES; i++) {
        can = can || command_word_is(&call->arguments[0], NAMES[i]);
    }
    return can;
}

static bool all_can_run_again(struct gateway *gateway, struct argument requests)
{
    bool can = true;
    while (can && requests.size > 0) {
        const struct command_call call = request_traits_parse(&gateway->parser, &requests);
        can = can_run_again(&call);
    }
    return can;
}

/* ---- the writes that were left ---- */

static size_t bytes_of(const struct abandoned_writes *writes)
{
    return sizeof *writes + byte_buffer_size(&writes->replies);
}

static void forget(struct gateway *gateway, struct abandoned_writes *writes)
{
    struct retries *all = &gateway->retries;
    hash_chains_remove(&all->by_first, &writes->link);
    if (writes->settled_ms != 0) {
        TAILQ_REMOVE(&all->settled, writes, of_settled);
    }
    all->bytes -= bytes_of(writes);
    all->has_news = true;
    byte_buffer_deinit(&writes->replies);
    free(writes);
}

bool retries_are_likely(const struct gateway_lane *lane)
{
    const struct gateway *gateway = lane->gateway;
    return lane->given_up_wait_ms != 0 &&
           (!gateway->numbers.is_ready || lane->given_up_wait_ms <= gateway->unready_ms);
}

/* Notes the next unit from this place of its flight on. */
static void expect_from(struct gateway_lane *lane, uint32_t place)
{
    struct gateway *gateway = lane->gateway;
    const struct flight *flight = &lane->flight;
    bool is_harmless =
        place > flight->answered_count || all_can_run_again(gateway, argument_of_buffer(&lane->prepared));
    bool matters = false;
    struct request_chain chain = retries_begin_chain(lane);
    struct abandoned_writes found = {0};
    const uint8_t *input = byte_buffer_front(&lane->input);
    size_t at = 0, begin = 0, end = 0;
    for (uint32_t i = flight->answered_count; i < flight->head.count; at += flight->requests[i++].size) {
        const struct flight_request *request = &flight->requests[i];
        const uint64_t hash = add_to_chain(lane, &chain, input + at, request);
        if (i < place) {
            continue;
        }
        if ((request->traits & REQUEST_BLOCKS) != 0) {
            if (matters) {
                break;
            }
            end = 0;
            is_harmless = true;
            continue;
        }
        is_harmless = is_harmless && all_can_run_again(gateway, (struct argument){input + at, request->size});
        if (may_be_taken_over(request->traits) && end == 0) {
            found = (struct abandoned_writes){.link.hash = hash, .first = i, .database = -1};
            begin = at;
        }
        if (may_be_taken_over(request->traits)) {
            found.end = i + 1;
            end = at + request->size;
            matters = !is_harmless;
        }
    }
    if (!matters) {
        return;
    }
    found.size = end - begin;
    found.hash = hash_more(found.link.hash, input + begin, found.size);
    lane->abandoned = allocate(sizeof found);
    *lane->abandoned = found;
    hash_chains_add(&gateway->retries.by_first, &lane->abandoned->link, found.link.hash);
    gateway->retries.bytes += sizeof found;
}

/* It may give up before the gateway has noticed the outage. */
void retries_expect(struct gateway_lane *lane)
{
    const struct flight *flight = &lane->flight;
    lane->given_up_wait_ms = lane->gateway->options.close_after_ms != 0 ? lane->waiting_since_ms : 0;
    if (lane->given_up_wait_ms != 0 && flight_is_on(flight) && flight->has_write &&
        flight->stage == FLIGHT_HAS_LEFT && !locals_are_asked(lane)) {
        expect_from(lane, flight->answered_count);
    }
}

void retries_settle(struct gateway_lane *lane)
{
    struct gateway *gateway = lane->gateway;
    struct abandoned_writes *writes = lane->abandoned;
    lane->abandoned = NULL;
    if (writes == NULL) {
        return;
    }
    if (writes->run_size == 0 || !retries_are_likely(lane) ||
        gateway->retries.bytes > gateway->options.memory_bytes_max / MEMORY_PARTS) {
        forget(gateway, writes);
        return;
    }
    writes->settled_ms = gateway->now_ms;
    TAILQ_INSERT_TAIL(&gateway->retries.settled, writes, of_settled);
    gateway->retries.has_news = true;
}

void retries_note_reply(struct gateway_lane *lane)
{
    struct abandoned_writes *writes = lane->abandoned;
    const uint32_t place = lane->flight.answered_count;
    if (writes == NULL || place < writes->first) {
        return;
    }
    byte_buffer_append(&writes->replies, byte_buffer_front(&lane->replies), lane->whole_bytes);
    lane->gateway->retries.bytes += lane->whole_bytes;
    writes->answered_size += lane->flight.requests[place].size;
    if ((lane->flight.requests[place].traits & REQUEST_SELECTS) != 0 && !lane->has_error) {
        writes->database = lane->flight.requests[place].database;
    }
    if (may_be_taken_over(lane->flight.requests[place].traits)) {
        writes->run_database = writes->database;
        writes->run_size = writes->answered_size;
        writes->run_replies_size = byte_buffer_size(&writes->replies);
    }
    if (place + 1 == writes->end) {
        retries_settle(lane);
        expect_from(lane, place + 1);
    }
}

static void forget_settled(struct gateway *gateway, bool all_of_them)
{
    for (struct abandoned_writes *writes = TAILQ_FIRST(&gateway->retries.settled), *next;
         writes != NULL &&
         (all_of_them || gateway->now_ms - max_u64(writes->settled_ms, gateway->unready_ms) > KEPT_MS);
         writes = next) {
        next = TAILQ_NEXT(writes, of_settled);
        forget(gateway, writes);
    }
}

void retries_tick(struct gateway *gateway)
{
    struct retries *all = &gateway->retries;
    forget_settled(gateway, false);
    if (all->has_news && all->is_awaited) {
        all->is_awaited = false;
        FOR_EACH_LANE (lane, gateway) {
            if (lane->awaits_original) {
                lane_mark_due(lane);
            }
        }
    }
    all->has_news = false;
}

void retries_deinit(struct gateway *gateway)
{
    forget_settled(gateway, true);
}

/* ---- the retry ---- */

/* Those with which `input` begins. Settled ones come first. NULL: there are none. */
static struct abandoned_writes *find(const struct gateway *gateway, uint64_t of_first, struct argument input)
{
    struct abandoned_writes *found = NULL;
    size_t hashed_size = 0;
    uint64_t hash = 0;
    for (struct hash_link *link = hash_chains_first(&gateway->retries.by_first, of_first);
         link != NULL && (found == NULL || found->settled_ms == 0); link = link->next) {
        struct abandoned_writes *writes = HASH_CHAINS_ITEM(link, struct abandoned_writes, link);
        if (link->hash != of_first || writes->size > input.size) {
            continue;
        }
        hash = writes->size == hashed_size ? hash : hash_more(of_first, input.bytes, writes->size);
        hashed_size = writes->size;
        found = hash == writes->hash ? writes : found;
    }
    return found;
}

/* The node does not see requests that are answered here. So it gets a DISCARD in place of their EXEC, and
 * their last SELECT. */
static void catch_up(struct gateway_lane *lane, bool discards, int database)
{
    struct byte_buffer input = {0};
    if (discards) {
        request_write_discard(&input);
    }
    if (database >= 0) {
        request_write_select(&input, (uint8_t)database);
    }
    byte_buffer_move(&input, &lane->input);
    byte_buffer_deinit(&lane->input);
    lane->input = input;
    lane->hidden_count = (uint32_t)(discards + (database >= 0));
}

enum retry retries_look(struct gateway_lane *lane, struct request_chain *chain,
                        const struct flight_request *request)
{
    struct gateway *gateway = lane->gateway;
    const size_t at = lane->flight.head.bytes;
    const struct argument rest = {byte_buffer_front(&lane->input) + at, byte_buffer_size(&lane->input) - at};
    const uint64_t hash = add_to_chain(lane, chain, rest.bytes, request);
    struct abandoned_writes *writes = may_be_taken_over(request->traits) ? find(gateway, hash, rest) : NULL;
    if (writes == NULL) {
        return RETRY_NONE;
    }
    if (at > 0 || writes->settled_ms == 0) {
        gateway->retries.is_awaited = true;
        return RETRY_WAITS;
    }
    byte_buffer_append(&lane->output, byte_buffer_front(&writes->replies), writes->run_replies_size);
    byte_buffer_consume(&lane->input, writes->run_size);
    catch_up(lane, (request->traits & REQUEST_IS_EXEC) != 0, writes->run_database);
    forget(gateway, writes);
    gateway->numbers.taken_over_total++;
    return RETRY_IS_ANSWERED;
}
