/* test_raft_pause.c: what a leader drops when it loses its majority, and what a node takes after a pause. */
#include "raft_fixture.h"
#include "unit_test.h"

enum { TERM = 3, LAST = 5, LEADER = 2 };

/* ---- the leader ---- */

static void propose(struct fixture *f, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        assert_int_equal(fixture_propose(f, 8), RAFT_PROPOSE_OK);
    }
    fixture_turn(f);
}

static void lose_majority(struct fixture *f)
{
    const uint64_t term = raft_get_term(f->raft);
    fixture_tick(f, FIXTURE_ELECTION_MS);
    assert_int_equal(raft_get_role(f->raft), RAFT_FOLLOWER);
    assert_int_equal(raft_get_term(f->raft), term);
    fixture_turn(f);
}

TEST(a_leader_without_a_majority_keeps_only_what_it_has_committed)
{
    struct fixture f = fixture_create_leader_of(3);
    propose(&f, 4);
    fixture_persist(&f);
    fixture_acknowledge(&f, 2, 3);
    lose_majority(&f);
    assert_int_equal(raft_get_commit(f.raft), 3);
    assert_int_equal(raft_last_index(f.raft), 3);
    assert_int_equal(raft_get_durable(f.raft), 3);
    fixture_destroy(&f);
}

TEST(it_keeps_its_noop_and_the_entries_of_earlier_terms)
{
    struct fixture f = fixture_restart(3, TERM, TERM, LAST, 1);
    fixture_win(&f);
    propose(&f, 2);
    lose_majority(&f);
    assert_int_equal(raft_last_index(f.raft), LAST + 1);
    fixture_destroy(&f);
}

TEST(it_keeps_all_up_to_its_last_change_of_members)
{
    struct fixture f = fixture_create_leader_of(3);
    propose(&f, 2);
    assert_int_equal(fixture_change(&f, FIXTURE_IDS(1, 2, 3), FIXTURE_IDS(4)), RAFT_MEMBERSHIP_OK);
    propose(&f, 2);
    lose_majority(&f);
    assert_int_equal(raft_last_index(f.raft), 4);
    assert_int_equal(raft_get_membership(f.raft)->learners_count, 1);
    fixture_destroy(&f);
}

TEST(a_leader_that_hears_of_a_later_term_drops_nothing)
{
    struct fixture f = fixture_create_leader_of(3);
    propose(&f, 2);
    fixture_heartbeat(&f, LEADER, 2);
    fixture_tick(&f, FIXTURE_ELECTION_MS);
    assert_int_equal(raft_last_index(f.raft), 3);
    fixture_destroy(&f);
}

TEST(a_write_that_was_under_way_does_not_make_the_entries_in_its_place_durable)
{
    struct fixture f = fixture_create_leader_of(3);
    propose(&f, 3);
    const uint64_t under_way = f.sequence;
    lose_majority(&f);
    fixture_append(&f, LEADER, 2, fixture_id(1, 1), 2, 1, 1);
    fixture_turn(&f);
    assert_int_equal(f.ready.entries[0].id.index, 2);
    assert_non_null(fixture_later(&f, RAFT_MESSAGE_APPEND_RESPONSE, LEADER));
    raft_persisted(f.raft, under_way);
    assert_int_equal(raft_get_durable(f.raft), 1);
    fixture_persist(&f);
    assert_int_equal(raft_get_durable(f.raft), 2);
    fixture_destroy(&f);
}

/* ---- the node that wakes ---- */

static void stand_still(struct fixture *f)
{
    f->now_ms += FIXTURE_ELECTION_MS;
    raft_set_time(f->raft, f->now_ms);
    raft_note_pause(f->raft);
}

static struct fixture wake_follower(void)
{
    struct fixture f = fixture_restart(3, TERM, TERM, LAST, LAST);
    fixture_heartbeat(&f, LEADER, TERM);
    fixture_turn(&f);
    stand_still(&f);
    return f;
}

/* Three entries behind the log's end. Returns how many it takes. */
static uint64_t offer(struct fixture *f, uint64_t commit)
{
    const struct raft_entry_id last = fixture_status(f)->last;
    fixture_append(f, LEADER, TERM, last, TERM, 3, commit);
    fixture_turn(f);
    fixture_persist(f);
    return raft_last_index(f->raft) - last.index;
}

