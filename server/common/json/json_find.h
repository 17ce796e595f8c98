/* json_find.h: the values that a path matches. */
#ifndef JSON_FIND_H
#define JSON_FIND_H

#include "json_document.h"
#include "json_path.h"

/* {0} is empty. The caller frees `values`. */
struct json_matches {
    struct json_value *values;
    uint32_t count, capacity;
};

/* Adds the matches, in the order of RedisJSON. A value may come several times. */
void json_find(struct json_document *document, const struct json_path *path, bool wants_all,
               struct json_matches *matches);
/* Leaves each once, in the order of the text, and none that is inside another. */
void json_keep_outermost(struct json_document *document, struct json_matches *matches);

/* A negative index counts from the end. One before the start means 0. */
static inline uint32_t json_clamp_index(int64_t index, uint32_t count, uint32_t most)
{
    index += index < 0 ? count : 0;
    return index < 0 ? 0 : index > most ? most : (uint32_t)index;
}

#endif
