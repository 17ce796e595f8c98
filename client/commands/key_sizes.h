/* key_sizes.h: how many keys each type has, how large they are, and which are the largest; as a table and as
 * JSON. Pure. */
#ifndef KEY_SIZES_H
#define KEY_SIZES_H

#include "answer.h"
#include "byte_buffer.h"
#include "value_types.h"

enum { KEY_SIZES_LARGEST_MAX = 5 };

struct large_key {
    char *name; /* owned */
    size_t name_size;
    uint64_t size;
};

struct type_sizes {
    uint64_t keys_count;
    uint64_t total;
    struct large_key largest[KEY_SIZES_LARGEST_MAX]; /* the largest first */
    size_t largest_count;
};

struct key_sizes {
    bool is_memory; /* sizes are bytes by MEMORY USAGE, not lengths */
    uint64_t keys_count;
    struct type_sizes types[MAP_VALUE_TYPES_END];
};

struct cJSON;

/* By the answer to TYPE. 0: the key is gone, or has a type that is not known here. */
enum map_value_type key_sizes_find_type(const struct answer *name);
void key_sizes_add(struct key_sizes *sizes, enum map_value_type type, const struct answer *key,
                   uint64_t size);
void key_sizes_deinit(struct key_sizes *sizes);
void key_sizes_append_table(struct byte_buffer *text, const struct key_sizes *sizes);
/* Adds "keys" and "types" to the object. */
void key_sizes_add_json(struct cJSON *object, const struct key_sizes *sizes);

#endif
