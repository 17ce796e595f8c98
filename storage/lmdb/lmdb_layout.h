/* lmdb_layout.h: the structs on the pages of LMDB 0.9 (mdb.c), in the file's own byte order. Only for this
 * folder. Nothing here reads beyond a page, whatever the page holds. */
#ifndef LMDB_LAYOUT_H
#define LMDB_LAYOUT_H

#include "storage_bytes.h"

#include <lmdb.h>
#include <stdbool.h>
#include <string.h>

/* MDB_db: a table's record in the table of tables.
 *
 * With MDB_DUPSORT, LMDB 0.9.36 adds the trees of the keys' values to `branch_pages` and `leaf_pages`, and
 * earlier versions do not. If both have written a file, these two may be anything, and can wrap. */
struct table_record {
    uint32_t page_bytes; /* only in that of the free pages */
    uint16_t flags, levels;
    uint64_t branch_pages, leaf_pages, large_value_pages, records, root;
};

/* MDB_page; after it come the places of the records in the page, 2 bytes each. */
struct page_head {
    uint64_t number;
    uint16_t stamp, flags; /* LMDB has no use for the first: page_stamps.h */
    union {
        struct {
            uint16_t places_end, records_begin;
        };
        uint32_t large_pages; /* of a value that has pages of its own */
    };
};

/* MDB_meta: the first two pages. The one with the later transaction counts. */
struct meta_page {
    struct page_head head;
    uint32_t magic, version;
    uint64_t address, map_bytes;
    struct table_record free, tables;
    uint64_t last_page, transaction;
};

/* MDB_node; after it come key and value. */
struct page_record_head {
    uint16_t size[2]; /* of the value; in a branch, with `flags`, the number of the page below */
    uint16_t flags;
    uint16_t key_size;
};

struct page_record {
    struct page_record_head head;
    const uint8_t *key;
};

enum { LMDB_BRANCH = 1, LMDB_LEAF = 2, LMDB_LARGE = 4, LMDB_META = 8, LMDB_DIRTY = 16, LMDB_INNER = 64 };
enum { VALUE_IS_LARGE = 1, VALUE_IS_TABLE = 2, VALUE_IS_MANY = 4 };

static inline struct page_head page_read_head(const uint8_t *page)
{
    struct page_head head;

    memcpy(&head, page, sizeof head);
    return head;
}

/* 0: there are none, or the page is not of this kind. */
static inline size_t page_count_records(const uint8_t *page, size_t page_bytes, uint16_t flags)
{
    const struct page_head head = page_read_head(page);

    return head.flags != flags || head.places_end <= sizeof head || head.places_end > page_bytes
               ? 0
               : (head.places_end - sizeof head) / sizeof(uint16_t);
}

static inline bool page_read_record(const uint8_t *page, size_t page_bytes, size_t number,
                                    struct page_record *record)
{
    const size_t place = storage_get_u16(page + sizeof(struct page_head) + number * sizeof(uint16_t));

    if (place + sizeof record->head > page_bytes) {
        return false;
    }
    memcpy(&record->head, page + place, sizeof record->head);
    record->key = page + place + sizeof record->head;
    return place + sizeof record->head + record->head.key_size <= page_bytes;
}

static inline MDB_val page_record_key(const struct page_record *record)
{
    return (MDB_val){record->head.key_size, (void *)(uintptr_t)record->key};
}

static inline size_t page_record_value_size(const struct page_record *record)
{
    return record->head.size[0] | (size_t)record->head.size[1] << 16;
}

/* In a branch. */
static inline uint64_t page_record_child(const struct page_record *record)
{
    return page_record_value_size(record) | (uint64_t)record->head.flags << 32;
}

static inline bool page_record_is_above(const struct page_record *record, const MDB_val *key, bool is_integer)
{
    const size_t size = record->head.key_size, common = size < key->mv_size ? size : key->mv_size;
    const uint8_t *wanted = key->mv_data;

    if (is_integer && size == sizeof(uint64_t) && key->mv_size == size) {
        return storage_get_u64(record->key) > storage_get_u64(wanted);
    }
    for (size_t at = 0; at < common && common >= sizeof(uint64_t); at += sizeof(uint64_t)) {
        const size_t word = at + sizeof(uint64_t) <= common ? at : common - sizeof(uint64_t);
        const uint64_t own = storage_get_u64_big(record->key + word),
                       other = storage_get_u64_big(wanted + word);

        if (own != other) {
            return own > other;
        }
    }
    const int order = common == 0 || common >= sizeof(uint64_t) ? 0 : memcmp(record->key, wanted, common);
    return order > 0 || (order == 0 && size > key->mv_size);
}

/* Among `count` records, at least one: the last whose key is not above this one, or else the first. */
static inline bool page_find_record(const uint8_t *page, size_t page_bytes, size_t count, const MDB_val *key,
                                    bool is_integer, size_t *number)
{
    size_t found = 0;

    for (size_t end = count; end - found > 1;) {
        const size_t middle = found + (end - found) / 2;
        struct page_record record;

        if (!page_read_record(page, page_bytes, middle, &record)) {
            return false;
        }
        if (page_record_is_above(&record, key, is_integer)) {
            end = middle;
        } else {
            found = middle;
        }
    }
    *number = found;
    return true;
}

/* The bytes that a record takes on its page, without its place in the list. */
size_t page_record_bytes(const struct page_record *record, bool is_branch);

/* The number of records on a page of this kind. 0: the page is damaged. LMDB leaves no gap between records.
 * So if they ascend and fill their room exactly, none is left out, and none is listed twice. */
size_t page_check_records(const uint8_t *page, size_t page_bytes, uint16_t flags, bool is_integer);
size_t page_check_inner(const uint8_t *page, size_t page_bytes);

#endif
