/* space_reserve.c: see space_reserve.h. */
#include "space_reserve.h"

#include "free_pages.h"
#include "lmdb_insides.h"
#include "page_stamps.h"
#include "storage_file.h"
#include "storage_lmdb_error.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

enum {
    STEP_BYTES_MIN = 1 << 20, /* the file grows by at least this, so that it grows seldom */
    LAST_SHARE = 4,           /* a quarter: see space_need.spares_last_quarter */
    RELIEF_SHARE = 4,         /* space that was low stays so until there is a quarter more than the reserve */
    FREE_LIST_PAGES_PER_PAGE = 256, /* a page number has 8 bytes, and the list is written up to twice */
    FREE_LIST_PAGES_MIN = 16,
    AHEAD_BYTES = 512 * 1024,       /* of zeros; written again when half of them are used */
    AHEAD_NEED_BYTES = AHEAD_BYTES, /* a transaction that may write more does not need them */
    BLOCK_BYTES = 4096,
    SMALL_RESERVE_BYTES = 8 << 20,
    SMALL_FILE_BYTES = SMALL_RESERVE_BYTES / 2,
    SMALL_DISK_RESERVES = 8, /* log and map take three; others may be writing fast meanwhile */
};

/* The file as LMDB knows it, and what the transaction needs. */
struct account {
    uint64_t page_bytes;
    uint64_t end_bytes;   /* LMDB has written nothing beyond */
    uint64_t limit_bytes; /* LMDB's map size: it writes nothing beyond */
    uint64_t pages_bytes; /* for the pages of the transaction */
    uint64_t list_bytes;  /* for the list of free pages, side by side */
    uint64_t run;
};

static int file_of(const struct space_reserve *reserve)
{
    int file = -1;
    int result = mdb_env_get_fd(reserve->environment, &file);
    assert(result == 0 && file >= 0);
    return file;
}

static struct account make_account(const struct space_reserve *reserve, const struct space_need *need)
{
    MDB_envinfo information;
    MDB_stat statistics;
    int result = mdb_env_info(reserve->environment, &information);
    assert(result == 0);
    result = mdb_env_stat(reserve->environment, &statistics);
    assert(result == 0);
    uint64_t pages = (uint64_t)information.me_last_pgno + 1;
    return (struct account){
        .page_bytes = statistics.ms_psize,
        .end_bytes = pages * statistics.ms_psize,
        .limit_bytes = information.me_mapsize,
        .pages_bytes = need->pages * statistics.ms_psize,
        .list_bytes =
            ((pages + need->pages) / FREE_LIST_PAGES_PER_PAGE + FREE_LIST_PAGES_MIN) * statistics.ms_psize,
        .run = need->run_pages == 0 ? 1 : need->run_pages,
    };
}

static uint64_t disk_free_bytes(int file)
{
    struct statvfs information;
    if (fstatvfs(file, &information) != 0) {
        return 0;
    }
    return (uint64_t)information.f_bavail * information.f_frsize;
}

/* ---- extending ---- */

static bool means_full(int error_number)
{
    return error_number == ENOSPC || error_number == EDQUOT || error_number == EFBIG;
}

/* False: the file could not be extended. If the disk was merely full, *status is unchanged. */
static bool try_extend(struct space_reserve *reserve, uint64_t to, enum storage_status *status,
                       struct storage_error *error)
{
    int file = file_of(reserve);
    if (to <= reserve->allocated_bytes) {
        return true;
    }
    /* fallocate() would take what there is from others, and then fail. */
    if (to - reserve->allocated_bytes > disk_free_bytes(file)) {
        return false;
    }
    page_stamps_allocate(reserve->environment, to);
    int result = storage_allocate_blocks(file, 0, reserve->allocated_bytes, to);
    if (result == EOPNOTSUPP) {
        reserve->unsupported = true;
    } else if (result != 0 && !means_full(result)) {
        errno = result;
        *status = storage_fail_errno(error, reserve->directory, "extend data.mdb");
    } else if (result == 0) {
        reserve->allocated_bytes = to;
    }
    return result == 0;
}

