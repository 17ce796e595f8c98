/* test_commands_streams.c: what cannot be compared with Redis 7 or 8.0: newer commands, the
 * rule of `~`, clocks and limits. Log time begins at 1000000000. */
#include "command_text.h"
#include "group_delivery.h"
#include "item_limits.h"
#include "streams_testing.h"
#include "unit_test.h"

#include <stdio.h>

#define expect_quietly(testing, line, words) assert_string_equal(streams_quietly(testing, line), words)

/* ---- KEEPREF, DELREF and ACKED ---- */

STREAMS_TEST_TWICE(xdelex_keeps_or_removes_pending_entries_or_spares_their_entries)
{
    expect_words(*state, "XDELEX s IDS 2 1 2", "-1 -1");
    streams_fill_pending(*state, 5);
    expect_words(*state, "XDELEX s IDS 3 1 1 9", "1 -1 -1");
    expect_words(*state, "XPENDING s g", "5 1-0 5-0 c 5");
    expect_words(*state, "XDELEX s IDS 2 1 2 DELREF", "-1 1");
    expect_words(*state, "XPENDING s g", "3 3-0 5-0 c 3");
    expect_words(*state, "XGROUP CREATE s slow 4", "+OK");
    expect_words(*state, "XACK s g 4 5", "2");
    expect_words(*state, "XDELEX s ACKED IDS 3 3 4 5", "2 1 2");
    expect_words(*state, "XRANGE s - +", "3-0 f v 5-0 f v");
}

STREAMS_TEST_TWICE(xackdel_removes_only_what_was_pending)
{
    streams_fill_pending(*state, 4);
    expect_words(*state, "XACKDEL s h IDS 1 1", "-1");
    expect_words(*state, "XGROUP CREATE s h 0", "+OK");
    expect_words(*state, "XREADGROUP GROUP h d COUNT 3 STREAMS s >", "s 1-0 f v 2-0 f v 3-0 f v");
    expect_words(*state, "XACKDEL s g ACKED IDS 2 1 4", "2 2");
    expect_words(*state, "XACKDEL s h ACKED IDS 2 1 4", "1 -1");
    expect_words(*state, "XACKDEL s g KEEPREF IDS 1 2", "1");
    expect_words(*state, "XACKDEL s g DELREF IDS 1 3", "1");
    expect_words(*state, "XACKDEL s h IDS 2 2 3", "1 -1");
    expect_words(*state, "XRANGE s - +", "4-0 f v");
}

STREAMS_TEST_TWICE(trimming_knows_the_same_three)
{
    streams_fill_pending(*state, 8);
    expect_words(*state, "XTRIM s MAXLEN 7 KEEPREF", "1");
    expect_words(*state, "XTRIM s MAXLEN 6 DELREF", "1");
    expect_words(*state, "XPENDING s g - + 2", "1-0 c 0 1 3-0 c 0 1");
    expect_words(*state, "XACK s g 4 6 7 8", "4");
    expect_words(*state, "XTRIM s MINID 6 ACKED", "1");
    expect_words(*state, "XTRIM s MAXLEN 4 ACKED", "1");
    expect_words(*state, "XADD s ACKED MAXLEN 0 9 f v", "9-0");
    expect_words(*state, "XRANGE s - +", "3-0 f v 5-0 f v 9-0 f v");
}

STREAMS_TEST_TWICE(delref_leaves_pending_entries_whose_entries_were_gone_before)
{
    streams_fill_pending(*state, 4);
    expect_words(*state, "XDEL s 2", "1");
    expect_words(*state, "XTRIM s MAXLEN 1 DELREF", "2");
    expect_words(*state, "XPENDING s g", "2 2-0 4-0 c 2");
}

/* ---- ~ ---- */

