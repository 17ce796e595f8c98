/* test_commands_statistics.c: INFO's sections about commands, SLOWLOG and LATENCY; time_histogram.c. */
#include "commands_testing.h"
#include "unit_test.h"

#include <stdio.h>

static uint32_t number_of(const char *name)
{
    const struct argument word = {(const uint8_t *)name, strlen(name)};
    const char *bar = strchr(name, '|');
    const struct command *command = command_find(word.bytes, bar == NULL ? word.size : (size_t)(bar - name));
    const struct command_subcommand *row = bar == NULL ? NULL : command->subcommands;
    while (row != NULL && strcmp(row->name, bar + 1) != 0)
        row++;
    return command_number(command, row);
}

static void count(struct commands_testing *testing, struct command_count *of, const char *name,
                  uint64_t calls, uint64_t nanoseconds)
{
    testing->statistics.counts[number_of(name)] = of;
    of->calls += calls;
    time_histogram_add(&of->times, nanoseconds, calls);
}

COMMANDS_TEST(commands_have_numbers_of_their_own)
{
    static bool seen[COMMAND_NUMBERS_MAX];
    uint32_t commands_count;
    const struct command *table = command_table(&commands_count);
    for (uint32_t i = 0; i < commands_count; i++) {
        const struct command_subcommand *row = NULL;
        for (;;) {
            uint32_t number = command_number(&table[i], row);
            assert_true(number < COMMAND_NUMBERS_MAX && !seen[number]);
            seen[number] = true;
            row = row == NULL ? table[i].subcommands : row + 1;
            if (row == NULL || row->name == NULL)
                break;
        }
    }
}

COMMANDS_TEST(info_shows_what_was_called)
{
    struct commands_testing *testing = *state;
    struct command_count get = {.rejected = 2, .failed = 1}, list = {0}, set = {.rejected = 1};
    count(testing, &get, "get", 3, 500);
    count(testing, &get, "get", 1, 2500);
    count(testing, &list, "client|list", 1, 10);
    testing->statistics.counts[number_of("set")] = &set;
    const char *reply = commands_run(testing, "INFO commandstats");
    assert_non_null(strstr(
        reply, "\r\ncmdstat_get:calls=4,usec=4,usec_per_call=1.00,rejected_calls=2,failed_calls=1\r\n"));
    assert_non_null(strstr(reply, "\r\ncmdstat_client|list:calls=1,usec=0,usec_per_call=0.01,"));
    assert_non_null(strstr(reply, "\r\ncmdstat_set:calls=0,usec=0,usec_per_call=0.00,rejected_calls=1,"));
    assert_null(strstr(reply, "cmdstat_del"));
    reply = commands_run(testing, "INFO latencystats");
    assert_non_null(strstr(reply, "\r\nlatency_percentiles_usec_get:p50=0.511,p99=2.559,p99.9=2.559\r\n"));
    assert_null(strstr(reply, "_set:"));
    testing->statistics.errors[0] = (struct command_error_count){"MOVED", 8, 1};
    testing->statistics.errors_count = 1;
    expect(testing, "INFO errorstats", "$39\r\n# Errorstats\r\nerrorstat_MOVED:count=7\r\n\r\n");
}

COMMANDS_TEST(histograms_count_up_in_powers_of_two)
{
    struct commands_testing *testing = *state;
    struct command_count get = {0}, list = {0};
    count(testing, &get, "get", 2, 900);
    count(testing, &get, "get", 1, 5000);
    get.calls += 2; /* which were not timed */
    get.sampling.untimed = 2;
    count(testing, &list, "client|list", 1, 1025);
    const char *of_get =
        "$3\r\nget\r\n*4\r\n$5\r\ncalls\r\n:5\r\n$14\r\nhistogram_usec\r\n*4\r\n:1\r\n:2\r\n:8\r\n:5\r\n";
    const char *of_list =
        "$11\r\nclient|list\r\n*4\r\n$5\r\ncalls\r\n:1\r\n$14\r\nhistogram_usec\r\n*2\r\n:2\r\n:1\r\n";
    char expected[400];
    snprintf(expected, sizeof expected, "*4\r\n%s%s", of_list, of_get);
    expect(testing, "LATENCY HISTOGRAM", expected);
    expect(testing, "LATENCY HISTOGRAM client get", expected);
    expect(testing, "LATENCY HISTOGRAM client|list nosuch set get", expected);
    expect(testing, "LATENCY HISTOGRAM set", "*0\r\n");
}

enum { SLOW_ROOM = 3 };
static struct command_slow slow_commands[SLOW_ROOM];

