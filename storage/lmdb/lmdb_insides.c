/* lmdb_insides.c: see lmdb_insides.h. */
#include "lmdb_insides.h"

#include "storage_bytes.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* Before you add a version, compare the structs below with its mdb.c, and run the storage tests with it. */
#if MDB_VERSION_FULL < MDB_VERINT(0, 9, 24) || MDB_VERSION_FULL > MDB_VERINT(0, 9, 36)
#error "kvd needs LMDB 0.9.24 to 0.9.36, but lmdb.h has another version. docs/building.md says what to do."
#endif

/* MDB_txn. A list of pages begins with its count, and has its capacity before that. */
struct transaction_insides {
    const void *relatives[2];
    size_t next_page, id;
    MDB_env *environment;
    size_t *freed;
    const void *loose;
    int loose_count;
    size_t *written_early;
};

static struct transaction_insides *open_transaction(MDB_txn *transaction)
{
    struct transaction_insides *insides = (struct transaction_insides *)transaction;

    assert(insides->id == mdb_txn_id(transaction) && insides->environment == mdb_txn_env(transaction));
    return insides;
}

/* Without the list LMDB takes those pages for unchanged ones, and would copy one that it changes again. */
void lmdb_insides_end_transaction(MDB_txn *transaction)
{
#if MDB_VERSION_PATCH == 24
    struct transaction_insides *insides = open_transaction(transaction);

    if (insides->written_early != NULL) {
        free(insides->written_early - 1);
        insides->written_early = NULL;
    }
#else
    (void)transaction;
#endif
}

struct lmdb_freed lmdb_insides_get_freed(MDB_txn *transaction)
{
    const size_t *list = open_transaction(transaction)->freed;

    return (struct lmdb_freed){list + 1, list[0]};
}

/* MDB_env. */
struct environment_insides {
    int file, lock_file, synced_file;
    unsigned flags, page_bytes, numbers[6];
    const char *path;
    const uint8_t *mapping;
    const void *pointers[6];
    size_t map_bytes, file_bytes, pages_max;
};

struct lmdb_files lmdb_insides_get_files(MDB_env *environment)
{
    const struct environment_insides *insides = (const struct environment_insides *)environment;

    return (struct lmdb_files){insides->file, insides->synced_file, insides->mapping, insides->page_bytes};
}

/* mdb_env_set_mapsize() would map the file anew, under its readers. */
void lmdb_insides_limit_file(MDB_env *environment, uint64_t bytes)
{
    struct environment_insides *insides = (struct environment_insides *)environment;
    const size_t page_bytes = insides->page_bytes;
    MDB_envinfo information = {0};

    (void)mdb_env_info(environment, &information);
    assert(insides->map_bytes == information.me_mapsize);
    insides->pages_max = (bytes != 0 && bytes < insides->map_bytes ? bytes : insides->map_bytes) / page_bytes;
}

/* MDB_cursor. */
struct cursor_insides {
    const void *lists[2];
    const struct cursor_insides *values;
    MDB_txn *transaction;
    MDB_dbi table;
    const void *about_table[3];
    uint16_t levels, top;
    unsigned flags;
    const uint8_t *pages[LMDB_LEVELS_MAX];
    uint16_t records[LMDB_LEVELS_MAX];
};

struct lmdb_way lmdb_insides_get_way(MDB_cursor *cursor, bool of_values)
{
    const struct cursor_insides *insides = (const struct cursor_insides *)cursor;

    assert(insides->transaction == mdb_cursor_txn(cursor) && insides->table == mdb_cursor_dbi(cursor));
    insides = of_values ? insides->values : insides;
    return insides == NULL ? (struct lmdb_way){0}
                           : (struct lmdb_way){insides->levels, insides->pages, insides->records};
}

/* ---- spare pages ----
 *
 * When a transaction ends, LMDB 0.9 keeps the single pages, and frees those of values that take several
 * (mdb.c: mdb_dpage_free). So a transaction reserves values of one page each, which come from the list. Their
 * heads are then made to say "two pages", and the transaction is aborted. Nothing is written: the heads
 * change after the last call that could write a page. A head that is not as expected is left alone.
 *
 * A page from the list still has its old bytes, and a new one has zeros. So the end of the list shows.
 */

/* MDB_page, of a value that has pages of its own. */
struct large_head {
    uint64_t number;
    uint16_t unused, flags;
    uint32_t pages;
};

enum { PAGE_IS_LARGE = 4, PAGE_IS_DIRTY = 16 };

static bool is_zero(const uint8_t *bytes, size_t size)
{
    return bytes[0] == 0 && memcmp(bytes, bytes + 1, size - 1) == 0;
}

/* The head of a page that comes from the list. NULL: there is none. */
static struct large_head *take_page(MDB_txn *transaction, MDB_dbi table, uint64_t number, size_t page_bytes)
{
    uint8_t name[8]; /* begins with zeros, as no record's does */
    MDB_val key = {sizeof name, name}, value = {page_bytes - sizeof(struct large_head), NULL};
    storage_put_u64_big(name, number);
    if (mdb_put(transaction, table, &key, &value, MDB_RESERVE | MDB_NOOVERWRITE) != 0 ||
        is_zero(value.mv_data, value.mv_size)) {
        return NULL;
    }
    struct large_head *head = (struct large_head *)value.mv_data - 1;
    return head->flags == (PAGE_IS_LARGE | PAGE_IS_DIRTY) && head->pages == 1 ? head : NULL;
}

bool lmdb_insides_free_spare_pages(MDB_env *environment, MDB_dbi table)
{
    struct large_head *heads[SPARE_PAGES_AT_ONCE];
    size_t count = 0;
    MDB_txn *transaction = NULL;
    if (mdb_txn_begin(environment, NULL, 0, &transaction) != 0) {
        return false;
    }
    while (count < SPARE_PAGES_AT_ONCE &&
           (heads[count] = take_page(transaction, table, count,
                                     lmdb_insides_get_files(environment).page_bytes)) != NULL) {
        count++;
    }
    for (size_t i = 0; i < count; i++) {
        heads[i]->pages = 2;
    }
    mdb_txn_abort(transaction);
    return count == SPARE_PAGES_AT_ONCE;
}
