/* test_storage_log_journal_start.c: what a node finds of its log's journal when it starts: torn, damaged,
 * gone. */
#include "log_journal.h"
#include "storage_hash.h"
#include "storage_journal_testing.h"
#include "unit_test.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

static int open_journal_file(const char *directory)
{
    char *path = temp_directory_join(directory, "journal-1");
    int file = open(path, O_RDWR);
    assert_true(file >= 0);
    free(path);
    return file;
}

/* Where each record begins, by the sizes of their entries. */
static off_t record_at(uint64_t index)
{
    off_t at = JOURNAL_BLOCK_BYTES;
    for (uint64_t i = 2; i < index; i++) {
        at += (64 + 24 + (off_t)size_of(i) + 4095) / 4096 * 4096;
    }
    return at;
}

static void flip(const char *directory, off_t at)
{
    int file = open_journal_file(directory);
    uint8_t byte;
    assert_int_equal(pread(file, &byte, 1, at), 1);
    byte ^= 0x10;
    assert_int_equal(pwrite(file, &byte, 1, at), 1);
    assert_int_equal(close(file), 0);
}

static enum storage_status open_status(const char *directory, struct storage_error *error)
{
    struct log_store *store = NULL;
    const struct log_store_options options = {.directory = directory,
                                              .map_bytes = TESTING_MAP_BYTES,
                                              .reserve_bytes = TESTING_RESERVE_BYTES,
                                              .journal_bytes = TESTING_JOURNAL_BYTES};
    enum storage_status status = log_store_open(&options, &store, error);
    log_store_close(store);
    return status;
}

/* It was being written when the power went, and nobody was told that it is there. */
TEST_IN_DIRECTORY(the_last_record_may_be_torn)
{
    const off_t places[] = {0, 4, 8, 16, 24, 32, 56, 60, 70, 95};
    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
        char path[4096];
        snprintf(path, sizeof path, "%s/%zu", (const char *)*state, i);
        assert_int_equal(mkdir(path, 0700), 0);
        fill(path, 6);
        flip(path, record_at(6) + places[i]);
        struct log_store *store = open_log(path);
        assert_int_equal(testing_log_state(store).last.index, 5);
        append(store, 6, 2);
        append(store, 7, 2);
        log_store_close(store);
        store = open_log(path);
        const struct seen seen = read_all(store, 1, 7);
        assert_int_equal(seen.count, 7);
        assert_int_equal(seen.terms[5], 2);
        log_store_close(store);
    }
}

/* As in a copy of a running node's directory, whose files are of different moments. */
TEST_IN_DIRECTORY(a_journal_that_does_not_follow_the_tables_is_damage)
{
    struct storage_error error = {{0}};
    uint64_t index = 1;
    fill(*state, 6); /* the first entry is in the tables, the others in the journal */
    testing_damage(*state, "entries", MDB_INTEGERKEY, (MDB_val){8, &index}, NULL);
    testing_damage(*state, "terms", MDB_INTEGERKEY, (MDB_val){8, &index}, NULL);
    assert_int_equal(open_status(*state, &error), STORAGE_CORRUPT);
    assert_non_null(strstr(error.text, "damaged file found while writing the log"));
}

/* Pitfall 27: others follow it, so it was durable once, and acknowledged. */
TEST_IN_DIRECTORY(pitfall_27_a_damaged_record_that_others_follow_is_not_cut_off)
{
    struct storage_error error = {{0}};
    for (uint64_t index = 2; index < 6; index++) {
        char path[4096];
        snprintf(path, sizeof path, "%s/%d", (const char *)*state, (int)index);
        assert_int_equal(mkdir(path, 0700), 0);
        fill(path, 6);
        flip(path, record_at(index) + 90);
        assert_int_equal(open_status(path, &error), STORAGE_CORRUPT);
        assert_non_null(strstr(error.text, "is missing or damaged, and others follow it"));
        flip(path, record_at(index) + 90);
        assert_ok(open_status(path, &error), error);
    }
}

/* ... also when all of those others are damaged: only one record can have been torn. */
TEST_IN_DIRECTORY(pitfall_27_damage_up_to_the_end_is_not_cut_off)
{
    struct storage_error error = {{0}};
    fill(*state, 6);
    for (uint64_t index = 3; index <= 6; index++) {
        flip(*state, record_at(index) + 95);
    }
    assert_int_equal(open_status(*state, &error), STORAGE_CORRUPT);
    assert_non_null(strstr(error.text, "record 2 is missing or damaged, and others follow it"));
}

TEST_IN_DIRECTORY(a_journal_that_is_gone_is_missed)
{
    struct storage_error error = {{0}};
    char *path = temp_directory_join(*state, "journal-1");
    fill(*state, 4);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(open_status(*state, &error), STORAGE_CORRUPT);
    assert_non_null(strstr(error.text, "is missing, and may have held what was acknowledged"));
    free(path);
}

TEST_IN_DIRECTORY(a_journal_that_was_emptied_is_missed)
{
    struct storage_error error = {{0}};
    char *path = temp_directory_join(*state, "journal-1");
    fill(*state, 4);
    assert_int_equal(truncate(path, 0), 0);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(open_status(*state, &error), STORAGE_CORRUPT);
        assert_non_null(strstr(error.text, "is not the journal that belongs to this log"));
        assert_int_equal(truncate(path, 100000), 0); /* zeros */
    }
    free(path);
}

