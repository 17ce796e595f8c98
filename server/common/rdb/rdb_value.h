/* rdb_value.h: a value of any type, read one element at a time. It holds one packed string, the pending
 * entries of one consumer group, or a module's value. Pure.
 */
#ifndef RDB_VALUE_H
#define RDB_VALUE_H

#include "rdb_module_type.h"
#include "rdb_stream.h"

/* What a stream remembers for XADD IDMP. It comes last in the value, but each element tells of it. */
struct rdb_tokens {
    uint64_t count;
    uint64_t bytes;          /* of their names, each with that of its producer */
    bool may_be_of_content;  /* one has the size that IDMPAUTO gives them */
    struct argument encoded; /* with the stream's settings; empty if only `count` is known */
};

/* All of it is borrowed for the call. */
struct rdb_element {
    enum map_value_type type;
    struct item item;
    uint64_t offset, string_bytes; /* a string comes in slices (rdb_string.h), each as item.a */
    uint64_t moment_ms;            /* when a hash's field expires; 0: never */
    enum rdb_stream_part part;
    const struct rdb_stream_parts *stream;
    struct rdb_tokens tokens;
    /* A module's value is one element, with its content as item.a. An array is one with a refusal. */
    struct argument encoded; /* from its id to its end */
    const char *refusal;     /* why it has no content (rdb_module_type.h), or NULL */
};

typedef void rdb_element_visit(void *context, const struct rdb_element *element);

enum rdb_value_result {
    RDB_VALUE_OK,
    RDB_VALUE_UNKNOWN_TYPE,
    RDB_VALUE_MALFORMED,
};

bool rdb_value_is_known(unsigned form);
/* `form`: see rdb_form_of(). Elements are visited before the rest is checked. `visit` may be NULL. */
enum rdb_value_result rdb_value_read(struct storage_reader *reader, unsigned form, rdb_element_visit *visit,
                                     void *context);
/* The same for what DUMP has answered. */
enum rdb_value_result rdb_value_read_payload(struct argument payload, rdb_element_visit *visit,
                                             void *context);

/* These two write a payload for RESTORE into an empty buffer. The first is an empty stream with these tokens
 * and settings. The second turns a sound payload of type 26 into one that Redis 7.0 takes. */
void rdb_value_write_tokens(const struct rdb_tokens *tokens, struct byte_buffer *to);
void rdb_value_write_without_tokens(struct argument payload, struct byte_buffer *to);

enum { RDB_FORM_OF_OLD_MODULE = 6, RDB_FORM_OF_MODULE = 7 };

#endif
