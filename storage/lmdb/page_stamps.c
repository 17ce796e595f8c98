/* page_stamps.c: see page_stamps.h. The bytes are described in docs/internals/formats.md. */
#include "page_stamps.h"

#include "allocate.h"
#include "lmdb_insides.h"
#include "lmdb_layout.h"
#include "minimum.h"
#include "storage_error.h"
#include "storage_file.h"
#include "storage_hash.h"

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/uio.h>
#include <unistd.h>

enum { HEADS = 2, BLOCK_BYTES = 4096, BLOCK_PAGES = BLOCK_BYTES / sizeof(uint16_t) };

/* A piece of the table. */
struct block {
    uint64_t hash;
    bool is_changed;                  /* since the last commit */
    bool is_saved[HEADS];             /* as of the last commit */
    uint8_t written[BLOCK_PAGES / 8]; /* a bit for each page that was written since the last commit */
};

/* It follows LMDB's head, in the same sector. Who writes a head without it leaves that of an earlier
 * commit. */
struct head_tail {
    uint64_t transaction, checksum;
};

struct page_stamps {
    struct page_stamps *next;
    struct lmdb_files lmdb;
    struct lmdb_tree file;
    _Atomic uint16_t *table; /* it never moves: other threads read it */
    struct block *blocks;    /* those of the table that may be written */
    uint32_t blocks_count, blocks_capacity;
    _Atomic uint64_t transaction; /* of the last commit */
    uint16_t last_stamp;
    int files[HEADS]; /* -1: the disk had no room for it */
    bool is_live;     /* its commits sync; otherwise it is being loaded */
    atomic_bool are_lost;
};

/* LMDB's writes name only a descriptor. */
static struct page_stamps *all_stamps;
static pthread_mutex_t all_stamps_lock = PTHREAD_MUTEX_INITIALIZER;

static struct page_stamps *find_by_descriptor(int file)
{
    pthread_mutex_lock(&all_stamps_lock);
    struct page_stamps *found = all_stamps;
    while (found != NULL && found->lmdb.pages != file && found->lmdb.heads != file) {
        found = found->next;
    }
    pthread_mutex_unlock(&all_stamps_lock);
    return found;
}

const struct lmdb_tree *page_stamps_find(MDB_env *environment)
{
    const struct page_stamps *stamps = find_by_descriptor(lmdb_insides_get_files(environment).pages);

    return stamps == NULL ? NULL : &stamps->file;
}

bool page_stamps_has_last_head(MDB_env *environment)
{
    const struct page_stamps *stamps = find_by_descriptor(lmdb_insides_get_files(environment).pages);
    const uint64_t last = stamps == NULL ? 0 : stamps->transaction;

    return last == 0 || storage_get_u64(lmdb_tree_page(&stamps->file, last % HEADS) +
                                        offsetof(struct meta_page, transaction)) >= last;
}

/* ---- the table ---- */

static uint32_t count_blocks(uint64_t pages_count)
{
    return (uint32_t)((pages_count + BLOCK_PAGES - 1) / BLOCK_PAGES);
}

static size_t count_bytes(uint64_t pages_count)
{
    return (size_t)count_blocks(pages_count) * BLOCK_BYTES;
}

static uint8_t *get_bytes(const struct page_stamps *stamps, uint32_t block)
{
    return (uint8_t *)(uintptr_t)stamps->table + (size_t)block * BLOCK_BYTES;
}

/* The table has addresses for the whole map size. Only the part that can be written counts as memory. False:
 * see errno. */
static bool grow(struct page_stamps *stamps, uint64_t pages_count)
{
    const uint32_t count = count_blocks(pages_count);

    if (count <= stamps->blocks_count) {
        return true;
    }
    if (mprotect(get_bytes(stamps, 0), count_bytes(pages_count), PROT_READ | PROT_WRITE) != 0) {
        return false;
    }
    stamps->blocks =
        allocate_reserve(stamps->blocks, &stamps->blocks_capacity, count, sizeof *stamps->blocks);
    while (stamps->blocks_count < count) {
        stamps->blocks[stamps->blocks_count++] = (struct block){.is_changed = true};
    }
    return true;
}

