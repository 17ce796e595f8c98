/* hash_commands.c: hashes. An item is a field and its value. */
#include "hash_rows.h"

#include "command_text.h"
#include "extended_float.h"
#include "field_times.h"
#include "item_draw.h"
#include "item_limits.h"
#include "item_replies.h"
#include "item_scan.h"
#include "named_items.h"
#include "number_parse.h"

static bool open_hash(struct open_key *open, struct command_context *context)
{
    return open_key_begin(open, context, &context->arguments[1], COLLECTION_HASH);
}

/* ---- reads ---- */

static void tell_value(struct open_key *open, struct argument value)
{
    if (value.bytes == NULL) {
        reply_null(open->context->reply);
    } else if (items_may_read(open->context, value.size)) {
        (void)item_reply_value(open, value);
    }
}

void command_hget(struct command_context *context)
{
    named_items_tell_one(context, COLLECTION_HASH, tell_value);
}

void command_hmget(struct command_context *context)
{
    named_items_tell(context, COLLECTION_HASH, tell_value);
}

static void reply_about_field(struct command_context *context, bool tells_size)
{
    struct open_key open;
    struct item item;
    if (open_hash(&open, context)) {
        const bool is_there = collection_find(&open.it, context->arguments[2], &item);
        reply_integer(context->reply, !is_there    ? 0
                                      : tells_size ? (int64_t)open_key_bytes(&open, item.b).size
                                                   : 1);
        open_key_end(&open);
    }
}

void command_hexists(struct command_context *context)
{
    reply_about_field(context, false);
}

void command_hstrlen(struct command_context *context)
{
    reply_about_field(context, true);
}

static void reply_all(struct command_context *context, enum item_form form)
{
    struct open_key open;
    if (open_hash(&open, context)) {
        (void)item_reply_range(&open, form, 0, open_key_count(&open), false);
        open_key_end(&open);
    }
}

void command_hgetall(struct command_context *context)
{
    reply_all(context, ITEM_FORM_MAP);
}

void command_hkeys(struct command_context *context)
{
    reply_all(context, ITEM_FORM_NAMES);
}

void command_hvals(struct command_context *context)
{
    reply_all(context, ITEM_FORM_VALUES);
}

void command_hlen(struct command_context *context)
{
    named_items_count(context, COLLECTION_HASH);
}

void command_hrandfield(struct command_context *context)
{
    item_draw_command(context, COLLECTION_HASH);
}

void command_hscan(struct command_context *context)
{
    item_scan_command(context, COLLECTION_HASH);
}

/* ---- writes ---- */

/* False: it has answered with an error. */
static bool set_fields(struct command_context *context, uint64_t *added)
{
    struct open_key open;
    struct byte_buffer room = {0};
    size_t count;
    if (context->arguments_count % 2 != 0) {
        reply_error_format(context->reply, "ERR wrong number of arguments for '%s' command",
                           context->command->name);
        return false;
    }
    if (!open_hash(&open, context)) {
        return false;
    }
    const struct item *items = named_items_read(context, COLLECTION_HASH, &room, &count);
    if (open_key_has_room(&open, count)) {
        for (size_t i = 0; i < count && collection_has_times(&open.it); i++) {
            field_times_set(&open.it, items[i].a, 0);
            open_key_maybe_pause(&open);
        }
        *added = open_key_add(&open, items, count);
        open_key_save_as(&open, "hset");
    }
    byte_buffer_deinit(&room);
    open_key_end(&open);
    return context->refusal == NULL;
}

void command_hset(struct command_context *context)
{
    uint64_t added = 0;
    if (set_fields(context, &added)) {
        reply_integer(context->reply, (int64_t)added);
    }
}

void command_hmset(struct command_context *context)
{
    uint64_t added;
    if (set_fields(context, &added)) {
        reply_simple(context->reply, "OK");
    }
}

/* The field behind the key. */
static void store_field(struct open_key *open, const char *event, const void *value, size_t size)
{
    if (open_key_has_room(open, 1)) {
        (void)collection_put(&open->it, &(struct item){open->context->arguments[2], {value, size}});
        open_key_save_as(open, event);
    }
}

void command_hsetnx(struct command_context *context)
{
    struct open_key open;
    struct item item;
    if (!open_hash(&open, context)) {
        return;
    }
    const bool is_there = collection_find(&open.it, context->arguments[2], &item);
    if (!is_there) {
        store_field(&open, "hset", context->arguments[3].bytes, context->arguments[3].size);
    }
    reply_integer(context->reply, is_there ? 0 : 1);
    open_key_end(&open);
}

void command_hdel(struct command_context *context)
{
    named_items_remove(context, COLLECTION_HASH, "hdel");
}

void command_hincrby(struct command_context *context)
{
    struct open_key open;
    struct item item;
    int64_t number = 0, increment;
    if (!number_parse_int64(context->arguments[3].bytes, context->arguments[3].size, &increment)) {
        reply_error(context->reply, ERROR_NOT_AN_INTEGER);
        return;
    }
    if (!open_hash(&open, context)) {
        return;
    }
    if (collection_find(&open.it, context->arguments[2], &item) &&
        !number_parse_int64(item.b.bytes, item.b.size, &number)) {
        reply_error(context->reply, "ERR hash value is not an integer");
    } else if (__builtin_add_overflow(number, increment, &number)) {
        reply_error(context->reply, "ERR increment or decrement would overflow");
    } else {
        char text[NUMBER_TEXT_BYTES_MAX];
        store_field(&open, "hincrby", text, number_write_int64(text, number));
        reply_integer(context->reply, number);
    }
    open_key_end(&open);
}

static void add_float(struct open_key *open, struct extended_float increment)
{
    struct reply *reply = open->context->reply;
    struct extended_float number = {0};
    struct item item;
    if (collection_find(&open->it, open->context->arguments[2], &item) &&
        !extended_float_read(item.b.bytes, item.b.size, &number)) {
        reply_error(reply, "ERR hash value is not a float");
        return;
    }
    const struct extended_float sum = number.is_infinite ? number : extended_float_add(number, increment);
    if (sum.is_infinite) {
        reply_error(reply, "ERR increment would produce NaN or Infinity");
        return;
    }
    char text[EXTENDED_FLOAT_WRITTEN_BYTES_MAX];
    const size_t size = extended_float_write(text, sum);
    store_field(open, "hincrbyfloat", text, size);
    reply_bulk(reply, text, size);
}

void command_hincrbyfloat(struct command_context *context)
{
    struct open_key open;
    struct extended_float increment;
    if (!extended_float_read(context->arguments[3].bytes, context->arguments[3].size, &increment)) {
        reply_error(context->reply, "ERR value is not a valid float");
    } else if (increment.is_infinite) {
        reply_error(context->reply, "ERR value is NaN or Infinity");
    } else if (open_hash(&open, context)) {
        add_float(&open, increment);
        open_key_end(&open);
    }
}
