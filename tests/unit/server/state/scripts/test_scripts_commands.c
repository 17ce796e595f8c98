/* test_scripts_commands.c: EVAL, SCRIPT, FUNCTION and their like, word for word as redis-server 7.0.15
 * answers them. */
#include "script_commands.h"
#include "scripts_testing.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>

#define LIBRARY_A                                                                                            \
    "#!lua name=liba\nredis.register_function('fa', function(keys, args) return {keys, args} end)"
#define LIBRARY_A2                                                                                           \
    "#!lua name=liba\nredis.register_function{function_name='fa', callback=function() return 2 end, "        \
    "flags={'no-writes', 'allow-stale'}, description='text'}"
#define LIBRARY_B                                                                                            \
    "#!lua name=libb\nredis.register_function('fb', function() return redis.call('set', 'a', 'b') end)"
#define LIBRARY_X "#!lua name=libx\nredis.register_function('FA', function() return 1 end)"

SCRIPTS_TEST(keys_and_arguments_are_counted)
{
    struct scripts_testing *testing = *state;
    expect_run(testing, "EVAL|return {KEYS, ARGV}|1|k|a|b",
               "*2\r\n*1\r\n$1\r\nk\r\n*2\r\n$1\r\na\r\n$1\r\nb\r\n");
    expect_run(testing, "EVAL|return 1|x", "-ERR value is not an integer or out of range\r\n");
    expect_run(testing, "EVAL|return 1|2|a", "-ERR Number of keys can't be greater than number of args\r\n");
    expect_run(testing, "EVAL|return 1|-1|a", "-ERR Number of keys can't be negative\r\n");
    expect_run(testing, "EVAL|return 1", "-ERR wrong number of arguments for 'eval' command\r\n");
}

SCRIPTS_TEST(a_script_is_found_by_its_sha1)
{
    struct scripts_testing *testing = *state;
    static const char NOSCRIPT[] = "-NOSCRIPT No matching script. Please use EVAL.\r\n";
    expect_run(testing, "EVALSHA|e0e1f9fabfc9d4800c877a703b823ac0578ff8db|0", NOSCRIPT);
    expect_run(testing, "EVALSHA|short|0", NOSCRIPT);
    expect_run(testing, "EVAL|return 1|0", ":1\r\n");
    expect_run(testing, "EVALSHA|e0e1f9fabfc9d4800c877a703b823ac0578ff8db|0", ":1\r\n");
    expect_run(testing, "EVALSHA_RO|E0E1F9FABFC9D4800C877A703B823AC0578FF8DB|0", ":1\r\n");
    expect_run(testing, "SCRIPT|FLUSH", "+OK\r\n");
    expect_run(testing, "EVALSHA|e0e1f9fabfc9d4800c877a703b823ac0578ff8db|0", NOSCRIPT);
}

SCRIPTS_TEST(what_was_loaded_is_on_every_node)
{
    struct scripts_testing *testing = *state;
    expect_run(testing, "SCRIPT|LOAD|return 2", "$40\r\n7f923f79fe76194c868d7e1d0820de36700eb649\r\n");
    expect_run(testing, "SCRIPT|LOAD|return 2", "$40\r\n7f923f79fe76194c868d7e1d0820de36700eb649\r\n");
    assert_int_equal(testing->store.texts.count, 1);
    /* Another node has the store, and an engine that never saw the script. */
    script_engine_destroy(testing->engine);
    testing->engine = script_engine_create();
    expect_run(testing, "SCRIPT|EXISTS|7f923f79fe76194c868d7e1d0820de36700eb649|x", "*2\r\n:1\r\n:0\r\n");
    expect_run(testing, "EVALSHA|7f923f79fe76194c868d7e1d0820de36700eb649|0", ":2\r\n");
    expect_run(testing, "SCRIPT|LOAD|x y",
               "-ERR Error compiling script (new function): user_script:1: '=' expected near 'y'\r\n");
}

