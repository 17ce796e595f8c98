/* test_lost_disks.c: clusters whose nodes have `id auto`, with disks that are lost and come back.
 *
 * A *pod* is an address with a disk and a process. All pods have the same settings but for their address.
 * What a process is started with follows from them and from its disk (config_id.c), as in kvd.
 *
 * Faults are drawn from the seed. Disks are only lost while those of a majority of the voters are there.
 * So no acknowledged write may be lost, and in the end all pods are voters of one cluster.
 *
 * replica_cluster.h checks each turn: one leader in a term, and one content after an entry.
 */
#include "config.h"
#include "replica_cluster_members.h"
#include "replica_state.h"
#include "temp_directory.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

enum {
    PODS_MAX = 5,
    FIRST_PODS = 3, /* those in the setting `cluster` */
    STAND_INS = PODS_MAX,
    IDS_MAX = CLUSTER_NODES_MAX - STAND_INS, /* the last places are for nodes without any id */
    DISKS_MAX = 200,
    KEYS_MAX = 2000,
    STEP_MS = 20,
};

struct disk {
    char *directory;
    uint64_t node_id; /* of its last process; 0: none had one */
    uint64_t place;   /* of its pod */
    bool is_there;    /* in the pod */
};

struct pod {
    struct world *world;
    uint64_t place;
    struct config config;
    struct disk *disk;
    struct cluster_node *node; /* its process; NULL: none */
    bool asks;
    uint64_t start_ms;
};

struct world {
    struct cluster *cluster;
    uint64_t seed;
    uint32_t pods_count, disks_count, keys_count;
    struct pod pods[PODS_MAX];
    struct disk disks[DISKS_MAX];
    bool is_acknowledged[KEYS_MAX];
    struct cluster_node *ghost; /* a process that was given up while it lived; NULL: none */
    struct cluster_client *writer;
    uint32_t written_from, written; /* by the writer */
};

static bool happens(struct world *world, uint64_t one_in)
{
    return cluster_random_below(world->cluster, one_in) == 0;
}

/* ---- pods ---------------------------------------------------------------------------------------- */

static struct disk *make_disk(struct world *world)
{
    char name[20];
    assert_true(world->disks_count < DISKS_MAX);
    struct disk *disk = &world->disks[world->disks_count++];
    (void)snprintf(name, sizeof name, "disk%u", (unsigned)world->disks_count);
    disk->directory = temp_directory_join(world->cluster->directory, name);
    return disk;
}

static void put_in(struct pod *pod, struct disk *disk)
{
    if (pod->disk != NULL) {
        pod->disk->is_there = false;
    }
    pod->disk = disk;
    disk->place = pod->place;
    disk->is_there = true;
    pod->asks = false;
}

static void read_settings(struct pod *pod)
{
    char address[40];
    (void)snprintf(address, sizeof address, "--bus-listen=node%u:17000", (unsigned)pod->place);
    char id[] = "--id=auto", cluster[] = "--cluster=1=node1:17000,2=node2:17000,3=node3:17000",
         name[] = "kvd";
    char *arguments[] = {name, id, address, cluster, NULL}, *environment[] = {NULL};
    struct config_errors errors;
    enum config_request request;
    assert_true(config_read(&pod->config, 4, arguments, environment, &request, &errors));
    config_errors_deinit(&errors);
}

static void read_identity(const struct disk *disk, struct log_identity *identity)
{
    struct storage_error error = {{0}};
    struct log_store *log = NULL;
    bool found = false;
    char *path = temp_directory_join(disk->directory, "log");
    *identity = (struct log_identity){0};
    if (mkdir(disk->directory, 0700) != 0) {
        const struct log_store_options options = {.directory = path, .map_bytes = 256 << 20};
        assert_int_equal(log_store_open(&options, &log, &error), STORAGE_OK);
        assert_int_equal(log_store_read_identity(log, identity, &found, &error), STORAGE_OK);
        log_store_close(log);
    }
    free(path);
}

static struct pod *pod_of(const struct cluster_node *node, struct world *world)
{
    for (uint32_t i = 0; i < world->pods_count; i++) {
        if (world->pods[i].node == node) {
            return &world->pods[i];
        }
    }
    return NULL;
}

static struct world *world_now; /* for adjust() */

