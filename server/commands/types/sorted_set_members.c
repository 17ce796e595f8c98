/* sorted_set_members.c: see sorted_set_members.h. */
#include "sorted_set_members.h"

#include "allocate.h"
#include "storage_hash.h"

#include <stdlib.h>

void scored_list_init(struct scored_list *list, size_t count_max)
{
    *list = (struct scored_list){.members = allocate((count_max + 1) * sizeof *list->members)};
}

void scored_list_init_with_table(struct scored_list *list, size_t count_max, const struct map *map)
{
    scored_list_init(list, count_max);
    list->places_count = 2 * count_max + 1;
    list->places = allocate_zeroed(list->places_count, sizeof *list->places);
    list->hash_seed = map_get_meta(map)->hash_seed;
}

void scored_list_deinit(struct scored_list *list)
{
    free(list->members);
    free(list->places);
    *list = (struct scored_list){0};
}

struct scored *scored_list_find_or_add(struct scored_list *list, struct scored scored)
{
    size_t place =
        storage_hash_key(list->hash_seed, scored.member.bytes, scored.member.size) % list->places_count;
    for (; list->places[place] != 0; place = (place + 1) % list->places_count) {
        struct scored *found = &list->members[list->places[place] - 1];
        if (argument_compare(found->member, scored.member) == 0) {
            return found;
        }
    }
    assert(list->count < list->places_count / 2);
    list->members[list->count++] = scored;
    list->places[place] = (uint32_t)list->count;
    return NULL;
}

/* The bytes of their scores are behind them. The caller frees them. */
static struct item *make_items(const struct scored_list *list)
{
    struct item *items = allocate((list->count + 1) * (sizeof *items + SCORE_BYTES));
    uint8_t *score = (uint8_t *)(items + list->count);
    for (size_t i = 0; i < list->count; i++, score += SCORE_BYTES) {
        score_write(score, list->members[i].score);
        items[i] = (struct item){list->members[i].member, {score, SCORE_BYTES}};
    }
    return items;
}

void scored_list_add_to(const struct scored_list *list, struct open_key *open)
{
    struct item *items = make_items(list);
    (void)open_key_add(open, items, list->count);
    free(items);
}

void scored_list_store(const struct scored_list *list, struct command_context *context,
                       const struct argument *key)
{
    struct item *items = make_items(list);
    uint64_t stored;
    if (open_key_replace(context, key, COLLECTION_SORTED_SET, items, list->count, &stored)) {
        reply_integer(context->reply, (int64_t)stored);
    }
    free(items);
}
