/* test_storage_power_cut.c: the power goes at every call that changes the disk, while a node starts for the
 * first time, writes checkpoints, compacts, installs a snapshot, restores a backup; and soon after a node
 * was killed and started again, which has read what nobody had synced yet. It must start, with all that was
 * promised.
 */
#include "backup_restore.h"
#include "backup_testing.h"
#include "map_compaction.h"
#include "storage_nodes.h"
#include "torn_disk.h"
#include "unit_test.h"

enum { CALLS_MAX = 3000 };

/* How much of what was not synced is lost: all, some, next to nothing. */
static unsigned lost_percent(int number)
{
    static const unsigned percents[] = {100, 50, 10, 0};
    return percents[number % 4];
}

/* Does this until the power goes at the k-th call. False: there are fewer. */
static bool cut_at(int k, const char *path, void (*body)(void *context), void *context)
{
    torn_disk_arm(path, TORN_DISK_POWER, k);
    body(context);
    const bool was_cut = torn_disk_disarm();
    torn_disk_lose(path, (uint64_t)k, lost_percent(k));
    return was_cut;
}

/* ---- the first start ---- */

static const struct log_identity IDENTITY = {.node_id = 1, .disk_id = 2};

static void start(void *context)
{
    struct node_stores stores;
    struct storage_error error;
    enum storage_status status = node_try_open(context, &stores, &error);
    if (status == STORAGE_OK) {
        status = log_store_write_identity(stores.log, &IDENTITY, &error);
    }
    assert_true(status == STORAGE_OK || torn_disk.power_is_off);
    node_close(&stores);
}

TEST_IN_DIRECTORY(a_first_start_that_loses_power_at_every_call_is_made_up_for)
{
    bool was_cut = true;
    int k = 0;
    for (; was_cut; k++) {
        char name[16];
        (void)snprintf(name, sizeof name, "node-%d", k);
        char *path = temp_directory_join(*state, name);
        was_cut = cut_at(k, path, start, path);
        for (int again = 0; again < 2; again++) { /* the second time with what the first one wrote */
            struct node_stores stores;
            struct storage_error error = {{0}};
            node_open(path, &stores);
            assert_int_equal(testing_log_state(stores.log).last.index, (uint64_t)again);
            assert_ok(testing_append(stores.log, (uint64_t)again + 1, 1, "entry", 5, &error), error);
            assert_ok(log_store_write_identity(stores.log, &IDENTITY, &error), error);
            node_close(&stores);
        }
        temp_directory_remove(path);
        assert_true(k < CALLS_MAX);
    }
    assert_true(k > 20);
}

/* ---- files without content ---- */

/* As an older kvd left it: the length was on the disk, the first pages were not. */
static void make_zeros(const char *node, const char *name)
{
    struct stat information;
    char *path = temp_directory_join(node, name);
    assert_int_equal(stat(path, &information), 0);
    assert_int_equal(truncate(path, 0), 0);
    assert_int_equal(truncate(path, information.st_size), 0);
    free(path);
}

static enum storage_status try_start(const char *node, uint64_t *last, uint64_t *applied)
{
    struct node_stores stores;
    struct storage_error error;
    const enum storage_status status = node_try_open(node, &stores, &error);
    if (status == STORAGE_OK) {
        *last = testing_log_state(stores.log).last.index;
        *applied = map_get_meta(stores.map)->applied_index;
    }
    node_close(&stores);
    return status;
}

TEST_IN_DIRECTORY(a_log_of_zeros_was_never_used)
{
    uint64_t last = 1;
    uint64_t applied = 1;
    char *path = temp_directory_join(*state, "log");
    assert_int_equal(mkdir(path, 0700), 0);
    char *file = temp_directory_join(path, "data.mdb");
    assert_int_equal(close(open(file, O_CREAT | O_WRONLY, 0600)), 0);
    assert_int_equal(truncate(file, 2433024), 0);
    assert_int_equal(try_start(*state, &last, &applied), STORAGE_OK);
    assert_int_equal(last + applied, 0);
    free(file);
    free(path);
}

