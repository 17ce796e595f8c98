/* test_raft_configuration.c: whom a configuration means by this node's id; the rest is in
 * test_raft_paper_membership.c. */
#include "raft_fixture.h"
#include "unit_test.h"

enum { MINE = 7, ANOTHERS = 8 };

/* Configurations of this node say "mine". */
static uint64_t find_incarnation(const void *context, const uint8_t *opaque, uint32_t size, raft_node_id id)
{
    const char *mine = context;
    (void)id;
    return size == strlen(mine) && memcmp(opaque, mine, size) == 0 ? MINE : ANOTHERS;
}

static struct raft_payload *encode(const struct raft_membership *membership, const char *opaque)
{
    return raft_membership_encode(membership, (const uint8_t *)opaque, (uint32_t)strlen(opaque));
}

/* Started with this configuration. */
static struct fixture create(const struct raft_membership *membership, const char *opaque)
{
    struct raft_config config = fixture_config();
    config.incarnation_of = find_incarnation;
    config.incarnation_context = "mine";
    config.incarnation = MINE;
    struct raft_membership_entry first = {.payload = encode(membership, opaque)};
    struct raft_restore restore = {.memberships = &first, .memberships_count = 1};
    struct fixture f = fixture_create_with(&config, 0, &restore);
    raft_payload_unref(first.payload);
    return f;
}

/* From node 2, which leads term 1: the entry after `index`. */
static void append(struct fixture *f, uint64_t index, const struct raft_membership *membership,
                   const char *opaque, uint64_t commit)
{
    struct raft_entry entry = {
        .id = {.term = 1, .index = index + 1},
        .type = RAFT_ENTRY_MEMBERSHIP,
        .payload = encode(membership, opaque),
    };
    struct raft_message message = fixture_message(RAFT_MESSAGE_APPEND, 2, 1);
    message.log = fixture_id(index == 0 ? 0 : 1, index);
    message.commit = commit;
    message.entries = &entry;
    message.entries_count = 1;
    fixture_step(f, &message);
    raft_payload_unref(entry.payload);
    fixture_turn(f);
    fixture_persist(f);
}

static bool campaigns(struct fixture *f)
{
    struct raft_message order = fixture_message(RAFT_MESSAGE_TIMEOUT_NOW, 2, raft_get_term(f->raft));
    fixture_step(f, &order);
    for (int i = 0; i < 50 && raft_get_role(f->raft) == RAFT_FOLLOWER; i++) {
        uint64_t before = f->now_ms;
        fixture_tick_to_deadline(f);
        assert_true(i == 0 || raft_get_role(f->raft) != RAFT_FOLLOWER || f->now_ms > before);
    }
    return raft_get_role(f->raft) != RAFT_FOLLOWER;
}

/* Seed 1795667353013: a node that joined with an empty disk under its old id read, entry by entry, of the
 * time when its former self was the only voter, and elected itself. */
TEST(pitfall_28_one_with_the_id_of_a_former_voter_does_not_campaign)
{
    struct raft_membership alone = fixture_members(FIXTURE_IDS(1), NULL, NULL);
    struct raft_membership two = fixture_members(FIXTURE_IDS(1, 2), NULL, NULL);
    struct raft_membership without = fixture_members(FIXTURE_IDS(2), NULL, NULL);
    struct raft_membership learns = fixture_members(FIXTURE_IDS(2), NULL, FIXTURE_IDS(1));

    struct fixture f = create(&alone, "another's");
    assert_false(campaigns(&f));
    append(&f, 0, &two, "another's", 0);
    assert_false(campaigns(&f));
    append(&f, 1, &without, "mine", 2);
    assert_false(campaigns(&f));
    assert_false(fixture_status(&f)->removed); /* it was another that was removed */
    append(&f, 2, &learns, "mine", 3);
    assert_false(campaigns(&f));
    append(&f, 3, &two, "mine", 4);
    assert_true(campaigns(&f));
    fixture_destroy(&f);

    f = create(&alone, "mine"); /* the same bytes but for the caller's */
    assert_true(campaigns(&f));
    fixture_destroy(&f);
}

/* A voter whose removal is not committed may have to lead (4.2.2), but not where its id is another's already:
 * it would count the other's vote as its own. */
TEST(pitfall_28_one_whose_id_is_anothers_by_now_does_not_campaign)
{
    struct raft_membership two = fixture_members(FIXTURE_IDS(1, 2), NULL, NULL);
    struct raft_membership leaving = fixture_members(FIXTURE_IDS(2), FIXTURE_IDS(1, 2), NULL);
    struct fixture f = create(&two, "mine");
    append(&f, 0, &leaving, "mine", 0);
    assert_true(campaigns(&f));
    fixture_destroy(&f);

    f = create(&two, "mine");
    append(&f, 0, &leaving, "mine", 0);
    append(&f, 1, &two, "another's", 0);
    assert_false(campaigns(&f));
    fixture_destroy(&f);
}

/* What the node that had its id before has acknowledged is nothing that it has. */
TEST(pitfall_28_a_leader_begins_anew_with_another_node_by_the_same_id)
{
    struct raft_membership learns = fixture_members(FIXTURE_IDS(1), NULL, FIXTURE_IDS(2));
    struct fixture f = create(&learns, "mine");
    fixture_win(&f);
    fixture_turn(&f);
    fixture_persist(&f);
    fixture_acknowledge(&f, 2, 1);
    assert_int_equal(fixture_peer(&f, 2)->match_index, 1);

    struct raft_entry_id id;
    assert_int_equal(raft_propose_membership(f.raft, &learns, (const uint8_t *)"mine", 4, &id),
                     RAFT_MEMBERSHIP_OK);
    assert_int_equal(fixture_peer(&f, 2)->match_index, 1); /* the same one */
    fixture_turn(&f);
    fixture_persist(&f);

    /* These bytes say it of every id, also of node 1: no leader would, so that is the end of this one. */
    assert_int_equal(raft_propose_membership(f.raft, &learns, (const uint8_t *)"other", 5, &id),
                     RAFT_MEMBERSHIP_OK);
    assert_int_equal(fixture_peer(&f, 2)->match_index, 0);
    assert_int_equal(fixture_peer(&f, 2)->state, RAFT_PROGRESS_PROBE);
    raft_destroy(f.raft);
    raft_ready_deinit(&f.ready);
}
