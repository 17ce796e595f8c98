/* value_types.h: the types of values, a row each. A type's number is that of enum map_value_type.
 *
 * A new type is a collection with one order of items, unless collection.c and stored_bytes.c know more of it.
 * It also needs a rules version (command.h), its forms in rdb_collection.c, its version of DUMP
 * (commands_dump.c), its name in OBJECT ENCODING (commands_object.c), and commands: see
 * server/state/commands/README.md.
 */
#ifndef VALUE_TYPES_H
#define VALUE_TYPES_H

#include "map_meta.h"
#include "tree.h"

enum collection_type {
    COLLECTION_HASH = MAP_VALUE_HASH,
    COLLECTION_LIST = MAP_VALUE_LIST,
    COLLECTION_SET = MAP_VALUE_SET,
    COLLECTION_SORTED_SET = MAP_VALUE_SORTED_SET,
    COLLECTION_STREAM = MAP_VALUE_STREAM, /* see server/common/streams */
};

struct value_type {
    const char *name;           /* as TYPE answers */
    const char *length_command; /* for kvcli --bigkeys; NULL: there is none */
    const char *unit;           /* of that length */
    /* Of collections: */
    enum tree_order order;
    char event_letter; /* one of those in key_event_classes.c */
    bool can_be_sorted;
};

static const struct value_type VALUE_TYPES[MAP_VALUE_TYPES_END] = {
    [MAP_VALUE_STRING] = {.name = "string", .length_command = "STRLEN", .unit = "byte"},
    [MAP_VALUE_ANSWER] = {.name = "answer"},
    [MAP_VALUE_UPLOAD] = {.name = "upload"},
    [MAP_VALUE_HASH] = {"hash", "HLEN", "field", TREE_BY_HASH, 'h', false},
    [MAP_VALUE_LIST] = {"list", "LLEN", "element", TREE_BY_POSITION, 'l', true},
    [MAP_VALUE_SET] = {"set", "SCARD", "member", TREE_BY_HASH, 's', true},
    [MAP_VALUE_SORTED_SET] = {"zset", "ZCARD", "member", TREE_BY_BYTES, 'z', true},
    [MAP_VALUE_STREAM] = {"stream", "XLEN", "entry", TREE_BY_BYTES, 't', false},
};

#endif
