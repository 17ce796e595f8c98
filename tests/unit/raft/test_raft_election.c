/* test_raft_election.c: time-outs, pre-votes, votes, and what happens when a connection breaks. */
#include "raft_fixture.h"
#include "unit_test.h"

/* Thesis 9.6: a pre-vote raises nobody's term. */
TEST(thesis_9_6_a_pre_vote_changes_no_term)
{
    struct fixture f = fixture_create(3);
    for (int i = 0; i < 10; i++)
        fixture_tick_to_deadline(&f);
    assert_int_equal(raft_get_role(f.raft), RAFT_PRE_CANDIDATE);
    assert_int_equal(raft_get_term(f.raft), 0);
    fixture_turn(&f);
    assert_int_equal(fixture_now(&f, RAFT_MESSAGE_PRE_VOTE, 2)->term, 1);
    assert_int_equal(f.ready.sequence, 0);

    struct raft_message pre_vote = fixture_message(RAFT_MESSAGE_PRE_VOTE, 2, 8);
    fixture_step(&f, &pre_vote);
    fixture_turn(&f);
    assert_int_equal(raft_get_term(f.raft), 0);
    assert_int_equal(fixture_now(&f, RAFT_MESSAGE_PRE_VOTE_RESPONSE, 2)->term, 8);
    assert_false(fixture_now(&f, RAFT_MESSAGE_PRE_VOTE_RESPONSE, 2)->reject);
    fixture_destroy(&f);
}

/* Thesis 9.6: a majority must grant before the term rises; if a majority refuses, there is no election. */
TEST(thesis_9_6_an_election_needs_a_majority_of_pre_votes)
{
    struct fixture f = fixture_create(5);
    fixture_tick_to_deadline(&f);
    fixture_answer_vote(&f, RAFT_MESSAGE_PRE_VOTE_RESPONSE, 2, 1, false);
    for (raft_node_id id = 3; id <= 5; id++) {
        assert_int_equal(raft_get_role(f.raft), RAFT_PRE_CANDIDATE);
        fixture_answer_vote(&f, RAFT_MESSAGE_PRE_VOTE_RESPONSE, id, 0, true);
    }
    assert_int_equal(raft_get_role(f.raft), RAFT_FOLLOWER);
    assert_int_equal(raft_get_term(f.raft), 0);
    fixture_destroy(&f);
}

TEST(a_single_voter_elects_itself_at_once)
{
    struct fixture f = fixture_create(1);
    assert_true(raft_deadline_ms(f.raft) <= f.now_ms);
    fixture_tick(&f, 0);
    assert_int_equal(raft_get_role(f.raft), RAFT_CANDIDATE); /* its vote is not durable */
    fixture_turn(&f);
    fixture_persist(&f);
    assert_int_equal(raft_get_role(f.raft), RAFT_LEADER);
    fixture_turn(&f);
    assert_int_equal(raft_get_commit(f.raft), 0); /* pitfall 10: needs its own disk */
    fixture_persist(&f);
    assert_int_equal(raft_get_commit(f.raft), 1);
    fixture_destroy(&f);
}

/* Pitfall 9: the own vote counts when it is durable, even if all the others are there. */
TEST(pitfall_09_the_own_vote_counts_when_durable)
{
    struct fixture f = fixture_create(4); /* majority 3 */
    fixture_tick_to_deadline(&f);
    fixture_answer_vote(&f, RAFT_MESSAGE_PRE_VOTE_RESPONSE, 2, 1, false);
    fixture_answer_vote(&f, RAFT_MESSAGE_PRE_VOTE_RESPONSE, 3, 1, false);
    fixture_turn(&f);
    fixture_answer_vote(&f, RAFT_MESSAGE_VOTE_RESPONSE, 2, 1, false);
    fixture_answer_vote(&f, RAFT_MESSAGE_VOTE_RESPONSE, 3, 1, false);
    fixture_answer_vote(&f, RAFT_MESSAGE_VOTE_RESPONSE, 4, 1, false);
    assert_int_equal(raft_get_role(f.raft), RAFT_CANDIDATE);
    fixture_persist(&f);
    assert_int_equal(raft_get_role(f.raft), RAFT_LEADER);
    fixture_destroy(&f);
}

