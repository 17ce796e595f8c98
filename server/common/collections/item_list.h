/* item_list.h: items with copies of their bytes, so that they outlive changes of the map. {0} is an empty
 * list. */
#ifndef ITEM_LIST_H
#define ITEM_LIST_H

#include "node_bytes.h"
#include "pace.h"

struct item_list {
    struct byte_buffer bytes, items;
    size_t count;
    const struct pace *pace; /* of its copies; may be NULL */
};

void item_list_add(struct item_list *list, const struct item *item);
/* All `count` of them, in their order; NULL if there are none. Once nothing more is added, the caller may
 * sort or change them. Call it once for a list: it takes O(count). */
struct item *item_list_finish(struct item_list *list);
/* So many more will probably come. To grow a large list step by step would hold up the loop. */
void item_list_expect(struct item_list *list, uint64_t count, uint64_t bytes_each, uint64_t bytes_max);
void item_list_deinit(struct item_list *list);

/* Of items with the same `a` the first one stays. Returns how many stay; they keep their order. */
size_t items_drop_repeated(struct item *items, size_t count, uint64_t hash_seed, const struct pace *pace);

#endif
