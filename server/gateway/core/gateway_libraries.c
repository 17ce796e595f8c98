/* gateway_libraries.c: the libraries that give a call up, and keep their connection.
 *
 * The gateway cannot see when such a library gives up. So it knows their default timeouts. That decides only
 * how long a request may wait, and each answer is true for any client.
 *
 * Most of them throw a late reply away. So their pops do not begin once they are overdue. Their other writes
 * still run, because nobody would repeat a refused acknowledgement, or the release of a lock.
 *
 * Redisson sends scripts again on other connections, so it gets errors before it gives up (gateway_outage.c).
 * It has no name. Each connection of its pool greets with two PINGs. An idle one sends a third after half a
 * minute, with nothing behind it. Busy ones skip that PING, so one of them speaks for its address.
 */
#include "allocate.h"
#include "command_text.h"
#include "commands_databases.h"
#include "gateway_internal.h"
#include "minimum.h"
#include "node_rows.h"

#include <stdlib.h>
#include <string.h>

static const struct library {
    const char *name;    /* with which its LIB-NAME begins */
    uint64_t overdue_ms; /* just below its timeout */
    bool may_be_patient; /* its blocking connections never give up, and send nothing while they wait */
} LIBRARIES[] = {
    {"Glide", 225, false},
    {"redis-rs", 450, true},
    {"SE.Redis", 4500, false},
    {"Lettuce", 59500, false}, /* a write in flight may keep its shared connection open for longer */
};

enum {
    GOES_ON_MS = 250,       /* behind an unanswered request: no blocking connection sends so late */
    GREETING_MS_MAX = 2000, /* between Redisson's first two PINGs */
    BEAT_MS_MIN = 28 * 1000,
    BEAT_MS_MAX = 35 * 1000,
    BEAT_SILENCE_MS = 500, /* the health check of redis-py has a request right behind it */
};

/* The connections of one address that have greeted as Redisson does. */
struct library_pool {
    char host[GATEWAY_APPLICATION_HOST_BYTES];
    uint32_t lanes_count;
    bool is_redisson;
    LIST_ENTRY(library_pool) of_all;
};

/* ---- Redisson ---- */

static void join_pool(struct gateway_lane *lane)
{
    struct library_pool *pool = LIST_FIRST(&lane->gateway->pools);
    while (pool != NULL && strcmp(pool->host, lane->peer.host) != 0) {
        pool = LIST_NEXT(pool, of_all);
    }
    if (pool == NULL) {
        pool = allocate_zeroed(1, sizeof *pool);
        memcpy(pool->host, lane->peer.host, sizeof pool->host);
        LIST_INSERT_HEAD(&lane->gateway->pools, pool, of_all);
    }
    pool->lanes_count++;
    lane->library.pool = pool;
}

void libraries_end_silence(struct gateway_lane *lane)
{
    struct lane_library *own = &lane->library;
    if (own->stage == GREETING_HAS_BEATEN) {
        own->stage = GREETING_IS_OVER;
        own->pool->is_redisson |= lane->gateway->now_ms - own->pong_ms >= BEAT_SILENCE_MS;
    }
}

void libraries_forget(struct gateway_lane *lane)
{
    struct library_pool *pool = lane->library.pool;
    libraries_end_silence(lane);
    if (pool != NULL && --pool->lanes_count == 0) {
        LIST_REMOVE(pool, of_all);
        free(pool);
    }
    lane->library = (struct lane_library){.stage = GREETING_IS_OVER};
}

bool libraries_is_redisson(struct gateway_lane *lane)
{
    if (lane->gateway->now_ms - lane->library.pong_ms >= BEAT_SILENCE_MS) {
        libraries_end_silence(lane);
    }
    return lane->library.pool != NULL && lane->library.pool->is_redisson;
}

static bool may_precede_greeting(const struct command_call *call)
{
    return call->command->opcode == OPCODE_auth || call->command->opcode == OPCODE_hello ||
           command_selects(call, &(struct selection){0}) || request_is_client(call, "setname");
}

