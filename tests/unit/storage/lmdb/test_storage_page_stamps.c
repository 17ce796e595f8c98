/* test_storage_page_stamps.c: a page that the disk did not write gives an error, however the file was made,
 * and nothing copies it. test_commands_damaged_map.c draws such pages at random. */
#include "allocate.h"
#include "disk_faults.h"
#include "lmdb_insides.h"
#include "map_compaction.h"
#include "map_internal.h"
#include "map_pace.h"
#include "map_scrub.h"
#include "storage_snapshots.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

enum { PAGE = 4096, STAMP_AT = 8, KEYS = 400, FILE_BYTES_MAX = 4 << 20 };

static int stamps_error; /* of each write to a file of stamps */
static bool interrupts;  /* every second write of pages */

static bool is_interrupted(void)
{
    static unsigned count;

    errno = EINTR;
    return interrupts && ++count % 2 == 1;
}

ssize_t writev(int file, const struct iovec *pieces, int count)
{
    return is_interrupted() ? -1 : syscall(SYS_writev, file, pieces, count);
}

ssize_t pwrite(int file, const void *bytes, size_t size, off_t offset)
{
    char link[32], path[4096] = "";

    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    if (stamps_error != 0 && readlink(link, path, sizeof path - 1) > 0 && strstr(path, "/stamps-") != NULL) {
        errno = stamps_error;
        return -1;
    }
    return size >= PAGE && is_interrupted() ? -1 : syscall(SYS_pwrite64, file, bytes, size, offset);
}

static char *get_path(void **state, const char *name)
{
    static char path[4096];

    (void)snprintf(path, sizeof path, "%s/%s", (const char *)*state, name);
    return path;
}

static struct map *open_map(void **state)
{
    return testing_open_map(get_path(state, "map"), TESTING_MAP_BYTES);
}

static struct map *reopen(void **state, struct map *map)
{
    map_close(map);
    return open_map(state);
}

static void put_all(struct map *map, const char *text)
{
    char key[16];

    for (int i = 0; i < KEYS; i++) {
        (void)snprintf(key, sizeof key, "key:%03d", i);
        testing_put_text(map, key, text, 0);
    }
}

static struct map *make_map(void **state)
{
    struct map *map = open_map(state);

    put_all(map, "first");
    testing_checkpoint(map);
    return map;
}

/* Each page with this text gets another stamp, as an earlier copy of it has. A second call undoes that. */
static void age_pages(const char *path, const char *text)
{
    static uint8_t content[FILE_BYTES_MAX];
    const int file = open(path, O_RDWR | O_CLOEXEC);
    const ssize_t size = read(file, content, sizeof content);
    int count = 0;

    for (ssize_t at = 2 * PAGE; at + PAGE <= size; at += PAGE) {
        if (memmem(content + at, PAGE, text, strlen(text)) != NULL) {
            content[at + STAMP_AT] ^= 1;
            count += (int)pwrite(file, content + at + STAMP_AT, 1, at + STAMP_AT);
        }
    }
    assert_true(count > 0);
    (void)close(file);
}

static bool meets_damage(struct map *map, const char *key)
{
    struct map_task task = {0};
    struct map_value value;

    (void)map_set_task(map, &task);
    const bool is_found = map_get(map, 0, (const uint8_t *)key, strlen(key), &value);
    (void)map_set_task(map, NULL);
    assert_int_equal(is_found, map_damage(map) == NULL);
    map_forget_damage(map);
    return !is_found;
}

static void assert_stamps_work(void **state, struct map *map)
{
    assert_false(map_has_lost_stamps(map) || meets_damage(map, "key:200"));
    age_pages(get_path(state, "map/data.mdb"), "key:200\1");
    assert_true(meets_damage(map, "key:200"));
    assert_false(meets_damage(map, "key:000"));
    age_pages(get_path(state, "map/data.mdb"), "key:200\1");
}

static enum storage_status try_checkpoint(struct map *map)
{
    struct storage_error error;
    struct map_checkpoint *checkpoint = map_freeze(map);
    const enum storage_status status = map_checkpoint_write(checkpoint, &error);

    if (status == STORAGE_OK) {
        map_checkpoint_finish(map, checkpoint);
    }
    return status;
}

static void scrub(struct map *map)
{
    struct map_scrub_slice slice = {0};
    struct storage_error error;

    while (!slice.is_pass_over) {
        assert_ok(map_scrub_run(map, 100000, &slice, &error), error);
        assert_false(slice.is_damaged);
    }
}

/* ---- reads ---- */

