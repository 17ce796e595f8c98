/* page_owners.c: see page_owners.h. */
#include "page_owners.h"

#include "allocate.h"
#include "lmdb_cursor.h"
#include "lmdb_insides.h"
#include "lmdb_layout.h"
#include "page_stamps.h"
#include "read_ahead.h"
#include "storage_file.h"
#include "storage_lmdb_error.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/stat.h>

enum {
    META_PAGES = 2,
    TABLE_NAME_BYTES_MAX = 15,
    TABLE_FLAGS =
        MDB_REVERSEKEY | MDB_DUPSORT | MDB_INTEGERKEY | MDB_DUPFIXED | MDB_INTEGERDUP | MDB_REVERSEDUP,
    UNWRITTEN_PAGES_MAX = 1 << 17, /* LMDB may free pages at the end of the file before it has written them */
    COMMITS_WITHOUT_REUSE = 2,     /* LMDB gives a page in use new content in the third commit, or later */
};
#define LMDB_MAGIC UINT32_C(0xBEEFC0DE)

struct owned_table {
    char name[TABLE_NAME_BYTES_MAX + 1]; /* first: see compare_names() */
    uint16_t flags;
    struct lmdb_tree tree;
};

/* A branch that names leaves. Nearly all branches do. */
struct low_branch {
    uint32_t page, first_leaf, leaves_count;
};

/* What an earlier walk has found. */
struct known_pages {
    const struct page_owners *owners; /* NULL: nothing */
    uint32_t *of_leaves;              /* by their numbers */
};

struct page_owners {
    atomic_int references;
    uint64_t transaction;
    struct lmdb_tree empty; /* what all trees have in common */
    uint32_t *pages;        /* see struct lmdb_tree */
    uint32_t next_leaf;
    uint32_t branches_count;
    struct owned_table *tables; /* in the order of their names, and so of their leaves */
    uint32_t tables_count, tables_capacity;
    struct low_branch *low_branches; /* after the walk: in the order of their pages */
    uint32_t low_branches_count, low_branches_capacity;
    struct known_pages known; /* during the walk */
    bool has_undone_commit;
};

/* ---- the first two pages ---- */

static bool is_meta(const struct meta_page *meta, uint64_t number, uint64_t file_bytes)
{
    const uint32_t page_bytes = meta->free.page_bytes;

    return meta->head.number == number && meta->head.flags == LMDB_META && meta->magic == LMDB_MAGIC &&
           page_bytes >= 512 && page_bytes <= 32768 && (page_bytes & (page_bytes - 1)) == 0 &&
           meta->address == 0 && meta->last_page >= META_PAGES - 1 &&
           meta->last_page < file_bytes / page_bytes + UNWRITTEN_PAGES_MAX && meta->tables.flags == 0 &&
           (meta->free.flags & TABLE_FLAGS) == MDB_INTEGERKEY &&
           (meta->transaction == 0 ? meta->last_page == META_PAGES - 1 : meta->transaction % 2 == number);
}

/* Transactions write the two in turn. Sorts them: the newer one comes first. */
static int check_metas(struct meta_page metas[2], uint64_t file_bytes)
{
    const struct meta_page first = metas[0];

    if (!is_meta(&metas[0], 0, file_bytes) || !is_meta(&metas[1], 1, file_bytes) ||
        metas[0].free.page_bytes != metas[1].free.page_bytes || metas[0].version != metas[1].version) {
        return MDB_CORRUPTED;
    }
    if (metas[1].transaction > first.transaction) {
        metas[0] = metas[1];
        metas[1] = first;
    }
    return metas[0].transaction - metas[1].transaction <= 1 ? MDB_SUCCESS : MDB_CORRUPTED;
}

static int read_metas(int file, uint64_t file_bytes, struct meta_page metas[2])
{
    int result = storage_read_for_lmdb(file, &metas[0], sizeof metas[0], 0);

    result = result == 0 && metas[0].magic != LMDB_MAGIC ? MDB_INVALID : result;
    result = result != 0 ? result
                         : storage_read_for_lmdb(file, &metas[1], sizeof metas[1], metas[0].free.page_bytes);
    return result != 0 ? result : check_metas(metas, file_bytes);
}

