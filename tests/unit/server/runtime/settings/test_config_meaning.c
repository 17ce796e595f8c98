/* test_config_meaning.c: settings as Docker, Compose, Kubernetes, systemd, Windows and people hand them on:
 * they mean what was meant, or are refused with where they stand; and warnings about what lets in too many.
 * */
#include "config_internal.h"
#include "config_warnings.h"

#include "temp_directory.h"
#include "unit_test.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct reading {
    struct config config;
    struct config_errors errors;
    bool fine;
};

/* With one environment variable ("" for none) and at most one flag. */
static void read_one(struct reading *reading, const char *variable, const char *flag)
{
    char *variables[] = {strdup(variable), NULL};
    char *arguments[] = {strdup("kvd"), flag == NULL ? NULL : strdup(flag), NULL};
    enum config_request request;

    reading->fine =
        config_read(&reading->config, flag == NULL ? 1 : 2, arguments, variables, &request, &reading->errors);
    free(variables[0]);
    free(arguments[0]);
    free(arguments[1]);
}

static void end(struct reading *reading)
{
    config_deinit(&reading->config);
    config_errors_deinit(&reading->errors);
}

static void expect_data(const char *variable, const char *data)
{
    struct reading reading;

    read_one(&reading, variable, NULL);
    if (!reading.fine) {
        fail_msg("%s: %s", variable, reading.errors.text);
    }
    assert_string_equal(reading.config.data, data);
    end(&reading);
}

static void expect_error(const char *variable, const char *words)
{
    struct reading reading;

    read_one(&reading, variable, NULL);
    assert_false(reading.fine);
    if (strstr(reading.errors.text, words) == NULL) {
        fail_msg("expected \"%s\" in \"%s\"", words, reading.errors.text);
    }
    end(&reading);
}

TEST(quotes_and_blanks_around_a_path_are_not_part_of_it)
{
    expect_data("KVD_DATA=\"/nowhere/volume\"", "/nowhere/volume");
    expect_data("KVD_DATA='/nowhere/volume' # the volume", "/nowhere/volume");
    expect_data("KVD_DATA=/nowhere/volume\r", "/nowhere/volume");
    expect_data("KVD_DATA=/nowhere/a b", "/nowhere/a b");
}

/* Whoever has data there keeps it. */
TEST(a_directory_that_has_quotes_in_its_name_stays_in_use)
{
    char *directory = temp_directory_create();
    char path[400], variable[500];

    snprintf(path, sizeof path, "%s/\"data\"", directory);
    assert_int_equal(mkdir(path, 0700), 0);
    assert_int_equal(chdir(directory), 0);
    snprintf(variable, sizeof variable, "KVD_DATA=\"data\"");
    expect_data(variable, "\"data\"");
    assert_int_equal(chdir("/"), 0);
    temp_directory_remove(directory);
}

TEST(what_cannot_be_a_path_is_refused)
{
    expect_error("KVD_DATA=${DATA}",
                 "variable KVD_DATA: data: \"${DATA}\" holds a variable that nobody has replaced");
    expect_error("KVD_DATA=~/kvd", "\"~/kvd\" begins with ~");
    expect_error("KVD_DATA=%S/kvd", "\"%S/kvd\" begins with a specifier of systemd");
    expect_error("KVD_DATA=\"/volume", "has a quote at one end only");
    expect_error("KVD_DATA=\"\"", "data is given without a value");
    expect_error("KVD_SECRET_FILE=$SECRETS/kvd", "holds a variable");
}

TEST(errors_of_lists_say_where_the_list_was_given)
{
    expect_error("KVD_CLUSTER=1=a", "environment variable KVD_CLUSTER: cluster: \"1=a\" is not of the form");
    expect_error("KVD_CLUSTER=1=${HOST}:17000", "holds a variable");
    expect_error("KVD_LISTEN=0.0.0.0",
                 "environment variable KVD_LISTEN: listen: \"0.0.0.0\" is not of the form");
}

TEST(lists_may_have_quotes_and_lines)
{
    struct reading reading;

    read_one(&reading, "KVD_CLUSTER=\"1=a:1,\n  2=b:2\n\"", NULL);
    assert_true(reading.fine);
    assert_int_equal(reading.config.members_count, 2);
    assert_string_equal(reading.config.members[1].bus_host, "b");
    end(&reading);
}

