/* sim_verdict.c: see sim_verdict.h. */
#include "sim_verdict.h"

#include "map_inspection.h"
#include "minimum.h"
#include "replica_state.h"
#include "sim_applications.h"
#include "sim_archive.h"
#include "sim_caches.h"
#include "sim_channels.h"
#include "sim_check.h"
#include "sim_check_trees.h"
#include "sim_client.h"
#include "sim_compactions.h"
#include "sim_consumers.h"
#include "sim_damage.h"
#include "sim_eviction.h"
#include "sim_faults.h"
#include "sim_feeds.h"
#include "sim_gateway.h"
#include "sim_history.h"
#include "sim_impatient.h"
#include "sim_imports.h"
#include "sim_keyspace.h"
#include "sim_large.h"
#include "sim_learner.h"
#include "sim_ledger.h"
#include "sim_libraries.h"
#include "sim_network.h"
#include "sim_node.h"
#include "sim_operator.h"
#include "sim_pauses.h"
#include "sim_queues.h"
#include "sim_replay.h"
#include "sim_standstill.h"
#include "sim_status.h"
#include "sim_users.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum {
    STEP_US = 20000,
    PATIENCE_MS = 20000,
    UNDISTURBED_TIMEOUTS = 8,
    LARGE_VALUES_US = 8000000, /* for the last ones to come, and to be on their way */
    LAST_OUTAGE_US = 6000000,  /* longer than keys live that expire */
};

/* ---- waiting ------------------------------------------------------------------------------------- */

/* Long time-outs get more time: all of it is simulated. */
static uint64_t patience_us(const struct sim *sim)
{
    const struct sim_knobs *knobs = &sim->knobs;
    return (PATIENCE_MS + knobs->election_timeout_ms * 30 + sim_knobs_command_timeout_ms(knobs) * 4) * 1000;
}

static bool comes_true(struct sim *sim, bool (*is_true)(struct sim *sim))
{
    uint64_t end_us = sim->now_us + patience_us(sim);
    while (!is_true(sim)) {
        if (sim->now_us >= end_us) {
            return false;
        }
        sim_run_until(sim, sim->now_us + STEP_US);
    }
    return true;
}

static void fail_waiting(struct sim *sim, const char *what)
{
    sim_fail(sim, SIM_LIVENESS, "%s, although nothing has failed for %" PRIu64 " ms", what,
             patience_us(sim) / 1000);
}

static void wait_until(struct sim *sim, bool (*is_true)(struct sim *sim), const char *what)
{
    if (!comes_true(sim, is_true)) {
        fail_waiting(sim, what);
    }
}

/* In a slow cluster it may take long, but each wait has to leave less to do. */
static void wait_while_it_gains(struct sim *sim, bool (*is_true)(struct sim *sim),
                                uint64_t (*count_rest)(struct sim *sim), const char *what)
{
    uint64_t rest = count_rest(sim);
    while (!comes_true(sim, is_true)) {
        if (count_rest(sim) >= rest) {
            fail_waiting(sim, what);
        }
        rest = count_rest(sim);
    }
}

static bool all_run(struct sim *sim)
{
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if (sim->nodes[i]->counts && sim->nodes[i]->runs && !sim->nodes[i]->is_wiped &&
            (sim->nodes[i]->state != SIM_NODE_RUNNING || sim_node_raft(sim->nodes[i]) == NULL ||
             sim->nodes[i]->asked_to_stop)) {
            return false;
        }
    }
    return true;
}

static bool is_settled(struct sim *sim)
{
    return sim_operator_settle(sim);
}

static bool is_led(struct sim *sim)
{
    struct sim_node *leader = sim_find_leader(sim);
    struct raft_status status;
    if (leader == NULL) {
        return false;
    }
    raft_get_status(sim_node_raft(leader), &status);
    return status.leader_ready && status.transferee == RAFT_NODE_NONE;
}

static bool clients_idle(struct sim *sim)
{
    return sim_client_all_idle(sim) && sim_caches_are_idle(sim);
}

static bool has_written(struct sim *sim)
{
    return sim_client_has_written(sim);
}

static bool all_read(struct sim *sim)
{
    return sim_client_all_read(sim);
}

