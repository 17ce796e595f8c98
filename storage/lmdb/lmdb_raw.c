/* lmdb_raw.c: see lmdb_raw.h. */
#include "lmdb_raw.h"

#include "allocate.h"
#include "lmdb_layout.h"
#include "storage_error.h"
#include "storage_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>

#define NO_ROOT   UINT64_MAX
#define HEAD_MARK 0xBEEFC0DEU

enum { HEAD_PAGES = 2, PAGE_BYTES_MIN = 4096, PAGE_BYTES_MAX = 65536, LEVELS_MAX = 32 };

struct lmdb_raw {
    int descriptor;
    size_t page_bytes;
    uint64_t pages_count;
    struct meta_page head;
    bool has_both_heads;
    uint8_t *unreadable; /* a bit for each page */
    uint8_t *value;      /* the last large one */
    size_t value_capacity;
    uint8_t *used; /* a bit for each page, while orphans are looked for */
    bool knows_orphans;
    uint64_t *orphans; /* leaves without a branch */
    uint32_t orphans_count, orphans_capacity;
};

static bool has_bit(const uint8_t *bits, uint64_t number)
{
    return (bits[number / 8] >> number % 8 & 1) != 0;
}

static void set_bit(const struct lmdb_raw *file, uint8_t *bits, uint64_t number)
{
    if (number < file->pages_count) {
        bits[number / 8] |= (uint8_t)(1U << number % 8);
    }
}

/* ---- opening ---- */

static bool read_head(int descriptor, uint64_t offset, struct meta_page *head)
{
    return storage_read_all(descriptor, (uint8_t *)head, sizeof *head, offset) == 0 &&
           head->magic == HEAD_MARK && head->head.number == (offset == 0 ? 0 : 1);
}

/* The place of the second page tells the size of pages. */
static bool choose_head(struct lmdb_raw *file, bool is_older)
{
    struct meta_page heads[HEAD_PAGES];
    const bool has_first = read_head(file->descriptor, 0, &heads[0]);
    size_t bytes = PAGE_BYTES_MIN;
    while (bytes <= PAGE_BYTES_MAX && !read_head(file->descriptor, bytes, &heads[1])) {
        bytes *= 2;
    }
    const bool has_second = bytes <= PAGE_BYTES_MAX;
    file->has_both_heads = has_first && has_second;
    if (!file->has_both_heads && (is_older || (!has_first && !has_second))) {
        return false;
    }
    const bool takes_second =
        file->has_both_heads ? (heads[1].transaction > heads[0].transaction) != is_older : has_second;
    file->head = heads[takes_second ? 1 : 0];
    file->page_bytes = has_second ? bytes : heads[0].free.page_bytes;
    return file->page_bytes >= PAGE_BYTES_MIN && file->page_bytes <= PAGE_BYTES_MAX;
}

enum storage_status lmdb_raw_open(const char *directory, bool is_older, struct lmdb_raw **file,
                                  struct storage_error *error)
{
    struct lmdb_raw *opened = allocate_zeroed(1, sizeof *opened);
    char *path = allocate_format("%s/data.mdb", directory);
    struct stat information = {0};
    enum storage_status status = STORAGE_OK;
    opened->descriptor = open(path, O_RDONLY | O_CLOEXEC);
    if (opened->descriptor < 0 && errno == ENOENT) {
        status = storage_fail(error, STORAGE_CORRUPT, "%s is not there", path);
    } else if (opened->descriptor < 0 || fstat(opened->descriptor, &information) != 0) {
        status = storage_fail_errno(error, path, "open the file");
    } else if (!choose_head(opened, is_older)) {
        status = storage_fail(error, STORAGE_CORRUPT, "%s has lost its first pages", path);
    }
    free(path);
    if (status != STORAGE_OK) {
        lmdb_raw_close(opened);
        return status;
    }
    opened->pages_count = (uint64_t)information.st_size / opened->page_bytes;
    opened->unreadable = allocate_zeroed(opened->pages_count / 8 + 1, 1);
    *file = opened;
    return STORAGE_OK;
}

void lmdb_raw_close(struct lmdb_raw *file)
{
    if (file != NULL) {
        storage_close_file(file->descriptor);
        free(file->unreadable);
        free(file->value);
        free(file->orphans);
        free(file);
    }
}

