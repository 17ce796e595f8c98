/* named_items.c: see named_items.h. */
#include "named_items.h"
#include "request_memory.h"

struct item *named_items_read(const struct command_context *context, enum collection_type type,
                              struct byte_buffer *room, size_t *count)
{
    const size_t step = type == COLLECTION_HASH ? 2 : 1;
    const struct argument *argument = &context->arguments[2];
    *count = (context->arguments_count - 2) / step;
    struct item *items = (struct item *)(void *)byte_buffer_reserve(room, *count * sizeof *items);
    for (size_t i = 0; i < *count; i++, argument += step) {
        items[i] = (struct item){argument[0], step == 2 ? argument[1] : (struct argument){0}};
    }
    return items;
}

void named_items_remove(struct command_context *context, enum collection_type type, const char *event)
{
    struct open_key open;
    int64_t removed = 0;
    if (!open_key_begin(&open, context, &context->arguments[1], type)) {
        return;
    }
    for (uint32_t i = 2; i < context->arguments_count && open_key_count(&open) > 0; i++) {
        collection_expect_members(&open.it, &context->arguments[i], sizeof context->arguments[i],
                                  context->arguments_count - i);
        removed += collection_remove(&open.it, context->arguments[i]) ? 1 : 0;
        open_key_maybe_pause(&open);
    }
    if (removed > 0) {
        open_key_save_as(&open, event);
    }
    reply_integer(context->reply, removed);
    open_key_end(&open);
}

void named_items_count(struct command_context *context, enum collection_type type)
{
    struct open_key open;
    if (open_key_begin(&open, context, &context->arguments[1], type)) {
        reply_integer(context->reply, (int64_t)open_key_count(&open));
        open_key_end(&open);
    }
}

void named_items_tell(struct command_context *context, enum collection_type type,
                      void (*tell)(struct open_key *open, struct argument value))
{
    struct open_key open;
    struct byte_buffer room = {0};
    size_t count;
    if (!open_key_begin(&open, context, &context->arguments[1], type)) {
        return;
    }
    struct item *items = named_items_read(context, COLLECTION_SET, &room, &count); /* names alone */
    if (open_key_look_up_all(&open, items, count)) {
        reply_array(context->reply, count);
    }
    const uint64_t mark = map_mark(context->map);
    for (size_t i = 0; i < count && request_memory_take(context, 0) && open_key_need_value(&open, &items[i]);
         i++) {
        tell(&open, items[i].b);
        map_release(context->map, mark);
    }
    byte_buffer_deinit(&room);
    open_key_end(&open);
}

void named_items_tell_one(struct command_context *context, enum collection_type type,
                          void (*tell)(struct open_key *open, struct argument value))
{
    struct open_key open;
    struct item found;
    if (open_key_begin(&open, context, &context->arguments[1], type)) {
        tell(&open, open_key_look_up(&open, context->arguments[2], &found) ? found.b : (struct argument){0});
        open_key_end(&open);
    }
}
