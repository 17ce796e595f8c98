/* read_ahead.c: see read_ahead.h. */
#include "read_ahead.h"

#include "lmdb_layout.h"
#include "lmdb_page.h"
#include "minimum.h"
#include "page_cache.h"

#include <sys/mman.h>
#include <sys/resource.h>

enum {
    BATCH_PAGES = 128,
    BATCH_KEYS = 4096,
    CACHED_BATCH_KEYS = 64,        /* then it looks again whether the disk was needed */
    VALUE_AHEAD_BYTES = 32 * 1024, /* the rest of a value is asked for when the walk comes to it */
};

/* ---- asking the kernel ---- */

void read_ahead_ask(const void *pages, size_t size)
{
    for (size_t at = 0; at < size; at += PAGE_RUN_BYTES_MAX) {
        (void)madvise((void *)((uintptr_t)pages + at), min_u64(size - at, PAGE_RUN_BYTES_MAX), MADV_WILLNEED);
    }
}

/* Pages that follow each other are asked for together. */
struct request {
    uintptr_t begin, end;
};

static void send_request(struct request *request)
{
    read_ahead_ask((const void *)request->begin, request->end - request->begin);
    *request = (struct request){0};
}

static void add_to_request(struct request *request, const struct lmdb_tree *tree, const void *bytes,
                           size_t size)
{
    const uintptr_t file = (uintptr_t)tree->file, offset = (uintptr_t)bytes - file;
    const size_t first = offset / tree->page_bytes;
    const size_t end = min_u64((offset + size - 1) / tree->page_bytes + 1, tree->pages_count);

    if (first >= end) {
        return;
    }
    if (file + first * tree->page_bytes != request->end) {
        send_request(request);
        request->begin = file + first * tree->page_bytes;
    }
    request->end = file + end * tree->page_bytes;
}

/* ---- a list of keys ---- */

static long count_disk_reads(void)
{
    struct rusage usage;

    return getrusage(RUSAGE_THREAD, &usage) == 0 ? usage.ru_inblock + usage.ru_majflt : 0;
}

struct level {
    const struct lmdb_tree *tree;
    struct request request;
    unsigned pages_above; /* on the rest of the present way */
    const uint8_t *last;
    size_t asked_count;
};

static bool pass_or_ask(void *context, const uint8_t *page, size_t size)
{
    struct level *level = context;

    if (level->pages_above > 0) {
        level->pages_above--;
        return true;
    }
    if (page != level->last) {
        add_to_request(&level->request, level->tree, page, size);
        level->asked_count++;
    }
    level->last = page;
    return false;
}

/* Asks for the pages at this depth on the ways of the keys from `place` on; the root has depth 0. If they are
 * too many for a batch, *end becomes smaller. Returns the number of pages. */
static size_t ask_for_level(const struct read_ahead_list *ahead, unsigned depth, size_t place, size_t *end)
{
    struct level level = {.tree = ahead->tree};
    uint8_t room[sizeof(uint64_t)];

    for (; place < *end && level.asked_count < BATCH_PAGES; place++) {
        const struct lmdb_target target = {
            .key = ahead->key_at(ahead->list, place, room),
            .value = ahead->value_at == NULL ? (MDB_val){0} : ahead->value_at(ahead->list, place)};

        level.pages_above = depth;
        (void)lmdb_tree_has_way(ahead->tree, &target, pass_or_ask, &level);
    }
    send_request(&level.request);
    *end = place;
    return level.asked_count;
}

/* LMDB reads the first page of a large value to free it. This waits for the leaves. */
static void ask_for_old_values(const struct read_ahead_list *ahead, size_t place)
{
    struct request request = {0};
    const uint8_t *leaf = NULL;
    uint8_t room[sizeof(uint64_t)];

    for (; place < ahead->batch_end; place++) {
        const MDB_val key = ahead->key_at(ahead->list, place, room);
        MDB_val value;

        if (lmdb_tree_get(ahead->tree, &key, &value, &leaf) == 0 &&
            !lmdb_page_is_shared(ahead->tree->page_bytes, key.mv_size, value.mv_size)) {
            add_to_request(&request, ahead->tree, value.mv_data, 1);
        }
    }
    send_request(&request);
}

/* Many values of one key are a tree of their own. Each round waits for one level, and asks for the next. */
static void ask_for_value_trees(struct read_ahead_list *ahead, size_t place)
{
    for (unsigned depth = ahead->tree->levels;
         depth < LMDB_LEVELS_MAX && ask_for_level(ahead, depth, place, &ahead->batch_end) > 0; depth++) {
    }
}

