/* gateway_table.c: see gateway_table.h. */
#include "gateway_table.h"

#include "allocate.h"

#include <assert.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

enum {
    /* Beyond these, the gateway that has not written for the longest time is removed. */
    GATEWAYS_MAX = 4096,
    FLIGHTS_MAX = 200000,
    REPLIES_MAX = 8000000,
    IDLE_FLIGHT_BYTES = 512, /* that a lane keeps for its next replies */
};

void gateway_table_init(struct gateway_table *table)
{
    TAILQ_INIT(&table->gateways);
    TAILQ_INIT(&table->by_age);
    table->bytes_max = GATEWAY_KEPT_BYTES_MAX;
}

/* ---- flights ---- */

/* The hashes of different lanes differ, and so do those of gateways. */
static uint64_t hash_lane(uint32_t gateway, uint16_t lane)
{
    return (uint64_t)gateway << 32 | (uint32_t)(gateway * 0x9e3779b1u + lane);
}

static struct kept_flight *find_flight(const struct gateway_table *table, uint32_t gateway, uint16_t lane)
{
    return (struct kept_flight *)hash_chains_first(&table->by_lane, hash_lane(gateway, lane));
}

static size_t bytes_of(const struct kept_flight *flight)
{
    return byte_buffer_size(&flight->replies) - flight->count * sizeof(struct kept_reply);
}

static void add_reply(struct gateway_table *table, struct kept_flight *flight, uint32_t place,
                      struct argument reply)
{
    assert(place >= flight->end && table->replies_bytes + reply.size <= GATEWAY_KEPT_BYTES_MAX);
    if (reply.size > 0 && bytes_of(flight) == 0) {
        TAILQ_INSERT_TAIL(&table->by_age, flight, by_age);
    }
    byte_buffer_append(&flight->replies, &(struct kept_reply){place, (uint32_t)reply.size},
                       sizeof(struct kept_reply));
    byte_buffer_append(&flight->replies, reply.bytes, reply.size);
    flight->count++;
    flight->end = place + 1;
    table->replies_count++;
    table->replies_bytes += reply.size;
}

/* Returns what it had. */
static struct byte_buffer take_replies(struct gateway_table *table, struct kept_flight *flight)
{
    const struct byte_buffer replies = flight->replies;
    assert(flight->count <= table->replies_count && bytes_of(flight) <= table->replies_bytes);
    if (bytes_of(flight) > 0) {
        TAILQ_REMOVE(&table->by_age, flight, by_age);
    }
    table->replies_bytes -= bytes_of(flight);
    table->replies_count -= flight->count;
    table->has_changed = true;
    flight->replies = (struct byte_buffer){0};
    flight->count = flight->end = 0;
    return replies;
}

/* Only the places before `end` stay. */
static void cut_flight(struct gateway_table *table, struct kept_flight *flight, uint32_t end,
                       bool keeps_bytes)
{
    struct byte_buffer replies = take_replies(table, flight);
    struct argument rest = argument_of_buffer(&replies), reply;
    uint32_t place;
    while (frame_take_kept(&rest, &place, &reply) && place < end) {
        add_reply(table, flight, place, keeps_bytes ? reply : (struct argument){0});
    }
    byte_buffer_deinit(&replies);
}

static void remove_flight(struct gateway_table *table, struct kept_flight *flight)
{
    cut_flight(table, flight, 0, false);
    hash_chains_remove(&table->by_lane, &flight->by_lane);
    LIST_REMOVE(flight, of_gateway);
    free(flight);
}

/* NULL: the lane has a newer one. */
static struct kept_flight *open_flight(struct gateway_table *table, struct known_gateway *gateway,
                                       const struct lane_mark *mark)
{
    struct kept_flight *flight = find_flight(table, mark->gateway, mark->lane);
    if (flight == NULL) {
        flight = allocate(sizeof *flight);
        *flight = (struct kept_flight){.number = mark->flight, .lane = mark->lane};
        hash_chains_add(&table->by_lane, &flight->by_lane, hash_lane(mark->gateway, mark->lane));
        LIST_INSERT_HEAD(&gateway->flights, flight, of_gateway);
    } else if (flight->number < mark->flight) {
        struct byte_buffer room = take_replies(table, flight);
        byte_buffer_consume(&room, byte_buffer_size(&room));
        byte_buffer_trim(&room, IDLE_FLIGHT_BYTES);
        flight->replies = room;
        flight->number = mark->flight;
        flight->expiry_ms = (mark->flags & LANE_MARK_PUTS_BACK) != 0 ? flight->expiry_ms : 0;
    }
    return flight->number == mark->flight ? flight : NULL;
}

