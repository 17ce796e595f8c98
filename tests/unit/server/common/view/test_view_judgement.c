/* test_view_judgement.c: what is made of a cluster, by its nodes and by kvcli. */
#include "judgement.h"
#include "unit_test.h"

#include <stdlib.h>
#include <string.h>

/* Voters, of whom the first leads; the first is also the one that is asked. */
static struct node_view *make_view(uint32_t nodes)
{
    struct node_view *view = calloc(1, sizeof *view);
    assert_non_null(view);
    view->node_id = 1;
    view->leader_id = 1;
    view->formed = view->state_ok = true;
    view->warnings = "";
    view->members_count = nodes;
    for (uint32_t i = 0; i < nodes; i++) {
        view->members[i] = (struct node_view_member){.node_id = i + 1,
                                                     .is_self = i == 0,
                                                     .is_leader = i == 0,
                                                     .connected = true,
                                                     .disk_known = true,
                                                     .kind = "voter"};
    }
    return view;
}

static void lose(struct node_view *view, uint64_t id)
{
    view->members[id - 1].connected = false;
}

static void lose_leader(struct node_view *view)
{
    view->leader_id = 0;
    view->members[0].is_leader = false;
}

/* Judges, and frees the view. */
static struct judgement *judge(struct node_view *view)
{
    struct judgement *judgement = calloc(1, sizeof *judgement);
    assert_non_null(judgement);
    judgement_make(judgement, view);
    free(view);
    return judgement;
}

static void expect(struct judgement *judgement, enum judgement_state state, const char *summary,
                   uint32_t can_lose)
{
    assert_string_equal(judgement->summary, summary);
    assert_int_equal(judgement->state, state);
    assert_int_equal(judgement->can_lose, can_lose);
}

static void expect_problem(const struct judgement *judgement, uint32_t place, const char *code, uint64_t node,
                           const char *advice)
{
    assert_true(place < judgement->problems_count);
    assert_string_equal(judgement->problems[place].code, code);
    assert_int_equal(judgement->problems[place].node_id, node);
    assert_string_equal(judgement->problems[place].advice, advice);
}

TEST(an_upgrade_is_told_and_changes_no_state)
{
    for (int is_done = 0; is_done <= 1; is_done++) {
        struct node_view *view = make_view(2);
        view->rules_version = 10;
        view->members[0].vitals = (struct node_view_vitals){.version = "0.6.0"};
        view->members[1].vitals =
            is_done ? view->members[0].vitals : (struct node_view_vitals){.version = "0.5.0"};
        view->members[0].rules_known = 11;
        view->members[1].rules_known = is_done ? 11 : 10;
        struct judgement *judgement = judge(view);
        expect(judgement, JUDGEMENT_OK, "All 2 nodes are well.", 0);
        assert_int_equal(judgement->problems_count, 1);
        assert_string_equal(judgement->problems[0].code, is_done ? "finalize-due" : "mixed-releases");
        free(judgement);
    }
}

TEST(all_is_well)
{
    static const struct {
        uint32_t nodes, can_lose;
        const char *summary;
    } cases[] = {{1, 0, "The only node is well."},
                 {2, 0, "All 2 nodes are well."},
                 {3, 1, "All 3 nodes are well."},
                 {4, 1, "All 4 nodes are well."},
                 {5, 2, "All 5 nodes are well."}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct judgement *judgement = judge(make_view(cases[i].nodes));
        expect(judgement, JUDGEMENT_OK, cases[i].summary, cases[i].can_lose);
        assert_string_equal(judgement_advice(judgement), "");
        assert_int_equal(judgement->problems_count, 0);
        free(judgement);
    }
}

TEST(a_lost_node_is_a_warning_while_others_may_fail)
{
    struct node_view *view = make_view(5);
    lose(view, 4);
    view->members[3].bus_problem = "its certificate has expired";
    struct judgement *judgement = judge(view);
    expect(judgement, JUDGEMENT_WARNING, "4 of 5 nodes answer. All clients are served.", 1);
    assert_string_equal(judgement->problems[0].text, "Node 4 does not answer: its certificate has expired.");
    expect_problem(judgement, 0, "node-lost", 4,
                   "Start node 4 again. If its disk is lost, replace it: kvcli replace 4 NEW-ID HOST:PORT. "
                   "If it runs at a new address: kvcli address 4 HOST:PORT.");
    assert_string_equal(judgement_advice(judgement), judgement->problems[0].advice);
    free(judgement);

    view = make_view(3);
    view->members[2].has_failed = true; /* its connection stands, and nothing comes */
    judgement = judge(view);
    expect(judgement, JUDGEMENT_WARNING, "2 of 3 nodes answer. If one more fails, nothing can be written.",
           0);
    free(judgement);
}

