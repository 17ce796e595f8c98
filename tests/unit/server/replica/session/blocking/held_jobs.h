/* held_jobs.h: for tests of the queue `q`. Each runs with `pops-in-doubt lose`, and with use_put_back(). */
#ifndef HELD_JOBS_H
#define HELD_JOBS_H

#include "blocked_clients.h"

#include "replica_state.h"
#include "waiters.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define LINES(...)                                                                                           \
    (const char *const[])                                                                                    \
    {                                                                                                        \
        __VA_ARGS__, NULL                                                                                    \
    }

enum { COMMAND_TIMEOUT_MS = 3000, SILENCE_MS = 3 * COMMAND_TIMEOUT_MS };

static inline int use_put_back(void **state)
{
    static bool puts_back = true;
    *state = &puts_back;
    return 0;
}

/* Its log is cut soon. */
static inline struct cluster *create(void **state, uint64_t seed)
{
    struct cluster *cluster = cluster_create(3, seed);
    cluster->defaults.puts_doubts_back = *state != NULL;
    cluster->defaults.command_timeout_ms = COMMAND_TIMEOUT_MS;
    cluster->defaults.log_tail_bytes = 20 * 1000;
    cluster->defaults.checkpoint_log_bytes = 10 * 1000;
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    cluster_tell_leader(cluster, "SET started 1", "+OK");
    cluster_run(cluster, 1000);
    return cluster;
}

/* After a long time the queue has these items, and nothing is held any more. */
static inline void end_with(struct cluster *cluster, const char *items)
{
    char reply[64];
    cluster_run(cluster, SILENCE_MS);
    (void)snprintf(reply, sizeof reply, "$%zu\r\n%s\r\n", strlen(items), items);
    assert_string_equal(cluster_ask(cluster_await_leader(cluster),
                                    "EVAL \"return table.concat(redis.call('lrange', 'q', 0, -1))\" 0"),
                        reply);
    assert_int_equal(cluster_find_leader(cluster)->replica->waiters->bytes, 0);
    cluster_destroy(cluster);
}

static inline void pipeline(struct cluster *cluster, const char *const *lines, const char *replies)
{
    struct cluster_client *client = connect_plain(cluster_await_leader(cluster));
    cluster_send_lines(client, lines);
    cluster_expect(client, replies);
    cluster_disconnect(client);
}

static inline void pop(struct cluster_client *client, const char *reply)
{
    cluster_send(client, "BLPOP q 0");
    cluster_expect(client, reply);
}

static inline struct cluster_client *pop_unread(struct cluster *cluster, struct cluster_node *node)
{
    struct cluster_client *client = connect_plain(node);
    pipeline(cluster, LINES("RPUSH q a b c d"), ":4\r\n");
    pop(client, POPPED("q", "a"));
    client->takes_output = false;
    cluster_send_lines(client, LINES("BLPOP q 0", "BLPOP q 0"));
    cluster_run(cluster, SILENCE_MS);
    pipeline(cluster, LINES("LLEN q"), ":1\r\n"); /* its node is alive, so they are held */
    return client;
}

#endif
