/* test_scripts_redis.c: the table `redis`, and what each run is given. */
#include "command_rows.h"
#include "script_libraries.h"
#include "scripts_testing.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>

#define expect_rows_of(testing, rows)                                                                        \
    for (size_t row = 0; row < sizeof(rows) / sizeof((rows)[0]); row++) {                                    \
        expect_eval(testing, (rows)[row][0], (rows)[row][1]);                                                \
    }

SCRIPTS_TEST(replies_become_values)
{
    struct scripts_testing *testing = *state;
    static const char *const ROWS[][2] = {
        {"return type(redis.call('reply', ':5\\r\\n'))", "$6\r\nnumber\r\n"},
        {"return redis.call('reply', ':-9223372036854775808\\r\\n')", ":-9223372036854775808\r\n"},
        {"return redis.call('reply', '$-1\\r\\n') == false", ":1\r\n"},
        {"return redis.call('reply', '*-1\\r\\n') == false", ":1\r\n"},
        {"return redis.call('reply', '_\\r\\n') == nil", ":1\r\n"},
        {"return redis.call('reply', '+OK\\r\\n').ok", "$2\r\nOK\r\n"},
        {"return #redis.call('reply', '$4\\r\\na\\r\\nb\\r\\n')", ":4\r\n"},
        {"return redis.call('reply', '*3\\r\\n:1\\r\\n*1\\r\\n$1\\r\\na\\r\\n$-1\\r\\n')[2][1]",
         "$1\r\na\r\n"},
        {"return #redis.call('reply', '*3\\r\\n$-1\\r\\n$-1\\r\\n$-1\\r\\n')", ":3\r\n"},
        {"redis.setresp(3) return cjson.encode(redis.call('reply', '%1\\r\\n$1\\r\\na\\r\\n#t\\r\\n'))",
         "$18\r\n{\"map\":{\"a\":true}}\r\n"},
        {"redis.setresp(3) return cjson.encode(redis.call('reply', '~1\\r\\n$1\\r\\na\\r\\n'))",
         "$18\r\n{\"set\":{\"a\":true}}\r\n"},
        {"redis.setresp(3) return redis.call('reply', ',1.5\\r\\n').double == 1.5", ":1\r\n"},
        {"redis.setresp(3) return redis.call('reply', ',inf\\r\\n').double == 1 / 0", ":1\r\n"},
        {"redis.setresp(3) return redis.call('reply', '(123\\r\\n').big_number", "$3\r\n123\r\n"},
        {"redis.setresp(3) return cjson.encode(redis.call('reply', '=5\\r\\ntxt:a\\r\\n'))",
         "$49\r\n{\"verbatim_string\":{\"format\":\"txt\",\"string\":\"a\"}}\r\n"},
        {"return redis.pcall('reply', '-CODE some text\\r\\n')", "-CODE some text\r\n"},
        {"return redis.pcall('reply', '-CODE some text\\r\\n').err", "$14\r\nCODE some text\r\n"},
        {"return select(2, pcall(redis.call, 'reply', '-CODE some text\\r\\n'))",
         "$14\r\nCODE some text\r\n"},
    };
    expect_rows_of(testing, ROWS);
}

SCRIPTS_TEST(an_error_of_a_command_ends_the_script)
{
    struct scripts_testing *testing = *state;
    expect_part(scripts_eval(testing, "redis.call('reply', '-CODE some text\\r\\n') return 1"),
                "-CODE some text script: ");
    expect_eval(testing, "redis.pcall('reply', '-CODE some text\\r\\n') return 1", ":1\r\n");
}

SCRIPTS_TEST(arguments_are_bytes_and_numbers)
{
    struct scripts_testing *testing = *state;
    static const char *const ROWS[][2] = {
        {"return redis.call('echo', 12)", "$2\r\n12\r\n"},
        {"return redis.call('ECHO', 1.5)", "$3\r\n1.5\r\n"},
        {"return redis.call('echo', 0.1)", "$19\r\n0.10000000000000001\r\n"},
        {"return redis.call('echo', 2^53)", "$16\r\n9007199254740992\r\n"},
    };
    expect_rows_of(testing, ROWS);
    assert_memory_equal(scripts_eval(testing, "return redis.call('echo', 'a\\0b\\r\\n')"),
                        "$5\r\na\0b\r\n\r\n", 11);
    /* As many as Lua can hand over. */
    expect_part(scripts_eval(testing, "return redis.call('ping', unpack({}, 1, 0), unpack({}, 1, 0))"),
                "must be strings");
    expect_eval(testing, "local t = {} for i = 1, 7990 do t[i] = 'x' end return redis.call('set', unpack(t))",
                "+OK\r\n");
}

