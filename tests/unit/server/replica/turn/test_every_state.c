/* test_every_state.c: walks the table of commands in every state of a node. The node must live, and give each
 * request exactly one reply. CLUSTER_TRACE=1 shows the requests. */
#include "example_requests.h"
#include "replica_cluster_members.h"

#include "checkpoint.h"
#include "client.h"
#include "membership.h"
#include "plain_clients.h"
#include "replica_state.h"
#include "reply_scanner.h"
#include "standby.h"
#include "subscribers.h"
#include "unit_test.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { TRACKS = 1, IN_MULTI = 2, SUBSCRIBES = 4, MONITORS = 8, MODES = 16 };
enum { STANDALONE = CLUSTER_LISTENERS, ROLE, REPLICA, SENTINEL };

/* The standalone port has a connection in each mode. These have one in the first so many modes. */
static const uint32_t OTHER_PORTS[] = {0, ROLE, REPLICA, SENTINEL, CLUSTER_ADMIN_LISTENER};
enum { OTHER_MODES = 3, USERS = MODES + OTHER_MODES * sizeof OTHER_PORTS / sizeof *OTHER_PORTS };

enum { PATIENCE_MS = 100, WAIT_MS_MAX = 20000 }; /* of the node; of the test */

struct user {
    struct cluster_client *client;
    uint32_t listener, mode;
    int owed_count; /* replies */
    bool quits, came_to_leader, may_block;
};

struct scene {
    struct cluster *cluster;
    struct cluster_node *node;
    bool lags; /* the test keeps the node from catching up */
    struct user users[USERS];
};

struct state {
    const char *name;
    void (*enter)(struct scene *scene);
    bool (*holds)(const struct cluster_node *node);
};

static void set_patience(struct scene *scene, uint64_t ms)
{
    struct replica_options *options = replica_options(scene->node->replica);
    options->parking_ms = options->command_timeout_ms = ms;
}

static void end_state(struct scene *scene)
{
    struct cluster *cluster = scene->cluster;
    set_patience(scene, WAIT_MS_MAX / 2);
    cluster_settle(cluster);
    for (uint64_t id = 1; id <= cluster->initial_count; id++) {
        assert_true(cluster_node(cluster, id)->running || cluster_start_node(cluster_node(cluster, id)));
    }
    cluster_heal(cluster);
    cluster->hold_streams = false;
    cluster_hold_disk(scene->node, DISK_QUEUE_MAP, false);
    scene->lags = false;
    if (scene->node->replica->membership->left) {
        scene->node->replica->input_ends_ms = cluster->now_ms;
    }
}

/* ---- clients ---- */

static void say(struct user *user, const char *line)
{
    cluster_send(user->client, line);
    user->owed_count++;
}

/* Messages, invalidations and the lines of MONITOR are no replies. */
static void take_replies(struct user *user)
{
    static const char SUBSCRIBED[] = ">3\r\n$9\r\nsubscribe";
    struct byte_buffer *received = &user->client->received;
    size_t size;
    while (byte_buffer_size(received) > 0 &&
           reply_scanner_feed(&(struct reply_scanner){0}, argument_of_buffer(received), &size) ==
               REPLY_SCAN_WHOLE) {
        const char *reply = (const char *)byte_buffer_front(received);
        user->owed_count -=
            reply[0] == '>' ? size > strlen(SUBSCRIBED) && memcmp(reply, SUBSCRIBED, strlen(SUBSCRIBED)) == 0
                            : reply[0] != '+' || !isdigit(reply[1]) || memchr(reply, '[', size) == NULL;
        byte_buffer_consume(received, size);
    }
}

