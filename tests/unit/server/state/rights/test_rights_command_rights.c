/* test_rights_command_rights.c: which rules are kept, and what they allow. */
#include "rights_testing.h"
#include "unit_test.h"

#include <stdio.h>

/* Only the rules for commands. */
static const char *told(const char *rules)
{
    const char *text = rights_told(rules);
    const char *begin = strstr(text, "@all");
    return begin == NULL ? text : begin - 1;
}

#define expect_commands(rules, text) assert_string_equal(told(rules), text)

TEST(rules_are_kept_in_their_order)
{
    expect_commands("+@all/-@string/+incr/-debug/+debug|digest", "+@all -@string +incr -debug +debug|digest");
    expect_commands("+@string/-incr/+acl/+debug|digest/+debug|segfault",
                    "-@all +@string -incr +acl +debug|digest +debug|segfault");
    expect_commands("+GET/+@Read/+Config|Get/+SELECT|Zero", "-@all +get +@read +config|get +select|Zero");
}

TEST(what_is_said_again_takes_its_place)
{
    expect_commands("+get/+@read/-get", "-@all +@read -get");
    expect_commands("+memory|doctor/+memory", "-@all +memory");
    expect_commands("+@all/-memory|doctor/-memory", "+@all -memory");
    expect_commands("-debug/+debug|a/+debug|b/-debug", "-@all");
    expect_commands("+@read/-get/+@read", "-@all +@read");
    expect_commands("+select|A/+select|1/+select|a", "-@all +select|A +select|1");
    expect_commands("+select|A/-@connection/+select|a", "-@all +select|a");
    expect_commands("+config/-config|set/+config|set", "-@all +config +config|set");
}

TEST(what_has_no_effect_is_left_out)
{
    expect_commands("-get/-@read", "-@all");
    expect_commands("+@all/+client|id", "+@all");
    expect_commands("+get/-get", "-@all");
    expect_commands("+@read/-get/-@read", "-@all");
    expect_commands("+get/-@all", "-@all");
    expect_commands("-get/+@all/-@all/+get", "-@all +get");
}

TEST(commands_of_redis_may_be_named)
{
    expect_commands("+lpush/+XINFO|stream/-hget/+@list", "-@all +lpush +xinfo|stream -hget +@list");
    assert_non_null(strstr(rights_told("+xinfo|what"), "Unknown command"));
    assert_non_null(strstr(rights_told("+lpushy"), "Unknown command"));
    assert_non_null(strstr(rights_told("+l"), "Unknown command"));
}

static void expect_answers(const char *rules, const char *const *allowed, const char *const *refused)
{
    char all[1024];
    snprintf(all, sizeof all, "~*/%s", rules);
    struct user *user = rights_user(all);
    for (; *allowed != NULL; allowed++) {
        assert_string_equal(rights_ask(user, *allowed), "yes");
    }
    for (; *refused != NULL; refused++) {
        assert_memory_equal(rights_ask(user, *refused), "command ", 8);
    }
    user_destroy(user);
}

#define LIST(...)                                                                                            \
    (const char *const[])                                                                                    \
    {                                                                                                        \
        __VA_ARGS__, NULL                                                                                    \
    }

TEST(the_last_rule_counts)
{
    expect_answers("+@read/-get/+set", LIST("mget/a", "set/a/b"), LIST("get/a", "incr/a"));
    expect_answers("+get/-@read/+strlen", LIST("strlen/a"), LIST("get/a", "mget/a"));
    expect_answers("+@all/-@dangerous", LIST("get/a", "set/a/b"),
                   LIST("flushall", "keys/*", "config/get/port"));
    expect_answers("+@string", LIST("get/a", "set/a/b"), LIST("del/a", "setbit/a/0/1"));
}

TEST(subcommands_have_rights_of_their_own)
{
    expect_answers("+config/-config|set", LIST("config/get/port", "CONFIG/HELP"), LIST("config/set/a/b"));
    expect_answers("+@all/-client/+client|id", LIST("client/id", "get/a"), LIST("client/list"));
    expect_answers("+config|get/-config", LIST("quit"), LIST("config/get/port", "ping"));
    expect_answers("+config|get/+config", LIST("config/set/a/b"), LIST("ping"));
}

TEST(first_arguments_open_a_command)
{
    expect_answers("+select|0/+ECHO|Hello", LIST("select/0", "echo/hELLO"),
                   LIST("select/1", "echo/hell", "echo"));
    expect_answers("+select|0/-@connection", LIST("quit"), LIST("select/0"));
    expect_answers("+select|0/-@string/+select|1", LIST("select/0", "select/1"), LIST("select/2"));
    expect_answers("+select|0/-select", LIST("quit"), LIST("select/0"));
}

TEST(whoever_is_not_logged_in_may_log_in)
{
    expect_answers("-@all", LIST("auth/a/b", "hello", "quit", "reset"), LIST("ping", "acl/whoami"));
}

/* ---- any rules ---- */

static uint32_t draw(uint32_t *seed, uint32_t below)
{
    *seed = *seed * 1664525 + 1013904223;
    return (uint32_t)((uint64_t)*seed * below >> 32);
}

static const char *random_rule(uint32_t *seed)
{
    static const char *const RULES[] = {
        "+@all",        "-@all",        "+@read",      "-@read",      "+@write",     "-@write",
        "+@fast",       "-@fast",       "+@slow",      "-@slow",      "+@dangerous", "-@dangerous",
        "+@connection", "-@connection", "+@admin",     "-@admin",     "+get",        "-get",
        "+config",      "-config",      "+config|get", "-config|get", "+config|set", "-config|set",
        "+select|0",    "+select|1",    "+select",     "-select",     "+client",     "-client",
        "+client|id",   "-client|id",   "+lpush",      "-lpush",      "+debug|x",
    };
    return RULES[draw(seed, sizeof RULES / sizeof RULES[0])];
}

/* Leaving rules out changes nothing: all rules, one after the other, allow what those that are kept allow. */
TEST(kept_rules_allow_the_same)
{
    uint32_t seed = 1;
    for (int round = 0; round < 20000; round++) {
        struct command_rights rights = {0};
        for (uint32_t left = 1 + draw(&seed, 12); left > 0; left--) {
            const struct argument rule = rights_text(random_rule(&seed));
            assert_int_equal(command_rights_apply(&rights, &rule), COMMAND_RIGHTS_OK);
        }
        struct byte_buffer text = {0}, text_again = {0};
        command_rights_write(&rights, &text);
        byte_buffer_append(&text, "", 1);
        struct command_rights again = {0};
        char *line = strdup((const char *)byte_buffer_front(&text)), *rest = line;
        for (char *word; (word = strsep(&rest, " ")) != NULL;) {
            const struct argument rule = rights_text(word);
            assert_int_equal(command_rights_apply(&again, &rule), COMMAND_RIGHTS_OK);
        }
        command_rights_write(&again, &text_again);
        byte_buffer_append(&text_again, "", 1);
        assert_string_equal((const char *)byte_buffer_front(&text),
                            (const char *)byte_buffer_front(&text_again));
        assert_memory_equal(rights.allowed, again.allowed, sizeof rights.allowed);
        free(line);
        byte_buffer_deinit(&text);
        byte_buffer_deinit(&text_again);
        command_rights_deinit(&rights);
        command_rights_deinit(&again);
    }
}