bool lmdb_raw_has_both_heads(const struct lmdb_raw *file)
{
    return file->has_both_heads;
}

/* ---- pages and records ---- */

/* `size` bytes from the start of a page that has its own number. */
static bool read_pages(struct lmdb_raw *file, uint64_t number, uint8_t *bytes, size_t size)
{
    if (number < HEAD_PAGES || number >= file->pages_count || has_bit(file->unreadable, number)) {
        return false;
    }
    if (storage_read_all(file->descriptor, bytes, size, number * file->page_bytes) != 0) {
        set_bit(file, file->unreadable, number);
        return false;
    }
    return page_read_head(bytes).number == number;
}

static int compare(bool as_integers, const MDB_val *left, const MDB_val *right)
{
    if (as_integers && left->mv_size == sizeof(uint64_t) && right->mv_size == sizeof(uint64_t)) {
        const uint64_t one = storage_get_u64(left->mv_data), other = storage_get_u64(right->mv_data);
        return (one > other) - (one < other);
    }
    const size_t common = left->mv_size < right->mv_size ? left->mv_size : right->mv_size;
    const int order = common == 0 ? 0 : memcmp(left->mv_data, right->mv_data, common);
    return order != 0 ? order : (left->mv_size > right->mv_size) - (left->mv_size < right->mv_size);
}

bool lmdb_raw_is_in_bounds(const struct lmdb_raw_leaf *leaf, const MDB_val *key)
{
    return (leaf->low.mv_data == NULL || compare(leaf->has_integer_keys, &leaf->low, key) <= 0) &&
           (leaf->high.mv_data == NULL || compare(leaf->has_integer_keys, key, &leaf->high) < 0);
}

bool lmdb_raw_get_key(const struct lmdb_raw_leaf *leaf, size_t number, MDB_val *key)
{
    struct page_record record;
    if (!page_read_record(leaf->page, leaf->file->page_bytes, number, &record)) {
        return false;
    }
    *key = page_record_key(&record);
    return true;
}

/* *value is what stands behind the key. */
static bool read_record(const struct lmdb_raw_leaf *leaf, size_t number, struct page_record *record,
                        MDB_val *value)
{
    if (!page_read_record(leaf->page, leaf->file->page_bytes, number, record)) {
        return false;
    }
    const uint8_t *bytes = record->key + record->head.key_size;
    *value =
        (MDB_val){record->head.flags == VALUE_IS_LARGE ? sizeof(uint64_t) : page_record_value_size(record),
                  (void *)(uintptr_t)bytes};
    return value->mv_size <= leaf->file->page_bytes - (size_t)(bytes - leaf->page);
}

static bool read_large_value(struct lmdb_raw *file, uint64_t number, size_t size, MDB_val *value)
{
    uint8_t head[sizeof(struct page_head)];
    const size_t bytes = sizeof head + size;
    if (!read_pages(file, number, head, sizeof head) || page_read_head(head).flags != LMDB_LARGE ||
        (bytes - 1) / file->page_bytes >= page_read_head(head).large_pages) {
        return false;
    }
    if (bytes > file->value_capacity) {
        free(file->value);
        file->value = allocate(bytes);
        file->value_capacity = bytes;
    }
    *value = (MDB_val){size, file->value + sizeof head};
    return read_pages(file, number, file->value, bytes);
}

bool lmdb_raw_get(const struct lmdb_raw_leaf *leaf, size_t number, MDB_val *key, MDB_val *value)
{
    struct page_record record;
    if (!read_record(leaf, number, &record, value)) {
        return false;
    }
    *key = page_record_key(&record);
    return record.head.flags != VALUE_IS_LARGE ||
           read_large_value(leaf->file, storage_get_u64(value->mv_data), page_record_value_size(&record),
                            value);
}

/* False: the record is not that of a table, or of many values. */
static bool read_table(const struct lmdb_raw_leaf *leaf, size_t number, struct lmdb_raw_table *table)
{
    struct page_record record;
    struct table_record stored;
    MDB_val value;
    if (!read_record(leaf, number, &record, &value) || (record.head.flags & VALUE_IS_TABLE) == 0 ||
        value.mv_size != sizeof stored) {
        return false;
    }
    memcpy(&stored, value.mv_data, sizeof stored);
    *table = (struct lmdb_raw_table){stored.root, stored.records, (stored.flags & MDB_INTEGERKEY) != 0};
    return true;
}