static bool is_served(struct user *user)
{
    take_replies(user);
    if (!user->client->ended_by_node) {
        return !user->quits && user->owed_count == 0 && byte_buffer_size(&user->client->received) == 0;
    }
    if (user->listener == ROLE &&
        user->came_to_leader != (cluster_status(user->client->node).role == RAFT_LEADER)) {
        return true; /* a role port closes when the role changes */
    }
    if (user->may_block && user->client->node->running &&
        !plain_clients_are_taken(user->client->node->replica)) {
        return true; /* a node that is long without a leader sends blocked clients away: plain_clients.c */
    }
    if (user->listener == SENTINEL && user->mode == IN_MULTI && user->owed_count == 1 &&
        user->client->node->running && !sentinel_clients_are_taken(user->client->node->replica)) {
        return true; /* it was sent away while AUTH waited, and the EXEC behind that was not read yet */
    }
    /* A node closes connections when it stops, and when they may have missed invalidations or messages. */
    return user->quits || user->owed_count == 0 || (user->mode & (TRACKS | SUBSCRIBES)) != 0 ||
           cluster_has_event(user->client->node, "stopping");
}

/* SAVE and a backup wait for the disk, and a subscriber for earlier messages, as long as that takes. */
static bool awaits_node(const struct replica_client *client)
{
    return client != NULL && (client->subscribers->awaited_index != 0 || client->backup_index != 0 ||
                              (client->wait != NULL && client->wait->kind == WAITS_FOR_DISKS));
}

static void await_replies(struct scene *scene, const char *what)
{
    const uint64_t end_ms = scene->cluster->now_ms + WAIT_MS_MAX;
    if (getenv("CLUSTER_TRACE") != NULL) {
        (void)fprintf(stderr, "%8llu %s\n", (unsigned long long)scene->cluster->now_ms, what);
    }
    cluster_run(scene->cluster, 0);
    for (struct user *user = scene->users; user < scene->users + USERS; user++) {
        for (uint64_t step_ms = 1; !is_served(user); step_ms *= 2) {
            if (scene->cluster->now_ms > end_ms) {
                fail_msg("%s: listener %u owes %d replies in mode %u", what, user->listener, user->owed_count,
                         user->mode);
            }
            if (scene->lags && step_ms > 4 * PATIENCE_MS && awaits_node(user->client->client)) {
                end_state(scene);
            }
            cluster_run(scene->cluster, step_ms);
        }
    }
    if (scene->node->stopped && !cluster_has_event(scene->node, "stopping")) {
        fail_msg("%s: the node has ended: %s", what, scene->node->stop_reason);
    }
}

/* Those that have no connection. */
static void connect_users(struct scene *scene)
{
    for (uint32_t i = 0; i < USERS; i++) {
        struct user *user = &scene->users[i];
        if (user->client != NULL && !user->client->ended_by_node) {
            continue;
        }
        *user = (struct user){.listener = i < MODES ? STANDALONE : OTHER_PORTS[(i - MODES) / OTHER_MODES],
                              .mode = i < MODES ? i : (i - MODES) % OTHER_MODES};
        user->client = cluster_connect(scene->node, user->listener);
        user->came_to_leader = cluster_status(scene->node).role == RAFT_LEADER;
        replica_client_info(user->client->client)->expects_role = user->listener == ROLE;
        if (replica_wants_login(scene->node->replica) && user->mode != 0) {
            say(user, "AUTH 1");
        }
        say(user, (user->mode & (TRACKS | SUBSCRIBES)) != 0 ? "HELLO 3" : "HELLO 2");
        if ((user->mode & TRACKS) != 0) {
            say(user, "CLIENT TRACKING ON");
        }
        if ((user->mode & SUBSCRIBES) != 0) {
            say(user, "SUBSCRIBE 1");
        }
        if ((user->mode & MONITORS) != 0) {
            say(user, "MONITOR");
        }
    }
}

static void send_request(struct scene *scene, const struct example_request *request)
{
    connect_users(scene);
    for (struct user *user = scene->users; user < scene->users + USERS; user++) {
        if ((user->mode & IN_MULTI) != 0) {
            say(user, "MULTI");
        }
        say(user, request->line);
        const struct command *command =
            command_find((const uint8_t *)request->line, strcspn(request->line, " "));
        user->may_block =
            command != NULL && (command->flags & COMMAND_BLOCKS) != 0 && (user->mode & IN_MULTI) == 0;
        if ((user->mode & IN_MULTI) != 0) {
            say(user, "EXEC");
        }
        if (request->changes_connection) {
            say(user, "PING");
            say(user, "QUIT");
            user->quits = true;
        }
    }
}