static uint64_t room_at_end(const struct space_reserve *reserve, const struct account *account)
{
    if (reserve->unsupported) {
        return disk_free_bytes(file_of(reserve));
    }
    return reserve->allocated_bytes > account->end_bytes ? reserve->allocated_bytes - account->end_bytes : 0;
}

/* Where the file ends with so much room behind LMDB's end. */
static uint64_t end_for(const struct account *account, uint64_t room_bytes)
{
    uint64_t end = account->end_bytes + room_bytes;
    return end < account->limit_bytes ? end : account->limit_bytes;
}

/* How much room the transaction needs behind LMDB's end, if so many bytes are free inside the file, and
 * `beyond_bytes` are to be left. The list of free pages comes last, and may find no free pages that lie side
 * by side. */
static uint64_t needed_at_end(const struct account *account, uint64_t free_bytes, uint64_t beyond_bytes)
{
    uint64_t rest = account->pages_bytes + beyond_bytes;
    return account->list_bytes + (rest > free_bytes ? rest - free_bytes : 0);
}

/* The room that a trial leaves, for one small transaction. */
static uint64_t last_bytes(const struct account *account)
{
    return account->list_bytes + SPACE_SMALL_PAGES * account->page_bytes;
}

static void note_room(struct space_reserve *reserve, const struct account *account, uint64_t free_bytes)
{
    const uint64_t room = room_at_end(reserve, account);
    /* Without fallocate() the room is that of the disk. It counts here only if the space is low. */
    const uint64_t end =
        account->end_bytes + (reserve->unsupported && !atomic_load(&reserve->low) ? 0 : room);
    atomic_store(&reserve->room_bytes, room + free_bytes);
    atomic_store(&reserve->capacity_bytes, end > last_bytes(account) ? end - last_bytes(account) : 0);
}

/* ---- writing ahead ---- */

/* Writes zeros behind LMDB's end, where no pages are yet. Errors are ignored: if the disk fails, the
 * transaction will fail too. */
static void write_ahead(struct space_reserve *reserve, const struct account *account)
{
    static char zeros[BLOCK_BYTES]; /* not const, because of struct iovec */
    const struct iovec piece = {zeros, sizeof zeros};
    uint64_t end = account->end_bytes;
    uint64_t from = reserve->written_bytes > end ? reserve->written_bytes : end;
    uint64_t to = end + AHEAD_BYTES < reserve->allocated_bytes ? end + AHEAD_BYTES : reserve->allocated_bytes;
    if (account->pages_bytes > AHEAD_NEED_BYTES || from >= end + AHEAD_BYTES / 2) {
        return;
    }
    int file = file_of(reserve);
    for (; from + BLOCK_BYTES <= to; from += BLOCK_BYTES) {
        if (pwritev(file, &piece, 1, (off_t)from) != BLOCK_BYTES) {
            return;
        }
        reserve->written_bytes = from + BLOCK_BYTES;
    }
}

/* ---- the interface ---- */

enum storage_status space_reserve_open(struct space_reserve *reserve, MDB_env *environment,
                                       const char *directory, uint64_t reserve_bytes, bool starts_small,
                                       struct storage_error *error)
{
    *reserve = (struct space_reserve){
        .environment = environment,
        .directory = directory,
        .reserve_bytes = reserve_bytes,
        .full_bytes = reserve_bytes,
    };
    const struct space_need nothing = {0};
    struct account account = make_account(reserve, &nothing);
    int file = file_of(reserve);
    struct stat information;
    if (fstat(file, &information) != 0) {
        return storage_fail_errno(error, directory, "examine data.mdb");
    }
    /* The size of the file includes what was allocated before it was closed. */
    uint64_t size = (uint64_t)information.st_size;
    if (starts_small && size < reserve_bytes && SMALL_RESERVE_BYTES < reserve_bytes) {
        atomic_store(&reserve->reserve_bytes, SMALL_RESERVE_BYTES);
    }
    uint64_t wanted = size > account.end_bytes ? size : account.end_bytes;
    page_stamps_allocate(environment, wanted);
    int result = storage_allocate_blocks(file, 0, 0, wanted);
    if (means_full(result)) {
        wanted = account.end_bytes;
        result = storage_allocate_blocks(file, 0, 0, wanted);
    }
    if (means_full(result)) {
        return storage_fail(
            error, STORAGE_FULL,
            "%s: data.mdb has holes and the disk has no room to fill them (%s). Make room on it", directory,
            strerror(result));
    }
    reserve->unsupported = result == EOPNOTSUPP;
    if (result != 0 && !reserve->unsupported) {
        errno = result;
        return storage_fail_errno(error, directory, "allocate data.mdb");
    }
    reserve->allocated_bytes = wanted;
    note_room(reserve, &account, 0);
    return STORAGE_OK;
}