STREAMS_TEST_TWICE(a_tilde_trims_in_steps)
{
    streams_fill(*state, 1, 100, 1);
    expect_words(*state, "XTRIM s MAXLEN ~ 1", "0");
    streams_fill(*state, 101, 1000, 1);
    expect_words(*state, "XTRIM s MAXLEN ~ 850", "100");
    expect_words(*state, "XTRIM s MINID ~ 300", "100");
    expect_words(*state, "XTRIM s MAXLEN ~ 0 LIMIT 99", "0");
    expect_words(*state, "XTRIM s MAXLEN ~ 0 LIMIT 250", "200");
    expect_words(*state, "XTRIM s MAXLEN ~ 20", "580");
    for (int i = 1; i <= 12; i++) {
        (void)commands_run(*state, "XADD s MAXLEN ~ 20 * f v");
        assert_int_equal(strtol(reply_words(*state, "XLEN s"), NULL, 10), 20 + i % 5);
    }
    expect_words(*state, "XTRIM s MAXLEN ~ 0", "22");
}

STREAMS_TEST_TWICE(a_tilde_leaves_no_more_bytes_than_a_block_of_redis_has)
{
    streams_fill(*state, 1, 20, 1000);
    streams_fill(*state, 21, 40, 1);
    expect_words(*state, "XTRIM s MINID ~ 4", "0");
    expect_words(*state, "XTRIM s MINID ~ 5", "4");
    expect_words(*state, "XTRIM s MAXLEN ~ 1 LIMIT 6", "6");
    expect_words(*state, "XADD s MAXLEN ~ 20 41 f v", "41-0");
    expect_words(*state, "XLEN s", "20");
    expect_words(*state, "XTRIM s MINID ~ 40", "0");
}

STREAMS_TEST_OLD(by_older_rules_a_tilde_counts_only_entries)
{
    streams_fill(*state, 1, 20, 5000);
    expect_words(*state, "XTRIM s MINID ~ 20", "0");
}

STREAMS_TEST_TWICE(with_delref_or_acked_a_tilde_has_no_steps)
{
    streams_fill_pending(*state, 9);
    expect_words(*state, "XTRIM s MAXLEN ~ 8 DELREF", "1");
    expect_words(*state, "XTRIM s MAXLEN ~ 0 LIMIT 2 DELREF", "2");
    expect_words(*state, "XACK s g 6 7 8 9", "4");
    expect_words(*state, "XTRIM s MAXLEN ~ 5 ACKED", "1");
    expect_words(*state, "XTRIM s MINID ~ 9 LIMIT 1 ACKED", "1");
    expect_words(*state, "XTRIM s MINID ~ 9 ACKED", "1");
    expect_words(*state, "XRANGE s - +", "4-0 f v 5-0 f v 9-0 f v");
}

/* ---- CLAIM and XNACK ---- */

STREAMS_TEST_TWICE(claim_takes_the_longest_idle_first_and_then_new_entries)
{
    struct commands_testing *testing = *state;
    streams_fill_pending(testing, 3);
    expect_words(testing, "XCLAIM s g c 0 3 IDLE 5 JUSTID", "3-0");
    testing->log_time_ms += 10;
    expect_quietly(testing, "XREADGROUP GROUP g c CLAIM 16 STREAMS s >", "");
    streams_fill(testing, 4, 4, 1);
    expect_words(testing, "XREADGROUP GROUP g d CLAIM 10 COUNT 2 STREAMS s >", "s 3-0 f v 15 1 1-0 f v 10 1");
    expect_words(testing, "XREADGROUP GROUP g e CLAIM 10 NOACK STREAMS s >", "s 2-0 f v 10 1 4-0 f v 0 0");
    expect_words(testing, "XPENDING s g - + 9", "1-0 d 0 2 2-0 e 0 2 3-0 d 0 2");
    expect_words(testing, "XREADGROUP GROUP g e CLAIM 0 STREAMS s 0", "s 2-0 f v");
    expect_words(testing, "XREADGROUP GROUP g e CLAIM 0 STREAMS s >",
                 "s 1-0 f v 0 2 2-0 f v 0 3 3-0 f v 0 2");
}

static bool would_wake_a_claimer(struct commands_testing *testing)
{
    const struct command_context cause = {.map = testing->map, .log_time_ms = testing->log_time_ms};
    const struct argument key = argument_of_text("s");
    return group_delivery_is_due(&cause, 0, &key, &(struct stream_wish){argument_of_text("g"), 5});
}