/* ---- the states. Where the node was well before, its clients have come by then ---- */

static void start_forming(struct scene *scene)
{
    scene->node = cluster_node(scene->cluster, 1);
    assert_true(cluster_start_node(scene->node));
}

static void form(struct scene *scene)
{
    for (uint64_t id = 1; id <= scene->cluster->initial_count; id++) {
        assert_true(cluster_start_node(cluster_node(scene->cluster, id)));
    }
    cluster_write_some(scene->cluster, "key", 1);
}

static void start_joining(struct scene *scene)
{
    form(scene);
    scene->node = cluster_node(scene->cluster, 4);
    cluster_isolate(scene->cluster, 4);
    cluster_start_joining(scene->cluster, 4, 1);
}

static void start_joining_with_password(struct scene *scene)
{
    static const char HASH_OF_1[] = "6b86b273ff34fce19d6b804eff5a3f5747ada4eaa22f1d49c01e52ddb7875b4b";
    start_joining(scene);
    memcpy(replica_options(scene->node->replica)->default_password, HASH_OF_1, sizeof HASH_OF_1);
}

static void serve_users(struct scene *scene, struct cluster_node *node)
{
    scene->node = node;
    connect_users(scene);
    await_replies(scene, "connecting");
}

static void lead(struct scene *scene)
{
    form(scene);
    serve_users(scene, cluster_await_leader(scene->cluster));
}

static void follow(struct scene *scene)
{
    form(scene);
    serve_users(scene, cluster_follower(scene->cluster, 0));
}

/* Its write buffer fills before the end of the log, and the checkpoint takes its time. */
static void start_replaying(struct scene *scene)
{
    follow(scene);
    cluster_write_values(scene->cluster, "key", 400);
    cluster_crash(scene->node);
    scene->cluster->map_buffer_bytes_max = 64 << 10;
    assert_true(cluster_start_node(scene->node));
    cluster_hold_disk(scene->node, DISK_QUEUE_MAP, true);
    scene->lags = true;
}

static void start_loading(struct scene *scene)
{
    struct cluster *cluster = scene->cluster;
    cluster->defaults.log_tail_bytes = 20000;
    cluster->defaults.checkpoint_log_bytes = 10000;
    follow(scene);
    cluster_isolate(cluster, scene->node->id);
    for (int i = 0; i < 5; i++) {
        cluster_write_values(cluster, "key", 20);
        cluster_run(cluster, 1000);
    }
    cluster->hold_streams = scene->lags = true;
    cluster_heal(cluster);
}

static void lose_leader(struct scene *scene)
{
    follow(scene);
    cluster_isolate(scene->cluster, scene->node->id);
}

static void stand_by(struct scene *scene)
{
    form(scene);
    cluster_tell_leader(scene->cluster, "RAFT ADD 4 node4:17000 STANDBY", "+OK");
    cluster_start_joining(scene->cluster, 4, 1);
    cluster_await_members(scene->cluster, "1,2,3+4", NULL);
    serve_users(scene, cluster_node(scene->cluster, 4));
}

static void stand_alone(struct scene *scene)
{
    scene->cluster->defaults.standby_reads_stale = true;
    stand_by(scene);
    cluster_isolate(scene->cluster, 4);
}

/* It stays for longer than usual, so that there is time for many requests. */
static void get_removed(struct scene *scene)
{
    follow(scene);
    cluster_remove(scene->cluster, scene->node);
    cluster_run(scene->cluster, 20);
    assert_true(scene->node->replica->membership->left);
    scene->node->replica->input_ends_ms += 3000;
}

static void stop_following(struct scene *scene)
{
    follow(scene);
    replica_begin_shutdown(scene->node->replica);
}

static void stop_leading(struct scene *scene)
{
    scene->cluster->defaults.election_timeout_ms = WAIT_MS_MAX / 2;
    scene->cluster->defaults.command_timeout_ms = WAIT_MS_MAX / 2;
    lead(scene);
    cluster_isolate(scene->cluster, scene->node->id);
    replica_begin_shutdown(scene->node->replica);
}

