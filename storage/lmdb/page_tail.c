/* page_tail.c: see page_tail.h. */
#include "page_tail.h"

#include "allocate.h"
#include "lmdb_page.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* Before the bytes of key and value. */
struct record_head {
    uint32_t key_size, value_size;
};

static void keep(struct page_tail *tail, const MDB_val *key, const MDB_val *value)
{
    const struct record_head head = {(uint32_t)key->mv_size, (uint32_t)value->mv_size};
    uint8_t *record = tail->records + tail->size;
    memcpy(record, &head, sizeof head);
    memcpy(record + sizeof head, key->mv_data, key->mv_size);
    memcpy(record + sizeof head + key->mv_size, value->mv_data, value->mv_size);
    tail->size += sizeof head + key->mv_size + value->mv_size;
}

int page_tail_set_aside(struct page_tail *tail, const struct write_guard *guard, MDB_cursor *cursor,
                        MDB_val key, MDB_val value, size_t page_bytes)
{
    int result = MDB_SUCCESS;
    assert(tail->size == 0);
    if (tail->records == NULL) {
        tail->records = allocate(2 * page_bytes);
    }
    /* The records that are left on the page have fewer bytes than the page. */
    while (result == MDB_SUCCESS && tail->size < page_bytes &&
           lmdb_page_is_shared(page_bytes, key.mv_size, value.mv_size)) {
        keep(tail, &key, &value);
        result = write_guard_delete(guard, cursor);
        if (result == MDB_SUCCESS) {
            result = mdb_cursor_get(cursor, &key, &value, MDB_NEXT); /* the one that has taken its place */
        }
    }
    return result == MDB_NOTFOUND ? MDB_SUCCESS : result;
}

int page_tail_put_back(struct page_tail *tail, MDB_cursor *cursor)
{
    int result = MDB_SUCCESS;
    for (size_t at = 0; at < tail->size && result == MDB_SUCCESS;) {
        struct record_head head;
        memcpy(&head, tail->records + at, sizeof head);
        uint8_t *bytes = tail->records + at + sizeof head;
        MDB_val key = {head.key_size, bytes};
        MDB_val value = {head.value_size, bytes + head.key_size};
        result = mdb_cursor_put(cursor, &key, &value, 0);
        at += sizeof head + head.key_size + head.value_size;
    }
    tail->size = 0;
    return result;
}

void page_tail_deinit(struct page_tail *tail)
{
    free(tail->records);
    tail->records = NULL;
}
