/* Unit tests of space_reserve.c and free_pages.c, and of what log and map do with them (pitfalls 17, 18,
 * 19).
 *
 * fallocate() and fstatvfs() below are those of a small disk that the test fills and empties. pwrite() and
 * writev() see that nothing is ever written to data.mdb where it has no blocks: there a full disk would be
 * a failed commit.
 */
#include "free_pages.h"
#include "log_store_internal.h"
#include "map_internal.h"
#include "storage_file.h"
#include "storage_trees.h"
#include "unit_test.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

enum { FILES_MAX = 8, MIB = 1024 * 1024, PAGE = 4096 };

/* The one place where state is shared with what the library calls: it has no other way in. */
static struct {
    uint64_t free_bytes;
    int error; /* of fallocate(); 0: none */
    uint64_t calls;
    uint64_t writes_checked, written_bytes;
    bool written_beyond;
    uint64_t ahead_from,
        ahead_to; /* where zeros were written by the last of these calls; how many were there */
    uint64_t ahead_writes;
    bool ahead_fails;
    struct disk_file {
        ino_t inode;
        uint64_t allocated_bytes;
    } files[FILES_MAX];
} disk;

static void disk_reset(uint64_t free_bytes)
{
    memset(&disk, 0, sizeof disk);
    disk.free_bytes = free_bytes;
}

static struct disk_file *disk_find(int descriptor, bool add)
{
    struct stat information;
    if (fstat(descriptor, &information) != 0) {
        return NULL;
    }
    for (size_t i = 0; i < FILES_MAX; i++) {
        if (disk.files[i].inode == information.st_ino || (add && disk.files[i].inode == 0)) {
            disk.files[i].inode = information.st_ino;
            return &disk.files[i];
        }
    }
    return NULL;
}

int fallocate(int descriptor, int mode, off_t from, off_t size)
{
    if (mode == FALLOC_FL_KEEP_SIZE) { /* a file of the journal */
        return 0;
    }
    struct disk_file *file = disk_find(descriptor, true);
    uint64_t to = (uint64_t)(from + size);
    assert_int_equal(mode, 0);
    assert_non_null(file);
    disk.calls++;
    uint64_t more = to > file->allocated_bytes ? to - file->allocated_bytes : 0;
    if (disk.error != 0 || more > disk.free_bytes) {
        errno = disk.error != 0 ? disk.error : ENOSPC;
        return -1;
    }
    assert_true((uint64_t)from <= file->allocated_bytes); /* no holes */
    struct stat information;
    if (fstat(descriptor, &information) == 0 && (uint64_t)information.st_size < to) {
        assert_int_equal(ftruncate(descriptor, (off_t)to), 0);
    }
    disk.free_bytes -= more;
    file->allocated_bytes += more;
    return 0;
}

int fstatvfs(int descriptor, struct statvfs *information)
{
    (void)descriptor;
    *information = (struct statvfs){.f_frsize = 1, .f_bavail = disk.free_bytes};
    return 0;
}

/* A file is looked at once it was extended: what creates it comes before. */
static void check_write(int descriptor, size_t size, off_t offset)
{
    const struct disk_file *file = disk_find(descriptor, false);
    if (file != NULL) {
        disk.writes_checked++;
        disk.written_bytes += size;
        disk.written_beyond = disk.written_beyond || (uint64_t)offset + size > file->allocated_bytes;
    }
}

ssize_t pwrite(int descriptor, const void *bytes, size_t size, off_t offset)
{
    check_write(descriptor, size, offset);
    return syscall(SYS_pwrite64, descriptor, bytes, size, offset);
}

ssize_t writev(int descriptor, const struct iovec *pieces, int count)
{
    size_t size = 0;
    for (int i = 0; i < count; i++) {
        size += pieces[i].iov_len;
    }
    check_write(descriptor, size, lseek(descriptor, 0, SEEK_CUR));
    return syscall(SYS_writev, descriptor, pieces, (long)count);
}

/* That is how zeros are written ahead (space_reserve.h). */
ssize_t pwritev(int descriptor, const struct iovec *pieces, int count, off_t offset)
{
    assert_int_equal(count, 1);
    check_write(descriptor, pieces[0].iov_len, offset);
    disk.written_bytes -= pieces[0].iov_len; /* these are no pages */
    disk.ahead_writes++;
    disk.ahead_from = (uint64_t)offset;
    disk.ahead_to = (uint64_t)offset + pieces[0].iov_len;
    if (disk.ahead_fails) {
        errno = ENOSPC;
        return -1;
    }
    return syscall(SYS_pwrite64, descriptor, pieces[0].iov_base, pieces[0].iov_len, offset);
}

static uint8_t bytes[300 * 1024];

static struct log_store *open_log(const char *directory, uint64_t reserve_bytes)
{
    struct log_store *store = NULL;
    struct storage_error error = {{0}};
    const struct log_store_options options = {
        .directory = directory, .map_bytes = 256 * MIB, .reserve_bytes = reserve_bytes};
    assert_ok(log_store_open(&options, &store, &error), error);
    return store;
}

static struct map *open_map(const char *directory, uint64_t reserve_bytes)
{
    struct map *map = NULL;
    struct storage_error error = {{0}};
    const struct map_options options = {.directory = directory,
                                        .map_bytes = 256 * MIB,
                                        .hash_seed = 42,
                                        .buffer_bytes_max = 1024 * 1024,
                                        .reserve_bytes = reserve_bytes};
    assert_ok(map_open(&options, &map, &error), error);
    return map;
}

static bool log_is_low(const struct log_store *store)
{
    struct storage_space space;
    log_store_get_space(store, &space);
    return space.low;
}

static bool map_is_low(const struct map *map)
{
    struct storage_space space;
    map_get_space(map, &space);
    return space.low;
}

static uint64_t end_of_log(const struct log_store *store)
{
    MDB_envinfo information;
    assert_int_equal(mdb_env_info(store->environment, &information), 0);
    return ((uint64_t)information.me_last_pgno + 1) * PAGE;
}

/* ---- writing ahead ---- */

