/* list_commands.c: elements of a list by their positions, and searches for them. An item is an element alone.
 * What happens at the ends is in list_ends.c. */
#include "list_rows.h"

#include "collection_bulk.h"
#include "command_text.h"
#include "item_limits.h"
#include "item_replies.h"
#include "large_replies.h"
#include "named_items.h"
#include "number_parse.h"
#include "request_memory.h"

static bool open_list(struct open_key *open, struct command_context *context)
{
    return open_key_begin(open, context, &context->arguments[1], COLLECTION_LIST);
}

/* False: the command is refused. */
static bool read_integer(struct command_context *context, uint32_t at, int64_t *number)
{
    if (!number_parse_int64(context->arguments[at].bytes, context->arguments[at].size, number)) {
        context->refusal = ERROR_NOT_AN_INTEGER;
    }
    return context->refusal == NULL;
}

static uint64_t magnitude(int64_t number)
{
    return number < 0 ? 0 - (uint64_t)number : (uint64_t)number;
}

/* ---- one position ---- */

void command_llen(struct command_context *context)
{
    named_items_count(context, COLLECTION_LIST);
}

/* Of the index behind the key. False: the list has no such position, or the command is refused. */
static bool read_position(struct open_key *open, uint64_t *position)
{
    const uint64_t all = open_key_count(open);
    int64_t index;
    if (all == 0 || !read_integer(open->context, 2, &index)) {
        return false;
    }
    *position = index < 0 ? all - magnitude(index) : (uint64_t)index; /* before the first is far behind */
    return *position < all;
}

void command_lindex(struct command_context *context)
{
    struct open_key open;
    struct collection_walk walk;
    struct item item;
    uint64_t position;
    if (!open_list(&open, context)) {
        return;
    }
    if (read_position(&open, &position)) {
        collection_walk_begin(&walk, &open.it, position, false);
        if (collection_walk_next(&walk, &item) && items_may_read(context, item.a.size)) {
            (void)item_reply_value(&open, item.a);
        }
    } else {
        reply_null(context->reply);
    }
    open_key_end(&open);
}

void command_lset(struct command_context *context)
{
    struct open_key open;
    uint64_t position;
    if (!open_list(&open, context)) {
        return;
    }
    if (read_position(&open, &position)) {
        collection_replace(&open.it, position, &(struct item){.a = context->arguments[3]});
        open_key_save_as(&open, "lset");
        reply_simple(context->reply, "OK");
    } else {
        reply_error(context->reply,
                    open_key_count(&open) == 0 ? "ERR no such key" : "ERR index out of range");
    }
    open_key_end(&open);
}

/* ---- ranges ---- */

struct range {
    uint64_t first, count;
};

/* For "key start stop". False: the command is refused, and the key is not open. */
static bool open_range(struct open_key *open, struct command_context *context, struct range *range)
{
    int64_t start, stop;
    if (!read_integer(context, 2, &start) || !read_integer(context, 3, &stop) || !open_list(open, context)) {
        return false;
    }
    range->count = item_range(start, stop, open_key_count(open), &range->first);
    return true;
}

void command_lrange(struct command_context *context)
{
    struct open_key open;
    struct range range;
    if (open_range(&open, context, &range)) {
        (void)item_reply_range(&open, ITEM_FORM_NAMES, range.first, range.count, false);
        open_key_end(&open);
    }
}

/* A new list of the range takes the key's place. */
static void keep_copy(struct open_key *open, struct range kept)
{
    struct item_list list = {0};
    if (items_may_write(open->context, kept.count) &&
        open_key_gather(open, kept.first, kept.count, false, &list) && list.count == kept.count) {
        struct open_key copy;
        open_key_begin_new(&copy, open->context, open->key, COLLECTION_LIST);
        copy.expiry_ms = open->expiry_ms;
        (void)open_key_add(&copy, item_list_finish(&list), list.count);
        open_key_save_as(&copy, "ltrim");
        open_key_end(&copy);
    }
    item_list_deinit(&list);
}

static void trim(struct open_key *open, struct range kept)
{
    const uint64_t end = kept.first + kept.count, all = open_key_count(open), removed = all - kept.count;
    uint64_t bytes = 0;
    if (kept.first == 0 || end == all) {
        if (open_key_remove_range(open, kept.first == 0 ? end : 0, removed)) {
            open_key_save_as(open, "ltrim");
        }
    } else if (removed / ITEMS_OF_LIST_PER_REMOVED > ITEMS_REMOVED_MAX && kept.count <= ITEMS_WRITTEN_MAX &&
               items_are_limited(open->context)) {
        keep_copy(open, kept);
    } else if (items_may_remove(open->context, removed / ITEMS_OF_LIST_PER_REMOVED) &&
               open_key_may_remove_bytes(open, 0, kept.first, &bytes) &&
               open_key_may_remove_bytes(open, end, all - end, &bytes)) {
        open_key_remove_in_pieces(open, end, all - end);
        open_key_remove_in_pieces(open, 0, kept.first);
        open_key_save_as(open, "ltrim");
    }
}