TEST(without_a_majority_nobody_is_served)
{
    struct node_view *view = make_view(3);
    lose(view, 2);
    lose(view, 3);
    lose_leader(view);
    struct judgement *judgement = judge(view);
    expect(judgement, JUDGEMENT_CRITICAL, "Down: 1 of 3 nodes answers, 2 are needed.", 0);
    expect_problem(judgement, 0, "no-majority", 0,
                   "Start the other nodes, or repair the network between them. If they have new "
                   "addresses, set member-addresses on each node. Only if a majority is lost for "
                   "good, save the data of the node whose log reaches furthest (kvcli -s "
                   "DATA/admin.sock backup --stale FILE), stop it, and make it a new cluster (kvd "
                   "force-new-cluster). Acknowledged writes that it lacks are then lost.");
    expect_problem(judgement, 1, "node-lost", 2, "Start node 2 again.");
    assert_int_equal(judgement->problems_count, 3);
    free(judgement);
}

/* Learners are none of those that are counted. */
TEST(what_is_missing_is_counted_in_votes)
{
    struct node_view *view = make_view(6);
    view->members[5].kind = "learner";
    for (uint64_t id = 1; id <= 3; id++) {
        lose(view, id);
    }
    view->members[0].is_self = false;
    lose_leader(view);
    struct judgement *judgement = judge(view);
    expect(judgement, JUDGEMENT_CRITICAL, "Down: 2 of 5 voting nodes answer, 3 are needed.", 0);
    free(judgement);
}

/* kvcli replace needs a majority. */
TEST(without_a_majority_nobody_is_told_to_change_the_members)
{
    struct node_view *view = make_view(5);
    for (uint64_t id = 2; id <= 4; id++) {
        lose(view, id);
    }
    lose_leader(view);
    view->damage = "page 7 is damaged";
    view->members[1].is_forgetful = true;
    view->members[4].vitals.is_damaged = true;
    struct judgement *judgement = judge(view);
    assert_int_equal(judgement->problems_count, 6);
    for (uint32_t i = 0; i < judgement->problems_count; i++) {
        const char *command = strstr(judgement->problems[i].advice, "kvcli");
        assert_true(command == NULL || strstr(command, "kvcli -s DATA/admin.sock backup") == command);
    }
    free(judgement);
}

/* As after all were put back from copies that were made one after the other: starting them is no help. */
TEST(where_too_few_remember_a_new_cluster_is_left)
{
    struct node_view *view = make_view(3);
    lose(view, 2);
    lose(view, 3);
    lose_leader(view);
    view->members[1].is_forgetful = view->members[2].is_forgetful = true;
    struct judgement *judgement = judge(view);
    assert_int_equal(judgement->problems_count, 3);
    expect_problem(
        judgement, 0, "no-majority", 0,
        "Too many nodes came back with an older copy of their data. If their newer "
        "data still exists, put it back. Otherwise save the data of the node whose log "
        "reaches furthest (kvcli -s DATA/admin.sock backup --stale FILE), stop it, and "
        "make it a new cluster (kvd force-new-cluster). Acknowledged writes that it lacks are then lost.");
    expect_problem(judgement, 1, "lost-writes", 2, "It can be replaced when a majority answers.");
    free(judgement);
}

TEST(an_election_is_an_alarm_when_it_lasts)
{
    for (int lasts = 0; lasts < 2; lasts++) {
        struct node_view *view = make_view(3);
        lose_leader(view);
        view->state_ok = !lasts;
        struct judgement *judgement = judge(view);
        expect(judgement, lasts ? JUDGEMENT_CRITICAL : JUDGEMENT_WARNING,
               "No node leads: an election is under way.", 0);
        free(judgement);
    }
}

TEST(a_node_that_has_just_joined_does_not_say_that_the_cluster_is_down)
{
    static const struct member_condition own = {0};
    struct node_view *view = make_view(1);
    lose_leader(view);
    view->state_ok = false;
    view->members[0].kind = "none";
    view->members[0].condition = &own;
    struct judgement *judgement = judge(view);
    assert_int_equal(judgement->state, JUDGEMENT_WARNING);
    assert_string_equal(judgement->problems[0].code, "no-verdict");
    free(judgement);
}