static void adjust(struct cluster_node *node, struct replica_options *options)
{
    struct pod *pod = pod_of(node, world_now);
    options->identity.node_id = node->id;
    options->members = pod->config.members;
    options->members_count = pod->config.members_count;
    options->joins = pod->config.joins;
    options->joins_count = pod->config.joins_count;
    if (pod->config.members_count == 1) {
        pod->config.members[0].node_id = node->id;
    }
}

static void start(struct pod *pod)
{
    struct world *world = pod->world;
    struct log_identity identity;
    read_identity(pod->disk, &identity);
    config_follow_disk(&pod->config, &identity, pod->asks);
    if (pod->config.id_source == REPLICA_ID_PROPOSED &&
        cluster_node(world->cluster, pod->config.id)->running) {
        pod->asks = true; /* its ghost has this id, and the others would refuse this one */
        config_follow_disk(&pod->config, &identity, true);
    }
    bool has_id = pod->config.id_source != REPLICA_ID_WANTED;
    uint64_t id = has_id ? pod->config.id : IDS_MAX + pod->place;
    struct cluster_node *node = cluster_node(world->cluster, id);
    assert_false(node->running);
    assert_true(pod_of(node, world) == NULL);
    free(node->directory);
    node->directory = strdup(pod->disk->directory);
    node->lives_at = pod->place;
    node->id_source = pod->config.id_source;
    node->may_form = pod->config.may_form;
    node->adjust = adjust;
    pod->node = node;
    pod->disk->node_id = identity.formation == LOG_FORMATION_FORMED ? id : 0;
    world_now = world;
    if (!cluster_start_node(node)) {
        fail_msg("seed %d: %s", (int)world->seed, node->start_error.text);
    }
}

static void stop(struct pod *pod, uint64_t for_ms)
{
    if (pod->node != NULL && pod->node->running) {
        cluster_crash(pod->node);
    }
    pod->node = NULL;
    pod->start_ms = pod->world->cluster->now_ms + for_ms;
}

/* As the process and its operator do it. */
static void follow(struct pod *pod)
{
    struct world *world = pod->world;
    if (pod->node == NULL) {
        if (world->cluster->now_ms >= pod->start_ms) {
            start(pod);
        }
        return;
    }
    if (pod->node->running) {
        return;
    }
    enum replica_exit code = pod->node->stop_code;
    pod->asks = code == REPLICA_AGAIN_ASKING;
    if (code == REPLICA_EXIT_REFUSED) {
        put_in(pod, make_disk(world));
    } else if (code != REPLICA_AGAIN && code != REPLICA_AGAIN_ASKING) {
        fail_msg("seed %d: node %d ended: %s", (int)world->seed, (int)pod->node->id, pod->node->stop_reason);
    }
    stop(pod, 0);
}

/* ---- clients ------------------------------------------------------------------------------------- */

static void take_answers(struct world *world)
{
    const char *received = cluster_received(world->writer);
    for (uint32_t i = world->written_from; i < world->written && strncmp(received, "+OK\r\n", 5) == 0; i++) {
        world->is_acknowledged[i] = true;
        received += 5;
    }
}

static void write_more(struct world *world)
{
    if (world->writer != NULL) {
        take_answers(world);
    }
    struct cluster_node *leader = cluster_find_leader(world->cluster);
    if (leader == NULL || world->keys_count + 3 > KEYS_MAX || !happens(world, 10)) {
        return;
    }
    if (world->writer != NULL) {
        cluster_disconnect(world->writer);
    }
    world->writer = cluster_connect(leader, 0);
    world->written_from = world->keys_count;
    for (int i = 0; i < 3; i++) {
        char line[40];
        (void)snprintf(line, sizeof line, "SET k%u v", (unsigned)world->keys_count++);
        cluster_send(world->writer, line);
    }
    world->written = world->keys_count;
}

/* Whoever leads may be replaced while it is asked. */
static bool has_key(struct world *world, uint32_t number)
{
    char line[40];
    const char *reply;
    (void)snprintf(line, sizeof line, "EXISTS k%u", (unsigned)number);
    do {
        reply = cluster_ask(cluster_await_leader(world->cluster), line);
    } while (reply[0] == '-');
    return strcmp(reply, ":1\r\n") == 0;
}

