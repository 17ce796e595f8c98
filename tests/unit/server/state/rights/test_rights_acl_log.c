/* test_rights_acl_log.c: what was refused lately is counted, limited, and cut. */
#include "acl_log.h"
#include "rights_testing.h"
#include "unit_test.h"

#include <stdio.h>

static struct acl_log_event denied(const char *command, uint64_t time_ms)
{
    return (struct acl_log_event){.object = rights_text(command),
                                  .user = rights_text("a"),
                                  .client = rights_text("id=1"),
                                  .time_ms = time_ms};
}

static const char *tell(const struct acl_log *log)
{
    static char told[64 * 1024];
    struct byte_buffer out = {0};
    struct reply reply = {.out = &out, .protocol = 2};
    acl_log_reply(log, UINT64_MAX, 0, NULL, &reply);
    snprintf(told, sizeof told, "%.*s", (int)byte_buffer_size(&out), (const char *)byte_buffer_front(&out));
    byte_buffer_deinit(&out);
    return told;
}

TEST(the_same_within_a_minute_is_counted)
{
    struct acl_log log;
    acl_log_init(&log);
    static const uint64_t TIMES[] = {0, 60000, 120000, 180001, 121000};
    for (size_t i = 0; i < sizeof TIMES / sizeof TIMES[0]; i++) {
        const struct acl_log_event event = denied("get", TIMES[i]);
        acl_log_add(&log, &event);
    }
    assert_int_equal(log.count, 2);
    acl_log_deinit(&log);
}

TEST(the_newest_stay)
{
    struct acl_log log;
    acl_log_init(&log);
    for (int i = 0; i < 1000; i++) {
        char name[16];
        snprintf(name, sizeof name, "n%d", i);
        const struct acl_log_event event = denied(name, 0);
        acl_log_add(&log, &event);
        log.entries_max = i < 900 ? 1000 : i < 950 ? 5 : 3;
        assert_true(log.count <= ACL_LOG_ENTRIES_MAX);
    }
    assert_int_equal(log.count, 3);
    const char *told = tell(&log);
    assert_true(strstr(told, "n999") < strstr(told, "n998") && strstr(told, "n998") < strstr(told, "n997"));
    log.entries_max = 0;
    const struct acl_log_event event = denied("x", 0);
    acl_log_add(&log, &event);
    assert_int_equal(log.count, 0);
    acl_log_deinit(&log);
}

TEST(long_texts_are_cut)
{
    struct acl_log log;
    acl_log_init(&log);
    char *name = malloc(100001);
    memset(name, 'x', 100000);
    name[100000] = '\0';
    const struct acl_log_event event = denied(name, 0);
    acl_log_add(&log, &event);
    acl_log_add(&log, &event);
    assert_int_equal(log.count, 1);
    assert_non_null(strstr(tell(&log), "$1024\r\nxxx"));
    free(name);
    acl_log_deinit(&log);
}

TEST(a_denial_is_an_event)
{
    const struct argument name = rights_text("config|set");
    struct rights_denial denial = {.reason = RIGHTS_COMMAND};
    denial.command = command_find_full(&name, &denial.subcommand);
    char buffer[RIGHTS_NAME_BYTES_MAX];
    struct acl_log_event event = acl_log_denial(&denial, buffer);
    assert_int_equal(event.reason, ACL_LOG_COMMAND);
    assert_string_equal((const char *)event.object.bytes, "config|set");
    denial = (struct rights_denial){.reason = RIGHTS_KEY, .object = rights_text("k")};
    event = acl_log_denial(&denial, buffer);
    assert_int_equal(event.reason, ACL_LOG_KEY);
    assert_int_equal(event.object.size, 1);
}
