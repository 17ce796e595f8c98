/* test_round_trips.c: what commands cost when the nodes are far apart.
 *
 * Links and syncs take a fixed time here, and nothing else takes any. So the counts are exact. The unit is
 * one round trip with one sync inside, which is what a lone write takes. A count may be 0.3 above its mark.
 */
#include "replica_cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

enum { DELAY_MS = 10, DISK_STEP_MS = 1, UNIT_MS = 2 * DELAY_MS + 2 * DISK_STEP_MS, OTHERS = 20, TRIES = 60 };

#define SET    "SET a 1"
#define GET    "GET nothing"
#define EVAL   "EVAL \"return redis.call('INCR', KEYS[1])\" 1 n"
#define READER "EVAL \"return redis.call('EXISTS', KEYS[1])\" 1 n"

/* Requests that are sent together, and how many lines their replies have. */
struct step {
    const char *requests;
    int lines;
};

struct row {
    const char *name;
    double units_max;
    struct step steps[3]; /* each waits for the one before */
    int repeats;          /* of the requests within a step */
    bool at_follower;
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
    const int tries = row->others == NULL ? 3 : TRIES;
    uint64_t took_ms = 0;
    for (int i = 0; i <= tries; i++) { /* the first one only teaches the node its scripts */
        for (uint64_t ms = 3 * UNIT_MS + cluster_random_below(world.cluster, UNIT_MS); ms > 0; ms--) {
            run_one_ms(&world);
        }
        const uint64_t begun_ms = world.cluster->now_ms;
        for (const struct step *step = row->steps; step < row->steps + 3 && step->lines > 0; step++) {
            run_step(&world, *step, row->repeats == 0 ? 1 : row->repeats);
        }
        took_ms += i == 0 ? 0 : world.cluster->now_ms - begun_ms;
    }
    cluster_destroy(world.cluster);
    judge(row->name, (double)took_ms / tries / UNIT_MS, row->units_max);
}

static struct row ROWS[] = {
    {"SET", 1, .steps = {{SET, 1}}},
    {"SET among others", 1, {{SET, 1}}, .others = SET},
    {"GET among reads", 1, {{GET, 1}}, .others = GET},
    {"GET at a follower", 1, {{GET, 1}}, .at_follower = true},
};

int main(void)
{
    enum { COUNT = sizeof ROWS / sizeof ROWS[0] };
    struct CMUnitTest tests[COUNT];
    for (int i = 0; i < COUNT; i++) {
        tests[i] =
            (struct CMUnitTest){.name = ROWS[i].name, .test_func = test_row, .initial_state = &ROWS[i]};
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
