/* test_turn_log_replay.c: a replay refuses entries that it cannot apply as the cluster did. */
#include "command.h"
#include "command_codec.h"
#include "entry_codec.h"
#include "log_replay.h"
#include "raft.h"
#include "temp_directory.h"
#include "unit_test.h"

#include <string.h>

/* One command on a new map. */
static void expect(uint8_t type, uint16_t rules, uint16_t opcode, bool has_digest,
                   enum storage_status expected, const char *words)
{
    uint8_t bytes[64];
    char *directory = temp_directory_create();
    const struct map_options options = {
        .directory = directory, .map_bytes = 1 << 24, .buffer_bytes_max = 1 << 20};
    const struct argument key = argument_of_text("key");
    const struct archive_entry entry = {.index = 1,
                                        .term = 1,
                                        .type = type,
                                        .has_digest = has_digest,
                                        .bytes = bytes,
                                        .size = (uint32_t)(ENTRY_HEADER_BYTES + command_codec_size(&key, 1))};
    struct storage_error error = {{0}};
    struct map *map = NULL;
    struct log_replay *replay = NULL;
    entry_codec_write_header(bytes, &(struct entry_header){rules, 1, 1000});
    command_codec_write(bytes + ENTRY_HEADER_BYTES, opcode, &key, 1);
    assert_int_equal(map_open(&options, &map, &error), STORAGE_OK);
    assert_int_equal(log_replay_create(map, &replay, &error), STORAGE_OK);
    assert_int_equal(log_replay_apply(replay, &entry, &error), expected);
    assert_non_null(strstr(error.text, words));
    if (expected == STORAGE_OK) {
        assert_int_equal(log_replay_save(replay, &error), STORAGE_OK);
        assert_true(map_durable_index(map) == 1 && map_all_keys(map) == 1);
    }
    log_replay_destroy(replay);
    temp_directory_remove(directory);
}

TEST(test_what_cannot_be_applied_is_refused)
{
    const struct argument name = argument_of_text("incr");
    const uint16_t incr = command_find(name.bytes, name.size)->opcode;
    expect(RAFT_ENTRY_COMMANDS, COMMAND_RULES_VERSION, incr, false, STORAGE_OK, "");
    expect(RAFT_ENTRY_COMMANDS, COMMAND_RULES_VERSION, incr, true, STORAGE_CORRUPT, "but the cluster had");
    expect(RAFT_ENTRY_COMMANDS, COMMAND_RULES_VERSION, 65000, false, STORAGE_CORRUPT, "makes no sense");
    expect(RAFT_ENTRY_COMMANDS, COMMAND_RULES_VERSION + 1, incr, false, STORAGE_INCOMPATIBLE, "newer kvd");
    expect(9, COMMAND_RULES_VERSION, incr, false, STORAGE_INCOMPATIBLE, "newer kvd");
}
