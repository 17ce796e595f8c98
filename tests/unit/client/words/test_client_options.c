/* test_client_options.c: the command line. */
#include "option_table.h"
#include "options.h"
#include "text.h"
#include "unit_test.h"
#include "usage.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { WORDS_MAX = 16 };

struct parsed {
    struct options options;
    bool valid;
    int count;
    char error[200];
};

static struct parsed parse(const char *nodes, const char *words)
{
    static char text[300];
    char *arguments[WORDS_MAX + 2] = {NULL};
    char *rest = NULL;
    struct parsed parsed = {.count = 1};
    snprintf(text, sizeof text, "%s", words);
    arguments[0] = strdup("kvcli");
    for (char *word = strtok_r(text, " ", &rest); word != NULL; word = strtok_r(NULL, " ", &rest)) {
        assert_true(parsed.count <= WORDS_MAX);
        arguments[parsed.count++] = word;
    }
    parsed.valid =
        options_parse(&parsed.options, parsed.count, arguments, nodes, parsed.error, sizeof parsed.error);
    free(arguments[0]);
    return parsed;
}

TEST(there_are_defaults)
{
    struct parsed parsed = parse(NULL, "");
    assert_true(parsed.valid);
    assert_int_equal(parsed.options.action, OPTIONS_COMMAND);
    assert_int_equal(parsed.options.nodes.count, 3);
    assert_int_equal(parsed.options.nodes.items[2].port, 7002);
    assert_int_equal(parsed.options.timeout_ms, 5000);
    assert_int_equal(parsed.options.protocol, 2);
    assert_int_equal(parsed.options.output, OUTPUT_AUTOMATIC);
    assert_int_equal(parsed.options.first_argument, 1);
}

TEST(options_stand_before_the_command_only)
{
    struct parsed parsed = parse("x:1", "-c a:1,b:2 --json --timeout 500ms -3 set k --raw -x");
    assert_true(parsed.valid);
    assert_int_equal(parsed.options.nodes.count, 2);
    assert_string_equal(parsed.options.nodes.items[0].host, "a");
    assert_int_equal(parsed.options.output, OUTPUT_JSON);
    assert_int_equal(parsed.options.timeout_ms, 500);
    assert_int_equal(parsed.options.protocol, 3);
    assert_false(parsed.options.last_argument_from_stdin);
    assert_int_equal(parsed.options.first_argument, 7);
    parsed = parse(NULL, "-x set k");
    assert_true(parsed.valid && parsed.options.last_argument_from_stdin);
    parsed = parse(NULL, "-- -odd");
    assert_true(parsed.valid);
    assert_int_equal(parsed.options.first_argument, 2);
}

TEST(the_environment_names_nodes)
{
    struct parsed parsed = parse("n1:7000,n2:7000", "get k");
    assert_true(parsed.valid);
    assert_int_equal(parsed.options.nodes.count, 2);
    assert_true(parse("", "get k").options.nodes.count == 3);
    parsed = parse("\"n1:7000, n2:7000\" # both\r", "get k"); /* as docker --env-file hands it on */
    assert_true(parsed.valid);
    assert_int_equal(parsed.options.nodes.count, 2);
    assert_string_equal(parsed.options.nodes.items[0].host, "n1");
    assert_string_equal(parsed.options.nodes.items[1].host, "n2");
    assert_false(parse("n1:7000 n2:7000", "get k").valid);
    parsed = parse("n1:port", "get k");
    assert_false(parsed.valid);
    assert_non_null(strstr(parsed.error, "KVCLI_CLUSTER"));
}

TEST(status_has_options_on_both_sides)
{
    struct parsed parsed = parse(NULL, "--json status --watch --interval 2s -c a:1");
    assert_true(parsed.valid);
    assert_int_equal(parsed.options.action, OPTIONS_STATUS);
    assert_true(parsed.options.watch);
    assert_int_equal(parsed.options.interval_ms, 2000);
    assert_int_equal(parsed.options.nodes.count, 1);
    assert_int_equal(parse(NULL, "STATUS").options.action, OPTIONS_STATUS);
    assert_int_equal(parse(NULL, "status --help").options.action, OPTIONS_HELP);
    assert_int_equal(parse(NULL, "--version").options.action, OPTIONS_VERSION);
}

TEST(words_of_our_own_have_arguments_and_options)
{
    struct parsed parsed = parse(NULL, "backup --stale there --from n2:7001 --json");
    assert_true(parsed.valid);
    assert_int_equal(parsed.options.action, OPTIONS_BACKUP);
    assert_int_equal(parsed.options.arguments_count, 1);
    assert_string_equal(parsed.options.arguments[0], "there");
    assert_true(parsed.options.stale && parsed.options.from_given);
    assert_int_equal(parsed.options.from.port, 7001);
    assert_int_equal(parsed.options.output, OUTPUT_JSON);
    parsed = parse(NULL, "Replace 1 4 n4:17000 --no-wait");
    assert_true(parsed.valid && parsed.options.no_wait);
    assert_int_equal(parsed.options.action, OPTIONS_CHANGE);
    assert_string_equal(parsed.options.word, "replace");
    assert_string_equal(parsed.options.arguments[2], "n4:17000");
    assert_int_equal(parse(NULL, "verify f").options.action, OPTIONS_VERIFY);
    assert_int_equal(parse(NULL, "transfer").options.action, OPTIONS_CHANGE);
    assert_int_equal(parse(NULL, "transfer 2").options.arguments_count, 1);
    assert_int_equal(parse(NULL, "backup --help").options.action, OPTIONS_HELP);
    assert_int_equal(parse(NULL, "help backup").options.action, OPTIONS_COMMAND);
}

