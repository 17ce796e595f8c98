/* hash_chains.h: a hash table of things that carry their own link. Whoever looks for one walks the chain of
 * its hash and compares. {0} is an empty table, and an empty one holds no memory. */
#ifndef HASH_CHAINS_H
#define HASH_CHAINS_H

#include <stddef.h>
#include <stdint.h>

struct hash_link {
    struct hash_link *next;
    uint64_t hash;
};

struct hash_chains {
    struct hash_link **chains;
    size_t capacity, count; /* capacity: 0, or a power of two */
};

/* The first one with this hash; NULL: there is none. Others may follow it, with any hash. */
static inline struct hash_link *hash_chains_first(const struct hash_chains *table, uint64_t hash)
{
    struct hash_link *link = table->capacity == 0 ? NULL : table->chains[hash & (table->capacity - 1)];
    while (link != NULL && link->hash != hash) {
        link = link->next;
    }
    return link;
}

/* The thing of this type whose field is the link that was found. */
#define HASH_CHAINS_ITEM(found, type, field) ((type *)(void *)((char *)(found)-offsetof(type, field)))

void hash_chains_add(struct hash_chains *table, struct hash_link *link, uint64_t hash);
void hash_chains_remove(struct hash_chains *table, struct hash_link *link);

#endif