TEST(numbers_have_the_spellings_of_people)
{
    uint64_t value;

    assert_true(config_parse_duration("1,5 s", &value) && value == 1500);
    assert_true(config_parse_duration("1.25s", &value) && value == 1250);
    assert_true(config_parse_duration("2 minutes", &value) && value == 120000);
    assert_true(config_parse_duration("7d", &value) && value == 7 * 86400 * 1000);
    assert_true(config_parse_size("1\u00a0GB", &value) && value == 1 << 30);
    assert_true(config_parse_size("1.5GiB", &value) && value == 3 << 29);
    assert_true(config_parse_size("64Mi", &value) && value == 64 << 20);
    /* Nobody can tell what these mean. */
    assert_false(config_parse_size("1,024 MiB", &value));
    assert_false(config_parse_duration("1.000s", &value));
    assert_false(config_parse_duration("1.5", &value));
    assert_false(config_parse_duration("0.5ms", &value));
    assert_false(config_parse_duration("1.s", &value));
}

static char *file_with(const char *directory, const void *bytes, size_t size)
{
    char *path = malloc(strlen(directory) + 16);

    sprintf(path, "%s/kvd.conf", directory);
    FILE *file = fopen(path, "w");

    assert_non_null(file);
    assert_int_equal(fwrite(bytes, 1, size, file), size);
    assert_int_equal(fclose(file), 0);
    return path;
}

static void expect_file(const char *bytes, size_t size, const char *data, const char *error)
{
    char *directory = temp_directory_create();
    char *path = file_with(directory, bytes, size);
    struct reading reading;
    char variable[500];

    snprintf(variable, sizeof variable, "KVD_CONFIG=\"%s\"", path);
    read_one(&reading, variable, NULL);
    assert_true(reading.fine == (error == NULL));
    if (error != NULL) {
        assert_non_null(strstr(reading.errors.text, error));
    } else {
        assert_string_equal(reading.config.data, data);
        assert_string_equal(reading.config.config_file, path);
    }
    end(&reading);
    free(path);
    temp_directory_remove(directory);
}

#define BYTES(literal) literal, sizeof(literal) - 1

TEST(files_of_all_editors_mean_the_same)
{
    expect_file(BYTES("\xef\xbb\xbf# ours\r\ndata /n/v\r\n"), "/n/v", NULL);
    expect_file(BYTES("id 1\rdata /n/v\r"), "/n/v", NULL);
    expect_file(BYTES("\xff\xfe"
                      "d\0a\0t\0a\0 \0/\0n\0/\0v\0\r\0\n\0"),
                "/n/v", NULL);
    expect_file(BYTES("\u00a0data\u00a0=\u00a0“/n/v”\u00a0# ours\n"), "/n/v", NULL);
    expect_file(BYTES("id 1\r\ndata /datentr\xe4ger\r\n"), NULL,
                "kvd.conf:2: data: \"/datentr\xe4ger\" is not UTF-8");
    expect_file(BYTES("d\0a\0t\0a\0"), NULL, "kvd.conf is not text, or in an encoding that cannot be told");
}

/* Released programs cut off the blanks of ASCII only. */
TEST(blanks_that_nobody_sees_belong_to_a_secret_and_to_a_path_that_is_there)
{
    char *directory = temp_directory_create(), *config_path, line[900], variable[500];
    struct reading reading;

    sprintf(variable, "%s/data\u00a0", directory);
    assert_int_equal(mkdir(variable, 0700), 0);
    sprintf(line, "data %s\ncluster-secret = 0123456789abcdef\u00a0 \r\n", variable);
    config_path = file_with(directory, line, strlen(line));
    sprintf(line, "KVD_CONFIG=%s", config_path);
    read_one(&reading, line, NULL);
    assert_true(reading.fine);
    assert_string_equal(reading.config.data, variable);
    assert_int_equal(reading.config.secrets.list[0].size, 18);
    end(&reading);
    free(config_path);
    temp_directory_remove(directory);
}

/* ---- warnings ------------------------------------------------------------------------------------ */

static void collect(void *context, const char *event, const char *reason)
{
    assert_true(reason[0] != '\0');
    strcat(context, event);
    strcat(context, " ");
}