STREAMS_TEST_TWICE(claim_passes_over_deleted_entries_and_leaves_them_pending)
{
    struct commands_testing *testing = *state;
    streams_fill_pending(testing, 3);
    expect_words(testing, "XDEL s 1 2", "2");
    testing->log_time_ms += 10;
    assert_true(would_wake_a_claimer(testing));
    expect_words(testing, "XREADGROUP GROUP g d CLAIM 5 COUNT 1 STREAMS s >", "s 3-0 f v 10 1");
    assert_false(would_wake_a_claimer(testing));
    expect_words(testing, "XPENDING s g IDLE 10 - + 9", "1-0 c 10 1 2-0 c 10 1");
    expect_words(testing, "XPENDING s g IDLE 11 - + 9", "");
    expect_words(testing, "XACK s g 1", "1");
    expect_words(testing, "XAUTOCLAIM s g d 5 -", "0-0 2-0");
}

STREAMS_TEST_TWICE(xnack_releases_entries_and_sets_their_deliveries)
{
    streams_fill_pending(*state, 4);
    streams_fill(*state, 5, 5, 1);
    assert_null(strstr(reply_words(*state, "XINFO STREAM s FULL"), "nacked-count"));
    expect_words(*state, "XNACK s g FATAL IDS 1 3", "1");
    expect_words(*state, "XNACK s g SILENT IDS 3 1 1 5", "2");
    expect_words(*state, "XNACK s g FAIL IDS 1 2", "1");
    expect_words(*state, "XNACK s g FATAL RETRYCOUNT 7 IDS 2 5 6 FORCE", "1");
    expect_words(*state, "XPENDING s g - + 9",
                 "1-0  -1 0 2-0  -1 1 3-0  -1 9223372036854775807 4-0 c 0 1 5-0  -1 7");
    expect_among_words(*state, "XINFO STREAM s FULL", "pel-count 5 nacked-count 4 pending 1-0  0 0");
    expect_words(*state, "XGROUP DELCONSUMER s g c", "1");
    expect_words(*state, "XREADGROUP GROUP g d CLAIM 99999 COUNT 1 STREAMS s >",
                 "s 3-0 f v 1000000000 9223372036854775807");
    expect_words(*state, "XPENDING s g - + 9 d", "3-0 d 0 9223372036854775807");
    expect_words(*state, "XAUTOCLAIM s g d 99999 - JUSTID", "0-0 1-0 2-0 5-0");
}

/* ---- tokens ---- */

STREAMS_TEST_TWICE(a_token_adds_one_entry_until_it_expires)
{
    struct commands_testing *testing = *state;
    expect_words(testing, "XADD s IDMP p t * f v", "1000000000-0");
    expect_words(testing, "XADD s IDMP q t MAXLEN 1 * f v", "1000000000-1");
    testing->log_time_ms += 99999;
    expect_quietly(testing, "XADD s IDMP p t MAXLEN 0 * other v", "1000000000-0");
    expect_words(testing, "XLEN s", "1");
    testing->log_time_ms++;
    expect_words(testing, "XADD s IDMP p t * f v", "1000100000-0");
    expect_among_words(
        testing, "XINFO STREAM s",
        "idmp-duration 100 idmp-maxsize 100 pids-tracked 1 iids-tracked 1 iids-added 3 iids-duplicates 1");
}

STREAMS_TEST_TWICE(idmpauto_goes_by_the_fields_in_any_order)
{
    expect_words(*state, "XADD s IDMPAUTO p * a 1 b 2", "1000000000-0");
    expect_quietly(*state, "XADD s IDMPAUTO p * b 2 a 1", "1000000000-0");
    expect_words(*state, "XADD s IDMPAUTO p * a 2 b 1", "1000000000-1");
    expect_words(*state, "XADD s IDMPAUTO p * a1 \"\" b 2", "1000000000-2");
    expect_words(*state, "XADD s IDMPAUTO p * a 1 b 2 c 3 c 3", "1000000000-3");
}

