/* feeds.c: see feeds.h. */
#include "feeds.h"

#include "commands_databases.h"
#include "key_events.h"
#include "minimum.h"
#include "node_bytes.h"
#include "transaction_walk.h"

/* ---- reading ---- */

struct feed_walk feeds_begin_walk(const struct map *map)
{
    const struct map_row row = feeds_exist(map) ? map_get_row(map, MAP_ROW_FEEDS) : (struct map_row){0};
    struct feed_walk walk = {.row = storage_reader_init(row.bytes, row.size)};
    (void)storage_read_bytes(&walk.row, FEEDS_HEAD_BYTES);
    return walk;
}

static struct argument read_text(struct storage_reader *row)
{
    const size_t size = storage_read_u32(row);
    return (struct argument){storage_read_bytes(row, size), size};
}

bool feeds_walk_next(struct feed_walk *walk)
{
    struct feed *feed = &walk->feed;
    feed->database = (uint8_t)storage_read_u32(&walk->row);
    feed->has_values = storage_read_u32(&walk->row) != 0;
    feed->length_max = storage_read_u64(&walk->row);
    feed->seconds_max = storage_read_u64(&walk->row);
    feed->key = read_text(&walk->row);
    feed->prefix = read_text(&walk->row);
    return feed->key.bytes != NULL && feed->prefix.bytes != NULL && ++walk->count <= FEEDS_MAX;
}

unsigned feeds_count(const struct map *map)
{
    unsigned count = 0;
    FOR_EACH_FEED (walk, map) {
        count++;
    }
    return count;
}

static bool has_key(const struct feed *feed, uint8_t database, const struct argument *key)
{
    return feed->database == database && argument_compare(feed->key, *key) == 0;
}

bool feeds_find(const struct map *map, uint8_t database, const struct argument *key, struct feed *feed)
{
    FOR_EACH_FEED (walk, map) {
        if (has_key(&walk.feed, database, key)) {
            if (feed != NULL) {
                *feed = walk.feed;
            }
            return true;
        }
    }
    return false;
}

bool feed_covers(const struct feed *feed, uint8_t database, const struct argument *key)
{
    return feed->database == database && key->size >= feed->prefix.size &&
           argument_compare(feed->prefix, (struct argument){key->bytes, feed->prefix.size}) == 0;
}

struct stream_id feeds_dropped_id(const struct map *map)
{
    const struct map_row row = map_get_row(map, MAP_ROW_FEEDS);
    return row.size < FEEDS_HEAD_BYTES ? STREAM_ID_MIN
                                       : (struct stream_id){storage_get_u64(row.bytes),
                                                            storage_get_u64(row.bytes + sizeof(uint64_t))};
}

/* ---- writing ---- */

static void write_number(struct byte_buffer *row, uint64_t number, size_t size)
{
    storage_put_u64(byte_buffer_reserve(row, sizeof number), number);
    byte_buffer_commit(row, size);
}

static void write_feed(struct byte_buffer *row, const struct feed *feed)
{
    write_number(row, feed->database, sizeof(uint32_t));
    write_number(row, feed->has_values, sizeof(uint32_t));
    write_number(row, feed->length_max, sizeof(uint64_t));
    write_number(row, feed->seconds_max, sizeof(uint64_t));
    write_number(row, feed->key.size, sizeof(uint32_t));
    byte_buffer_append(row, feed->key.bytes, feed->key.size);
    write_number(row, feed->prefix.size, sizeof(uint32_t));
    byte_buffer_append(row, feed->prefix.bytes, feed->prefix.size);
}

static void write_row(struct map *map, const struct feed *changed, bool stays, struct stream_id dropped_id)
{
    struct byte_buffer row = {0};
    write_number(&row, dropped_id.ms, sizeof(uint64_t));
    write_number(&row, dropped_id.sequence, sizeof(uint64_t));
    FOR_EACH_FEED (walk, map) {
        if (!has_key(&walk.feed, changed->database, &changed->key)) {
            write_feed(&row, &walk.feed);
        }
    }
    if (stays) {
        write_feed(&row, changed);
    }
    map_replace_row(map, MAP_ROW_FEEDS, byte_buffer_front(&row), byte_buffer_size(&row));
    byte_buffer_deinit(&row);
}

void feeds_put(struct map *map, const struct feed *feed)
{
    write_row(map, feed, true, feeds_dropped_id(map));
}

void feeds_remove(struct map *map, const struct feed *feed, struct stream_id last_id)
{
    write_row(map, feed, false, stream_id_higher(feeds_dropped_id(map), last_id));
}

/* ---- costs ---- */

static uint64_t value_bytes_max(const struct command_call *call, uint32_t key_at)
{
    if ((call->command->flags & COMMAND_COLLECTION) != 0 || (call->command->key_use & KEY_RM) != 0) {
        return 0;
    }
    const bool follows_key = (call->command->flags & COMMAND_REPLACES) != 0 && call->count == key_at + 2;
    return follows_key ? min_u64(call->arguments[key_at + 1].size, FEED_VALUE_BYTES_MAX)
                       : FEED_VALUE_BYTES_MAX;
}

uint64_t feeds_added_bytes(const struct map *map, const struct command_call *call)
{
    enum { ENTRY_BYTES = 128 };
    uint64_t bytes = 0;
    if (transaction_is(call->command)) {
        FOR_EACH_COMMAND (walk, call) {
            bytes += feeds_added_bytes(map, &walk.call);
        }
        return bytes;
    }
    const uint8_t target = command_target(call);
    for (uint32_t i = 0; (call->command->flags & COMMAND_WRITE) != 0 &&
                         (i = command_next_key(call->command, call->arguments, call->count, i)) != 0;) {
        FOR_EACH_FEED (walk, map) {
            if (feed_covers(&walk.feed, target, &call->arguments[i])) {
                bytes += ENTRY_BYTES + call->arguments[i].size +
                         (walk.feed.has_values ? value_bytes_max(call, i) : 0);
            }
        }
    }
    return bytes;
}
