/* test_raft_loss.c: a leader names a follower that has lost entries, and no other. */
#include "raft_fixture.h"
#include "unit_test.h"

enum { ACKNOWLEDGED = 6 };

/* Node 2 has acknowledged the whole log, which is of term 1. */
static struct fixture create_leader(void)
{
    struct fixture f = fixture_create_leader_of(3);
    for (int i = 1; i < ACKNOWLEDGED; i++) {
        (void)fixture_propose(&f, 10);
    }
    fixture_turn(&f);
    fixture_acknowledge(&f, 2, ACKNOWLEDGED);
    fixture_turn(&f);
    return f;
}

/* Node 2 refuses an entry that it has acknowledged. Returns the entry that the leader's question follows. */
static struct raft_entry_id provoke_question(struct fixture *f)
{
    fixture_refuse(f, 2, fixture_id(1, 3), fixture_id(1, 1));
    fixture_turn(f);
    const struct raft_message *question = fixture_now(f, RAFT_MESSAGE_APPEND, 2);
    assert_non_null(question);
    assert_int_equal(question->entries_count, 0);
    assert_true(question->log.index > fixture_status(f)->last.index);
    return question->log;
}

/* The first kind is how nodes up to 0.6.0 refuse a message of an earlier term. The second was overtaken. */
TEST(late_refusals_prove_nothing_however_many)
{
    struct fixture f = create_leader();
    for (uint64_t i = 0; i < 100; i++) {
        fixture_refuse(&f, 2, fixture_id(0, 0), fixture_id(0, 0));
        fixture_refuse(&f, 2, fixture_id(1, 1 + i % ACKNOWLEDGED), fixture_id(0, 0));
        fixture_refuse(&f, 2, fixture_id(1, ACKNOWLEDGED), fixture_id(1, 2));
        fixture_turn(&f);
        assert_false(fixture_peer(&f, 2)->denies);
    }
    fixture_destroy(&f);
}

TEST(a_message_of_an_earlier_term_is_no_answer_to_the_question)
{
    struct fixture f = fixture_restart(3, 1, 1, 3, 0);
    fixture_win(&f);
    fixture_acknowledge(&f, 2, 4);
    fixture_turn(&f);
    const struct raft_entry_id question = provoke_question(&f);
    fixture_refuse(&f, 2, fixture_id(1, question.index), fixture_id(0, 0));
    assert_false(fixture_peer(&f, 2)->denies);
    fixture_destroy(&f);
}

TEST(an_answer_says_nothing_about_what_was_acknowledged_later)
{
    struct fixture f = create_leader();
    (void)fixture_propose(&f, 10);
    fixture_turn(&f);
    const struct raft_entry_id first = provoke_question(&f);
    fixture_acknowledge(&f, 2, ACKNOWLEDGED + 1);
    fixture_turn(&f);
    (void)provoke_question(&f);
    fixture_refuse(&f, 2, first, fixture_id(1, ACKNOWLEDGED));
    assert_false(fixture_peer(&f, 2)->denies);
    fixture_destroy(&f);
}

TEST(a_follower_that_has_all_is_cleared_by_its_answer)
{
    struct fixture f = create_leader();
    fixture_refuse(&f, 2, provoke_question(&f), fixture_id(1, ACKNOWLEDGED));
    assert_false(fixture_peer(&f, 2)->denies);
    fixture_destroy(&f);
}

TEST(a_follower_answers_the_question_with_the_end_of_its_log)
{
    struct fixture f = fixture_restart(3, 5, 4, 3, 0);
    fixture_append(&f, 2, 5, fixture_id(5, 9), 5, 0, 0);
    fixture_turn(&f);
    const struct raft_message *answer = fixture_now(&f, RAFT_MESSAGE_APPEND_RESPONSE, 2);
    assert_true(answer->reject);
    assert_int_equal(answer->log.index, 9);
    assert_int_equal(answer->hint.index, 3);
    fixture_destroy(&f);
}

/* It came back with an older copy of its disk: by one entry, or with an empty log. */
TEST(pitfall_28_a_follower_that_lacks_what_it_acknowledged_is_named)
{
    const struct raft_entry_id ends[] = {fixture_id(1, ACKNOWLEDGED - 1), fixture_id(0, 0)};
    for (size_t k = 0; k < 2; k++) {
        struct fixture f = create_leader();
        raft_peer_unreachable(f.raft, 2);
        for (int i = 0; i < 5; i++) {
            fixture_tick(&f, FIXTURE_HEARTBEAT_MS);
            fixture_turn(&f);
            fixture_answer_round(&f, 2, fixture_now(&f, RAFT_MESSAGE_HEARTBEAT, 2)->round);
            fixture_turn(&f);
            for (const struct raft_message *append;
                 (append = fixture_now(&f, RAFT_MESSAGE_APPEND, 2)) != NULL;) {
                fixture_refuse(&f, 2, append->log, ends[k]);
                fixture_turn(&f);
            }
        }
        assert_true(fixture_peer(&f, 2)->denies);
        assert_false(fixture_peer(&f, 3)->denies);
        fixture_acknowledge(&f, 2, ACKNOWLEDGED);
        assert_false(fixture_peer(&f, 2)->denies);
        fixture_destroy(&f);
    }
}

/* The operator has put the right disk back. */
TEST(what_one_process_has_answered_does_not_count_against_the_next)
{
    struct fixture f = create_leader();
    const struct raft_entry_id question = provoke_question(&f);
    fixture_refuse(&f, 2, question, fixture_id(1, 1));
    assert_true(fixture_peer(&f, 2)->denies);
    raft_peer_unreachable(f.raft, 2);
    fixture_turn(&f);
    (void)provoke_question(&f);
    fixture_refuse(&f, 2, question, fixture_id(1, 1));
    assert_false(fixture_peer(&f, 2)->denies);
    fixture_destroy(&f);
}