SCRIPTS_TEST(subcommands_are_checked)
{
    struct scripts_testing *testing = *state;
    expect_run(testing, "SCRIPT|NOPE", "-ERR unknown subcommand 'NOPE'. Try SCRIPT HELP.\r\n");
    expect_run(testing, "SCRIPT", "-ERR wrong number of arguments for 'script' command\r\n");
    expect_run(testing, "SCRIPT|LOAD", "-ERR wrong number of arguments for 'script|load' command\r\n");
    expect_run(testing, "SCRIPT|KILL", "-NOTBUSY No scripts in execution right now.\r\n");
    expect_run(testing, "SCRIPT|FLUSH|now", "-ERR SCRIPT FLUSH only support SYNC|ASYNC option\r\n");
    expect_run(testing, "SCRIPT|DEBUG|NO", "+OK\r\n");
    expect_run(testing, "SCRIPT|DEBUG|YES", "-ERR there is no debugger for scripts\r\n");
    expect_run(testing, "FUNCTION|NOPE", "-ERR unknown subcommand 'NOPE'. Try FUNCTION HELP.\r\n");
    expect_run(testing, "FUNCTION|DELETE",
               "-ERR wrong number of arguments for 'function|delete' command\r\n");
    expect_run(testing, "FUNCTION|KILL", "-NOTBUSY No scripts in execution right now.\r\n");
    expect_run(testing, "FUNCTION|FLUSH|now", "-ERR FUNCTION FLUSH only supports SYNC|ASYNC option\r\n");
    expect_run(testing, "FUNCTION|FLUSH|sync|now",
               "-ERR unknown subcommand or wrong number of arguments for 'FLUSH'. Try FUNCTION HELP.\r\n");
    expect_run(testing, "FUNCTION|RESTORE|a|b|c",
               "-ERR unknown subcommand or wrong number of arguments for 'RESTORE'. Try FUNCTION HELP.\r\n");
    expect_part(scripts_run(testing, "FUNCTION|HELP"), "DUMP");
}

SCRIPTS_TEST(functions_are_called_by_name)
{
    struct scripts_testing *testing = *state;
    expect_run(testing, "FCALL|fa|0", "-ERR Function not found\r\n");
    expect_run(testing, "FUNCTION|LOAD|" LIBRARY_A, "$4\r\nliba\r\n");
    expect_run(testing, "FCALL|fa|1|k|a", "*2\r\n*1\r\n$1\r\nk\r\n*1\r\n$1\r\na\r\n");
    expect_run(testing, "FCALL|FA|0", "*2\r\n*0\r\n*0\r\n");
    expect_run(testing, "FCALL|fa|x", "-ERR Bad number of keys provided\r\n");
    expect_run(testing, "FCALL_RO|fa|0",
               "-ERR Can not execute a script with write flag using *_ro command.\r\n");
    expect_run(testing, "FUNCTION|LOAD|" LIBRARY_B, "$4\r\nlibb\r\n");
    expect_run(testing, "FCALL|fb|0", "+OK\r\n");
    expect_run(testing, "FUNCTION|DELETE|libb", "+OK\r\n");
    expect_run(testing, "FUNCTION|DELETE|libb", "-ERR Library not found\r\n");
    expect_run(testing, "FCALL|fb|0", "-ERR Function not found\r\n");
}

SCRIPTS_TEST(libraries_do_not_take_names_from_each_other)
{
    struct scripts_testing *testing = *state;
    expect_run(testing, "FUNCTION|LOAD|" LIBRARY_A, "$4\r\nliba\r\n");
    expect_run(testing, "FUNCTION|LOAD|" LIBRARY_A, "-ERR Library 'liba' already exists\r\n");
    expect_run(testing, "FUNCTION|LOAD|" LIBRARY_X, "-ERR Function FA already exists\r\n");
    expect_run(testing, "FUNCTION|LOAD|REPLACE|" LIBRARY_X, "-ERR Function FA already exists\r\n");
    expect_run(testing, "FUNCTION|LOAD|REPLACE|" LIBRARY_A2, "$4\r\nliba\r\n");
    expect_run(testing, "FCALL_RO|fa|0", ":2\r\n");
    expect_run(testing, "FUNCTION|LOAD|OTHER|" LIBRARY_A2, "-ERR Unknown option given: OTHER\r\n");
}

