/* map_meta.h: what a map holds, as plain data: a value, and what is known of the whole. For the map itself
 * (map.h) and for everything that it becomes on its way (map_stream.h, backup_file.h).
 */
#ifndef MAP_META_H
#define MAP_META_H

#include "map_types.h"
#include "storage_bytes.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    MAP_DATABASES = 256,
    MAP_SHORT_KEY_BYTES_MAX = 510, /* longer ones have other names (map_name.h) */
    MAP_KEY_BYTES_MAX = UINT16_MAX,
    MAP_VALUE_BYTES_MAX = 8 * 1024 * 1024, /* in one record */
    MAP_MEMBERSHIP_BYTES_MAX = 16 * 1024,
    MAP_ROW_BYTES_MAX = 1024 * 1024 * 1024,
};
#define MAP_CLOCK_OFFSET_MS_MAX (INT64_C(1) << 48) /* some thousand years, ahead or behind */

/* An expiry is a log time. With this bit, which no time has, it is a time of the wall clock. Log time goes on
 * evenly, whatever is done to clocks; the wall clock is `clock_offset_ms` ahead of it. */
#define MAP_EXPIRY_IS_WALL_CLOCK (UINT64_C(1) << 63)
/* The log time at which a key with this expiry is gone (map_record.c); never: UINT64_MAX. */
uint64_t map_expiry_due_ms(uint64_t expiry_ms, int64_t clock_offset_ms);

/* When a value was last written: unique in the whole history (log index, command number in the entry). */
struct map_version {
    uint64_t index;
    uint32_t command;
};

enum { MAP_VERSION_BYTES = 12 }; /* u64 index | u32 command, little-endian */

static inline void map_version_write(uint8_t bytes[MAP_VERSION_BYTES], struct map_version version)
{
    storage_put_u64(bytes, version.index);
    storage_put_u32(bytes + sizeof version.index, version.command);
}

struct map_value {
    enum map_value_type type;
    bool has_nodes; /* the bytes are the root of a tree (map_node.h) */
    struct map_version version;
    uint64_t expiry_ms; /* when it is gone, see MAP_EXPIRY_IS_WALL_CLOCK; 0: never */
    const uint8_t *bytes;
    size_t size;
};

/* What a map keeps beside the keys, and does not interpret: rows of changes. Some are added at the end of a
 * row, or a new one takes its place. */
enum map_row_kind {
    MAP_ROW_SCRIPTS,   /* SCRIPT LOAD, FUNCTION LOAD */
    MAP_ROW_USERS,     /* ACL; rules version 6 */
    MAP_ROW_DATABASES, /* the map's own: map_databases.h; rules version 7 */
    MAP_ROW_SETTINGS,  /* of the whole cluster; rules version 8 */
    MAP_ROW_WAITERS,   /* blocked clients, and the items that are held for them; rules version 9 */
    MAP_ROW_FEEDS,     /* rules version 9 */
    MAP_ROW_IMPORT,    /* rules version 9 */
    MAP_ROW_GATEWAYS,  /* rules version 9 */
    MAP_ROW_SKIPS,     /* rules version 10 */
    MAP_ROW_SHARED,    /* a pause and settings for all nodes; rules version 10 */
    MAP_ROWS_COUNT,
};
struct map_row {
    uint64_t begun_index; /* the entry that began the present row; 0: the first one */
    const uint8_t *bytes;
    size_t size;
};

struct map_meta {
    uint64_t applied_index; /* the map holds all entries up to here */
    uint64_t applied_term;
    uint64_t log_time_ms;    /* of the last entry that had one; never goes back */
    int64_t clock_offset_ms; /* the wall clock less log time */
    /* Of all databases: keys present, expired ones that are not purged yet included; a sum over the hash of
     * each (key, header, value), whatever their order (map_databases.h). */
    uint64_t key_count, digest;
    uint64_t first_part_keys, first_part_digest; /* of part 0 alone, as the record has them */
    uint32_t rules_version;                      /* of the state machine, last used */
    uint64_t hash_seed;       /* of the scan order; fixed when the map is created; the same on all nodes */
    uint32_t membership_size; /* opaque here */
    uint8_t membership[MAP_MEMBERSHIP_BYTES_MAX]; /* kept for membership changes */
};

#endif