int page_owners_check_head(const char *path)
{
    struct meta_page metas[2];
    struct stat information;
    const int file = open(path, O_RDONLY | O_CLOEXEC);
    int result = MDB_SUCCESS;

    if (file < 0 || fstat(file, &information) != 0) {
        result = errno == ENOENT ? MDB_SUCCESS : errno;
    } else if (information.st_size > 0) {
        result = read_metas(file, (uint64_t)information.st_size, metas);
    }
    storage_close_file(file);
    return result;
}

/* ---- where the file is mapped ---- */

const uint8_t *page_owners_get_file(MDB_env *environment)
{
    return mdb_env_get_userctx(environment);
}

/* The first time, which also notes the mapping. */
static int read_first_metas(MDB_env *environment, int file, struct meta_page metas[2])
{
    struct stat information = {0};
    const int result =
        fstat(file, &information) == 0 ? read_metas(file, (uint64_t)information.st_size, metas) : errno;

    if (result != 0 || metas[0].transaction == 0) {
        return result;
    }
    return metas[0].tables.levels == 0
               ? MDB_CORRUPTED
               : mdb_env_set_userctx(environment,
                                     (void *)(uintptr_t)lmdb_insides_get_files(environment).mapping);
}

/* Later they are taken from the mapping, as LMDB does for each transaction. Every write begins here, and must
 * not fail because a system call does. */
static int copy_metas(MDB_env *environment, int file, struct meta_page metas[2])
{
    const uint8_t *mapping = page_owners_get_file(environment);
    struct stat information;
    MDB_envinfo limits = {0};

    if (fstat(file, &information) != 0) {
        (void)mdb_env_info(environment, &limits);
        information.st_size = (off_t)limits.me_mapsize; /* it is not larger */
    }
    const uint64_t file_bytes = (uint64_t)information.st_size;

    if (file_bytes < sizeof metas[0]) {
        return MDB_CORRUPTED;
    }
    memcpy(&metas[0], mapping, sizeof metas[0]);
    if (!is_meta(&metas[0], 0, file_bytes) || file_bytes < metas[0].free.page_bytes + sizeof metas[1]) {
        return MDB_CORRUPTED;
    }
    memcpy(&metas[1], mapping + metas[0].free.page_bytes, sizeof metas[1]);
    return check_metas(metas, file_bytes);
}

/* ---- what an earlier walk has found ---- */

static struct known_pages know_pages(const struct page_owners *earlier)
{
    const struct known_pages known = {earlier, allocate_zeroed(earlier->next_leaf, sizeof *known.of_leaves)};

    for (uint32_t i = 0; i < earlier->empty.pages_count; i++) {
        known.of_leaves[earlier->pages[i]] = i;
    }
    return known;
}

static int compare_pages(const void *left, const void *right)
{
    const struct low_branch *a = left, *b = right;

    return (a->page > b->page) - (a->page < b->page);
}

static const struct low_branch *find_known_branch(const struct page_owners *earlier, uint64_t number)
{
    return earlier == NULL || earlier->low_branches_count == 0
               ? NULL
               : bsearch(&(struct low_branch){.page = (uint32_t)number}, earlier->low_branches,
                         earlier->low_branches_count, sizeof *earlier->low_branches, compare_pages);
}

/* ---- the walk ---- */

static bool claim(struct page_owners *owners, uint64_t number, uint32_t use)
{
    if (number < META_PAGES || number >= owners->empty.pages_count ||
        owners->pages[number] != LMDB_PAGE_OF_VALUES) {
        return false;
    }
    owners->pages[number] = use;
    return true;
}

static bool claim_known_leaves(struct page_owners *owners, const struct low_branch *branch)
{
    bool is_sound = true;

    for (uint32_t i = 0; i < branch->leaves_count && is_sound; i++) {
        is_sound = claim(owners, owners->known.of_leaves[branch->first_leaf + i], owners->next_leaf++);
    }
    return is_sound;
}

static bool claim_below(struct page_owners *owners, const struct lmdb_tree *tree, uint64_t number,
                        unsigned levels);