TEST_IN_DIRECTORY(a_map_of_zeros_has_applied_nothing)
{
    uint64_t last = 0;
    uint64_t applied = 1;
    node_prepare(*state);
    make_zeros(*state, "map-1/data.mdb");
    assert_int_equal(try_start(*state, &last, &applied), STORAGE_OK);
    assert_int_equal(last, NODE_OLD_LAST); /* from which it comes back */
    assert_int_equal(applied, 0);
}

TEST_IN_DIRECTORY(pitfall_27_a_log_that_was_used_and_has_only_zeros_is_damaged)
{
    uint64_t last = 0;
    uint64_t applied = 0;
    char *map = temp_directory_join(*state, "map-1");
    node_prepare(*state);
    make_zeros(*state, "log/data.mdb");
    assert_int_equal(try_start(*state, &last, &applied), STORAGE_CORRUPT);
    temp_directory_remove(map); /* the journal says it too */
    assert_int_equal(try_start(*state, &last, &applied), STORAGE_CORRUPT);
}

TEST_IN_DIRECTORY(pitfall_27_a_file_that_lost_its_first_pages_is_damaged)
{
    static const char *const names[] = {"log/data.mdb", "map-1/data.mdb"};
    static const uint8_t zeros[2 * 4096];
    uint64_t last = 0;
    uint64_t applied = 0;
    for (size_t i = 0; i < 2; i++) {
        char *node = temp_directory_join(*state, i == 0 ? "first" : "second");
        node_prepare(node);
        char *path = temp_directory_join(node, names[i]);
        int file = open(path, O_WRONLY);
        assert_int_equal(pwrite(file, zeros, sizeof zeros, 0), sizeof zeros);
        close(file);
        assert_int_equal(try_start(node, &last, &applied), STORAGE_CORRUPT);
        free(path);
        free(node);
    }
}

TEST_IN_DIRECTORY(pitfall_27_a_map_that_was_cut_to_its_first_pages_is_damaged)
{
    uint64_t last = 0;
    uint64_t applied = 0;
    char *path = temp_directory_join(*state, "map-1/data.mdb");
    node_prepare(*state);
    assert_int_equal(truncate(path, 2 * sysconf(_SC_PAGESIZE)), 0);
    assert_int_equal(try_start(*state, &last, &applied), STORAGE_CORRUPT);
    free(path);
}

/* ---- checkpoints ---- */

enum { CHECKPOINT_ENTRIES = 40, CHECKPOINTS = 4 };

struct checkpoints {
    const char *path;
    uint64_t promised; /* entries of the last one that was written */
};

static void write_checkpoints(void *context)
{
    struct checkpoints *checkpoints = context;
    struct node_stores stores;
    struct storage_error error;
    bool goes_on = node_try_open(checkpoints->path, &stores, &error) == STORAGE_OK;
    for (int i = 0; i < CHECKPOINTS && goes_on && !torn_disk.power_is_off; i++) {
        for (int entry = 0; entry < CHECKPOINT_ENTRIES; entry++) {
            node_apply_next(stores.map);
        }
        struct map_checkpoint *checkpoint = map_freeze(stores.map);
        goes_on = map_checkpoint_write(checkpoint, &error) == STORAGE_OK;
        if (goes_on && !torn_disk.power_is_off) {
            checkpoints->promised = map_checkpoint_index(checkpoint);
        }
        map_checkpoint_finish(stores.map, checkpoint);
    }
    node_close(&stores);
}

