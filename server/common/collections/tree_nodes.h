/* tree_nodes.h: where the nodes of a collection are, and the room in which new ones are made.
 *
 * Node 0 is the leaf of a small collection: it is in the key's record. All others are with the map.
 *
 * A collection stops being usable when it is found damaged, or when it is stopped. Whoever reads then finds
 * nothing, and whoever writes changes nothing more.
 */
#ifndef TREE_NODES_H
#define TREE_NODES_H

#include "map_node.h"
#include "node_bytes.h"
#include "pace.h"

/* In bytes. A node beyond them is cut. They decide what a collection looks like, so all members of a cluster
 * have the same. */
struct tree_sizes {
    uint32_t small_max;     /* the leaf in the key's record */
    uint32_t leaf_max;      /* of hashes, sets and sorted sets */
    uint32_t list_leaf_max; /* of lists, and of what tree_append() adds */
    uint32_t inner_max;     /* without the places */
};

/* What all collections of a database share. */
struct tree_home {
    const struct map_node_calls *calls;
    struct map *map;
    unsigned database;
    uint64_t hash_seed;
    struct tree_sizes sizes;
    uint64_t now_ms;   /* for fields that expire: field_times.h */
    bool is_read_only; /* the first change stops a collection, and is not made */
    /* Is increased by the size of each node that is read, if that has more than TREE_LARGE_NODE_BYTES. May be
     * NULL. */
    uint64_t *large_node_bytes;
    const struct pace *pace;
    uint32_t piece_bytes;     /* of new pieces (pieces.h) */
    uint32_t whole_bytes_max; /* larger values are stored in pieces (large_items.h); 0: none are */
    /* An empty element at this address stands for the string with this root: upload.h. NULL: none does. */
    const uint8_t *uploaded_at, *uploaded_root;
};

/* For loops that hold nothing of what they have read since the mark: see map_mark(). */
static inline uint64_t tree_home_mark(const struct tree_home *home)
{
    return home->calls == NULL || home->calls->mark == NULL ? 0 : home->calls->mark(home->map);
}

static inline void tree_home_release(const struct tree_home *home, uint64_t mark)
{
    if (home->calls != NULL && home->calls->release != NULL) {
        home->calls->release(home->map, mark);
    }
}

enum { TREE_LARGE_NODE_BYTES = 4096 };

enum tree_growth { TREE_GROWS_INSIDE, TREE_GROWS_LEFT, TREE_GROWS_RIGHT };

/* Entries that are to become a node, or several. */
struct tree_run {
    struct byte_buffer bytes; /* room for a node's head, and the entries */
    uint32_t entries;
    uint64_t items;
    enum tree_growth growth;
    size_t border;  /* between old entries and new ones, if it grows to one side */
    bool is_sorted; /* by hash */
};

enum tree_state {
    TREE_USABLE,
    TREE_STOPPED, /* by its task, by its command, or at a change in a read-only home */
    TREE_DAMAGED, /* a node is missing or has a wrong form: the disk is corrupt */
};

struct tree_nodes {
    const struct tree_home *home;
    bool has_id; /* otherwise there is no node but 0 */
    struct map_tree id;
    uint64_t next;     /* number of the next node */
    uint64_t hash_sum; /* of all nodes but 0 */
    struct argument small;
    struct byte_buffer small_bytes;        /* where it is, once it has changed */
    struct tree_run run, parent, children; /* of the change that is being made */
    struct byte_buffer with_places;
    bool has_large_items;  /* or it has had some */
    enum tree_state state; /* the first cause stays */
};

/* No nodes, and an empty leaf. */
void tree_nodes_reset(struct tree_nodes *nodes);
void tree_nodes_deinit(struct tree_nodes *nodes);

/* These two hide the places of an inner node: they do not count in its size. False: the collection is not
 * usable. */
bool tree_nodes_get(struct tree_nodes *nodes, uint64_t number, unsigned level, struct map_node *node);
/* `old_hash`: of the node that had this number; 0: there was none. */
void tree_nodes_put(struct tree_nodes *nodes, uint64_t number, uint64_t old_hash, const uint8_t *bytes,
                    size_t size);
/* A few bytes within a node that was just read; not node 0. */
void tree_nodes_overwrite(struct tree_nodes *nodes, uint64_t number, size_t at, const uint8_t *bytes,
                          size_t size);
void tree_nodes_remove(struct tree_nodes *nodes, uint64_t number, uint64_t old_hash);

/* Both return false, for a caller that has to say so, too. */
bool tree_nodes_damaged(struct tree_nodes *nodes);
bool tree_nodes_stop(struct tree_nodes *nodes);

static inline bool tree_nodes_may_change(struct tree_nodes *nodes)
{
    return nodes->home->is_read_only || pace_is_stopped(nodes->home->pace) ? tree_nodes_stop(nodes)
                                                                           : nodes->state == TREE_USABLE;
}

/* An empty run. Returns where it has room for so many bytes of entries. */
uint8_t *tree_run_begin_with_room(struct tree_run *run, size_t bytes);
static inline void tree_run_begin(struct tree_run *run)
{
    (void)tree_run_begin_with_room(run, 0);
}
static inline void tree_run_swap(struct tree_run *left, struct tree_run *right)
{
    const struct tree_run kept = *left;
    *left = *right;
    *right = kept;
}
static inline size_t tree_run_size(const struct tree_run *run)
{
    return byte_buffer_size(&run->bytes); /* with the head */
}

#endif
