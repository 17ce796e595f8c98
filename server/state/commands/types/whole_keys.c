/* whole_keys.c: the calls of open_key.h that give a key all of its value at once. */
#include "open_key.h"

#include "collection_bulk.h"
#include "field_times.h"
#include "item_limits.h"
#include "open_string.h"
#include "request_memory.h"
#include "stream.h"

/* SORT and GEORADIUS store by an option. */
static const char *store_event(const struct command *command, enum collection_type type)
{
    return (command->flags & COMMAND_MAY_STORE) == 0 ? command->name
           : type == COLLECTION_LIST                 ? "sortstore"
                                                     : "georadiusstore";
}

bool open_key_replace(struct command_context *context, const struct argument *key, enum collection_type type,
                      const struct item *items, size_t count, uint64_t *stored)
{
    struct open_key open;
    if (!items_may_write(context, count)) {
        return false;
    }
    open_key_begin_new(&open, context, key, type);
    *stored = open_key_fill(&open, items, count);
    if (*stored == 0) {
        open_key_save(&open);
    } else {
        open_key_save_as(&open, store_event(context->command, type));
    }
    open_key_end(&open);
    return true;
}

static void copy_nodes(struct command_context *context, const struct argument *from,
                       const struct map_value *value, uint8_t database, const struct argument *to)
{
    struct open_key source, copy;
    open_key_begin_found(&source, context, from, value);
    const uint64_t orders = source.it.members.levels > 0 ? 2 : 1;
    if (request_memory_has(context, orders * source.it.items.bytes)) {
        context->database = database;
        open_key_begin_new(&copy, context, to, source.it.type);
        copy.expiry_ms = source.expiry_ms;
        collection_copy(&copy.it, &source.it);
        open_key_save(&copy);
        open_key_end(&copy);
    }
    open_key_end(&source);
}

/* Older rules add the items anew. */
static void copy_items(struct command_context *context, const struct argument *from,
                       const struct map_value *value, uint8_t database, const struct argument *to)
{
    struct open_key source, copy;
    struct item_list list = {0};
    open_key_begin_found(&source, context, from, value);
    const uint64_t count = open_key_count(&source);
    const bool copies = items_may_write(context, count) && open_key_gather(&source, 0, count, false, &list);
    if (copies) {
        const struct item *items = item_list_finish(&list);
        context->database = database;
        open_key_begin_new(&copy, context, to, source.it.type);
        copy.expiry_ms = source.expiry_ms;
        (void)open_key_add(&copy, items, list.count);
        for (size_t i = 0; i < list.count && collection_has_times(&source.it); i++) {
            field_times_set(&copy.it, items[i].a, field_times_get(&source.it, items[i].a));
            open_key_maybe_pause(&copy);
        }
        if (source.it.root_has_head) {
            stream_copy_head(&source.it, &copy.it);
        }
        open_key_save(&copy);
        open_key_end(&copy);
    }
    open_key_end(&source);
    item_list_deinit(&list);
}

bool open_key_copy(struct command_context *context, const struct argument *from,
                   const struct map_value *value, uint8_t database, const struct argument *to)
{
    const uint8_t own_database = context->database;
    if (value->has_nodes && !map_type_is_collection(value->type)) {
        string_copy(context, value, database, to);
    } else if (value->has_nodes) {
        (command_may_be_large(context->map) ? copy_nodes : copy_items)(context, from, value, database, to);
    } else {
        context->database = database;
        key_store_value(context, to, *value);
    }
    context->database = own_database;
    return context->refusal == NULL; /* it may have been abandoned in a pause */
}
