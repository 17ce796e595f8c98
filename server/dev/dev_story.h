/* dev_story.h: follows who leads and who keeps up, and tells it in sentences.
 *
 * A change of a process, or a line of a log, is news. After news the story asks the nodes for their status
 * until the cluster has settled. It asks nothing in between, so that tests see no stranger's commands.
 */
#ifndef DEV_STORY_H
#define DEV_STORY_H

#include "dev_cluster.h"
#include "dev_probe.h"

enum { DEV_STORY_WARNINGS_KEPT = 16 };

struct dev_story_node {
    struct dev_probe probe;
    uint64_t goal_index;      /* what the leader had committed after the last news; 0: not known yet */
    bool is_level;            /* it has been seen there since */
    struct dev_status status; /* its last one since the news */
    bool was_away, was_behind;
};

struct dev_story {
    struct dev_cluster *cluster;
    struct event *timer;
    uint64_t news_ms;
    struct dev_story_node nodes[DEV_NODES_MAX + 1];
    unsigned leader;       /* 0: nothing can be written */
    uint64_t term;         /* of the last leader */
    unsigned gateway_node; /* 0: it has none */
    unsigned told_gateway_node;
    bool has_majority, is_whole;
    bool is_in_planned_outage; /* --faults will bring the majority back */
    uint64_t outage_since_ms, longest_outage_ms;
    uint64_t warnings[DEV_STORY_WARNINGS_KEPT]; /* hashes of the last ones. All nodes give the same */
    unsigned warnings_count;
};

/* It takes the cluster's callbacks. */
void dev_story_init(struct dev_story *story, struct dev_cluster *cluster);
void dev_story_deinit(struct dev_story *story);

/* A write through the gateway would succeed. */
bool dev_story_takes_writes(const struct dev_story *story);
/* A node leads, or one will without anybody's help. */
bool dev_story_expects_leader(const struct dev_story *story);
/* A node leads, and all processes that run are in step with it. */
bool dev_story_has_settled(const struct dev_story *story);
/* ... and all run. */
bool dev_story_is_healthy(const struct dev_story *story);

#endif
