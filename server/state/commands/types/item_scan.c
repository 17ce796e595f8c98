/* item_scan.c: see item_scan.h.
 *
 * A cursor is the upper 53 bits of the hash at which collection_scan() goes on: many clients keep it as a
 * floating-point number. So an item may come twice, which Redis allows, too.
 */
#include "item_scan.h"

#include "encoding_settings.h"
#include "item_limits.h"
#include "key_access.h"
#include "large_replies.h"
#include "minimum.h"
#include "number_parse.h"
#include "request_memory.h"
#include "scan_options.h"

enum {
    CURSOR_SHIFT = 64 - 53,
    PACKED_SET_ENTRIES = 128, /* of Redis 7.2 and later */
};

struct scan {
    struct command_context *context;
    const struct open_key *open;
    enum collection_type type;
    const struct argument *pattern;
    bool no_values;
    struct reply found; /* their number comes first, and is not known yet */
    size_t visited, replies;
    /* Redis would have packed it, as far as its items were seen. Then it comes whole, whatever COUNT says. */
    bool is_packed, needs_integers;
    uint64_t packed_bytes_max; /* of a member, field or value */
};

static void add_value(struct scan *scan, struct pieces value)
{
    if (value.home == NULL ||
        (items_may_read(scan->context, value.size) && request_memory_take(scan->context, value.size))) {
        reply_bulk_head(&scan->found, value.size);
        pieces_append_to(&value, scan->found.out);
        byte_buffer_append(scan->found.out, "\r\n", 2);
    }
}

static void judge_packing(struct scan *scan)
{
    const struct command_context *context = scan->context;
    const struct encoding_settings settings = context->encodings != NULL && !context->write.keeps_reply
                                                  ? *context->encodings
                                                  : ENCODING_SETTINGS_DEFAULT;
    const uint64_t count = open_key_count(scan->open);
    struct listpack_limits limits = scan->type == COLLECTION_HASH  ? settings.hash
                                    : scan->type == COLLECTION_SET ? settings.set
                                                                   : settings.sorted_set;
    if (scan->type == COLLECTION_SET) {
        limits.entries = max_u64(limits.entries, PACKED_SET_ENTRIES);
        scan->needs_integers = count > limits.entries;
    }
    scan->packed_bytes_max = limits.value_bytes;
    scan->is_packed = count <= (scan->needs_integers ? settings.intset_entries : limits.entries) &&
                      !command_answers_as_before(context, COMMAND_RULES_VERSION_OF_WHOLE_SCANS);
}

static bool can_be_packed(const struct scan *scan, const struct item *item)
{
    int64_t number;
    return item->a.size <= scan->packed_bytes_max &&
           (!scan->needs_integers || number_parse_int64(item->a.bytes, item->a.size, &number)) &&
           (scan->type != COLLECTION_HASH ||
            open_key_bytes(scan->open, item->b).size <= scan->packed_bytes_max);
}

static void visit(void *pointer, const struct item *item)
{
    struct scan *scan = pointer;
    scan->is_packed = scan->is_packed && can_be_packed(scan, item);
    scan->visited++;
    if (!items_may_read(scan->context, item->a.size + item->b.size) ||
        (scan->pattern != NULL && !key_matches(scan->context, scan->pattern, item->a.bytes, item->a.size))) {
        return;
    }
    reply_bulk(&scan->found, item->a.bytes, item->a.size);
    if (scan->type == COLLECTION_HASH && !scan->no_values) {
        add_value(scan, open_key_bytes(scan->open, item->b));
    } else if (scan->type == COLLECTION_SORTED_SET) {
        reply_double(&scan->found, score_read(item->b.bytes));
    }
    scan->replies += scan->type == COLLECTION_SET || scan->no_values ? 1 : 2;
}

/* Leaf by leaf. Returns the next cursor. An answer that ONCE keeps must not depend on the map's work. */
static uint64_t scan_leaves(struct open_key *open, const struct scan_options *options, struct scan *scan)
{
    const struct command_context *context = open->context;
    const uint64_t work_end = map_work_bytes(context->map) + SCAN_WORK_BYTES_MAX;
    const uint64_t begin = options->cursor << CURSOR_SHIFT;
    uint64_t hash = begin;
    bool is_enough;
    judge_packing(scan);
    do {
        collection_scan_ahead(&open->it, hash,
                              scan->visited < options->count ? options->count - scan->visited : 0);
        hash = collection_scan(&open->it, hash, 0, visit, scan);
        is_enough = !scan->is_packed && (scan->visited >= options->count || context->write.keeps_reply ||
                                         map_work_bytes(context->map) >= work_end);
    } while (hash != 0 && (!is_enough || hash >> CURSOR_SHIFT == begin >> CURSOR_SHIFT));
    return hash >> CURSOR_SHIFT;
}

void item_scan_command(struct command_context *context, enum collection_type type)
{
    struct scan_options options;
    struct open_key open;
    context->refusal = scan_options_read_cursor(&options, &context->arguments[2]);
    if (context->refusal != NULL || !open_key_begin(&open, context, &context->arguments[1], type)) {
        return;
    }
    struct byte_buffer found = {0};
    struct scan scan = {
        .context = context, .open = &open, .type = type, .found = {.out = &found, .protocol = 2}};
    uint64_t cursor = 0;
    if (open_key_count(&open) > 0) { /* otherwise Redis does not look at the options */
        const bool is_old = command_answers_as_before(context, COMMAND_RULES_VERSION_OF_NEW_ANSWERS);
        const unsigned takes = is_old                    ? SCAN_ANSWERS_AS_BEFORE
                               : type == COLLECTION_HASH ? SCAN_TAKES_NOVALUES
                                                         : 0;
        context->refusal =
            scan_options_read(&options, context->arguments + 3, context->arguments_count - 3, takes);
        scan.no_values = options.no_values;
        scan.pattern = options.pattern;
        cursor = context->refusal == NULL ? scan_leaves(&open, &options, &scan) : 0;
    }
    scan_options_reply(context->reply, cursor, &(struct byte_buffer){0}, scan.replies);
    if (context->refusal == NULL) {
        (void)large_reply_add(context,
                              (struct argument){byte_buffer_front(&found), byte_buffer_size(&found)});
    }
    byte_buffer_deinit(&found);
    open_key_end(&open);
}