/* Pitfall 15: a pre-candidate that is behind in terms learns that from the refusal... */
TEST(pitfall_15_a_refused_pre_vote_carries_the_term)
{
    struct fixture f = fixture_restart(3, 9, 5, 1, 0);
    struct raft_message pre_vote = fixture_message(RAFT_MESSAGE_PRE_VOTE, 2, 6);
    pre_vote.log = fixture_id(5, 1);
    fixture_step(&f, &pre_vote);
    fixture_turn(&f);
    const struct raft_message *answer = fixture_now(&f, RAFT_MESSAGE_PRE_VOTE_RESPONSE, 2);
    assert_true(answer->reject);
    assert_int_equal(answer->term, 9);
    fixture_destroy(&f);

    f = fixture_restart(3, 5, 5, 1, 0);
    fixture_tick_to_deadline(&f);
    fixture_answer_vote(&f, RAFT_MESSAGE_PRE_VOTE_RESPONSE, 2, 9, true);
    assert_int_equal(raft_get_role(f.raft), RAFT_FOLLOWER);
    assert_int_equal(raft_get_term(f.raft), 9);
    fixture_destroy(&f);
}

/* ... even from one who hears a live leader. */
TEST(who_is_behind_in_terms_is_answered_in_spite_of_stickiness)
{
    struct fixture f = fixture_restart(3, 9, 5, 1, 0);
    fixture_heartbeat(&f, 3, 9);
    fixture_turn(&f);
    struct raft_message pre_vote = fixture_message(RAFT_MESSAGE_PRE_VOTE, 2, 6);
    fixture_step(&f, &pre_vote);
    fixture_turn(&f);
    assert_int_equal(fixture_now(&f, RAFT_MESSAGE_PRE_VOTE_RESPONSE, 2)->term, 9);
    fixture_destroy(&f);
}

/* Pitfall 15: a node with a higher term answers the old leader, which steps down, and rejoins. */
TEST(pitfall_15_a_stuck_node_of_a_higher_term_tells_the_old_leader)
{
    struct fixture f = fixture_restart(3, 9, 5, 1, 0);
    fixture_heartbeat(&f, 2, 6);
    fixture_turn(&f);
    const struct raft_message *answer = fixture_now(&f, RAFT_MESSAGE_HEARTBEAT_RESPONSE, 2);
    assert_int_equal(answer->term, 9);
    assert_int_equal(answer->round, 0);
    assert_null(fixture_now(&f, RAFT_MESSAGE_APPEND_RESPONSE, 2)); /* a leader of 0.6.0 would count it */
    assert_int_equal(raft_leader(f.raft), RAFT_NODE_NONE);
    fixture_destroy(&f);

    f = fixture_create_leader_of(3);
    fixture_refuse(&f, 2, fixture_id(0, 0), fixture_id(0, 0));
    assert_int_equal(raft_get_role(f.raft), RAFT_LEADER);
    struct raft_message higher = fixture_message(RAFT_MESSAGE_APPEND_RESPONSE, 2, 9);
    higher.reject = true;
    fixture_step(&f, &higher);
    assert_int_equal(raft_get_role(f.raft), RAFT_FOLLOWER);
    assert_int_equal(raft_get_term(f.raft), 9);
    fixture_destroy(&f);
}

TEST(a_leader_ignores_who_asks_for_votes)
{
    struct fixture f = fixture_create_leader_of(3);
    struct raft_message vote = fixture_message(RAFT_MESSAGE_VOTE, 2, 50);
    vote.log = fixture_id(40, 100);
    fixture_step(&f, &vote);
    vote.type = RAFT_MESSAGE_PRE_VOTE;
    fixture_step(&f, &vote);
    assert_int_equal(raft_get_role(f.raft), RAFT_LEADER);
    assert_false(raft_has_ready(f.raft));
    fixture_destroy(&f);
}

TEST(a_broken_connection_to_the_leader_starts_a_pre_vote_soon)
{
    struct fixture f = fixture_create(3);
    fixture_heartbeat(&f, 2, 1);
    raft_peer_unreachable(f.raft, 3); /* not the leader */
    assert_int_equal(raft_leader(f.raft), 2);
    raft_peer_unreachable(f.raft, 2);
    assert_int_equal(raft_leader(f.raft), RAFT_NODE_NONE);
    assert_true(raft_deadline_ms(f.raft) <= f.now_ms + FIXTURE_UNREACHABLE_MS);
    fixture_tick_to_deadline(&f);
    assert_int_equal(raft_get_role(f.raft), RAFT_PRE_CANDIDATE);
    fixture_destroy(&f);
}