TEST(a_voter_that_still_loads_cannot_stand_in_for_another)
{
    struct node_view *view = make_view(3);
    view->members[1].needs_snapshot = true;
    struct judgement *judgement = judge(view);
    assert_int_equal(judgement->can_lose, 0);
    free(judgement);
}

TEST(old_and_new_voters_are_both_needed)
{
    struct node_view *view = make_view(4); /* 4 takes the place of 3 */
    view->members[2].kind = "outgoing";
    lose(view, 4);
    struct judgement *judgement = judge(view);
    assert_int_equal(judgement->can_lose, 0);
    free(judgement);
}

TEST(if_only_the_new_voters_lack_a_majority_they_are_the_ones_counted)
{
    struct node_view *view = make_view(3); /* 2 is being removed */
    view->members[1].kind = "outgoing";
    lose(view, 3);
    lose_leader(view);
    view->state_ok = false;
    struct judgement *judgement = judge(view);
    assert_string_equal(judgement->summary, "Down: 1 of 2 voting nodes answers, 2 are needed.");
    free(judgement);
}

TEST(if_only_the_old_voters_lack_a_majority_they_are_the_ones_counted)
{
    struct node_view *view = make_view(3); /* 3 is being promoted */
    view->members[2].is_incoming = true;
    lose(view, 2);
    lose_leader(view);
    view->state_ok = false;
    struct judgement *judgement = judge(view);
    assert_string_equal(judgement->summary, "Down: 1 of 2 voting nodes answers, 2 are needed.");
    free(judgement);
}

TEST(learners_do_not_vote)
{
    struct node_view *view = make_view(4);
    view->members[3].kind = "learner";
    view->members[3].disk_known = false;
    lose(view, 4);
    struct judgement *judgement = judge(view);
    expect(judgement, JUDGEMENT_WARNING, "3 of 4 nodes answer. All clients are served.", 1);
    expect_problem(judgement, 0, "node-awaited", 4, "Start node 4, with the setting join.");
    free(judgement);
}

TEST(damage_comes_before_what_is_less_urgent)
{
    struct node_view *view = make_view(3);
    view->warnings = "no-login-by-certificate,old-secret-accepted";
    view->damage = "page 7 is damaged";
    view->members[1].differs = true;
    view->members[1].low_space = true;
    view->members[2].is_forgetful = true;
    view->clock_skew_ms = -5000;
    struct judgement *judgement = judge(view);
    expect(judgement, JUDGEMENT_CRITICAL, "Node 1 is damaged. Found: page 7 is damaged.", 1);
    expect_problem(judgement, 0, "damaged", 1, "Replace node 1: kvcli replace 1 NEW-ID HOST:PORT.");
    expect_problem(judgement, 1, "data-differs", 2, "Replace node 2: kvcli replace 2 NEW-ID HOST:PORT.");
    expect_problem(judgement, 2, "lost-writes", 3, "Replace node 3: kvcli replace 3 NEW-ID HOST:PORT.");
    expect_problem(judgement, 3, "clock-skew", 1, "Set the clock of node 1.");
    expect_problem(judgement, 4, "low-space", 2, "Remove keys, or free space on the disk of node 2.");
    expect_problem(judgement, 5, "old-secret-accepted", 1, "");
    expect_problem(judgement, 6, "no-login-by-certificate", 1, "");
    assert_int_equal(judgement->problems_count, 7);
    free(judgement);
}

TEST(others_say_when_they_are_damaged)
{
    struct node_view *view = make_view(3);
    view->members[1].vitals.is_damaged = true;
    struct judgement *judgement = judge(view);
    expect(judgement, JUDGEMENT_CRITICAL, "Node 2 has found damage on its disk.", 1);
    expect_problem(judgement, 0, "damaged", 2, "Replace node 2: kvcli replace 2 NEW-ID HOST:PORT.");
    free(judgement);
}

