/* test_client_member_change.c: what a change wants, and how far it is by what a leader shows. */
#include "member_change.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STABLE   "membership:stable\n"
#define CHANGING "membership:changing\nmembership_index:9\n"
#define JOINT    "membership:joint\nmembership_index:9\n"
#define VOTER_1                                                                                              \
    "member_1:host=a,port=1,bus_host=h1,bus_port=17001,active=yes,progress=replicate,match=500,kind=voter\n"
#define VOTER_2                                                                                              \
    "member_2:host=a,port=2,bus_host=h2,bus_port=17002,active=yes,progress=replicate,match=500,kind=voter\n"
#define OUTGOING_2        "member_2:bus_host=h2,bus_port=17002,active=yes,kind=outgoing\n"
#define VOTER_4           "member_4:bus_host=h4,active=yes,progress=replicate,match=500,kind=voter\n"
#define LEARNER_4(fields) "member_4:bus_host=h4,bus_port=17004,kind=learner," fields "\n"

static struct member_change parse(const char *word, const char *first, const char *second, const char *third)
{
    const char *arguments[] = {first, second, third};
    struct member_change change;
    char error[200];
    int count = first == NULL ? 0 : second == NULL ? 1 : third == NULL ? 2 : 3;
    if (!member_change_parse(&change, word, arguments, count, error, sizeof error)) {
        fail_msg("%s: %s", word, error);
    }
    return change;
}

/* The leader is node 1, in term 5, with 500 entries. */
static struct member_change_view judge(struct member_change change, const char *lines)
{
    char text[3000];
    struct node_status status;
    struct member_change_view view;
    snprintf(text, sizeof text, "node_id:1\nrole:leader\nterm:5\nlast_index:500\n%s", lines);
    assert_true(node_status_parse(&status, text, strlen(text)));
    member_change_judge(&change, &status, &view);
    return view;
}

static void expect(struct member_change change, const char *lines, enum member_change_state state,
                   const char *phase, const char *words)
{
    struct member_change_view view = judge(change, lines);
    if (view.state != state || strcmp(view.phase, phase) != 0 || strstr(view.text, words) == NULL) {
        fail_msg("state %d, phase %s: %s", (int)view.state, view.phase, view.text);
    }
}

TEST(arguments_are_checked_before_anybody_is_asked)
{
    static const char *const wrong[][4] = {
        {"add", "0", "h:1", NULL},
        {"add", "x", "h:1", NULL},
        {"add", "4", "h", NULL},
        {"add", "4", ":1", NULL},
        {"add", "4", "h:1", "both"},
        {"remove", "-1", NULL, NULL},
        {"remove", "9999999999999999999", NULL, NULL},
        {"replace", "1", "x", "h:1"},
        {"replace", "1", "2", "h"},
        {"address", "2", "h:0", NULL},
    };
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        const char *const *words = wrong[i];
        struct member_change change;
        char error[200] = "";
        int count = words[2] == NULL ? 1 : words[3] == NULL ? 2 : 3;
        assert_false(member_change_parse(&change, words[0], words + 1, count, error, sizeof error));
        assert_true(error[0] != '\0');
    }
    struct member_change change = parse("replace", "1", "4", "[::1]:17004");
    assert_int_equal(change.kind, MEMBER_CHANGE_REPLACE);
    assert_int_equal(change.id, 1);
    assert_int_equal(change.new_id, 4);
    assert_string_equal(change.address.host, "::1");
    assert_true(parse("add", "4", "h:1", "Learner").stays_learner);
    assert_false(parse("add", "4", "h:1", "voter").stays_learner);
    assert_int_equal(parse("transfer", NULL, NULL, NULL).id, 0);
}

