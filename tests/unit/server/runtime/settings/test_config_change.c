/* test_config_change.c: settings that are changed while a node runs. */
#include "config_internal.h"
#include "temp_directory.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int setup(void **state)
{
    char program[] = "kvd", *arguments[] = {program, NULL}, *environment[] = {NULL};
    struct config_errors errors;
    enum config_request request;
    struct config *config = calloc(1, sizeof *config);
    assert_true(config_read(config, 1, arguments, environment, &request, &errors));
    config_errors_deinit(&errors);
    *state = config;
    return 0;
}

static int teardown(void **state)
{
    config_deinit(*state);
    free(*state);
    return 0;
}

static void expect_problem(struct config *config, const struct config_change *changes, uint32_t count,
                           uint32_t expected_wrong, const char *words)
{
    uint32_t wrong;
    char problem[512] = "";
    assert_false(config_change(config, changes, count, &wrong, problem, sizeof problem));
    assert_int_equal(wrong, expected_wrong);
    assert_non_null(strstr(problem, words));
}

#define CASE(name) TEST_WITH(name, setup, teardown)

CASE(several_are_changed_at_once)
{
    struct config *config = *state;
    const struct config_change changes[] = {{"command-timeout", "3s"}, {"follower-reads", "STALE"}};
    uint32_t wrong;
    char problem[512], value[CONFIG_TEXT_BYTES_MAX];
    assert_true(config_change(config, changes, 2, &wrong, problem, sizeof problem));
    assert_int_equal(config->replica.command_timeout_ms, 3000);
    assert_int_equal(config->replica.follower_reads_stale, 1);
    uint32_t place = 0;
    while (strcmp(config_name(place), "command-timeout") != 0) {
        place++;
    }
    config_write_value(config, place, value);
    assert_string_equal(value, "3s");
}

CASE(minus_one_is_no_limit)
{
    struct config *config = *state;
    uint32_t wrong, place = 0;
    char problem[512], value[CONFIG_TEXT_BYTES_MAX];
    while (strcmp(config_name(place), "slowlog-log-slower-than") != 0) {
        place++;
    }
    config_write_value(config, place, value);
    assert_string_equal(value, "10000");
    const struct config_change off = {"slowlog-log-slower-than", "-1"};
    assert_true(config_change(config, &off, 1, &wrong, problem, sizeof problem));
    assert_true(config->replica.slow_command_us == UINT64_MAX);
    config_write_value(config, place, value);
    assert_string_equal(value, "-1");
}

CASE(all_are_right_or_none_is_changed)
{
    struct config *config = *state;
    const uint64_t before_ms = config->replica.command_timeout_ms;
    const struct config_change right = {"command-timeout", "3s"};
    expect_problem(config, (struct config_change[]){right, {"log-level", "loud"}}, 2, 1, "is not one of");
    expect_problem(config, (struct config_change[]){right, {"max-clients", "0"}}, 2, 1, "outside the range");
    expect_problem(config, (struct config_change[]){right, {"data", "/tmp"}}, 2, 1,
                   "can't set immutable config");
    expect_problem(config, (struct config_change[]){right, {"nothing", "1"}}, 2, 1, "no such setting");
    expect_problem(config, (struct config_change[]){right, {"pending-bytes", "1MiB"}}, 2, 0,
                   "is more than pending-bytes");
    assert_int_equal(config->replica.command_timeout_ms, before_ms);
}

CASE(a_secret_is_not_told)
{
    struct config *config = *state;
    char problem[512];
    assert_true(config_set(config, config_find_setting("cluster-secret"), "a secret of members", problem,
                           sizeof problem));
    for (uint32_t i = 0; config_name(i) != NULL; i++) {
        char value[CONFIG_TEXT_BYTES_MAX];
        config_write_value(config, i, value);
        assert_null(strstr(value, "a secret"));
        assert_true(strcmp(config_name(i), "cluster-secret") != 0 || value[0] != '\0');
    }
}

static char *write_file(const char *directory, const char *name, const char *content)
{
    char *path = temp_directory_join(directory, name);
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    assert_true(fputs(content, file) >= 0);
    assert_int_equal(fclose(file), 0);
    return path;
}

/* Whoever has borrowed a text keeps it when another one changes. */
CASE(secrets_are_read_when_they_change)
{
    struct config *config = *state;
    char *directory = temp_directory_create();
    char *first = write_file(directory, "first", "the first secret\n");
    char *second = write_file(directory, "second", "the second secret\n");
    const char *borrowed = config->data;
    char problem[512];
    uint32_t wrong;

    const struct config_change both[] = {{"secret-file", second}, {"old-secret-file", first}};
    assert_true(config_change(config, both, 2, &wrong, problem, sizeof problem));
    assert_int_equal(config->secrets.count, 2);
    assert_memory_equal(config->secrets.list[0].bytes, "the second secret", 17);
    assert_memory_equal(config->secrets.list[1].bytes, "the first secret", 16);
    assert_ptr_equal(config->data, borrowed);

    const struct config_change wrong_ones[] = {{"command-timeout", "3s"}, {"old-secret-file", "/no/file"}};
    expect_problem(config, wrong_ones, 2, 0, "old-secret-file: /no/file cannot be read");
    expect_problem(config, (struct config_change[]){{"cluster-secret", "0123456789abcdef"}}, 1, 0,
                   "secret-file is set too");
    assert_string_equal(config->old_secret_file, first);
    assert_int_equal(config->secrets.count, 2);

    const struct config_change none[] = {{"old-secret-file", "none"}};
    assert_true(config_change(config, none, 1, &wrong, problem, sizeof problem));
    assert_int_equal(config->secrets.count, 2);
    assert_int_equal(config->secrets.list[1].size, 0);
    const struct config_change gone[] = {{"old-secret-file", ""}};
    assert_true(config_change(config, gone, 1, &wrong, problem, sizeof problem));
    assert_int_equal(config->secrets.count, 1);

    free(write_file(directory, "second", "a third secret, in the same file"));
    assert_true(config_read_secrets_again(config, problem, sizeof problem));
    assert_int_equal(config->secrets.list[0].size, 32);
    free(write_file(directory, "second", "short"));
    assert_false(config_read_secrets_again(config, problem, sizeof problem));
    assert_non_null(strstr(problem, "has not between 16 and 1024 bytes"));
    assert_int_equal(config->secrets.list[0].size, 32);
    free(first);
    free(second);
    temp_directory_remove(directory);
}

CASE(settings_of_encodings_have_old_names_and_signs)
{
    struct config *config = *state;
    const struct encoding_settings defaults = ENCODING_SETTINGS_DEFAULT;
    const struct config_change changes[] = {{"zset-max-ziplist-value", "7"}, {"list-max-ziplist-size", "-5"}};
    uint32_t wrong;
    char problem[512], value[CONFIG_TEXT_BYTES_MAX];
    assert_memory_equal(&config->encodings, &defaults, sizeof defaults);
    assert_true(config_change(config, changes, 2, &wrong, problem, sizeof problem));
    assert_int_equal(config->encodings.sorted_set.value_bytes, 7);
    config_write_value(config, (uint32_t)(config_find_setting("list-max-listpack-size") - config_settings),
                       value);
    assert_string_equal(value, "-5");
    expect_problem(config, &(struct config_change){"list-max-listpack-size", "-2147483648"}, 1, 0,
                   "is not a whole number from -2147483647 to 2147483647");
}