TEST(wrong_use_is_explained)
{
    static const char *const wrong[][2] = {{"--bogus", "--bogus"},
                                           {"-c", "-c"},
                                           {"-c a:b get k", "a:b"},
                                           {"--timeout soon get k", "soon"},
                                           {"--timeout 0 get k", "0"},
                                           {"status k", "'k'"},
                                           {"--watch get k", "--watch"},
                                           {"-x", "-x"},
                                           {"-x status", "-x"},
                                           {"status --nonsense", "--nonsense"},
                                           {"--interval 1w status", "1w"},
                                           {"archive d --keep 7", "such as 7d"},
                                           {"archive d key", "'key'"},
                                           {"-n 1 archive d", "no -n"},
                                           {"status --keep 1d", "--keep"},
                                           {"backup", "backup needs: file"},
                                           {"backup a b", "'b'"},
                                           {"add 4", "add needs: id host:port"},
                                           {"--from here backup f", "here"},
                                           {"verify f --stale", "--stale"},
                                           {"verify f --from a:1", "--from"},
                                           {"status --no-wait", "--no-wait"},
                                           {"-x verify f", "-x"},
                                           {"-z get", "-z"}};
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        struct parsed parsed = parse(NULL, wrong[i][0]);
        if (parsed.valid || strstr(parsed.error, wrong[i][1]) == NULL) {
            fail_msg("'%s': '%s'", wrong[i][0], parsed.valid ? "taken" : parsed.error);
        }
    }
}

TEST(a_database_has_a_number)
{
    static const char *const wrong[] = {"-n 256 get k", "-n -1 get k", "-n x get k", "-n 01 get k", "-n"};
    assert_int_equal(parse(NULL, "get k").options.database, 0);
    assert_int_equal(parse(NULL, "-n 255 get k").options.database, 255);
    assert_int_equal(parse(NULL, "-n 7 --scan").options.database, 7);
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_false(parse(NULL, wrong[i]).valid);
    }
}

TEST(a_node_is_named_as_redis_cli_has_it)
{
    static const struct {
        const char *words, *host;
        uint16_t port;
    } rows[] = {
        {"-h db1 -p 7001 get a", "db1", 7001}, {"-p 7001 get a", "127.0.0.1", 7001},
        {"-h db1 get a", "db1", 7000},         {"-h db1:7002 status", "db1", 7002},
        {"-h ::1 -p 7001", "::1", 7001},       {"-h [::1]:7003", "::1", 7003},
        {"-p7001 -hdb1", "db1", 7001},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct parsed parsed = parse("elsewhere:1", rows[i].words);
        assert_true(parsed.valid);
        assert_int_equal(parsed.options.nodes.count, 1);
        assert_string_equal(parsed.options.nodes.items[0].host, rows[i].host);
        assert_int_equal(parsed.options.nodes.items[0].port, rows[i].port);
    }
    assert_int_equal(parse(NULL, "-h").options.action, OPTIONS_HELP);
    assert_false(parse(NULL, "-h a -p 70x0 get a").valid);
    assert_false(parse(NULL, "-h a -p 0 get a").valid);
    assert_false(parse(NULL, "-h a:1 -p 2 get a").valid);
    assert_false(parse(NULL, "-c a:1 -p 2 get a").valid);
}

TEST(a_socket_names_one_node)
{
    struct parsed parsed = parse("x:1", "-s /run/kvd/admin.sock get a");
    assert_true(parsed.valid);
    assert_int_equal(parsed.options.nodes.count, 1);
    assert_true(endpoint_is_socket(&parsed.options.nodes.items[0]));
    parsed = parse(NULL, "-s admin.sock backup f"); /* of this node */
    assert_true(parsed.valid && parsed.options.from_given);
    assert_string_equal(parsed.options.from.host, "./admin.sock");
    parsed = parse(NULL, "-s admin.sock backup f --from a:1");
    assert_string_equal(parsed.options.from.host, "a");
    assert_false(parse(NULL, "-s a -h b get a").valid);
    assert_false(parse(NULL, "-s a -c b:1 get a").valid);
    char words[270] = "-s /";
    memset(words + 4, 'a', 255);
    parsed = parse(NULL, words);
    assert_non_null(strstr(parsed.error, "1 to 255 bytes"));
}

