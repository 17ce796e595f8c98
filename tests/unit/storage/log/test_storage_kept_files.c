/* test_storage_kept_files.c: files of the log's journal that stay as they are, because they are full of
 * entries: what is in them is as good as what was copied, and they go when the log needs them no more.
 */
#include "log_scrub.h"
#include "storage_journal_testing.h"
#include "unit_test.h"

#include <dirent.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

static void move_to_tables(struct log_store *store, uint64_t compact_to)
{
    struct storage_error error = {{0}};
    const struct log_write compaction = {.compact_to = compact_to, .compact_entries_max = 1000};
    assert_ok(log_store_move_journal(store, &compaction, &error), error);
}

/* Appends entries up to this one, and has each full file kept. Returns how many were full. */
static int append_to(struct log_store *store, uint64_t last, uint64_t term)
{
    int count = 0;
    for (uint64_t index = testing_log_state(store).last.index + 1; index <= last; index++) {
        append(store, index, term);
        if (log_store_wants_move(store)) {
            move_to_tables(store, 0);
            count++;
        }
    }
    return count;
}

static int count_files(const char *directory)
{
    DIR *listing = opendir(directory);
    assert_non_null(listing);
    int count = 0;
    for (struct dirent *entry; (entry = readdir(listing)) != NULL;) {
        count += strncmp(entry->d_name, "journal-", 8) == 0 ? 1 : 0;
    }
    assert_int_equal(closedir(listing), 0);
    return count;
}

static uint64_t tables_pages(const struct log_store *store)
{
    MDB_txn *transaction = NULL;
    MDB_stat statistics;
    assert_int_equal(mdb_txn_begin(store->environment, NULL, MDB_RDONLY, &transaction), 0);
    assert_int_equal(mdb_stat(transaction, store->entries, &statistics), 0);
    mdb_txn_abort(transaction);
    return statistics.ms_leaf_pages + statistics.ms_overflow_pages + statistics.ms_branch_pages;
}

TEST_IN_DIRECTORY(entries_stay_where_they_were_written)
{
    struct storage_error error = {{0}};
    struct log_store *store = open_log(*state);
    assert_in_range(append_to(store, 100, 1), 10, 20);
    const int kept = count_files(*state) - 2;
    assert_in_range(kept, 10, 20);               /* a few have too many small entries */
    assert_in_range(tables_pages(store), 1, 30); /* they have 300,000 bytes */
    assert_int_equal(read_all(store, 1, 100).count, 100);
    log_store_close(store);
    for (int i = 0; i < 3; i++) { /* after a crash, and after a stop */
        store = open_log(*state);
        assert_int_equal(testing_log_state(store).last.index, 100);
        assert_int_equal(read_all(store, 1, 100).count, 100);
        assert_int_equal(format_of(store), LOG_FORMAT_WITH_JOURNAL);
        if (i > 0) {
            assert_ok(log_store_settle(store, &error), error);
        }
        log_store_close(store);
    }
    assert_in_range(count_files(*state), kept, kept + 4);
}

/* Files are written again, so that there are never more than the log needs, and a few. */
TEST_IN_DIRECTORY(files_go_when_the_log_begins_after_them)
{
    struct storage_error error = {{0}};
    struct log_store *store = open_log(*state);
    struct log_store_usage usage;
    uint64_t moves = 0;
    for (uint64_t index = 1; index <= 1000; index++) {
        append(store, index, 1);
        if (log_store_wants_move(store)) {
            move_to_tables(store, index > 50 ? index - 50 : 0);
            moves++;
        }
        assert_in_range(count_files(*state), 2, 2 + 50 / 6 + 1 + 2);
        log_store_get_usage(store, &usage);
        assert_in_range(usage.entries_bytes, 0, 80 * 6000);
        const uint64_t base = testing_log_state(store).base.index;
        assert_int_equal(read_all(store, base + 1, index).count, index - base);
    }
    assert_true(moves > 100);
    /* Nothing is kept: then an older kvd can go on here. */
    const struct log_write all = {.compact_to = 1000, .compact_entries_max = 1000};
    assert_ok(log_store_write(store, &all, &error), error);
    assert_int_equal(testing_log_state(store).base.index, 1000);
    for (int i = 0; i < 5; i++) {
        assert_ok(log_store_write(store, &(struct log_write){.commit_hint = 1000}, &error), error);
    }
    assert_int_equal(count_files(*state), 4);
    assert_ok(log_store_settle(store, &error), error);
    assert_int_equal(format_of(store), LOG_FORMAT);
    log_store_close(store);
}