void read_ahead_in_list(struct read_ahead_list *ahead, size_t place)
{
    if (place < ahead->batch_end || ahead->tree->levels < (ahead->value_at == NULL ? 2U : 1U)) {
        return;
    }
    const long before = ahead->disk_reads;

    ahead->disk_reads = count_disk_reads();
    if (ahead->batch_end > 0 && ahead->disk_reads == before) {
        ahead->batch_end = place + CACHED_BATCH_KEYS;
        return;
    }
    const unsigned leaves = ahead->tree->levels - 1;
    ahead->batch_end = min_u64(ahead->count, place + BATCH_KEYS);
    /* The lowest branches are so many that they leave memory too. At first, all may be cached. */
    if (place > 0 && leaves > 1) {
        if (place >= ahead->branches_end) {
            ahead->branches_end = ahead->batch_end;
            (void)ask_for_level(ahead, leaves - 1, place, &ahead->branches_end);
        }
        ahead->batch_end = ahead->branches_end;
    }
    (void)ask_for_level(ahead, leaves, place, &ahead->batch_end);
    if (ahead->value_at == NULL) {
        ask_for_old_values(ahead, place);
    } else {
        ask_for_value_trees(ahead, place);
    }
}

/* ---- a walk ---- */

struct read_ahead_walk read_ahead_open_walk(const uint8_t *file, MDB_txn *transaction, MDB_dbi tables,
                                            const char *name)
{
    MDB_env *environment = mdb_txn_env(transaction);
    struct lmdb_tree tree = {.file = file};
    MDB_envinfo information;
    MDB_stat statistics = {0};
    MDB_val key = {strlen(name), (void *)(uintptr_t)name}, value;
    struct table_record table;

    (void)mdb_env_stat(environment, &statistics);
    tree.page_bytes = statistics.ms_psize;
    if (mdb_env_info(environment, &information) == 0 && mdb_get(transaction, tables, &key, &value) == 0 &&
        value.mv_size == sizeof table && tree.file != NULL) {
        memcpy(&table, value.mv_data, sizeof table);
        tree.pages_count = information.me_last_pgno + 1;
        tree.root = lmdb_tree_page(&tree, table.root);
        tree.levels = table.levels;
    }
    return (struct read_ahead_walk){.tree = tree};
}

static void ask_for_values_of_leaf(const struct read_ahead_walk *ahead, struct request *request)
{
    const size_t page_bytes = ahead->tree.page_bytes;
    const size_t count = page_count_records(ahead->leaf, page_bytes, LMDB_LEAF);
    struct page_record record;

    for (size_t i = 0; i < count && page_read_record(ahead->leaf, page_bytes, i, &record); i++) {
        const uint8_t *number = record.key + record.head.key_size;
        const size_t size = sizeof(struct page_head) + page_record_value_size(&record);

        if (record.head.flags == VALUE_IS_LARGE && number + sizeof(uint64_t) <= ahead->leaf + page_bytes) {
            add_to_request(request, &ahead->tree, lmdb_tree_page(&ahead->tree, storage_get_u64(number)),
                           ahead->skips_values ? 1 : min_u64(size, VALUE_AHEAD_BYTES));
        }
    }
}

static void maybe_enter_leaf(struct read_ahead_walk *ahead, const MDB_val *key, struct request *request)
{
    const uint8_t *leaves[BATCH_PAGES];

    if (lmdb_tree_get_leaves(&ahead->tree, key, leaves, 1) == 0 || leaves[0] == ahead->leaf) {
        return;
    }
    ahead->leaf = leaves[0];
    if (ahead->passed_count > 0 || !ahead->skips_values) {
        ask_for_values_of_leaf(ahead, request);
    }
    if (ahead->passed_count++ == ahead->asked_count) {
        const size_t count =
            lmdb_tree_get_leaves(&ahead->tree, key, leaves, min_u64(ahead->passed_count, BATCH_PAGES));

        for (size_t i = 1; i < count; i++) {
            add_to_request(request, &ahead->tree, leaves[i], 1);
        }
        ahead->asked_count += count;
    }
}

void read_ahead_in_walk(struct read_ahead_walk *ahead, const MDB_val *key, const MDB_val *value)
{
    struct request request = {0};

    if ((uintptr_t)key->mv_data - (uintptr_t)ahead->leaf >= ahead->tree.page_bytes) {
        maybe_enter_leaf(ahead, key, &request);
    }
    if (!ahead->skips_values && sizeof(struct page_head) + value->mv_size > VALUE_AHEAD_BYTES) {
        add_to_request(&request, &ahead->tree, value->mv_data, value->mv_size);
    }
    send_request(&request);
}
