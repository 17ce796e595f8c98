/* sorted_set_members.c: see sorted_set_members.h. */
#include "sorted_set_members.h"

#include "allocate.h"
#include "item_limits.h"
#include "map_pace.h"
#include "minimum.h"
#include "prefetch.h"
#include "storage_hash.h"

#include <stdlib.h>

struct scored_block {
    struct scored_block *older;
    size_t size, used;
    uint8_t bytes[];
};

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
    while (list->blocks != NULL) {
        struct scored_block *older = list->blocks->older;
        free(list->blocks);
        list->blocks = older;
    }
    free(list->members);
    free(list->places);
    *list = (struct scored_list){0};
}

static size_t place_of(const struct scored_list *list, struct argument member)
{
    return storage_hash_key(list->hash_seed, member.bytes, member.size) % list->places_count;
}

void scored_list_expect(const struct scored_list *list, const struct item *items, size_t count)
{
    const uint32_t *places[SCORED_LIST_AHEAD];
    assert(count <= SCORED_LIST_AHEAD);
    for (size_t i = 0; i < count; i++) {
        places[i] = &list->places[items[i].a.size <= TREE_LARGE_NODE_BYTES ? place_of(list, items[i].a) : 0];
        prefetch_line(places[i]);
    }
    for (size_t i = 0; i < count; i++) {
        prefetch_line(&list->members[*places[i] == 0 ? 0 : *places[i] - 1]);
    }
    for (size_t i = 0; i < count; i++) {
        if (*places[i] != 0) {
            prefetch_line(list->members[*places[i] - 1].member.bytes);
        }
    }
}

struct scored *scored_list_find_or_add(struct scored_list *list, struct scored scored)
{
    size_t place = place_of(list, scored.member);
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

void scored_list_keep_last(struct scored_list *list)
{
    enum { BLOCK_BYTES = 64 * 1024 };
    struct argument *member = &list->members[list->count - 1].member;
    struct scored_block *block = list->blocks;
    if (block == NULL || block->size - block->used < member->size) {
        const size_t size = max_u64(BLOCK_BYTES, member->size);
        block = allocate(sizeof *block + size);
        *block = (struct scored_block){.older = list->blocks, .size = size};
        list->blocks = block;
    }
    member->bytes = memcpy(block->bytes + block->used, member->bytes, member->size);
    block->used += member->size;
}

static int compare_scored(const void *left_pointer, const void *right_pointer)
{
    const struct scored *left = left_pointer, *right = right_pointer;
    if (left->score != right->score) {
        return left->score < right->score ? -1 : 1;
    }
    return argument_compare(left->member, right->member);
}

bool scored_list_sort(struct scored_list *list, struct command_context *context)
{
    free(list->places);
    list->places = NULL;
    (void)pace_sort(map_pace(context->map), list->members, list->count, sizeof *list->members,
                    compare_scored);
    return items_may_work(context, 0);
}

/* The bytes of their scores are behind them. The caller frees them. */
static struct item *make_items(const struct scored_list *list, const struct map *map)
{
    struct item *items = allocate((list->count + 1) * (sizeof *items + SCORE_BYTES));
    uint8_t *score = (uint8_t *)(items + list->count);
    for (size_t i = 0; i < list->count; i++, score += SCORE_BYTES) {
        (void)pace_note(map_pace(map), PACE_STEP);
        score_write(score, list->members[i].score);
        items[i] = (struct item){list->members[i].member, {score, SCORE_BYTES}};
    }
    return items;
}

void scored_list_add_to(const struct scored_list *list, struct open_key *open)
{
    struct item *items = make_items(list, open->home.map);
    (void)open_key_add(open, items, list->count);
    free(items);
}

void scored_list_store(struct scored_list *list, struct command_context *context, const struct argument *key)
{
    if (open_key_are_many(context->map, list->count) && !scored_list_sort(list, context)) {
        return;
    }
    struct item *items = make_items(list, context->map);
    uint64_t stored;
    free(list->members);
    list->members = NULL;
    if (open_key_replace(context, key, COLLECTION_SORTED_SET, items, list->count, &stored)) {
        reply_integer(context->reply, (int64_t)stored);
    }
    free(items);
}
