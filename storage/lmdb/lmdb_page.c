/* lmdb_page.c: see lmdb_page.h. */
#include "lmdb_page.h"

#include <assert.h>
#include <string.h>
#include <unistd.h>

enum {
    PAGE_HEAD_BYTES = 16,
    PAGE_FLAGS_AT = 10,
    PAGE_PLACES_END_AT = 12,
    PAGE_RECORDS_BEGIN_AT = 14,
    PAGE_IS_LEAF = 2, /* and nothing else */
    PLACE_BYTES = 2,
    RECORD_HEAD_BYTES = 8,
    RECORD_FLAGS_AT = 4,
    RECORD_KEY_SIZE_AT = 6,
};

/* NULL: pages do not begin at multiples of their size, for the system's are smaller. */
static const uint8_t *page_of(const void *stored, size_t page_bytes)
{
    return page_bytes > (size_t)sysconf(_SC_PAGESIZE)
               ? NULL
               : (const uint8_t *)stored - (uintptr_t)stored % page_bytes;
}

static uint16_t get_u16(const uint8_t *bytes)
{
    uint16_t number = 0;
    memcpy(&number, bytes, sizeof number);
    return number;
}

bool lmdb_leaf_open(struct lmdb_leaf *leaf, const void *stored, size_t page_bytes)
{
    const uint8_t *page = page_of(stored, page_bytes);
    if (page == NULL) {
        return false;
    }
    const size_t places_end = get_u16(page + PAGE_PLACES_END_AT);
    if (get_u16(page + PAGE_FLAGS_AT) != PAGE_IS_LEAF || places_end < PAGE_HEAD_BYTES ||
        places_end > page_bytes) {
        return false;
    }
    *leaf = (struct lmdb_leaf){
        .page = page,
        .page_bytes = page_bytes,
        .records_count = (places_end - PAGE_HEAD_BYTES) / PLACE_BYTES,
    };
    return true;
}

bool lmdb_leaf_get(const struct lmdb_leaf *leaf, size_t number, MDB_val *key, MDB_val *value)
{
    assert(number < leaf->records_count);
    const size_t at = get_u16(leaf->page + PAGE_HEAD_BYTES + number * PLACE_BYTES);
    if (at < get_u16(leaf->page + PAGE_RECORDS_BEGIN_AT) || at + RECORD_HEAD_BYTES > leaf->page_bytes) {
        return false;
    }
    const uint8_t *record = leaf->page + at;
    uint32_t value_size = 0;
    memcpy(&value_size, record, sizeof value_size);
    const size_t key_size = get_u16(record + RECORD_KEY_SIZE_AT);
    if (get_u16(record + RECORD_FLAGS_AT) != 0 ||
        at + RECORD_HEAD_BYTES + key_size + value_size > leaf->page_bytes) {
        return false;
    }
    *key = (MDB_val){key_size, (void *)(uintptr_t)(record + RECORD_HEAD_BYTES)};
    *value = (MDB_val){value_size, (void *)(uintptr_t)(record + RECORD_HEAD_BYTES + key_size)};
    return true;
}

bool lmdb_page_is_shared(size_t page_bytes, size_t key_size, size_t value_size)
{
    /* mdb.c: me_nodemax. Two records and their places always have room. */
    const size_t record_bytes_max = (page_bytes - PAGE_HEAD_BYTES) / 4 * 2 - PLACE_BYTES;
    return RECORD_HEAD_BYTES + key_size + value_size <= record_bytes_max;
}
