/* test_entries_look_ahead.c: cold pages are read together, and the drafts for that change nothing. */
#include "application.h"
#include "command_categories.h"
#include "log_replay.h"
#include "log_replay_internal.h"
#include "replica_state.h"
#include "temp_directory.h"
#include "unit_test.h"

#include <stdio.h>
#include <string.h>

enum { KEYS_COUNT = 600, ITEMS_COUNT = 40, WORDS_MAX = 32, LINE_BYTES = 512 };

static const struct kind {
    enum command_group group;
    const char *name, *before_item, *after_item; /* of a command that adds an item */
} KINDS[] = {
    {GROUP_HASH, "hset", "", " value"},
    {GROUP_LIST, "lpush", "", ""},
    {GROUP_SET, "sadd", "", ""},
    {GROUP_SORTED_SET, "zadd", "1.5 ", ""},
    {GROUP_STREAM, "xadd", "* field ", ""},
    {GROUP_STRING, "append", "", ""},
};

static void add_entry(struct archive_log *log, const struct command_call *call)
{
    uint8_t bytes[2 * LINE_BYTES];
    const size_t size = ENTRY_HEADER_BYTES + command_call_size(call);
    assert_true(size <= sizeof bytes);
    entry_codec_write_header(bytes, &(struct entry_header){COMMAND_RULES_VERSION, 1, 1000});
    command_call_write(bytes + ENTRY_HEADER_BYTES, call);
    archive_log_add(log, &(struct archive_entry){.index = log->last + 1,
                                                 .term = 1,
                                                 .type = RAFT_ENTRY_COMMANDS,
                                                 .size = (uint32_t)size,
                                                 .bytes = bytes});
}

/* An entry with one command, as a client without a pipeline causes it. */
static void add_line(struct archive_log *log, char *line)
{
    struct argument words[WORDS_MAX] = {{0}};
    uint32_t count = 0;
    for (char *rest = line, *word; count < WORDS_MAX && (word = strsep(&rest, " ")) != NULL;) {
        words[count++] = argument_of_text(word);
    }
    add_entry(log, &(struct command_call){command_find(words[0].bytes, words[0].size), words, count, 0});
}

static void add_items(struct archive_log *log, const struct kind *kind, int keys_count, int first, int end)
{
    for (int item = first; item < end; item++) {
        for (int i = 0; i < keys_count; i++) {
            char line[LINE_BYTES];
            (void)snprintf(line, sizeof line, "%s k%d %s%0300d%s", kind->name, i * 7 % keys_count,
                           kind->before_item, item, kind->after_item);
            add_line(log, line);
        }
    }
}

struct outcome {
    uint64_t digest, waits_count, work;
    uint64_t last_seen; /* the last entry that was looked at */
};

struct plan {
    uint64_t saved; /* there is a checkpoint after this entry. Waits and work count from there */
    enum page_checks_mode checks;
    const char *skipped;         /* the setting */
    struct archive_log *decided; /* has a decision that stands later in the log */
    struct log_replay_end end;
};

static struct plan plan_of(uint64_t saved, enum page_checks_mode checks)
{
    return (struct plan){.saved = saved, .checks = checks, .end = {UINT64_MAX, UINT64_MAX}};
}

static struct outcome replay_log(struct archive_log *log, struct plan plan)
{
    char *directory = temp_directory_create();
    const struct map_options options = {
        .directory = directory, .map_bytes = 1 << 28, .buffer_bytes_max = 1 << 26, .checks = plan.checks};
    struct storage_error error = {{0}};
    struct map *map = NULL;
    struct log_replay *replay = NULL;
    assert_int_equal(map_open(&options, &map, &error), STORAGE_OK);
    assert_int_equal(log_replay_create(map, &replay, &error), STORAGE_OK);
    struct map_task *task = &replay->replica->application->task.map;
    replay->replica->options.skipped_commands = plan.skipped;
    if (plan.decided != NULL) {
        struct archive_entry decision;
        archive_log_rewind(plan.decided);
        assert_true(archive_log_next(plan.decided, &decision));
        log_replay_note_skips(replay, &decision);
    }
    uint64_t work_begin = 0;
    archive_log_rewind(log);
    for (struct archive_entry entry;
         archive_log_next(log, &entry) && !log_replay_ends_at(plan.end, &entry);) {
        if (entry.index > plan.saved) {
            log_replay_look_ahead(replay, &entry, log, plan.end);
        }
        assert_int_equal(log_replay_apply(replay, &entry, &error), STORAGE_OK);
        if (entry.index == plan.saved) {
            assert_int_equal(log_replay_save(replay, &error), STORAGE_OK);
            task->pauses_count = 0;
            work_begin = map_work_bytes(map);
        }
    }
    const struct outcome outcome = {map_digest(map), task->pauses_count, map_work_bytes(map) - work_begin,
                                    replay->replica->application->look_ahead.end.index};
    log_replay_destroy(replay);
    temp_directory_remove(directory);
    return outcome;
}

