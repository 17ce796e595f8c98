/* watched_keys.c: WATCH, and whether its keys have changed. transaction_walk.h has the form of their list. */
#include "transaction_walk.h"

#include "allocate.h"
#include "key_access.h"
#include "storage_bytes.h"
#include "transaction_rows.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>

enum {
    WATCHED_FIXED_BYTES = 16, /* beside the key */
    DATABASE_SHIFT = 16,      /* behind the key's size */
};
_Static_assert(COMMAND_KEY_BYTES_MAX < 1 << DATABASE_SHIFT, "its size is in front");
_Static_assert(COMMAND_KEY_BYTES_MAX + WATCHED_FIXED_BYTES <= TRANSACTION_OLD_WATCHED_BYTES_MAX,
               "any key fits");

static const struct map_version HAS_CHANGED = {0};
/* In version.command; version.index is a moment. */
enum {
    WAS_ABSENT = UINT32_MAX,      /* the key was not there */
    IS_DATABASE = UINT32_MAX - 1, /* no key: its database changes places if SWAPDB comes */
};

struct watched_key {
    struct argument key;
    uint8_t database;
    struct map_version version;
};

/* The one that begins at *at, which goes on to the next. False: there is none. */
static bool read_watched(const struct byte_buffer *watched, size_t *at, struct watched_key *found)
{
    struct storage_reader reader = {
        .bytes = byte_buffer_front(watched), .size = byte_buffer_size(watched), .offset = *at};
    const uint32_t head = storage_read_u32(&reader), size = head & UINT16_MAX;
    found->key = (struct argument){storage_read_bytes(&reader, size), size};
    found->database = (uint8_t)(head >> DATABASE_SHIFT);
    found->version.index = storage_read_u64(&reader);
    found->version.command = storage_read_u32(&reader);
    *at = reader.failed ? *at : reader.offset;
    return found->key.bytes != NULL && !reader.failed;
}

static struct map_version version_now(struct command_context *context, const struct argument *key)
{
    struct map_value value;
    if (!key_look(context, key, &value)) {
        return (struct map_version){.index = map_moment(context->map), .command = WAS_ABSENT};
    }
    return key_has_due_fields(context, &value) ? HAS_CHANGED : value.version;
}

/* Its entry comes before its keys, so the usual one is found at once. */
static bool is_database_watched(const struct byte_buffer *list, uint8_t database)
{
    struct watched_key watched;
    bool is = false;
    for (size_t at = 0; !is && read_watched(list, &at, &watched);) {
        is = watched.database == database && watched.version.command == IS_DATABASE;
    }
    return is;
}

static void append_watched(struct byte_buffer *list, const struct watched_key *watched)
{
    const struct argument *key = &watched->key;
    const uint32_t head = htole32((uint32_t)key->size | (uint32_t)watched->database << DATABASE_SHIFT);
    uint8_t version[WATCHED_FIXED_BYTES - sizeof head];
    map_version_write(version, watched->version);
    byte_buffer_append(list, &head, sizeof head);
    byte_buffer_append(list, key->bytes, key->size);
    byte_buffer_append(list, version, sizeof version);
}

/* The keys that one EXEC writes to several databases have the same version. So SWAPDB does not show by the
 * version. Until the rules for it are in force, the leader may be one that does not know such an entry. */
static void watch_database(struct command_context *context)
{
    const bool has_others = map_get_meta(context->map)->rules_version >= COMMAND_RULES_VERSION_OF_DATABASES;
    if (has_others && !is_database_watched(context->session.watched, context->database)) {
        append_watched(context->session.watched,
                       &(struct watched_key){
                           .key = {.bytes = (const uint8_t *)""},
                           .database = context->database,
                           .version = {.index = map_moment(context->map), .command = IS_DATABASE},
                       });
    }
}

/* A hash table of where keys begin in the list, from 1. It is at most half full. */
struct watched_places {
    uint32_t *at;
    size_t mask;
};

/* The place of the key, or else the free one for it. */
static uint32_t *find_place(const struct command_context *context, struct watched_places places,
                            const struct watched_key *wanted)
{
    const struct argument *key = &wanted->key;
    for (uint64_t i = map_hash_key(context->map, key->bytes, key->size);; i++) {
        uint32_t *place = &places.at[i & places.mask];
        size_t at = *place - 1;
        struct watched_key known;
        if (*place == 0 ||
            (read_watched(context->session.watched, &at, &known) && known.database == wanted->database &&
             known.key.size == key->size && memcmp(known.key.bytes, key->bytes, key->size) == 0)) {
            return place;
        }
    }
}

/* To watch a key twice only wastes room. So a long list is not looked through for a few new keys: that would
 * take quadratic time. */
