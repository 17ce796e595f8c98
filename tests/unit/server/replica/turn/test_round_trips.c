/* test_round_trips.c: what commands cost when the nodes are far apart.
 *
 * Links and syncs take a fixed time here, and nothing else takes any. So the counts are exact. The unit is
 * one round trip with one sync inside, which is what a lone write takes. A count may be 0.3 above its mark.
 */
#include "replica_cluster.h"
#include "replica_cluster_members.h"
#include "unit_test.h"

#include <stdio.h>
#include <string.h>

enum {
    DELAY_MS = 10,
    DISK_STEP_MS = 1,
    UNIT_MS = 2 * DELAY_MS + 2 * DISK_STEP_MS,
    OTHERS = 20,
    TRIES = 60,
    STEPS_MAX = 14
};

#define SET       "SET a 1"
#define GET       "GET nothing"
#define PUSH      "LPUSH q job"
#define POP       "BLPOP q 0"
#define EVAL      "EVAL \"return redis.call('INCR', KEYS[1])\" 1 n"
#define READER    "EVAL \"return redis.call('EXISTS', KEYS[1])\" 1 n"
#define PUBLISHER "MULTI\n" SET "\nPUBLISH c m\nEXEC"

/* Requests that are sent together, and how many lines their replies have. */
struct step {
    const char *requests;
    int lines;
};

struct row {
    const char *name;
    double units_max;
    struct step steps[STEPS_MAX]; /* each waits for the one before */
    int repeats;                  /* of the requests within a step */
    bool at_follower, has_lease;
    const char *others; /* what other clients send at random moments; NULL: nothing */
};

struct world {
    struct cluster *cluster;
    struct cluster_client *client, *others[OTHERS];
    const char *others_send;
};

static struct world begin(bool at_follower, const char *others_send)
{
    struct world world = {.cluster = cluster_create(3, 1), .others_send = others_send};
    struct cluster *cluster = world.cluster;
    cluster->has_long_links = true;
    cluster->delay_ms_min = cluster->delay_ms_max = DELAY_MS;
    cluster->disk_ms_min = cluster->disk_ms_max = DISK_STEP_MS;
    cluster->defaults.gather_idle_turns = 2;
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster);
    cluster_tell_leader(cluster, SET, "+OK");
    cluster_run(cluster, 500);
    world.client =
        cluster_connect(at_follower ? cluster_follower(cluster, 0) : leader, CLUSTER_PLAIN_LISTENER);
    for (int i = 0; i < OTHERS; i++) {
        world.others[i] = cluster_connect(leader, CLUSTER_PLAIN_LISTENER);
        byte_buffer_append(&world.others[i]->received, "", 1); /* it is free to send */
    }
    return world;
}

static void run_one_ms(struct world *world)
{
    for (int i = 0; i < OTHERS && world->others_send != NULL; i++) {
        struct cluster_client *other = world->others[i];
        if (byte_buffer_size(&other->received) > 0 && cluster_random_below(world->cluster, UNIT_MS) == 0) {
            cluster_forget_received(other);
            cluster_send(other, world->others_send);
        }
    }
    cluster_run(world->cluster, 1);
}

/* None may be an error. */
static int count_lines(struct cluster_client *client)
{
    int count = 0;
    for (const char *line = cluster_received(client); *line != '\0'; line = strchr(line, '\n') + 1) {
        assert_int_not_equal(line[0], '-');
        count++;
    }
    return count;
}

static void run_step(struct world *world, struct step step, int repeats)
{
    for (int i = 0; i < repeats; i++) {
        cluster_send(world->client, step.requests);
    }
    cluster_settle(world->cluster);
    for (int ms = 0; count_lines(world->client) < step.lines * repeats; ms++) {
        assert_true(ms < 300 * UNIT_MS);
        run_one_ms(world);
    }
    assert_int_equal(count_lines(world->client), step.lines * repeats);
    cluster_forget_received(world->client);
}

static void judge(const char *name, double units, double units_max)
{
    print_message("%5.2f units, mark %g: %s\n", units, units_max, name);
    assert_true(units <= units_max + 0.3);
}

