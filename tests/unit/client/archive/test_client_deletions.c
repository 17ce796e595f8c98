/* test_client_deletions.c: kvcli knows the server's opcodes, and survives entries that are cut anywhere. */
#include "command.h"
#include "deletions.h"
#include "entry_codec.h"
#include "entry_times.h"
#include "unit_test.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

TEST(test_the_opcodes_are_those_of_the_server)
{
    for (size_t i = 0; i < DELETING_COMMANDS_COUNT; i++) {
        const struct command *command = command_by_opcode(DELETING_COMMANDS[i].opcode);
        assert_non_null(command);
        assert_int_equal(strcasecmp(command->name, DELETING_COMMANDS[i].name), 0);
    }
    for (unsigned opcode = 0; opcode <= UINT16_MAX; opcode++) {
        const struct command *command = command_by_opcode((uint16_t)opcode);
        const uint64_t flags = COMMAND_TRANSACTION | COMMAND_WRITE;
        assert_int_equal(command != NULL && (command->flags & flags) == flags,
                         opcode == DELETIONS_OPCODE_MULTI || opcode == DELETIONS_OPCODE_SCRIPT ||
                             opcode == DELETIONS_OPCODE_POP);
    }
    assert_int_equal(DELETIONS_OPCODE_SCRIPT, COMMAND_OPCODE_EFFECTS);
    assert_int_equal(ENTRY_TIMES_OPCODE_CLOCK, COMMAND_OPCODE_CLOCK);
}

TEST(test_only_a_whole_command_matches)
{
    uint8_t inner[64], entry[128];
    const struct argument key = argument_of_text("key");
    const struct deletion_query query = {.database = 0, .key = &key};
    const struct argument outer[] = {argument_of_text(""), {inner, command_codec_size(&key, 1)}};
    const size_t size = ENTRY_HEADER_BYTES + command_codec_size(outer, 2);
    command_codec_write(inner, 201, &key, 1);
    entry_codec_write_header(entry, &(struct entry_header){.commands_count = 1});
    command_codec_write(entry + ENTRY_HEADER_BYTES, DELETIONS_OPCODE_MULTI, outer, 2);
    assert_non_null(deletions_find(&query, entry, size).command);
    for (size_t cut = 1; cut < size; cut++) {
        uint8_t *copy = memcpy(malloc(cut), entry, cut);
        assert_null(deletions_find(&query, copy, cut).command);
        free(copy);
    }
}