static void count_entry(void *context, const struct log_entry *entry)
{
    uint64_t *count = context;
    assert_int_equal(entry->size, 3000);
    ++*count;
}

TEST_IN_DIRECTORY(zeros_are_written_behind_the_end_before_small_entries_come_there)
{
    disk_reset(64 * MIB);
    struct log_store *store = open_log(*state, 2 * MIB);
    struct storage_error error = {{0}};
    uint64_t begun = 0, last = 0;
    while (end_of_log(store) < 4 * MIB) {
        uint64_t end = end_of_log(store), writes = disk.ahead_writes;
        assert_ok(testing_append(store, ++last, 1, bytes, 3000, &error), error);
        begun += disk.ahead_writes > writes ? 1 : 0;
        assert_true(disk.ahead_to > end_of_log(store)); /* what it wrote lies where zeros were */
        if (disk.ahead_writes > writes) {
            assert_true(disk.ahead_to > end + 256 * 1024 && disk.ahead_to <= end + 512 * 1024);
        }
    }
    assert_in_range(begun, 4 * MIB / (512 * 1024), 4 * MIB / (200 * 1024)); /* once for many entries */
    assert_false(disk.written_beyond);
    log_store_close(store);
    store = open_log(*state, 2 * MIB); /* nothing that is there is written over */
    assert_ok(testing_append(store, last + 1, 1, bytes, 3000, &error), error);
    uint64_t read = 0; /* each has a checksum */
    assert_ok(log_store_read(store, 1, last + 1, SIZE_MAX, count_entry, &read, &error), error);
    assert_int_equal(read, last + 1);
    log_store_close(store);
}

TEST_IN_DIRECTORY(large_entries_have_no_zeros_written_ahead)
{
    disk_reset(64 * MIB);
    struct log_store *store = open_log(*state, 2 * MIB);
    struct storage_error error = {{0}};
    assert_ok(testing_append(store, 1, 1, bytes, 100, &error), error);
    uint64_t writes = disk.ahead_writes;
    struct log_entry entries[8];
    for (uint64_t i = 0; i < 8; i++) {
        entries[i] =
            (struct log_entry){.id = {1, 2 + i}, .type = 2, .bytes = bytes, .size = (uint32_t)sizeof bytes};
    }
    const struct log_write write = {.entries = entries, .entries_count = 8};
    assert_ok(log_store_write(store, &write, &error), error);
    assert_int_equal(disk.ahead_writes, writes);
    log_store_close(store);
}

TEST_IN_DIRECTORY(what_cannot_be_written_ahead_is_not_missed)
{
    disk_reset(64 * MIB);
    disk.ahead_fails = true;
    struct log_store *store = open_log(*state, 2 * MIB);
    struct storage_error error = {{0}};
    for (uint64_t index = 1; index <= 300; index++) {
        assert_ok(testing_append(store, index, 1, bytes, 3000, &error), error);
    }
    assert_in_range(disk.ahead_writes, 1, 310); /* one try for each */
    log_store_close(store);
}

/* ---- the log ---- */

TEST_IN_DIRECTORY(pitfall_19_a_log_on_a_full_disk_says_so_and_goes_on_when_there_is_room)
{
    disk_reset(4 * MIB);
    struct log_store *store = open_log(*state, 2 * MIB);
    struct storage_error error = {{0}};
    assert_false(log_is_low(store));
    uint64_t last = 0;
    bool was_low = false;
    enum storage_status status = STORAGE_OK;
    while (status == STORAGE_OK) {
        status = testing_append(store, last + 1, 1, bytes, 20000, &error);
        last += status == STORAGE_OK ? 1 : 0;
        was_low = was_low || (log_is_low(store) && status == STORAGE_OK);
        assert_true(last < 1000);
    }
    assert_int_equal(status, STORAGE_FULL);
    assert_true(was_low); /* before it was full */
    assert_non_null(strstr(error.text, "no room left on the disk"));
    assert_int_equal(testing_log_state(store).last.index, last);
    /* A vote still goes, and so does compaction, which makes room for entries. */
    const struct log_hard_state hard_state = {.term = 4, .vote = 1};
    const struct log_write vote = {.hard_state = &hard_state};
    assert_ok(log_store_write(store, &vote, &error), error);
    assert_int_equal(testing_append(store, last + 1, 4, bytes, 20000, &error), STORAGE_FULL);
    const struct log_write compaction = {.compact_to = last - 2, .compact_entries_max = 1000};
    assert_ok(log_store_write(store, &compaction, &error), error);
    assert_ok(testing_append(store, last + 1, 4, bytes, 20000, &error), error);
    assert_true(log_is_low(store) || disk.free_bytes == 0);
    /* Room on the disk: nothing is low any more. */
    disk.free_bytes = 64 * MIB;
    assert_ok(testing_append(store, last + 2, 4, bytes, 20000, &error), error);
    assert_false(log_is_low(store));
    log_store_close(store);
    store = open_log(*state, 2 * MIB);
    assert_int_equal(testing_log_state(store).last.index, last + 2);
    assert_int_equal(testing_log_state(store).hard_state.term, 4);
    log_store_close(store);
    assert_false(disk.written_beyond);
    assert_true(disk.writes_checked > 100);
}

TEST_IN_DIRECTORY(a_log_without_room_opens_and_says_that_it_is_low)
{
    disk_reset(4 * MIB);
    struct log_store *store = open_log(*state, 2 * MIB);
    struct storage_error error = {{0}};
    uint64_t last = 0;
    while (testing_append(store, last + 1, 1, bytes, 20000, &error) == STORAGE_OK) {
        last++;
    }
    log_store_close(store);
    store = open_log(*state, 2 * MIB);
    assert_int_equal(testing_log_state(store).last.index, last);
    assert_true(log_is_low(store));
    assert_int_equal(testing_append(store, last + 1, 1, bytes, 20000, &error), STORAGE_FULL);
    log_store_close(store);
}

struct log_history {
    struct log_store *store;
    uint64_t random;
    uint64_t acknowledged; /* last index */
    uint64_t full_count, ok_count;
};