TEST(a_broken_connection_ends_stickiness)
{
    struct fixture f = fixture_create(3);
    fixture_heartbeat(&f, 2, 1);
    raft_peer_unreachable(f.raft, 2);
    struct raft_message pre_vote = fixture_message(RAFT_MESSAGE_PRE_VOTE, 3, 2);
    fixture_step(&f, &pre_vote);
    fixture_turn(&f);
    const struct raft_message *answer = fixture_now(&f, RAFT_MESSAGE_PRE_VOTE_RESPONSE, 3);
    assert_non_null(answer);
    assert_false(answer->reject);
    fixture_destroy(&f);
}

TEST(pre_votes_are_repeated_with_fresh_delays_and_keep_their_grants)
{
    struct fixture f = fixture_create(5);
    fixture_heartbeat(&f, 2, 1);
    raft_peer_unreachable(f.raft, 2);
    uint64_t start = f.now_ms;
    uint64_t delays[8];
    for (int i = 0; i < 8; i++) {
        uint64_t before = f.now_ms;
        fixture_tick_to_deadline(&f);
        delays[i] = f.now_ms - before;
        assert_true(delays[i] <= FIXTURE_UNREACHABLE_MS);
        fixture_turn(&f);
        assert_non_null(fixture_now(&f, RAFT_MESSAGE_PRE_VOTE, 4));
        if (i == 2)
            fixture_answer_vote(&f, RAFT_MESSAGE_PRE_VOTE_RESPONSE, 3, 2, false);
        if (i > 2)
            assert_null(fixture_now(&f, RAFT_MESSAGE_PRE_VOTE, 3)); /* has granted */
    }
    assert_true(f.now_ms - start < FIXTURE_ELECTION_MS);
    bool differ = false;
    for (int i = 1; i < 8; i++)
        differ = differ || delays[i] != delays[0];
    assert_true(differ);
    fixture_answer_vote(&f, RAFT_MESSAGE_PRE_VOTE_RESPONSE, 4, 2, false);
    assert_int_equal(raft_get_role(f.raft), RAFT_CANDIDATE);
    fixture_destroy(&f);
}

/* Thesis 9.6: who could not win the election must not be led to raise its term. */
TEST(a_pre_vote_is_granted_to_logs_that_are_up_to_date_alone)
{
    static const struct {
        uint64_t term, index;
        bool granted;
    } logs[] = {{2, 5, true}, {2, 6, true}, {3, 1, true}, {2, 4, false}, {1, 9, false}};
    for (size_t i = 0; i < sizeof logs / sizeof logs[0]; i++) {
        struct fixture f = fixture_restart(3, 4, 2, 5, 0);
        struct raft_message request = fixture_message(RAFT_MESSAGE_PRE_VOTE, 2, 5);
        request.log = fixture_id(logs[i].term, logs[i].index);
        fixture_step(&f, &request);
        fixture_turn(&f);
        const struct raft_message *answer = fixture_now(&f, RAFT_MESSAGE_PRE_VOTE_RESPONSE, 2);
        assert_non_null(answer);
        assert_int_equal(answer->reject, !logs[i].granted);
        assert_int_equal(answer->term, logs[i].granted ? 5 : 4);
        fixture_destroy(&f);
    }
}

TEST(a_hurried_node_always_lets_time_pass_before_it_asks_again)
{
    for (uint32_t delay_ms = 1; delay_ms <= 3; delay_ms++) {
        struct raft_config config = fixture_config();
        config.unreachable_delay_ms = delay_ms;
        struct raft_restore nothing = {0};
        struct fixture f = fixture_create_with(&config, 3, &nothing);
        fixture_heartbeat(&f, 2, 1);
        raft_peer_unreachable(f.raft, 2);
        for (int i = 0; i < 100; i++) {
            assert_true(raft_deadline_ms(f.raft) > f.now_ms);
            fixture_tick_to_deadline(&f);
            fixture_turn(&f);
        }
        fixture_destroy(&f);
    }
}

