/* lmdb_layout.c: see lmdb_layout.h. */
#include "lmdb_layout.h"

size_t page_record_bytes(const struct page_record *record, bool is_branch)
{
    const size_t value_size = is_branch                              ? 0
                              : record->head.flags == VALUE_IS_LARGE ? sizeof(uint64_t)
                                                                     : page_record_value_size(record);

    return (sizeof record->head + record->head.key_size + value_size + 1) / 2 * 2;
}

/* A few values of one key are the keys of a small page inside its record. */
static bool has_sound_value(const struct page_record *record)
{
    const uint8_t *value = record->key + record->head.key_size;
    const size_t size = page_record_value_size(record);

    switch (record->head.flags) {
    case 0:
    case VALUE_IS_LARGE:
        return true;
    case VALUE_IS_TABLE:
    case VALUE_IS_TABLE | VALUE_IS_MANY:
        return size == sizeof(struct table_record);
    case VALUE_IS_MANY:
        return size > sizeof(struct page_head) && page_check_inner(value, size) > 0;
    default:
        return false;
    }
}

size_t page_check_inner(const uint8_t *page, size_t page_bytes)
{
    return page_check_records(page, page_bytes,
                              (uint16_t)(LMDB_LEAF | LMDB_INNER | (page_read_head(page).flags & LMDB_DIRTY)),
                              false);
}

size_t page_check_records(const uint8_t *page, size_t page_bytes, uint16_t flags, bool is_integer)
{
    const struct page_head head = page_read_head(page);
    const size_t count = page_count_records(page, page_bytes, flags);
    const bool is_branch = flags == LMDB_BRANCH;
    const size_t first_key = is_branch ? 1 : 0; /* the first one of a branch means nothing */
    size_t end = head.records_begin;
    MDB_val before = {0};

    for (size_t i = 0; i < count; i++) {
        struct page_record record;

        if (!page_read_record(page, page_bytes, i, &record)) {
            return 0;
        }
        const size_t place = (size_t)(record.key - page) - sizeof record.head,
                     bytes = page_record_bytes(&record, is_branch);
        if (place < head.records_begin || place + bytes > page_bytes ||
            (!is_branch && !has_sound_value(&record)) ||
            (i > first_key && !page_record_is_above(&record, &before, is_integer))) {
            return 0;
        }
        before = page_record_key(&record);
        end += bytes;
    }
    return end == page_bytes && head.places_end <= head.records_begin && head.places_end % 2 == 0 ? count : 0;
}
