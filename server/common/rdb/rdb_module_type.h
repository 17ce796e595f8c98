/* rdb_module_type.h: the functions of a type that Redis has in a module (value_types.h). DUMP, RESTORE and
 * kvcli need no more of it. Pure.
 *
 * The *content* of a value is one run of bytes. For the shape MAP_BYTE_STRING, it is what the key stores.
 */
#ifndef RDB_MODULE_TYPE_H
#define RDB_MODULE_TYPE_H

#include "collection.h"
#include "pieces.h"
#include "rdb_module.h"

struct rdb_module_writing {
    const struct pieces *bytes; /* the value: one of these two, by its shape */
    struct collection *collection;
    struct byte_buffer *to;
    bool (*goes_on)(void *context); /* after each part; it may empty `to` */
    void *context;
};

typedef void rdb_chunk_visit(void *context, const char *place, struct argument chunk);

struct rdb_module_type {
    unsigned version, version_max; /* that is written; the newest that is read */
    bool is_in_valkey;
    /* Checks the fields between id and end, and puts at most `bytes_max` into the empty `content`. Returns
     * NULL, one of the two refusals below, or another end of a sentence that begins with "the value". */
    const char *(*read)(struct storage_reader *reader, unsigned version, size_t bytes_max,
                        struct byte_buffer *content);
    /* Of a collection: stores the content in an empty one. */
    void (*fill)(struct collection *it, struct argument content);
    /* The fields between id and end. */
    void (*write)(const struct rdb_module_writing *writing);
    /* For kvcli, which sends `add_command key place chunk` for each. NULL: it sends RESTORE. */
    void (*split)(struct argument content, rdb_chunk_visit *visit, void *context);
    /* For kvcli diff: a hash, without the doubles whose last digit may differ. It adds those to `doubles`.
     * NULL: equal values have equal content. */
    uint64_t (*digest)(struct argument content, struct byte_buffer *doubles);
};

extern const char RDB_MODULE_MALFORMED[], RDB_MODULE_TOO_LONG[];

enum { RDB_MODULE_REFUSAL_BYTES = 112 };

struct rdb_module_value {
    enum map_value_type type;               /* MAP_VALUE_TYPES_END: kvd lacks it */
    char refusal[RDB_MODULE_REFUSAL_BYTES]; /* as read() words it; empty: none */
    bool is_too_long;
    struct byte_buffer content; /* the caller releases it in any case */
};

/* By its answer to TYPE. MAP_VALUE_TYPES_END: kvd lacks it. */
enum map_value_type rdb_module_find_type(const char *name);
/* Says why a key with this answer to TYPE cannot be read. */
void rdb_module_refuse_type(struct rdb_module_value *value, const char *name);
/* From the id to the end. False: `refusal` says why, and the reader may be anywhere. */
bool rdb_module_read_value(struct storage_reader *reader, size_t bytes_max, struct rdb_module_value *value);
/* From the id to the end. */
void rdb_module_write_value(enum map_value_type type, const struct rdb_module_writing *writing);

/* For read(): adds a string field to the content. Returns as read() does. */
const char *rdb_module_read_string(struct storage_reader *reader, size_t bytes_max,
                                   struct byte_buffer *content);
/* For write(): a string field from a range of writing->bytes. */
void rdb_module_write_range(const struct rdb_module_writing *writing, uint64_t at, uint64_t size);

#endif
