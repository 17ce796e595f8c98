/* sim_standstill.c: see sim_standstill.h. */
#include "sim_standstill.h"

#include "sim_caller.h"
#include "sim_members.h"
#include "sim_network.h"
#include "sim_status.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum {
    STEP_US = 250000,
    STILL_US = 10 * 1000000,
    LED_US = 2 * 1000000, /* for the verdict of a new leader to get round */
    LOOKS = 8,            /* a status may flicker */
    LOOK_US_MAX = 150000,
    FAILOVER_US = 5 * 1000000,
    FAILOVER_TIMEOUTS = 20,
    WRITE = 1,
};

enum cut_kind { CUT_SILENT, CUT_TIMES_OUT, CUT_REJECTS, CUT_KINDS_COUNT };

struct writer {
    struct sim_caller caller;
    bool has_written;
};

struct standstill {
    struct sim *sim;
    struct sim_random random;
    struct writer writers[SIM_NODES_MAX]; /* one at each node */
    struct sim_node *leader;              /* NULL: none */
    uint64_t term, led_since_us;
};

static bool is_voter(const struct sim_node *node)
{
    return node->counts && sim_members_is_voter(&sim_members_committed(node->sim)->membership, node->id);
}

static bool is_running_member(const struct sim_node *node)
{
    return node->counts && node->state == SIM_NODE_RUNNING;
}

bool sim_standstill_is_possible(const struct sim *sim)
{
    uint32_t voters = 0;

    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        voters += is_voter(sim->nodes[i]);
    }
    return voters >= 3;
}

/* ---- troubles ------------------------------------------------------------------------------------ */

/* Any but these two, which may be NULL. */
static struct sim_node *draw_member(struct standstill *still, const struct sim_node *one,
                                    const struct sim_node *other)
{
    struct sim_node *node;

    do {
        node = still->sim->nodes[sim_random_below(&still->random, still->sim->nodes_count)];
    } while (!node->counts || node == one || node == other);
    return node;
}

static void cut_way(const struct sim_node *from, const struct sim_node *to, enum cut_kind kind)
{
    static const char *const words[] = {"is silent", "is cut", "rejects connections"};
    struct sim *sim = from->sim;

    sim_trace(sim, NULL, SIM_TRACE_STORY, "the way from node %" PRIu64 " to node %" PRIu64 " %s", from->id,
              to->id, words[kind]);
    if (kind == CUT_SILENT) {
        sim_network_cut_silently(sim, from->number, to->number);
    } else if (kind == CUT_TIMES_OUT) {
        sim_network_cut(sim, from->number, to->number, true);
    } else {
        sim_network_reject(sim, from->number, to->number);
    }
}

/* One way, or both. `spared` is at neither end; NULL: anybody may be. */
static void cut_link(struct standstill *still, const struct sim_node *spared)
{
    const struct sim_node *from = draw_member(still, spared, NULL);
    const struct sim_node *to = draw_member(still, spared, from);
    const enum cut_kind kind = (enum cut_kind)sim_random_below(&still->random, CUT_KINDS_COUNT);

    cut_way(from, to, kind);
    if (sim_random_chance(&still->random, 333)) {
        cut_way(to, from, kind);
    }
}

/* Nothing leaves it, or nothing reaches it, or both. */
static void cut_off_member(struct standstill *still)
{
    const struct sim_node *node = draw_member(still, NULL, NULL);
    const enum cut_kind kind = (enum cut_kind)sim_random_below(&still->random, CUT_KINDS_COUNT);
    const uint64_t ways = sim_random_between(&still->random, 1, 3);

    for (uint32_t i = 0; i < still->sim->nodes_count; i++) {
        const struct sim_node *other = still->sim->nodes[i];

        if (other->counts && other != node && (ways & 1) != 0) {
            cut_way(node, other, kind);
        }
        if (other->counts && other != node && (ways & 2) != 0) {
            cut_way(other, node, kind);
        }
    }
}

static void add_trouble(struct standstill *still)
{
    const uint64_t kind = sim_random_below(&still->random, 4);

    if (kind == 0) {
        sim_node_kill(draw_member(still, NULL, NULL), "it stays down");
    } else if (kind == 1) {
        cut_off_member(still);
    } else {
        cut_link(still, NULL);
    }
}

/* A quarter has none. Another has only a link between followers, of which the leader sees nothing. */
static void make_troubles(struct standstill *still)
{
    const uint64_t kind = sim_random_below(&still->random, 4);

    if (kind == 1) {
        cut_link(still, sim_find_leader(still->sim));
    } else if (kind > 1) {
        do {
            add_trouble(still);
        } while (sim_random_chance(&still->random, 400));
    }
}