/* Small ones, which leave most of their blocks empty; those that are read at each start. */
TEST_IN_DIRECTORY(what_would_waste_room_is_copied)
{
    struct storage_error error = {{0}};
    struct log_store *store = open_log(*state);
    uint8_t bytes[4000] = {0};
    append(store, 1, 1);
    const struct {
        uint32_t size, type;
        bool is_kept;
    } cases[] = {{4000, 2, true}, {1000, 2, false}, {200, 2, false}, {4000, LOG_ENTRY_MEMBERSHIP, false}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        /* This one brings to the tables what is left of the case before. */
        const struct log_write rest = {.commit_hint = testing_log_state(store).last.index};
        assert_ok(log_store_write(store, &rest, &error), error);
        const uint64_t before = tables_pages(store);
        for (int moves = 0; moves < 4;) {
            const uint64_t index = testing_log_state(store).last.index + 1;
            const struct log_entry entry = {.id = {.term = 1, .index = index},
                                            .type = cases[i].type,
                                            .bytes = bytes,
                                            .size = cases[i].size};
            const struct log_write write = {.entries = &entry, .entries_count = 1};
            assert_ok(log_store_write(store, &write, &error), error);
            if (log_store_wants_move(store)) {
                move_to_tables(store, 0);
                moves++;
            }
        }
        const uint64_t pages = tables_pages(store) - before; /* of some thirty entries */
        assert_in_range(pages, cases[i].is_kept ? 0 : 1, cases[i].is_kept ? 1 : 40);
    }
    log_store_close(store);
}

/* Many small ones in a record fill its blocks too. They are copied, so nothing is left to keep. */
TEST_IN_DIRECTORY(a_file_full_of_small_entries_is_not_kept)
{
    struct storage_error error = {{0}};
    struct log_store *store = open_log(*state);
    uint8_t bytes[200] = {0};
    struct log_entry entries[100];
    append(store, 1, 1);
    for (int moves = 0; moves < 5;) {
        const uint64_t last = testing_log_state(store).last.index;
        for (uint64_t i = 0; i < 100; i++) {
            entries[i] = (struct log_entry){
                .id = {.term = 1, .index = last + 1 + i}, .type = 2, .bytes = bytes, .size = sizeof bytes};
        }
        const struct log_write write = {.entries = entries, .entries_count = 100};
        assert_ok(log_store_write(store, &write, &error), error);
        if (log_store_wants_move(store)) {
            move_to_tables(store, 0);
            moves++;
        }
    }
    assert_int_equal(kept_files_bytes(&store->kept, 0), 0);
    assert_int_equal(count_files(*state), 2);
    log_store_close(store);
}

/* A long log has many: the number of the next file is found in a moment all the same. */
TEST(a_new_file_among_very_many_has_the_lowest_free_number)
{
    enum { FILES = 200 * 1000, FREE = 150 * 1000 };
    const uint32_t of_journal[2] = {2, 1};
    struct kept_files kept = {0};
    assert_int_equal(kept_files_free_number(&kept, (const uint32_t[2]){0, 0}), 1);
    assert_int_equal(kept_files_free_number(&kept, of_journal), 3);
    kept = (struct kept_files){.list = calloc(FILES, sizeof *kept.list), .count = FILES};
    assert_non_null(kept.list);
    for (uint32_t i = 0; i < FILES; i++) { /* the latest one has number 3 */
        kept.list[i] = (struct kept_file){.number = FILES + 2 - i, .last_index = i + 1};
    }
    const clock_t begun = clock();
    assert_int_equal(kept_files_free_number(&kept, of_journal), FILES + 3);
    kept.list[FILES + 2 - FREE].number = UINT32_MAX;
    assert_int_equal(kept_files_free_number(&kept, of_journal), FREE);
    assert_true(clock() - begun < CLOCKS_PER_SEC);
    kept_files_deinit(&kept);
}

/* ---- damage ---- */

static void flip(const char *directory, const char *name, off_t at)
{
    char *path = temp_directory_join(directory, name);
    int file = open(path, O_RDWR);
    uint8_t byte;
    assert_int_equal(pread(file, &byte, 1, at), 1);
    byte ^= 0x10;
    assert_int_equal(pwrite(file, &byte, 1, at), 1);
    assert_int_equal(close(file), 0);
    free(path);
}

static void ignore(void *context, const struct log_entry *entry)
{
    (void)context;
    (void)entry;
}

