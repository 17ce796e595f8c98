/* Events of keys, where time matters or Redis 7.0 has no such command. All others are compared with
 * redis-server (tests/cluster/messages/test_notifications_against_redis.py). */
#include "cluster_settings.h"
#include "command_text.h"
#include "commands_testing.h"
#include "unit_test.h"

#include <endian.h>
#include <stdio.h>

static void set_classes(struct commands_testing *testing, const char *letters)
{
    const struct command *command = command_by_opcode(COMMAND_OPCODE_CLUSTER_CONFIG);
    const struct argument arguments[] = {command_name_argument(command),
                                         {(const uint8_t *)"set", 3},
                                         {(const uint8_t *)"notify-keyspace-events", 22},
                                         {(const uint8_t *)letters, strlen(letters)}};
    assert_string_equal(commands_run_command(testing, command, arguments, 4), "+OK\r\n");
}

/* All that wait, as "name:key name:key". */
static void expect_waiting(struct commands_testing *testing, const char *expected)
{
    struct byte_buffer text = {0};
    for (; key_events_wait(&testing->events); key_events_drop_first(&testing->events)) {
        const struct key_event event = key_events_first(&testing->events);
        command_text_append(&text, "%s%s:", byte_buffer_size(&text) == 0 ? "" : " ", event.name);
        byte_buffer_append(&text, event.key.bytes, event.key.size);
    }
    byte_buffer_append(&text, "", 1);
    assert_string_equal((const char *)byte_buffer_front(&text), expected);
    byte_buffer_deinit(&text);
}

static void expect_events(struct commands_testing *testing, const char *line, const char *expected)
{
    (void)commands_run(testing, line);
    expect_waiting(testing, expected);
}

static void purge(struct commands_testing *testing)
{
    const uint64_t bytes = htole64(testing->log_time_ms);
    const struct command *command = command_by_opcode(COMMAND_OPCODE_PURGE);
    const struct argument arguments[] = {command_name_argument(command),
                                         {(const uint8_t *)&bytes, sizeof bytes}};
    (void)commands_run_command(testing, command, arguments, 2);
}

COMMANDS_TEST(an_expiry_is_told_once_whichever_write_comes_before_the_purge)
{
    static const char *const LINES[][2] = {
        {"PING", "expired:k"},
        {"GET k", "expired:k"},
        {"EXPIRE k 100", "expired:k"},
        {"LPOP k", "expired:k"},
        {"DEL k k", "expired:k"},
        {"SET k v XX", "expired:k"},
        {"SET k v PXAT 1", "expired:k"},
        {"SUNIONSTORE k none", "expired:k"},
        {"SET k v", "expired:k new:k set:k"},
        {"MSET k 1 k 2", "expired:k new:k set:k set:k"},
        {"INCR k", "expired:k new:k incrby:k"},
        {"RPUSH k a", "expired:k new:k rpush:k"},
        {"COPY list k", "expired:k new:k copy_to:k"},
        {"RENAME list k", "expired:k new:k rename_from:list rename_to:k"},
        {"RPOPLPUSH list k", "expired:k new:k lpush:k rpop:list del:list"},
        {"SORT list STORE k", "expired:k new:k sortstore:k"},
    };
    static const char *const FIRST[] = {"SET k v", "HSETEX k PX 1000 FIELDS 1 f v"};
    struct commands_testing *testing = *state;
    for (size_t i = 0; i < 2 * sizeof LINES / sizeof LINES[0]; i++) {
        set_classes(testing, "");
        expect(testing, "FLUSHALL", "+OK\r\n");
        expect(testing, "RPUSH list 1", ":1\r\n");
        (void)commands_run(testing, FIRST[i % 2]);
        expect(testing, "PEXPIRE k 10", ":1\r\n");
        set_classes(testing, "EAn");
        testing->log_time_ms += 10;
        (void)commands_run(testing, LINES[i / 2][0]);
        purge(testing);
        purge(testing);
        expect_waiting(testing, LINES[i / 2][1]);
    }
}

COMMANDS_TEST(the_purge_names_long_keys_and_their_databases)
{
    struct commands_testing *testing = *state;
    char line[4000], expected[700];
    set_classes(testing, "Kx");
    expect(testing, "SELECT 9", "+OK\r\n");
    (void)snprintf(line, sizeof line, "PSETEX %0600d 10 %03000d", 7, 0);
    (void)snprintf(expected, sizeof expected, "expired:%0600d", 7);
    expect_events(testing, line, "");
    expect(testing, "SELECT 0", "+OK\r\n");
    testing->log_time_ms += 10;
    purge(testing);
    assert_int_equal(key_events_first(&testing->events).database, 9);
    expect_waiting(testing, expected);
}

