/* streams_testing.c: see streams_testing.h. */
#include "streams_testing.h"

#include "allocate.h"
#include "stream_id.h"

static int streams_set_rules(struct commands_testing *testing, uint32_t rules)
{
    map_begin_entry(testing->map, ++testing->index, 1, testing->log_time_ms);
    map_set_rules_version(testing->map, rules);
    map_end_entry(testing->map, 100);
    return 0;
}

int streams_testing_setup(void **state)
{
    return commands_testing_setup(state) || streams_set_rules(*state, COMMAND_RULES_VERSION);
}

int streams_testing_setup_old(void **state)
{
    return commands_testing_setup(state) || streams_set_rules(*state, COMMAND_RULES_VERSION_OF_STREAMS);
}

int streams_testing_setup_tiny(void **state)
{
    return commands_testing_setup_with_nodes(state, 64) || streams_set_rules(*state, COMMAND_RULES_VERSION);
}

void streams_fill(struct commands_testing *testing, uint64_t first, uint64_t last, size_t value_bytes)
{
    uint8_t *value = memset(allocate(value_bytes), 'v', value_bytes);
    char room[STREAM_ID_TEXT_BYTES_MAX];
    for (uint64_t ms = first; ms <= last; ms++) {
        const struct argument words[] = {argument_of_text("XADD"),
                                         argument_of_text("s"),
                                         stream_id_write((struct stream_id){ms, 0}, room),
                                         argument_of_text("f"),
                                         {value, value_bytes}};
        assert_int_equal(*commands_run_arguments(testing, words, 5), '$');
    }
    free(value);
}

void streams_fill_pending(struct commands_testing *testing, uint64_t count)
{
    streams_fill(testing, 1, count, 1);
    expect_words(testing, "XGROUP CREATE s g 0", "+OK");
    assert_int_equal(*commands_run(testing, "XREADGROUP GROUP g c STREAMS s >"), '*');
}

void streams_set_clock_offset(struct commands_testing *testing, int64_t offset_ms)
{
    map_begin_entry(testing->map, ++testing->index, 1, testing->log_time_ms);
    map_set_clock_offset(testing->map, offset_ms);
    map_end_entry(testing->map, 100);
}

const char *streams_quietly(struct commands_testing *testing, const char *line)
{
    testing->may_change_unnoticed = true;
    const char *words = reply_words(testing, line);
    testing->may_change_unnoticed = false;
    assert_int_equal(byte_buffer_size(&testing->changes), 0);
    return words;
}

void expect_refusal(struct commands_testing *testing, const char *line, const char *words)
{
    const uint64_t digest = map_digest(testing->map);
    expect_among_words(testing, line, words);
    assert_true(*byte_buffer_front(&testing->out) == '-' && map_digest(testing->map) == digest);
}

void expect_among_words(struct commands_testing *testing, const char *line, const char *words)
{
    const char *reply = reply_words(testing, line);
    if (strstr(reply, words) == NULL) {
        fail_msg("%.100s: \"%s\" is not in \"%.700s\"", line, words, reply);
    }
}