SCRIPTS_TEST(read_only_scripts_are_told_to_the_host)
{
    struct scripts_testing *testing = *state;
    expect_part(scripts_run(testing, "EVAL_RO|return redis.call('set', 'a', 'b')|0"),
                "-ERR Write commands are not allowed");
    expect_part(scripts_run(testing, "EVAL|#!lua flags=no-writes\nreturn redis.call('set', 'a', 'b')|0"),
                "-ERR Write commands");
    expect_run(testing, "EVAL|#!lua\nreturn redis.call('set', 'a', 'b')|0", "+OK\r\n");
    expect_run(testing, "EVAL_RO|#!lua\nreturn 1|0",
               "-ERR Can not execute a script with write flag using *_ro command.\r\n");
}

SCRIPTS_TEST(the_log_gets_lines)
{
    struct scripts_testing *testing = *state;
    expect_eval(testing, "redis.log(redis.LOG_WARNING, 'a', 1, {}, 'b') redis.log(redis.LOG_DEBUG, 'c')",
                "$-1\r\n");
    assert_int_equal(byte_buffer_size(&testing->log), 12);
    assert_memory_equal(byte_buffer_front(&testing->log), "3 a 1 b\n0 c\n", 12);
}

SCRIPTS_TEST(the_host_says_what_the_client_may_run)
{
    struct scripts_testing *testing = *state;
    expect_eval(testing, "return redis.acl_check_cmd('get', 'a')", ":1\r\n");
    expect_eval(testing, "return redis.acl_check_cmd('config')", "$-1\r\n");
    static const char *const unknown[] = {"return redis.acl_check_cmd('unknown')",
                                          "return redis.acl_check_cmd('config', 'unknown')"};
    for (int i = 0; i < 2; i++) {
        expect_part(scripts_eval(testing, unknown[i]),
                    "-ERR Invalid command passed to redis.acl_check_cmd()");
    }
}

SCRIPTS_TEST(the_seed_decides_random_numbers)
{
    struct scripts_testing *testing = *state;
    char first[64];
    snprintf(first, sizeof first, "%s", scripts_eval(testing, "return math.random(1000000)"));
    assert_string_equal(scripts_eval(testing, "return math.random(1000000)"), first);
    expect_eval(testing,
                "for i = 1, 10000 do local r = math.random(3, 5) assert(r >= 3 and r <= 5 and r % 1 == 0) "
                "local p = math.random() assert(p >= 0 and p < 1) end return 1",
                ":1\r\n");
}

SCRIPTS_TEST(nothing_of_a_run_is_left_for_the_next)
{
    struct scripts_testing *testing = *state;
    static const char *const CHANGES[] = {
        "local _, t = pairs(string) t.format = nil", /* the real table behind the protected one */
        "local _, t = pairs(_G) t.leak = 1 t.redis = nil",
        "cjson.encode_max_depth(1) cjson.encode_sparse_array(true)",
        "math.randomseed(5)",
        "redis.setresp(3)",
        "collectgarbage('stop')",
        "local t = {} for i = 1, 3e5 do t[i] = {} end",
        "KEYS.x = 1 ARGV.x = 1",
    };
    for (size_t i = 0; i < sizeof CHANGES / sizeof CHANGES[0]; i++) {
        expect_eval(testing, CHANGES[i], "$-1\r\n");
        expect_eval(testing, "return {string.format('%d', 5), cjson.encode({{1}}), KEYS.x or 'no', true}",
                    "*4\r\n$1\r\n5\r\n$5\r\n[[1]]\r\n$2\r\nno\r\n:1\r\n");
        expect_part(scripts_eval(testing, "return leak"), "nonexistent global variable 'leak'");
    }
}

SCRIPTS_TEST(the_version_is_the_one_that_clients_are_told)
{
    struct scripts_testing *testing = *state;
    int parts[3];
    assert_string_equal(SCRIPT_REDIS_VERSION, COMMAND_REDIS_VERSION);
    assert_int_equal(sscanf(SCRIPT_REDIS_VERSION, "%d.%d.%d", &parts[0], &parts[1], &parts[2]), 3);
    assert_int_equal(SCRIPT_REDIS_VERSION_NUMBER, parts[0] << 16 | parts[1] << 8 | parts[2]);
    expect_eval(testing, "return redis.REDIS_VERSION", "$5\r\n7.4.0\r\n");
    expect_eval(testing, "return redis.REDIS_VERSION_NUM", ":459776\r\n");
}