static void write_log_at_random(struct log_history *history)
{
    struct log_entry entries[8];
    struct log_store_state state = testing_log_state(history->store);
    uint64_t first = state.last.index + 1;
    if (testing_random_below(&history->random, 10) == 0 && state.last.index > state.base.index + 5) {
        first -= 1 + testing_random_below(&history->random, 4); /* overwrites some */
    }
    size_t count = 1 + testing_random_below(&history->random, 8);
    for (size_t i = 0; i < count; i++) {
        uint64_t limit = testing_random_below(&history->random, 4) == 0 ? sizeof bytes : 3000;
        entries[i] = (struct log_entry){
            .id = {.term = state.hard_state.term + 1, .index = first + i},
            .type = 2,
            .bytes = bytes,
            .size = (uint32_t)testing_random_below(&history->random, limit),
        };
    }
    const struct log_hard_state hard_state = {.term = state.hard_state.term + 1, .vote = 1};
    struct log_write write = {.hard_state = &hard_state, .entries = entries, .entries_count = count};
    if (testing_random_below(&history->random, 3) == 0 && state.last.index > state.base.index + 60) {
        write.compact_to = first - 50;
        write.compact_entries_max = (uint32_t)testing_random_below(&history->random, 100);
    }
    struct storage_error error = {{0}};
    enum storage_status status = log_store_write(history->store, &write, &error);
    if (status == STORAGE_FULL) {
        history->full_count++;
        assert_int_equal(testing_log_state(history->store).last.index, state.last.index);
        return;
    }
    assert_ok(status, error);
    history->ok_count++;
    assert_int_equal(testing_log_state(history->store).last.index, first + count - 1);
}

TEST_IN_DIRECTORY(pitfall_18_no_log_write_goes_where_the_file_has_no_blocks)
{
    for (uint64_t seed = 0; seed < 6; seed++) {
        char name[16];
        snprintf(name, sizeof name, "%d", (int)seed);
        char *path = temp_directory_join(*state, name);
        assert_int_equal(mkdir(path, 0700), 0);
        struct log_history history = {.random = seed};
        disk_reset(3 * MIB);
        history.store = open_log(path, (seed % 3) * MIB);
        for (int i = 0; i < 1500; i++) {
            write_log_at_random(&history);
            if (i % 400 == 399) {
                disk.free_bytes += testing_random_below(&history.random, MIB);
                log_store_close(history.store);
                history.store = open_log(path, (seed % 3) * MIB);
            }
        }
        log_store_close(history.store);
        free(path);
        assert_false(disk.written_beyond);
        assert_true(history.full_count > 100 && history.ok_count > 100);
    }
}

/* ---- the map ---- */

static enum storage_status write_checkpoint(struct map *map, struct map_checkpoint *checkpoint)
{
    struct storage_error error = {{0}};
    enum storage_status status = map_checkpoint_write(checkpoint, &error);
    if (status == STORAGE_OK) {
        map_checkpoint_finish(map, checkpoint);
    } else {
        assert_int_equal(status, STORAGE_FULL);
        map_checkpoint_try_again(map, checkpoint);
    }
    return status;
}

static void put_number(struct map *map, uint64_t number, size_t size)
{
    char key[32];
    snprintf(key, sizeof key, "key:%d", (int)number);
    testing_put(map, key, strlen(key), bytes, size, 0);
}

static void reserve_room(struct map *map)
{
    struct storage_error error = {{0}};
    struct map_room room;
    map_get_room_wanted(map, &room);
    enum storage_status status = map_reserve_room(map, &room, &error);
    assert_true(status == STORAGE_OK || (status == STORAGE_FULL && map_is_low(map)));
}

TEST_IN_DIRECTORY(pitfall_19_deletions_make_room_in_a_map_whose_disk_stays_full)
{
    const size_t sizes[] = {100, 3000, 50000};
    for (size_t s = 0; s < sizeof sizes / sizeof sizes[0]; s++) {
        char name[16];
        snprintf(name, sizeof name, "%d", (int)s);
        char *path = temp_directory_join(*state, name);
        disk_reset(12 * MIB);
        struct map *map = open_map(path, 3 * MIB);
        uint64_t keys = 0;
        /* As a leader does: until it is told that the reserve is not whole. */
        while (!map_is_low(map)) {
            for (size_t i = 0; i < 100000 / sizes[s] + 1; i++) {
                put_number(map, keys++, sizes[s]);
            }
            reserve_room(map);
            if (keys % 3 == 0 && !map_is_low(map)) {
                assert_int_equal(write_checkpoint(map, map_freeze(map)), STORAGE_OK);
            }
            assert_true(keys < 1000000);
        }
        /* What was taken fits, and so do deletions, which make room. */
        int tries = 0;
        for (uint64_t i = 0; map_is_low(map); i++) {
            struct map_checkpoint *checkpoint = map_freeze(map);
            while (write_checkpoint(map, checkpoint) != STORAGE_OK) {
                assert_true(++tries < 50);
            }
            for (uint64_t j = keys / 50 + 1; j > 0 && keys > 0; j--) {
                char key[32];
                snprintf(key, sizeof key, "key:%d", (int)--keys);
                assert_true(testing_delete(map, key));
            }
            reserve_room(map);
            assert_true(i < 1000000);
        }
        assert_true(keys > 10); /* some of the data was enough */
        testing_assert_counts(map);
        map_close(map);
        map = open_map(path, 3 * MIB);
        testing_assert_counts(map);
        map_close(map);
        free(path);
        assert_false(disk.written_beyond);
    }
}

