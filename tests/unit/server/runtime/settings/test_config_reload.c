/* test_config_reload.c: the configuration file is read again while a node runs. */
#include "config_internal.h"
#include "temp_directory.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct fixture {
    char *directory, *path;
    char *arguments[6];
    struct config config;
    struct config_news news;
    char problem[512];
};

static char NO_VARIABLE[] = "PATH=/", *ENVIRONMENT[] = {NO_VARIABLE, NULL};

static void write_file(const struct fixture *fixture, const char *content)
{
    FILE *file = fopen(fixture->path, "we");
    assert_non_null(file);
    assert_true(fputs(content, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

/* A node that was started with this file, and with the flag --slowlog-max-len 7. */
static int setup(void **state)
{
    static char program[] = "kvd", config[] = "--config", flag[] = "--slowlog-max-len", value[] = "7";
    struct fixture *fixture = calloc(1, sizeof *fixture);
    struct config_errors errors;
    enum config_request request;
    assert_non_null(fixture);
    fixture->directory = temp_directory_create();
    fixture->path = temp_directory_join(fixture->directory, "kvd.conf");
    write_file(fixture, "command-timeout 3s\nlisten 127.0.0.1:7005\nslowlog-max-len 9\n");
    memcpy(fixture->arguments, (char *[]){program, config, fixture->path, flag, value, NULL},
           sizeof fixture->arguments);
    assert_true(config_read(&fixture->config, 5, fixture->arguments, ENVIRONMENT, &request, &errors));
    config_errors_deinit(&errors);
    *state = fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;
    config_deinit(&fixture->config);
    temp_directory_remove(fixture->directory);
    free(fixture->path);
    free(fixture);
    return 0;
}

static void set_by_hand(struct fixture *fixture, const char *name, const char *value)
{
    const struct config_change change = {name, value};
    uint32_t wrong;
    assert_true(
        config_change(&fixture->config, &change, 1, &wrong, fixture->problem, sizeof fixture->problem));
}

/* The names of the settings that changed, and behind a colon of those that wait. */
static const char *read_again(struct fixture *fixture, const char *content)
{
    static char names[500];
    size_t size = 0;
    write_file(fixture, content);
    if (!config_read_again(&fixture->config, &fixture->news, fixture->problem, sizeof fixture->problem)) {
        return fixture->problem;
    }
    for (uint32_t i = 0; config_name(i) != NULL; i++) {
        size += fixture->news.has_changed[i]
                    ? (size_t)snprintf(names + size, sizeof names - size, "%s ", config_name(i))
                    : 0;
    }
    size += (size_t)snprintf(names + size, sizeof names - size, ":");
    for (uint32_t i = 0; config_name(i) != NULL; i++) {
        size += fixture->news.waits[i]
                    ? (size_t)snprintf(names + size, sizeof names - size, " %s", config_name(i))
                    : 0;
    }
    return names;
}

#define CASE(name) TEST_WITH(name, setup, teardown)

CASE(what_the_file_says_comes_into_force)
{
    struct fixture *fixture = *state;
    assert_string_equal(read_again(fixture, "command-timeout 3s\nlisten 127.0.0.1:7005\n"), ":");
    assert_string_equal(
        read_again(fixture,
                   "command-timeout 4s\nlog-level debug\nlisten 127.0.0.1:7005\nrequirepass secret\n"),
        "requirepass command-timeout log-level :");
    assert_int_equal(fixture->config.replica.command_timeout_ms, 4000);
    assert_int_equal(fixture->config.log_level, REPLICA_LOG_DEBUG);
    assert_int_equal(fixture->config.requirepass[0], '#');
    assert_string_equal(
        read_again(fixture,
                   "command-timeout 4s\nlog-level debug\nlisten 127.0.0.1:7005\nrequirepass secret\n"),
        ":");
}

CASE(what_was_set_by_hand_stays_where_the_file_says_nothing)
{
    struct fixture *fixture = *state;
    set_by_hand(fixture, "command-timeout", "5s");
    set_by_hand(fixture, "parking-time", "2s");
    set_by_hand(fixture, "slowlog-max-len", "11");
    assert_string_equal(
        read_again(fixture, "command-timeout 3s\nlisten 127.0.0.1:7005\nslowlog-max-len 10\n"),
        "command-timeout :");
    assert_int_equal(fixture->config.replica.command_timeout_ms, 3000);
    assert_int_equal(fixture->config.replica.parking_ms, 2000);
    assert_int_equal(fixture->config.replica.slow_commands_max, 11); /* the flag wins over the file */
}

CASE(the_default_counts_when_the_file_says_nothing_any_more)
{
    struct fixture *fixture = *state;
    assert_string_equal(read_again(fixture, "listen 127.0.0.1:7005\n"), "command-timeout :");
    assert_int_equal(fixture->config.replica.command_timeout_ms, 1750);
    set_by_hand(fixture, "command-timeout", "5s");
    assert_string_equal(read_again(fixture, "listen 127.0.0.1:7005\n"), ":");
    assert_int_equal(fixture->config.replica.command_timeout_ms, 5000);
}

CASE(what_cannot_be_changed_waits_for_the_next_start)
{
    struct fixture *fixture = *state;
    for (int i = 0; i < 2; i++) { /* it is told each time */
        assert_string_equal(read_again(fixture, "command-timeout 3s\nlisten 127.0.0.1:7006\nio-threads 2\n"),
                            ": listen io-threads");
    }
    assert_string_equal(fixture->config.listen, "127.0.0.1:7005");
    assert_string_equal(read_again(fixture, "command-timeout 3s\nlisten 127.0.0.1:7005\n"), ":");
}

CASE(a_wrong_file_changes_nothing)
{
    struct fixture *fixture = *state;
    assert_non_null(strstr(read_again(fixture, "command-timeout 4s\nlog-level loud\n"),
                           "kvd.conf:2: log-level: \"loud\" is not one of"));
    assert_non_null(strstr(read_again(fixture, "command-timeout 4s\nclient-pending-bytes 1GiB\n"),
                           "client-pending-bytes: 1GiB is more than pending-bytes"));
    assert_non_null(strstr(fixture->problem, "kvd.conf:2"));
    assert_non_null(strstr(read_again(fixture, "command-timeout 4s\nsecret-file /no/file\n"),
                           "kvd.conf:2: secret-file: /no/file cannot be read"));
    assert_int_equal(fixture->config.replica.command_timeout_ms, 3000);
    assert_int_equal(remove(fixture->path), 0);
    assert_false(
        config_read_again(&fixture->config, &fixture->news, fixture->problem, sizeof fixture->problem));
    assert_non_null(strstr(fixture->problem, "kvd.conf cannot be read"));
    assert_int_equal(fixture->config.replica.command_timeout_ms, 3000);
    /* The file counts for this setting as before. */
    assert_string_equal(read_again(fixture, "listen 127.0.0.1:7005\n"), "command-timeout :");
}