/* ---- gateways ---- */

struct known_gateway *gateway_table_find(const struct gateway_table *table, uint32_t id)
{
    return (struct known_gateway *)hash_chains_first(&table->by_id, id);
}

struct known_gateway *gateway_table_find_secret(const struct gateway_table *table,
                                                const struct gateway_record *record)
{
    FOR_EACH_GATEWAY (gateway, table) {
        if (sodium_memcmp(gateway->is.secret_hash, record->secret_hash, sizeof record->secret_hash) == 0) {
            return gateway;
        }
    }
    return NULL;
}

struct known_gateway *gateway_table_add(struct gateway_table *table, const struct gateway_record *record)
{
    assert(record->id != 0 && record->id <= table->last_id && gateway_table_find(table, record->id) == NULL);
    struct known_gateway *gateway = allocate(sizeof *gateway);
    *gateway = (struct known_gateway){.is = *record};
    hash_chains_add(&table->by_id, &gateway->by_id, record->id);
    TAILQ_INSERT_TAIL(&table->gateways, gateway, of_all);
    return gateway;
}

static void remove_gateway(struct gateway_table *table, struct known_gateway *gateway)
{
    for (struct kept_flight *flight = LIST_FIRST(&gateway->flights), *next; flight != NULL; flight = next) {
        next = LIST_NEXT(flight, of_gateway);
        remove_flight(table, flight);
    }
    hash_chains_remove(&table->by_id, &gateway->by_id);
    TAILQ_REMOVE(&table->gateways, gateway, of_all);
    free(gateway);
}

static void remove_oldest(struct gateway_table *table, size_t gateways_max)
{
    for (struct known_gateway *oldest = TAILQ_FIRST(&table->gateways), *next;
         oldest != NULL && (table->by_id.count > gateways_max || table->by_lane.count > FLIGHTS_MAX ||
                            table->replies_count > REPLIES_MAX);
         oldest = next) {
        next = TAILQ_NEXT(oldest, of_all);
        remove_gateway(table, oldest);
    }
}

void gateway_table_clear(struct gateway_table *table)
{
    remove_oldest(table, 0);
    assert(table->by_lane.count == 0 && table->replies_count == 0 && table->replies_bytes == 0);
    table->last_id = 0;
}

static void note_use(struct gateway_table *table, struct known_gateway *gateway)
{
    table->has_changed = true;
    TAILQ_REMOVE(&table->gateways, gateway, of_all);
    TAILQ_INSERT_TAIL(&table->gateways, gateway, of_all);
    remove_oldest(table, GATEWAYS_MAX);
}

static uint32_t attach(struct gateway_table *table, struct known_gateway *gateway,
                       struct gateway_record record)
{
    if (gateway == NULL ? table->last_id == UINT32_MAX : record.generation <= gateway->is.generation) {
        return 0;
    }
    record.id = gateway == NULL ? ++table->last_id : gateway->is.id;
    gateway = gateway == NULL ? gateway_table_add(table, &record) : gateway;
    gateway->is = record;
    note_use(table, gateway);
    return record.id;
}

static void release(struct gateway_table *table, uint32_t id, struct argument list)
{
    struct frame_release released;
    while (frame_take_fixed(&list, &released, sizeof released)) {
        struct kept_flight *flight = find_flight(table, id, (uint16_t)released.lane);
        if (flight != NULL && flight->number <= released.flight) {
            remove_flight(table, flight);
        }
    }
}

bool gateway_table_keeps_any(const struct gateway_table *table, uint32_t id, struct argument releases)
{
    struct frame_release released;
    while (frame_take_fixed(&releases, &released, sizeof released)) {
        const struct kept_flight *flight = find_flight(table, id, (uint16_t)released.lane);
        if (flight != NULL && flight->number <= released.flight) {
            return true;
        }
    }
    return false;
}