void command_ltrim(struct command_context *context)
{
    struct open_key open;
    struct range kept;
    if (!open_range(&open, context, &kept)) {
        return;
    }
    if (open_key_count(&open) > 0) {
        trim(&open, kept); /* also if all stays: WATCH sees that in Redis */
    }
    reply_simple(context->reply, "OK");
    open_key_end(&open);
}

/* ---- searches ---- */

/* Only the elements that it has passed count for the limits. */
struct search {
    struct open_key *open;
    struct collection_walk walk;
    struct argument element;
    bool backwards;
    bool is_limited;
    uint64_t passed, passed_max;
    uint64_t work; /* that is not reported yet */
    uint64_t left; /* matches that LREM has yet to remove */
};

static void search_begin(struct search *search, struct open_key *open, struct argument element,
                         bool backwards)
{
    search->open = open;
    search->element = element;
    search->backwards = backwards;
    search->is_limited = items_are_limited(open->context);
    search->passed = search->work = 0;
    search->passed_max = open_key_count(open);
    collection_walk_begin(&search->walk, &open->it, backwards ? open_key_count(open) - 1 : 0, backwards);
    collection_walk_pass(&search->walk, 0);
}

static bool may_pass(struct search *search, uint64_t bytes)
{
    struct command_context *context = search->open->context;
    if (search->is_limited) {
        return items_may_look_at(context, 1) && items_may_read(context, bytes);
    }
    search->work += PACE_STEP + bytes;
    if (search->work < MAP_NODE_PIECE_BYTES) {
        return true;
    }
    const uint64_t work = search->work;
    search->work = 0;
    return items_may_work(context, work);
}

static bool is_sought(const struct search *search, struct argument element)
{
    if (search->open->it.nodes.has_large_items) {
        const struct pieces bytes = open_key_bytes(search->open, element);
        return pieces_equal(&bytes, search->element);
    }
    return argument_is_same(element, search->element);
}

/* False: there are no more, or the command is refused. */
static bool search_next(struct search *search, uint64_t *position)
{
    struct item item;
    while (search->passed < search->passed_max && collection_walk_next(&search->walk, &item) &&
           may_pass(search, item.a.size)) {
        search->passed++;
        if (is_sought(search, item.a)) {
            *position =
                search->backwards ? open_key_count(search->open) - search->passed : search->passed - 1;
            return true;
        }
    }
    return false;
}

void command_linsert(struct command_context *context)
{
    const bool is_after = command_word_is(&context->arguments[2], "after");
    struct open_key open;
    struct search search;
    uint64_t position;
    if (!is_after && !command_word_is(&context->arguments[2], "before")) {
        context->refusal = ERROR_SYNTAX;
        return;
    }
    if (!open_list(&open, context)) {
        return;
    }
    search_begin(&search, &open, context->arguments[3], false);
    if (search_next(&search, &position) && open_key_has_room(&open, 1)) {
        open_key_insert(&open, position + (is_after ? 1 : 0), &(struct item){.a = context->arguments[4]}, 1);
        open_key_save_as(&open, "linsert");
        reply_integer(context->reply, (int64_t)open_key_count(&open));
    } else {
        reply_integer(context->reply, open_key_count(&open) == 0 ? 0 : -1);
    }
    open_key_end(&open);
}

/* Adds the ranges of up to `wanted` matches, as the search meets them. Returns how many matches there are. */
static uint64_t find_ranges(struct search *search, uint64_t wanted, struct byte_buffer *ranges)
{
    struct range range = {0};
    uint64_t found = 0, position;
    for (; found < wanted && search_next(search, &position); found++) {
        if (range.count > 0 && position + 1 != range.first && position != range.first + range.count) {
            byte_buffer_append(ranges, &range, sizeof range);
            range.count = 0;
        }
        range.first = range.count == 0 || position < range.first ? position : range.first;
        range.count++;
    }
    if (range.count > 0) {
        byte_buffer_append(ranges, &range, sizeof range);
    }
    return found;
}

static bool is_removed(void *context, const struct item *item)
{
    struct search *search = context;
    return search->left > 0 && is_sought(search, item->a) && search->left-- > 0;
}