/* Everybody has applied everything, and it is on everybody's disk. */
static bool all_equal(struct sim *sim)
{
    if (!is_led(sim)) {
        return false;
    }
    struct raft_status leader;
    raft_get_status(sim_node_raft(sim_find_leader(sim)), &leader);
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        struct raft_status status;
        if (!sim->nodes[i]->counts) {
            continue;
        }
        if (sim_node_raft(sim->nodes[i]) == NULL) {
            return false;
        }
        raft_get_status(sim_node_raft(sim->nodes[i]), &status);
        if (status.applied != leader.last.index || status.durable_index != leader.last.index ||
            status.term != leader.term) {
            return false;
        }
    }
    return true;
}

/* The pieces of an upload that was given up live for minutes, and so may a late key of a cache. */
static bool has_short_lived_keys(const struct sim *sim, const struct map *map)
{
    uint64_t count = sim->large == NULL && sim->eviction == NULL ? 1 : 0;
    for (unsigned database = 0; database < SIM_OWN_DATABASE; database++) {
        count += map_expiring_keys(map, database);
    }
    return count > 0;
}

/* By the clock of all, with a little time for the purge. Where clocks were set back all that expires has a
 * few seconds to live: nothing is left of it. */
static bool expired_are_gone(struct sim *sim)
{
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        uint64_t expiry_ms;
        if (!sim->nodes[i]->counts) {
            continue;
        }
        if (sim_node_raft(sim->nodes[i]) == NULL) {
            return false;
        }
        struct map *map = replica_map(sim->nodes[i]->replica);
        const uint64_t offset_ms = (uint64_t)map_get_meta(map)->clock_offset_ms;
        if (map_next_expiry(map, &expiry_ms) &&
            (sim_clocks_go_back(sim) ? has_short_lived_keys(sim, map)
                                     : expiry_ms + offset_ms + 1000 < sim_node_wall_ms(sim->nodes[i]))) {
            return false;
        }
    }
    return true;
}

/* ---- content ------------------------------------------------------------------------------------- */

struct dump {
    struct map *map;
    struct byte_buffer *records;
    size_t count, capacity;
    unsigned database;
};

static void dump_record(void *context, const uint8_t *key, size_t key_size, const struct map_value *value)
{
    struct dump *dump = context;
    const uint64_t numbers[] = {
        key_size,         (uint64_t)value->type, value->version.index, value->version.command,
        value->expiry_ms, value->size,           dump->database};
    dump->records = sim_grow(dump->records, dump->count, &dump->capacity, sizeof *dump->records);
    struct byte_buffer *record = &dump->records[dump->count++];
    *record = (struct byte_buffer){0};
    byte_buffer_append(record, numbers, sizeof numbers);
    byte_buffer_append(record, key, key_size);
    byte_buffer_append(record, map_whole_value(dump->map, dump->database, key, key_size, value).bytes,
                       value->size);
}

static void dump_map(struct map *map, struct dump *dump)
{
    dump->map = map;
    for (dump->database = 0; dump->database < MAP_DATABASES; dump->database++) {
        uint64_t cursor = 0;
        do {
            cursor = map_scan(map, dump->database, cursor, 100, UINT64_MAX, dump_record, dump);
        } while (cursor != 0);
    }
}

static void free_dump(struct dump *dump)
{
    for (size_t i = 0; i < dump->count; i++) {
        byte_buffer_deinit(&dump->records[i]);
    }
    free(dump->records);
}

/* SCAN's order is the same on all nodes. */
static void compare_contents(struct sim *sim)
{
    struct dump first = {0};
    uint32_t one = 0;
    while (!sim->nodes[one]->counts) {
        one++;
    }
    dump_map(replica_map(sim->nodes[one]->replica), &first);
    for (uint32_t i = one + 1; i < sim->nodes_count; i++) {
        struct dump other = {0};
        if (!sim->nodes[i]->counts) {
            continue;
        }
        dump_map(replica_map(sim->nodes[i]->replica), &other);
        bool same = first.count == other.count;
        for (size_t r = 0; same && r < first.count; r++) {
            size_t size = byte_buffer_size(&first.records[r]);
            same =
                size == byte_buffer_size(&other.records[r]) &&
                memcmp(byte_buffer_front(&first.records[r]), byte_buffer_front(&other.records[r]), size) == 0;
        }
        if (!same) {
            sim_fail(sim, SIM_CORRECTNESS, "nodes %u and %u do not hold the same", one + 1, i + 1);
        }
        free_dump(&other);
    }
    free_dump(&first);
}