TEST(a_node_that_is_added_goes_through_its_phases)
{
    struct member_change add = parse("add", "4", "h4:17004", NULL);
    expect(add, STABLE VOTER_1, MEMBER_CHANGE_NOT_BEGUN, "absent", "node 4 is no member");
    expect(add, CHANGING VOTER_1 LEARNER_4("goal=join"), MEMBER_CHANGE_UNDER_WAY, "committing", "entry 9");
    expect(add, STABLE VOTER_1 LEARNER_4("goal=join"), MEMBER_CHANGE_UNDER_WAY, "waiting",
           "start it with --id 4");
    expect(add, STABLE VOTER_1 LEARNER_4("goal=voter,progress=probe"), MEMBER_CHANGE_UNDER_WAY, "unreachable",
           "nothing");
    expect(add, STABLE VOTER_1 LEARNER_4("goal=voter,progress=snapshot,active=yes"), MEMBER_CHANGE_UNDER_WAY,
           "snapshot", "is being begun");
    expect(add,
           STABLE VOTER_1 LEARNER_4(
               "goal=voter,progress=snapshot,active=yes,snapshot_keys=250,snapshot_keys_total="
               "1000,snapshot_bytes=1048576"),
           MEMBER_CHANGE_UNDER_WAY, "snapshot", "25% of 1000 keys, 1.0 MiB");
    expect(add,
           STABLE VOTER_1 LEARNER_4(
               "goal=voter,progress=snapshot,active=yes,snapshot_keys=1000,snapshot_keys_total="
               "1000,snapshot_bytes=4194304"),
           MEMBER_CHANGE_UNDER_WAY, "loading", "has all of the snapshot (1000 keys, 4.0 MiB)");
    expect(add, STABLE VOTER_1 LEARNER_4("goal=voter,progress=replicate,active=yes,match=100"),
           MEMBER_CHANGE_UNDER_WAY, "catching-up", "entry 100 of 500, 400 behind");
    expect(add, STABLE VOTER_1 LEARNER_4("goal=voter,progress=replicate,active=yes,match=499"),
           MEMBER_CHANGE_UNDER_WAY, "caught-up", "has caught up");
    expect(add, JOINT VOTER_1 VOTER_4, MEMBER_CHANGE_UNDER_WAY, "joint", "old and new voters");
    expect(add, STABLE VOTER_4 VOTER_1, MEMBER_CHANGE_DONE, "done", "node 4 is a voter. Voters: 1, 4");
}

TEST(a_learner_that_stays_one_is_done_when_it_has_caught_up)
{
    struct member_change add = parse("add", "4", "h4:17004", "learner");
    expect(add, STABLE VOTER_1 LEARNER_4("goal=join"), MEMBER_CHANGE_UNDER_WAY, "waiting", "has not come");
    expect(add, STABLE VOTER_1 LEARNER_4("goal=,progress=replicate,active=yes,match=10"),
           MEMBER_CHANGE_UNDER_WAY, "catching-up", "490 behind");
    expect(add, STABLE VOTER_1 LEARNER_4("goal=,progress=replicate,active=yes,match=500"), MEMBER_CHANGE_DONE,
           "done", "is a learner, and has caught up. Voters: 1");
}

TEST(a_promotion_shows_in_the_goal)
{
    struct member_change promote = parse("promote", "4", NULL, NULL);
    expect(promote, STABLE VOTER_1 LEARNER_4("goal=,active=yes,progress=replicate,match=500"),
           MEMBER_CHANGE_NOT_BEGUN, "learner", "stay a learner");
    expect(promote, STABLE VOTER_1 LEARNER_4("goal=voter,active=yes,progress=replicate,match=500"),
           MEMBER_CHANGE_UNDER_WAY, "caught-up", "caught up");
    expect(promote, STABLE VOTER_1 VOTER_4, MEMBER_CHANGE_DONE, "done", "is a voter");
}

