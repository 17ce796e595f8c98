/* value_types.c: see value_types.h. It also describes the types that Redis has without modules. */
#include "value_types.h"

#define DECLARATION(name, number, shape) extern const struct value_type name##_TYPE;
MAP_TYPES(DECLARATION)

const struct value_type STRING_TYPE = {.name = "string", .length_command = "STRLEN", .unit = "byte"};
const struct value_type ANSWER_TYPE = {.name = "answer"};
const struct value_type UPLOAD_TYPE = {.name = "upload"};
const struct value_type HASH_TYPE = {
    "hash", "HLEN", "field", "HSET", "hashtable", TREE_BY_HASH, .event_letter = 'h'};
const struct value_type LIST_TYPE = {"list",      "LLEN",           "element", "RPUSH",
                                     "quicklist", TREE_BY_POSITION, 'l',       .can_be_sorted = true};
const struct value_type SET_TYPE = {"set",       "SCARD",      "member", "SADD",
                                    "hashtable", TREE_BY_HASH, 's',      .can_be_sorted = true};
const struct value_type SORTED_SET_TYPE = {"zset",     "ZCARD",       "member", "ZADD",
                                           "skiplist", TREE_BY_BYTES, 'z',      .can_be_sorted = true};
const struct value_type STREAM_TYPE = {"stream",           "XLEN", "entry", "XADD", "stream", TREE_BY_BYTES,
                                       .event_letter = 't'};

#define ADDRESS(name, number, shape) [number] = &name##_TYPE,
static const struct value_type *const TYPES[MAP_VALUE_TYPES_END] = {MAP_TYPES(ADDRESS)};

const struct value_type *value_type(size_t number)
{
    static const struct value_type NONE = {.name = ""};
    return number < MAP_VALUE_TYPES_END && TYPES[number] != NULL ? TYPES[number] : &NONE;
}