/* ---- walks ---- */

struct descent {
    struct lmdb_raw *file;
    struct lmdb_raw_walk *walk;
    bool has_integer_keys;
    uint64_t pages_left; /* damaged branches may lead in a circle */
    void (*on_loss)(struct descent *descent, MDB_val low, MDB_val high);
};

static struct lmdb_raw_leaf open_leaf(const struct descent *descent, const uint8_t *page, MDB_val low,
                                      MDB_val high)
{
    const size_t page_bytes = descent->file->page_bytes;
    return (struct lmdb_raw_leaf){
        .file = descent->file,
        .page = page,
        .count = page_count_records(page, page_bytes, LMDB_LEAF),
        .low = low,
        .high = high,
        .has_integer_keys = descent->has_integer_keys,
        .is_flawed = page_check_records(page, page_bytes, LMDB_LEAF, descent->has_integer_keys) == 0};
}

static bool is_wanted(const struct descent *descent, const MDB_val *low, const MDB_val *high)
{
    const struct lmdb_raw_walk *walk = descent->walk;
    return (walk->last.mv_data == NULL || low->mv_data == NULL ||
            compare(descent->has_integer_keys, low, &walk->last) <= 0) &&
           (walk->first.mv_data == NULL || high->mv_data == NULL ||
            compare(descent->has_integer_keys, &walk->first, high) < 0);
}

/* NOLINTNEXTLINE(misc-no-recursion): LEVELS_MAX is its bound */
static void descend(struct descent *descent, uint64_t number, MDB_val low, MDB_val high, unsigned level)
{
    struct lmdb_raw *file = descent->file;
    uint8_t *page = allocate(file->page_bytes);
    const bool is_read =
        level < LEVELS_MAX && descent->pages_left > 0 && read_pages(file, number, page, file->page_bytes);
    const size_t children =
        is_read ? page_check_records(page, file->page_bytes, LMDB_BRANCH, descent->has_integer_keys) : 0;
    descent->pages_left -= is_read ? 1 : 0;
    if (file->used != NULL) {
        set_bit(file, file->used, number);
    }
    for (size_t i = 0; i < children; i++) {
        struct page_record child = {0}, next = {0};
        (void)page_read_record(page, file->page_bytes, i, &child);
        const bool has_next = i + 1 < children && page_read_record(page, file->page_bytes, i + 1, &next);
        const MDB_val from = i == 0 ? low : page_record_key(&child);
        const MDB_val to = has_next ? page_record_key(&next) : high;
        if (is_wanted(descent, &from, &to)) {
            descend(descent, page_record_child(&child), from, to, level + 1);
        }
    }
    if (is_read && page_count_records(page, file->page_bytes, LMDB_LEAF) > 0) {
        const struct lmdb_raw_leaf leaf = open_leaf(descent, page, low, high);
        descent->walk->visit(descent->walk->context, &leaf);
    } else if (children == 0) {
        descent->walk->lost_pages++;
        descent->walk->strange_pages += is_read ? 1 : 0;
        if (descent->on_loss != NULL) {
            descent->on_loss(descent, low, high);
        }
    }
    free(page);
}

static void walk_with(struct lmdb_raw *file, const struct lmdb_raw_table *table, struct lmdb_raw_walk *walk,
                      void (*on_loss)(struct descent *descent, MDB_val low, MDB_val high))
{
    struct descent descent = {file, walk, table->has_integer_keys, file->pages_count, on_loss};
    if (table->root != NO_ROOT) {
        descend(&descent, table->root, (MDB_val){0}, (MDB_val){0}, 0);
    }
}

void lmdb_raw_visit_any_leaves(struct lmdb_raw *file,
                               void (*visit)(void *context, const struct lmdb_raw_leaf *leaf), void *context)
{
    uint8_t *page = allocate(file->page_bytes);
    for (uint64_t number = 0; number < file->pages_count; number++) {
        if (read_pages(file, number, page, file->page_bytes) &&
            page_count_records(page, file->page_bytes, LMDB_LEAF) > 0) {
            const struct lmdb_raw_leaf leaf =
                open_leaf(&(struct descent){.file = file}, page, (MDB_val){0}, (MDB_val){0});
            visit(context, &leaf);
        }
    }
    free(page);
}

/* ---- leaves that have lost their branch ---- */