TEST(a_sign_of_life_of_the_leader_ends_the_hurry)
{
    for (int kind = 0; kind < 3; kind++) {
        struct fixture f = fixture_create(3);
        fixture_heartbeat(&f, 2, 1);
        raft_peer_unreachable(f.raft, 2);
        if (kind == 2) {
            fixture_tick_to_deadline(&f);
            assert_int_equal(raft_get_role(f.raft), RAFT_PRE_CANDIDATE);
        }
        raft_peer_contact(f.raft, 3); /* somebody else: nothing */
        assert_int_equal(raft_leader(f.raft), RAFT_NODE_NONE);
        if (kind == 0)
            fixture_heartbeat(&f, 2, 1);
        else
            raft_peer_contact(f.raft, 2);
        assert_int_equal(raft_leader(f.raft), 2);
        assert_int_equal(raft_get_role(f.raft), RAFT_FOLLOWER);
        assert_true(raft_deadline_ms(f.raft) >= f.now_ms + FIXTURE_ELECTION_MS);
        fixture_destroy(&f);
    }
}

TEST(a_leader_that_asks_for_or_grants_votes_leads_no_more)
{
    for (int kind = 0; kind < 2; kind++) {
        struct fixture f = fixture_create(3);
        fixture_heartbeat(&f, 2, 1);
        fixture_turn(&f);
        fixture_persist(&f);
        if (kind == 0) { /* it was restarted and campaigns */
            struct raft_message pre_vote = fixture_message(RAFT_MESSAGE_PRE_VOTE, 2, 2);
            raft_peer_contact(f.raft, 2);
            fixture_step(&f, &pre_vote);
            fixture_turn(&f);
            assert_false(fixture_now(&f, RAFT_MESSAGE_PRE_VOTE_RESPONSE, 2)->reject);
        } else { /* it was restarted at once and grants: contact alone does not bring it back */
            raft_peer_unreachable(f.raft, 2);
            fixture_tick_to_deadline(&f);
            raft_peer_contact(f.raft, 2);
            fixture_answer_vote(&f, RAFT_MESSAGE_PRE_VOTE_RESPONSE, 2, 2, false);
        }
        assert_int_equal(raft_leader(f.raft), RAFT_NODE_NONE);
        raft_peer_contact(f.raft, 2);
        assert_int_equal(raft_leader(f.raft), RAFT_NODE_NONE);
        assert_true(raft_deadline_ms(f.raft) < f.now_ms + 2 * FIXTURE_UNREACHABLE_MS);
        fixture_destroy(&f);
    }
}

TEST(a_hurried_candidate_waits_longer_each_time)
{
    struct fixture f = fixture_create(3);
    fixture_heartbeat(&f, 2, 1);
    raft_peer_unreachable(f.raft, 2);
    uint64_t waited = 0;
    for (uint64_t term = 1; term < 8; term++) {
        while (raft_get_role(f.raft) != RAFT_PRE_CANDIDATE)
            fixture_tick_to_deadline(&f);
        fixture_answer_vote(&f, RAFT_MESSAGE_PRE_VOTE_RESPONSE, 3, term + 1, false);
        assert_int_equal(raft_get_role(f.raft), RAFT_CANDIDATE);
        assert_true(raft_deadline_ms(f.raft) - f.now_ms > FIXTURE_ELECTION_MS / 2); /* disks may be slow */
        fixture_answer_vote(&f, RAFT_MESSAGE_VOTE_RESPONSE, 3, term + 1, true);
        waited = raft_deadline_ms(f.raft) - f.now_ms;
        if (term == 1)
            assert_in_range(waited, FIXTURE_UNREACHABLE_MS, 3 * FIXTURE_UNREACHABLE_MS);
        fixture_tick_to_deadline(&f);
    }
    assert_in_range(waited, FIXTURE_ELECTION_MS / 2, 2 * FIXTURE_ELECTION_MS);
    fixture_destroy(&f);
}

/* It is node `id` of three, and has just given node 3 up. */
static struct fixture after_silence(raft_node_id id)
{
    struct raft_config config = fixture_config();
    struct raft_restore nothing = {0};
    config.id = id;
    struct fixture f = fixture_create_with(&config, 3, &nothing);
    struct raft_message heartbeat = fixture_message(RAFT_MESSAGE_HEARTBEAT, 3, 1);
    heartbeat.to = id;
    fixture_step(&f, &heartbeat);
    assert_int_equal(raft_leader(f.raft), 3);
    fixture_tick_to_deadline(&f);
    assert_int_equal(raft_get_role(f.raft), RAFT_PRE_CANDIDATE);
    return f;
}

