/* rdb_module.h: the value of a Redis module in an RDB file or a payload. Pure.
 *
 *   u8 type (7) | id | fields | 0
 *
 * The id is a length (rdb_string.h) of 64 bits: the name of the module's type in 9 characters of 6 bits, and
 * the version of its form in 10 bits. Each field begins with its kind, so a value of any module can be
 * skipped.
 *
 * A read that finds something else sets reader->failed, and returns 0 or false. So do all later reads.
 */
#ifndef RDB_MODULE_H
#define RDB_MODULE_H

#include "rdb_string.h"

enum { RDB_MODULE_NAME_BYTES = 9 };

struct rdb_module_id {
    char name[RDB_MODULE_NAME_BYTES + 1]; /* as TYPE answers */
    unsigned version;
};

/* What follows the type. */
struct rdb_module_id rdb_module_read_id(struct storage_reader *reader);
uint64_t rdb_module_read_integer(struct storage_reader *reader);
double rdb_module_read_double(struct storage_reader *reader);
/* True: a string comes next, for any reader of rdb_string.h. */
bool rdb_module_read_string_kind(struct storage_reader *reader);
bool rdb_module_read_end(struct storage_reader *reader);
/* All fields that are left, and the end. Compressed strings are not unpacked. */
bool rdb_module_skip_fields(struct storage_reader *reader);

void rdb_module_write_id(struct byte_buffer *to, const char *name, unsigned version);
void rdb_module_write_integer(struct byte_buffer *to, uint64_t value);
void rdb_module_write_double(struct byte_buffer *to, double value);
/* The caller adds the `size` bytes. */
void rdb_module_write_string_head(struct byte_buffer *to, uint64_t size);
void rdb_module_write_end(struct byte_buffer *to);

#endif