static bool claim_children(struct page_owners *owners, const struct lmdb_tree *tree, uint64_t number,
                           unsigned levels)
{
    struct page_record record;
    const uint8_t *page = lmdb_tree_page(tree, number);
    const size_t count = page_check_records(page, tree->page_bytes, LMDB_BRANCH, tree->has_integer_keys);
    bool is_sound =
        count > 0 && page_read_head(page).number == number && lmdb_tree_has_stamp(tree, number, page);

    for (size_t i = 0; i < count && levels > 2; i++) {
        if (page_read_record(page, tree->page_bytes, i, &record) &&
            page_record_child(&record) < tree->pages_count &&
            find_known_branch(owners->known.owners, page_record_child(&record)) == NULL) {
            read_ahead_ask(lmdb_tree_page(tree, page_record_child(&record)), tree->page_bytes);
        }
    }
    for (size_t i = 0; i < count && is_sound; i++) {
        is_sound = page_read_record(page, tree->page_bytes, i, &record) &&
                   claim_below(owners, tree, page_record_child(&record), levels - 1);
    }
    return is_sound;
}

/* Reads no leaf. It always reads the root, because small tables have no write_guard. */
static bool claim_below(struct page_owners *owners, const struct lmdb_tree *tree, uint64_t number,
                        unsigned levels)
{
    if (levels == 1) {
        return claim(owners, number, owners->next_leaf++);
    }
    if (!claim(owners, number, LMDB_PAGE_BRANCH)) {
        return false;
    }
    owners->branches_count++;
    if (levels > 2 || levels == tree->levels) {
        return claim_children(owners, tree, number, levels);
    }
    const struct low_branch *known = find_known_branch(owners->known.owners, number);
    const uint32_t first_leaf = owners->next_leaf;
    const bool is_sound =
        known != NULL ? claim_known_leaves(owners, known) : claim_children(owners, tree, number, levels);

    owners->low_branches = allocate_reserve(owners->low_branches, &owners->low_branches_capacity,
                                            owners->low_branches_count + 1, sizeof *owners->low_branches);
    owners->low_branches[owners->low_branches_count++] =
        (struct low_branch){(uint32_t)number, first_leaf, owners->next_leaf - first_leaf};
    return is_sound;
}

/* The counts of a table with MDB_DUPSORT say nothing: see struct table_record. */
static bool has_counted_pages(const struct table_record *table, const struct lmdb_tree *tree)
{
    return (table->flags & MDB_DUPSORT) != 0 ||
           (tree->leaves_count == table->leaf_pages && tree->branches_count == table->branch_pages);
}

static bool claim_tree(struct page_owners *owners, const struct table_record *table, struct lmdb_tree *tree)
{
    *tree = owners->empty;
    tree->root = lmdb_tree_page(tree, table->root);
    tree->levels = table->levels;
    tree->has_integer_keys = (table->flags & MDB_INTEGERKEY) != 0;
    tree->records_count = table->records;
    tree->first_leaf = owners->next_leaf;
    owners->branches_count = 0;
    const bool is_sound = table->levels == 0 ? table->root == UINT64_MAX
                                             : table->levels <= LMDB_LEVELS_MAX &&
                                                   claim_below(owners, tree, table->root, table->levels);

    tree->leaves_count = owners->next_leaf - tree->first_leaf;
    tree->branches_count = owners->branches_count;
    return is_sound && (table->levels == 0) == (table->records == 0) && has_counted_pages(table, tree) &&
           table->large_value_pages < tree->pages_count;
}

static bool claim_table(struct page_owners *owners, const MDB_val *name, const MDB_val *value)
{
    struct table_record record;

    if (name->mv_size > TABLE_NAME_BYTES_MAX || value->mv_size != sizeof record) {
        return false;
    }
    memcpy(&record, value->mv_data, sizeof record);
    owners->tables = allocate_reserve(owners->tables, &owners->tables_capacity, owners->tables_count + 1,
                                      sizeof *owners->tables);
    struct owned_table *table = &owners->tables[owners->tables_count++];

    *table = (struct owned_table){.flags = record.flags};
    memcpy(table->name, name->mv_data, name->mv_size);
    return claim_tree(owners, &record, &table->tree);
}