TEST_IN_DIRECTORY(an_old_leaf_is_an_error_also_after_a_restart)
{
    struct map *map = make_map(state);

    for (int i = 0; i < 3; i++) { /* both files of stamps have their turn */
        assert_stamps_work(state, map);
        map = reopen(state, map);
        assert_stamps_work(state, map);
        testing_put_text(map, "key:200", i % 2 == 0 ? "second" : "third", 0);
        testing_checkpoint(map);
    }
    map_close(map);
}

TEST_IN_DIRECTORY(so_is_an_old_large_value)
{
    static char large[3 * PAGE] = "large";
    struct map *map = make_map(state);

    testing_put(map, "big", 3, large, sizeof large, 0);
    testing_checkpoint(map);
    assert_false(meets_damage(map, "big"));
    age_pages(get_path(state, "map/data.mdb"), "large");
    assert_true(meets_damage(map, "big"));
    map_close(map);
}

TEST_IN_DIRECTORY(a_snapshot_does_not_send_old_users)
{
    static uint8_t users[3 * PAGE] = "the users";
    struct map *map = make_map(state);
    struct map_snapshot *snapshot = NULL;
    struct storage_error error;

    testing_begin(map);
    map_replace_row(map, MAP_ROW_USERS, users, sizeof users);
    map_end_entry(map, 1);
    testing_checkpoint(map);
    age_pages(get_path(state, "map/data.mdb"), "the users");
    assert_int_equal(map_snapshot_open(map, &snapshot, &error), STORAGE_CORRUPT);
    map_close(map);
}

TEST_IN_DIRECTORY(nor_an_earlier_checkpoint_if_the_head_is_old)
{
    uint8_t heads[2 * PAGE];
    struct map *map = make_map(state);
    struct map_snapshot *snapshot = NULL;
    struct storage_error error;
    const int file = open(get_path(state, "map/data.mdb"), O_RDWR | O_CLOEXEC);

    assert_int_equal(pread(file, heads, sizeof heads, 0), sizeof heads);
    put_all(map, "second");
    testing_checkpoint(map);
    assert_int_equal(pwrite(file, heads, sizeof heads, 0), sizeof heads);
    assert_int_equal(map_snapshot_open(map, &snapshot, &error), STORAGE_CORRUPT);
    (void)close(file);
    map_close(map);
}

/* ---- copies ---- */

TEST_IN_DIRECTORY(a_checkpoint_does_not_copy_an_old_leaf)
{
    struct map *map = make_map(state);
    const uint64_t index = map_get_meta(map)->applied_index;

    testing_put_text(map, "key:200", "second", 0);
    age_pages(get_path(state, "map/data.mdb"), "key:200\1");
    assert_int_equal(try_checkpoint(map), STORAGE_CORRUPT);
    map = reopen(state, map);
    assert_int_equal(map_get_meta(map)->applied_index, index);
    assert_true(meets_damage(map, "key:200"));
    map_close(map);
}

/* Puts a record into `meta`, without any guard. */
static int commit_after_aging(void **state, struct map *map, const char *aged)
{
    MDB_txn *transaction = NULL;

    assert_int_equal(mdb_txn_begin(map->store->environment, NULL, 0, &transaction), 0);
    assert_int_equal(map_store_put_meta(map->store, transaction, map_get_meta(map)), 0);
    age_pages(get_path(state, "map/data.mdb"), aged);
    const int result =
        copied_pages_commit(&(struct copied_pages){.transaction = transaction, .owners = map->store->owners});
    age_pages(get_path(state, "map/data.mdb"), aged);
    return result;
}

TEST_IN_DIRECTORY(nor_a_page_that_no_guard_has_seen)
{
    struct map *map = make_map(state);

    assert_int_equal(commit_after_aging(state, map, "expiring"), MDB_CORRUPTED); /* a leaf of `meta` */
    assert_int_equal(commit_after_aging(state, map, "scan.200"), MDB_CORRUPTED); /* of the table of tables */
    assert_int_equal(commit_after_aging(state, map, "key:200\1"), 0);
    map_close(map);
}

TEST_IN_DIRECTORY(nor_one_that_it_has_written_early_and_reads_back)
{
    struct map *map = make_map(state);
    struct dirty_pages dirty = {.bytes_max = 1, .bytes = 1};
    char name[] = "kkey:200", text[] = "written early";
    MDB_val key = {sizeof name - 1, name}, value = {sizeof text, text};
    MDB_txn *transaction = NULL;

    assert_int_equal(mdb_txn_begin(map->store->environment, NULL, 0, &transaction), 0);
    assert_int_equal(mdb_put(transaction, map->store->parts[0].data, &key, &value, 0), 0);
    assert_int_equal(dirty_pages_add(&dirty, transaction, 1), 0);
    age_pages(get_path(state, "map/data.mdb"), text);
    assert_int_equal(mdb_put(transaction, map->store->parts[0].data, &key, &value, 0), 0);
    lmdb_insides_end_transaction(transaction);
    assert_int_equal(mdb_txn_commit(transaction), MDB_CORRUPTED);
    map_close(map);
}