/* What is on disk, and what the log adds to it, is what was there before. */
static void restart_all(struct sim *sim, uint64_t after_us)
{
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if (sim->nodes[i]->counts) {
            sim_node_kill(sim->nodes[i], "for the last check");
        }
    }
    sim_run_until(sim, sim->now_us + after_us);
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if (sim->nodes[i]->counts) {
            sim_node_start(sim->nodes[i]);
        }
    }
}

/* What is left of maps that snapshots have taken the place of is gone. */
static bool maps_are_single(struct sim *sim)
{
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if (sim->nodes[i]->counts && sim_node_count_maps(sim->nodes[i]) != 1) {
            return false;
        }
    }
    return true;
}

/* A leader whose clock has drifted away goes by the others' clocks, which it learns with the network's
 * jitter. It may then write a new offset every second, so that no map stays clean. */
static void align_wall_clocks(struct sim *sim)
{
    uint64_t latest_ms = 0;
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        latest_ms = max_u64(latest_ms, sim_node_wall_ms(sim->nodes[i]));
    }
    for (uint32_t i = 0; i < sim->nodes_count && sim->knobs.clock_rate_percent > 0; i++) {
        sim->nodes[i]->wall_offset_ms += (int64_t)(latest_ms - sim_node_wall_ms(sim->nodes[i]));
    }
}

static bool dead_trees_are_gone(struct sim *sim)
{
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        struct sim_node *node = sim->nodes[i];
        if (node->counts && (sim_node_raft(node) == NULL || !sim_check_trees_are_swept(node))) {
            return false;
        }
    }
    return true;
}

/* Runs for so long. False: the leader has lost its place, though it had room. Without room it hands over. */
static bool leader_stays(struct sim *sim, uint64_t for_us)
{
    const struct sim_node *leader = sim_find_leader(sim);
    const uint64_t term = raft_get_term(sim_node_raft(leader)), end_us = sim->now_us + for_us;
    bool has_lacked_room = false;
    while (sim->now_us < end_us) {
        sim_run_until(sim, min_u64(sim->now_us + STEP_US, end_us));
        has_lacked_room |= leader->replica != NULL && leader->replica->is_low_on_space;
    }
    return has_lacked_room ||
           (sim_find_leader(sim) == leader && raft_get_term(sim_node_raft(leader)) == term);
}

/* Those that were removed are started once more: nobody loses leadership for them (thesis 4.2.3). */
static void check_nobody_disturbs(struct sim *sim)
{
    const struct sim_node *leader = sim_find_leader(sim);
    uint64_t term = raft_get_term(sim_node_raft(leader));
    uint32_t started = 0;
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        struct sim_node *node = sim->nodes[i];
        if (!node->counts && !node->runs && !node->is_new && !node->is_wiped && !node->may_be_old) {
            sim_trace(sim, node, SIM_TRACE_STORY, "is started, though it was removed");
            node->runs = true;
            sim_node_start(node);
            started++;
        }
    }
    if (started == 0) {
        return;
    }
    if (!leader_stays(sim, sim->knobs.election_timeout_ms * 1000 * UNDISTURBED_TIMEOUTS)) {
        sim_fail(sim, SIM_LIVENESS, "nodes that were removed disturb: node %" PRIu64 " led term %" PRIu64,
                 leader->id, term);
    }
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if (!sim->nodes[i]->counts && sim->nodes[i]->runs) {
            sim_node_retire(sim->nodes[i]);
        }
    }
}

/* Long messages on slow links are no reason for another leader. */
static void check_leader_stays(struct sim *sim)
{
    if (sim->knobs.link_bytes_per_ms == 0) {
        return;
    }
    uint64_t timeout_us = sim->knobs.election_timeout_ms * 1000;
    sim_run_until(sim, sim->now_us + timeout_us * UNDISTURBED_TIMEOUTS); /* an election may be under way */
    sim_priorities_settle(sim);
    wait_until(sim, is_led, "there is no leader while the links are slow");
    const struct sim_node *leader = sim_find_leader(sim);
    uint64_t term = raft_get_term(sim_node_raft(leader));
    sim_trace(sim, NULL, SIM_TRACE_STORY, "from now on only the links are slow");
    sim->large_values = SIM_LAST_LARGE_VALUES;
    if (!leader_stays(sim, timeout_us * UNDISTURBED_TIMEOUTS + LARGE_VALUES_US)) {
        sim_fail(sim, SIM_LIVENESS,
                 "node %" PRIu64 " led term %" PRIu64 ", and lost its place though nothing failed: the links "
                 "carry %" PRIu64 " bytes in a ms",
                 leader->id, term, sim->knobs.link_bytes_per_ms);
    }
    sim->large_values = 0;
}