/* Takes in what has changed, and returns the checksum of the table for this head. */
static uint64_t seal(struct page_stamps *stamps, const struct meta_page *head)
{
    uint64_t sum = head->transaction;

    for (uint32_t i = 0; i < stamps->blocks_count; i++) {
        struct block *block = &stamps->blocks[i];

        if (block->is_changed) {
            *block = (struct block){.hash = storage_hash_chain(i, get_bytes(stamps, i), BLOCK_BYTES)};
        }
        sum += i < count_blocks(head->last_page + 1) ? block->hash : 0;
    }
    return sum;
}

/* ---- its files ---- */

static bool means_full(int reason)
{
    return reason == ENOSPC || reason == EDQUOT;
}

void page_stamps_allocate(MDB_env *environment, uint64_t file_bytes)
{
    const struct page_stamps *stamps = find_by_descriptor(lmdb_insides_get_files(environment).pages);

    for (int i = 0; i < HEADS && stamps != NULL; i++) {
        (void)storage_allocate_blocks(stamps->files[i], 0, 0,
                                      count_bytes(file_bytes / stamps->file.page_bytes));
    }
}

/* 0, or an errno. */
static int save(struct page_stamps *stamps, const struct meta_page *head)
{
    const uint64_t side = head->transaction % HEADS;
    const uint32_t count = count_blocks(head->last_page + 1);
    const int file = stamps->files[side];
    int reason = file < 0 ? ENOSPC : 0;

    for (uint32_t first = 0, end = 0; first < count && reason == 0; first = ++end) {
        while (end < count && !stamps->blocks[end].is_saved[side]) {
            end++;
        }
        reason = storage_write_all(file, get_bytes(stamps, first), (size_t)(end - first) * BLOCK_BYTES,
                                   (uint64_t)first * BLOCK_BYTES);
    }
    reason = reason == 0 && stamps->is_live && fdatasync(file) != 0 ? errno : reason;
    for (uint32_t i = 0; i < count && reason == 0; i++) {
        stamps->blocks[i].is_saved[side] = true;
    }
    return reason;
}

int page_stamps_sync(struct page_stamps *stamps)
{
    return fdatasync(stamps->files[stamps->transaction % HEADS]) == 0 ? MDB_SUCCESS : errno;
}

/* A table that cannot be read is lost like a wrong one. */
static void load(struct page_stamps *stamps, const struct meta_page *head, struct head_tail tail)
{
    const uint64_t side = head->transaction % HEADS;
    const size_t bytes = count_bytes(head->last_page + 1);
    const bool is_right = storage_read_all(stamps->files[side], get_bytes(stamps, 0), bytes, 0) == 0 &&
                          seal(stamps, head) == tail.checksum;

    for (uint32_t i = 0; i < stamps->blocks_count; i++) {
        stamps->blocks[i].is_saved[side] = is_right;
        stamps->blocks[i].is_changed = !is_right;
    }
    if (!is_right) {
        memset(get_bytes(stamps, 0), 0, bytes);
        atomic_store(&stamps->are_lost, true);
    }
}

bool page_stamps_are_lost(const struct page_stamps *stamps)
{
    return atomic_load(&stamps->are_lost);
}

void page_stamps_trust(struct page_stamps *stamps)
{
    atomic_store(&stamps->are_lost, false);
}

/* ---- LMDB's writes ---- */

static void set_stamp(struct page_stamps *stamps, uint64_t number, uint16_t stamp)
{
    stamps->blocks[number / BLOCK_PAGES].is_changed = true;
    atomic_store_explicit(&stamps->table[number], stamp, memory_order_relaxed);
}

/* A large transaction writes pages early, and may read them back to change them again. If it has got an old
 * page then, the file still shows that one. */
static bool was_read_back_old(struct page_stamps *stamps, uint64_t number)
{
    uint8_t *bits = &stamps->blocks[number / BLOCK_PAGES].written[number % BLOCK_PAGES / 8];
    const uint8_t bit = (uint8_t)(1U << number % 8), *page = lmdb_tree_page(&stamps->file, number);
    const bool was_written = (*bits & bit) != 0;

    *bits |= bit;
    return was_written && !lmdb_tree_has_stamp(&stamps->file, number, page) &&
           page_read_head(page).number == number;
}