static enum storage_status compact(struct map_compaction *compaction, uint64_t bytes_max)
{
    struct map_compaction_progress progress = {0};
    struct storage_error error;
    enum storage_status status = STORAGE_OK;

    while (status == STORAGE_OK && !progress.is_whole && progress.copied_bytes < bytes_max) {
        status = map_compaction_step(compaction, 4000, &progress, &error);
    }
    return status;
}

static void compact_and_switch(struct map *map)
{
    struct map_compaction *compaction = map_compaction_create(map);
    struct storage_error error;

    assert_int_equal(compact(compaction, UINT64_MAX), STORAGE_OK);
    assert_int_equal(map_compaction_switch(compaction), MAP_COMPACTION_SWITCHED);
    assert_ok(map_compaction_end(compaction, &error), error);
    map_compaction_destroy(compaction);
}

TEST_IN_DIRECTORY(a_compaction_does_not_copy_an_old_page_of_the_map)
{
    struct map *map = make_map(state);
    struct map_compaction *compaction = map_compaction_create(map);

    age_pages(get_path(state, "map/data.mdb"), "key:200\1");
    assert_int_equal(compact(compaction, UINT64_MAX), STORAGE_CORRUPT);
    map_compaction_destroy(compaction);
    map_close(map);
}

TEST_IN_DIRECTORY(nor_one_of_its_own_file)
{
    for (int by_checkpoint = 0; by_checkpoint < 2; by_checkpoint++) {
        struct map *map = make_map(state);
        struct map_compaction *compaction = map_compaction_create(map);

        assert_int_equal(compact(compaction, 1), STORAGE_OK);
        age_pages(get_path(state, "map.new/data.mdb"), "first");
        if (by_checkpoint) {
            put_all(map, "second");
            testing_checkpoint(map);
        }
        assert_int_equal(compact(compaction, UINT64_MAX), STORAGE_CORRUPT);
        assert_stamps_work(state, map);
        map_compaction_destroy(compaction);
        map_close(map);
    }
}

/* ---- the ways in which a file is made ---- */

TEST_IN_DIRECTORY(a_compacted_file_has_stamps)
{
    struct map *map = make_map(state);

    compact_and_switch(map);
    assert_stamps_work(state, map);
    map = reopen(state, map);
    assert_stamps_work(state, map);
    compact_and_switch(map);
    put_all(map, "second");
    testing_checkpoint(map);
    map = reopen(state, map);
    assert_stamps_work(state, map);
    map_close(map);
}

TEST_IN_DIRECTORY(so_has_a_loaded_one)
{
    struct map *map = make_map(state);
    struct testing_chunks *chunks = testing_take_snapshot(map, MAP_CHUNK_BYTES_MAX);

    map_close(map);
    testing_load(chunks, get_path(state, "map"), 0);
    testing_chunks_free(chunks);
    map = open_map(state);
    assert_stamps_work(state, map);
    map_close(map);
}

TEST_IN_DIRECTORY(the_stamps_of_a_large_file_outlast_a_restart)
{
    enum { VALUE_BYTES = 5 << 20 }; /* a block of stamps stands for 8 MiB */
    uint8_t *large = allocate_zeroed(VALUE_BYTES, 1);
    struct map *map = make_map(state);

    for (int i = 0; i < 4; i++) {
        testing_put(map, &(char){(char)('a' + i)}, 1, large, VALUE_BYTES, 0);
        testing_checkpoint(map);
        testing_put_text(map, "key:000", "second", 0);
        testing_checkpoint(map);
        map = i % 2 == 0 ? map : reopen(state, map);
        assert_false(map_has_lost_stamps(map));
    }
    scrub(map);
    free(large);
    map_close(map);
}

TEST_IN_DIRECTORY(commits_of_a_program_without_stamps_raise_no_alarm)
{
    static const uint8_t BODY[8];
    struct map *map = make_map(state);

    for (int commits = 1; commits < 5; commits++) {
        map_close(map);
        for (int i = 0; i < commits; i++) {
            testing_damage_record(get_path(state, "map"), "meta", "other", BODY, sizeof BODY);
        }
        map = open_map(state);
        assert_false(map_has_lost_stamps(map));
        scrub(map);
        put_all(map, "second");
        testing_checkpoint(map);
        map = reopen(state, map);
        assert_stamps_work(state, map);
    }
    map_close(map);
}

