/* test_commands_server.c */
#include "commands_testing.h"
#include "unit_test.h"

#include <stdio.h>

COMMANDS_TEST(config_answers_what_redis_tools_ask)
{
    struct commands_testing *testing = *state;
    expect(testing, "CONFIG GET save", "*2\r\n$4\r\nsave\r\n$0\r\n\r\n");
    expect(testing, "CONFIG GET appendonly", "*2\r\n$10\r\nappendonly\r\n$3\r\nyes\r\n");
    expect(testing, "config get SAVE append*",
           "*6\r\n$11\r\nappendfsync\r\n$6\r\nalways\r\n$10\r\nappendonly\r\n$3\r\nyes\r\n$4\r\nsave\r\n$"
           "0\r\n\r\n");
    expect(testing, "CONFIG GET nothing", "*0\r\n");
    expect(testing, "CONFIG GET", "-ERR wrong number of arguments for 'config|get' command\r\n");
    testing->client.protocol = 3;
    expect(testing, "CONFIG GET save", "%1\r\n$4\r\nsave\r\n$0\r\n\r\n");
}

COMMANDS_TEST(config_tells_what_is_true_of_this_node)
{
    struct commands_testing *testing = *state;
    expect(testing, "CONFIG GET port bind",
           "*4\r\n$4\r\nbind\r\n$9\r\n127.0.0.1\r\n$4\r\nport\r\n$4\r\n7001\r\n");
    expect(testing, "CONFIG GET maxclients", "*2\r\n$10\r\nmaxclients\r\n$3\r\n100\r\n");
    expect(testing, "CONFIG GET dir", "*2\r\n$3\r\ndir\r\n$5\r\n/data\r\n");
    assert_int_equal(testing->resets, 0);
    expect(testing, "CONFIG RESETSTAT", "+OK\r\n");
    assert_int_equal(testing->resets, 1 << NODE_VIEW_RESET_COUNTS);
}

/* The node's own settings, as the runtime has them. */
static bool get_setting(void *context, uint32_t number, const char **name, const char **value)
{
    static const char *const NAMES[] = {"id", "max-clients", "parking-time"};
    char(*values)[32] = context;
    if (number >= 3) {
        return false;
    }
    *name = NAMES[number];
    *value = values[number];
    return true;
}

static bool change_settings(void *context, const struct argument *pairs, uint32_t count, uint32_t *wrong,
                            char *problem, size_t problem_bytes)
{
    char(*values)[32] = context;
    for (*wrong = 0; *wrong < count; *wrong += 2) {
        const struct argument *name = &pairs[*wrong], *value = &pairs[*wrong + 1];
        if (name->size == 2) {
            snprintf(problem, problem_bytes, "can't set immutable config");
            return false;
        }
        assert_memory_equal(name->bytes, name->size == 11 ? "max-clients" : "parking-time", name->size);
        snprintf(values[name->size == 11 ? 1 : 2], 32, "%.*s", (int)value->size, (const char *)value->bytes);
    }
    return true;
}

COMMANDS_TEST(config_set_changes_the_settings_of_the_node)
{
    struct commands_testing *testing = *state;
    char values[3][32] = {"7", "100", "1s"};
    testing->node.settings =
        (struct node_view_settings){.context = values, .get = get_setting, .change = change_settings};
    expect(testing, "CONFIG GET max-* id",
           "*4\r\n$2\r\nid\r\n$1\r\n7\r\n$11\r\nmax-clients\r\n$3\r\n100\r\n");
    expect(testing, "CONFIG SET id 7 parking-time 2s",
           "-ERR CONFIG SET failed (possibly related to argument 'parking-time') - it holds for the whole "
           "cluster: "
           "set it in a command of its own\r\n");
    testing->client.is_administrator = true;
    expect(testing, "CONFIG SET Parking-Time 2s save \"\" max-clients 50", "+OK\r\n");
    assert_string_equal(values[1], "50");
    assert_string_equal(values[2], "2s");
    expect(testing, "CONFIG SET maxclients 60", "+OK\r\n");
    assert_string_equal(values[1], "60");
    expect(testing, "CONFIG SET id 7", "+OK\r\n");
    expect(testing, "CONFIG SET id 8",
           "-ERR CONFIG SET failed (possibly related to argument 'id') - can't set immutable config\r\n");
}