static uint64_t count_missing_entries(struct sim *sim)
{
    const uint64_t committed = sim_check_committed(sim);
    uint64_t count = 0;
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        const struct raft *raft = sim_node_raft(sim->nodes[i]);
        count += raft == NULL ? 0 : committed - min_u64(committed, raft_get_commit(raft));
    }
    return count;
}

/* With disks that are slow, and a leader that keeps little in memory, a learner may never catch up with
 * clients that write on and on. When they rest it does. Nothing else is to wait for them. */
static void settle_members(struct sim *sim)
{
    static const char fault[] = "the members are not what they are to be";
    if (comes_true(sim, is_settled)) {
        return;
    }
    if (!sim_operator_waits_for_learner(sim)) {
        fail_waiting(sim, fault);
    }
    sim_trace(sim, NULL, SIM_TRACE_STORY, "the clients rest, so that who is behind catches up");
    sim->clients_rest = true;
    wait_while_it_gains(sim, is_settled, count_missing_entries, fault);
    sim->clients_rest = false;
}

/* Several nodes may have to come back, one after the other. As a learner, each may need clients that rest. */
static void settle_damage(struct sim *sim)
{
    if (!comes_true(sim, sim_damage_is_over)) {
        sim->clients_rest = true;
        wait_until(sim, sim_damage_is_over, "a repair does not end");
        sim->clients_rest = false;
    }
}

/* Large writes of clients that have left may fill a slow link for seconds. */
static bool links_are_free(struct sim *sim)
{
    enum { BYTES_MAX = 64 * 1024 };
    for (uint32_t from = 0; from < sim->nodes_count; from++) {
        for (uint32_t to = 0; to < sim->nodes_count; to++) {
            if (from != to && sim_network_queued_bytes(sim->nodes[from], sim->nodes[to]->id) > BYTES_MAX) {
                return false;
            }
        }
    }
    return true;
}

static bool queues_rest(struct sim *sim)
{
    return sim_queues_find_waiting(sim) == NULL;
}

static void settle_queues(struct sim *sim)
{
    if (!comes_true(sim, queues_rest)) {
        char what[160];
        (void)snprintf(what, sizeof what, "%s goes on waiting", sim_queues_find_waiting(sim));
        fail_waiting(sim, what);
    }
    sim_queues_end(sim);
}

/* Clients that give up early and ask again may bring more writes than a slow cluster can ever take. */
static void calm_clients_unless_soon(struct sim *sim, bool (*is_true)(struct sim *sim))
{
    const uint64_t end_us = sim->now_us + patience_us(sim) / 10;
    while (!is_true(sim) && sim->now_us < end_us) {
        sim_run_until(sim, sim->now_us + STEP_US);
    }
    sim->clients_are_patient |= !is_true(sim);
}

static void wait_and_calm_clients(struct sim *sim, bool (*is_true)(struct sim *sim), const char *what)
{
    calm_clients_unless_soon(sim, is_true);
    wait_until(sim, is_true, what);
}

/* The cache has to be filled first. */
static void finish_eviction(struct sim *sim)
{
    sim_eviction_finish(sim);
    calm_clients_unless_soon(sim, sim_eviction_is_done);
    wait_while_it_gains(sim, sim_eviction_is_done, sim_eviction_missing_fills,
                        "a cache does not come within maxmemory");
}

/* Each of them may keep those behind it from writing. */
static void finish_own_checks(struct sim *sim)
{
    sim_imports_finish(sim);
    wait_and_calm_clients(sim, sim_imports_are_done, "no step of the import succeeds");
    finish_eviction(sim);
    sim_applications_finish(sim);
    wait_and_calm_clients(sim, sim_applications_are_done,
                          "behind a gateway, a job is lost or a request is not answered");
    wait_and_calm_clients(sim, sim_libraries_are_done, "a gateway does not answer a library");
    sim_large_finish(sim);
    calm_clients_unless_soon(sim, sim_large_is_done);
    wait_while_it_gains(sim, sim_large_is_done, sim_large_pieces_left, "no large write and read succeed");
}

