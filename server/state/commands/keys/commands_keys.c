/* commands_keys.c: KEYS and RANDOMKEY.
 *
 * KEYS looks only at keys that begin as its pattern does. Its reply begins with their number. So if the reply
 * is too long to keep, a first walk counts them, and a second one sends them.
 */
#include "command_text.h"
#include "key_access.h"
#include "key_rows.h"
#include "large_replies.h"
#include "map_walk.h"
#include "request_memory.h"

#include <stdio.h>
#include <string.h>

enum {
    KEPT_PARTS_MAX = 16, /* of a reply_stream */
    /* RANDOMKEY: keys next to each other in the order of hashes, of which it takes one. The more there are,
     * the more evenly are all chosen: a key's share depends on the gaps between so many hashes. */
    RANDOM_CANDIDATES = 16,
    KEY_REPLY_BYTES = 8,                      /* around a key in a reply, about */
    RANDOM_WORK_BYTES_MAX = 64 * 1024 * 1024, /* where keys were removed that are still on the disk */
};

/* ---- KEYS ---- */

const char *command_check_keys(const struct command *command, const struct argument *arguments,
                               uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    (void)command, (void)count, (void)buffer;
    return arguments[1].size > COMMAND_PATTERN_BYTES_MAX ? ERROR_PATTERN_TOO_LONG : NULL;
}

struct keys_walk {
    struct command_context *context;
    const struct argument *pattern;
    bool matches_all;
    struct byte_buffer replies; /* their number comes first and is not known yet */
    size_t count;
    bool is_too_long; /* for `replies` */
};

static bool keys_wants(void *walk_pointer, const uint8_t *key, size_t key_size)
{
    struct keys_walk *walk = walk_pointer;
    return walk->matches_all || key_matches(walk->context, walk->pattern, key, key_size);
}

static void keys_visit(void *walk_pointer, const uint8_t *key, size_t key_size, const struct map_value *value)
{
    struct keys_walk *walk = walk_pointer;
    if (!key_is_visible(walk->context, value)) {
        return;
    }
    walk->count++;
    const struct reply_stream *stream = walk->context->read.stream;
    walk->is_too_long =
        stream != NULL && byte_buffer_size(&walk->replies) > KEPT_PARTS_MAX * stream->part_bytes;
    if (!walk->is_too_long && request_memory_take(walk->context, key_size + KEY_REPLY_BYTES)) {
        struct reply reply = {.out = &walk->replies, .protocol = walk->context->reply->protocol};
        reply_bulk(&reply, key, key_size);
    }
}

static void keys_send(void *walk_pointer, const uint8_t *key, size_t key_size, const struct map_value *value)
{
    const struct keys_walk *walk = walk_pointer;
    if (key_is_visible(walk->context, value)) {
        (void)large_reply_bulk(walk->context, (struct argument){key, key_size});
    }
}

static size_t literal_size(const struct argument *pattern)
{
    static const uint8_t SPECIAL[] = {'*', '?', '[', '\\'};
    size_t size = 0;
    while (size < pattern->size && memchr(SPECIAL, pattern->bytes[size], sizeof SPECIAL) == NULL) {
        size++;
    }
    return size;
}

void command_keys(struct command_context *context)
{
    const struct argument *pattern = &context->arguments[1];
    struct keys_walk walk = {
        .context = context,
        .pattern = pattern,
        .matches_all = pattern->size == 1 && pattern->bytes[0] == '*',
    };
    struct map_walk map_walk = {
        .database = context->database,
        .prefix = pattern->bytes,
        .prefix_size = literal_size(pattern),
        .wants = keys_wants,
        .visit = keys_visit,
        .context = &walk,
    };
    if (pattern->size > COMMAND_PATTERN_BYTES_MAX) {
        reply_error(context->reply, ERROR_PATTERN_TOO_LONG);
    } else if (!map_walk_keys(context->map, &map_walk)) {
        context->refusal = ERROR_ABANDONED;
    } else if (context->refusal == NULL) {
        reply_array(context->reply, walk.count);
        map_walk.visit = keys_send;
        (void)(walk.is_too_long
                   ? map_walk_keys(context->map, &map_walk)
                   : large_reply_add(context, (struct argument){byte_buffer_front(&walk.replies),
                                                                byte_buffer_size(&walk.replies)}));
    }
    byte_buffer_deinit(&walk.replies);
}

/* ---- RANDOMKEY ---- */

struct random_walk {
    struct command_context *context;
    uint64_t random;
    uint64_t begin; /* a hash */
    bool is_round;  /* behind the last hash: it goes on from 0 to `begin` */
    size_t count;   /* of the candidates so far */
    struct byte_buffer key;
};

static uint64_t next_random(const struct map *map, uint64_t random)
{
    return map_hash_key(map, (const uint8_t *)&random, sizeof random);
}

/* Each candidate takes the place of the one before with the chance that makes all equal. */
static void random_visit(void *walk_pointer, const uint8_t *key, size_t key_size,
                         const struct map_value *value)
{
    struct random_walk *walk = walk_pointer;
    const struct map *map = walk->context->map;
    if ((walk->is_round && map_hash_key(map, key, key_size) >= walk->begin) ||
        !key_is_visible(walk->context, value)) {
        return;
    }
    walk->count++;
    walk->random = next_random(map, walk->random);
    if (walk->random % walk->count == 0) {
        byte_buffer_consume(&walk->key, byte_buffer_size(&walk->key));
        byte_buffer_append(&walk->key, key, key_size);
    }
}

/* What was done for calls so far is another number each time, and the same when a simulation is repeated. */
void command_randomkey(struct command_context *context)
{
    struct map *map = context->map;
    const uint64_t work_end = map_work_bytes(map) + RANDOM_WORK_BYTES_MAX;
    const uint64_t begin = key_draw_for_read(context);
    struct random_walk walk = {.context = context, .random = begin, .begin = begin};
    uint64_t cursor = begin;
    bool is_whole = false;
    map_add_work(map, 1); /* where there are no keys, too */
    while (!is_whole && walk.count < RANDOM_CANDIDATES && map_work_bytes(map) < work_end) {
        cursor = map_scan(map, context->database, cursor, 1, UINT64_MAX, random_visit, &walk);
        is_whole = walk.is_round && (cursor == 0 || cursor > begin);
        walk.is_round = walk.is_round || cursor == 0;
    }
    if (walk.count > 0) {
        reply_bulk(context->reply, byte_buffer_front(&walk.key), byte_buffer_size(&walk.key));
    } else if (is_whole) {
        reply_null(context->reply);
    } else {
        reply_error(context->reply,
                    "ERR RANDOMKEY met only keys that were removed a short while ago: try again");
    }
    byte_buffer_deinit(&walk.key);
}
