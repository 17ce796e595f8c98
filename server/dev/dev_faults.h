/* dev_faults.h: `--faults`. It troubles the leader, waits for the next one, brings the node back, and waits
 * until the cluster is healthy. The seed decides the order of the faults and the pauses. */
#ifndef DEV_FAULTS_H
#define DEV_FAULTS_H

#include "dev_story.h"
#include "raft_random.h"

enum dev_fault { DEV_FAULT_KILL, DEV_FAULT_FREEZE, DEV_FAULT_RESTART, DEV_FAULTS_COUNT };

struct dev_faults {
    struct dev_story *story;
    struct event *pause;
    uint64_t seed;
    struct raft_random random;
    bool has_paused;
    unsigned victim; /* 0: no node is in trouble */
    unsigned counts[DEV_FAULTS_COUNT];
};

void dev_faults_init(struct dev_faults *faults, struct dev_story *story, uint64_t seed);
void dev_faults_deinit(struct dev_faults *faults);
/* After each turn of the loop, from the time that the cluster is ready. */
void dev_faults_follow(struct dev_faults *faults);
void dev_faults_sum_up(const struct dev_faults *faults);

#endif