/* `context`: set if a list of free pages is lost. */
static void mark_free_pages(void *context, const struct lmdb_raw_leaf *leaf)
{
    bool *is_flawed = context;
    *is_flawed |= leaf->is_flawed;
    for (size_t i = 0; i < leaf->count && !*is_flawed; i++) {
        MDB_val key, list;
        *is_flawed = !lmdb_raw_get(leaf, i, &key, &list) || list.mv_size < sizeof(uint64_t) ||
                     storage_get_u64(list.mv_data) >= list.mv_size / sizeof(uint64_t);
        for (uint64_t at = *is_flawed ? 0 : storage_get_u64(list.mv_data); at > 0; at--) {
            set_bit(leaf->file, leaf->file->used,
                    storage_get_u64((const uint8_t *)list.mv_data + at * sizeof(uint64_t)));
        }
    }
}

static void ignore_leaf(void *context, const struct lmdb_raw_leaf *leaf)
{
    (void)context;
    (void)leaf;
}

static void mark_tables(void *context, const struct lmdb_raw_leaf *leaf)
{
    (void)context;
    for (size_t i = 0; i < leaf->count; i++) {
        struct lmdb_raw_table table;
        if (read_table(leaf, i, &table)) {
            walk_with(leaf->file, &table, &(struct lmdb_raw_walk){.visit = ignore_leaf}, NULL);
        }
    }
}

/* Without the free list, nobody can tell a leaf in use from an old one. */
static void find_orphans(struct lmdb_raw *file)
{
    bool is_flawed = false;
    struct lmdb_raw_walk of_free = {.visit = mark_free_pages, .context = &is_flawed};
    uint8_t *page = allocate(file->page_bytes);
    file->knows_orphans = true;
    file->used = allocate_zeroed(file->pages_count / 8 + 1, 1);
    walk_with(file, &(struct lmdb_raw_table){.root = file->head.free.root, .has_integer_keys = true},
              &of_free, NULL);
    if (!is_flawed && of_free.lost_pages == 0) {
        walk_with(file, &(struct lmdb_raw_table){.root = file->head.tables.root},
                  &(struct lmdb_raw_walk){.visit = mark_tables}, NULL);
        for (uint64_t number = 0; number < file->pages_count && number <= file->head.last_page; number++) {
            if (!has_bit(file->used, number) && read_pages(file, number, page, file->page_bytes) &&
                page_count_records(page, file->page_bytes, LMDB_LEAF) > 0) {
                file->orphans = allocate_reserve(file->orphans, &file->orphans_capacity,
                                                 file->orphans_count + 1, sizeof *file->orphans);
                file->orphans[file->orphans_count++] = number;
            }
        }
    }
    free(file->used);
    file->used = NULL;
    free(page);
}

/* Without bytes: the page cannot be read any more. */
static MDB_val read_first_key(struct lmdb_raw *file, uint64_t number, uint8_t *page)
{
    struct page_record record;
    return read_pages(file, number, page, file->page_bytes) &&
                   page_read_record(page, file->page_bytes, 0, &record)
               ? page_record_key(&record)
               : (MDB_val){0};
}

static int compare_orphans(const void *left, const void *right, void *context)
{
    struct lmdb_raw *file = context;
    uint8_t *pages = allocate(2 * file->page_bytes);
    const MDB_val one = read_first_key(file, *(const uint64_t *)left, pages);
    const MDB_val other = read_first_key(file, *(const uint64_t *)right, pages + file->page_bytes);
    const int order = compare(false, &one, &other);
    free(pages);
    return order;
}

/* The last one that begins before the key, or the first of all. */
static uint32_t seek_orphan(struct lmdb_raw *file, const MDB_val *key, uint8_t *page)
{
    uint32_t found = 0;
    for (uint32_t end = key->mv_data == NULL ? 0 : file->orphans_count; end > found + 1;) {
        const uint32_t middle = found + (end - found) / 2;
        const MDB_val first = read_first_key(file, file->orphans[middle], page);
        *(compare(false, &first, key) < 0 ? &found : &end) = middle;
    }
    return found;
}