/* Their rows in the index must not be left for later, which takes room. */
TEST_IN_DIRECTORY(scattered_keys_with_expiries_can_be_deleted_from_a_full_disk)
{
    enum { KEYS = 30000, STEP = 7919 };
    char key[512];

    disk_reset(128 * MIB);
    struct map *map = open_map(*state, MIB);

    testing_begin(map);
    map_set_rules_version(map, OUTDATED_RULES_VERSION);
    map_end_entry(map, 1);
    for (int i = 0; i < KEYS; i++) {
        (void)snprintf(key, sizeof key, "%0400d", i);
        testing_put_text(map, key, "", 1 + (uint64_t)i);
        assert_true(i % 300 != 299 || write_checkpoint(map, map_freeze(map)) == STORAGE_OK);
    }
    for (int i = 0; i < KEYS / 6; i++) {
        (void)snprintf(key, sizeof key, "%0400d", i * STEP % KEYS);
        assert_true(testing_delete(map, key));
        assert_true(i % 10 != 9 || write_checkpoint(map, map_freeze(map)) == STORAGE_OK);
        if (i == KEYS / 60) {
            assert_true(map->store->reading.outdated[0].records_count > KEYS / 100);
            disk.free_bytes = 0;
        }
    }
    testing_assert_counts(map);
    map_close(map);
    assert_false(disk.written_beyond);
}

static void change_map_at_random(struct map *map, uint64_t *random)
{
    uint64_t count = 1 + testing_random_below(random, 40);
    for (uint64_t i = 0; i < count; i++) {
        char key[520];
        int key_size = snprintf(key, sizeof key, "key:%d", (int)testing_random_below(random, 400));
        if (testing_random_below(random, 5) == 0) {
            memset(key + key_size, 'x', 300);
            key_size += 300;
        }
        uint64_t kind = testing_random_below(random, 20);
        size_t limit = kind == 0 ? sizeof bytes : kind < 5 ? 5000 : 300;
        uint64_t expiry = testing_random_below(random, 3) == 0 ? 1 + testing_random_below(random, 3) : 0;
        if (kind < 14) {
            testing_put(map, key, (size_t)key_size, bytes, testing_random_below(random, limit), expiry);
        } else {
            testing_begin(map);
            (void)map_delete(map, 0, (const uint8_t *)key, (size_t)key_size);
            map_end_entry(map, 1);
        }
    }
    if (testing_random_below(random, 60) == 0) {
        testing_clear(map);
    }
}

TEST_IN_DIRECTORY(pitfall_18_no_checkpoint_goes_where_the_file_has_no_blocks)
{
    uint64_t full_count = 0;
    for (uint64_t seed = 0; seed < 6; seed++) {
        char name[16];
        snprintf(name, sizeof name, "%d", (int)seed);
        char *path = temp_directory_join(*state, name);
        uint64_t random = seed;
        disk_reset(3 * MIB);
        struct map *map = open_map(path, (seed % 3) * MIB / 2);
        struct map_checkpoint *checkpoint = NULL;
        uint64_t written = 0;
        for (int i = 0; i < 600; i++) {
            change_map_at_random(map, &random);
            checkpoint = checkpoint == NULL ? map_freeze(map) : checkpoint;
            bool done = write_checkpoint(map, checkpoint) == STORAGE_OK;
            checkpoint = done ? NULL : checkpoint;
            written += done ? 1 : 0;
            full_count += done ? 0 : 1;
            disk.free_bytes += done ? 0 : testing_random_below(&random, MIB / 2);
        }
        disk.free_bytes = 64 * MIB;
        assert_true(checkpoint == NULL || write_checkpoint(map, checkpoint) == STORAGE_OK);
        testing_assert_counts(map);
        map_close(map);
        free(path);
        assert_false(disk.written_beyond);
        assert_true(written > 200);
    }
    assert_true(full_count > 50);
}

/* ---- trees ---- */

/* As a node does it. False: there was no room. */
static bool try_checkpoint(struct map *map)
{
    struct storage_error error = {{0}};
    struct map_checkpoint *checkpoint = map_freeze(map);
    const enum storage_status status = map_checkpoint_write(checkpoint, &error);
    if (status == STORAGE_OK) {
        map_checkpoint_finish(map, checkpoint);
    } else {
        assert_true(status == STORAGE_FULL && map_thaw(map, checkpoint));
    }
    return status == STORAGE_OK;
}

TEST_IN_DIRECTORY(a_tree_that_has_no_room_can_be_removed)
{
    disk_reset(3 * MIB);
    struct map *map = open_map(*state, MIB);
    const struct testing_tree tree = testing_put_tree(map, 0, "key", 4000, 1000);
    assert_false(try_checkpoint(map));
    testing_delete_tree(map, &tree);
    assert_true(try_checkpoint(map));
    map_close(map);
    assert_false(disk.written_beyond);
}

TEST_IN_DIRECTORY(room_that_was_reserved_in_vain_is_given_back)
{
    struct storage_error error = {{0}};
    disk_reset(64 * MIB);
    struct map *map = open_map(*state, 2 * MIB);
    struct storage_space space;
    struct map_room room = {.pages = 10000};
    assert_int_equal(map_reserve_room(map, &room, &error), STORAGE_OK);
    room = (struct map_room){.pages = 256, .gives_back = true};
    assert_int_equal(map_reserve_room(map, &room, &error), STORAGE_OK);
    map_get_space(map, &space);
    assert_false(space.low);
    assert_in_range(space.room_bytes, 3 * MIB, 4 * MIB);
    map_close(map);
}

TEST_IN_DIRECTORY(dead_trees_make_room_in_a_map_whose_disk_stays_full)
{
    const uint64_t counts[] = {4, 300};
    for (size_t c = 0; c < sizeof counts / sizeof counts[0]; c++) {
        char key[16];
        snprintf(key, sizeof key, "%d", (int)c);
        char *path = temp_directory_join(*state, key);
        disk_reset(16 * MIB + 16 * MIB / 1024); /* the second is for the stamps */
        struct map *map = open_map(path, 2 * MIB);
        int trees = 0;
        while (!map_is_low(map)) {
            for (uint64_t i = 0; i < 300 / counts[c]; i++) {
                snprintf(key, sizeof key, "%06d", trees++);
                (void)testing_put_tree(map, 0, key, counts[c], 500);
            }
            assert_true(try_checkpoint(map) && trees < 100000);
            reserve_room(map);
        }
        /* Three of each four, all over the table: a leaf that stays half full frees no page. */
        const int to_remove = trees / 4 * 3;
        int removed = 0;
        for (int tries = 0; removed < to_remove || !map_is_clean(map) || map_has_dead_nodes(map); tries++) {
            for (int left = map_is_clean(map) ? 200 : 0; left > 0 && removed < to_remove; left--, removed++) {
                snprintf(key, sizeof key, "%06d", removed + removed / 3);
                assert_true(testing_delete(map, key));
            }
            (void)try_checkpoint(map);
            assert_true(tries < 200);
        }
        reserve_room(map);
        assert_false(map_is_low(map));
        assert_int_equal(map_stored_nodes(map), (uint64_t)(trees - removed) * counts[c]);
        testing_assert_counts(map);
        map_close(map);
        free(path);
        assert_false(disk.written_beyond);
    }
}