static void remove_ranges(struct search *search, const struct range *ranges, size_t count, uint64_t found)
{
    struct open_key *open = search->open;
    if (open_key_are_many(open->home.map, count)) {
        search->left = found;
        for (uint64_t at = ranges[search->backwards ? count - 1 : 0].first;
             search->left > 0 && at < open_key_count(open); open_key_maybe_pause(open)) {
            at = collection_sift(&open->it, COLLECTION_ITEMS, at, is_removed, search);
        }
        return;
    }
    for (size_t i = 0; i < count; i++) { /* the last one first, so that the others stay where they are */
        const struct range range = ranges[search->backwards ? i : count - 1 - i];
        open_key_remove_in_pieces(open, range.first, range.count);
    }
}

void command_lrem(struct command_context *context)
{
    struct open_key open;
    struct search search;
    struct byte_buffer room = {0};
    int64_t wanted;
    if (!read_integer(context, 2, &wanted) || !open_list(&open, context)) {
        return;
    }
    search_begin(&search, &open, context->arguments[3], wanted < 0);
    const uint64_t found = find_ranges(&search, wanted == 0 ? UINT64_MAX : magnitude(wanted), &room);
    const struct range *ranges = (const struct range *)(const void *)byte_buffer_front(&room);
    const size_t count = byte_buffer_size(&room) / sizeof *ranges;
    if (count > 0 && items_may_remove(context, count + (found - count) / ITEMS_OF_LIST_PER_REMOVED)) {
        remove_ranges(&search, ranges, count, found);
        open_key_save_as(&open, "lrem");
    }
    reply_integer(context->reply, (int64_t)found);
    byte_buffer_deinit(&room);
    open_key_end(&open);
}

/* ---- LPOS key element [RANK rank] [COUNT num-matches] [MAXLEN len] ---- */

struct position_options {
    int64_t rank;
    int64_t count;      /* 0: all; -1: one, and no array */
    int64_t passed_max; /* 0: all */
};

static const char *parse_rank(const struct argument *word, int64_t *rank)
{
    if (!number_parse_int64(word->bytes, word->size, rank)) {
        return ERROR_NOT_AN_INTEGER;
    }
    if (*rank == INT64_MIN) {
        return "ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807";
    }
    return *rank != 0 ? NULL
                      : "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... "
                        "or use negative to start from the end of the list";
}

static const char *parse_count(const struct argument *word, int64_t *count, const char *error)
{
    return number_parse_int64(word->bytes, word->size, count) && *count >= 0 ? NULL : error;
}

static const char *parse_position_options(const struct command_context *context,
                                          struct position_options *options)
{
    const char *error = NULL;
    *options = (struct position_options){.rank = 1, .count = -1};
    for (uint32_t i = 3; i < context->arguments_count && error == NULL; i += 2) {
        const struct argument *word = &context->arguments[i];
        const bool has_value = i + 1 < context->arguments_count;
        if (has_value && command_word_is(word, "rank")) {
            error = parse_rank(word + 1, &options->rank);
        } else if (has_value && command_word_is(word, "count")) {
            error = parse_count(word + 1, &options->count, "ERR COUNT can't be negative");
        } else if (has_value && command_word_is(word, "maxlen")) {
            error = parse_count(word + 1, &options->passed_max, "ERR MAXLEN can't be negative");
        } else {
            error = ERROR_SYNTAX;
        }
    }
    return error;
}

static void reply_positions(struct search *search, uint64_t wanted)
{
    struct reply *reply = search->open->context->reply;
    struct byte_buffer room = {0};
    uint64_t found = 0, position;
    for (; found < wanted && search_next(search, &position) &&
           request_memory_take(search->open->context, sizeof position);
         found++) {
        byte_buffer_append(&room, &position, sizeof position);
    }
    reply_array(reply, found);
    for (uint64_t i = 0; i < found && items_may_work(search->open->context, PACE_STEP); i++) {
        large_reply_maybe_send(search->open->context);
        memcpy(&position, byte_buffer_front(&room) + i * sizeof position, sizeof position);
        reply_integer(reply, (int64_t)position);
    }
    byte_buffer_deinit(&room);
}

void command_lpos(struct command_context *context)
{
    struct position_options options;
    struct open_key open;
    struct search search;
    uint64_t position;
    context->refusal = parse_position_options(context, &options);
    if (context->refusal != NULL || !open_list(&open, context)) {
        return;
    }
    search_begin(&search, &open, context->arguments[2], options.rank < 0);
    if (options.passed_max > 0 && (uint64_t)options.passed_max < search.passed_max) {
        search.passed_max = (uint64_t)options.passed_max;
    }
    for (uint64_t rank = 1; rank < magnitude(options.rank) && search_next(&search, &position); rank++) {
    }
    if (options.count >= 0) {
        reply_positions(&search, options.count == 0 ? UINT64_MAX : (uint64_t)options.count);
    } else if (search_next(&search, &position)) {
        reply_integer(context->reply, (int64_t)position);
    } else {
        reply_null(context->reply);
    }
    open_key_end(&open);
}