TEST(small_entries_of_each_type_share_their_waits_for_the_disk)
{
    for (const struct kind *kind = KINDS; kind < KINDS + sizeof KINDS / sizeof *KINDS; kind++) {
        struct archive_log log = {0};
        add_items(&log, kind, KEYS_COUNT, 0, ITEMS_COUNT);
        const uint64_t saved = log.last;
        add_items(&log, kind, KEYS_COUNT, ITEMS_COUNT, ITEMS_COUNT + 1);
        const struct outcome cold = replay_log(&log, plan_of(saved, PAGE_CHECKS_SIMULATED));
        assert_int_equal(cold.digest, replay_log(&log, plan_of(saved, PAGE_CHECKS_NEVER)).digest);
        assert_in_range(cold.waits_count, 1, KEYS_COUNT * 15 / 100);
        archive_log_deinit(&log);
    }
}

TEST(no_command_is_tried_while_one_may_be_skipped)
{
    struct archive_log log = {0};
    add_items(&log, &KINDS[0], KEYS_COUNT, 0, ITEMS_COUNT);
    const uint64_t saved = log.last;
    add_items(&log, &KINDS[0], KEYS_COUNT, ITEMS_COUNT, ITEMS_COUNT + 1);
    struct plan plan = plan_of(saved, PAGE_CHECKS_SIMULATED);
    plan.skipped = "99999.0:hset";
    assert_true(replay_log(&log, plan).waits_count > KEYS_COUNT / 4);

    struct archive_log decided = {0};
    const struct command *skip = command_by_opcode(COMMAND_OPCODE_SKIP);
    const struct argument words[] = {command_name_argument(skip), argument_of_text("99999.0:hset")};
    add_entry(&decided, &(struct command_call){skip, words, 2, 0});
    plan.skipped = NULL;
    plan.decided = &decided;
    assert_true(replay_log(&log, plan).waits_count > KEYS_COUNT / 4);
    archive_log_deinit(&decided);
    archive_log_deinit(&log);
}

TEST(a_restore_tries_nothing_beyond_its_end)
{
    struct archive_log log = {0};
    add_items(&log, &KINDS[0], KEYS_COUNT, 0, ITEMS_COUNT);
    struct plan plan = plan_of(log.last, PAGE_CHECKS_SIMULATED);
    add_items(&log, &KINDS[0], KEYS_COUNT, ITEMS_COUNT, ITEMS_COUNT + 1);
    plan.end.before_index = plan.saved + LOOK_AHEAD_COMMANDS / 2;
    assert_int_equal(replay_log(&log, plan).last_seen, plan.end.before_index - 1);
    archive_log_deinit(&log);
}

/* All drafts of a look pop the same item, so none finds the next leaf. */
TEST(drafts_that_find_no_pages_add_little_work)
{
    enum { POPS_COUNT = 10000 };
    struct archive_log log = {0};
    add_items(&log, &KINDS[1], 1, 0, POPS_COUNT);
    struct plan plan = plan_of(log.last, PAGE_CHECKS_SIMULATED);
    for (int i = 0; i < POPS_COUNT; i++) {
        add_line(&log, (char[]){"rpop k0"});
    }
    const uint64_t work = replay_log(&log, plan).work;
    plan.skipped = "99999.0:hset"; /* so there are no drafts */
    assert_in_range(work, 1, replay_log(&log, plan).work * 5 / 4);
    archive_log_deinit(&log);
}

/* Its keys k, k2 and so on become neighbours of `key`. */
static void add_example(struct archive_log *log, const struct command *command, int key)
{
    char line[LINE_BYTES], example[LINE_BYTES];
    size_t size = (size_t)snprintf(line, sizeof line, "%s", command->name);
    (void)snprintf(example, sizeof example, "%s", command->example);
    for (char *rest = example, *word; (word = strsep(&rest, " ")) != NULL;) {
        const bool is_key = word[0] == 'k' && strspn(word + 1, "23456789") == strlen(word + 1);
        size += (size_t)(is_key ? snprintf(line + size, sizeof line - size, " k%d", key++)
                                : snprintf(line + size, sizeof line - size, " %s", word));
    }
    add_line(log, line);
}

TEST(each_write_of_a_collection_gives_the_same_data_after_its_drafts)
{
    enum { FEW_KEYS_COUNT = 150, KEYS_PER_COMMAND = 3 };
    const uint64_t wanted = COMMAND_WRITE | COMMAND_COLLECTION;
    uint32_t commands_count;
    const struct command *commands = command_table(&commands_count);
    for (const struct kind *kind = KINDS; kind->group != GROUP_STRING; kind++) {
        struct archive_log log = {0};
        add_items(&log, kind, FEW_KEYS_COUNT, 0, 2 * ITEMS_COUNT);
        const uint64_t saved = log.last;
        for (int key = 0; key < 4 * FEW_KEYS_COUNT;) {
            for (const struct command *command = commands; command < commands + commands_count; command++) {
                if ((command->flags & wanted) == wanted && command->group == kind->group) {
                    add_example(&log, command, key % FEW_KEYS_COUNT);
                    key += KEYS_PER_COMMAND;
                }
            }
        }
        assert_int_equal(replay_log(&log, plan_of(saved, PAGE_CHECKS_SIMULATED)).digest,
                         replay_log(&log, plan_of(saved, PAGE_CHECKS_NEVER)).digest);
        archive_log_deinit(&log);
    }
}
