/* test_raft_lease.c: reads under a lease, and the next leader who waits for its end (raft_lease.h). */
#include "raft_fixture.h"
#include "unit_test.h"

enum { LEASE_MS = 40, LEASE_MS_MAX = 200 };

static struct fixture create(uint32_t voters_count, uint64_t term)
{
    struct raft_config config = fixture_config();
    config.lease_ms_max = LEASE_MS_MAX;
    return fixture_create_with(&config, voters_count, &(struct raft_restore){.hard_state.term = term});
}

static void turn_and_persist(struct fixture *f)
{
    fixture_turn(f);
    fixture_persist(f);
    fixture_turn(f);
}

static void answer(struct fixture *f, enum raft_message_type type, uint64_t term, uint32_t lease_ms)
{
    struct raft_message message = fixture_message(type, 2, term);
    message.lease_ms = lease_ms;
    if (type == RAFT_MESSAGE_APPEND_RESPONSE) {
        message.log = (struct raft_entry_id){.term = term, .index = raft_last_index(f->raft)};
    }
    fixture_step(f, &message);
    turn_and_persist(f);
}

/* It is a candidate. Node 2 votes for it, and takes its first entry. */
static void win(struct fixture *f, uint32_t left_ms)
{
    answer(f, RAFT_MESSAGE_VOTE_RESPONSE, raft_get_term(f->raft), left_ms);
    assert_int_equal(raft_get_role(f->raft), RAFT_LEADER);
    answer(f, RAFT_MESSAGE_APPEND_RESPONSE, raft_get_term(f->raft), 0);
}

static struct fixture create_leader(uint32_t left_ms)
{
    struct fixture f = create(3, 0);
    fixture_tick(&f, (uint64_t)2 * FIXTURE_ELECTION_MS);
    answer(&f, RAFT_MESSAGE_PRE_VOTE_RESPONSE, 1, 0);
    win(&f, left_ms);
    return f;
}

static bool holds(struct fixture *f)
{
    return raft_lease_holds(f->raft, LEASE_MS, f->now_ms);
}

/* Returns the round, which asks for the lease. */
static uint64_t ask(struct fixture *f)
{
    assert_false(holds(f));
    assert_int_not_equal(raft_read_index(f->raft), 0);
    fixture_turn(f);
    assert_int_equal(f->ready.messages_now[0].lease_ms, LEASE_MS);
    return f->ready.messages_now[0].round;
}

TEST(a_lease_counts_from_the_start_of_its_round)
{
    struct fixture f = create_leader(0);
    const uint64_t round = ask(&f), until_ms = f.now_ms + LEASE_MS;
    fixture_tick(&f, 10);
    fixture_answer_round(&f, 2, round);
    assert_true(holds(&f));
    assert_true(raft_lease_holds(f.raft, LEASE_MS, until_ms - 1));
    assert_false(raft_lease_holds(f.raft, LEASE_MS, until_ms)); /* the process has stood still in its turn */
    fixture_destroy(&f);
}

TEST(a_round_that_did_not_ask_gives_none)
{
    struct fixture f = create_leader(0);
    assert_int_not_equal(raft_read_index(f.raft), 0);
    fixture_turn(&f);
    assert_int_equal(f.ready.messages_now[0].lease_ms, 0);
    const uint64_t round = f.ready.messages_now[0].round;
    (void)ask(&f);
    fixture_answer_round(&f, 2, round);
    assert_false(holds(&f));
    fixture_destroy(&f);
}

TEST(it_is_renewed_only_while_reads_come)
{
    struct fixture f = create_leader(0);
    fixture_answer_round(&f, 2, ask(&f));
    uint32_t asking = 0;
    for (int ms = 0; ms < 3000; ms++) {
        fixture_tick(&f, 1);
        fixture_turn(&f);
        if (f.ready.messages_now_count > 0) {
            asking += f.ready.messages_now[0].lease_ms != 0;
            assert_true(ms < 1500 || f.ready.messages_now[0].lease_ms == 0);
            fixture_answer_round(&f, 2, f.ready.messages_now[0].round);
        }
        assert_true(ms >= 500 || holds(&f));
    }
    assert_true(asking > 0);
    assert_false(holds(&f));
    fixture_destroy(&f);
}

static uint32_t left_in_vote(struct fixture *f)
{
    struct raft_message request = fixture_message(RAFT_MESSAGE_VOTE, 3, raft_get_term(f->raft) + 1);
    fixture_step(f, &request);
    fixture_turn(f);
    const struct raft_message *vote = fixture_later(f, RAFT_MESSAGE_VOTE_RESPONSE, 3);
    assert_false(vote->reject);
    return vote->lease_ms;
}