/* Orphans are sorted byte by byte. So a table with integer keys gets them in no useful order. */
static void adopt(struct descent *descent, MDB_val low, MDB_val high)
{
    struct lmdb_raw *file = descent->file;
    const struct lmdb_raw_walk *walk = descent->walk;
    const bool is_sorted = !descent->has_integer_keys;
    uint8_t *page = allocate(file->page_bytes);
    if (!file->knows_orphans) {
        find_orphans(file);
        if (file->orphans_count > 1) {
            qsort_r(file->orphans, file->orphans_count, sizeof *file->orphans, compare_orphans, file);
        }
    }
    uint32_t at = is_sorted ? seek_orphan(file, walk->first.mv_data != NULL ? &walk->first : &low, page) : 0;
    for (; at < file->orphans_count; at++) {
        const MDB_val first = read_first_key(file, file->orphans[at], page);
        if (first.mv_data == NULL) {
            continue;
        }
        const bool is_beyond = !is_wanted(descent, &first, &(MDB_val){0});
        if (is_sorted && (is_beyond || (high.mv_data != NULL && compare(false, &first, &high) >= 0))) {
            break;
        }
        struct lmdb_raw_leaf leaf = open_leaf(descent, page, low, high);
        leaf.is_adopted = true;
        if (!is_beyond && lmdb_raw_is_in_bounds(&leaf, &first)) {
            walk->visit(walk->context, &leaf);
        }
    }
    free(page);
}

void lmdb_raw_walk(struct lmdb_raw *file, const struct lmdb_raw_table *table, struct lmdb_raw_walk *walk)
{
    walk_with(file, table, walk, adopt);
}

/* ---- tables, and the values of one key ---- */

struct table_search {
    MDB_val name;
    struct lmdb_raw_table table;
    bool is_found, is_flawed;
};

static void search_tables(void *context, const struct lmdb_raw_leaf *leaf)
{
    struct table_search *search = context;
    search->is_flawed |= leaf->is_flawed;
    for (size_t i = 0; i < leaf->count && !search->is_found; i++) {
        MDB_val key;
        search->is_found = lmdb_raw_get_key(leaf, i, &key) && compare(false, &key, &search->name) == 0 &&
                           read_table(leaf, i, &search->table);
    }
}

struct lmdb_raw_table lmdb_raw_find_table(struct lmdb_raw *file, const char *name, bool has_integer_keys)
{
    struct table_search search = {.name = {strlen(name), (void *)(uintptr_t)name}};
    struct lmdb_raw_walk walk = {.visit = search_tables, .context = &search};
    lmdb_raw_walk(file, &(struct lmdb_raw_table){.root = file->head.tables.root}, &walk);
    if (!search.is_found) { /* page 0 is no root */
        search.table = (struct lmdb_raw_table){.root = walk.lost_pages > 0 || search.is_flawed ? 0 : NO_ROOT};
    }
    search.table.has_integer_keys = has_integer_keys;
    return search.table;
}

struct value_visit {
    MDB_val key;
    void (*visit)(void *context, const MDB_val *key, const MDB_val *value);
    void *context;
};

/* The values of one key are the keys of such a page. */
static void visit_keys(const struct value_visit *values, const uint8_t *page, size_t bytes, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct page_record record;
        if (page_read_record(page, bytes, i, &record)) {
            const MDB_val value = page_record_key(&record);
            values->visit(values->context, &values->key, &value);
        }
    }
}

static void visit_leaf_of_values(void *context, const struct lmdb_raw_leaf *leaf)
{
    visit_keys(context, leaf->page, leaf->file->page_bytes, leaf->count);
}

void lmdb_raw_visit_values(const struct lmdb_raw_leaf *leaf, size_t number,
                           void (*visit)(void *context, const MDB_val *key, const MDB_val *value),
                           void *context)
{
    struct page_record record;
    struct lmdb_raw_table table;
    MDB_val value;
    if (!read_record(leaf, number, &record, &value)) {
        return;
    }
    struct value_visit values = {page_record_key(&record), visit, context};
    if (record.head.flags == 0) {
        visit(context, &values.key, &value);
    } else if (record.head.flags == VALUE_IS_MANY && value.mv_size > sizeof(struct page_head)) {
        visit_keys(&values, value.mv_data, value.mv_size, page_check_inner(value.mv_data, value.mv_size));
    } else if (read_table(leaf, number, &table)) {
        walk_with(leaf->file, &table,
                  &(struct lmdb_raw_walk){.visit = visit_leaf_of_values, .context = &values}, NULL);
    }
}