/* The reserve that is to be whole. */
static uint64_t choose_reserve(struct space_reserve *reserve, const struct account *account)
{
    if (!space_reserve_is_small(reserve)) {
        return reserve->reserve_bytes;
    }
    if (account->end_bytes + account->pages_bytes > SMALL_FILE_BYTES ||
        disk_free_bytes(file_of(reserve)) < SMALL_DISK_RESERVES * reserve->full_bytes) {
        space_reserve_outgrow(reserve);
    }
    return atomic_load(&reserve->is_outgrown) ? reserve->full_bytes : reserve->reserve_bytes;
}

/* Extends the file by a large step; or else for the whole reserve; or else for the transaction. */
static enum storage_status extend(struct space_reserve *reserve, const struct account *account,
                                  uint64_t free_bytes, uint64_t whole, uint64_t least, bool *is_whole,
                                  struct storage_error *error)
{
    uint64_t half = space_reserve_is_small(reserve) ? 0 : reserve->reserve_bytes / 2;
    uint64_t step = half > STEP_BYTES_MIN ? half : STEP_BYTES_MIN;
    const uint64_t ends[] = {
        end_for(account, needed_at_end(account, free_bytes, whole) + step),
        end_for(account, needed_at_end(account, free_bytes, whole)),
        end_for(account, needed_at_end(account, free_bytes, least)),
    };
    enum storage_status status = STORAGE_OK;
    bool extended = false;
    for (size_t i = 0; i < sizeof ends / sizeof ends[0] && !extended && status == STORAGE_OK; i++) {
        extended = try_extend(reserve, ends[i], &status, error);
        *is_whole = extended && i < 2;
    }
    return status;
}

enum storage_status space_reserve_ensure(struct space_reserve *reserve, const struct space_need *need,
                                         struct storage_error *error)
{
    const struct account account = make_account(reserve, need);
    bool was_low = atomic_load(&reserve->low);
    const uint64_t wanted = choose_reserve(reserve, &account);
    uint64_t whole = wanted + (was_low ? wanted / RELIEF_SHARE : 0);
    uint64_t least = need->spares_last_quarter ? reserve->reserve_bytes / LAST_SHARE : 0;
    struct free_pages free = {0};
    uint64_t room = room_at_end(reserve, &account);
    const uint64_t ample = whole + need->optional_pages * account.page_bytes;
    bool is_whole = room >= needed_at_end(&account, 0, ample);
    if (!is_whole) {
        int result = free_pages_count(reserve->environment, account.run, &free);
        if (result != 0) {
            return storage_fail_lmdb(error, result, reserve->directory, "counting free pages");
        }
        free.usable *= account.page_bytes;
        free.later *= account.page_bytes;
        is_whole = room >= needed_at_end(&account, free.usable, whole);
    }
    enum storage_status status = STORAGE_OK;

