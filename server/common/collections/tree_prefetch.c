/* tree_prefetch.c: see tree_prefetch.h. */
#include "tree_prefetch.h"

#include "field_times.h"
#include "minimum.h"

enum { CACHED_ITEMS_MAX = 4096 }; /* a smaller tree that is in use stays in the cache */

/* The key is `head` and the member. */
static void aim_at_second(struct tree_probe *probe, const uint8_t *head, size_t head_size)
{
    probe->key_size = min_u64(head_size + probe->member.size, sizeof probe->key);
    memcpy(mempcpy(probe->key, head, head_size), probe->member.bytes, probe->key_size - head_size);
    probe->next.number = probe->second_top;
    probe->levels = probe->second_levels;
}

void tree_prefetch_add(struct tree_prefetch *prefetch, const struct collection *it, struct argument member,
                       const uint8_t *score)
{
    const bool is_sorted = it->type == COLLECTION_SORTED_SET;
    const struct tree *by_hash = is_sorted ? &it->members : &it->items;
    const struct tree *second = is_sorted ? &it->items : &it->members;
    if (it->items.count <= CACHED_ITEMS_MAX || by_hash->order != TREE_BY_HASH ||
        member.size > TREE_LARGE_NODE_BYTES || prefetch->count + 2 > TREE_PREFETCH_PROBES) {
        return;
    }
    struct tree_probe *probe = &prefetch->probes[prefetch->count++];
    *probe = (struct tree_probe){.next = {it->nodes.id, by_hash->top, it->nodes.home->database},
                                 .levels = by_hash->levels,
                                 .member = member,
                                 .second_levels = second->levels,
                                 .second_top = second->top};
    probe->key_size = tree_key(by_hash, member, probe->key).size;
    if (second->levels == 0 || (is_sorted && score == NULL)) {
        return;
    }
    struct tree_probe *other = &prefetch->probes[prefetch->count++];
    *other = *probe;
    if (is_sorted) {
        aim_at_second(other, score, SCORE_BYTES);
        other->second_levels = 0;
    } else {
        aim_at_second(other, &(uint8_t){FIELD_TIMES_BY_FIELD}, 1);
        other->is_timed = true;
        probe->second_levels = 0;
    }
}

static void follow_to_second(struct tree_probe *probe)
{
    const size_t tag = probe->is_timed ? 1 : 0;
    struct node_item read = {.end = probe->node.bytes + NODE_HEAD_BYTES};
    while (probe->second_levels > 0 &&
           node_read_item(read.end, probe->node.bytes + probe->node.size, &read)) {
        const struct item *item = &read.item;
        if (item->b.size == SCORE_BYTES && item->a.size >= tag &&
            argument_is_same((struct argument){item->a.bytes + tag, item->a.size - tag}, probe->member)) {
            uint8_t head[1 + SCORE_BYTES] = {FIELD_TIMES_BY_TIME};
            memcpy(head + tag, item->b.bytes, SCORE_BYTES);
            aim_at_second(probe, head, tag + SCORE_BYTES);
            probe->second_levels = 0;
        }
    }
}

static void go_down(struct tree_probe *probe)
{
    struct node_child child;
    const bool is_sound = probe->levels > 0 && node_hide_places(&probe->node, --probe->levels);
    if (is_sound && probe->levels == 0) {
        follow_to_second(probe);
    } else if (is_sound &&
               tree_find_child(&probe->node, (struct argument){probe->key, probe->key_size}, &child)) {
        probe->next.number = child.number;
    } else {
        probe->levels = 0;
    }
}

static void get_node(struct tree_probe *probe, const struct map_node_calls *calls, struct map *map)
{
    if (!calls->get(map, probe->next.database, probe->next.tree, probe->next.number, &probe->node)) {
        probe->node = (struct map_node){0};
    }
}

void tree_prefetch_run(struct tree_prefetch *prefetch, const struct map_node_calls *calls, struct map *map)
{
    struct tree_probe *const first = prefetch->probes, *end = first + prefetch->count;
    struct map_next_node nodes[TREE_PREFETCH_PROBES];
    while (end > first) {
        for (struct tree_probe *probe = first; probe < end; probe++) {
            while (probe->levels > NODE_UNCACHED_LEVELS) {
                get_node(probe, calls, map);
                go_down(probe);
            }
            nodes[probe - first] = probe->next;
        }
        calls->prefetch(map, nodes, (size_t)(end - first));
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