/* The lane's first request has this size, and is answered now. */
static void follow_greeting(struct gateway_lane *lane, const struct command_call *call, size_t size)
{
    struct lane_library *own = &lane->library;
    const enum greeting_stage stage = own->stage;
    const uint64_t after_ms = max_u64(input_arrival(lane, size).ms, own->pong_ms) - own->pong_ms;
    own->stage = GREETING_IS_OVER;
    own->pong_ms = lane->gateway->now_ms;
    if (call->command->opcode != OPCODE_ping || call->count > 1) {
        own->stage = stage == GREETING_BEGINS && may_precede_greeting(call) ? stage : GREETING_IS_OVER;
    } else if (stage == GREETING_BEGINS) {
        own->stage = GREETING_HAS_ONE_PING;
    } else if (stage == GREETING_HAS_ONE_PING && after_ms <= GREETING_MS_MAX) {
        own->stage = GREETING_HAS_TWO_PINGS;
        join_pool(lane);
    } else if (stage == GREETING_HAS_TWO_PINGS && after_ms >= BEAT_MS_MIN && after_ms <= BEAT_MS_MAX &&
               byte_buffer_size(&lane->input) == size) {
        own->stage = GREETING_HAS_BEATEN;
    }
}

/* ---- libraries with a name ---- */

static void take_name(struct gateway_lane *lane, struct argument name)
{
    libraries_forget(lane);
    for (const struct library *row = LIBRARIES; row < LIBRARIES + sizeof LIBRARIES / sizeof *LIBRARIES;
         row++) {
        if (name.size >= strlen(row->name) && memcmp(name.bytes, row->name, strlen(row->name)) == 0) {
            lane->library.overdue_ms = row->overdue_ms;
            lane->library.may_be_patient = row->may_be_patient;
        }
    }
}

void libraries_note_answered(struct gateway_lane *lane, struct argument request, unsigned traits)
{
    const size_t size = request.size;
    if ((lane->library.stage == GREETING_IS_OVER && (traits & REQUEST_CHANGES_STATE) == 0) ||
        lane->gateway->options.has_raised_timeouts || lane->puts_back) {
        return;
    }
    const struct command_call call = request_traits_parse(&lane->gateway->parser, &request);
    if (call.command == NULL) {
        lane->library.stage = GREETING_IS_OVER;
    } else if (request_is_client(&call, "setinfo") && call.count == 4 &&
               command_word_is(&call.arguments[2], "lib-name")) {
        take_name(lane, call.arguments[3]); /* even if its user may not set it */
    } else if (lane->library.stage != GREETING_IS_OVER) {
        follow_greeting(lane, &call, size);
    }
}

void libraries_note_input(struct gateway_lane *lane)
{
    libraries_end_silence(lane);
    if (lane->library.may_be_patient && lane->waiting_since_ms != 0 && lane->order.unseen_bytes == 0 &&
        !lane->is_unread && lane->gateway->now_ms - lane->waiting_since_ms >= GOES_ON_MS) {
        lane->library.may_be_patient = false;
    }
}

/* ---- overdue pops ---- */

static bool gives_pops_up(const struct gateway_lane *lane)
{
    return lane->library.overdue_ms != 0 && !lane->library.may_be_patient && !lane->puts_back &&
           !lane->state.is_silent && !lane_is_stranger(lane);
}

bool libraries_is_overdue(struct gateway_lane *lane, const struct flight_request *request, size_t at)
{
    struct gateway *gateway = lane->gateway;
    if (!request->pops || !gives_pops_up(lane) ||
        input_arrival(lane, at + request->size).number > order_last_delayed(gateway) ||
        (at == 0 && lane->prepared_count > 0)) { /* its node applies CLIENT CACHING to the next request */
        return false;
    }
    const uint64_t waited_ms = gateway->now_ms - input_arrival(lane, at + request->size).ms;
    if (waited_ms < lane->library.overdue_ms || (request->traits & REQUEST_BLOCKS) == 0) {
        return waited_ms >= lane->library.overdue_ms;
    }
    struct argument bytes = {byte_buffer_front(&lane->input) + at, request->size};
    const struct command_call call = request_traits_parse(&gateway->parser, &bytes);
    const uint64_t timeout_ms = request_timeout_ms(&call);
    return timeout_ms != 0 && waited_ms >= timeout_ms;
}

bool libraries_has_overdue_flight(struct gateway_lane *lane)
{
    const struct flight *flight = &lane->flight;
    size_t at = 0;
    if (!gives_pops_up(lane) || flight_restores(flight)) {
        return false;
    }
    for (uint32_t i = flight->answered_count; i < flight->head.count; at += flight->requests[i++].size) {
        if (libraries_is_overdue(lane, &flight->requests[i], at)) {
            return true;
        }
    }
    return false;
}
