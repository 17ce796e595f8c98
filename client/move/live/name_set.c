/* name_set.c: see name_set.h. */
#include "name_set.h"

#include "allocate.h"
#include "node_bytes.h"
#include "storage_hash.h"

#include <stdlib.h>

struct named_key *name_set_add(struct name_set *set, uint64_t database, struct argument name)
{
    const uint64_t hash = storage_hash_key(database, name.bytes, name.size);
    for (struct hash_link *link = hash_chains_first(&set->table, hash); link != NULL; link = link->next) {
        struct named_key *key = HASH_CHAINS_ITEM(link, struct named_key, link);
        if (key->database == database && argument_compare(key->name, name) == 0) {
            return key;
        }
    }
    struct named_key *key = allocate(sizeof *key + name.size);
    *key = (struct named_key){.database = database, .name = {(const uint8_t *)(key + 1), name.size}};
    if (name.size > 0) {
        memcpy(key + 1, name.bytes, name.size);
    }
    hash_chains_add(&set->table, &key->link, hash);
    *(set->first == NULL ? &set->first : &set->last->next) = key;
    set->last = key;
    set->bytes += sizeof *key + name.size;
    return key;
}

void name_set_remove_first(struct name_set *set)
{
    struct named_key *key = set->first;
    set->first = key->next;
    set->bytes -= sizeof *key + key->name.size;
    hash_chains_remove(&set->table, &key->link);
    free(key);
}

void name_set_clear(struct name_set *set)
{
    while (set->first != NULL) {
        name_set_remove_first(set);
    }
}