TEST_IN_DIRECTORY(an_interrupted_write_raises_no_alarm)
{
    struct map *map = make_map(state);

    interrupts = true;
    for (int i = 0; i < 8; i++) { /* until pages are used again */
        put_all(map, i % 2 == 0 ? "second" : "third");
        testing_checkpoint(map);
    }
    interrupts = false;
    assert_stamps_work(state, map);
    map_close(map);
}

ssize_t write_as_lmdb(int file, void *bytes, size_t size, off_t offset) __asm__("__wrap_pwrite");

/* As LMDB 0.9.36 writes a list of free pages that has more than 1 GiB. */
TEST_IN_DIRECTORY(a_later_piece_of_a_large_value_is_written_as_it_is)
{
    struct map *map = make_map(state);
    const int file = lmdb_insides_get_files(map->store->environment).pages;
    uint64_t piece[PAGE / 8], wanted[PAGE / 8], written[PAGE / 8];

    for (size_t i = 0; i < PAGE / 8; i++) {
        piece[i] = wanted[i] = 600 - i;
    }
    assert_int_equal(write_as_lmdb(file, piece, PAGE, 700 * PAGE), PAGE);
    assert_int_equal(pread(file, written, PAGE, 700 * PAGE), PAGE);
    assert_memory_equal(written, wanted, PAGE);
    map_close(map);
}

/* ---- the files of stamps ---- */

/* Root may look at the files of 0.7.0 once, and the service must start afterwards. */
TEST_IN_DIRECTORY(root_gives_new_files_of_stamps_to_the_owner_of_the_folder)
{
    enum { SERVICE = 7000 };
    struct stat information;

    map_close(make_map(state));
    if (chown(get_path(state, "map"), SERVICE, SERVICE) != 0) {
        skip(); /* it needs root */
    }
    assert_int_equal(unlink(get_path(state, "map/stamps-1")), 0);
    map_close(open_map(state));
    assert_int_equal(stat(get_path(state, "map/stamps-1"), &information), 0);
    assert_int_equal(information.st_uid, SERVICE);
}

static void assert_lost_until_scrubbed(void **state)
{
    struct map *map = open_map(state);

    assert_true(map_has_lost_stamps(map));
    put_all(map, "third");
    testing_checkpoint(map);
    map = reopen(state, map);
    assert_true(map_has_lost_stamps(map));
    scrub(map);
    put_all(map, "fourth");
    testing_checkpoint(map);
    map = reopen(state, map);
    assert_stamps_work(state, map);
    map_close(map);
}

TEST_IN_DIRECTORY(stamps_that_are_missing_or_old_are_lost_until_a_scrub_has_ended)
{
    char *folder = temp_directory_join(*state, "map"), *older = temp_directory_join(*state, "older");

    map_close(make_map(state));
    disk_faults_copy(folder, older);
    assert_int_equal(unlink(get_path(state, "map/stamps-0")), 0);
    assert_int_equal(unlink(get_path(state, "map/stamps-1")), 0);
    assert_lost_until_scrubbed(state);

    assert_int_equal(unlink(get_path(state, "older/data.mdb")), 0);
    disk_faults_copy(older, folder);
    assert_lost_until_scrubbed(state);
    free(older);
    free(folder);
}

TEST_IN_DIRECTORY(a_checkpoint_needs_no_room_for_stamps)
{
    struct map *map = make_map(state);

    for (int finds_room = 1; finds_room >= 0; finds_room--) {
        stamps_error = ENOSPC;
        put_all(map, "second");
        testing_checkpoint(map);
        stamps_error = 0;
        assert_stamps_work(state, map);
        if (finds_room) {
            testing_put_text(map, "key:000", "third", 0);
            testing_checkpoint(map);
            map = reopen(state, map);
            assert_stamps_work(state, map);
        }
    }
    map_close(map);
    assert_lost_until_scrubbed(state);
}

TEST_IN_DIRECTORY(but_it_fails_if_the_disk_refuses_them)
{
    struct map *map = make_map(state);

    put_all(map, "second");
    stamps_error = EIO;
    assert_int_equal(try_checkpoint(map), STORAGE_FAILED);
    stamps_error = 0;
    map = reopen(state, map);
    testing_assert_text(map, "key:200", "first");
    assert_stamps_work(state, map);
    map_close(map);
}