/* One page, or those of a large value. Only the first of those has a head. False: see errno, which LMDB takes
 * for its result. */
static bool stamp_pages(struct page_stamps *stamps, uint64_t number, struct page_head *head, size_t size)
{
    const uint64_t end = number + size / stamps->file.page_bytes;

    if (number < HEADS || number >= end || end > stamps->file.pages_count) {
        errno = MDB_CORRUPTED;
        return false;
    }
    if (!grow(stamps, end)) {
        return false;
    }
    for (uint64_t i = number + 1; i < end; i++) {
        set_stamp(stamps, i, 0);
    }
    /* LMDB 0.9.36 writes a value in pieces of 1 GiB. Only a list of free pages is so large, and it never
     * names its own pages. */
    if (head->number != number) {
        set_stamp(stamps, number, 0);
        return true;
    }
    if (was_read_back_old(stamps, number)) {
        errno = MDB_CORRUPTED;
        return false;
    }
    do {
        head->stamp = ++stamps->last_stamp;
    } while (head->stamp == 0 ||
             head->stamp == atomic_load_explicit(&stamps->table[number], memory_order_relaxed));
    set_stamp(stamps, number, head->stamp);
    return true;
}

/* All pages of the commit are on the disk. LMDB writes the end of a head, from `offset` on. After a failure
 * it does so once more, with the number of an earlier transaction. */
static ssize_t write_head(struct page_stamps *stamps, int file, const void *bytes, size_t size, off_t offset)
{
    struct {
        struct meta_page head;
        struct head_tail tail;
    } both = {0};
    const size_t begin = (size_t)offset % stamps->file.page_bytes;

    assert(begin + size == sizeof both.head);
    memcpy((uint8_t *)&both + begin, bytes, size);
    if (both.head.transaction > stamps->transaction) {
        const uint64_t checksum = grow(stamps, both.head.last_page + 1) ? seal(stamps, &both.head) : 0;
        const int reason = checksum == 0 ? ENOMEM : save(stamps, &both.head);

        /* Deletions must go on with a full disk. If no later commit finds room, a start finds the table
         * lost. */
        if (reason != 0 && !(stamps->is_live && means_full(reason))) {
            errno = reason;
            return -1;
        }
        both.tail = (struct head_tail){both.head.transaction, page_stamps_are_lost(stamps) ? 0 : checksum};
    }
    const ssize_t written = pwrite(file, (uint8_t *)&both + begin, sizeof both - begin, offset);

    if (written != (ssize_t)(sizeof both - begin)) {
        return written < 0 ? written : 0;
    }
    stamps->transaction = max_u64(stamps->transaction, both.head.transaction);
    return (ssize_t)size;
}

/* They repeat an interrupted write. If LMDB did, its pages would look like ones that the disk has lost. */
ssize_t page_stamps_pwrite(int file, void *bytes, size_t size, off_t offset) __asm__("__wrap_pwrite");
ssize_t page_stamps_pwrite64(int file, void *bytes, size_t size, off_t offset) __asm__("__wrap_pwrite64");
ssize_t page_stamps_writev(int file, const struct iovec *pieces, int count) __asm__("__wrap_writev");

ssize_t page_stamps_pwrite(int file, void *bytes, size_t size, off_t offset)
{
    struct page_stamps *stamps = find_by_descriptor(file);

    if (stamps != NULL && (size_t)offset < HEADS * stamps->file.page_bytes) {
        return write_head(stamps, file, bytes, size, offset);
    }
    if (stamps != NULL && !stamp_pages(stamps, (uint64_t)offset / stamps->file.page_bytes, bytes, size)) {
        return -1;
    }
    return TEMP_FAILURE_RETRY(pwrite(file, bytes, size, offset));
}

/* The same call, in an LMDB that was built with _FILE_OFFSET_BITS. */
ssize_t page_stamps_pwrite64(int file, void *bytes, size_t size, off_t offset)
{
    return page_stamps_pwrite(file, bytes, size, offset);
}

