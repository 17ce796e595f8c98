/* commands_scan.c: SCAN, and its cursors.
 *
 * map_scan() goes on at a hash of which only the upper 32 bits matter. A cursor is those bits with a mark
 * above them, in all less than 2^53: many clients keep it as a signed or a floating-point number.
 *
 * Releases with rules below 4 sent the hash itself, all 64 bits of it, and such cursors are taken for ever.
 * One is mistaken for a new one if its upper half happens to be the mark: one in 2^32.
 */
#include "command_text.h"
#include "key_access.h"
#include "key_rows.h"
#include "scan_options.h"
#include "value_types.h"

/* ---- cursors ---- */

enum { SCAN_CURSOR_MARK = 1, SCAN_CURSOR_HASH_BITS = 32 };
_Static_assert(SCAN_CURSOR_MARK < 1 << (53 - SCAN_CURSOR_HASH_BITS), "below 2^53");

/* The hash at which the scan goes on. */
static uint64_t scan_decode_cursor(uint64_t number)
{
    const uint64_t half = number & UINT32_MAX;
    return number >> SCAN_CURSOR_HASH_BITS == SCAN_CURSOR_MARK && half != 0 ? half << SCAN_CURSOR_HASH_BITS
                                                                            : number;
}

static uint64_t scan_encode_cursor(uint64_t hash)
{
    return hash == 0 ? 0
                     : (uint64_t)SCAN_CURSOR_MARK << SCAN_CURSOR_HASH_BITS | hash >> SCAN_CURSOR_HASH_BITS;
}

/* ---- the command ---- */

static const char *scan_parse(const struct argument *arguments, uint32_t count, struct scan_options *options)
{
    const char *error = scan_options_read_cursor(options, &arguments[1]);
    return error != NULL ? error : scan_options_read(options, arguments + 2, count - 2, SCAN_TAKES_TYPE);
}

const char *command_check_scan(const struct command *command, const struct argument *arguments,
                               uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    (void)command, (void)buffer;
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
    const char *type = value_type(value->type)->name; /* it may have capitals */
    if (options->type != NULL &&
        (options->type->size != strlen(type) ||
         strncasecmp(type, (const char *)options->type->bytes, options->type->size) != 0)) {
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
    struct scan_walk walk = {.context = context, .options = &options};
    const uint64_t next = map_scan(context->map, context->database, scan_decode_cursor(options.cursor),
                                   options.count, SCAN_WORK_BYTES_MAX, scan_visit, &walk);
    scan_options_reply(context->reply, scan_encode_cursor(next), &walk.keys, walk.keys_count);
    byte_buffer_deinit(&walk.keys);
}
