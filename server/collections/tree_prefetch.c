/* tree_prefetch.c: see tree_prefetch.h. */
#include "tree_prefetch.h"

#include "minimum.h"

enum { CACHED_ITEMS_MAX = 4096 }; /* a smaller tree that is in use stays in the cache */

static void aim_at_score(struct tree_probe *probe, const uint8_t *score)
{
    probe->key_size = min_u64(SCORE_BYTES + probe->member.size, sizeof probe->key);
    memcpy(mempcpy(probe->key, score, SCORE_BYTES), probe->member.bytes, probe->key_size - SCORE_BYTES);
    probe->number = probe->scored_top;
    probe->levels = probe->scored_levels;
    probe->scored_levels = 0;
}

void tree_prefetch_add(struct tree_prefetch *prefetch, const struct collection *it, struct argument member,
                       const uint8_t *score)
{
    const bool is_sorted = it->type == COLLECTION_SORTED_SET;
    const struct tree *by_hash = is_sorted ? &it->members : &it->items;
    if (it->items.count <= CACHED_ITEMS_MAX || by_hash->order != TREE_BY_HASH ||
        member.size > TREE_LARGE_NODE_BYTES || prefetch->count + 2 > TREE_PREFETCH_PROBES) {
        return;
    }
    struct tree_probe *probe = &prefetch->probes[prefetch->count++];
    *probe = (struct tree_probe){.tree = it->nodes.id,
                                 .database = it->nodes.home->database,
                                 .levels = by_hash->levels,
                                 .number = by_hash->top,
                                 .member = member,
                                 .scored_levels = is_sorted ? it->items.levels : 0,
                                 .scored_top = it->items.top};
    probe->key_size = tree_key(by_hash, member, probe->key).size;
    if (is_sorted && score != NULL) {
        prefetch->probes[prefetch->count] = *probe;
        aim_at_score(&prefetch->probes[prefetch->count++], score);
    }
}

static void follow_score(struct tree_probe *probe)
{
    struct node_item read = {.end = probe->node.bytes + NODE_HEAD_BYTES};
    while (probe->scored_levels > 0 &&
           node_read_item(read.end, probe->node.bytes + probe->node.size, &read)) {
        if (argument_is_same(read.item.a, probe->member) && read.item.b.size == SCORE_BYTES) {
            aim_at_score(probe, read.item.b.bytes);
        }
    }
}

static void go_down(struct tree_probe *probe)
{
    struct node_child child;
    const bool is_sound = node_hide_places(&probe->node, --probe->levels);
    if (is_sound && probe->levels == 0) {
        follow_score(probe);
    } else if (is_sound &&
               tree_find_child(&probe->node, (struct argument){probe->key, probe->key_size}, &child)) {
        probe->number = child.number;
    } else {
        probe->levels = 0;
    }
}

static void get_node(struct tree_probe *probe, const struct map_node_calls *calls, struct map *map)
{
    if (!calls->get(map, probe->database, probe->tree, probe->number, &probe->node)) {
        probe->node = (struct map_node){0};
    }
}

void tree_prefetch_run(struct tree_prefetch *prefetch, const struct map_node_calls *calls, struct map *map)
{
    struct tree_probe *const first = prefetch->probes, *end = first + prefetch->count;
    while (end > first) {
        for (struct tree_probe *probe = first; probe < end; probe++) {
            while (probe->levels > NODE_UNCACHED_LEVELS) {
                get_node(probe, calls, map);
                go_down(probe);
            }
            calls->prefetch(map, probe->database, probe->tree, probe->number, false);
        }
        for (const struct tree_probe *probe = first; probe < end; probe++) {
            calls->prefetch(map, probe->database, probe->tree, probe->number, true);
        }
        for (struct tree_probe *probe = first; probe < end; probe++) {
            get_node(probe, calls, map);
            node_prefetch(&probe->node);
        }
        for (struct tree_probe *probe = first; probe < end;) {
            go_down(probe);
            if (probe->levels == 0) {
                *probe = *--end;
            } else {
                probe++;
            }
        }
    }
    prefetch->count = 0;
}
