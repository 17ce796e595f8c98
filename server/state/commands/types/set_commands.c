/* set_commands.c: the commands for one set, and SMOVE. An item is a member alone. */
#include "set_rows.h"

#include "command_text.h"
#include "item_draw.h"
#include "item_limits.h"
#include "item_replies.h"
#include "item_scan.h"
#include "named_items.h"
#include "number_parse.h"
#include "set_order.h"

static bool open_set(struct open_key *open, struct command_context *context, uint32_t position)
{
    return open_key_begin(open, context, &context->arguments[position], COLLECTION_SET);
}

/* ---- reads ---- */

static void tell_membership(struct open_key *open, struct argument value)
{
    reply_integer(open->context->reply, value.bytes != NULL ? 1 : 0);
}

void command_sismember(struct command_context *context)
{
    named_items_tell_one(context, COLLECTION_SET, tell_membership);
}

void command_smismember(struct command_context *context)
{
    named_items_tell(context, COLLECTION_SET, tell_membership);
}

static bool reply_members(struct open_key *open)
{
    const uint64_t count = open_key_count(open);
    if (count > SET_ORDER_MEMBERS_MAX) {
        return item_reply_range(open, ITEM_FORM_MEMBERS, 0, count, false);
    }
    struct item_list list = {0};
    const bool has_all = open_key_gather(open, 0, count, false, &list);
    struct item *members = item_list_finish(&list);
    set_order_sort(members, list.count);
    item_reply_all(open->context, ITEM_FORM_MEMBERS, members, list.count);
    item_list_deinit(&list);
    return has_all;
}

void command_smembers(struct command_context *context)
{
    struct open_key open;
    if (open_set(&open, context, 1)) {
        (void)reply_members(&open);
        open_key_end(&open);
    }
}

void command_scard(struct command_context *context)
{
    named_items_count(context, COLLECTION_SET);
}

void command_srandmember(struct command_context *context)
{
    item_draw_command(context, COLLECTION_SET);
}

void command_sscan(struct command_context *context)
{
    item_scan_command(context, COLLECTION_SET);
}

/* ---- writes ---- */

void command_sadd(struct command_context *context)
{
    struct open_key open;
    struct byte_buffer room = {0};
    size_t count;
    if (!open_set(&open, context, 1)) {
        return;
    }
    const struct item *members = named_items_read(context, COLLECTION_SET, &room, &count);
    const uint64_t added = open_key_has_room(&open, count) ? open_key_add(&open, members, count) : 0;
    if (added > 0) {
        open_key_save_as(&open, "sadd");
    }
    reply_integer(context->reply, (int64_t)added);
    byte_buffer_deinit(&room);
    open_key_end(&open);
}

void command_srem(struct command_context *context)
{
    named_items_remove(context, COLLECTION_SET, "srem");
}

/* True: the source had the member. */
static bool move_member(struct open_key *source, struct open_key *destination)
{
    const struct argument member = source->context->arguments[3];
    struct item item;
    if (argument_compare(*source->key, *destination->key) == 0) {
        return collection_find(&source->it, member, &item);
    }
    if (!open_key_has_room(destination, 1) || !collection_remove(&source->it, member)) {
        return false;
    }
    open_key_save_as(source, "srem");
    if (collection_put(&destination->it, &(struct item){.a = member})) {
        open_key_save_as(destination, "sadd");
    }
    return true;
}

void command_smove(struct command_context *context)
{
    struct open_key source, destination;
    bool has_moved = false;
    if (!open_set(&source, context, 1)) {
        return;
    }
    if (open_key_count(&source) > 0 && open_set(&destination, context, 2)) {
        has_moved = move_member(&source, &destination);
        open_key_end(&destination);
    }
    reply_integer(context->reply, has_moved ? 1 : 0);
    open_key_end(&source);
}

/* ---- SPOP ---- */

static void pop_some(struct open_key *open, uint64_t count, bool is_array)
{
    struct item_list list = {0};
    if (items_may_remove(open->context, count) && item_draw_different(open, count, &list)) {
        const struct item *members = item_list_finish(&list);
        if (is_array) {
            item_reply_head(open->context->reply, ITEM_FORM_MEMBERS, list.count);
        }
        for (size_t i = 0; i < list.count; i++) {
            (void)item_reply(open, ITEM_FORM_MEMBERS, &members[i]);
            (void)collection_remove(&open->it, members[i].a);
            open_key_maybe_pause(open);
        }
        if (list.count > 0) {
            open_key_save_as(open, "spop");
        }
    }
    item_list_deinit(&list);
}

void command_spop(struct command_context *context)
{
    const bool has_count = context->arguments_count > 2;
    const struct argument *word = &context->arguments[has_count ? 2 : 0];
    struct open_key open;
    int64_t count = 1;
    if (context->arguments_count > 3) {
        context->refusal = ERROR_SYNTAX;
    } else if (has_count && (!number_parse_int64(word->bytes, word->size, &count) || count < 0)) {
        context->refusal = "ERR value is out of range, must be positive";
    }
    if (context->refusal != NULL || !open_set(&open, context, 1)) {
        return;
    }
    const uint64_t all = open_key_count(&open);
    if (!has_count && all == 0) {
        reply_null(context->reply);
    } else if (!has_count || (uint64_t)count < all) {
        pop_some(&open, (uint64_t)count, has_count);
    } else if (reply_members(&open) && all > 0 && open_key_remove_range(&open, 0, all)) {
        open_key_save_as(&open, "spop");
    }
    open_key_end(&open);
}