static void change_trees_at_random(struct map *map, struct testing_tree trees[20], uint64_t *random)
{
    static const char keys[] = "aaaaaaaaaaaaaaaaaaaa"; /* its ends */
    for (uint64_t i = testing_random_below(random, 60); i > 0; i--) {
        const size_t which = testing_random_below(random, 20);
        const uint64_t kind = testing_random_below(random, 400);
        const size_t size = testing_random_below(random, kind % 50 == 7 ? 60000 : 2100);
        if (trees[which].key == NULL || kind < 10) {
            trees[which] = testing_put_tree(map, which % 2, keys + which, testing_random_below(random, 200),
                                            size % 2100 + 1);
        } else {
            testing_change_tree(map, &trees[which], 1 + testing_random_below(random, 200),
                                kind % 3 == 0 ? 0 : size);
        }
    }
    if (testing_random_below(random, 60) == 0) {
        testing_clear(map);
        for (size_t i = 0; i < 20; i += 2) {
            trees[i].key = NULL;
        }
    }
}

/* Free pages inside the file are used first, so the pages that each checkpoint has written are counted. */
TEST_IN_DIRECTORY(no_checkpoint_of_nodes_writes_more_than_it_has_reserved)
{
    struct testing_tree trees[20] = {{0}};
    uint64_t random = 1;
    disk_reset(256 * MIB);
    struct map *map = open_map(*state, 0);
    for (int i = 0; i < 400; i++) {
        change_trees_at_random(map, trees, &random);
        struct map_checkpoint *checkpoint = map_freeze(map);
        const uint64_t reserved = checkpoint->need.pages - SPACE_SMALL_PAGES / 2;
        disk.written_bytes = 0;
        assert_int_equal(write_checkpoint(map, checkpoint), STORAGE_OK);
        assert_in_range(disk.written_bytes / PAGE, 1, reserved);
    }
    testing_assert_counts(map);
    map_close(map);
    assert_false(disk.written_beyond);
}

/* ---- the most that a checkpoint takes ---- */

struct shape {
    int keys, name_bytes;
    size_t value_bytes;
    int keys_per_expiry; /* 0: they do not expire */
};

static void put_shaped(struct map *map, const struct shape *shape, int number, size_t size, uint64_t later_ms)
{
    char key[512];
    const int key_size = snprintf(key, sizeof key, "%0*d", shape->name_bytes, number);
    const uint64_t expiry_ms =
        shape->keys_per_expiry == 0 ? 0 : 1 + (uint64_t)(number / 2 / shape->keys_per_expiry) * 4 + later_ms;
    testing_put(map, key, (size_t)key_size, bytes, size, expiry_ms);
}

/* Written in their order, the keys fill their pages. Odd numbers are left for new ones. */
static struct map *open_packed_map(const char *directory, const struct shape *shape)
{
    disk_reset(1024 * MIB);
    struct map *map = open_map(directory, 0);
    testing_begin(map);
    map_set_rules_version(map, OUTDATED_RULES_VERSION);
    map_end_entry(map, 1);
    for (int i = 0; i < shape->keys; i++) {
        put_shaped(map, shape, 2 * i, shape->value_bytes, 0);
    }
    testing_checkpoint(map);
    return map;
}

enum change { ADD, ADD_AT_NEW_TIMES, GROW, RENEW, DELETE, CLEAR_AND_ADD, CHANGES };

static void change_shaped(struct map *map, const struct shape *shape, enum change change, int first, int step)
{
    char key[512];
    if (change == CLEAR_AND_ADD) {
        testing_clear(map);
    }
    for (int i = first; i < shape->keys; i += step) {
        if (change == DELETE) {
            (void)snprintf(key, sizeof key, "%0*d", shape->name_bytes, 2 * i);
            (void)testing_delete(map, key);
        } else {
            put_shaped(map, shape, 2 * i + (change == GROW || change == RENEW ? 0 : 1),
                       shape->value_bytes + (change == GROW ? 500 : 0),
                       change == ADD_AT_NEW_TIMES || change == RENEW ? 1 + (uint64_t)first : 0);
        }
    }
}

/* The list of free pages has room of its own. */
static void assert_checkpoint_fits(struct map *map, bool has_ample_room)
{
    map->store->space.reserve_bytes = has_ample_room ? 0 : 2048ULL * MIB;
    struct map_checkpoint *checkpoint = map_freeze(map);
    const struct space_need need = checkpoint->need;
    disk.written_bytes = 0;
    assert_int_equal(write_checkpoint(map, checkpoint), STORAGE_OK);
    assert_in_range(disk.written_bytes / PAGE, 1,
                    need.pages + (has_ample_room ? need.optional_pages : 0) -
                        MAP_MEMBERSHIP_BYTES_MAX / PAGE);
    assert_false(disk.written_beyond);
}