    if (!is_whole && !reserve->unsupported) {
        status = extend(reserve, &account, free.usable, whole, least, &is_whole, error);
    }
    if (is_whole && !reserve->unsupported) {
        (void)try_extend(reserve, end_for(&account, needed_at_end(&account, free.usable, ample)), &status,
                         error);
    }
    if (status != STORAGE_OK) {
        return status;
    }
    if (is_whole) {
        atomic_store(&reserve->reserve_bytes, wanted);
    }
    room = room_at_end(reserve, &account);
    reserve->has_ample_room =
        end_for(&account, room) - account.end_bytes >= needed_at_end(&account, free.usable, ample);
    /* Free pages that cannot be used yet are room too: later transactions can have them. */
    atomic_store(&reserve->low, !is_whole && room < needed_at_end(&account, free.later, whole));
    note_room(reserve, &account, free.later);
    uint64_t needed = needed_at_end(&account, free.usable, least);
    bool at_limit =
        reserve->allocated_bytes >= account.limit_bytes; /* then LMDB itself says when it is full */
    if (is_whole || at_limit || room >= needed) {
        write_ahead(reserve, &account);
        return STORAGE_OK;
    }
    return storage_fail(error, STORAGE_FULL,
                        "%s: no room left on the disk: %llu bytes may be needed beside free pages, %llu are "
                        "there. Nothing was changed. Make room on the disk, or remove keys",
                        reserve->directory, (unsigned long long)needed, (unsigned long long)room);
}

/* Room for one small transaction is left: only that lets others use the pages which this one frees.
 * It begins even without room for the likely pages: changes that lie side by side take far fewer. */
enum storage_status space_reserve_begin_trial(struct space_reserve *reserve, const struct space_need *need,
                                              struct storage_error *error)
{
    assert(need->unlikely_pages < need->pages);
    const struct space_need likely = {.pages = need->pages - need->unlikely_pages,
                                      .run_pages = need->run_pages};
    const enum storage_status status = space_reserve_ensure(reserve, &likely, error);
    if (status != STORAGE_OK && status != STORAGE_FULL) {
        return status;
    }
    const struct account account = make_account(reserve, need);
    const uint64_t room = room_at_end(reserve, &account);
    const uint64_t left = last_bytes(&account);

    reserve->has_ample_room = false;
    reserve->is_on_trial = true;
    lmdb_insides_limit_file(reserve->environment, end_for(&account, room > left ? room - left : 0));
    return STORAGE_OK;
}

bool space_reserve_end_trial(struct space_reserve *reserve)
{
    const bool was_begun = reserve->is_on_trial;
    reserve->is_on_trial = false;
    if (was_begun) {
        lmdb_insides_limit_file(reserve->environment, 0);
    }
    return was_begun;
}

enum storage_status space_reserve_give_back(struct space_reserve *reserve, const struct space_need *need,
                                            struct storage_error *error)
{
    const struct account account = make_account(reserve, need);
    const uint64_t whole = reserve->reserve_bytes + reserve->reserve_bytes / RELIEF_SHARE;
    const uint64_t end = end_for(&account, needed_at_end(&account, 0, whole));
    if (reserve->allocated_bytes <= end + STEP_BYTES_MIN) {
        return STORAGE_OK;
    }
    if (ftruncate(file_of(reserve), (off_t)end) != 0) {
        return storage_fail_errno(error, reserve->directory, "shorten data.mdb");
    }
    reserve->allocated_bytes = end;
    reserve->written_bytes = reserve->written_bytes < end ? reserve->written_bytes : end;
    note_room(reserve, &account, 0);
    return STORAGE_OK;
}

void space_reserve_get(const struct space_reserve *reserve, struct storage_space *space)
{
    const uint64_t capacity = atomic_load(&reserve->capacity_bytes); /* first, so that no room counts twice */
    *space = (struct storage_space){
        .low = atomic_load(&reserve->low),
        .is_small = space_reserve_is_small(reserve),
        .reserve_bytes = atomic_load(&reserve->reserve_bytes),
        .room_bytes = atomic_load(&reserve->room_bytes),
        .full_reserve_bytes = reserve->full_bytes,
        .capacity_bytes = capacity,
        .disk_free_bytes = disk_free_bytes(file_of(reserve)),
    };
}
