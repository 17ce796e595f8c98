/* hash_chains.c: see hash_chains.h. */
#include "hash_chains.h"

#include "allocate.h"

#include <stdlib.h>

enum { CAPACITY_MIN = 16 };

static void put(struct hash_chains *table, struct hash_link *link)
{
    struct hash_link **chain = &table->chains[link->hash & (table->capacity - 1)];
    link->next = *chain;
    *chain = link;
}

static void resize(struct hash_chains *table, size_t capacity)
{
    const struct hash_chains before = *table;
    table->chains = allocate_zeroed(capacity, sizeof(struct hash_link *));
    table->capacity = capacity;
    for (size_t i = 0; i < before.capacity; i++) {
        for (struct hash_link *link = before.chains[i], *next; link != NULL; link = next) {
            next = link->next;
            put(table, link);
        }
    }
    free(before.chains);
}

void hash_chains_add(struct hash_chains *table, struct hash_link *link, uint64_t hash)
{
    if (table->count == table->capacity) {
        resize(table, table->capacity == 0 ? CAPACITY_MIN : 2 * table->capacity);
    }
    link->hash = hash;
    put(table, link);
    table->count++;
}

void hash_chains_remove(struct hash_chains *table, struct hash_link *link)
{
    struct hash_link **at = &table->chains[link->hash & (table->capacity - 1)];
    while (*at != link) {
        at = &(*at)->next;
    }
    *at = link->next;
    if (--table->count == 0) {
        free(table->chains);
        *table = (struct hash_chains){0};
    } else if (table->capacity > CAPACITY_MIN && table->count < table->capacity / 8) {
        resize(table, table->capacity / 2);
    }
}