/* As by a copy that was not finished. */
TEST_IN_DIRECTORY(a_journal_that_was_cut_short_is_noticed)
{
    struct storage_error error = {{0}};
    char *path = temp_directory_join(*state, "journal-1");
    fill(*state, 6);
    assert_int_equal(truncate(path, record_at(4)), 0);
    assert_int_equal(open_status(*state, &error), STORAGE_CORRUPT);
    assert_non_null(strstr(error.text, "was cut short"));
    free(path);
}

/* A value that looks like a record, at a place where one might begin: clients do not know the salt. */
TEST_IN_DIRECTORY(what_a_client_wrote_does_not_pass_for_a_record)
{
    struct storage_error error = {{0}};
    static uint8_t bytes[3 * 4096];
    struct log_store *store = open_log(*state);
    append(store, 1, 1);
    append(store, 2, 1);
    /* The next record begins with a block; its entry's bytes 88 later. */
    uint8_t *fake = bytes + 4096 - 88;
    const struct log_entry entry = {
        .id = {.term = 1, .index = 3}, .type = 2, .bytes = bytes, .size = sizeof bytes};
    const struct log_write write = {.entries = &entry, .entries_count = 1};
    storage_put_u32(fake, 1);
    storage_put_u32(fake + 4, 64);
    storage_put_u64(fake + 8, 99);
    storage_put_u64(fake + 16, storage_hash_chain(0, fake, 16));
    storage_put_u64(fake + 24, storage_hash_chain(storage_hash_chain(0, fake, 16), fake + 32, 32));
    assert_ok(log_store_write(store, &write, &error), error);
    log_store_close(store);
    assert_ok(open_status(*state, &error), error);
}

TEST_IN_DIRECTORY(an_older_kvd_can_go_on_after_settling_and_only_then)
{
    struct storage_error error = {{0}};
    for (int round = 0; round < 3; round++) {
        struct log_store *store = open_log(*state);
        const uint64_t last = testing_log_state(store).last.index;
        append(store, last + 1, 1);
        append(store, last + 2, 1);
        assert_int_equal(format_of(store), LOG_FORMAT_WITH_JOURNAL);
        assert_ok(log_store_settle(store, &error), error);
        assert_int_equal(format_of(store), LOG_FORMAT);
        log_store_close(store);
        /* It knows of no journal. */
        store = testing_open_log(*state, TESTING_MAP_BYTES);
        assert_int_equal(testing_log_state(store).last.index, last + 2);
        append(store, last + 3, 1);
        log_store_close(store);
    }
    struct log_store *store = open_log(*state);
    assert_int_equal(read_all(store, 1, 9).count, 9);
    log_store_close(store);
}

static char *read_file(const char *directory, const char *name, size_t *size)
{
    char *path = temp_directory_join(directory, name);
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    struct stat information;
    assert_int_equal(fstat(fileno(file), &information), 0);
    *size = (size_t)information.st_size;
    char *bytes = malloc(*size);
    assert_non_null(bytes);
    assert_int_equal(fread(bytes, 1, *size, file), *size);
    assert_int_equal(fclose(file), 0);
    free(path);
    return bytes;
}

/* Somebody gave a node the directory of another one, which was killed: it is refused, and nothing is lost. */
TEST_IN_DIRECTORY(the_log_of_another_node_stays_as_it_is)
{
    static const char *const names[] = {"data.mdb", "journal-1", "journal-2"};
    struct storage_error error = {{0}};
    struct log_identity identity = {.node_id = 1, .disk_id = 7, .formation = LOG_FORMATION_NONE};
    struct log_store *store = open_log(*state);
    assert_ok(log_store_write_identity(store, &identity, &error), error);
    append(store, 1, 1);
    append(store, 2, 1);
    assert_true(journaled(store) > 0);
    log_store_close(store);
    char *before[3];
    size_t sizes[3], size = 0;
    for (int i = 0; i < 3; i++) {
        before[i] = read_file(*state, names[i], &sizes[i]);
    }
    const struct log_store_options options = {.directory = *state,
                                              .map_bytes = TESTING_MAP_BYTES,
                                              .reserve_bytes = TESTING_RESERVE_BYTES,
                                              .journal_bytes = TESTING_JOURNAL_BYTES,
                                              .node_id = 2};
    bool found = false;
    assert_ok(log_store_open(&options, &store, &error), error);
    assert_ok(log_store_read_identity(store, &identity, &found, &error), error);
    assert_true(found && identity.node_id == 1);
    assert_int_equal(testing_append(store, 2, 1, "x", 1, &error), STORAGE_FAILED);
    log_store_close(store);
    for (int i = 0; i < 3; i++) {
        char *after = read_file(*state, names[i], &size);
        assert_int_equal(size, sizes[i]);
        assert_memory_equal(after, before[i], size);
        free(after);
        free(before[i]);
    }
    store = open_log(*state);
    assert_int_equal(read_all(store, 1, 2).count, 2);
    log_store_close(store);
}

TEST_IN_DIRECTORY(who_wants_no_journal_gets_what_is_in_one)
{
    fill(*state, 5);
    struct log_store *store = testing_open_log(*state, TESTING_MAP_BYTES);
    assert_int_equal(read_all(store, 1, 5).count, 5);
    append(store, 6, 1);
    assert_int_equal(journaled(store), 0);
    log_store_close(store);
    store = open_log(*state);
    assert_int_equal(testing_log_state(store).last.index, 6);
    log_store_close(store);
}

/* ---- the journal of an older kvd ---- */