TEST(a_removal_is_done_when_the_member_is_gone)
{
    struct member_change removal = parse("remove", "2", NULL, NULL);
    expect(removal, STABLE VOTER_1 VOTER_2, MEMBER_CHANGE_NOT_BEGUN, "member", "node 2 is a member");
    expect(removal, JOINT VOTER_1 OUTGOING_2, MEMBER_CHANGE_UNDER_WAY, "joint", "entry 9");
    expect(removal, CHANGING VOTER_1, MEMBER_CHANGE_UNDER_WAY, "committing", "entry 9");
    expect(removal, STABLE VOTER_1, MEMBER_CHANGE_DONE, "done", "no member any more. Voters: 1");
}

TEST(a_replacement_is_done_when_one_is_there_and_the_other_gone)
{
    struct member_change replace = parse("replace", "2", "4", "h4:17004");
    expect(replace, STABLE VOTER_1 VOTER_2, MEMBER_CHANGE_NOT_BEGUN, "absent", "node 4 is no member");
    expect(replace, STABLE VOTER_1 VOTER_2 LEARNER_4("goal=voter"), MEMBER_CHANGE_NOT_BEGUN, "learner",
           "not to replace");
    expect(replace, STABLE VOTER_1 VOTER_2 LEARNER_4("goal=replace-3"), MEMBER_CHANGE_NOT_BEGUN, "learner",
           "not to replace node 2");
    expect(replace, STABLE VOTER_1 VOTER_2 LEARNER_4("goal=join"), MEMBER_CHANGE_UNDER_WAY, "waiting",
           "has not come");
    expect(replace, STABLE VOTER_1 VOTER_2 LEARNER_4("goal=replace-2,active=yes,progress=replicate,match=3"),
           MEMBER_CHANGE_UNDER_WAY, "catching-up", "497 behind");
    expect(replace, JOINT VOTER_1 OUTGOING_2 VOTER_4, MEMBER_CHANGE_UNDER_WAY, "joint", "entry 9");
    expect(replace, STABLE VOTER_1 VOTER_2 VOTER_4, MEMBER_CHANGE_PREVENTED, "prevented",
           "another change came between");
    expect(replace, STABLE VOTER_1 VOTER_4, MEMBER_CHANGE_DONE, "done",
           "taken the place of node 2. Voters: 1, 4");
}

TEST(an_address_is_compared)
{
    struct member_change address = parse("address", "2", "h2:17002", NULL);
    expect(address, STABLE VOTER_1 VOTER_2, MEMBER_CHANGE_DONE, "done", "node 2 is reached at h2:17002");
    expect(address, CHANGING VOTER_1 VOTER_2, MEMBER_CHANGE_UNDER_WAY, "committing", "entry 9");
    expect(address, STABLE VOTER_1, MEMBER_CHANGE_PREVENTED, "absent", "no member");
    address = parse("address", "2", "h2:17003", NULL);
    expect(address, STABLE VOTER_1 VOTER_2, MEMBER_CHANGE_NOT_BEGUN, "elsewhere", "is reached at h2:17002");
}

TEST(a_transfer_is_done_when_another_leads)
{
    struct member_change transfer = parse("transfer", NULL, NULL, NULL);
    transfer.leader_id_before = 1;
    expect(transfer, STABLE, MEMBER_CHANGE_NOT_BEGUN, "leads", "node 1 leads still");
    expect(transfer, STABLE "transferee:2\n", MEMBER_CHANGE_UNDER_WAY, "transferring",
           "hands over to node 2");
    transfer.leader_id_before = 3;
    expect(transfer, STABLE, MEMBER_CHANGE_DONE, "done", "node 1 leads, in term 5");
    struct member_change to = parse("transfer", "2", NULL, NULL);
    to.leader_id_before = 3;
    expect(to, STABLE, MEMBER_CHANGE_PREVENTED, "prevented", "node 1 leads now");
    to.leader_id_before = 1;
    expect(to, STABLE, MEMBER_CHANGE_NOT_BEGUN, "leads", "still");
    to = parse("transfer", "1", NULL, NULL);
    to.leader_id_before = 3;
    expect(to, STABLE, MEMBER_CHANGE_DONE, "done", "node 1 leads");
}