TEST(what_lets_kvcli_in_is_taken_together)
{
    static const char *const wrong[] = {"--cacert ca get a",
                                        "--insecure get a",
                                        "--sni a get a",
                                        "--tls --cert a get a",
                                        "--tls --key a get a",
                                        "-a b --askpass get a",
                                        "--passfile a --pass b get a",
                                        "--passfile a --askpass get a"};
    struct parsed parsed =
        parse(NULL, "--tls --cacert ca --cert c --key=k --sni n --user me --pass word get a");
    assert_true(parsed.valid && parsed.options.uses_tls);
    assert_string_equal(parsed.options.tls.ca_file, "ca");
    assert_string_equal(parsed.options.tls.key_file, "k");
    assert_string_equal(parsed.options.tls.server_name, "n");
    assert_string_equal(parsed.options.user, "me");
    assert_string_equal(parsed.options.password, "word");
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        parsed = parse(NULL, wrong[i]);
        assert_true(parsed.valid ? options_take_authority(&parsed.options, NULL) != NULL
                                 : parsed.error[0] != '\0');
    }
}

TEST(the_environment_names_whom_to_believe)
{
    struct options options = parse(NULL, "get a").options;
    options_take_authority(&options, NULL);
    options_take_authority(&options, "");
    assert_false(options.uses_tls);
    options_take_authority(&options, "ca");
    assert_true(options.uses_tls);
    assert_string_equal(options.tls.ca_file, "ca");
    options = parse(NULL, "--tls --cacertdir others get a").options;
    options_take_authority(&options, "ca");
    assert_null(options.tls.ca_file);
    struct parsed parsed = parse(NULL, "--cert c --key k get a");
    assert_true(parsed.valid && options_take_authority(&parsed.options, "ca") == NULL);
}

TEST(the_environment_may_come_from_a_file_with_windows_line_ends)
{
    char password[] = "KVCLI_AUTH=a\rb \r", authority[] = "KVCLI_CACERT=ca", other[] = "OTHER=x\r";
    options_trim_environment((char *[]){other, authority, password, NULL});
    assert_string_equal(password, "KVCLI_AUTH=a\rb ");
    assert_string_equal(authority, "KVCLI_CACERT=ca");
    assert_string_equal(other, "OTHER=x\r");
}

TEST(scans_and_pipes_take_no_command)
{
    struct parsed parsed = parse(NULL, "--scan --pattern user:* --count 10");
    assert_true(parsed.valid);
    assert_int_equal(parsed.options.action, OPTIONS_SCAN);
    assert_string_equal(parsed.options.pattern, "user:*");
    assert_int_equal(parse(NULL, "--pipe").options.action, OPTIONS_PIPE);
    assert_false(parse(NULL, "--pipe get a").valid);
    assert_false(parse(NULL, "--scan get a").valid);
    assert_false(parse(NULL, "--bigkeys get a").valid);
    assert_true(parse(NULL, "--memkeys --pattern user:* --count 10").valid);
    assert_false(parse(NULL, "--pattern a get a").valid);
}

TEST(times_are_read)
{
    static const struct {
        const char *text;
        uint64_t milliseconds; /* 0: refused */
    } times[] = {
        {"5", 5000},         {"5s", 5000}, {"500ms", 500}, {"2m", 120000}, {"1.5", 1500}, {"0.5s", 500},
        {"86400", 86400000}, {"86401", 0}, {"0", 0},       {"-1", 0},      {"", 0},       {"s", 0},
        {"5x", 0},           {"nan", 0},   {"inf", 0},     {" 5", 0},      {"0x10", 0},   {"5 s", 0},
        {"0.1ms", 0}};
    for (size_t i = 0; i < sizeof times / sizeof times[0]; i++) {
        uint64_t milliseconds = 0;
        bool valid = options_parse_duration(times[i].text, &milliseconds);
        if (valid != (times[i].milliseconds != 0) || milliseconds != times[i].milliseconds) {
            fail_msg("'%s' gave %llu", times[i].text, (unsigned long long)milliseconds);
        }
    }
}

TEST(every_option_of_the_table_is_understood)
{
    for (size_t i = 0; i < OPTION_ROWS_COUNT; i++) {
        const struct option_row *row = &OPTION_ROWS[i];
        char words[2][80];
        const char *word = row->is_for_archive ? "archive " : row->tasks != 0 ? "import " : "";
        snprintf(words[0], sizeof words[0], "%s--%s%s", word, row->name == NULL ? "json" : row->name,
                 row->name == NULL || row->argument == NULL ? "" : " 1");
        snprintf(words[1], sizeof words[1], "-%c%s", row->letter, row->argument == NULL ? "" : " 1");
        for (int form = 0; form < (row->letter != 0 ? 2 : 1); form++) {
            struct parsed parsed = parse(NULL, words[form]);
            if (!parsed.valid && (parsed.error[0] == '\0' || strstr(parsed.error, "unknown") != NULL)) {
                fail_msg("%s is in the table, and not understood", words[form]);
            }
        }
    }
}

TEST(help_documents_every_exit_code)
{
    struct byte_buffer help = {0};
    usage_append(&help);
    for (int code = 0; code <= 5; code++) {
        char line[24];
        snprintf(line, sizeof line, "\n  %d  ", code);
        assert_non_null(strstr(text_c_string(&help), line));
    }
    byte_buffer_deinit(&help);
}
