/* sim.h: one run: whole replicas, with the real Raft, storage and commands, in a world that a seed decides.
 *
 * What is real: raft/, storage/ (LMDB, in a directory in memory), all of server/ but its runtime, the frames
 * of the bus. What is simulated: sockets, threads, clocks, processes, the time that anything takes.
 *
 * Time is simulated, in microseconds, and moves from one event to the next (sim_events). Everything that is
 * random comes from the seed. Nothing that differs between two runs of one seed (addresses, sizes of files,
 * real time) may decide anything.
 *
 * README.md lists the parts.
 *
 * Disk queues and messages without their time are in tests/world: the unit tests of replicas use them, too.
 */
#ifndef SIM_H
#define SIM_H

#include "sim_events.h"
#include "sim_features.h"
#include "sim_knobs.h"
#include "sim_random.h"
#include "sim_trace.h"

#include "replica.h"

#include <stdbool.h>
#include <stdint.h>

enum { SIM_NODES_MAX = 12 };
enum { SIM_LAST_LARGE_VALUES = 3 }; /* are written at the end of a run with slow links */

/* The first four are those of the knob `databases`, and may change places. */
enum {
    SIM_FEEDS_DATABASE = 4, /* and the next one */
    SIM_OWN_DATABASE = 6,   /* of the clients that check their replies themselves */
    SIM_CACHE_DATABASE,
    SIM_DATABASES,
};

/* Why a run failed; the exit code of kvsim. */
enum sim_failure {
    SIM_PASSED = 0,
    SIM_CORRECTNESS = 10, /* a property of the nodes does not hold */
    SIM_LIVENESS = 11,    /* no progress although nothing fails any more */
    SIM_HISTORY = 12,     /* clients saw what one copy of the data could not have told them */
    SIM_CRASH = 13,       /* an assertion of the code under test, or a crash */
};

struct sim_node;
struct sim_client;
struct sim_network;
struct sim_connections;
struct sim_check;
struct sim_promise;
struct sim_entries;
struct sim_history;
struct sim_keys;
struct sim_ledger;
struct sim_stream;
struct sim_members;
struct sim_operator;

/* What was done, for reports. */
struct sim_counts {
    uint64_t events, turns, messages, crashes, elections, commands, acknowledged, unknown, refused, entries,
        values, snapshots, changes, sent_away;
    uint64_t healthy_rests, unhealthy_rests;             /* sim_status.h */
    uint64_t healthy_standstills, unhealthy_standstills; /* sim_standstill.h */
    uint64_t work[SIM_FEATURES_COUNT];
};

/* What a tree held at one version of its key (sim_check_trees.c). */
struct sim_seen_tree {
    uint64_t name, hash_sum;
};

enum { SIM_SEEN_TREES = 256 };

struct sim {
    uint64_t seed;
    struct sim_knobs knobs;
    struct sim_random random;
    struct sim_events events;
    uint64_t now_us;
    char directory[96];
    struct sim_trace trace;
    struct sim_counts counts;
    /* A digest of all that happened: two runs of one seed have the same. */
    uint64_t digest;

    struct sim_node *nodes[SIM_NODES_MAX]; /* those that form the cluster, then those that may join it */
    uint32_t nodes_count;
    struct sim_network *network;
    struct sim_connections *connections;
    struct sim_client **clients;
    uint32_t clients_count;
    struct sim_check *check;
    struct sim_promise *promise;
    struct sim_entries *entries;
    struct sim_keys *keys;
    struct sim_history *history;
    struct sim_ledger *ledger;
    struct sim_stream *streams;
    struct sim_members *members;
    struct sim_operator *operator;
    struct sim_users *users;
    struct sim_channels *channels;
    struct sim_bystander *bystanders;
    struct sim_cache *caches;
    struct sim_queues *queues;
    struct sim_queue_requests *queue_requests;
    struct sim_consumers *consumers; /* NULL: the run has none */
    struct sim_eviction *eviction;   /* the same */
    struct sim_imports *imports;     /* the same */
    struct sim_large *large;         /* the same */
    struct sim_fan_out *fan_out;
    struct sim_applications *applications; /* the same */
    struct sim_feeds *feeds;               /* the same */
    struct sim_gateways *gateways;
    struct sim_dialer *dialer;
    struct sim_keyspace *keyspace;     /* NULL: the run has none */
    struct sim_archive *archive;       /* the same */
    struct sim_impatient *impatient;   /* the same */
    struct sim_libraries *libraries;   /* the same */
    struct sim_sites *sites;           /* the same */
    struct sim_damage *damage;         /* the same */
    struct sim_wrong_data *wrong_data; /* NULL: none was made */
    struct sim_kept *kept;

