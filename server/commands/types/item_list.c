/* item_list.c: see item_list.h. The bytes move while they grow, so items point to them only at the end. */
#include "item_list.h"

void item_list_add(struct item_list *list, const struct item *item)
{
    byte_buffer_append(&list->bytes, item->a.bytes, item->a.size);
    byte_buffer_append(&list->bytes, item->b.bytes, item->b.size);
    byte_buffer_append(&list->items, item, sizeof *item);
    list->count++;
}

struct item *item_list_finish(struct item_list *list)
{
    struct item *items = (struct item *)(void *)list->items.bytes;
    const uint8_t *at = byte_buffer_reserve(&list->bytes, 1) - byte_buffer_size(&list->bytes);
    for (size_t i = 0; i < list->count; i++) {
        items[i].a.bytes = at;
        items[i].b.bytes = at + items[i].a.size;
        at = items[i].b.bytes + items[i].b.size;
    }
    return items;
}

void item_list_deinit(struct item_list *list)
{
    byte_buffer_deinit(&list->bytes);
    byte_buffer_deinit(&list->items);
    list->count = 0;
}
