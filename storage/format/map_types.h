/* map_types.h: the list of the types of values. server/common/collections/value_types.h says how one is
 * added. */
#ifndef MAP_TYPES_H
#define MAP_TYPES_H

#include <stdbool.h>

/* How the values of a type are stored. */
enum map_shape {
    MAP_NO_SHAPE,    /* no type has this number */
    MAP_WHOLE,       /* bytes in the key's record */
    MAP_BYTE_STRING, /* the same, or in pieces if they are many */
    MAP_COLLECTION,  /* items, in a tree if they are many */
};

#ifndef KVD_TEST_TYPE
#define KVD_TEST_TYPE(ROW)
#endif

/* The numbers are on disk. */
#define MAP_TYPES(ROW)                                                                                       \
    ROW(STRING, 1, MAP_BYTE_STRING)                                                                          \
    ROW(ANSWER, 2, MAP_WHOLE) /* of a command that ran ONCE */                                               \
    ROW(HASH, 3, MAP_COLLECTION)                                                                             \
    ROW(LIST, 4, MAP_COLLECTION)                                                                             \
    ROW(SET, 5, MAP_COLLECTION)                                                                              \
    ROW(SORTED_SET, 6, MAP_COLLECTION)                                                                       \
    ROW(STREAM, 7, MAP_COLLECTION)                                                                           \
    ROW(UPLOAD, 8, MAP_BYTE_STRING) /* a large request that is arriving; no client sees it */                \
    ROW(JSON, 9, MAP_COLLECTION)                                                                             \
    ROW(BLOOM, 10, MAP_BYTE_STRING)                                                                          \
    KVD_TEST_TYPE(ROW)

#define MAP_TYPE_CONSTANT(name, number, shape) MAP_VALUE_##name = (number),
enum map_value_type { MAP_TYPES(MAP_TYPE_CONSTANT) MAP_VALUE_TYPES_END = 16 };

enum map_shape map_type_shape(unsigned number);

static inline bool map_type_is_collection(enum map_value_type type)
{
    return map_type_shape(type) == MAP_COLLECTION;
}

static inline bool map_type_may_have_nodes(enum map_value_type type)
{
    return map_type_shape(type) != MAP_WHOLE;
}

#endif
