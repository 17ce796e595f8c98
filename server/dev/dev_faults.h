/* dev_faults.h: `--faults`. It troubles the leader, waits for the next one, brings the node back, and waits
 * until the cluster is healthy. In an outage it troubles so many nodes that none can lead, and brings them
 * back after a fixed time. The seed decides the order of the faults, their kind and the pauses. */
#ifndef DEV_FAULTS_H
#define DEV_FAULTS_H

#include "dev_story.h"
#include "raft_random.h"

enum dev_fault { DEV_FAULT_KILL, DEV_FAULT_FREEZE, DEV_FAULT_RESTART, DEV_FAULT_OUTAGE, DEV_FAULTS_COUNT };

struct dev_faults {
    struct dev_story *story;
    struct event *pause;
    uint64_t seed;
    struct raft_random random;
    bool has_paused;
    enum dev_fault last;
    unsigned first_victim, victims_count; /* they follow each other, and node 1 follows the last node */
    unsigned counts[DEV_FAULTS_COUNT];    /* an outage counts when it has had its whole time */
};

void dev_faults_init(struct dev_faults *faults, struct dev_story *story, uint64_t seed);
void dev_faults_deinit(struct dev_faults *faults);
/* After each turn of the loop, from the time that the cluster is ready. */
void dev_faults_follow(struct dev_faults *faults);
/* What it has done until `stopped_ms`, and what it has not tried. */
void dev_faults_sum_up(const struct dev_faults *faults, uint64_t stopped_ms);

#endif