TEST_IN_DIRECTORY(pitfall_27_damage_in_a_kept_file_is_found_by_readers_and_by_the_scrub)
{
    struct storage_error error = {{0}};
    struct log_store *store = open_log(*state);
    (void)append_to(store, 60, 1); /* the first file has entry 2 at its beginning */
    flip(*state, "journal-1", JOURNAL_BLOCK_BYTES + 64 + 24 + 100);
    assert_int_equal(log_store_read(store, 2, 2, SIZE_MAX, ignore, NULL, &error), STORAGE_CORRUPT);
    assert_non_null(strstr(error.text, "log entry 2 is missing or damaged"));
    assert_int_equal(read_all(store, 3, 60).count, 58);
    struct log_scrub_slice slice = {0};
    log_scrub_run(store, 0, UINT64_MAX, &slice);
    assert_true(slice.is_damaged);
    assert_non_null(strstr(slice.damage.text, "log entry 2 is damaged"));
    flip(*state, "journal-1", JOURNAL_BLOCK_BYTES + 64 + 24 + 100);
    log_scrub_run(store, 0, UINT64_MAX, &slice);
    assert_false(slice.is_damaged);
    log_store_close(store);
}

/* So are places that were altered: nobody reads there. */
TEST_IN_DIRECTORY(pitfall_27_a_damaged_place_is_found)
{
    struct storage_error error = {{0}};
    uint8_t record[48] = {2};
    uint64_t index = 15;
    struct log_store *store = open_log(*state);
    (void)append_to(store, 60, 1);
    log_store_close(store);
    testing_damage(*state, "entries", MDB_INTEGERKEY, (MDB_val){8, &index},
                   &(MDB_val){sizeof record, record});
    store = open_log(*state);
    assert_int_equal(log_store_read(store, 10, 20, SIZE_MAX, ignore, NULL, &error), STORAGE_CORRUPT);
    assert_non_null(strstr(error.text, "log entry 15 is missing or damaged"));
    log_store_close(store);
}

TEST_IN_DIRECTORY(a_kept_file_that_is_gone_is_missed)
{
    struct storage_error error = {{0}};
    struct log_store *store = open_log(*state);
    (void)append_to(store, 60, 1);
    log_store_close(store);
    char *path = temp_directory_join(*state, "journal-3");
    assert_int_equal(unlink(path), 0);
    const struct log_store_options options = {.directory = *state, .map_bytes = TESTING_MAP_BYTES};
    assert_int_equal(log_store_open(&options, &store, &error), STORAGE_CORRUPT);
    assert_non_null(strstr(error.text, "journal-3 is missing, and had part of the log"));
    free(path);
}

/* ---- everything at random ---- */

struct model {
    uint64_t base, last;
    uint64_t terms[3000];
    uint64_t term;
    uint64_t generation;
};

static void check(struct log_store *store, const struct model *model)
{
    const struct log_store_state state = testing_log_state(store);
    assert_int_equal(state.base.index, model->base);
    assert_int_equal(state.last.index, model->last);
    for (uint64_t first = model->base + 1; first <= model->last; first += 400) {
        const uint64_t last = first + 399 < model->last ? first + 399 : model->last;
        const struct seen seen = read_all(store, first, last);
        assert_int_equal(seen.count, last - first + 1);
        for (uint64_t i = 0; i < seen.count; i++) {
            assert_int_equal(seen.terms[i], model->terms[first + i]);
        }
    }
}

static void append_some(struct log_store *store, struct model *model, uint64_t *random)
{
    for (uint64_t i = testing_random_below(random, 30); i > 0 && model->last < 2900; i--) {
        append(store, ++model->last, model->term);
        model->terms[model->last] = model->term;
    }
}

/* A new leader has other entries. */
static void replace_some(struct log_store *store, struct model *model, uint64_t *random)
{
    const uint64_t entries = model->last - model->base;
    if (entries > 0) {
        model->last -= testing_random_below(random, entries < 40 ? entries : 40);
        append(store, model->last, ++model->term);
        model->terms[model->last] = model->term;
    }
}

