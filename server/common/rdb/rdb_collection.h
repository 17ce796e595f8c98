/* rdb_collection.h: hashes, lists, sets and sorted sets as Redis writes them into an RDB file. Pure: it knows
 * no map and no client.
 *
 * The plain form is a length, and then strings (rdb_string.h): an element, a field and its value, or a member
 * and its score of 8 bytes. kvd writes only that, and reads all forms of Redis and Valkey.
 *
 * A hash whose fields expire begins with the earliest moment (8 bytes). Before each field stands a length: 0,
 * or one more than its moment is after that one. Packed, a field's moment follows its value.
 * Release candidates of Redis 7.4 have no earliest moment. Valkey has 8 bytes after each value, or -1.
 */
#ifndef RDB_COLLECTION_H
#define RDB_COLLECTION_H

#include "collection.h"
#include "item_list.h"

/* A *form* is the number of a type. From 22 on, Valkey's numbers mean something else, and get 256 more. */
enum { RDB_VERSION_OF_VALKEY = 80, RDB_FORM_OF_VALKEY_HASH = 256 + 22 };
unsigned rdb_form_of(uint8_t type, unsigned version);
bool rdb_form_is_collection(unsigned form);
/* Zipmaps, and the hashes of Valkey and of release candidates. RESTORE needs newer rules for them. */
bool rdb_type_is_rare(uint8_t type);

struct rdb_collection_limits {
    uint64_t items_max;
    uint64_t bytes_max; /* of all strings, when they are not compressed */
    size_t element_bytes_max;
    uint64_t hash_seed; /* for finding repeated members; a client cannot know it */
    const struct pace *pace;
};

/* {0} before it is read. The caller releases it, whatever the result is. */
struct rdb_collection {
    unsigned version; /* the caller may set it, for rdb_form_of() */
    enum collection_type type;
    struct item_list list;
    const struct item *items;   /* those of `list`, if the result is RDB_COLLECTION_OK */
    struct byte_buffer moments; /* empty, or a uint64_t for each field: when it expires; 0: never */
    uint64_t bytes;             /* as bytes_max counts them */
};

enum rdb_collection_result {
    RDB_COLLECTION_OK,
    RDB_COLLECTION_OTHER_TYPE,
    RDB_COLLECTION_MALFORMED, /* also if it is empty, has a member twice, or a score that is no number */
    RDB_COLLECTION_TOO_MANY_ITEMS,
    RDB_COLLECTION_TOO_MANY_BYTES,
    RDB_COLLECTION_ELEMENT_TOO_LONG,
};

/* `bytes`: the type, and the value to its last byte. */
enum rdb_collection_result rdb_collection_read(struct argument bytes,
                                               const struct rdb_collection_limits *limits,
                                               struct rdb_collection *collection)
    __attribute__((warn_unused_result));

void rdb_collection_deinit(struct rdb_collection *collection);

/* `moment_ms` is 0 unless the item is a field that expires. */
typedef void rdb_item_visit(void *context, enum collection_type type, const struct item *item,
                            uint64_t moment_ms);
/* Reads the value without keeping its items. It may be empty, or have a member twice. */
enum rdb_collection_result rdb_collection_walk(struct storage_reader *reader, unsigned form,
                                               const struct rdb_collection_limits *limits,
                                               rdb_item_visit *visit, void *context);

/* The type, and what stands before so many items. */
void rdb_collection_write_head(struct byte_buffer *to, enum collection_type type, uint64_t count);
/* An item that was read from this collection. */
void rdb_collection_write_item(struct byte_buffer *to, const struct collection *it, const struct item *item);
/* For a hash whose fields expire: its head, and what stands before each item. */
void rdb_collection_write_timed_head(struct byte_buffer *to, uint64_t first_ms, uint64_t count);
void rdb_collection_write_moment(struct byte_buffer *to, uint64_t first_ms, uint64_t moment_ms);

#endif
