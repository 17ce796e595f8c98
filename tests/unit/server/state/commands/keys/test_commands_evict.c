/* test_commands_evict.c: kvd.evict takes a key only if nothing has changed since it was chosen. */
#include "commands_testing.h"
#include "evict.h"
#include "unit_test.h"

static void name_caches(struct commands_testing *testing, const char *list)
{
    const struct argument arguments[] = {argument_of_text("config"), argument_of_text("set"),
                                         argument_of_text("cache-databases"), argument_of_text(list)};
    assert_string_equal(
        commands_run_command(testing, command_by_opcode(COMMAND_OPCODE_CLUSTER_CONFIG), arguments, 4),
        "+OK\r\n");
}

/* Sets the keys a and b, and chooses both. */
static void choose(struct commands_testing *testing, uint8_t versions[2 * MAP_VERSION_BYTES])
{
    expect(testing, "SET a 1 PX 100", "+OK\r\n");
    expect(testing, "SET b 1 PX 200", "+OK\r\n");
    for (size_t i = 0; i < 2; i++) {
        struct map_value value;
        assert_true(map_look(testing->map, 0, (const uint8_t *)&"ab"[i], 1, &value));
        map_version_write(versions + i * MAP_VERSION_BYTES, value.version);
    }
}

static const char *evict(struct commands_testing *testing, const uint8_t *versions, size_t size)
{
    const struct argument arguments[] = {
        argument_of_text("kvd.evict"), {versions, size}, argument_of_text("a"), argument_of_text("b")};
    return commands_run_command(testing, command_by_opcode(COMMAND_OPCODE_EVICT), arguments, 4);
}

COMMANDS_TEST(only_caches_lose_keys)
{
    uint8_t versions[2 * MAP_VERSION_BYTES];
    choose(*state, versions);
    name_caches(*state, "1");
    assert_string_equal(evict(*state, versions, sizeof versions), ":0\r\n");
    name_caches(*state, "0,1");
    assert_string_equal(evict(*state, versions, sizeof versions - 1), "-ERR syntax error\r\n");
    expect(*state, "DBSIZE", ":2\r\n");
    assert_string_equal(evict(*state, versions, sizeof versions), ":2\r\n");
    expect(*state, "DBSIZE", ":0\r\n");
}

COMMANDS_TEST(a_key_that_was_written_or_has_expired_is_left)
{
    struct commands_testing *testing = *state;
    uint8_t versions[2 * MAP_VERSION_BYTES];
    name_caches(testing, "0");
    choose(testing, versions);
    expect(testing, "PERSIST b", ":1\r\n");
    testing->log_time_ms += 100;
    assert_string_equal(evict(testing, versions, sizeof versions), ":0\r\n");
    expect(testing, "DBSIZE", ":2\r\n");
}