ssize_t page_stamps_writev(int file, const struct iovec *pieces, int count)
{
    struct page_stamps *stamps = find_by_descriptor(file);

    for (int i = 0; i < count && stamps != NULL; i++) {
        struct page_head *head = pieces[i].iov_base;

        if (!stamp_pages(stamps, head->number, head, pieces[i].iov_len)) {
            return -1;
        }
    }
    return TEMP_FAILURE_RETRY(writev(file, pieces, count));
}

/* ---- opening ---- */

static enum storage_status open_files(struct page_stamps *stamps, const char *directory,
                                      struct storage_error *error)
{
    static const char *const NAMES[HEADS] = {PAGE_STAMPS_FILES};
    enum storage_status status = STORAGE_OK;

    for (int i = 0; i < HEADS && status == STORAGE_OK; i++) {
        char *path = allocate_format("%s/%s", directory, NAMES[i]);

        stamps->files[i] = storage_open_or_create(path, directory);
        if (stamps->files[i] < 0 && !means_full(errno)) {
            status = storage_fail_errno(error, path, "open the file for writing");
        }
        free(path);
    }
    return status != STORAGE_OK ? status : storage_sync_directory(directory, error);
}

static enum storage_status open_table(struct page_stamps *stamps, MDB_env *environment, const char *directory,
                                      struct storage_error *error)
{
    MDB_envinfo information = {0};
    struct meta_page head;
    struct head_tail tail;

    (void)mdb_env_info(environment, &information);
    stamps->transaction = information.me_last_txnid;
    stamps->file.pages_count = information.me_mapsize / stamps->file.page_bytes;
    void *table =
        mmap(NULL, count_bytes(stamps->file.pages_count), PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    stamps->file.stamps = stamps->table = table == MAP_FAILED ? NULL : table;
    if (table == MAP_FAILED || !grow(stamps, information.me_last_pgno + 1)) {
        return storage_fail_errno(error, directory, "get memory for the stamps of its pages");
    }
    const uint8_t *page = lmdb_tree_page(&stamps->file, stamps->transaction % HEADS);

    memcpy(&head, page, sizeof head);
    memcpy(&tail, page + sizeof head, sizeof tail);
    if (stamps->transaction > 0 && tail.transaction == stamps->transaction) {
        load(stamps, &head, tail);
    }
    return STORAGE_OK;
}

enum storage_status page_stamps_open(MDB_env *environment, const char *directory, struct page_stamps **stamps,
                                     struct storage_error *error)
{
    struct page_stamps *opened = allocate(sizeof *opened);
    const struct lmdb_files lmdb = lmdb_insides_get_files(environment);
    unsigned flags = 0;

    (void)mdb_env_get_flags(environment, &flags);
    *opened = (struct page_stamps){
        .lmdb = lmdb,
        .file = {.file = lmdb.mapping, .page_bytes = lmdb.page_bytes},
        .files = {-1, -1},
        .is_live = (flags & MDB_NOSYNC) == 0,
    };
    /* Otherwise a checkpoint that is repeated after a crash would repeat its stamps. */
    if (getrandom(&opened->last_stamp, sizeof opened->last_stamp, 0) != (ssize_t)sizeof opened->last_stamp) {
        abort(); /* a system without random numbers */
    }
    pthread_mutex_lock(&all_stamps_lock);
    opened->next = all_stamps;
    all_stamps = opened;
    pthread_mutex_unlock(&all_stamps_lock);

    enum storage_status status = open_files(opened, directory, error);

    status = status != STORAGE_OK ? status : open_table(opened, environment, directory, error);
    if (status != STORAGE_OK) {
        page_stamps_close(opened);
        return status;
    }
    *stamps = opened;
    return STORAGE_OK;
}

void page_stamps_close(struct page_stamps *stamps)
{
    struct page_stamps **link = &all_stamps;

    if (stamps == NULL) {
        return;
    }
    pthread_mutex_lock(&all_stamps_lock);
    while (*link != stamps) {
        link = &(*link)->next;
    }
    *link = stamps->next;
    pthread_mutex_unlock(&all_stamps_lock);
    if (stamps->table != NULL) {
        (void)munmap(get_bytes(stamps, 0), count_bytes(stamps->file.pages_count));
    }
    storage_close_file(stamps->files[0]);
    storage_close_file(stamps->files[1]);
    free(stamps->blocks);
    free(stamps);
}
