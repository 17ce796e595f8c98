/* value_types.h: what the server and kvcli know of each type of value.
 *
 * A new type NAME takes a row in storage/format/map_types.h, and a file that defines NAME_TYPE, in a folder
 * that kvcli links too. Commands for any key, backups, imports and exports need no more. Whatever makes
 * such a value needs a rules version (command_versions.h). For its commands, see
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
    COLLECTION_JSON = MAP_VALUE_JSON,
};

struct rdb_module_type;

struct value_type {
    const char *name;           /* as TYPE answers */
    const char *length_command; /* for kvcli --bigkeys; NULL: there is none */
    const char *unit;           /* of that length */
    const char *add_command;    /* by which kvcli adds items */
    const char *encoding;       /* of a large collection, as OBJECT ENCODING answers; NULL: raw */
    enum tree_order order;      /* of a collection */
    char event_letter;          /* one of those in key_event_classes.c */
    bool can_be_sorted;
    /* The functions that read and write its RDB form. NULL: Redis has the type without a module. */
    const struct rdb_module_type *module;
    const char *length_subcommand; /* NULL: the key follows length_command */
};

/* For a number that no type has, the name is empty and all else is 0. */
const struct value_type *value_type(size_t number);

#endif