TEST(settings_are_warned_of_and_the_nodes_are_well)
{
    struct node_view *view = make_view(3);
    view->warnings = "clients-unprotected";
    struct judgement *judgement = judge(view);
    expect(judgement, JUDGEMENT_OK, "All 3 nodes are well.", 1);
    expect_problem(judgement, 0, "clients-unprotected", 1, "");
    assert_string_equal(judgement->problems[0].text,
                        "Node 1: the client port is open to the network, and there is no password: set "
                        "one (ACL SETUSER default '>PASSWORD'), or make sure that only your "
                        "applications can reach the port.");
    free(judgement);
}

/* Node 3 is of 0.6.0, and names no case. */
TEST(a_case_stands_in_place_of_its_warning_and_keeps_the_code)
{
    struct node_view *view = make_view(3);
    view->warnings = "certificate-expires-soon,ca-expires-soon@tls-ca-cert-file";
    strcpy(view->members[1].vitals.warnings, "certificate-expires-soon,ca-expires-soon@tls-cert-file");
    strcpy(view->members[2].vitals.warnings, "certificate-expires-soon");
    struct judgement *judgement = judge(view);
    expect(judgement, JUDGEMENT_OK, "All 3 nodes are well.", 1);
    assert_int_equal(judgement->problems_count, 3);
    expect_problem(judgement, 0, "certificate-expires-soon", 3, "");
    expect_problem(judgement, 1, "certificate-expires-soon", 1, "");
    assert_non_null(strstr(judgement->problems[1].text, "Node 1: a CA in tls-ca-cert-file expires soon"));
    assert_non_null(strstr(judgement->problems[2].text, "Node 2: a CA in tls-cert-file expires soon"));
    free(judgement);
}

TEST(a_cluster_whose_ca_has_expired_is_not_well)
{
    struct node_view *view = make_view(3);
    for (int i = 1; i <= 2; i++) {
        strcpy(view->members[i].vitals.warnings,
               "certificate-is-not-valid,ca-has-expired@tls-ca-cert-file,no-login-by-certificate");
    }
    struct judgement *judgement = judge(view);
    assert_int_equal(judgement->state, JUDGEMENT_WARNING);
    assert_int_equal(judgement->problems_count, 2);
    assert_non_null(strstr(judgement->summary, "Nodes 2, 3: a CA in tls-ca-cert-file has expired"));
    free(judgement);
}

TEST(members_that_warn_of_the_same_share_a_line)
{
    struct node_view *view = make_view(3);
    view->warnings = "no-login-by-certificate";
    strcpy(view->members[1].vitals.warnings, "something-new,no-login-by-certificate-too,tls-is-optional");
    strcpy(view->members[2].vitals.warnings, "no-login-by-certificate");
    struct judgement *judgement = judge(view);
    expect(judgement, JUDGEMENT_OK, "All 3 nodes are well.", 1);
    assert_int_equal(judgement->problems_count, 2);
    expect_problem(judgement, 0, "tls-is-optional", 2, "");
    expect_problem(judgement, 1, "no-login-by-certificate", 0, "");
    assert_string_equal(judgement->problems[1].text, "Nodes 1, 3: tls-auth-clients-user does nothing, "
                                                     "because clients are not asked for a certificate: set "
                                                     "tls-auth-clients optional.");
    free(judgement);
}

TEST(the_last_copy_is_restored_and_not_replaced)
{
    struct node_view *view = make_view(1);
    view->damage = "page 7 is damaged";
    struct judgement *judgement = judge(view);
    expect_problem(judgement, 0, "damaged", 1,
                   "No other node has the data. Stop the node, and save the sound keys (kvd salvage "
                   "FILE), or restore a backup (kvd restore FILE).");
    free(judgement);
}

TEST(of_two_that_differ_nobody_knows_which_is_right)
{
    struct node_view *view = make_view(2);
    view->members[0].differs = view->members[1].differs = true;
    struct judgement *judgement = judge(view);
    expect_problem(
        judgement, 1, "data-differs", 2,
        "Find out which node has the right data, and replace the other: kvcli replace ID NEW-ID HOST:PORT.");
    free(judgement);
}

TEST(a_full_disk_is_an_alarm_when_its_node_leads)
{
    for (uint32_t i = 0; i < 2; i++) {
        struct node_view *view = make_view(3);
        view->members[i].low_space = true;
        struct judgement *judgement = judge(view);
        assert_int_equal(judgement->state, i == 0 ? JUDGEMENT_CRITICAL : JUDGEMENT_WARNING);
        free(judgement);
    }
}