static void add_slow(struct commands_testing *testing, uint64_t microseconds)
{
    struct command_statistics *statistics = &testing->statistics;
    struct command_slow_log *log = &statistics->slow_log;
    log->items = slow_commands;
    log->room = SLOW_ROOM;
    struct command_slow *slow = &log->items[log->end % SLOW_ROOM];
    byte_buffer_deinit(&slow->arguments);
    *slow = (struct command_slow){.id = log->end++,
                                  .unix_ms = 1700000000000,
                                  .microseconds = microseconds,
                                  .address = "127.0.0.1:9",
                                  .client_name = "me"};
    byte_buffer_append(&slow->arguments, "*1\r\n$4\r\nPING\r\n", 14);
    log->begin += log->end - log->begin > SLOW_ROOM;
    statistics->latencies[statistics->latency_end++ % COMMAND_LATENCIES_MAX] =
        (struct command_latency){1700000000000, microseconds};
    statistics->latency_max_us =
        microseconds > statistics->latency_max_us ? microseconds : statistics->latency_max_us;
}

static void forget_slow(struct commands_testing *testing)
{
    for (int i = 0; i < SLOW_ROOM; i++)
        byte_buffer_deinit(&slow_commands[i].arguments);
    testing->statistics.slow_log = (struct command_slow_log){0};
}

#define SLOW(id, time)                                                                                       \
    "*6\r\n:" id "\r\n:1700000000\r\n:" time "\r\n*1\r\n$4\r\nPING\r\n$11\r\n127.0.0.1:9\r\n$2\r\nme\r\n"

COMMANDS_TEST(slow_commands_are_told_newest_first)
{
    struct commands_testing *testing = *state;
    expect(testing, "SLOWLOG GET", "*0\r\n");
    expect(testing, "LATENCY LATEST", "*0\r\n");
    add_slow(testing, 20000);
    add_slow(testing, 11999);
    expect(testing, "SLOWLOG LEN", ":2\r\n");
    expect(testing, "SLOWLOG GET", "*2\r\n" SLOW("1", "11999") SLOW("0", "20000"));
    expect(testing, "SLOWLOG GET 1", "*1\r\n" SLOW("1", "11999"));
    expect(testing, "SLOWLOG GET -1", "*2\r\n" SLOW("1", "11999") SLOW("0", "20000"));
    expect(testing, "SLOWLOG GET -2", "-ERR count should be greater than or equal to -1\r\n");
    expect(testing, "SLOWLOG GET x", "-ERR count should be greater than or equal to -1\r\n");
    expect(testing, "LATENCY LATEST", "*1\r\n*4\r\n$7\r\ncommand\r\n:1700000000\r\n:11\r\n:20\r\n");
    expect(testing, "LATENCY HISTORY command",
           "*2\r\n*2\r\n:1700000000\r\n:20\r\n*2\r\n:1700000000\r\n:11\r\n");
    expect(testing, "LATENCY HISTORY fork", "*0\r\n");
    for (int i = 0; i < 200; i++)
        add_slow(testing, 10000);
    expect(testing, "SLOWLOG LEN", ":3\r\n");
    assert_memory_equal(commands_run(testing, "SLOWLOG GET -1"), "*3\r\n*6\r\n:201\r\n", 14);
    assert_memory_equal(commands_run(testing, "LATENCY HISTORY command"), "*128\r\n", 6);
    forget_slow(testing);
}

COMMANDS_TEST(each_is_forgotten_by_itself)
{
    struct commands_testing *testing = *state;
    expect(testing, "LATENCY RESET", ":0\r\n");
    add_slow(testing, 20000);
    testing->resets = 0;
    expect(testing, "SLOWLOG RESET", "+OK\r\n");
    assert_int_equal(testing->resets, 1 << NODE_VIEW_RESET_SLOW_LOG);
    testing->resets = 0;
    expect(testing, "LATENCY RESET fork", ":0\r\n");
    assert_int_equal(testing->resets, 0);
    expect(testing, "LATENCY RESET fork command", ":1\r\n");
    assert_int_equal(testing->resets, 1 << NODE_VIEW_RESET_LATENCY);
    forget_slow(testing);
}

COMMANDS_TEST(times_are_known_within_a_sixteenth)
{
    for (uint64_t time = 0; time < UINT64_C(60) * 1000000000; time = time * 9 / 8 + 1) {
        struct time_histogram histogram = {0};
        time_histogram_add(&histogram, time, 1);
        uint64_t told = time_histogram_percentile(&histogram, 0.5);
        assert_true(told >= time && told <= time + time / 16);
        for (uint64_t power = 1; power < UINT64_C(1) << 40; power *= 2)
            assert_int_equal(time_histogram_below(&histogram, power), time < power ? 1 : 0);
    }
    struct time_histogram histogram = {0};
    assert_int_equal(time_histogram_percentile(&histogram, 0.99), 0);
    time_histogram_add(&histogram, UINT64_MAX, 1);
    assert_true(time_histogram_percentile(&histogram, 1) > UINT64_C(60) * 1000000000);
    time_histogram_add(&histogram, 10, 99);
    assert_int_equal(time_histogram_percentile(&histogram, 0.99), 10);
    assert_true(time_histogram_percentile(&histogram, 0.999) > 10);
}
