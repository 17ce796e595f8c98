/* commands_scan.c: SCAN, and its cursors.
 *
 * map_scan() goes on at a hash of which only the upper 32 bits matter. A cursor is those bits with a mark
 * above them, in all less than 2^53: many clients keep it as a signed or a floating-point number.
 *
 * Until all members know such cursors the hash itself is sent, all 64 bits of it, as older nodes do; and
 * those cursors are taken for ever. One of an older node is mistaken for a new one if its upper half
 * happens to be the mark: one in 2^32. A scan that was under way during the upgrade would skip keys then.
 * Those that are sent here are not: their lower half is always 0, and that of a new one never is.
 *
 * A scan that has begun with new cursors gets no others, also from a node that has not heard yet that all
 * members know them.
 */
#include "command_text.h"
#include "key_access.h"
#include "key_rows.h"
#include "scan_options.h"
#include "value_types.h"

/* ---- cursors ---- */

enum { SCAN_CURSOR_MARK = 1, SCAN_CURSOR_HASH_BITS = 32 };
_Static_assert(SCAN_CURSOR_MARK < 1 << (53 - SCAN_CURSOR_HASH_BITS), "below 2^53");

struct scan_cursor {
    uint64_t hash; /* where to go on */
    bool is_short;
};

static struct scan_cursor scan_decode_cursor(uint64_t number)
{
    uint64_t half = number & UINT32_MAX;
    if (number >> SCAN_CURSOR_HASH_BITS == SCAN_CURSOR_MARK && half != 0) {
        return (struct scan_cursor){half << SCAN_CURSOR_HASH_BITS, true};
    }
    return (struct scan_cursor){number, false};
}

static uint64_t scan_encode_cursor(uint64_t hash, bool is_short)
{
    return is_short && hash != 0
               ? (uint64_t)SCAN_CURSOR_MARK << SCAN_CURSOR_HASH_BITS | hash >> SCAN_CURSOR_HASH_BITS
               : hash;
}

/* ---- the command ---- */

static const char *scan_parse(const struct argument *arguments, uint32_t count, struct scan_options *options)
{
    const char *error = scan_options_read_cursor(options, &arguments[1]);
    return error != NULL ? error : scan_options_read(options, arguments + 2, count - 2, SCAN_TAKES_TYPE);
}

const char *command_check_scan(const struct command *command, const struct argument *arguments,
                               uint32_t count, char *buffer, size_t buffer_bytes)
{
    (void)command, (void)buffer, (void)buffer_bytes;
    struct scan_options options;
    return scan_parse(arguments, count, &options);
}

struct scan_walk {
    struct command_context *context;
    const struct scan_options *options;
    struct byte_buffer keys; /* as replies, for their number comes first and is not known yet */
    size_t keys_count;
};

static void scan_visit(void *walk_pointer, const uint8_t *key, size_t key_size, const struct map_value *value)
{
    struct scan_walk *walk = walk_pointer;
    const struct scan_options *options = walk->options;
    if (options->pattern != NULL && !key_matches(walk->context, options->pattern, key, key_size)) {
        return;
    }
    if (options->type != NULL && !command_word_is(options->type, VALUE_TYPES[value->type].name)) {
        return;
    }
    if (!key_is_visible(walk->context, value)) {
        return;
    }
    struct reply reply = {.out = &walk->keys, .protocol = walk->context->reply->protocol};
    reply_bulk(&reply, key, key_size);
    map_add_work(walk->context->map, key_size);
    walk->keys_count++;
}

void command_scan(struct command_context *context)
{
    struct scan_options options;
    const char *error = scan_parse(context->arguments, context->arguments_count, &options);
    if (error != NULL) {
        reply_error(context->reply, error);
        return;
    }
    const struct scan_cursor cursor = scan_decode_cursor(options.cursor);
    struct scan_walk walk = {.context = context, .options = &options};
    const uint64_t next = map_scan(context->map, context->database, cursor.hash, options.count,
                                   SCAN_WORK_BYTES_MAX, scan_visit, &walk);
    bool is_short = cursor.is_short ||
                    map_get_meta(context->map)->rules_version >= COMMAND_RULES_VERSION_OF_SHORT_CURSORS;
    scan_options_reply(context->reply, scan_encode_cursor(next, is_short), &walk.keys, walk.keys_count);
    byte_buffer_deinit(&walk.keys);
}