/* The key is a transaction. The value is a count, and the pages that it has freed, from the last one down. */
static bool claim_free_pages(struct page_owners *owners, const MDB_val *key, const MDB_val *value)
{
    const uint8_t *words = value->mv_data;
    bool is_sound = key->mv_size == 8 && value->mv_size >= 8 && storage_get_u64(words) < value->mv_size / 8;
    const uint64_t count = is_sound ? storage_get_u64(words) : 0;
    const size_t in_page = (uintptr_t)words % owners->empty.page_bytes;
    uint64_t before = UINT64_MAX;

    if (value->mv_size > owners->empty.page_bytes) {
        read_ahead_ask(words - in_page, in_page + value->mv_size);
    }
    for (uint64_t i = 1; i <= count && is_sound; i++) {
        const uint64_t number = storage_get_u64(words + 8 * i);

        is_sound = number < before && claim(owners, number, LMDB_PAGE_FREE);
        before = number;
    }
    return is_sound;
}

/* One of LMDB's own two tables, and what its records name. */
static bool claim_all(struct page_owners *owners, const struct table_record *table,
                      bool (*claim_named)(struct page_owners *owners, const MDB_val *key,
                                          const MDB_val *value))
{
    struct lmdb_tree tree;
    struct lmdb_cursor cursor;
    uint64_t count = 0;
    int result =
        claim_tree(owners, table, &tree) ? lmdb_cursor_seek(&cursor, &tree, NULL, NULL) : MDB_CORRUPTED;

    for (; result == 0 && lmdb_tree_check_value(&tree, &cursor.value) &&
           claim_named(owners, &cursor.key, &cursor.value);
         count++) {
        result = lmdb_cursor_next(&cursor);
    }
    return result == MDB_NOTFOUND && count == table->records;
}

/* Each commit frees pages under its own number. So that number is in the file twice. 0: not found. */
static uint64_t find_last_freeing(const struct page_owners *owners, const struct meta_page *meta)
{
    struct lmdb_tree tree = owners->empty;
    const uint8_t *page = lmdb_tree_page(&tree, meta->free.root);
    uint64_t last = UINT64_MAX;
    struct page_record record;

    tree.has_integer_keys = true;
    for (unsigned level = 1; level < meta->free.levels && page != NULL; level++) {
        page = lmdb_tree_step(&tree, page, &(MDB_val){sizeof last, &last});
    }
    const size_t count = page == NULL ? 0 : page_count_records(page, tree.page_bytes, LMDB_LEAF);
    return count > 0 && page_read_record(page, tree.page_bytes, count - 1, &record) &&
                   record.head.key_size == sizeof last
               ? storage_get_u64(record.key)
               : 0;
}

/* One altered bit can make the older of the first two pages look like the newer one. */
static bool is_last_commit(const struct page_owners *owners, const struct meta_page metas[2])
{
    return (metas[0].free.levels == 0 || find_last_freeing(owners, &metas[0]) == metas[0].transaction) &&
           metas[1].last_page <= metas[0].last_page;
}

/* LMDB trusts its list of free pages, so all of that is read. */
static bool claim_file(struct page_owners *owners, const struct meta_page metas[2],
                       const struct page_owners *earlier)
{
    const bool is_known =
        earlier != NULL && owners->transaction - earlier->transaction <= COMMITS_WITHOUT_REUSE;

    if (!claim_all(owners, &metas[0].free, claim_free_pages)) {
        return false;
    }
    owners->known = is_known ? know_pages(earlier) : (struct known_pages){0};
    const bool is_sound = claim_all(owners, &metas[0].tables, claim_table);

    free(owners->known.of_leaves);
    owners->known = (struct known_pages){0};
    if (owners->low_branches_count > 0) {
        qsort(owners->low_branches, owners->low_branches_count, sizeof *owners->low_branches, compare_pages);
    }
    return is_sound && is_last_commit(owners, metas);
}