STREAMS_TEST_TWICE(xcfgset_limits_tokens_and_forgets_them_when_it_changes_a_limit)
{
    streams_fill(*state, 1, 1, 1);
    expect_words(*state, "XCFGSET s IDMP-MAXSIZE 2", "+OK");
    expect_words(*state, "XADD s IDMP p c * f v", "1000000000-0");
    expect_words(*state, "XADD s IDMP p b * f v", "1000000000-1");
    expect_words(*state, "XADD s IDMP p a * f v", "1000000000-2");
    expect_words(*state, "XADD s IDMP p c * f v", "1000000000-3");
    expect_words(*state, "XCFGSET s IDMP-MAXSIZE 2 IDMP-DURATION 100", "+OK");
    expect_quietly(*state, "XADD s IDMP p a * f v", "1000000000-2");
    expect_words(*state, "XCFGSET s IDMP-DURATION 5", "+OK");
    expect_words(*state, "XADD s IDMP p a * f v", "1000000000-4");
}

STREAMS_TEST_TWICE(xidmprecord_gives_a_token_to_an_entry_of_any_age)
{
    streams_fill(*state, 1, 2, 1);
    expect_words(*state, "XIDMPRECORD s p t 1", "+OK");
    expect_words(*state, "XIDMPRECORD s p t 1", "+OK");
    expect_refusal(*state, "XIDMPRECORD s p t 2", "with a different stream ID");
    expect_quietly(*state, "XADD s IDMP p t * f v", "1-0");
}

STREAMS_TEST_TWICE(wrong_arguments_change_nothing)
{
    static const char *const CASES[][2] = {
        {"XDELEX s IDS 0 1", "must be a positive integer"},
        {"XDELEX s IDS 2 1", "must match the number of arguments"},
        {"XDELEX s IDS 1 1 2", "syntax error"},
        {"XDELEX s ACKED DELREF IDS 1 1", "syntax error"},
        {"XACKDEL s g IDS 2 1 x", "Invalid stream ID"},
        {"XNACK s h FAIL IDS 1 1", "NOGROUP"},
        {"XNACK s g LOUD IDS 1 1", "mode must be"},
        {"XNACK s g FAIL IDS 2 1", "doesn't match numids"},
        {"XNACK s g FAIL IDS 1 1 2", "Unrecognized XNACK option '2'"},
        {"XNACK s g FAIL FORCE FORCE FORCE", "expected IDS"},
        {"XNACK s g FAIL IDS 1 1 RETRYCOUNT -1", "must be >= 0"},
        {"XREAD CLAIM 1 STREAMS s 0", "only supported by XREADGROUP"},
        {"XREAD STREAMS s t 0", "'xread' list of streams: for each stream key an ID or '$'"},
        {"XREADGROUP GROUP g d CLAIM -1 STREAMS s >", "must be a positive integer"},
        {"XREADGROUP GROUP g d STREAMS s none 0 >", "NOGROUP"},
        {"XADD s IDMP p t 9 f v", "only with auto-generated IDs"},
        {"XADD s IDMP p t IDMPAUTO p * f v", "multiple times"},
        {"XADD s IDMP p \"\" * f v", "non-empty idempotent ID"},
        {"XADD s MAXLEN 0 1 f v", "equal or smaller"},
        {"XCFGSET s", "At least one parameter"},
        {"XCFGSET s IDMP-MAXSIZE 5 IDMP-DURATION 86401", "between 1 and 86400"},
        {"XCFGSET none IDMP-MAXSIZE 5", "no such key"},
        {"XIDMPRECORD s p t 9", "No such message"},
        {"XIDMPRECORD none p t x", "Invalid stream ID"},
        {"XIDMPRECORD none \"\" t 1", "producer ID must be non-empty"},
    };
    streams_fill_pending(*state, 2);
    for (size_t i = 0; i < sizeof CASES / sizeof *CASES; i++) {
        expect_refusal(*state, CASES[i][0], CASES[i][1]);
    }
}

/* ---- clocks ---- */