SCRIPTS_TEST(libraries_are_listed)
{
    struct scripts_testing *testing = *state;
    expect_run(testing, "FUNCTION|LIST", "*0\r\n");
    scripts_run(testing, "FUNCTION|LOAD|" LIBRARY_A2);
    scripts_run(testing, "FUNCTION|LOAD|" LIBRARY_B);
    expect_run(
        testing, "FUNCTION|LIST|LIBRARYNAME|*A",
        "*1\r\n*6\r\n$12\r\nlibrary_name\r\n$4\r\nliba\r\n$6\r\nengine\r\n$3\r\nLUA\r\n$9\r\nfunctions\r\n"
        "*1\r\n*6\r\n$4\r\nname\r\n$2\r\nfa\r\n$11\r\ndescription\r\n$4\r\ntext\r\n$5\r\nflags\r\n"
        "*2\r\n+no-writes\r\n+allow-stale\r\n");
    expect_part(scripts_run(testing, "FUNCTION|LIST|WITHCODE"), "$12\r\nlibrary_code\r\n");
    expect_run(testing, "FUNCTION|LIST|LIBRARYNAME", "-ERR library name argument was not given\r\n");
    expect_run(testing, "FUNCTION|LIST|other", "-ERR Unknown argument other\r\n");
    testing->protocol = 3;
    expect_run(testing, "FUNCTION|STATS",
               "%2\r\n$14\r\nrunning_script\r\n_\r\n$7\r\nengines\r\n%1\r\n$3\r\nLUA\r\n%2\r\n"
               "$15\r\nlibraries_count\r\n:2\r\n$15\r\nfunctions_count\r\n:2\r\n");
}

/* ---- DUMP and RESTORE ---- */

static const char *restore(struct scripts_testing *testing, const void *payload, size_t size,
                           const char *policy)
{
    const char *words[] = {"FUNCTION", "RESTORE", "", policy};
    struct argument arguments[4];
    for (int i = 0; i < 4; i++) {
        arguments[i] = (struct argument){.bytes = (const uint8_t *)words[i], .size = strlen(words[i])};
    }
    arguments[2] = (struct argument){.bytes = payload, .size = size};
    return scripts_run_arguments(testing, arguments, 4);
}

SCRIPTS_TEST(a_dump_is_restored)
{
    struct scripts_testing *testing = *state;
    scripts_run(testing, "FUNCTION|LOAD|" LIBRARY_A);
    scripts_run(testing, "FUNCTION|LOAD|" LIBRARY_B);
    const char *reply = scripts_run(testing, "FUNCTION|DUMP");
    char *bytes;
    size_t size = strtoul(reply + 1, &bytes, 10);
    uint8_t *payload = malloc(size);
    assert_non_null(payload);
    memcpy(payload, bytes + 2, size);

    assert_string_equal(restore(testing, payload, size, "APPEND"), "-ERR Library liba already exists\r\n");
    assert_string_equal(restore(testing, payload, size, "REPLACE"), "+OK\r\n");
    assert_string_equal(
        restore(testing, payload, size, "other"),
        "-ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.\r\n");
    expect_run(testing, "FUNCTION|FLUSH", "+OK\r\n");
    scripts_run(testing, "FUNCTION|LOAD|" LIBRARY_X);
    assert_string_equal(restore(testing, payload, size, "REPLACE"), "-ERR Function fa already exists\r\n");
    assert_string_equal(restore(testing, payload, size, "FLUSH"), "+OK\r\n");
    assert_int_equal(testing->store.libraries_count, 2);
    expect_run(testing, "FCALL|fb|0", "+OK\r\n");
    for (size_t i = 0; i < size; i++) {
        payload[i] ^= 1;
        assert_int_equal(restore(testing, payload, size, "REPLACE")[0], '-');
        assert_int_equal(restore(testing, payload, i, "REPLACE")[0], '-');
        payload[i] ^= 1;
    }
    free(payload);
}