static void expect_warnings(const char *variable, const char *flag, const char *events)
{
    struct reading reading;
    char found[400] = "", names[CONFIG_WARNING_NAMES_BYTES_MAX];

    read_one(&reading, variable, flag);
    if (!reading.fine) {
        fail_msg("%s %s: %s", variable, flag, reading.errors.text);
    }
    config_find_warnings(&reading.config, &(struct config_facts){0}, collect, found);
    assert_string_equal(found, events);
    config_name_warnings(&reading.config, &(struct config_facts){0}, names);
    assert_int_equal(strlen(names), strlen(events) > 0 ? strlen(events) - 1 : 0);
    end(&reading);
}

TEST(ports_that_are_open_to_the_network_are_warned_of)
{
    expect_warnings("", NULL, "");
    expect_warnings("KVD_LISTEN=[::1]:7000,b=localhost:7001", NULL, "");
    expect_warnings("KVD_LISTEN=127.0.0.1:7000,b=0.0.0.0:7001", "--protected-mode=no",
                    "clients-unprotected ");
    expect_warnings("KVD_LISTEN=127.0.0.1:7000,b=0.0.0.0:7001", NULL, "");
    expect_warnings("KVD_CLUSTER=1=127.0.0.1:17000,2=b:17000", NULL, "");
    expect_warnings("KVD_CLUSTER=1=a:17000,2=b:17000", "--cluster-secret=0123456789abcdef",
                    "secret-is-public ");
    expect_warnings("KVD_CLUSTER_SECRET=0123456789abcdef", "--old-secret-file=none", "old-secret-accepted ");
}

/* Released programs took all bytes of a secret, so a member that took fewer would be refused. */
TEST(an_odd_secret_is_kept_and_warned_of)
{
    struct reading reading;

    read_one(&reading, "KVD_CLUSTER_SECRET=\"0123456789abcdef\" ", NULL);
    assert_true(reading.fine);
    assert_int_equal(reading.config.secrets.list[0].size, 19);
    end(&reading);
    expect_warnings("KVD_CLUSTER_SECRET=0123456789abcdef", NULL, "");
    expect_warnings("KVD_CLUSTER_SECRET=\"0123456789abcdef\"", NULL, "secret-is-odd ");
    expect_warnings("KVD_CLUSTER_SECRET=0123456789abcdef\n", NULL, "secret-is-odd ");
    expect_warnings("KVD_CLUSTER_SECRET=${KVD_CLUSTER_SECRET}", NULL, "secret-is-odd ");
}

TEST(an_odd_password_is_warned_of)
{
    static const char *const ODD[] = {"'pw'", "\"pw\"", "'pw", "pw ", "${PASSWORD}"};
    static const char *const GOOD[] = {"pw", "p w", "it's", "pa$word", "p#w", "100%sure%"};
    char variable[100];

    for (size_t i = 0; i < sizeof ODD / sizeof ODD[0]; i++) {
        snprintf(variable, sizeof variable, "KVD_REQUIREPASS=%s", ODD[i]);
        expect_warnings(variable, NULL, "password-is-odd ");
    }
    for (size_t i = 0; i < sizeof GOOD / sizeof GOOD[0]; i++) {
        snprintf(variable, sizeof variable, "KVD_REQUIREPASS=%s", GOOD[i]);
        expect_warnings(variable, NULL, "");
    }
}

TEST(each_warning_has_its_name_once)
{
    struct reading reading;
    char names[CONFIG_WARNING_NAMES_BYTES_MAX];

    read_one(&reading, "KVD_CLUSTER_SECRET=\"${KVD_CLUSTER_SECRET}\"", "--requirepass=${PASSWORD}");
    assert_true(reading.fine);
    config_name_warnings(&reading.config, &(struct config_facts){0}, names);
    assert_string_equal(names, "secret-is-odd,password-is-odd");
    end(&reading);
}

TEST(a_secret_that_everybody_can_read_is_warned_of)
{
    char *directory = temp_directory_create();
    char *path = file_with(directory, BYTES("cluster-secret 0123456789abcdef\n"));
    char as_secret[500], as_settings[500];

    snprintf(as_secret, sizeof as_secret, "KVD_SECRET_FILE=%s", path);
    snprintf(as_settings, sizeof as_settings, "KVD_CONFIG=%s", path);
    assert_int_equal(chmod(path, 0640), 0);
    expect_warnings(as_secret, NULL, "");
    expect_warnings(as_settings, NULL, "");
    assert_int_equal(chmod(path, 0644), 0);
    expect_warnings(as_secret, NULL, "secret-is-public ");
    expect_warnings(as_settings, NULL, "secret-is-public ");
    free(path);
    temp_directory_remove(directory);
}