TEST(more_problems_than_there_is_room_for)
{
    struct node_view *view = make_view(NODE_VIEW_MEMBERS_MAX);
    for (uint32_t i = 0; i < view->members_count; i++) {
        struct node_view_member *member = &view->members[i];
        member->differs = member->low_space = member->is_forgetful = member->vitals.is_damaged = true;
        member->connected = false;
    }
    view->damage = "everything";
    struct judgement *judgement = judge(view);
    assert_int_equal(judgement->problems_count, JUDGEMENT_PROBLEMS_MAX);
    for (uint32_t i = 1; i < judgement->problems_count; i++) {
        assert_true(judgement->problems[i - 1].is_critical >= judgement->problems[i].is_critical);
    }
    expect_problem(judgement, 0, "damaged", 1, "Replace node 1: kvcli replace 1 NEW-ID HOST:PORT.");
    free(judgement);
}

TEST(a_cluster_that_is_being_formed)
{
    struct node_view *view = make_view(3);
    for (uint32_t i = 0; i < 3; i++) {
        view->members[i].kind = "none";
    }
    lose(view, 2);
    lose_leader(view);
    view->formed = false;
    view->members[1].bus_problem = "Connection refused";
    struct judgement *judgement = judge(view);
    expect(judgement, JUDGEMENT_FORMING, "The cluster is being formed: 2 of 3 nodes are there.", 0);
    expect_problem(judgement, 0, "node-awaited", 2,
                   "Start node 2. A new cluster forms only when all of its members have started.");
    assert_string_equal(judgement->problems[0].text, "Node 2 is not there yet: Connection refused.");
    free(judgement);

    view = make_view(1);
    lose_leader(view);
    view->formed = false;
    judgement = judge(view);
    expect(judgement, JUDGEMENT_FORMING, "This node waits for the cluster to take it in.", 0);
    free(judgement);
}

TEST(who_can_serve)
{
    struct node_view *view = make_view(3);
    assert_null(judgement_obstacle(view));
    view->leader_id = 2;
    assert_null(judgement_obstacle(view));
    lose(view, 2);
    assert_string_equal(judgement_obstacle(view), "this node does not reach the leader");
    view->leader_id = 0;
    assert_string_equal(judgement_obstacle(view), "this node knows no leader");
    view->formed = false;
    assert_string_equal(judgement_obstacle(view),
                        "the cluster is not formed yet, or has not taken this node in");
    free(view);
}

TEST(who_has_caught_up)
{
    struct node_view *view = make_view(3);
    uint64_t lag = 7;
    view->leader_id = 2;
    view->members[1].vitals.known = false;
    assert_false(judgement_find_lag(view, &lag));
    view->members[1].vitals = (struct node_view_vitals){.known = true, .applied_index = 100};
    view->applied_index = 90;
    assert_true(judgement_find_lag(view, &lag));
    assert_int_equal(lag, 10);
    view->applied_index = 101; /* what the leader said is a moment old */
    assert_true(judgement_find_lag(view, &lag));
    assert_int_equal(lag, 0);
    view->leader_id = 0;
    assert_false(judgement_find_lag(view, &lag));
    free(view);
}

TEST(an_archive_in_trouble_is_named_and_the_nodes_are_well)
{
    static const uint64_t NOW_MS = 1800000000000;
    static const struct {
        uint64_t silent_ms, behind_ms;
        const char *code;
    } CASES[] = {{0, 10000, NULL},
                 {0, ARCHIVE_BEHIND_MS, "archive-behind"},
                 {0, 1800000000000, "archive-incomplete"},
                 {ARCHIVE_SILENT_MS, ARCHIVE_SILENT_MS, "archive-stopped"},
                 {ARCHIVE_FORGOTTEN_MS, ARCHIVE_FORGOTTEN_MS, NULL}};
    for (size_t i = 0; i < sizeof CASES / sizeof *CASES; i++) {
        struct node_view *view = make_view(3);
        view->wall_clock_ms = NOW_MS;
        view->archive = (struct archive_state){NOW_MS - CASES[i].silent_ms, NOW_MS - CASES[i].behind_ms};
        struct judgement *judgement = judge(view);
        expect(judgement, JUDGEMENT_OK, "All 3 nodes are well.", 1);
        assert_int_equal(judgement->problems_count, CASES[i].code != NULL);
        if (CASES[i].code != NULL) {
            assert_string_equal(judgement->problems[0].code, CASES[i].code);
        }
        free(judgement);
    }
}