/* FUNCTION DUMP of redis-server 7.0.15, which presses long code together. */
SCRIPTS_TEST(a_dump_of_redis_is_restored)
{
    struct scripts_testing *testing = *state;
    static const uint8_t PAYLOAD[] = {
        0xf5, 0xc3, 0x40, 0x73, 0x43, 0x40, 0x1f, 0x23, 0x21, 0x6c, 0x75, 0x61, 0x20, 0x6e, 0x61, 0x6d, 0x65,
        0x3d, 0x6c, 0x6f, 0x6e, 0x67, 0x0a, 0x2d, 0x2d, 0x20, 0x61, 0x20, 0x63, 0x6f, 0x6d, 0x6d, 0x65, 0x6e,
        0x74, 0x20, 0x74, 0x68, 0x61, 0x03, 0x74, 0x20, 0x69, 0x73, 0x20, 0x07, 0x0d, 0x65, 0x72, 0x65, 0x20,
        0x6d, 0x61, 0x6e, 0x79, 0x20, 0x74, 0x69, 0x6d, 0x65, 0x73, 0xe0, 0xff, 0x25, 0xe1, 0xff, 0x09, 0xe1,
        0xba, 0x09, 0x18, 0x72, 0x65, 0x64, 0x69, 0x73, 0x2e, 0x72, 0x65, 0x67, 0x69, 0x73, 0x74, 0x65, 0x72,
        0x5f, 0x66, 0x75, 0x6e, 0x63, 0x74, 0x69, 0x6f, 0x6e, 0x28, 0x27, 0x43, 0x15, 0x02, 0x27, 0x2c, 0x20,
        0xe0, 0x00, 0x10, 0x0e, 0x29, 0x20, 0x72, 0x65, 0x74, 0x75, 0x72, 0x6e, 0x20, 0x37, 0x20, 0x65, 0x6e,
        0x64, 0x29, 0x0a, 0x00, 0x9c, 0xfa, 0xa4, 0x02, 0xe1, 0x38, 0x3c, 0xba,
    };
    assert_string_equal(restore(testing, PAYLOAD, sizeof PAYLOAD, "APPEND"), "+OK\r\n");
    expect_run(testing, "FCALL|long|0", ":7\r\n");
}

/* ---- before a run ---- */

static bool only_reads(struct scripts_testing *testing, const char *name, const char *what)
{
    struct argument arguments[] = {{.bytes = (const uint8_t *)name, .size = strlen(name)},
                                   {.bytes = (const uint8_t *)what, .size = strlen(what)},
                                   {.bytes = (const uint8_t *)"0", .size = 1}};
    struct script_request request = {.arguments = arguments, .count = 3};
    struct script_commands commands = {
        .engine = testing->engine, .store = &testing->store, .host = &testing->host};
    return script_commands_only_reads(&commands, &request);
}

SCRIPTS_TEST(it_is_known_before_whether_a_script_may_write)
{
    struct scripts_testing *testing = *state;
    scripts_run(testing, "FUNCTION|LOAD|" LIBRARY_A2);
    scripts_run(testing, "FUNCTION|LOAD|" LIBRARY_B);
    assert_false(only_reads(testing, "eval", "return 1"));
    assert_true(only_reads(testing, "eval_ro", "return 1"));
    assert_true(only_reads(testing, "eval", "#!lua flags=no-writes\nreturn 1"));
    assert_false(only_reads(testing, "eval", "#!lua flags=allow-oom\nreturn 1"));
    assert_true(only_reads(testing, "fcall", "fa"));
    assert_false(only_reads(testing, "fcall", "fb"));
    scripts_run(testing, "EVAL|return 1|0");
    assert_false(only_reads(testing, "evalsha", "e0e1f9fabfc9d4800c877a703b823ac0578ff8db"));
}