static uint32_t check_writes(struct world *world)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < world->keys_count; i++) {
        if (world->is_acknowledged[i] && !has_key(world, i)) {
            fail_msg("seed %d: k%d was acknowledged, and is lost", (int)world->seed, (int)i);
        }
        count += world->is_acknowledged[i] ? 1 : 0;
    }
    return count;
}

/* ---- disks that are lost ------------------------------------------------------------------------- */

static bool has_disk(const struct world *world, uint64_t node_id, const struct disk *but)
{
    for (uint32_t i = 0; i < world->disks_count; i++) {
        const struct disk *disk = &world->disks[i];
        if (disk->node_id == node_id && disk->is_there && disk != but) {
            return true;
        }
    }
    return false;
}

/* Without this disk, a majority of the voters still have theirs. The leader knows who they are: no other one
 * can have come after it, because it is the newest that a majority runs with. */
static bool may_lose(struct world *world, const struct disk *lost)
{
    struct cluster_node *leader = cluster_find_leader(world->cluster);
    if (leader == NULL || !cluster_status(leader).membership_committed) {
        return false;
    }
    const struct raft_membership membership = cluster_membership(leader);
    uint32_t kept = 0, running = 0;
    for (uint32_t i = 0; i < membership.voters_count; i++) {
        const struct cluster_node *node = cluster_node(world->cluster, membership.voters[i]);
        bool runs = node->running && replica_raft(node->replica) != NULL;
        kept += has_disk(world, node->id, lost) ? 1 : 0;
        running += runs ? 1 : 0;
        if (runs && cluster_status(node).term > cluster_status(leader).term) {
            return false;
        }
    }
    uint32_t majority = membership.voters_count / 2 + 1;
    return membership.outgoing_count == 0 && kept >= majority && running >= majority;
}

/* One that was in this pod before, and that no ghost is using. */
static struct disk *find_old_disk(struct world *world, const struct pod *pod)
{
    struct disk *disk = &world->disks[cluster_random_below(world->cluster, world->disks_count)];
    bool is_used = disk->is_there || (world->ghost != NULL && world->ghost->running &&
                                      strcmp(world->ghost->directory, disk->directory) == 0);
    return is_used || disk->place != pod->place ? make_disk(world) : disk;
}

/* ---- the run ------------------------------------------------------------------------------------- */

static void end_ghost(struct world *world)
{
    if (world->ghost != NULL && world->ghost->running) {
        cluster_crash(world->ghost);
    }
    world->ghost = NULL;
}

/* The pod's machine is cut off, and another one takes over its address, with an empty disk. */
static void leave_ghost(struct world *world, struct pod *pod)
{
    if (pod->node == NULL || !pod->node->running || replica_raft(pod->node->replica) == NULL ||
        !may_lose(world, pod->disk)) {
        return;
    }
    end_ghost(world);
    world->ghost = pod->node;
    cluster_isolate(world->cluster, pod->node->id);
    pod->node = NULL;
    put_in(pod, make_disk(world));
}

static void wake_all(struct cluster *cluster)
{
    cluster_heal(cluster);
    for (uint64_t id = 1; id <= cluster->nodes_count; id++) {
        if (cluster_node(cluster, id)->running && cluster_node(cluster, id)->paused) {
            cluster_resume(cluster_node(cluster, id));
        }
    }
}

static void do_something(struct world *world)
{
    struct cluster *cluster = world->cluster;
    struct pod *pod = &world->pods[cluster_random_below(cluster, world->pods_count)];
    uint64_t away_ms = cluster_random_below(cluster, happens(world, 3) ? 12000 : 800);
    switch (cluster_random_below(cluster, 11)) {
    case 0:
    case 1:
        stop(pod, away_ms);
        break;
    case 2:
    case 3:
        if (may_lose(world, pod->disk)) {
            stop(pod, away_ms);
            put_in(pod, make_disk(world));
        }
        break;
    case 4:
        if (may_lose(world, pod->disk)) {
            stop(pod, away_ms);
            put_in(pod, find_old_disk(world, pod));
        }
        break;
    case 5:
        if (pod->node != NULL && pod->node->running) {
            cluster_isolate(cluster, pod->node->id);
        }
        break;
    case 6:
        if (pod->node != NULL && pod->node->running && !pod->node->paused) {
            cluster_pause(pod->node);
        }
        break;
    case 7:
        leave_ghost(world, pod);
        break;
    case 8:
        if (cluster_find_leader(cluster) != NULL) {
            (void)replica_transfer_leadership(cluster_find_leader(cluster)->replica, RAFT_NODE_NONE);
        }
        break;
    default:
        wake_all(cluster);
    }
}