TEST(a_split_vote_after_a_silent_leader_is_repeated_soon)
{
    struct fixture f = after_silence(1);
    assert_in_range(raft_deadline_ms(f.raft) - f.now_ms, 1,
                    FIXTURE_UNREACHABLE_MS); /* 2 may not listen yet */
    fixture_answer_vote(&f, RAFT_MESSAGE_PRE_VOTE_RESPONSE, 2, 2, false);
    fixture_answer_vote(&f, RAFT_MESSAGE_VOTE_RESPONSE, 2, 2, true);
    assert_int_equal(raft_get_role(f.raft), RAFT_CANDIDATE);
    assert_in_range(raft_deadline_ms(f.raft) - f.now_ms, 1, 3 * FIXTURE_UNREACHABLE_MS);
    fixture_tick_to_deadline(&f);
    assert_int_equal(raft_get_role(f.raft), RAFT_PRE_CANDIDATE);
    fixture_destroy(&f);
}

TEST(of_two_who_ask_at_once_only_one_goes_on)
{
    for (raft_node_id id = 1; id <= 2; id++) {
        struct fixture f = after_silence(id);
        struct raft_message request = fixture_message(RAFT_MESSAGE_PRE_VOTE, 3 - id, 2);
        struct raft_message grant = fixture_message(RAFT_MESSAGE_PRE_VOTE_RESPONSE, 3 - id, 2);
        request.to = grant.to = id;
        fixture_step(&f, &request);
        fixture_step(&f, &grant);
        assert_int_equal(raft_get_role(f.raft), id == 1 ? RAFT_CANDIDATE : RAFT_FOLLOWER);
        fixture_destroy(&f);
    }
}

TEST(a_node_that_hears_no_answers_holds_others_back_only_once)
{
    struct fixture f = after_silence(1);
    struct raft_message request = fixture_message(RAFT_MESSAGE_PRE_VOTE, 2, 2);
    request.log = fixture_id(1, 5);
    fixture_step(&f, &request);
    assert_int_equal(raft_get_role(f.raft), RAFT_FOLLOWER);
    for (int i = 0; i < 2 * FIXTURE_UNREACHABLE_MS; i++) {
        fixture_tick(&f, 1);
        fixture_step(&f, &request);
    }
    assert_int_equal(raft_get_role(f.raft), RAFT_PRE_CANDIDATE);
    fixture_destroy(&f);
}

/* It may have stepped down, as one whose disk hangs does. */
TEST(other_bytes_of_a_leader_that_was_silent_do_not_bring_it_back)
{
    struct fixture f = after_silence(1);
    raft_peer_contact(f.raft, 3);
    assert_int_equal(raft_leader(f.raft), RAFT_NODE_NONE);
    fixture_heartbeat(&f, 3, 1);
    assert_int_equal(raft_leader(f.raft), 3);
    fixture_destroy(&f);
}

TEST(a_leader_without_a_majority_tells_those_who_still_hear_it)
{
    struct fixture f = fixture_create_leader_of(3);
    while (raft_get_role(f.raft) == RAFT_LEADER)
        fixture_tick_to_deadline(&f);
    fixture_tick(&f, FIXTURE_UNREACHABLE_MS);
    fixture_turn(&f);
    assert_non_null(fixture_now(&f, RAFT_MESSAGE_PRE_VOTE, 2));
    fixture_destroy(&f);
}

/* Found by the simulator (seed 3388 of its first day): six nodes with slow disks split every vote, for those
 * that did not campaign themselves came back as soon as before. */
