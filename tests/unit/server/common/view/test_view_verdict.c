/* test_view_verdict.c: a verdict as lines. */
#include "unit_test.h"
#include "verdict.h"

#include <string.h>

static struct verdict told, heard;

static size_t tell(void)
{
    struct byte_buffer lines = {0};
    verdict_write(&told, &lines);
    const size_t size = byte_buffer_size(&lines);
    assert_true(verdict_read(&heard, (const char *)byte_buffer_front(&lines), size));
    byte_buffer_deinit(&lines);
    return size;
}

TEST(what_is_written_is_read_and_no_text_becomes_a_line)
{
    told = (struct verdict){.judge_id = 2, .leader_id = 2, .term = 7, .up_count = 2, .up = {2, UINT64_MAX}};
    told.judgement.state = JUDGEMENT_CRITICAL;
    problem_advise(problem_add(&told.judgement, true, "node-lost", 3, "Why: \033[2J\nverdict:ok"),
                   ADVICE_START_AGAIN);
    (void)tell();
    assert_int_equal(heard.judgement.state, JUDGEMENT_CRITICAL);
    assert_int_equal(heard.term, 7);
    assert_true(verdict_says_up(&heard, UINT64_MAX));
    assert_false(verdict_says_up(&heard, 3));
    assert_true(heard.judgement.problems[0].is_critical);
    assert_true(judgement_has(&heard.judgement, "node-lost", 3));
    assert_string_equal(heard.judgement.problems[0].text, "Why: ?[2J?verdict:ok");
    assert_string_equal(judgement_advice(&heard.judgement), "Start node 3 again.");
}

TEST(the_last_of_very_many_problems_are_left_out)
{
    told = (struct verdict){.judge_id = 1, .judgement = {.state = JUDGEMENT_WARNING}};
    for (uint64_t id = 1; id <= JUDGEMENT_PROBLEMS_MAX; id++) {
        problem_advise(problem_add(&told.judgement, false, "damaged", id, "%999d", 1),
                       ADVICE_REGAIN_MAJORITY);
    }
    assert_in_range(tell(), VERDICT_BYTES_MAX / 2, VERDICT_BYTES_MAX - 1);
    assert_in_range(heard.judgement.problems_count, 10, JUDGEMENT_PROBLEMS_MAX - 1);
    assert_int_equal(heard.judgement.problems[0].node_id, 1);
}

TEST(an_unknown_state_is_not_ok_and_other_lines_are_no_verdict)
{
    static const char later[] = "verdict:splendid\nverdict_mood:1\nverdict_by:1\n", other[] = "role:leader\n";
    assert_true(verdict_read(&heard, later, strlen(later)));
    assert_int_equal(heard.judgement.state, JUDGEMENT_WARNING);
    assert_false(verdict_read(&heard, other, strlen(other)));
}