SCRIPTS_TEST(first_lines_are_read_as_in_redis)
{
    struct scripts_testing *testing = *state;
    static const char *const ROWS[][2] = {
        {"#!lua", "-ERR Invalid script shebang\r\n"},
        {"#!js\nreturn 1", "-ERR Unexpected engine in script shebang: #!js\r\n"},
        {"#!lua \"\nreturn 1", "-ERR Invalid engine in script shebang\r\n"},
        {"#!lua x=1\nreturn 1", "-ERR Unknown lua shebang option: x=1\r\n"},
        {"#!lua flags=no-writes,x\nreturn 1", "-ERR Unexpected flag in script shebang: x\r\n"},
        {"#!lua flags=no-cluster\nreturn 1", ":1\r\n"},
        {"#!lua flags=\nreturn 1", ":1\r\n"},
    };
    static const char *const LIBRARIES[][2] = {
        {"return 1", "-ERR Missing library metadata\r\n"},
        {"#!lua name=a", "-ERR Invalid library metadata\r\n"},
        {"#!lua\n", "-ERR Library name was not given\r\n"},
        {"#!js name=a\n", "-ERR Engine 'js' not found\r\n"},
        {"#!lua name=a name=b\n", "-ERR Invalid metadata value, name argument was given multiple times\r\n"},
        {"#!lua name=a x=1\n", "-ERR Invalid metadata value given: x=1\r\n"},
        {"#!lua name=a\n", "-ERR No functions registered\r\n"},
        {"#!lua name=a\nx y", "-ERR Error compiling function: user_function:2: '=' expected near 'y'\r\n"},
        {"#!lua name=a\nlocal x = math.pi",
         "-ERR Error registering functions: ERR user_function:2: Script attempted "
         "to access nonexistent global variable 'math'\r\n"},
        {"#!lua name=a\nredis.register_function()",
         "-ERR Error registering functions: ERR wrong number of arguments to redis.register_function\r\n"},
        {"#!lua name=a\nredis.register_function{flags={'x'}}",
         "-ERR Error registering functions: ERR unknown flag given\r\n"},
    };
    for (size_t i = 0; i < sizeof ROWS / sizeof ROWS[0]; i++) {
        expect_eval(testing, ROWS[i][0], ROWS[i][1]);
    }
    for (size_t i = 0; i < sizeof LIBRARIES / sizeof LIBRARIES[0]; i++) {
        char words[512];
        snprintf(words, sizeof words, "FUNCTION|LOAD|%s", LIBRARIES[i][0]);
        expect_run(testing, words, LIBRARIES[i][1]);
    }
}

/* Texts of C end at a zero byte, those of clients do not. */
SCRIPTS_TEST(functions_register_no_others)
{
    struct scripts_testing *testing = *state;
    expect_run(testing,
               "FUNCTION|LOAD|#!lua name=a\nlocal kept = redis\n"
               "redis.register_function('f', function() kept.register_function('g', function() end) end)",
               "$1\r\na\r\n");
    expect_part(scripts_run(testing, "FCALL|f|0"), "can only be called on FUNCTION LOAD command");
    expect_part(scripts_run(testing, "FUNCTION|LOAD|#!lua name=b\nwhile true do end"),
                "FUNCTION LOAD timeout");
}

SCRIPTS_TEST(zero_bytes_are_in_no_name)
{
    struct scripts_testing *testing = *state;
    static const char HEADER[] = "#!lua name=a\0b\nredis.register_function('f', function() end)";
    static const char SCRIPT[] = "#!lua\0\nreturn 1";
    struct argument arguments[] = {{.bytes = (const uint8_t *)"FUNCTION", .size = 8},
                                   {.bytes = (const uint8_t *)"LOAD", .size = 4},
                                   {.bytes = (const uint8_t *)HEADER, .size = sizeof HEADER - 1}};
    assert_string_equal(scripts_run_arguments(testing, arguments, 3), "-ERR Invalid library metadata\r\n");
    arguments[0] = (struct argument){.bytes = (const uint8_t *)"SCRIPT", .size = 6};
    arguments[2] = (struct argument){.bytes = (const uint8_t *)SCRIPT, .size = sizeof SCRIPT - 1};
    assert_string_equal(scripts_run_arguments(testing, arguments, 3), "-ERR Invalid script shebang\r\n");
    expect_part(
        scripts_run(testing, "FUNCTION|LOAD|#!lua name=a\nredis.register_function('f\\0g', function() end)"),
        "ERR Library names can only contain letters");
    expect_run(testing, "EVAL||0", "$-1\r\n");
}