    bool clients_may_begin; /* new commands */
    bool clients_rest;      /* until a learner or a preferred node has caught up */
    bool clients_are_patient;
    bool faults_may_begin;
    uint32_t unlucky_leaders; /* sim_faults.c */
    uint64_t large_values;    /* that are still to be written */
    struct sim_seen_tree seen_trees[SIM_SEEN_TREES];
};

struct sim_options {
    uint64_t seed;
    struct sim_knobs knobs;
    const char *directory; /* an empty one, in memory if possible */
    struct sim_trace trace;
    const char *scenario;   /* NULL: faults and clients as the knobs say */
    bool checker_is_canary; /* the history is altered before it is checked: the run must fail */
};

/* Runs it and returns when all is well; ends the process with an enum sim_failure otherwise, after one line
 * on stdout: "FAILED seed=<n> kind=<kind> <why>". */
void sim_run(const struct sim_options *options, struct sim_counts *counts, uint64_t *digest,
             uint64_t *simulated_us);

/* The same in pieces, for scenarios. */
struct sim *sim_create(const struct sim_options *options);
void sim_start_all(struct sim *sim);
/* Lets what is due until then happen. */
void sim_run_until(struct sim *sim, uint64_t until_us);
/* All faults end, everybody is there: progress, then the last checks. */
void sim_finish(struct sim *sim, bool canary);
void sim_destroy(struct sim *sim);

void sim_fail(struct sim *sim, enum sim_failure kind, const char *format, ...)
    __attribute__((format(printf, 3, 4), noreturn));
/* The run's directory has another name each time; the story of a seed has not. */
void sim_leave_out_directory(const struct sim *sim, char *text);
/* Into the digest of the run. */
void sim_note(struct sim *sim, uint64_t what, uint64_t value);
void sim_after(struct sim *sim, uint64_t in_us, sim_event_function *fire, void *target, uint64_t number);
/* Wall clocks are set back in this run, and stay so. */
bool sim_clocks_go_back(const struct sim *sim);
/* All clocks show the time of the world, in the whole run. */
bool sim_clocks_are_right(const struct sim *sim);
bool sim_has_small_map(const struct sim *sim);
/* Those of ONCE stay to the end. So not in a small map, or where nothing that expires may be left. */
bool sim_may_have_tokens(const struct sim *sim);
/* Numbers of its own for a part, which names itself by a number. So it changes nothing that others draw. */
struct sim_random sim_random_for(const struct sim *sim, uint64_t part);
/* A random time with this mean. */
uint64_t sim_around(struct sim *sim, uint64_t mean_us);
/* Whether this one of the disks, or of the ways between nodes, is among the third that the knobs make slow:
 * the same throughout a run. */
bool sim_is_slow(const struct sim *sim, uint64_t number);
void *sim_allocate(size_t size); /* zeroed; never NULL */
/* The same, and it is freed at the end of the run. */
void *sim_keep(struct sim *sim, size_t size);
/* Room for one more in a growing array. */
void *sim_grow(void *array, size_t count, size_t *capacity, size_t element_bytes);
/* An array by place: room for this one, with zeroes in what is new. *count is what there is room for. */
void *sim_grow_to(void *array, uint64_t place, size_t *count, size_t element_bytes);

#endif