uint32_t gateway_table_change(struct gateway_table *table, struct argument change)
{
    struct gateway_record record;
    uint8_t kind;
    if (!frame_take_fixed(&change, &kind, sizeof kind) ||
        !frame_take_fixed(&change, &record, sizeof record)) {
        return 0;
    }
    struct known_gateway *gateway = gateway_table_find_secret(table, &record);
    record.name[sizeof record.name - 1] = '\0';
    if (kind == GATEWAY_ATTACHES) {
        return attach(table, gateway, record);
    }
    if (gateway == NULL || gateway->is.generation != record.generation) {
        return 0;
    }
    table->has_changed = true;
    if (kind == GATEWAY_DETACHES) {
        gateway->is.node_id = gateway->is.process_id = 0;
    } else if (kind == GATEWAY_LEAVES) {
        remove_gateway(table, gateway);
    } else if (kind == GATEWAY_GETS_KEY || kind == GATEWAY_GETS_SECRET_KEY) {
        gateway->has_key = gateway->has_key || frame_take_fixed(&change, gateway->key, sizeof gateway->key);
    } else {
        release(table, gateway->is.id, change);
    }
    return 0;
}

/* ---- marked commands ---- */

bool gateway_table_admits(const struct gateway_table *table, const struct lane_mark *mark)
{
    if (mark->gateway == 0 || (mark->flags & LANE_MARK_WAS_CHECKED) != 0) {
        return true;
    }
    const struct known_gateway *gateway = gateway_table_find(table, mark->gateway);
    return gateway != NULL && gateway->is.generation == mark->generation;
}

void gateway_table_keep(struct gateway_table *table, const struct lane_mark *mark, struct argument reply)
{
    struct known_gateway *gateway = gateway_table_find(table, mark->gateway);
    struct kept_flight *flight = gateway == NULL ? NULL : open_flight(table, gateway, mark);
    if (flight == NULL || mark->place < flight->end) {
        return;
    }
    reply.size = bytes_of(flight) + reply.size <= table->bytes_max ? reply.size : 0;
    while (table->replies_bytes + reply.size > table->bytes_max) {
        cut_flight(table, TAILQ_FIRST(&table->by_age), UINT32_MAX, false);
    }
    add_reply(table, flight, mark->place, reply);
    note_use(table, gateway);
}

void gateway_table_keep_expiry(struct gateway_table *table, const struct lane_mark *mark, uint64_t expiry_ms)
{
    struct kept_flight *flight = find_flight(table, mark->gateway, mark->lane);
    if (flight != NULL && flight->number == mark->flight) {
        flight->expiry_ms = expiry_ms;
        table->has_changed = true;
    }
}

uint64_t gateway_table_find_expiry(const struct gateway_table *table, const struct lane_mark *mark)
{
    const struct kept_flight *flight = find_flight(table, mark->gateway, mark->lane);
    return flight == NULL ? 0 : flight->expiry_ms;
}

void gateway_table_take_back(struct gateway_table *table, const struct lane_mark *mark)
{
    struct kept_flight *flight = find_flight(table, mark->gateway, mark->lane);
    if (flight != NULL && flight->number == mark->flight && flight->end == mark->place + 1u) {
        cut_flight(table, flight, mark->place, true);
        if (flight->count == 0) {
            remove_flight(table, flight);
        }
    }
}

/* ---- what must hold ---- */

static void check_flight(const struct kept_flight *flight)
{
    struct argument rest = argument_of_buffer(&flight->replies), reply;
    uint32_t count = 0, end = 0, place;
    for (; frame_take_kept(&rest, &place, &reply); count++, end = place + 1) {
        assert(place >= end);
    }
    assert(rest.size == 0 && count > 0 && count == flight->count && end == flight->end);
}

void gateway_table_check(const struct gateway_table *table)
{
    uint64_t gateways_count = 0, flights_count = 0, replies_count = 0, bytes = 0, aged_bytes = 0;
    FOR_EACH_GATEWAY (gateway, table) {
        assert(gateway->is.id <= table->last_id && gateway_table_find(table, gateway->is.id) == gateway);
        gateways_count++;
        FOR_EACH_FLIGHT (flight, gateway) {
            assert(find_flight(table, gateway->is.id, flight->lane) == flight);
            check_flight(flight);
            flights_count++;
            replies_count += flight->count;
            bytes += bytes_of(flight);
        }
    }
    for (const struct kept_flight *flight = TAILQ_FIRST(&table->by_age); flight != NULL;
         flight = TAILQ_NEXT(flight, by_age)) {
        assert(bytes_of(flight) > 0);
        aged_bytes += bytes_of(flight);
    }
    assert(gateways_count == table->by_id.count && gateways_count <= GATEWAYS_MAX);
    assert(flights_count == table->by_lane.count && flights_count <= FLIGHTS_MAX);
    assert(replies_count == table->replies_count && replies_count <= REPLIES_MAX);
    assert(bytes == table->replies_bytes && bytes == aged_bytes && bytes <= GATEWAY_KEPT_BYTES_MAX);
}
