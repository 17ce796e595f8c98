/* test_rights_acl_commands.c: the command ACL. Expected bytes were taken from redis-server 7.0.15. */
#include "acl_commands.h"
#include "rights_testing.h"
#include "unit_test.h"

struct testing {
    struct user_store store;
    struct acl_log log;
    struct user_account *account;
    struct byte_buffer out;
    int protocol;
    uint64_t now_ms;
    const char *growth_refusal;
    const char *default_password;
};

static int setup(void **state)
{
    struct testing *testing = calloc(1, sizeof *testing);
    assert_non_null(testing);
    user_store_init(&testing->store);
    acl_log_init(&testing->log);
    testing->account = user_store_welcome(&testing->store);
    testing->protocol = 2;
    testing->now_ms = 1000 * 1000;
    *state = testing;
    return 0;
}

static int teardown(void **state)
{
    struct testing *testing = *state;
    user_account_release(testing->account);
    user_store_deinit(&testing->store);
    acl_log_deinit(&testing->log);
    byte_buffer_deinit(&testing->out);
    free(testing);
    return 0;
}

static void fill_random(void *context, uint8_t *bytes, size_t size)
{
    (void)context;
    for (size_t i = 0; i < size; i++) {
        bytes[i] = (uint8_t)(i * 0x21 + 0x10);
    }
}

static const char *run(struct testing *testing, const char *line)
{
    const struct rights_words words = rights_split(line);
    const struct acl_commands commands = {.store = &testing->store,
                                          .account = testing->account,
                                          .growth_refusal = testing->growth_refusal,
                                          .default_password = testing->default_password,
                                          .log = &testing->log,
                                          .now_ms = testing->now_ms,
                                          .fill_random = fill_random};
    struct reply reply = {.out = &testing->out, .protocol = testing->protocol};
    struct byte_buffer change = {0};
    byte_buffer_consume(&testing->out, byte_buffer_size(&testing->out));
    acl_commands_run(&commands, words.items, words.count, &reply, &change);
    assert_true(byte_buffer_size(&change) == 0 || acl_commands_changes(words.items, words.count));
    assert_true(user_store_apply(&testing->store, byte_buffer_front(&change), byte_buffer_size(&change)));
    byte_buffer_deinit(&change);
    byte_buffer_append(&testing->out, "", 1);
    return (const char *)byte_buffer_front(&testing->out);
}

#define expect(line, reply) assert_string_equal(run(*state, line), reply)

#define CASE(name) TEST_WITH(name, setup, teardown)

CASE(users_come_and_go)
{
    expect("ACL/USERS", "*1\r\n$7\r\ndefault\r\n");
    expect("ACL/SETUSER/b", "+OK\r\n");
    expect("acl/setuser/a/on/~x/+get", "+OK\r\n");
    expect("ACL/USERS", "*3\r\n$1\r\na\r\n$1\r\nb\r\n$7\r\ndefault\r\n");
    expect("ACL/LIST", "*3\r\n"
                       "$37\r\nuser a on ~x resetchannels -@all +get\r\n"
                       "$30\r\nuser b off resetchannels -@all\r\n"
                       "$34\r\nuser default on nopass ~* &* +@all\r\n");
    expect("ACL/DELUSER/a/nobody/a", ":1\r\n");
    expect("ACL/DELUSER/b/default", "-ERR The 'default' user cannot be removed\r\n");
    expect("ACL/USERS", "*2\r\n$1\r\nb\r\n$7\r\ndefault\r\n");
}

CASE(a_user_is_told_in_fields)
{
    struct testing *testing = *state;
    expect("ACL/GETUSER/nobody", "$-1\r\n");
    expect("ACL/SETUSER/a/on/nopass/~x/%R~y/&c/+get/(+set ~z)", "+OK\r\n");
    expect(
        "ACL/GETUSER/a",
        "*12\r\n$5\r\nflags\r\n*2\r\n$2\r\non\r\n$6\r\nnopass\r\n"
        "$9\r\npasswords\r\n*0\r\n$8\r\ncommands\r\n$10\r\n-@all +get\r\n$4\r\nkeys\r\n$7\r\n~x %R~y\r\n"
        "$8\r\nchannels\r\n$2\r\n&c\r\n$9\r\nselectors\r\n*1\r\n*6\r\n$8\r\ncommands\r\n$10\r\n-@all +set\r\n"
        "$4\r\nkeys\r\n$2\r\n~z\r\n$8\r\nchannels\r\n$0\r\n\r\n");
    testing->protocol = 3;
    assert_memory_equal(run(testing, "ACL/GETUSER/a"), "%6\r\n$5\r\nflags\r\n~2\r\n", 19);
    assert_non_null(strstr(run(testing, "ACL/GETUSER/a"), "$9\r\nselectors\r\n*1\r\n%3\r\n"));
    expect("ACL/GETUSER/nobody", "_\r\n");
}

#define HASH "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

CASE(a_password_of_the_node_is_that_of_the_default_user)
{
    struct testing *testing = *state;
    testing->default_password = HASH;
    assert_non_null(strstr(run(testing, "ACL/GETUSER/default"),
                           "flags\r\n*1\r\n$2\r\non\r\n$9\r\npasswords\r\n*1\r\n$64\r\n" HASH "\r\n"));
    expect("ACL/LIST", "*1\r\n$93\r\nuser default on #" HASH " ~* &* +@all\r\n");
    expect("ACL/SETUSER/other/nopass", "+OK\r\n");
    assert_non_null(strstr(run(testing, "ACL/GETUSER/other"), "nopass"));
}

CASE(wrong_rules_change_nothing)
{
    expect("ACL/SETUSER/a/on/what", "-ERR Error in ACL SETUSER modifier 'what': Syntax error\r\n");
    expect("ACL/GETUSER/a", "$-1\r\n");
    expect("ACL/SETUSER/a b", "-ERR Usernames can't contain spaces or null characters\r\n");
}