/* With a wrong clock the status would never be healthy. */
static void set_clocks_right(struct sim *sim)
{
    const uint64_t right_ms = SIM_WALL_START_MS + sim->now_us / 1000;

    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        sim->nodes[i]->wall_offset_ms += (int64_t)(right_ms - sim_node_wall_ms(sim->nodes[i]));
    }
}

/* ---- writes -------------------------------------------------------------------------------------- */

static void on_answer(void *owner, uint32_t request, const struct answer *answer, bool is_heard)
{
    struct writer *writer = owner;

    writer->has_written |= is_heard && request == WRITE && answer->type == ANSWER_INTEGER;
}

static void write_at(struct writer *writer, struct sim_node *node)
{
    struct sim_caller *caller = &writer->caller;

    if (caller->connection == NULL && sim_dial_is_possible(node, &caller->wishes)) {
        sim_caller_connect_to(caller, node, true);
    }
    if (caller->connection != NULL && sim_caller_open_count(caller) == 0) {
        /* In a small map, this very write could take the last room. */
        sim_caller_send(caller, WRITE, "%s standstill", sim_has_small_map(node->sim) ? "DEL" : "INCR");
    }
}

/* What is still answered on the old connections does not count. */
static void reset_writers(struct standstill *still)
{
    static const struct sim_caller_functions functions = {on_answer, NULL};

    for (struct writer *writer = still->writers; writer < still->writers + SIM_NODES_MAX; writer++) {
        sim_caller_hang_up(&writer->caller);
        writer->has_written = false;
        writer->caller = (struct sim_caller){
            .sim = still->sim,
            .random = &still->random,
            .functions = &functions,
            .wishes = {.way = SIM_WAY_DIRECT, .never_tracks = true, .database = SIM_OWN_DATABASE},
            .owner = writer};
    }
}

/* A voter that runs, and has had no write acknowledged. NULL: there is none. */
static struct sim_node *find_unserved(const struct standstill *still)
{
    for (uint32_t i = 0; i < still->sim->nodes_count; i++) {
        struct sim_node *node = still->sim->nodes[i];

        if (is_running_member(node) && is_voter(node) && !still->writers[i].has_written) {
            return node;
        }
    }
    return NULL;
}

static void let_pass(struct standstill *still, uint64_t time_us)
{
    struct sim *sim = still->sim;

    sim_run_until(sim, sim->now_us + time_us);
    struct sim_node *leader = sim_find_leader(sim);
    const uint64_t term = leader == NULL ? 0 : raft_get_term(sim_node_raft(leader));

    if (term != still->term) {
        still->leader = leader;
        still->term = term;
        still->led_since_us = sim->now_us;
    }
}

/* Writes go on meanwhile, so that a member that is cut off falls behind. */
static void stand_still(struct standstill *still)
{
    for (uint64_t passed_us = 0; passed_us < STILL_US; passed_us += STEP_US) {
        struct sim_node *node = draw_member(still, NULL, NULL);

        write_at(&still->writers[node->number], node);
        let_pass(still, STEP_US);
    }
}

/* ---- checks -------------------------------------------------------------------------------------- */

static void check_all_agree(const struct standstill *still)
{
    struct sim *sim = still->sim;
    struct verdict of_leader, verdict;

    if (still->leader == NULL || sim->now_us - still->led_since_us < LED_US) {
        return;
    }
    sim_status_ask(still->leader, &of_leader);
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        struct sim_node *node = sim->nodes[i];

        if (!is_running_member(node) || !sim_network_carries(sim, still->leader->number, i)) {
            continue;
        }
        sim_status_ask(node, &verdict);
        if (verdict.judge_id != still->leader->id || verdict.judgement.state != of_leader.judgement.state) {
            sim_fail(sim, SIM_CORRECTNESS,
                     "node %" PRIu64 " hears the leader, and does not show its verdict: %s (%s), not %s (%s)",
                     node->id, judgement_state_name(verdict.judgement.state), verdict.judgement.summary,
                     judgement_state_name(of_leader.judgement.state), of_leader.judgement.summary);
        }
    }
}