/* The map is that of one checkpoint, with whole trees. It goes on from there, and no dead node stays. */
TEST_IN_DIRECTORY(checkpoints_that_lose_power_at_every_call_keep_trees_whole)
{
    enum { LAST = NODE_OLD_APPLIED + CHECKPOINTS * CHECKPOINT_ENTRIES };
    char *source = temp_directory_join(*state, "source");
    struct map *map = testing_open_map(source, TESTING_MAP_BYTES);
    uint64_t digests[CHECKPOINTS + 1];
    for (unsigned i = 0; i <= CHECKPOINTS; i++) {
        node_apply_to(map, NODE_OLD_APPLIED + i * CHECKPOINT_ENTRIES);
        digests[i] = map_digest(map);
    }
    (void)testing_sweep(map);
    const uint64_t nodes = map_stored_nodes(map);
    map_close(map);
    unsigned seen = 0;
    bool was_cut = true;
    for (int k = 0; was_cut; k++) {
        char *path = temp_directory_join(*state, "node");
        struct checkpoints context = {.path = path, .promised = NODE_OLD_APPLIED};
        struct node_stores stores;
        node_prepare(path);
        was_cut = cut_at(k, path, write_checkpoints, &context);
        node_open(path, &stores);
        const uint64_t applied = map_get_meta(stores.map)->applied_index;
        const uint64_t written = (applied - NODE_OLD_APPLIED) / CHECKPOINT_ENTRIES;
        assert_true(applied == context.promised || applied == context.promised + CHECKPOINT_ENTRIES);
        assert_int_equal(map_digest(stores.map), digests[written]);
        testing_assert_counts(stores.map);
        seen |= 1U << written;
        node_apply_to(stores.map, LAST);
        (void)testing_sweep(stores.map);
        assert_int_equal(map_digest(stores.map), digests[CHECKPOINTS]);
        assert_int_equal(map_stored_nodes(stores.map), nodes);
        node_close(&stores);
        temp_directory_remove(path);
        assert_true(k < CALLS_MAX);
    }
    assert_true(nodes > 10);
    assert_int_equal(seen, (2U << CHECKPOINTS) - 1);
    free(source);
}

/* ---- a compaction ---- */

enum { COMPACTION_ENTRIES = 4, COMPACTION_CHECKPOINTS_MAX = 20 };

static void write_checkpoint(struct map *map, struct checkpoints *checkpoints)
{
    for (int entry = 0; entry < COMPACTION_ENTRIES; entry++) {
        node_apply_next(map);
    }
    testing_checkpoint(map);
    checkpoints->promised = torn_disk.power_is_off ? checkpoints->promised : map_durable_index(map);
}

/* A checkpoint follows each step, and the end. */
static void compact(void *context)
{
    struct checkpoints *checkpoints = context;
    struct node_stores stores;
    struct map_compaction_progress progress = {0};
    struct storage_error error = {{0}};
    node_open(checkpoints->path, &stores);
    struct map_compaction *compaction = map_compaction_create(stores.map);
    while (!progress.is_whole && !torn_disk.power_is_off) {
        assert_ok(map_compaction_step(compaction, 1500, &progress, &error), error);
        write_checkpoint(stores.map, checkpoints);
    }
    if (!torn_disk.power_is_off) {
        assert_int_equal(map_compaction_switch(compaction), MAP_COMPACTION_SWITCHED);
        assert_ok(map_compaction_end(compaction, &error), error);
        write_checkpoint(stores.map, checkpoints);
    }
    map_compaction_destroy(compaction);
    node_close(&stores);
}

static ino_t inode_of_map(const char *node)
{
    struct stat information;
    char *path = temp_directory_join(node, "map-1/data.mdb");
    assert_int_equal(stat(path, &information), 0);
    free(path);
    return information.st_ino;
}

TEST_IN_DIRECTORY(a_compaction_that_loses_power_at_every_call_loses_no_checkpoint)
{
    char *source = temp_directory_join(*state, "source");
    struct map *map = testing_open_map(source, TESTING_MAP_BYTES);
    uint64_t digests[COMPACTION_CHECKPOINTS_MAX];
    for (unsigned i = 0; i < COMPACTION_CHECKPOINTS_MAX; i++) {
        node_apply_to(map, NODE_OLD_APPLIED + i * COMPACTION_ENTRIES);
        digests[i] = map_digest(map);
    }
    map_close(map);
    int counts[2] = {0}; /* of the old file, and of the new one */
    bool was_cut = true;
    for (int k = 0; was_cut; k++) {
        char *path = temp_directory_join(*state, "node");
        struct checkpoints context = {.path = path, .promised = NODE_OLD_APPLIED};
        struct node_stores stores;
        node_prepare(path);
        const ino_t old_file = inode_of_map(path);
        was_cut = cut_at(k, path, compact, &context);
        node_open(path, &stores);
        const uint64_t applied = map_get_meta(stores.map)->applied_index;
        const uint64_t written = (applied - NODE_OLD_APPLIED) / COMPACTION_ENTRIES;
        assert_true(applied == context.promised || applied == context.promised + COMPACTION_ENTRIES);
        assert_true(written < COMPACTION_CHECKPOINTS_MAX);
        assert_int_equal(map_digest(stores.map), digests[written]);
        testing_assert_counts(stores.map);
        assert_int_equal(node_count_maps(path), 1);
        counts[inode_of_map(path) != old_file]++;
        node_close(&stores);
        temp_directory_remove(path);
        assert_true(k < CALLS_MAX);
    }
    assert_true(counts[0] > 20 && counts[1] > 1);
    free(source);
}

