/* load_table.h: calls, time and bytes by name, in bounded memory.
 *
 * A table that is full keeps only its top rows. Its total stays complete. {0} is an empty table.
 */
#ifndef LOAD_TABLE_H
#define LOAD_TABLE_H

#include "hash_chains.h"
#include "resp_parser.h"

#include <stdbool.h>
#include <stdint.h>

/* A name has parts, with zero bytes between them. Only the last part may contain more. */
enum load_kind {
    LOAD_COMMANDS, /* command */
    LOAD_SCRIPTS,  /* user, SHA-1 or function */
    LOAD_KEYS,     /* key */
    LOAD_CLIENTS,  /* user, host, name */
    LOAD_KINDS_COUNT,
};

enum load_measure { LOAD_CALLS, LOAD_NS, LOAD_BYTES, LOAD_MEASURES_COUNT };

enum {
    LOAD_TOP = 10,
    LOAD_SAMPLES_MIN = 4,
    LOAD_LARGE_BYTES = 512 * 1024,
    LOAD_ROWS_MAX = 1024,
    LOAD_NAME_BYTES_MAX = 400,
};

struct load_amount {
    uint64_t of[LOAD_MEASURES_COUNT]; /* estimates */
    uint64_t samples; /* on which they rest. A call that stands only for itself counts as LOAD_SAMPLES_MIN */
    uint64_t large_calls, large_bytes; /* of calls with LOAD_LARGE_BYTES or more */
};

struct load_name {
    uint64_t hash; /* of the database and the whole name. It alone tells rows apart */
    struct argument text;
    uint8_t database;
    bool is_cut; /* `text` is only the beginning */
};

struct load_row {
    struct hash_link link;
    struct load_name name;
    struct load_amount amount;
    bool is_kept;
    uint8_t bytes[];
};

struct load_table {
    struct hash_chains by_hash;
    struct load_row **rows;
    uint32_t count, capacity;
    struct load_amount total; /* the caller adds to it */
};

struct load_top {
    uint32_t count;
    struct load_row *rows[LOAD_TOP]; /* the largest first */
};

void load_amount_add(struct load_amount *sum, const struct load_amount *amount);
/* It borrows the text. */
struct load_name load_name_make(uint8_t database, struct argument text);

void load_table_add(struct load_table *table, struct load_name name, const struct load_amount *amount);
/* Valid until the table changes. */
struct load_top load_table_top(const struct load_table *table, enum load_measure measure);
/* Drops all rows that are in no top. */
void load_table_keep_top(struct load_table *table);
/* Drops the rows that rest on too few samples: one chance sample may stand for hundreds of calls. */
void load_table_drop_uncertain(struct load_table *table);
void load_table_clear(struct load_table *table);

#endif