/* The advice names the port of the second node, so the direction matters. */
static void check_named_links(const struct sim_node *node, const struct judgement *judgement)
{
    for (uint32_t i = 0; i < judgement->problems_count; i++) {
        const char *text = judgement->problems[i].text;

        if (strcmp(judgement->problems[i].code, "no-link") != 0) {
            continue;
        }
        const uint64_t from_id = strtoull(text + strlen("Node "), NULL, 10);
        const uint64_t to_id = strtoull(strstr(text, "to node ") + strlen("to node "), NULL, 10);

        if (sim_network_carries(node->sim, (uint32_t)from_id - 1, (uint32_t)to_id - 1)) {
            sim_fail(node->sim, SIM_CORRECTNESS, "node %" PRIu64 " blames a link that works: %s", node->id,
                     text);
        }
    }
}

/* Returns one that says "healthy". NULL: none does. */
static const struct sim_node *ask_all(struct sim *sim, enum sim_trace_level level)
{
    const struct sim_node *found = NULL;
    struct verdict verdict;

    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if (is_running_member(sim->nodes[i])) {
            sim_status_ask(sim->nodes[i], &verdict);
            sim_trace(sim, sim->nodes[i], level, "its status is %s: %s",
                      judgement_state_name(verdict.judgement.state), verdict.judgement.summary);
            check_named_links(sim->nodes[i], &verdict.judgement);
            found = verdict.judgement.state == JUDGEMENT_OK ? sim->nodes[i] : found;
        }
    }
    return found;
}

static bool is_whole(const struct sim *sim)
{
    for (uint32_t from = 0; from < sim->nodes_count; from++) {
        if (sim->nodes[from]->counts && !is_running_member(sim->nodes[from])) {
            return false;
        }
        for (uint32_t to = 0; to < sim->nodes_count; to++) {
            if (from != to && is_voter(sim->nodes[from]) && is_voter(sim->nodes[to]) &&
                !sim_network_carries(sim, from, to)) {
                return false;
            }
        }
    }
    return true;
}

static void check_writes_go_on(struct standstill *still, const struct sim_node *witness)
{
    struct sim *sim = still->sim;
    const uint64_t end_us =
        sim->now_us + FAILOVER_US + sim->knobs.election_timeout_ms * 1000 * FAILOVER_TIMEOUTS;
    struct sim_node *victim = still->leader != NULL && sim_random_chance(&still->random, 500)
                                  ? still->leader
                                  : draw_member(still, NULL, NULL);

    sim_node_kill(victim, "the status is healthy");
    reset_writers(still);
    for (struct sim_node *node; (node = find_unserved(still)) != NULL;) {
        if (sim->now_us >= end_us) {
            sim_fail(sim, SIM_CORRECTNESS,
                     "node %" PRIu64 " said \"healthy\", but without node %" PRIu64
                     " no write succeeds at node %" PRIu64,
                     witness->id, victim->id, node->id);
        }
        write_at(&still->writers[node->number], node);
        sim_run_until(sim, sim->now_us + STEP_US / 5);
    }
}

static void check_status(struct standstill *still)
{
    struct sim *sim = still->sim;
    const struct sim_node *witness = NULL;

    for (uint32_t i = 0; i < LOOKS && witness == NULL; i++) {
        let_pass(still, sim_random_below(&still->random, LOOK_US_MAX));
        witness = ask_all(sim, i == 0 ? SIM_TRACE_STORY : SIM_TRACE_COMMANDS);
        check_all_agree(still);
    }
    if (witness == NULL) {
        sim->counts.unhealthy_standstills++;
        return;
    }
    const bool was_whole = is_whole(sim);

    sim->counts.healthy_standstills++;
    check_writes_go_on(still, witness);
    if (!was_whole) {
        sim_fail(sim, SIM_CORRECTNESS,
                 "node %" PRIu64
                 " said \"healthy\", though a member was down or two voters were not connected",
                 witness->id);
    }
}

void sim_standstill_play(struct sim *sim, uint32_t round)
{
    struct standstill *still = sim_keep(sim, sizeof *still);

    still->sim = sim;
    still->random = sim_random_for(sim, 2300 + round);
    sim_trace(sim, NULL, SIM_TRACE_STORY, "a standstill begins");
    set_clocks_right(sim);
    reset_writers(still);
    make_troubles(still);
    stand_still(still);
    check_status(still);
    sim_trace(sim, NULL, SIM_TRACE_STORY, "the standstill ends");
    reset_writers(still);
    sim_network_heal(sim);
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if (sim->nodes[i]->counts && sim->nodes[i]->state == SIM_NODE_DOWN) {
            sim_node_start(sim->nodes[i]);
        }
    }
}
