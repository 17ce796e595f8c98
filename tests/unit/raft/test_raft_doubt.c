/* test_raft_doubt.c: a node that may have lost the end of its log, or has lost its state machine. */
#include "raft_fixture.h"
#include "unit_test.h"

enum { TERM = 3, LAST = 5 };

static struct fixture restart_in_doubt(uint32_t voters_count)
{
    const struct raft_config config = fixture_config();
    const struct raft_restore restore = {.hard_state = {.term = TERM},
                                         .last_index = LAST,
                                         .runs = &(struct raft_term_run){1, TERM},
                                         .runs_count = 1,
                                         .doubt_term = TERM};

    return fixture_create_with(&config, voters_count, &restore);
}

static void grant(struct fixture *f, enum raft_message_type type, raft_node_id from, bool is_in_doubt)
{
    struct raft_message answer = fixture_message(type, from, TERM + 1);

    answer.reject = answer.force = is_in_doubt;
    fixture_step(f, &answer);
    fixture_turn(f);
    fixture_persist(f);
}

/* Node 1 needs both of the others, in both rounds. */
static void expect_win_by_all(struct fixture f, bool others_are_in_doubt)
{
    fixture_tick_to_deadline(&f);
    grant(&f, RAFT_MESSAGE_PRE_VOTE_RESPONSE, 2, others_are_in_doubt);
    assert_int_equal(raft_get_role(f.raft), RAFT_PRE_CANDIDATE);
    grant(&f, RAFT_MESSAGE_PRE_VOTE_RESPONSE, 3, others_are_in_doubt);
    grant(&f, RAFT_MESSAGE_VOTE_RESPONSE, 2, others_are_in_doubt);
    assert_int_equal(raft_get_role(f.raft), RAFT_CANDIDATE);
    grant(&f, RAFT_MESSAGE_VOTE_RESPONSE, 3, others_are_in_doubt);
    assert_int_equal(raft_get_role(f.raft), RAFT_LEADER);
    assert_false(raft_is_in_doubt(f.raft));
    fixture_destroy(&f);
}

TEST(a_vote_in_doubt_counts_only_if_all_voters_agree)
{
    expect_win_by_all(fixture_restart(3, TERM, TERM, LAST, 0), true);
    expect_win_by_all(restart_in_doubt(3), false);
    expect_win_by_all(restart_in_doubt(3), true);
}

TEST(only_a_candidate_with_an_entry_of_a_later_term_gets_a_plain_vote)
{
    const struct {
        struct raft_entry_id last;
        bool reject, force;
    } cases[] = {
        {{TERM, LAST - 1}, true, false}, {{TERM, LAST + 9}, true, true}, {{TERM + 1, LAST}, false, false}};

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct fixture f = restart_in_doubt(3);
        struct raft_message request = fixture_message(RAFT_MESSAGE_VOTE, 2, TERM + 2);

        request.log = cases[i].last;
        fixture_step(&f, &request);
        fixture_turn(&f);
        assert_int_equal(f.ready.messages_after_persist[0].reject, cases[i].reject);
        assert_int_equal(f.ready.messages_after_persist[0].force, cases[i].force);
        fixture_destroy(&f);
    }
}

static void send_entry(struct fixture *f, uint64_t term, uint64_t after)
{
    struct raft_message append = fixture_message(RAFT_MESSAGE_APPEND, 2, term);

    append.log = (struct raft_entry_id){TERM, after};
    append.commit = after + 1;
    append.entries = &(struct raft_entry){.id = {term, after + 1}, .type = RAFT_ENTRY_NOOP};
    append.entries_count = 1;
    fixture_step(f, &append);
    fixture_turn(f);
}

TEST(the_leader_of_that_term_ends_the_doubt_unless_it_counts_on_more)
{
    struct fixture f = restart_in_doubt(3);

    send_entry(&f, TERM, LAST + 1);
    assert_true(raft_is_in_doubt(f.raft));
    send_entry(&f, TERM, LAST);
    assert_false(raft_is_in_doubt(f.raft));
    fixture_destroy(&f);
}

TEST(a_later_leader_ends_the_doubt_when_its_entry_is_on_disk)
{
    struct fixture f = restart_in_doubt(3);

    send_entry(&f, TERM + 1, LAST);
    assert_true(raft_is_in_doubt(f.raft));
    fixture_persist(&f);
    assert_false(raft_is_in_doubt(f.raft));
    fixture_destroy(&f);
}

TEST(a_node_without_its_state_takes_entries_but_neither_applies_nor_campaigns)
{
    struct fixture f = fixture_restart(3, TERM, TERM, LAST, LAST);
    const struct raft_membership membership = fixture_membership(3);
    const struct raft_entry *entry = NULL;

    raft_lose_state(f.raft);
    send_entry(&f, TERM, LAST);
    fixture_persist(&f);
    fixture_tick(&f, 5 * FIXTURE_ELECTION_MS);
    assert_int_equal(raft_get_role(f.raft), RAFT_FOLLOWER);
    assert_int_equal(raft_next_committed(f.raft, &entry), RAFT_NEXT_NONE);
    assert_false(fixture_install(&f, (struct raft_entry_id){TERM, LAST - 1}, &membership));
    assert_true(fixture_install(&f, (struct raft_entry_id){TERM, LAST}, &membership));
    fixture_turn(&f);
    fixture_persist(&f);
    assert_int_equal(raft_next_committed(f.raft, &entry), RAFT_NEXT_ENTRY);
    fixture_destroy(&f);
}
