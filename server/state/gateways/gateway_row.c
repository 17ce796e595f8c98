/* gateway_row.c: see gateway_row.h. */
#include "gateway_row.h"

#include "storage_hash.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

struct kept_expiry {
    uint64_t flight, expiry_ms;
};

void gateway_row_write_flights(const struct known_gateway *gateway, struct byte_buffer *to)
{
    FOR_EACH_FLIGHT (flight, gateway) {
        frame_write_two(to, FRAME_KEPT, flight->lane,
                        (struct argument){(const uint8_t *)&flight->number, sizeof flight->number},
                        argument_of_buffer(&flight->replies));
    }
}

static struct argument key_of(const struct known_gateway *gateway)
{
    return (struct argument){gateway->key, gateway->has_key ? sizeof gateway->key : 0};
}

static size_t find_row_size(const struct gateway_table *table)
{
    size_t size = sizeof table->last_id;
    FOR_EACH_GATEWAY (gateway, table) {
        size += sizeof(struct frame_head) + sizeof gateway->is + key_of(gateway).size;
        FOR_EACH_FLIGHT (flight, gateway) {
            size += sizeof(struct frame_head) + sizeof flight->number + byte_buffer_size(&flight->replies);
            size += flight->expiry_ms == 0 ? 0 : sizeof(struct frame_head) + sizeof(struct kept_expiry);
        }
    }
    return size;
}

void gateway_row_store(struct gateway_table *table, struct map *map)
{
    if (!table->has_changed) {
        return;
    }
    const size_t size = find_row_size(table);
    struct byte_buffer row = {.bytes = map_renew_row(map, MAP_ROW_GATEWAYS, size),
                              .capacity = size}; /* borrowed */
    table->has_changed = false;
    byte_buffer_append(&row, &table->last_id, sizeof table->last_id);
    FOR_EACH_GATEWAY (gateway, table) {
        frame_write_two(&row, FRAME_ATTACHED, 0,
                        (struct argument){(const uint8_t *)&gateway->is, sizeof gateway->is},
                        key_of(gateway));
        gateway_row_write_flights(gateway, &row);
        FOR_EACH_FLIGHT (flight, gateway) {
            const struct kept_expiry kept = {flight->number, flight->expiry_ms};
            if (kept.expiry_ms != 0) {
                frame_write(&row, FRAME_DATA, flight->lane, &kept, sizeof kept);
            }
        }
    }
    assert(row.end == size && row.capacity == size);
}

static bool read_gateway(struct gateway_table *table, struct argument body, struct gateway_record *record)
{
    if (!frame_take_fixed(&body, record, sizeof *record) || record->id == 0 || record->id > table->last_id ||
        record->name[sizeof record->name - 1] != '\0' || gateway_table_find(table, record->id) != NULL) {
        return false;
    }
    struct known_gateway *gateway = gateway_table_add(table, record);
    gateway->has_key = frame_take_fixed(&body, gateway->key, sizeof gateway->key);
    return true;
}

static bool read_flight(struct gateway_table *table, struct frame frame, uint32_t gateway)
{
    struct lane_mark mark = {.gateway = gateway, .lane = frame.lane};
    struct argument reply;
    uint32_t place;
    struct kept_expiry kept;
    if (frame.kind == FRAME_DATA && frame_take_fixed(&frame.body, &kept, sizeof kept)) {
        mark.flight = kept.flight;
        gateway_table_keep_expiry(table, &mark, kept.expiry_ms);
        return frame.body.size == 0;
    }
    if (frame.kind != FRAME_KEPT || !frame_take_fixed(&frame.body, &mark.flight, sizeof mark.flight)) {
        return false;
    }
    while (frame_take_kept(&frame.body, &place, &reply)) {
        mark.place = (uint16_t)place;
        gateway_table_keep(table, &mark, reply);
    }
    return frame.body.size == 0;
}

enum storage_status gateway_row_load(struct gateway_table *table, const struct map *map,
                                     struct storage_error *error)
{
    const struct map_row row = map_get_row(map, MAP_ROW_GATEWAYS);
    struct argument rest = {row.bytes, row.size};
    struct gateway_record record = {.id = 0};
    struct frame frame;
    gateway_table_clear(table);
    bool is_sound = row.size == 0 || frame_take_fixed(&rest, &table->last_id, sizeof table->last_id);
    while (is_sound && rest.size > 0) {
        is_sound = frame_take(&rest, &frame) &&
                   (frame.kind == FRAME_ATTACHED ? read_gateway(table, frame.body, &record)
                                                 : read_flight(table, frame, record.id));
    }
    table->has_changed = false;
    if (is_sound) {
        return STORAGE_OK;
    }
    (void)snprintf(error->text, sizeof error->text,
                   "the map's record of gateways is corrupt; replace this node");
    return STORAGE_CORRUPT;
}

void gateway_row_erase_keys(uint8_t *row, size_t size)
{
    const size_t key_at = sizeof(struct gateway_record);
    struct argument rest = {row, size};
    uint32_t last_id;
    struct frame frame;
    for (bool is_sound = frame_take_fixed(&rest, &last_id, sizeof last_id);
         is_sound && frame_take(&rest, &frame);) {
        if (frame.kind == FRAME_ATTACHED && frame.body.size > key_at) {
            memset(row + (frame.body.bytes - row) + key_at, 0, frame.body.size - key_at);
        }
    }
}

void gateway_row_erase_logged_key(uint8_t *change, size_t size)
{
    const size_t key_at = 1 + sizeof(struct gateway_record);
    if (size > key_at && change[0] == GATEWAY_GETS_SECRET_KEY) {
        memset(change + key_at, 0, size - key_at);
    }
}

uint64_t gateway_row_digest(const struct gateway_table *table)
{
    uint64_t hash = table->last_id;
    FOR_EACH_GATEWAY (gateway, table) {
        hash = storage_hash_chain(hash, &gateway->is, sizeof gateway->is);
        FOR_EACH_FLIGHT (flight, gateway) {
            hash += flight->expiry_ms + storage_hash_chain(flight->number << 16 | flight->count, &flight->end,
                                                           sizeof flight->end);
        }
    }
    return hash;
}