TEST(a_hurried_node_waits_longer_after_each_term_without_a_leader)
{
    struct fixture f = fixture_create(5);
    fixture_heartbeat(&f, 2, 1);
    raft_peer_unreachable(f.raft, 2);
    assert_in_range(raft_deadline_ms(f.raft) - f.now_ms, 1, FIXTURE_UNREACHABLE_MS);
    uint64_t longest = 0;
    for (uint64_t term = 2; term < 40; term++) {
        struct raft_message vote = fixture_message(RAFT_MESSAGE_VOTE, 3, term);
        fixture_step(&f, &vote); /* others try, and nobody wins */
        fixture_turn(&f);
        fixture_persist(&f);
        fixture_tick_to_deadline(&f);
        uint64_t wait = raft_deadline_ms(f.raft) - f.now_ms;
        longest = wait > longest ? wait : longest;
    }
    assert_in_range(longest, FIXTURE_ELECTION_MS / 2, 2 * FIXTURE_ELECTION_MS);
    fixture_heartbeat(&f, 4, 50); /* a leader: the next hurry is as quick as the first */
    raft_peer_unreachable(f.raft, 4);
    assert_in_range(raft_deadline_ms(f.raft) - f.now_ms, 1, FIXTURE_UNREACHABLE_MS);
    fixture_destroy(&f);
}

TEST(contact_of_the_leader_postpones_the_election)
{
    struct fixture f = fixture_create(3);
    fixture_heartbeat(&f, 2, 1);
    for (int i = 0; i < 50; i++) { /* one large APPEND on a slow link */
        fixture_tick(&f, FIXTURE_ELECTION_MS / 2);
        raft_peer_contact(f.raft, 2);
        assert_int_equal(raft_leader(f.raft), 2);
    }
    assert_int_equal(fixture_status(&f)->leader_contact_ms, f.now_ms);
    fixture_destroy(&f);
}

TEST(pitfall_16_a_node_with_a_stalled_disk_does_not_campaign)
{
    struct fixture f = fixture_create(3);
    fixture_append(&f, 2, 1, fixture_id(0, 0), 1, 1, 0);
    fixture_turn(&f); /* never persisted */
    for (int i = 0; i < 50; i++) {
        fixture_heartbeat(&f, 2, 1);
        fixture_tick(&f, FIXTURE_STALL_MS / 50);
    }
    for (int i = 0; i < 20; i++)
        fixture_tick_to_deadline(&f);
    assert_int_equal(raft_get_role(f.raft), RAFT_FOLLOWER);
    assert_int_equal(raft_leader(f.raft), RAFT_NODE_NONE);
    fixture_persist(&f);
    for (int i = 0; i < 2; i++)
        fixture_tick_to_deadline(&f);
    assert_int_equal(raft_get_role(f.raft), RAFT_PRE_CANDIDATE);
    fixture_destroy(&f);
}

/* Started with entry 1 in the log, which is committed. Returns how long it waits before it campaigns;
 * `applies`: it has applied the entry by its first deadline. */
static uint64_t wait_before_campaign(bool applies)
{
    struct raft_term_run run = {1, 1};
    const struct raft_restore restore = {
        .hard_state = {.term = 1}, .last_index = 1, .runs = &run, .runs_count = 1, .commit = 1};
    const struct raft_config config = fixture_config();
    struct fixture f = fixture_create_with(&config, 3, &restore);
    const uint64_t begun_ms = f.now_ms;
    const struct raft_entry entry = {.id = {1, 1}, .type = RAFT_ENTRY_NOOP};
    const struct raft_entry *next;
    assert_int_equal(raft_next_committed(f.raft, &next), RAFT_NEXT_NOT_HELD);
    fixture_turn(&f);
    raft_log_read_done(f.raft, f.ready.log_reads[0].read_id, &entry, 1);
    assert_int_equal(raft_next_committed(f.raft, &next), RAFT_NEXT_ENTRY);
    if (applies) {
        raft_applied(f.raft, 1);
    }
    while (raft_get_role(f.raft) == RAFT_FOLLOWER) {
        fixture_tick_to_deadline(&f);
        assert_true(f.now_ms - begun_ms < 10 * (uint64_t)FIXTURE_ELECTION_MS);
    }
    const uint64_t waited_ms = f.now_ms - begun_ms;
    fixture_destroy(&f);
    return waited_ms;
}

/* It could serve nobody. Perhaps another one can do so earlier. But all may have as much to apply. */
TEST(who_has_to_apply_its_log_again_gives_way_to_others_for_a_while)
{
    assert_in_range(wait_before_campaign(true), FIXTURE_ELECTION_MS, 2 * FIXTURE_ELECTION_MS);
    assert_in_range(wait_before_campaign(false), 3 * FIXTURE_ELECTION_MS, 4 * FIXTURE_ELECTION_MS);
}