static void test_row(void **state)
{
    const struct row *row = *state;
    struct world world = begin(row->at_follower, row->others);
    replica_options(cluster_find_leader(world.cluster)->replica)->leader_reads_lease = row->has_lease;
    const int tries = row->others == NULL ? 3 : TRIES;
    uint64_t took_ms = 0;
    for (int i = 0; i <= tries;
         i++) { /* the first one only teaches the node its scripts, and brings a lease */
        for (uint64_t ms = 3 * UNIT_MS + cluster_random_below(world.cluster, UNIT_MS); ms > 0; ms--) {
            run_one_ms(&world);
        }
        const uint64_t begun_ms = world.cluster->now_ms;
        for (const struct step *step = row->steps; step < row->steps + STEPS_MAX && step->lines > 0; step++) {
            run_step(&world, *step, row->repeats == 0 ? 1 : row->repeats);
        }
        took_ms += i == 0 ? 0 : world.cluster->now_ms - begun_ms;
    }
    cluster_destroy(world.cluster);
    judge(row->name, (double)took_ms / tries / (double)UNIT_MS, row->units_max);
}

TEST(test_the_first_script_of_a_connection)
{
    struct world world = begin(false, NULL);
    const uint64_t begun_ms = world.cluster->now_ms;
    run_step(&world, (struct step){EVAL, 1}, 1);
    judge("a first script", (double)(world.cluster->now_ms - begun_ms) / (double)UNIT_MS, 1);
    cluster_destroy(world.cluster);
}

static void judge_publisher(struct cluster *cluster, const char *name)
{
    struct world world = {cluster,
                          .client = cluster_connect(cluster_await_leader(cluster), CLUSTER_PLAIN_LISTENER)};
    const uint64_t begun_ms = cluster->now_ms;

    run_step(&world, (struct step){PUBLISHER, 6}, 1);
    judge(name, (double)(cluster->now_ms - begun_ms) / (double)UNIT_MS, 1);
    cluster_destroy(cluster);
}

static void move_apart(struct cluster *cluster)
{
    cluster->has_long_links = true;
    cluster->delay_ms_min = cluster->delay_ms_max = DELAY_MS;
    cluster->disk_ms_min = cluster->disk_ms_max = DISK_STEP_MS;
}

TEST(test_a_cluster_that_began_as_one_node_knows_its_long_links)
{
    struct cluster *cluster = cluster_create_partly(3, 1, 1);

    move_apart(cluster);
    cluster_tell_leader(cluster, SET, "+OK");
    cluster_tell_leader(cluster, GET, "$-1");
    cluster_start_joining(cluster, 2, 1);
    cluster_await_members(cluster, "1,2", NULL);
    cluster_run(cluster, 500);
    judge_publisher(cluster, "after a node has joined");
}

TEST(test_links_that_become_long_are_noticed_within_a_second)
{
    struct cluster *cluster = cluster_create(3, 1);

    cluster->delay_ms_min = cluster->delay_ms_max = 0;
    cluster_start_all(cluster);
    cluster_tell_leader(cluster, SET, "+OK");
    cluster_run(cluster, 500);
    move_apart(cluster);
    cluster_run(cluster, 1000);
    judge_publisher(cluster, "after the links have changed");
}

/* A fifth are scripts, and five come in a unit. */
TEST(test_one_connection_with_commands_at_random_moments)
{
    enum { COUNT = 1000 };
    static const char *const commands[] = {GET, GET, SET, SET, EVAL};
    struct world world = begin(false, NULL);
    uint64_t waited_ms = 0;
    for (int sent = 0, answered = 0; answered < COUNT;) {
        if (sent < COUNT && cluster_random_below(world.cluster, UNIT_MS) < 5) {
            cluster_send(world.client, commands[cluster_random_below(world.cluster, 5)]);
            sent++;
        }
        waited_ms += (uint64_t)(sent - answered);
        assert_true(waited_ms < (uint64_t)COUNT * 100 * UNIT_MS);
        run_one_ms(&world);
        answered += count_lines(world.client);
        cluster_forget_received(world.client);
    }
    cluster_destroy(world.cluster);
    judge("one connection", (double)waited_ms / (double)COUNT / (double)UNIT_MS, 2);
}

