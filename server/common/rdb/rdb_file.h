/* rdb_file.h: reads an RDB file of Redis or Valkey that lies in memory, one record at a time. Pure.
 *
 *   "REDIS0012" or "VALKEY080" | records | 255 | CRC-64 (since version 5; 0: none)
 *
 * A record begins with an opcode, or with the type of a value. Then key and value follow.
 */
#ifndef RDB_FILE_H
#define RDB_FILE_H

#include "rdb_value.h"

enum {
    RDB_FILE_HEAD_BYTES = 9,
    RDB_OPCODE_FUNCTION = 245,
    RDB_OPCODE_EXPIRY = 252,
    RDB_OPCODE_SELECT = 254,
    RDB_OPCODE_END = 255,
};

enum rdb_record {
    RDB_RECORD_KEY,         /* `text`, `form`, `expiry_ms`. The caller reads the value from `reader` */
    RDB_RECORD_LIBRARY,     /* `text`, for FUNCTION LOAD */
    RDB_RECORD_SCRIPT,      /* `text`, for SCRIPT LOAD */
    RDB_RECORD_MODULE_DATA, /* beside the keys: `module`, `module_count`. The rest was skipped */
    RDB_RECORD_END,         /* `checksum` */
    RDB_RECORD_UNKNOWN,     /* `form`. If that is a type, `text` is its key; else it is empty */
    RDB_RECORD_MALFORMED,
};

/* To continue before a record, set reader.offset and `database` to what they were there. */
struct rdb_file {
    struct storage_reader reader;
    unsigned version;
    bool is_of_valkey;
    bool is_base;           /* of an append-only directory, as far as it has been read */
    uint64_t major_version; /* of the server that wrote it, likewise; 0: unknown */
    bool is_by_valkey;      /* also in the format of Redis */
    uint64_t database;
    uint64_t stream_database; /* that is selected when a primary's commands begin */
    struct argument text;     /* valid until the next record */
    unsigned form;
    uint64_t expiry_ms; /* 0: none */
    uint64_t checksum;  /* of all before it; 0: none */
    struct rdb_module_id module;
    uint64_t module_count; /* its first field, if that is an integer */
    struct byte_buffer room;
};

/* False: it does not begin as an RDB file. */
bool rdb_file_open(struct rdb_file *file, struct argument bytes);
void rdb_file_close(struct rdb_file *file);
/* Its version is newer than this reader. It may still have only known types. */
bool rdb_file_is_newer(const struct rdb_file *file);
enum rdb_record rdb_file_next(struct rdb_file *file);

enum rdb_file_soundness { RDB_FILE_SOUND, RDB_FILE_WITHOUT_SUM, RDB_FILE_DAMAGED };
/* What the checksum says of a file whose records cannot be read to their end. */
enum rdb_file_soundness rdb_file_check_sum(const struct rdb_file *file);

#endif