TEST(a_vote_says_what_is_left_with_a_margin)
{
    struct fixture f = create(3, 0);
    answer(&f, RAFT_MESSAGE_HEARTBEAT, 1, LEASE_MS);
    raft_peer_unreachable(f.raft, 2);
    raft_set_time(f.raft, f.now_ms += 10);
    assert_in_range(left_in_vote(&f), LEASE_MS + LEASE_MS / 4 - 10, LEASE_MS + LEASE_MS / 2 - 10);
    fixture_destroy(&f);
}

TEST(a_restart_counts_as_the_longest_lease)
{
    struct fixture f = create(3, 5), fresh = create(3, 0);
    assert_true(left_in_vote(&f) > LEASE_MS_MAX);
    assert_int_equal(left_in_vote(&fresh), 0);
    fixture_destroy(&f);
    fixture_destroy(&fresh);
}

static void assert_commits_after(struct fixture *f, uint32_t ms)
{
    fixture_tick(f, ms - 1);
    assert_int_equal(raft_get_commit(f->raft), 0);
    assert_int_equal(raft_deadline_ms(f->raft), f->now_ms + 1);
    fixture_tick(f, 1);
    assert_int_equal(raft_get_commit(f->raft), 1);
}

TEST(the_winner_waits_for_the_leases_of_its_voters)
{
    struct fixture f = create_leader(30);
    assert_commits_after(&f, 30);
    fixture_destroy(&f);
}

TEST(the_winner_waits_for_its_own)
{
    struct fixture f = create(3, 0);
    answer(&f, RAFT_MESSAGE_HEARTBEAT, 1, LEASE_MS_MAX);
    raft_peer_unreachable(f.raft, 2);
    fixture_tick(&f, FIXTURE_UNREACHABLE_MS);
    answer(&f, RAFT_MESSAGE_PRE_VOTE_RESPONSE, 2, 0);
    win(&f, 0);
    fixture_tick(&f, LEASE_MS_MAX - FIXTURE_UNREACHABLE_MS);
    assert_int_equal(raft_get_commit(f.raft), 0);
    fixture_tick(&f, LEASE_MS_MAX / 2);
    assert_int_equal(raft_get_commit(f.raft), 1);
    fixture_destroy(&f);
}

TEST(a_leader_that_hands_over_takes_no_more_leases)
{
    struct fixture f = create_leader(0);
    const uint64_t round = ask(&f);
    fixture_answer_round(&f, 2, round);
    assert_true(holds(&f) && raft_transfer_leadership(f.raft, 2));
    assert_false(holds(&f));
    for (int i = 0; i < 15; i++) { /* the transfer fails, but its order may still arrive */
        fixture_tick(&f, FIXTURE_HEARTBEAT_MS);
        fixture_turn(&f);
        fixture_answer_round(&f, 3, f.ready.messages_now[0].round);
        assert_false(holds(&f));
    }
    assert_true(raft_get_role(f.raft) == RAFT_LEADER && raft_transferee(f.raft) == RAFT_NODE_NONE);
    fixture_destroy(&f);
}

TEST(a_successor_waits_only_for_what_the_leader_waited_for)
{
    struct fixture old = create_leader(30), f = create(3, 0);
    fixture_tick(&old, 10);
    assert_true(raft_transfer_leadership(old.raft, 2));
    fixture_turn(&old);
    assert_int_equal(fixture_now(&old, RAFT_MESSAGE_TIMEOUT_NOW, 2)->lease_ms, 20);
    answer(&f, RAFT_MESSAGE_HEARTBEAT, 1, LEASE_MS_MAX);
    answer(&f, RAFT_MESSAGE_TIMEOUT_NOW, 1, 20);
    win(&f, LEASE_MS_MAX);
    assert_commits_after(&f, 20);
    fixture_destroy(&old);
    fixture_destroy(&f);
}

TEST(a_change_of_members_ends_the_lease)
{
    struct fixture f = create_leader(0);
    const uint64_t round = ask(&f);
    fixture_answer_round(&f, 2, round);
    struct raft_membership more = fixture_membership(3);
    struct raft_entry_id id;
    assert_true(holds(&f) && raft_membership_set(&more, 4, RAFT_MEMBER_LEARNER));
    assert_int_equal(raft_propose_membership(f.raft, &more, NULL, 0, &id), RAFT_MEMBERSHIP_OK);
    fixture_answer_round(&f, 3, round);
    assert_false(holds(&f));
    fixture_destroy(&f);
}