/* A rate limit, a login, ten cached parts, and the new time of the session. */
#define TWO_READS                                                                                            \
    {GET, 1},                                                                                                \
    {                                                                                                        \
        GET, 1                                                                                               \
    }
#define PAGE .steps = {{EVAL, 1}, TWO_READS, TWO_READS, TWO_READS, TWO_READS, TWO_READS, TWO_READS, {SET, 1}}

static struct row ROWS[] = {
    {"SET", 1, .steps = {{SET, 1}}},
    {"SET among others", 1, {{SET, 1}}, .others = SET},
    {"GET among reads", 1, {{GET, 1}}, .others = GET},
    {"GET at a follower", 1, {{GET, 1}}, .at_follower = true},
    {"GET and SET", 1, .steps = {{GET "\n" SET, 2}}},
    {"Sidekiq's push", 1, .steps = {{"SADD queues q\nLPUSH q job", 2}}},
    {"a script that reads", 1, .steps = {{READER, 1}}},
    {"a script that reads, among scripts", 2, {{READER, 1}}, .others = EVAL},
    {"WATCH, GET, EXEC", 3, .steps = {{"WATCH a", 1}, {GET, 1}, {"MULTI\n" SET "\nEXEC", 4}}},
    {"a transaction that publishes", 1, .steps = {{PUBLISHER, 6}}},
    {"a transaction that publishes, among others", 1.5, {{PUBLISHER, 6}}, .others = PUBLISHER},
    {"a page", 14, PAGE},
    {"GET with a lease", 0, {{GET, 1}}, .has_lease = true},
    {"WATCH, GET, EXEC with a lease",
     1,
     {{"WATCH a", 1}, {GET, 1}, {"MULTI\n" SET "\nEXEC", 4}},
     .has_lease = true},
    {"a page with a lease", 2, PAGE, .has_lease = true},
    {"SET and EVAL", 2, {{SET "\n" EVAL, 2}}, .repeats = 50},
    {"SET and EVAL, among others", 2, {{SET "\n" EVAL, 2}}, 50, .others = SET},
    {"EVAL and GET", 2, {{EVAL "\n" GET, 2}}, .repeats = 50},
    {"a script that reads, and GET", 1, {{READER "\n" GET, 2}}, .repeats = 50},
    {"a script that reads, and SET", 2, {{READER "\n" SET, 2}}, .repeats = 50},
    {"EVAL and a transaction", 2, {{EVAL "\nMULTI\n" SET "\nEXEC", 5}}, .repeats = 25},
    {"SET and PING", 2, {{SET "\nPING", 2}}, .repeats = 50},
    {"SET and TIME", 2, {{SET "\nTIME", 6}}, .repeats = 50},
    {"SET and SELECT", 2, {{SET "\nSELECT 1", 2}}, .repeats = 50},
    {"GET, PING and EVAL", 2, {{GET "\nPING\n" EVAL, 3}}, .repeats = 33},
    {"SET and EVAL at a follower", 3, {{SET "\n" EVAL, 2}}, 50, .at_follower = true},
    {"EVAL and GET at a follower", 3, {{EVAL "\n" GET, 2}}, 50, .at_follower = true},
    {"LPUSH and BLPOP", 1, {{PUSH "\n" POP, 6}}, .repeats = 1},
    {"LPUSH and BLPOP, among others", 1, {{PUSH "\n" POP, 6}}, 1, .others = SET},
    {"a push, and then GET and BLPOP", 2, {{PUSH, 1}, {GET "\n" POP, 6}}, .repeats = 1},
    {"LPUSH and BLPOP, three times", 3, {{PUSH "\n" POP, 6}}, .repeats = 3},
    {"LPUSH and BLPOP at a follower", 2, {{PUSH "\n" POP, 6}}, 1, .at_follower = true},
    {"SET and PING at a follower", 3, {{SET "\nPING", 2}}, 50, .at_follower = true},
};

BEFORE_TESTS()
{
    for (size_t i = 0; i < sizeof ROWS / sizeof *ROWS; i++) {
        unit_test_add((struct CMUnitTest){ROWS[i].name, test_row, .initial_state = &ROWS[i]});
    }
}