static uint64_t question_of(const struct fixture *f)
{
    const struct raft_message *question = fixture_now(f, RAFT_MESSAGE_READ_INDEX, LEADER);
    assert_non_null(question);
    return question->round;
}

static void answer(struct fixture *f, uint64_t question, bool leads)
{
    struct raft_message message = fixture_message(RAFT_MESSAGE_READ_INDEX_RESPONSE, LEADER, TERM);
    message.round = question;
    message.reject = !leads;
    fixture_step(f, &message);
    fixture_turn(f);
    assert_int_equal(f->ready.reads_count, 0);
}

TEST(a_node_that_wakes_takes_only_committed_writes)
{
    struct fixture f = wake_follower();
    assert_int_equal(offer(&f, LAST), 0);
    assert_int_equal(fixture_now(&f, RAFT_MESSAGE_APPEND_RESPONSE, LEADER)->log.index, LAST);
    assert_int_equal(offer(&f, LAST + 2), 2);
    fixture_destroy(&f);
}

TEST(it_stays_wary_however_long_the_backlog_takes_and_in_a_later_term)
{
    struct fixture f = wake_follower();
    for (int i = 0; i < 50; i++) {
        fixture_heartbeat(&f, LEADER, TERM);
        fixture_tick(&f, FIXTURE_HEARTBEAT_MS);
    }
    assert_int_equal(offer(&f, LAST), 0);
    fixture_append(&f, 3, TERM + 1, fixture_id(TERM, LAST), TERM + 1, 1, LAST);
    assert_int_equal(raft_last_index(f.raft), LAST);
    fixture_append(&f, 3, TERM + 1, fixture_id(TERM, LAST), TERM, 2, LAST); /* these it cannot drop */
    assert_int_equal(raft_last_index(f.raft), LAST + 2);
    fixture_destroy(&f);
}

TEST(it_asks_for_the_lost_entries_when_the_leader_shows_that_it_leads)
{
    struct fixture f = wake_follower();
    assert_int_equal(offer(&f, LAST), 0);
    const uint64_t question = question_of(&f);
    answer(&f, question, false);
    assert_int_equal(offer(&f, LAST), 0);
    assert_null(fixture_now(&f, RAFT_MESSAGE_READ_INDEX, LEADER));
    answer(&f, question, true);
    const struct raft_message *refusal = fixture_now(&f, RAFT_MESSAGE_APPEND_RESPONSE, LEADER);
    assert_true(refusal != NULL && refusal->reject && refusal->log.index == LAST + 1);
    assert_int_equal(offer(&f, LAST), 3);
    fixture_destroy(&f);
}

TEST(an_answer_that_has_waited_through_the_pause_shows_nothing)
{
    struct fixture f = wake_follower();
    fixture_heartbeat(&f, LEADER, TERM);
    fixture_turn(&f);
    const uint64_t question = question_of(&f);
    stand_still(&f);
    answer(&f, question, true);
    assert_int_equal(offer(&f, LAST), 0);
    fixture_destroy(&f);
}

/* The leader may need this node to commit anything. */
TEST(a_node_whose_every_turn_is_a_pause_catches_up)
{
    struct fixture f = wake_follower();
    for (int i = 0; i < 5; i++) {
        assert_int_equal(offer(&f, LAST), 0);
        stand_still(&f);
        assert_int_equal(offer(&f, LAST), 3);
        assert_int_equal(offer(&f, LAST), 3);
        stand_still(&f);
    }
    fixture_destroy(&f);
}

/* Only the turn that takes a large entry is long. So each answer comes in time, and the next pause follows.
 * */
TEST(a_node_that_pauses_for_each_copy_of_an_entry_catches_up)
{
    struct fixture f = wake_follower();
    assert_int_equal(offer(&f, LAST), 0);
    answer(&f, question_of(&f), true);
    stand_still(&f);
    assert_int_equal(offer(&f, LAST), 3);
    fixture_destroy(&f);
}