STREAMS_TEST_TWICE(ids_follow_the_wall_clock_and_idle_times_do_not)
{
    streams_fill_pending(*state, 2);
    streams_set_clock_offset(*state, 500000);
    expect_words(*state, "XADD s * f v", "1000500000-0");
    expect_words(*state, "XCLAIM s g c 0 2 TIME 1000499000 JUSTID", "2-0");
    expect_words(*state, "XPENDING s g - + 9", "1-0 c 0 1 2-0 c 1000 1");
    expect_among_words(*state, "XINFO STREAM s FULL", "seen-time 1000500000 active-time 1000500000");
    streams_set_clock_offset(*state, -500000);
    expect_words(*state, "XADD s * f v", "1000500000-1");
    expect_among_words(*state, "XINFO STREAM s FULL", "1-0 c 999500000 1 2-0 c 999499000 1");
}

/* ---- limits ---- */

static long entries_in(struct commands_testing *testing, const char *line)
{
    static const char HEAD[] = "*1\r\n*2\r\n$1\r\ns\r\n*";
    const char *reply = commands_run(testing, line);
    assert_memory_equal(reply, HEAD, strlen(HEAD));
    return strtol(reply + strlen(HEAD), NULL, 10);
}

STREAMS_TEST_OLD(by_older_rules_a_reply_in_the_log_ends_at_50000_entries)
{
    struct commands_testing *testing = *state;
    streams_fill(testing, 1, 50003, 1);
    assert_int_equal(entries_in(testing, "XREAD COUNT 60000 STREAMS s 0"), 50003);
    testing->keeps_reply = true;
    assert_int_equal(entries_in(testing, "XREAD COUNT 60000 STREAMS s 0"), 50000);
    expect_among_words(testing, "XREAD STREAMS s s s 0 0 7", " 50000-0 f v s 1-0 f v s 8-0 f v");
    testing->keeps_reply = false;
    expect_words(testing, "XGROUP CREATE s g 0", "+OK");
    testing->nobody_listens = true;
    expect(testing, "XREADGROUP GROUP g c NOACK STREAMS s >", "");
    testing->nobody_listens = false;
    assert_int_equal(entries_in(testing, "XREADGROUP GROUP g c STREAMS s >"), 3);
    expect_words(testing, "XTRIM s MAXLEN ~ 0", "10000");
    expect_words(testing, "XTRIM s MAXLEN ~ 0 LIMIT 0", "40003");
}

STREAMS_TEST_OLD(by_older_rules_a_delivery_ends_at_32_mib_and_others_are_refused_at_64)
{
    streams_fill(*state, 1, 34, 1 << 20);
    assert_int_equal(entries_in(*state, "XREAD STREAMS s 0"), 34);
    expect_words(*state, "XGROUP CREATE s g 0", "+OK");
    assert_int_equal(entries_in(*state, "XREADGROUP GROUP g c STREAMS s >"), 32);
    assert_int_equal(entries_in(*state, "XREADGROUP GROUP g c STREAMS s >"), 2);
    expect_among_words(*state, "XAUTOCLAIM s g d 0 - JUSTID", "0-0 1-0 2-0");
    assert_memory_equal(commands_run(*state, "XAUTOCLAIM s g c 0 -"), "*3\r\n$4\r\n33-0\r\n*32\r\n", 19);
#define TEN " 1 2 3 4 5 6 7 8 9 10"
    expect_refusal(*state, "XCLAIM s g new 0" TEN TEN TEN TEN TEN TEN TEN " LASTID 99", "more than 64 MiB");
    ((struct commands_testing *)*state)->keeps_reply = true;
    expect_refusal(*state, "DUMP s", "too large for DUMP");
}

#define TOO_LARGE "250000 entries or 32 MiB"

STREAMS_TEST(a_group_delivers_250000_entries_or_none)
{
    struct commands_testing *testing = *state;
    streams_fill(testing, 1, 250001, 1);
    expect_words(testing, "XGROUP CREATE s g 0", "+OK");
    expect_refusal(testing, "XREADGROUP GROUP g c STREAMS s >", TOO_LARGE);
    assert_int_equal(entries_in(testing, "XREADGROUP GROUP g c COUNT 250000 NOACK STREAMS s >"), 250000);
    testing->keeps_reply = true;
    assert_int_equal(entries_in(testing, "XREAD STREAMS s 0"), 250001);
}