/* ---- snapshots and backups ---- */

struct install {
    const char *path;
    const struct testing_chunks *chunks;
};

static void install(void *context)
{
    const struct install *install = context;
    struct node_stores stores;
    struct storage_error error;
    bool committed = false;
    if (node_try_open(install->path, &stores, &error) == STORAGE_OK) {
        (void)!node_install(&stores, install->chunks, &committed, &error);
    }
    node_close(&stores);
}

TEST_IN_DIRECTORY(pitfall_12_an_install_that_loses_power_at_every_call_leaves_the_old_or_the_new_state)
{
    struct map_meta *meta = NULL;
    struct testing_chunks *chunks = node_make_chunks(*state, "source", 20, &meta);
    int new_count = 0;
    bool was_cut = true;
    int k = 0;
    for (; was_cut; k++) {
        char *path = temp_directory_join(*state, "node");
        struct install context = {.path = path, .chunks = chunks};
        node_prepare(path);
        was_cut = cut_at(k, path, install, &context);
        const bool is_new = node_is_new(path, meta);
        assert_true(is_new || was_cut);
        new_count += is_new ? 1 : 0;
        temp_directory_remove(path);
        assert_true(k < CALLS_MAX);
    }
    assert_true(new_count > 1 && k - new_count > 20);
    testing_chunks_free(chunks);
    free(meta);
}

struct files {
    char *backup;
    char *data;
};

static enum storage_status try_restore(const struct files *files, struct storage_error *error)
{
    static const struct log_identity new_cluster = {.node_id = 9,
                                                    .disk_id = 77,
                                                    .formation = LOG_FORMATION_FORMED,
                                                    .cluster_id = {3, 4},
                                                    .members_count = 1,
                                                    .members = {{9, 77}}};
    struct backup_summary summary;
    const struct backup_restore restore = {.file = files->backup,
                                           .data = files->data,
                                           .identity = &new_cluster,
                                           .membership = (const uint8_t *)"me",
                                           .membership_size = 2,
                                           .log_map_bytes = TESTING_MAP_BYTES,
                                           .map_bytes = TESTING_MAP_BYTES};
    return backup_restore(&restore, &summary, error);
}

static void restore(void *context)
{
    struct storage_error error;
    (void)!try_restore(context, &error);
}

TEST_IN_DIRECTORY(a_restore_that_loses_power_at_every_call_is_done_or_can_be_done_again)
{
    char *source = temp_directory_join(*state, "source");
    struct files files = {.backup = temp_directory_join(*state, "backup"),
                          .data = temp_directory_join(*state, "data")};
    struct map *map = testing_open_map(source, TESTING_MAP_BYTES);
    const struct backup_head head = {.cluster_id = {1, 2}, .node_id = 3};
    struct storage_error error = {{0}};
    node_apply_to(map, 60);
    assert_ok(testing_write_backup(map, &head, files.backup, &error), error);
    map_close(map);
    int done_count = 0;
    bool was_cut = true;
    int k = 0;
    for (; was_cut; k++) {
        struct node_stores stores;
        was_cut = cut_at(k, files.data, restore, &files);
        const enum storage_status status = try_restore(&files, &error);
        done_count += status == STORAGE_INCOMPATIBLE ? 1 : 0; /* it belongs to a node */
        assert_true(status == STORAGE_OK || status == STORAGE_INCOMPATIBLE);
        node_open(files.data, &stores);
        assert_int_equal(map_get_meta(stores.map)->applied_index, 60);
        testing_assert_counts(stores.map);
        node_close(&stores);
        temp_directory_remove(strdup(files.data));
        assert_true(k < CALLS_MAX);
    }
    assert_true(done_count > 0 && k - done_count > 20);
    free(files.backup);
    free(files.data);
    free(source);
}