static const char *load(struct scripts_testing *testing, char *text, size_t size, int number)
{
    snprintf(text, size, "return %d", number);
    text[strlen(text)] = '\n'; /* blanks follow */
    const struct argument arguments[] = {{.bytes = (const uint8_t *)"SCRIPT", .size = 6},
                                         {.bytes = (const uint8_t *)"LOAD", .size = 4},
                                         {.bytes = (const uint8_t *)text, .size = size}};
    return scripts_run_arguments(testing, arguments, 3);
}

/* Whoever needs it loads it again. Libraries stay, and so does what is run. */
SCRIPTS_TEST(scripts_that_nobody_uses_are_forgotten_when_the_store_is_full)
{
    struct scripts_testing *testing = *state;
    enum { TEXT_BYTES = 200 * 1024, TEXTS = 300 };
    char *text = malloc(TEXT_BYTES);
    assert_non_null(text);
    memset(text, ' ', TEXT_BYTES);
    expect_run(testing, "FUNCTION|LOAD|#!lua name=a\nredis.register_function('f', function() return 7 end)",
               "$1\r\na\r\n");
    expect_run(testing, "SCRIPT|LOAD|return 1", "$40\r\ne0e1f9fabfc9d4800c877a703b823ac0578ff8db\r\n");
    char first[SHA1_HEX_BYTES], last[SHA1_HEX_BYTES];
    for (int i = 0; i < TEXTS; i++) {
        const char *reply = load(testing, text, TEXT_BYTES, i);
        assert_int_equal(reply[0], '$');
        memcpy(i == 0 ? first : last, strchr(reply, '\n') + 1, SHA1_HEX_BYTES);
        expect_run(testing, "EVALSHA|e0e1f9fabfc9d4800c877a703b823ac0578ff8db|0", ":1\r\n");
        assert_in_range(testing->store.bytes, 0, SCRIPT_STORE_BYTES_MAX);
    }
    const struct script_texts *texts = &testing->store.texts;
    assert_non_null(script_texts_find(texts, "e0e1f9fabfc9d4800c877a703b823ac0578ff8db"));
    assert_null(script_texts_find(texts, first));
    assert_non_null(script_texts_find(texts, last));
    assert_in_range(texts->bytes, SCRIPT_STORE_BYTES_MAX / 3, SCRIPT_STORE_BYTES_MAX);
    expect_run(testing, "FCALL|f|0", ":7\r\n");
    free(text);
}

SCRIPTS_TEST(libraries_have_a_limit)
{
    struct scripts_testing *testing = *state;
    enum { TEXT_BYTES = 5 * 1024 * 1024 };
    char *text = malloc(TEXT_BYTES);
    assert_non_null(text);
    memset(text, ' ', TEXT_BYTES);
    const struct argument arguments[] = {{.bytes = (const uint8_t *)"FUNCTION", .size = 8},
                                         {.bytes = (const uint8_t *)"LOAD", .size = 4},
                                         {.bytes = (const uint8_t *)text, .size = TEXT_BYTES}};
    for (int i = 0; i < 4; i++) {
        const int size = snprintf(text, TEXT_BYTES,
                                  "#!lua name=l%d\nredis.register_function('f%d', function() end)", i, i);
        text[size] = ' ';
        assert_int_equal(scripts_run_arguments(testing, arguments, 3)[0], i < 3 ? '$' : '-');
    }
    expect_part(scripts_run_arguments(testing, arguments, 3), "and 16777216 are possible");
    expect_run(testing, "EVAL|return 1|0", ":1\r\n");
    free(text);
}