COMMANDS_TEST(times_of_fields_have_events)
{
    struct commands_testing *testing = *state;
    set_classes(testing, "EAn");
    expect_events(testing, "HSETEX h FIELDS 5 a 1 b 2 c 3 d 4 e 5", "new:h hset:h");
    expect_events(testing, "HSETEX h FNX FIELDS 1 a 1", "");
    expect_events(testing, "HSETEX h PX 10 FIELDS 1 a 1", "hset:h hexpire:h");
    expect_events(testing, "HSETEX h KEEPTTL FIELDS 1 a 2", "hset:h");
    expect_events(testing, "HPERSIST h FIELDS 2 a b", "hpersist:h");
    expect_events(testing, "HPERSIST h FIELDS 2 a b", "");
    expect_events(testing, "HEXPIRE h 10 XX FIELDS 2 a none", "");
    expect_events(testing, "HEXPIRE h 10 FIELDS 2 a b", "hexpire:h");
    expect_events(testing, "HGETEX h FIELDS 1 a", "");
    expect_events(testing, "HGETEX h PERSIST FIELDS 1 a", "hpersist:h");
    expect_events(testing, "HGETEX h PX 10 FIELDS 1 a", "hexpire:h");
    expect_events(testing, "HGETDEL h FIELDS 1 c", "hdel:h");
    expect_events(testing, "HEXPIRE h 0 FIELDS 1 d", "hdel:h");
    expect_events(testing, "HSETEX h PXAT 1 FIELDS 1 e 1", "hset:h hdel:h");
    expect_events(testing, "EXPIRE h 100", "expire:h");
    testing->log_time_ms += 10;
    purge(testing);
    expect_waiting(testing, "hexpired:h");
    testing->log_time_ms += 10000;
    purge(testing);
    expect_waiting(testing, "hexpired:h del:h");

    expect_events(testing, "HSETEX h PX 10 FIELDS 1 a 1", "new:h hset:h hexpire:h");
    testing->log_time_ms += 10;
    expect_events(testing, "HSET h b 1", "hexpired:h del:h new:h hset:h");
    expect_events(testing, "HSETEX h PXAT 1 FIELDS 1 b 1", "hset:h hdel:h del:h");

    expect_events(testing, "HSET h a 1 b 2", "new:h hset:h");
    expect_events(testing, "HPEXPIRE h 10 FIELDS 1 a", "hexpire:h");
    testing->log_time_ms += 10;
    (void)commands_run(testing, "HDEL h b");
    purge(testing);
    expect_waiting(testing, "hdel:h del:h");
}

COMMANDS_TEST(a_time_that_has_passed_is_a_removal)
{
    struct commands_testing *testing = *state;
    set_classes(testing, "EAn");
    expect_events(testing, "SET k v PXAT 1", "");
    expect_events(testing, "SET k v", "new:k set:k");
    expect_events(testing, "SET k v PXAT 1", "del:k");
    expect_events(testing, "SET k v", "new:k set:k");
    expect_events(testing, "GETEX k PXAT 1", "del:k");
}

/* redis-server sends these too, the last one a moment later. */
COMMANDS_TEST(from_rules_11_on_a_set_with_such_a_time_expires)
{
    struct commands_testing *testing = *state;
    commands_testing_use_rules(testing, 11);
    set_classes(testing, "EAn");
    expect_events(testing, "SET k v PXAT 1", "new:k set:k expire:k expired:k");
    expect_events(testing, "RPUSH k a", "new:k rpush:k");
    expect_events(testing, "SET k v GET EXAT 1", "");
    expect_events(testing, "SET k v EXAT 1", "set:k expire:k expired:k");
    expect_events(testing, "SET k v PX 1", "new:k set:k expire:k");
    testing->log_time_ms += 2;
    expect_events(testing, "MSETEX 1 k v PXAT 1", "expired:k new:k set:k expire:k expired:k");
    expect(testing, "DBSIZE", ":0\r\n");
}

COMMANDS_TEST(only_wanted_classes_are_told)
{
    struct commands_testing *testing = *state;
    set_classes(testing, "A"); /* on no channel */
    expect_events(testing, "SET k v", "");
    set_classes(testing, "Klm");
    expect_events(testing, "SET k v", "");
    expect_events(testing, "GET none", "");
    expect_events(testing, "RPUSH k a", ""); /* it is refused */
    expect_events(testing, "RPUSH l a", "rpush:l");
    expect_events(testing, "LPOP l", "lpop:l");
}

TEST(classes_are_written_as_they_are_read)
{
    for (uint64_t classes = 0; classes < 1 << 14; classes++) {
        char text[KEY_EVENT_CLASSES_TEXT_BYTES_MAX];
        uint64_t read;
        key_event_classes_write(text, classes);
        assert_null(key_event_classes_read(&(struct argument){(const uint8_t *)text, strlen(text)}, &read));
        assert_int_equal(read, classes);
    }
    uint64_t read;
    assert_non_null(key_event_classes_read(&(struct argument){(const uint8_t *)"K\0", 2}, &read));
}

static void expect_changes(struct commands_testing *testing, const char *expected)
{
    byte_buffer_append(&testing->changes, "", 1);
    assert_string_equal((const char *)byte_buffer_front(&testing->changes), expected);
}

COMMANDS_TEST(each_change_of_a_key_is_told_with_its_database)
{
    static const char *const LINES[][2] = {
        {"MSET a 1 b 2", "+0:a +0:b"},
        {"SET a 2 NX", ""},
        {"LPUSH a x", ""},
        {"EXPIRE a 100", "+0:a"},
        {"DEL b none", "-0:b"},
        {"RENAME a b", "-0:a +0:b"},
        {"COPY b c DB 2", "+2:c"},
        {"MOVE b 1", "+1:b -0:b"},
        {"RPUSH l x", "+0:l"},
        {"LPOP l", "-0:l"},
        {"SWAPDB 0 2", "*0 *2"},
        {"FLUSHDB", "_0"},
        {"FLUSHDB", "_0"}, /* it is empty, but items may be held for its waiters */
        {"FLUSHALL", "=0"},
        {"SET k v PX 5", "+0:k"},
    };
    struct commands_testing *testing = *state;
    for (size_t i = 0; i < sizeof LINES / sizeof LINES[0]; i++) {
        (void)commands_run(testing, LINES[i][0]);
        expect_changes(testing, LINES[i][1]);
    }
    testing->log_time_ms += 10;
    purge(testing);
    expect_changes(testing, "-0:k");
}