/* ---- killed, started again, and then the power goes ---- */

enum { ENTRIES_PER_LIFE = 30, ENTRIES_KEPT = 12 };

struct life {
    const char *path;
    uint64_t found;    /* the last entry when it started: others may hear that it has it */
    uint64_t promised; /* the last one that it knew to be durable */
};

static uint32_t size_of_entry(uint64_t index)
{
    return index % 5 == 0 ? 20 : 3000;
}

static void fill_entry(uint64_t index, uint8_t bytes[3000])
{
    memset(bytes, (int)(index % 251), 3000);
}

static void move_if_wanted(struct log_store *log, const struct log_write *compaction)
{
    struct storage_error error;
    if (log_store_wants_move(log)) {
        (void)!log_store_move_journal(log, compaction, &error);
    }
}

/* Appends, moves the journal, drops old entries: until it has done enough, or the end comes. */
static void live(void *context)
{
    struct life *life = context;
    struct node_stores stores;
    struct storage_error error = {{0}};
    if (node_try_open(life->path, &stores, &error) != STORAGE_OK) {
        if (!torn_disk.power_is_off) {
            fail_msg("%s", error.text);
        }
        node_close(&stores);
        return;
    }
    life->found = testing_log_state(stores.log).last.index;
    if (!torn_disk.power_is_off) {
        assert_true(life->found >= life->promised);
        life->promised = life->found;
    }
    for (int i = 0; i < ENTRIES_PER_LIFE && !torn_disk.power_is_off; i++) {
        uint8_t bytes[3000];
        const uint64_t index = testing_log_state(stores.log).last.index + 1;
        const struct log_write compaction = {.compact_to = index > ENTRIES_KEPT ? index - ENTRIES_KEPT : 0,
                                             .compact_entries_max = 100};
        fill_entry(index, bytes);
        assert_ok(testing_append(stores.log, index, 1, bytes, size_of_entry(index), &error), error);
        if (!torn_disk.power_is_off) {
            life->promised = index;
            move_if_wanted(stores.log, &compaction);
        }
    }
    node_close(&stores); /* without settling: as if it was killed */
}

static void check_entry(void *context, const struct log_entry *entry)
{
    uint8_t bytes[3000];
    fill_entry(entry->id.index, bytes);
    assert_int_equal(entry->size, size_of_entry(entry->id.index));
    assert_memory_equal(entry->bytes, bytes, entry->size);
    ++*(uint64_t *)context;
}

static void check_life(const struct life *life)
{
    struct node_stores stores;
    struct storage_error error = {{0}};
    node_open(life->path, &stores);
    const struct log_store_state state = testing_log_state(stores.log);
    uint64_t count = 0;
    assert_true(state.last.index >= life->promised);
    if (state.last.index > state.base.index) {
        assert_ok(log_store_read(stores.log, state.base.index + 1, state.last.index, SIZE_MAX, check_entry,
                                 &count, &error),
                  error);
    }
    assert_int_equal(count, state.last.index - state.base.index);
    node_close(&stores);
}

/* False: fewer calls were made before it was killed. */
static bool kill_then_cut(const char *path, int kill_at, int cut_after)
{
    struct life life = {.path = path};
    torn_disk_arm(path, TORN_DISK_POWER, kill_at);
    live(&life);
    const bool was_killed = torn_disk_disarm();
    torn_disk_kill(path);
    (void)cut_at(cut_after, path, live, &life);
    check_life(&life);
    return was_killed;
}

TEST_IN_DIRECTORY(a_node_that_was_killed_and_started_again_loses_nothing_when_the_power_goes)
{
    uint64_t random = 1;
    bool was_killed = true;
    int k = 0;
    for (; was_killed; k++) {
        for (int i = 0; i < 2; i++) { /* soon after, or some time */
            char *path = temp_directory_join(*state, "node");
            was_killed = kill_then_cut(path, k, (int)testing_random_below(&random, i == 0 ? 30 : 150));
            temp_directory_remove(path);
        }
        assert_true(k < CALLS_MAX);
    }
    assert_true(k > 40);
}

BEFORE_TESTS()
{
    temp_directory_prefer_memory();
}