/* Each change meets full pages first. A reader keeps every page that is freed. */
TEST_IN_DIRECTORY(no_checkpoint_of_keys_writes_more_than_it_has_reserved)
{
    static const struct shape shapes[] = {
        {3000, 8, 1250, 0}, {3000, 8, 1250, 1}, {20000, 8, 0, 1},  {20000, 8, 0, 110},
        {2000, 490, 0, 0},  {2000, 490, 0, 3},  {3000, 490, 0, 9}, {3000, 490, 0, 3000},
    };
    for (size_t i = 0; i < sizeof shapes / sizeof shapes[0] * CHANGES; i++) {
        const struct shape *shape = &shapes[i / CHANGES];
        const int step = shape->keys > 3000 ? 55 : shape->keys_per_expiry == 9 ? 9 : 3;
        char *path = temp_directory_join(*state, "map");
        struct storage_error error = {{0}};
        struct map *map = open_packed_map(path, shape);
        MDB_txn *reader = NULL;
        assert_int_equal(mdb_txn_begin(map->store->environment, NULL, MDB_RDONLY, &reader), 0);
        for (int round = 0; round < 3; round++) {
            change_shaped(map, shape, (enum change)(i % CHANGES), round, step);
            assert_checkpoint_fits(map, round != 1);
        }
        change_shaped(map, shape, DELETE, 0, 1);
        assert_checkpoint_fits(map, false);
        mdb_txn_abort(reader);
        map_close(map);
        assert_ok(storage_remove_directory(path, &error), error);
        free(path);
    }
}

/* A leaf that is nearly empty takes a record from its neighbour. */
TEST_IN_DIRECTORY(a_deletion_has_room_for_the_neighbour_of_its_leaf)
{
    const struct shape shape = {16000, 8, 900, 0}; /* four on a leaf */
    struct map *map = open_packed_map(*state, &shape);
    change_shaped(map, &shape, DELETE, 4, 8);
    change_shaped(map, &shape, DELETE, 5, 8);
    assert_checkpoint_fits(map, true);
    change_shaped(map, &shape, DELETE, 6, 8);
    assert_checkpoint_fits(map, true);
    map_close(map);
}

/* The file can have so many pages behind those that were written. */
static void leave_room(struct map *map, uint64_t pages)
{
    MDB_envinfo information;
    assert_int_equal(mdb_env_info(map->store->environment, &information), 0);
    const uint64_t end = (information.me_last_pgno + 1 + pages) * PAGE;
    disk.free_bytes = 0;
    int file = -1;
    assert_int_equal(mdb_env_get_fd(map->store->environment, &file), 0);
    disk_find(file, false)->allocated_bytes = map->store->space.allocated_bytes = end;
}

/* Each key takes a leaf of `data` and one of `scan`, and no neighbour. */
TEST_IN_DIRECTORY(scattered_deletions_do_not_wait_for_room_that_they_do_not_need)
{
    enum { KEYS = 20000, STEP = 20, ROOM = 2 * KEYS / STEP + 700 };
    const struct shape shape = {KEYS, 200, 700, 0};
    struct map *map = open_packed_map(*state, &shape);
    change_shaped(map, &shape, DELETE, 0, STEP);
    leave_room(map, ROOM);
    struct map_checkpoint *checkpoint = map_freeze(map);
    assert_true(checkpoint->need.pages > ROOM);
    assert_int_equal(write_checkpoint(map, checkpoint), STORAGE_OK);
    testing_assert_counts(map);
    map_close(map);
    assert_false(disk.written_beyond);
}

/* Each leaf splits. Pages are written out early, as with little memory. */
TEST_IN_DIRECTORY(a_checkpoint_that_is_tried_with_too_little_room_changes_nothing)
{
    enum { LEAVES = 2000 };
    const struct shape shape = {3 * LEAVES, 8, 900, 0};
    struct map *map = open_packed_map(*state, &shape);
    map->store->dirty.bytes_max = MIB;
    for (int i = 0; i < LEAVES; i++) {
        put_shaped(map, &shape, 6 * i + 1, 1300, 0);
    }
    struct map_checkpoint *checkpoint = map_freeze(map);
    leave_room(map, 2 * LEAVES - 100);
    disk.written_bytes = 0;
    assert_int_equal(write_checkpoint(map, checkpoint), STORAGE_FULL);
    assert_true(disk.written_bytes > MIB);
    disk.free_bytes = 64 * MIB;
    assert_int_equal(write_checkpoint(map, checkpoint), STORAGE_OK);
    testing_assert_counts(map);
    map_close(map);
    assert_false(disk.written_beyond);
}

TEST_IN_DIRECTORY(nodes_that_grow_have_room_to_split_their_leaves)
{
    enum { NODES = 20000 };
    disk_reset(256 * MIB);
    struct map *map = open_map(*state, 0);
    struct testing_tree tree = testing_put_tree(map, 0, "key", NODES, 200);
    testing_checkpoint(map);
    for (uint64_t number = 1; number < NODES; number += 17) {
        testing_change_tree(map, &tree, number, 500);
    }
    assert_checkpoint_fits(map, true);
    map_close(map);
}

TEST_IN_DIRECTORY(renewed_sessions_reserve_little_more_than_their_leaves)
{
    enum { STEP = 50 };
    const struct shape shape = {20000, 16, 1000, 500};
    struct map *map = open_packed_map(*state, &shape);
    struct map_room room;
    change_shaped(map, &shape, RENEW, 0, STEP);
    map_get_room_wanted(map, &room);
    assert_in_range(room.pages * PAGE, 1, 16 * shape.value_bytes * (size_t)shape.keys / STEP);
    assert_checkpoint_fits(map, true);
    map_close(map);
}

/* ---- a reserve that starts small ---- */

static struct map *open_small_map(const char *directory)
{
    struct map *map = NULL;
    struct storage_error error = {{0}};
    const struct map_options options = {.directory = directory,
                                        .map_bytes = 256 * MIB,
                                        .buffer_bytes_max = MIB,
                                        .reserve_bytes = 32 * MIB,
                                        .reserve_starts_small = true};
    assert_ok(map_open(&options, &map, &error), error);
    return map;
}

static uint64_t reserve_of(const struct map *map)
{
    return map->store->space.reserve_bytes;
}