STREAMS_TEST(a_group_delivers_32_mib_and_one_entry_or_nothing)
{
    streams_fill(*state, 1, 34, 1 << 20);
    expect_words(*state, "XGROUP CREATE s g 0", "+OK");
    expect_refusal(*state, "XREADGROUP GROUP g c COUNT 33 STREAMS s >", TOO_LARGE);
    expect_refusal(*state, "XREADGROUP GROUP g c COUNT 17 STREAMS s s > 0", TOO_LARGE);
    assert_int_equal(entries_in(*state, "XREADGROUP GROUP g c COUNT 32 STREAMS s >"), 32);
    expect_refusal(*state, "XREADGROUP GROUP g d CLAIM 0 STREAMS s >", TOO_LARGE);
    assert_int_equal(entries_in(*state, "XREADGROUP GROUP g c STREAMS s >"), 2);
    expect_refusal(*state, "XREADGROUP GROUP g c STREAMS s 0", TOO_LARGE);
    assert_int_equal(entries_in(*state, "XREADGROUP GROUP g c STREAMS s 2"), 32);
    ((struct commands_testing *)*state)->keeps_reply = true;
    expect_refusal(*state, "XREAD STREAMS s s 0 0", "more than 64 MiB");
}

STREAMS_TEST(claim_finds_an_entry_behind_any_number_of_deleted_ones)
{
    streams_fill_pending(*state, 50002);
    expect_words(*state, "XTRIM s MAXLEN 1", "50001");
    expect_words(*state, "XREADGROUP GROUP g d CLAIM 0 STREAMS s >", "s 50002-0 f v 0 1");
}

/* Two groups need the first 12,000 entries in turns, so there is no run to leap over. */
static uint64_t trim_behind_scattered_pending_entries(struct commands_testing *testing)
{
    streams_fill_pending(testing, 12001);
    expect_words(testing, "XGROUP CREATE s h 0", "+OK");
    (void)commands_run(testing, "XREADGROUP GROUP h c COUNT 12001 STREAMS s >");
    for (int i = 1; i <= 12001; i++) {
        char line[40];
        snprintf(line, sizeof line, "XACK s %s %d", i % 2 == 0 ? "g" : "h", i);
        expect_words(testing, line, "1");
    }
    expect_words(testing, "XACK s g 12001", "1");
    expect_words(testing, "XADD s ACKED MAXLEN 0 20000 f v", "20000-0");
    return 12002 - strtoull(reply_words(testing, "XLEN s"), NULL, 10);
}

STREAMS_TEST(acked_does_not_give_up)
{
    assert_int_equal(trim_behind_scattered_pending_entries(*state), 1);
}

STREAMS_TEST_OLD(by_older_rules_acked_gives_up)
{
    assert_int_equal(trim_behind_scattered_pending_entries(*state), 0);
}

STREAMS_TEST(many_groups_refuse_no_removal)
{
    struct byte_buffer line = {0};
    streams_fill_pending(*state, 501);
    command_text_append(&line, "XDELEX s DELREF IDS 500");
    for (int i = 1; i <= 500; i++) {
        char create[40];
        snprintf(create, sizeof create, "XGROUP CREATE s g%d $", i);
        expect_words(*state, create, "+OK");
        snprintf(create, sizeof create, "XACK s g %d", 2 * i - 1);
        (void)commands_run(*state, create);
        command_text_append(&line, " %d", i);
    }
    byte_buffer_append(&line, "", 1);
    expect_words(*state, "XADD s ACKED MAXLEN 0 600 f v", "600-0");
    expect_words(*state, "XRANGE s - + COUNT 1", "2-0 f v");
    assert_int_equal(commands_run(*state, "XTRIM s MAXLEN 0 ACKED")[0], ':');
    expect_among_words(*state, (const char *)line.bytes, "-1 1 -1 1");
    expect_words(*state, "XLEN s", "1");
    byte_buffer_deinit(&line);
}

STREAMS_TEST(acked_finds_entries_behind_any_number_of_pending_ones)
{
    streams_fill_pending(*state, 12000);
    expect_words(*state, "XACK s g 4097 11000 11002 12000", "4");
    expect_words(*state, "XTRIM s MAXLEN ~ 0 ACKED", "4");
}