static void run(struct world *world, uint64_t ms)
{
    for (uint64_t end_ms = world->cluster->now_ms + ms; world->cluster->now_ms < end_ms;) {
        for (uint32_t i = 0; i < world->pods_count; i++) {
            follow(&world->pods[i]);
        }
        write_more(world);
        cluster_run(world->cluster, STEP_MS);
    }
}

/* All pods have a vote. */
static bool is_whole(struct world *world)
{
    struct cluster_node *leader = cluster_find_leader(world->cluster);
    for (uint32_t i = 0; leader != NULL && i < world->pods_count; i++) {
        const struct cluster_node *node = world->pods[i].node;
        const struct raft_membership membership = cluster_membership(leader);
        if (node == NULL || !node->running || node->id > IDS_MAX ||
            raft_membership_find(&membership, node->id) != RAFT_MEMBER_VOTER ||
            replica_raft(node->replica) == NULL) {
            return false;
        }
    }
    return leader != NULL;
}

static void end_well(struct world *world)
{
    end_ghost(world);
    wake_all(world->cluster);
    world->cluster->drop_per_mille = 0;
    for (uint32_t i = 0; i < world->pods_count; i++) {
        world->pods[i].start_ms = 0;
    }
    for (int i = 0; i < 120 && !is_whole(world); i++) {
        run(world, 500);
    }
    if (!is_whole(world)) {
        fail_msg("seed %d: not all pods got a vote; members: %s", (int)world->seed,
                 cluster_find_leader(world->cluster) == NULL
                     ? "no leader"
                     : cluster_members_text(cluster_find_leader(world->cluster)));
    }
    cluster_assert_equal(world->cluster);
}

static void live(uint64_t seed, uint32_t pods_count)
{
    struct world *world = calloc(1, sizeof *world);
    assert_non_null(world);
    struct cluster *cluster = cluster_create(CLUSTER_NODES_MAX, seed);
    world->cluster = cluster;
    world->seed = seed;
    world->pods_count = pods_count;
    cluster->delay_ms_max = 1 + (uint32_t)cluster_random_below(cluster, 10);
    cluster->disk_ms_max = (uint32_t)cluster_random_below(cluster, 30);
    cluster->drop_per_mille = happens(world, 3) ? 10 : 0;
    if (happens(world, 2)) { /* those that were away get snapshots */
        cluster->defaults.log_tail_bytes = 1000;
        cluster->defaults.checkpoint_log_bytes = 2000;
    }
    for (uint32_t i = 0; i < pods_count; i++) {
        struct pod *pod = &world->pods[i];
        pod->world = world;
        pod->place = i + 1;
        pod->start_ms = cluster_random_below(cluster, happens(world, 2) ? 5000 : 50);
        read_settings(pod);
        put_in(pod, make_disk(world));
    }
    for (int i = 0; i < 40 && cluster_node(cluster, IDS_MAX - 6)->starts_count == 0; i++) {
        run(world, cluster_random_below(cluster, happens(world, 3) ? 10000 : 1000));
        do_something(world);
    }
    end_well(world);
    uint32_t writes = check_writes(world);
    if (getenv("LOST_DISKS_SEEDS") != NULL) {
        (void)printf("seed %d: %u pods, %u disks, %u writes, members %s\n", (int)seed, pods_count,
                     world->disks_count, writes, cluster_members_text(cluster_find_leader(cluster)));
    }
    for (uint32_t i = 0; i < pods_count; i++) {
        config_deinit(&world->pods[i].config);
    }
    for (uint32_t i = 0; i < world->disks_count; i++) {
        free(world->disks[i].directory);
    }
    cluster_destroy(cluster);
    free(world);
}

/* LOST_DISKS_SEEDS=100:200 runs these. */
TEST(acknowledged_writes_survive_and_all_pods_get_a_vote)
{
    unsigned first = 1, last = 6;
    const char *seeds = getenv("LOST_DISKS_SEEDS");
    assert_true(seeds == NULL || sscanf(seeds, "%u:%u", &first, &last) == 2);
    for (unsigned seed = first; seed <= last; seed++) {
        live(seed, FIRST_PODS + seed % 3);
    }
}