CASE(a_full_disk_refuses_new_users_only)
{
    struct testing *testing = *state;
    expect("ACL/SETUSER/a/on", "+OK\r\n");
    testing->growth_refusal = "OOM no room";
    expect("ACL/SETUSER/a/off", "+OK\r\n");
    expect("ACL/SETUSER/b/off", "-OOM no room\r\n");
}

CASE(categories_have_commands)
{
    const char *reply = run(*state, "ACL/CAT");
    assert_memory_equal(reply, "*23\r\n$8\r\nkeyspace\r\n$4\r\nread\r\n", 29);
    reply = run(*state, "ACL/CAT/SCRIPTING");
    assert_non_null(strstr(reply, "\r\nfunction|list\r\n"));
    assert_null(strstr(reply, "\r\nget\r\n"));
    expect("ACL/CAT/hyperloglog",
           "*5\r\n$5\r\npfadd\r\n$7\r\npfcount\r\n$7\r\npfdebug\r\n$7\r\npfmerge\r\n$10\r\npfselftest\r\n");
    expect("ACL/CAT/what", "-ERR Unknown category 'what'\r\n");
    expect("ACL/CAT/a/b",
           "-ERR unknown subcommand or wrong number of arguments for 'CAT'. Try ACL HELP.\r\n");
}

CASE(a_dry_run_tells_what_would_be_refused)
{
    expect("ACL/SETUSER/a/+@all/%R~r/%W~w/-config|set", "+OK\r\n");
    expect("ACL/DRYRUN/a/get/r", "+OK\r\n");
    expect("ACL/DRYRUN/a/get/w", "$50\r\nThis user has no permissions to access the 'w' key\r\n");
    expect("ACL/DRYRUN/a/config/set/a/b",
           "$60\r\nThis user has no permissions to run the 'config|set' command\r\n");
    expect("ACL/DRYRUN/nobody/get/r", "-ERR User 'nobody' not found\r\n");
    expect("ACL/DRYRUN/a/what/r", "-ERR Command 'what' not found\r\n");
    expect("ACL/DRYRUN/a/config/what", "-ERR Command 'config' not found\r\n");
    expect("ACL/DRYRUN/a/config", "-ERR wrong number of arguments for 'config' command\r\n");
    expect("ACL/DRYRUN/a/config/get", "-ERR wrong number of arguments for 'config|get' command\r\n");
}

CASE(passwords_are_made)
{
    expect("ACL/GENPASS", "$64\r\n01132537495b6d7f8193a5b7c9dbedff021426384a5c6e708294a6b8cadceef0\r\n");
    expect("ACL/GENPASS/5", "$2\r\n01\r\n");
    expect("ACL/GENPASS/0", "-ERR ACL GENPASS argument must be the number of bits for the output password, a "
                            "positive number up to 4096\r\n");
    expect("ACL/GENPASS/4097",
           "-ERR ACL GENPASS argument must be the number of bits for the output password, a "
           "positive number up to 4096\r\n");
    expect("ACL/GENPASS/x", "-ERR value is not an integer or out of range\r\n");
}

CASE(refusals_are_listed)
{
    struct testing *testing = *state;
    struct acl_log_event event = {.reason = ACL_LOG_KEY,
                                  .context = ACL_LOG_MULTI,
                                  .object = rights_text("k"),
                                  .user = rights_text("a"),
                                  .client = rights_text("id=1"),
                                  .time_ms = 998500,
                                  .wall_clock_ms = 7};
    expect("ACL/LOG", "*0\r\n");
    acl_log_add(&testing->log, &event);
    event.wall_clock_ms = 9;
    acl_log_add(&testing->log, &event);
    expect("ACL/LOG",
           "*1\r\n*20\r\n$5\r\ncount\r\n:2\r\n$6\r\nreason\r\n$3\r\nkey\r\n$7\r\ncontext\r\n$5\r\nmulti\r\n"
           "$6\r\nobject\r\n$1\r\nk\r\n$8\r\nusername\r\n$1\r\na\r\n$11\r\nage-seconds\r\n$3\r\n1.5\r\n"
           "$11\r\nclient-info\r\n$4\r\nid=1\r\n$8\r\nentry-id\r\n:0\r\n"
           "$17\r\ntimestamp-created\r\n:7\r\n$22\r\ntimestamp-last-updated\r\n:9\r\n");
    event.object = rights_text("other");
    acl_log_add(&testing->log, &event);
    assert_memory_equal(run(testing, "ACL/LOG/1"), "*1\r\n", 4);
    assert_memory_equal(run(testing, "ACL/LOG/100"), "*2\r\n", 4);
    expect("ACL/LOG/-1", "*0\r\n");
    expect("ACL/LOG/x", "-ERR value is not an integer or out of range\r\n");
    expect("ACL/LOG/RESET", "+OK\r\n");
    expect("ACL/LOG", "*0\r\n");
}

CASE(the_rest_is_answered_as_in_redis)
{
    struct testing *testing = *state;
    expect("ACL/WHOAMI", "$7\r\ndefault\r\n");
    assert_memory_equal(run(testing, "ACL/LOAD"),
                        "-ERR This Redis instance is not configured to use an ACL file.", 62);
    expect("ACL", "-ERR wrong number of arguments for 'acl' command\r\n");
    expect("ACL/WHAT", "-ERR unknown subcommand 'WHAT'. Try ACL HELP.\r\n");
    expect("ACL/HELP/x", "-ERR wrong number of arguments for 'acl|help' command\r\n");
    assert_non_null(strstr(run(testing, "ACL/HELP"), "WHOAMI"));
}