/* Small keys take the most in a deletion. */
TEST_IN_DIRECTORY(the_largest_map_with_a_small_reserve_can_be_deleted_from_a_full_disk)
{
    struct shape shape = {0, 6, 0, 7};
    for (int is_last = 0; is_last < 2; is_last++) {
        char *path = temp_directory_join(*state, is_last ? "last" : "first");
        int keys = 0;
        disk_reset(512 * MIB);
        struct map *map = open_small_map(path);
        while (is_last ? keys < shape.keys : reserve_of(map) == 8 * MIB) {
            shape.keys = is_last ? shape.keys : keys;
            for (int i = 0; i < 500; i++) {
                put_shaped(map, &shape, 2 * keys++, 0, 0);
            }
            testing_checkpoint(map);
        }
        assert_true(keys > 5000);
        assert_int_equal(reserve_of(map), (is_last ? 8 : 32) * MIB);
        disk.free_bytes = 0;
        for (int half = 0; half < 2; half++) {
            change_shaped(map, &shape, DELETE, half, 2);
            testing_checkpoint(map);
        }
        assert_int_equal(map_is_low(map), is_last);
        map_close(map);
        map = open_small_map(path);
        assert_int_equal(reserve_of(map), (is_last ? 8 : 32) * MIB);
        map_close(map);
        free(path);
        assert_false(disk.written_beyond);
    }
}

TEST_IN_DIRECTORY(a_journal_takes_no_more_than_a_small_reserve_has_room_for)
{
    struct log_store *store = NULL;
    struct storage_error error = {{0}};
    const struct log_store_options options = {.directory = *state,
                                              .map_bytes = 256 * MIB,
                                              .reserve_bytes = 32 * MIB,
                                              .reserve_starts_small = true,
                                              .journal_bytes = 8 * MIB};
    uint64_t last = 0;
    disk_reset(512 * MIB);
    assert_ok(log_store_open(&options, &store, &error), error);
    assert_ok(testing_append(store, ++last, 1, bytes, 100, &error), error);
    assert_true(disk.free_bytes > (512 - 12) * MIB);
    disk.free_bytes = 0;
    for (enum storage_status status = STORAGE_OK; status == STORAGE_OK;
         last += status == STORAGE_OK ? 100 : 0) {
        struct log_entry entries[100];
        for (uint64_t i = 0; i < 100; i++) { /* each takes a whole page */
            entries[i] = (struct log_entry){.id = {1, last + 1 + i}, .type = 2, .bytes = bytes, .size = 2100};
        }
        status =
            log_store_write(store, &(struct log_write){.entries = entries, .entries_count = 100}, &error);
    }
    assert_true(log_is_low(store) && last > 1000);
    assert_ok(log_store_settle(store, &error), error);
    assert_int_equal(testing_log_state(store).last.index, last);
    log_store_close(store);
    assert_false(disk.written_beyond);
}

/* ---- an old map ---- */

/* Makes it the map of a kvd that knew no trees, in a file that has room for so many more pages. */
static void remove_tables_of_nodes(const char *directory, uint64_t pages)
{
    MDB_env *environment = NULL;
    MDB_txn *transaction = NULL;
    MDB_envinfo information;
    struct node_store tables;
    int file = -1;
    assert_true(mdb_env_create(&environment) == 0 && mdb_env_set_maxdbs(environment, 2) == 0 &&
                mdb_env_open(environment, directory, 0, 0600) == 0 &&
                mdb_txn_begin(environment, NULL, 0, &transaction) == 0 &&
                node_store_open(&tables, transaction, 0) == 0 &&
                mdb_drop(transaction, tables.nodes, 1) == 0 && mdb_drop(transaction, tables.dead, 1) == 0 &&
                mdb_txn_commit(transaction) == 0 && mdb_env_info(environment, &information) == 0 &&
                mdb_env_get_fd(environment, &file) == 0);
    const uint64_t size = (information.me_last_pgno + 1 + pages) * PAGE;
    assert_int_equal(ftruncate(file, (off_t)size), 0);
    disk_find(file, false)->allocated_bytes = size;
    mdb_env_close(environment);
}

TEST_IN_DIRECTORY(a_map_gets_its_tables_of_nodes_on_a_full_disk)
{
    disk_reset(8 * MIB);
    struct map *map = open_map(*state, MIB);
    testing_put_text(map, "key", "text", 0);
    testing_checkpoint(map);
    map_close(map);
    remove_tables_of_nodes(*state, 32);
    disk.free_bytes = 0;
    map = open_map(*state, MIB);
    assert_true(map_is_low(map));
    testing_assert_text(map, "key", "text");
    assert_int_equal(map_stored_nodes(map), 0);
    map_close(map);
    assert_false(disk.written_beyond);
}

/* ---- free pages ---- */

TEST_IN_DIRECTORY(pages_count_as_free_when_nobody_reads_them)
{
    disk_reset(64 * MIB);
    struct map *map = open_map(*state, 0);
    MDB_env *environment = map->store->environment;
    put_number(map, 1, 250 * 1024);
    testing_checkpoint(map);
    MDB_txn *reader = NULL;
    assert_int_equal(mdb_txn_begin(environment, NULL, MDB_RDONLY, &reader), 0);
    assert_true(testing_delete(map, "key:1"));
    testing_checkpoint(map);
    for (int i = 0; i < 3; i++) {
        put_number(map, 2, 10);
        testing_checkpoint(map);
    }
    struct free_pages held;
    struct free_pages pages;
    assert_int_equal(free_pages_count(environment, 1, &held), 0);
    assert_true(held.later > 60);
    assert_true(held.usable < 20);
    mdb_txn_abort(reader);
    assert_int_equal(free_pages_count(environment, 1, &pages), 0);
    assert_true(pages.usable > 60);
    /* In pieces of 50 only that of the large value counts, in pieces of 500 none. */
    uint64_t singles = pages.usable;
    assert_int_equal(free_pages_count(environment, 50, &pages), 0);
    assert_in_range(pages.usable, 10, singles - 49);
    assert_int_equal(free_pages_count(environment, 500, &pages), 0);
    assert_int_equal(pages.usable, 0);
    map_close(map);
}

/* ---- opening, and other failures ---- */