static struct watched_places find_places(const struct command_context *context)
{
    enum { BYTES_PER_NEW_KEY = 1024 };
    const struct byte_buffer *list = context->session.watched;
    const size_t size = byte_buffer_size(list);
    const bool looks =
        size <= TRANSACTION_OLD_WATCHED_BYTES_MAX + (size_t)context->arguments_count * BYTES_PER_NEW_KEY;
    size_t count = 16;
    while (count / 2 < context->arguments_count + (looks ? size / WATCHED_FIXED_BYTES : 0)) {
        count *= 2;
    }
    const struct watched_places places = {allocate_zeroed(count, sizeof *places.at), count - 1};
    struct watched_key known;
    for (size_t at = 0, begin = 0; looks && read_watched(list, &at, &known); begin = at) {
        if (known.version.command != IS_DATABASE) {
            *find_place(context, places, &known) = (uint32_t)begin + 1;
        }
    }
    return places;
}

/* What counts for a key is its first WATCH. */
void command_watch(struct command_context *context)
{
    struct byte_buffer *watched = context->session.watched;
    const size_t before = byte_buffer_size(watched);
    const uint32_t rules =
        map_get_meta(context->map)->rules_version; /* 0: the first write brings the newest */
    const bool is_new = rules == 0 || rules >= COMMAND_RULES_VERSION_OF_BUDGETS;
    const size_t bytes_max = is_new ? TRANSACTION_WATCHED_BYTES_MAX : TRANSACTION_OLD_WATCHED_BYTES_MAX;
    const struct watched_places places = find_places(context);
    watch_database(context);
    for (uint32_t i = 1; i < context->arguments_count && context->outcome != COMMAND_MET_DUE_KEY &&
                         byte_buffer_size(watched) <= bytes_max;
         i++) {
        struct watched_key wanted = {.key = context->arguments[i], .database = context->database};
        uint32_t *place = find_place(context, places, &wanted);
        if (*place == 0) {
            *place = (uint32_t)byte_buffer_size(watched) + 1;
            wanted.version = version_now(context, &wanted.key);
            append_watched(watched, &wanted);
        }
    }
    free(places.at);
    if (context->outcome == COMMAND_MET_DUE_KEY) {
        watched->end = watched->start + before; /* it will be run again */
    } else if (byte_buffer_size(watched) > bytes_max) {
        watched->end = watched->start + before;
        reply_error_format(context->reply, "ERR too many keys are watched: %s of them are possible",
                           is_new ? "8 MiB" : "until kvcli finalize, 128 KiB");
    } else {
        reply_simple(context->reply, "OK");
    }
}

bool transaction_watches(const struct command *command)
{
    return command->run == command_watch;
}

void command_unwatch(struct command_context *context)
{
    byte_buffer_deinit(context->session.watched);
    reply_simple(context->reply, "OK");
}

/* Behind a command that was refused. */
void command_exec(struct command_context *context)
{
    byte_buffer_deinit(context->session.watched);
    reply_error(context->reply, "EXECABORT Transaction discarded because of previous errors.");
}

static bool is_unchanged(struct command_context *context, const struct watched_key *watched)
{
    const struct map_version then = watched->version;
    if (then.command == IS_DATABASE) {
        return !map_was_swapped_since(context->map, watched->database, then.index);
    }
    context->database = watched->database;
    const struct map_version now = version_now(context, &watched->key);
    return now.command == WAS_ABSENT && then.command == WAS_ABSENT
               ? !map_was_put_since(context->map, watched->database, watched->key.bytes, watched->key.size,
                                    then.index)
               : now.command == then.command && now.index == then.index && now.index != HAS_CHANGED.index;
}

bool transaction_is_unchanged(struct command_context *context)
{
    const uint8_t database = context->database;
    struct watched_key watched;
    size_t at = 0;
    bool all_are = true, is_early = true;
    while (all_are && read_watched(context->session.watched, &at, &watched)) {
        /* Keys in front of all databases were watched before the first SWAPDB: see watch_database(). */
        is_early = is_early && watched.version.command != IS_DATABASE;
        all_are = is_unchanged(context, &watched) &&
                  !(is_early && map_was_swapped_since(context->map, watched.database, 0));
    }
    context->database = database;
    return all_are && at == byte_buffer_size(context->session.watched);
}

bool transaction_can_compare(const struct map *map, const struct byte_buffer *list)
{
    struct watched_key watched;
    size_t at = 0;
    bool can_compare = true;
    while (can_compare && read_watched(list, &at, &watched)) {
        can_compare =
            watched.version.command != WAS_ABSENT || map_knows_puts_since(map, watched.version.index);
    }
    return can_compare;
}

uint32_t transaction_count_watched(const struct byte_buffer *list)
{
    struct watched_key watched;
    uint32_t count = 0;
    for (size_t at = 0; read_watched(list, &at, &watched);) {
        count += watched.version.command != IS_DATABASE;
    }
    return count;
}

void transaction_note_puts(const struct map *map, struct byte_buffer *list, uint64_t moment)
{
    struct watched_key watched;
    size_t at = 0;
    while (read_watched(list, &at, &watched)) {
        struct map_version version = watched.version;
        if (version.command != WAS_ABSENT || version.index > moment) {
            continue;
        }
        version.index = moment;
        if (map_was_put_since(map, watched.database, watched.key.bytes, watched.key.size,
                              watched.version.index)) {
            version = HAS_CHANGED;
        }
        map_version_write(list->bytes + list->start + at - (WATCHED_FIXED_BYTES - sizeof(uint32_t)), version);
    }
}