/* A gateway still runs the requests of clients that have left. */
static void stop_gateways(struct sim *sim)
{
    sim_gateways_stop(sim);
    wait_while_it_gains(sim, sim_gateways_have_stopped, sim_gateways_count_clients,
                        "a gateway does not stop");
}

static void check_histories(struct sim *sim, bool canary)
{
    sim_gateways_find_places(sim);
    sim_history_check(sim, canary);
    sim_ledger_check(sim);
    sim_users_check(sim);
    sim_pauses_check(sim);
    sim_replay_check(sim);
    sim_large_count(sim);
    sim_keyspace_check(sim);
    sim_archive_check(sim);
    sim_impatient_check(sim);
    sim_libraries_check(sim);
}

static void check_standstills(struct sim *sim)
{
    for (uint32_t i = 0; i < sim->knobs.standstills && sim_standstill_is_possible(sim); i++) {
        sim_standstill_play(sim, i);
        wait_until(sim, all_equal, "not all nodes have everything after a standstill");
        sim_status_await_health(sim);
    }
}

/* ---- all of it ----------------------------------------------------------------------------------- */

void sim_verdict(struct sim *sim, bool canary)
{
    sim_faults_end(sim);
    settle_damage(sim);
    wait_until(sim, all_run, "the cluster is not formed, or a node does not run");
    wait_until(sim, is_led, "there is no leader");
    settle_members(sim);
    if (sim->knobs.two_disks != 0) {
        sim_learner_come_with_two_disks(sim);
        settle_members(sim);
    }
    check_leader_stays(sim);
    finish_own_checks(sim);
    sim_run_until(sim, sim->now_us + STEP_US * 10);
    sim->clients_may_begin = false;
    wait_until(sim, clients_idle, "commands are not answered");
    settle_queues(sim);
    if (sim->consumers != NULL) {
        wait_until(sim, all_equal, "not all nodes catch up");
        wait_until(sim, sim_consumers_settle, "clients of streams are not answered");
    }
    wait_until(sim, sim_feeds_are_done, "a reader of a feed does not catch up");
    if (sim->knobs.subscribers > 0) { /* a node that is far behind serves them late. Publishers still write */
        (void)comes_true(sim, links_are_free);
        (void)comes_true(sim, all_equal);
    }
    sim_channels_end(sim);
    wait_until(sim, sim_archive_has_caught_up, "an archive does not catch up");
    wait_until(sim, sim_compactions_are_over, "a compaction does not end");
    stop_gateways(sim);
    sim_client_write_last(sim);
    wait_until(sim, has_written, "no write is acknowledged");
    wait_until(sim, all_equal, "not all nodes have everything");
    sim_status_await_health(sim); /* before any restart, which would make the nodes forget */
    if (sim->knobs.expiries_percent >
        0) { /* the first who ask do so when the time of all those keys is over */
        restart_all(sim, LAST_OUTAGE_US);
    }
    sim_client_read_all(sim);
    for (uint64_t i = 1; i < sim->knobs.databases; i++) { /* each takes its time, one key after the other */
        (void)comes_true(sim, all_read);
    }
    wait_until(sim, all_read, "not all keys could be read");
    wait_until(sim, expired_are_gone, "keys that have expired are still there");
    wait_until(sim, all_equal, "not all nodes have everything at the end");
    sim_check_all(sim);
    compare_contents(sim);
    wait_until(sim, maps_are_single, "old maps are not removed");
    if (sim->knobs.collections_percent > 0) {
        align_wall_clocks(sim);
        wait_until(sim, dead_trees_are_gone, "nodes of dead trees are still there");
        sim_check_all(sim);
    }
    sim_priorities_settle(sim);
    check_nobody_disturbs(sim);
    restart_all(sim, 0);
    wait_until(sim, all_run, "a node does not run after the last restart");
    wait_until(sim, is_led, "there is no leader after the last restart");
    wait_until(sim, all_equal, "not all nodes have everything after the last restart");
    sim_check_all(sim);
    compare_contents(sim);
    check_histories(sim, canary);
    check_standstills(sim);
}