TEST_IN_DIRECTORY(holes_are_filled_at_opening_or_it_is_refused)
{
    disk_reset(64 * MIB);
    struct log_store *store = open_log(*state, 0);
    struct storage_error error = {{0}};
    assert_ok(testing_append(store, 1, 1, bytes, sizeof bytes, &error), error);
    log_store_close(store);
    disk_reset(200 * 1024); /* the test's disk forgets what it had given: a sparse copy */
    const struct log_store_options options = {.directory = *state, .map_bytes = 256 * MIB};
    assert_int_equal(log_store_open(&options, &store, &error), STORAGE_FULL);
    assert_non_null(strstr(error.text, "has holes"));
    disk_reset(64 * MIB);
    store = open_log(*state, 0);
    assert_true(disk.free_bytes <= 64 * MIB - sizeof bytes);
    assert_int_equal(testing_log_state(store).last.index, 1);
    log_store_close(store);
}

TEST_IN_DIRECTORY(pitfall_17_a_disk_that_fails_to_extend_the_file_poisons_the_store)
{
    disk_reset(64 * MIB);
    char *path = temp_directory_join(*state, "log");
    assert_int_equal(mkdir(path, 0700), 0);
    struct log_store *store = open_log(path, 0);
    char *map_path = temp_directory_join(*state, "map");
    struct map *map = open_map(map_path, 0);
    struct storage_error error = {{0}};
    enum storage_status status = STORAGE_OK;
    disk.error = EIO;
    for (uint64_t i = 1; i < 100 && status == STORAGE_OK; i++) {
        status = testing_append(store, i, 1, bytes, sizeof bytes, &error);
    }
    put_number(map, 1, sizeof bytes);
    for (int i = 0; i < 20; i++) {
        put_number(map, (uint64_t)i, sizeof bytes);
    }
    struct map_checkpoint *checkpoint = map_freeze(map);
    struct storage_error map_failure = {{0}};
    assert_int_equal(map_checkpoint_write(checkpoint, &map_failure), STORAGE_FAILED);
    disk.error = 0;
    assert_int_equal(status, STORAGE_FAILED);
    assert_non_null(strstr(error.text, "extend data.mdb"));
    const struct log_write hint = {.commit_hint = 1};
    assert_int_equal(log_store_write(store, &hint, &error), STORAGE_FAILED);
    assert_int_equal(map_checkpoint_write(checkpoint, &map_failure), STORAGE_FAILED);
    assert_non_null(strstr(map_failure.text, "earlier checkpoint failed"));
    log_store_close(store);
    map_close(map);
    free(path);
    free(map_path);
}

TEST_IN_DIRECTORY(where_files_cannot_be_extended_the_free_space_counts)
{
    const int unsupported[] = {EOPNOTSUPP, ENOSYS};
    for (size_t i = 0; i < 2; i++) {
        char name[16];
        snprintf(name, sizeof name, "%d", (int)i);
        char *path = temp_directory_join(*state, name);
        assert_int_equal(mkdir(path, 0700), 0);
        disk_reset(64 * MIB);
        disk.error = unsupported[i];
        struct log_store *store = open_log(path, MIB);
        struct storage_error error = {{0}};
        assert_ok(testing_append(store, 1, 1, bytes, 100, &error), error);
        assert_false(log_is_low(store));
        disk.free_bytes = 3 * MIB / 2;
        assert_ok(testing_append(store, 2, 1, bytes, sizeof bytes, &error), error);
        assert_true(log_is_low(store));
        disk.free_bytes = MIB / 4;
        assert_int_equal(testing_append(store, 3, 1, bytes, sizeof bytes, &error), STORAGE_FULL);
        disk.free_bytes = 64 * MIB;
        assert_ok(testing_append(store, 3, 1, bytes, sizeof bytes, &error), error);
        assert_false(log_is_low(store));
        log_store_close(store);
        free(path);
    }
}

TEST_IN_DIRECTORY(a_file_as_large_as_its_map_waits_for_nothing)
{
    /* Then it is the map that is full, which is said in other words. */
    disk_reset(512 * MIB);
    struct log_store *store = NULL;
    struct storage_error error = {{0}};
    const struct log_store_options options = {
        .directory = *state, .map_bytes = 2 * MIB, .reserve_bytes = 32 * MIB};
    assert_ok(log_store_open(&options, &store, &error), error);
    uint64_t last = 0;
    while (testing_append(store, last + 1, 1, bytes, 20000, &error) == STORAGE_OK) {
        last++;
        assert_true(last < 1000);
    }
    assert_non_null(strstr(error.text, "map size"));
    assert_true(last > 50);
    assert_false(log_is_low(store));
    assert_true(disk.free_bytes > 500 * MIB);
    log_store_close(store);
}

TEST_IN_DIRECTORY(the_file_is_extended_in_steps)
{
    disk_reset(512 * MIB);
    struct log_store *store = open_log(*state, 2 * MIB);
    struct storage_error error = {{0}};
    disk.calls = 0;
    for (uint64_t i = 1; i <= 2000; i++) {
        assert_ok(testing_append(store, i, 1, bytes, 6000, &error), error);
    }
    assert_in_range(disk.calls, 1, 40);
    log_store_close(store);
}

TEST_IN_DIRECTORY(a_lock_file_has_its_blocks_before_it_is_mapped)
{
    disk_reset(64 * MIB);
    struct log_store *store = open_log(*state, 0);
    char *path = temp_directory_join(*state, "lock.mdb");
    int file = open(path, O_RDONLY | O_CLOEXEC);
    struct stat information;
    assert_int_equal(fstat(file, &information), 0);
    assert_non_null(disk_find(file, false));
    assert_true(disk_find(file, false)->allocated_bytes >= (uint64_t)information.st_size);
    close(file);
    log_store_close(store);
    disk_reset(0);
    const struct log_store_options options = {.directory = *state, .map_bytes = MIB};
    struct storage_error error = {{0}};
    assert_int_equal(log_store_open(&options, &store, &error), STORAGE_FULL);
    assert_non_null(strstr(error.text, "lock.mdb"));
    free(path);
}

BEFORE_TESTS()
{
    temp_directory_prefer_memory();
}
