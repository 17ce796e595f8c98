/* item_list.c: see item_list.h. The bytes move while they grow, so items point to them only at the end. */
#include "item_list.h"

#include "allocate.h"
#include "minimum.h"
#include "storage_hash.h"

#include <stdlib.h>

void item_list_add(struct item_list *list, const struct item *item)
{
    uint8_t *to = byte_buffer_reserve(&list->bytes, item->a.size + item->b.size);
    pace_copy(list->pace, to, item->a.bytes, item->a.size);
    pace_copy(list->pace, to + item->a.size, item->b.bytes, item->b.size);
    byte_buffer_commit(&list->bytes, item->a.size + item->b.size);
    byte_buffer_append(&list->items, item, sizeof *item);
    list->count++;
}

struct item *item_list_finish(struct item_list *list)
{
    struct item *items = (struct item *)(void *)list->items.bytes;
    const uint8_t *at = byte_buffer_reserve(&list->bytes, 1) - byte_buffer_size(&list->bytes);
    for (size_t i = 0; i < list->count; i++) {
        if (i % (PACE_SLICE / sizeof *items) == 0 && i > 0) {
            (void)pace_note(list->pace, PACE_SLICE);
        }
        items[i].a.bytes = at;
        items[i].b.bytes = at + items[i].a.size;
        at = items[i].b.bytes + items[i].b.size;
    }
    return items;
}

void item_list_expect(struct item_list *list, uint64_t count, uint64_t bytes_each, uint64_t bytes_max)
{
    count = min_u64(count, bytes_max / 2 / (bytes_each + sizeof(struct item))); /* buffers round up */
    (void)byte_buffer_reserve(&list->items, count * sizeof(struct item));
    (void)byte_buffer_reserve(&list->bytes, count * bytes_each);
}

void item_list_deinit(struct item_list *list)
{
    byte_buffer_deinit(&list->bytes);
    byte_buffer_deinit(&list->items);
    list->count = 0;
}

size_t items_drop_repeated(struct item *items, size_t count, uint64_t hash_seed, const struct pace *pace)
{
    const size_t places_count = 2 * count + 1;
    uint32_t *places = allocate_zeroed(places_count, sizeof *places); /* numbers of items, from 1 */
    size_t kept = 0;
    for (size_t i = 0; i < count && pace_note(pace, PACE_LOOKUP + items[i].a.size); i++) {
        size_t place = storage_hash_key(hash_seed, items[i].a.bytes, items[i].a.size) % places_count;
        while (places[place] != 0 && argument_compare(items[places[place] - 1].a, items[i].a) != 0) {
            place = place + 1 == places_count ? 0 : place + 1;
        }
        if (places[place] == 0) {
            items[kept++] = items[i];
            places[place] = (uint32_t)kept;
        }
    }
    free(places);
    return kept;
}
