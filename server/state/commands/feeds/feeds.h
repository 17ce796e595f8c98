/* feeds.h: which change feeds there are. They are in the map's row MAP_ROW_FEEDS.
 *
 * The row is empty, or has u64 ms | u64 sequence of the highest ID that a dropped feed had, and for each
 * feed: u32 database | u32 has_values | u64 length_max | u64 seconds_max | u32 size | key | u32 size |
 * prefix. Numbers are little-endian.
 */
#ifndef FEEDS_H
#define FEEDS_H

#include "command_call.h"
#include "storage_bytes.h"
#include "stream_id.h"

enum { FEED_VALUE_BYTES_MAX = 16 * 1024, FEEDS_HEAD_BYTES = 16 };

/* Key and prefix are borrowed until the row changes. */
struct feed {
    struct argument key, prefix;
    uint8_t database;
    bool has_values;
    uint64_t length_max, seconds_max; /* the latter is 0 if it has none */
};

struct feed_walk {
    struct feed feed;
    unsigned count; /* of the feeds so far, with this one */
    struct storage_reader row;
};

struct feed_walk feeds_begin_walk(const struct map *map);
bool feeds_walk_next(struct feed_walk *walk);
#define FOR_EACH_FEED(walk, map) for (struct feed_walk walk = feeds_begin_walk(map); feeds_walk_next(&walk);)

/* `map` may be NULL: the node has none yet. */
static inline bool feeds_exist(const struct map *map)
{
    return map != NULL && map_get_row(map, MAP_ROW_FEEDS).size > FEEDS_HEAD_BYTES;
}

unsigned feeds_count(const struct map *map);
/* False: this key is no feed. `feed` may be NULL. */
bool feeds_find(const struct map *map, uint8_t database, const struct argument *key, struct feed *feed);
bool feed_covers(const struct feed *feed, uint8_t database, const struct argument *key);
struct stream_id feeds_dropped_id(const struct map *map);

/* Adds it, or replaces the one with its key. */
void feeds_put(struct map *map, const struct feed *feed);
void feeds_remove(struct map *map, const struct feed *feed, struct stream_id last_id);

/* The most that a command or transaction adds to feeds, by the keys that it names. */
uint64_t feeds_added_bytes(const struct map *map, const struct command_call *call);

#endif