int page_owners_find(MDB_env *environment, const struct page_owners *earlier, struct page_owners **owners)
{
    const bool is_first = page_owners_get_file(environment) == NULL;
    struct meta_page metas[2] = {0};
    int file = -1;
    int result = mdb_env_get_fd(environment, &file);

    if (result == 0) {
        result = is_first ? read_first_metas(environment, file, metas) : copy_metas(environment, file, metas);
    }
    if (result != 0) {
        return result;
    }
    const struct lmdb_tree *stamped = page_stamps_find(environment);
    struct page_owners *found = allocate_zeroed(1, sizeof *found);

    found->references = 1;
    found->transaction = metas[0].transaction;
    found->pages = allocate_zeroed(metas[0].last_page + 1, sizeof *found->pages);
    found->next_leaf = LMDB_PAGE_FIRST_LEAF;
    found->empty = (struct lmdb_tree){.file = page_owners_get_file(environment),
                                      .page_bytes = metas[0].free.page_bytes,
                                      .pages_count = metas[0].last_page + 1,
                                      .owners = found->pages,
                                      .stamps = stamped == NULL ? NULL : stamped->stamps};
    if (found->transaction > 0 && !claim_file(found, metas, earlier)) {
        page_owners_unref(found);
        return MDB_CORRUPTED;
    }
    found->has_undone_commit =
        found->transaction > 0 && find_last_freeing(found, &metas[1]) == found->transaction + 1;
    *owners = found;
    return MDB_SUCCESS;
}

/* ---- what was found ---- */

struct page_owners *page_owners_ref(struct page_owners *owners)
{
    if (owners != NULL) {
        atomic_fetch_add(&owners->references, 1);
    }
    return owners;
}

void page_owners_unref(struct page_owners *owners)
{
    if (owners != NULL && atomic_fetch_sub(&owners->references, 1) == 1) {
        free(owners->low_branches);
        free(owners->tables);
        free(owners->pages);
        free(owners);
    }
}

bool page_owners_are_current(const struct page_owners *owners)
{
    for (uint64_t i = 0; i < META_PAGES && owners->transaction > 0; i++) {
        if (storage_get_u64(lmdb_tree_page(&owners->empty, i) + offsetof(struct meta_page, transaction)) >
            owners->transaction) {
            return false;
        }
    }
    return owners->transaction > 0;
}

uint64_t page_owners_transaction(const struct page_owners *owners)
{
    return owners == NULL ? 0 : owners->transaction;
}

bool page_owners_have_undone_commit(const struct page_owners *owners)
{
    return owners->has_undone_commit;
}

size_t page_owners_tables_count(const struct page_owners *owners)
{
    return owners->tables_count;
}

static int compare_names(const void *name, const void *table)
{
    return strcmp(name, table);
}

int page_owners_open_tree(const struct page_owners *owners, const char *name, unsigned flags,
                          struct lmdb_tree *tree)
{
    const struct owned_table *table =
        owners->tables_count == 0
            ? NULL
            : bsearch(name, owners->tables, owners->tables_count, sizeof *table, compare_names);

    *tree = table == NULL ? owners->empty : table->tree;
    return table == NULL ? MDB_NOTFOUND : table->flags == flags ? MDB_SUCCESS : MDB_CORRUPTED;
}

static int compare_leaves(const void *wanted, const void *table)
{
    const uint32_t leaf = *(const uint32_t *)wanted;
    const struct lmdb_tree *tree = &((const struct owned_table *)table)->tree;

    return leaf < tree->first_leaf ? -1 : leaf - tree->first_leaf >= tree->leaves_count;
}

bool page_owners_check_copied(const struct page_owners *owners, uint64_t number, const uint8_t *checked)
{
    if (number >= owners->empty.pages_count || owners->pages[number] == LMDB_PAGE_FREE ||
        (checked != NULL && (checked[number / 8] >> number % 8 & 1) != 0)) {
        return true;
    }
    const struct owned_table *table =
        bsearch(&owners->pages[number], owners->tables, owners->tables_count, sizeof *table, compare_leaves);

    return table != NULL
               ? lmdb_tree_check_leaf(&table->tree, number)
               : lmdb_tree_has_stamp(&owners->empty, number, lmdb_tree_page(&owners->empty, number));
}