static bool has_no_cluster(const struct cluster_node *node)
{
    return replica_raft(node->replica) == NULL;
}

static bool leads(const struct cluster_node *node)
{
    return replica_is_leader(node->replica);
}

static bool follows(const struct cluster_node *node)
{
    return replica_has_fresh_leader(node->replica);
}

static bool replays(const struct cluster_node *node)
{
    return cluster_meta(node)->applied_index < node->replica->checkpointing->replay_end;
}

static bool loads(const struct cluster_node *node)
{
    return node->cluster->streams != NULL && node->cluster->streams->loader != NULL;
}

static bool has_no_leader(const struct cluster_node *node)
{
    return cluster_status(node).leader == RAFT_NODE_NONE;
}

static bool is_standby(const struct cluster_node *node)
{
    return standby_is_here(node->replica);
}

/* And it still reads requests. */
static bool stops(const struct cluster_node *node)
{
    return node->replica->shutting_down && node->cluster->now_ms + 10 < node->replica->input_ends_ms;
}

static struct state STATES[] = {
    {"forming", start_forming, has_no_cluster},
    {"joining", start_joining, has_no_cluster},
    {"joining_with_a_password", start_joining_with_password, has_no_cluster},
    {"leading", lead, leads},
    {"following", follow, follows},
    {"replaying", start_replaying, replays},
    {"loading_a_snapshot", start_loading, loads},
    {"without_a_leader", lose_leader, has_no_leader},
    {"as_a_standby", stand_by, is_standby},
    {"as_a_standby_without_a_leader", stand_alone, has_no_leader},
    {"removed", get_removed, stops},
    {"stopping_as_a_follower", stop_following, stops},
    {"stopping_as_the_leader", stop_leading, leads},
};

/* ---- the walk ---- */

/* Some states end by themselves. Then another cluster takes the place of this one. */
static void keep_state(struct scene *scene, const struct state *state)
{
    if (scene->cluster != NULL && scene->node->running && state->holds(scene->node)) {
        return;
    }
    if (scene->cluster != NULL) {
        cluster_destroy(scene->cluster);
    }
    struct cluster *cluster = cluster_create(4, 1);
    *scene = (struct scene){.cluster = cluster};
    cluster->initial_count = 3;
    cluster->delay_ms_min = cluster->delay_ms_max = 0;
    cluster->defaults.sentinel_master_name = "1";
    cluster->defaults.data_directory = "data";
    cluster->defaults.queues = "jobs";
    cluster->defaults.plain = (struct bus_plain_listeners){4,
                                                           {{"node", .port = 6379},
                                                            {"node", 6380, .tells_role = true},
                                                            {"node", 6381, .is_replica = true},
                                                            {"node", 26379, .is_sentinel = true}}};
    state->enter(scene);
    cluster_settle(cluster);
    for (int ms = 0; !state->holds(scene->node); ms++) {
        assert_true(ms < WAIT_MS_MAX);
        cluster_run(cluster, 1);
    }
    set_patience(scene, PATIENCE_MS);
}

static void every_command(void **context)
{
    const struct state *state = *context;
    struct scene scene = {0};
    size_t count;
    struct example_request *requests = example_requests_create(&count);
    for (int changes = 0; changes < 2; changes++) { /* so the first connections last as long as they can */
        for (size_t i = 0; i < count; i++) {
            if (requests[i].changes_connection == changes) {
                keep_state(&scene, state);
                send_request(&scene, &requests[i]);
                await_replies(&scene, requests[i].line);
            }
        }
    }
    keep_state(&scene, state);
    send_request(&scene, &(struct example_request){.line = "INCR last"});
    end_state(&scene);
    await_replies(&scene, "the end of the state");
    cluster_run(scene.cluster, scene.node->running && scene.node->replica->shutting_down ? WAIT_MS_MAX : 0);
    cluster_assert_equal(scene.cluster);
    cluster_destroy(scene.cluster);
    free(requests);
}

BEFORE_TESTS()
{
    for (size_t i = 0; i < sizeof STATES / sizeof *STATES; i++) {
        unit_test_add((struct CMUnitTest){STATES[i].name, every_command, .initial_state = &STATES[i]});
    }
}