static bool get_renamed(void *context, uint32_t number, const char **name, const char **value)
{
    (void)context;
    *name = "zset-max-listpack-value";
    *value = "64";
    return number == 0;
}

COMMANDS_TEST(config_knows_old_names)
{
    struct commands_testing *testing = *state;
    testing->node.settings = (struct node_view_settings){.get = get_renamed};
    expect(
        testing, "CONFIG GET *list*",
        "*4\r\n$22\r\nzset-max-ziplist-value\r\n$2\r\n64\r\n$23\r\nzset-max-listpack-value\r\n$2\r\n64\r\n");
    expect(testing, "CONFIG SET zset-max-ziplist-value 64", "+OK\r\n");
}

COMMANDS_TEST(config_set_takes_what_is_in_force_and_nothing_else)
{
    static const char *const LINES[][2] = {
        {"save \"\" appendonly YES appendfsync always maxmemory-clients 0", "+OK\r\n"},
        {"notify-keyspace-events \"\"", "+OK\r\n"},
        {"notify-keyspace-events Ex maxclients 7",
         "-ERR CONFIG SET failed (possibly related to argument "
         "'notify-keyspace-events') - it holds for the whole cluster: "
         "set it in a command of its own\r\n"},
        {"appendonly yes appendfsync no", "-ERR CONFIG SET failed (possibly related to argument "
                                          "'appendfsync') - can't set immutable config: here "
                                          "it is always 'always'\r\n"},
        {"save \"\" SAVE \"\"",
         "-ERR CONFIG SET failed (possibly related to argument 'SAVE') - duplicate parameter\r\n"},
        {"appendfsync no SAVE 1 save 1",
         "-ERR CONFIG SET failed (possibly related to argument 'save') - duplicate parameter\r\n"},
        {"nothing 1", "-ERR Unknown option or number of arguments for CONFIG SET - 'nothing'\r\n"},
        {"save", "-ERR wrong number of arguments for 'config|set' command\r\n"},
        {"save \"\" appendonly", "-ERR syntax error\r\n"},
    };
    for (size_t i = 0; i < sizeof LINES / sizeof LINES[0]; i++) {
        char line[200];
        snprintf(line, sizeof line, "CONFIG SET %s", LINES[i][0]);
        expect(*state, line, LINES[i][1]);
    }
}

COMMANDS_TEST(memory_usage_is_what_a_key_takes_of_the_file)
{
    struct commands_testing *testing = *state;
    expect(testing, "MEMORY USAGE k", "$-1\r\n");
    expect(testing, "SET k 12345", "+OK\r\n");
    expect(testing, "MEMORY USAGE k", ":49\r\n"); /* 2 + 32 + 5, and 8 + 2 */
    expect(testing, "SET k 12345 PX 10", "+OK\r\n");
    expect(testing, "memory usage k SAMPLES 5", ":59\r\n");
    testing->log_time_ms += 10;
    expect(testing, "MEMORY USAGE k", "$-1\r\n");
    expect(testing, "MEMORY USAGE k SAMPLES", "-ERR syntax error\r\n");
    expect(testing, "MEMORY USAGE k SAMPLES -1", "-ERR syntax error\r\n");
    expect(testing, "MEMORY USAGE k SAMPLES x", "-ERR value is not an integer or out of range\r\n");
    expect(testing, "MEMORY USAGE", "-ERR wrong number of arguments for 'memory|usage' command\r\n");
    expect(testing, "COMMAND GETKEYS MEMORY USAGE k", "*1\r\n$1\r\nk\r\n");
    expect(testing, "COMMAND GETKEYS MEMORY HELP", "-ERR The command has no key arguments\r\n");
}

COMMANDS_TEST(time_is_seconds_and_microseconds)
{
    expect(*state, "TIME", "*2\r\n$10\r\n1700000000\r\n$6\r\n123456\r\n");
    expect(*state, "TIME x", "-ERR wrong number of arguments for 'time' command\r\n");
}
