/* tree_prefetch.h: brings the nodes that several lookups will need into the processor's cache.
 *
 * A lookup in a large tree waits for memory at each level, several times. Here all lookups go down one level
 * at a time, so they wait together. Only time depends on this.
 */
#ifndef TREE_PREFETCH_H
#define TREE_PREFETCH_H

#include "collection.h"
#include "score.h"

enum { TREE_PREFETCH_PROBES = MAP_PREFETCH_MAX, TREE_PREFETCH_KEY_BYTES = 48 };

/* The way to one leaf. */
struct tree_probe {
    struct map_next_node next;
    unsigned levels; /* that are left */

    struct map_node node;
    struct argument member;
    /* A member's score, or a field's time, leads on to its second item, in this order. No levels: it has
     * none. */
    unsigned second_levels;
    uint64_t second_top;
    bool is_timed;
    size_t key_size;
    uint8_t key[TREE_PREFETCH_KEY_BYTES]; /* its beginning */
};

struct tree_prefetch {
    size_t count;
    struct tree_probe probes[TREE_PREFETCH_PROBES];
};

/* This member of a hash, set or sorted set will be changed; it is borrowed. `score`: its new one, or NULL. */
void tree_prefetch_add(struct tree_prefetch *prefetch, const struct collection *it, struct argument member,
                       const uint8_t *score);
void tree_prefetch_run(struct tree_prefetch *prefetch, const struct map_node_calls *calls, struct map *map);

#endif