static void install(struct log_store *store, struct model *model, uint64_t *random)
{
    struct storage_error error = {{0}};
    const bool matches = testing_random_below(random, 2) == 0 && model->last > model->base;
    const uint64_t index =
        matches ? model->base + 1 + testing_random_below(random, model->last - model->base) : model->last + 1;
    model->term += matches ? 0 : 1;
    const struct log_hard_state hard_state = {.term = model->term};
    const struct log_install new_map = {
        .map_generation = ++model->generation,
        .base = {.index = index, .term = matches ? model->terms[index] : model->term},
        .hard_state = &hard_state,
    };
    assert_ok(log_store_install(store, &new_map, &error), error);
    model->base = index;
    model->last = matches ? model->last : index;
}

static struct log_store *do_something(struct log_store *store, const char *directory, struct model *model,
                                      uint64_t *random)
{
    struct storage_error error = {{0}};
    const uint64_t entries = model->last - model->base;
    const uint64_t drops = testing_random_below(random, entries + 1);
    switch (testing_random_below(random, 16)) {
    case 0:
        replace_some(store, model, random);
        break;
    case 1:
        install(store, model, random);
        break;
    case 2: /* a stop, perhaps */
        if (testing_random_below(random, 2) == 0) {
            assert_ok(log_store_settle(store, &error), error);
        }
        log_store_close(store);
        return open_log(directory);
    case 3:
        if (store->left_over == 0) {
            const struct log_write write = {.compact_to = model->base + drops, .compact_entries_max = 10000};
            assert_ok(log_store_write(store, &write, &error), error);
            model->base += drops;
        }
        break;
    default:
        append_some(store, model, random);
    }
    if (log_store_wants_move(store) && testing_random_below(random, 4) > 0) {
        move_to_tables(store, 0);
    }
    return store;
}

TEST_IN_DIRECTORY(at_random_the_log_is_what_it_should_be)
{
    uint64_t kept = 0;
    for (uint64_t seed = 1; seed <= 12; seed++) {
        char directory[4096];
        uint64_t random = seed;
        struct model model = {.term = 1, .generation = 1};
        snprintf(directory, sizeof directory, "%s/%d", (const char *)*state, (int)seed);
        assert_int_equal(mkdir(directory, 0700), 0);
        struct log_store *store = open_log(directory);
        for (int i = 0; i < 400 && model.last < 2900; i++) {
            store = do_something(store, directory, &model, &random);
            kept += kept_files_bytes(&store->kept, model.base) > 0 ? 1 : 0;
            if (i % 5 == 0) {
                check(store, &model);
            }
        }
        check(store, &model);
        log_store_close(store);
    }
    assert_true(kept > 1000);
}

/* ---- readers, while files are written again ---- */

struct reading {
    struct log_store *store;
    atomic_bool ends;
    uint64_t reads;
};

/* A test in another thread has no assertions of cmocka. */
static void check_bytes(void *context, const struct log_entry *entry)
{
    uint8_t bytes[6000];
    (void)context;
    const struct log_entry made =
        make_entry(entry->id.index, entry->id.term, bytes, size_of(entry->id.index));
    if (entry->size != made.size || memcmp(entry->bytes, bytes, made.size) != 0) {
        abort();
    }
}

static void *read_on(void *context)
{
    struct reading *reading = context;
    while (!atomic_load(&reading->ends)) {
        struct storage_error error = {{0}};
        const struct log_store_state now = testing_log_state(reading->store);
        /* Just what is dropped next. */
        if (now.last.index > now.base.index &&
            log_store_read(reading->store, now.base.index + 1, now.last.index, 40000, check_bytes, NULL,
                           &error) != STORAGE_OK) {
            fprintf(stderr, "%s\n", error.text);
            abort();
        }
        struct log_scrub_slice slice = {0};
        log_scrub_run(reading->store, 0, UINT64_MAX, &slice);
        if (slice.is_damaged) {
            fprintf(stderr, "%s\n", slice.damage.text);
            abort();
        }
        reading->reads++;
    }
    return NULL;
}

TEST_IN_DIRECTORY(who_reads_what_is_dropped_meanwhile_finds_no_damage)
{
    struct reading reading = {.store = open_log(*state)};
    pthread_t reader;
    assert_int_equal(pthread_create(&reader, NULL, read_on, &reading), 0);
    for (uint64_t index = 1; index <= 5000; index++) {
        append(reading.store, index, 1);
        if (log_store_wants_move(reading.store)) {
            move_to_tables(reading.store, index > 8 ? index - 8 : 0);
        }
    }
    atomic_store(&reading.ends, true);
    assert_int_equal(pthread_join(reader, NULL), 0);
    assert_true(reading.reads > 10);
    log_store_close(reading.store);
}

BEFORE_TESTS()
{
    temp_directory_prefer_memory();
}
