/* name_set.h: a set of keys, in the order in which they came. {0} is an empty one. */
#ifndef NAME_SET_H
#define NAME_SET_H

#include "hash_chains.h"
#include "resp_parser.h"

struct named_key {
    struct hash_link link;
    struct named_key *next;
    uint64_t database;
    struct argument name;
    /* For the owner; zeros at first. */
    bool is_large, is_dirty;
    uint32_t copies_count;
    uint64_t changed_ms;
};

struct name_set {
    struct hash_chains table;
    struct named_key *first, *last;
    uint64_t bytes;
};

/* Returns the one that was there, or a new one. */
struct named_key *name_set_add(struct name_set *set, uint64_t database, struct argument name);
void name_set_remove_first(struct name_set *set);
void name_set_clear(struct name_set *set);

#endif
