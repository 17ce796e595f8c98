/* node_status.h: what one node says of itself in RAFT STATUS, read from its "key:value" lines. Pure.
 *
 * Unknown keys are skipped, so that newer servers can be asked; missing ones are 0 or "".
 */
#ifndef NODE_STATUS_H
#define NODE_STATUS_H

#include "archive_state.h"
#include "endpoint.h"
#include "node_view.h"
#include "verdict.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    NODE_STATUS_MEMBERS_MAX = 16,
    NODE_STATUS_GATEWAYS_MAX = 64,
    NODE_STATUS_SETTINGS_MAX = 40,
    NODE_STATUS_VALUE_BYTES_MAX = 104,
    NODE_STATUS_NAME_BYTES_MAX = 64,
    NODE_STATUS_USER_BYTES_MAX = 3 * 128,
    NODE_STATUS_WORD_BYTES_MAX = 48,
    NODE_STATUS_TEXT_BYTES_MAX = 512,
    NODE_STATUS_PROBLEM_BYTES_MAX = 512 /* nodes send reasons of up to 400 bytes to each other */
};

struct node_status_member {
    uint64_t id;
    struct endpoint address; /* for clients; port 0: not known */
    bool connected;          /* a bus connection between the node that says this and the member stands */
    bool progress_known;     /* the rest is known to a leader only */
    char progress[NODE_STATUS_WORD_BYTES_MAX];
    uint64_t match_index;
    bool active, is_standby, is_incoming, is_loading;
    uint64_t stalled_ms;
    uint64_t lag_ms;                       /* of a standby */
    uint64_t rules;                        /* the highest cluster version that it supports; 0: not known */
    struct endpoint bus;                   /* where the others reach it; port 0: not known */
    char kind[NODE_STATUS_WORD_BYTES_MAX]; /* "voter", "learner", "outgoing", "none" */
    char goal[NODE_STATUS_WORD_BYTES_MAX]; /* "join", "voter", "replace-<id>", "" */
    uint64_t snapshot_keys, snapshot_keys_total, snapshot_bytes; /* all 0: none is being sent */
    char problem[NODE_STATUS_PROBLEM_BYTES_MAX]; /* why there is no connection with it; "": there is one */
};

struct node_status {
    uint64_t node_id;
    char role[NODE_STATUS_WORD_BYTES_MAX]; /* "leader", "follower", "candidate", "forming"... */
    uint64_t term;
    uint64_t leader_id;    /* 0: knows none */
    int64_t clock_skew_ms; /* against the median of the members; 0: not known */
    bool leader_ready;     /* a leader that has committed an entry of its term */
    uint64_t transferee;
    uint64_t leader_priority;
    uint64_t preferred_id,
        preferred_wait_ms; /* a leader only: who is next to lead (0: nobody), and how soon */
    uint64_t commit_index, applied_index, last_index, durable_index, first_index;
    uint64_t key_count, uptime_ms;
    uint64_t data_bytes, data_file_bytes, data_used_bytes, data_disk_bytes, compaction_bytes;
    char compaction[NODE_STATUS_WORD_BYTES_MAX]; /* "none", "copying"...; "": its kvd cannot compact */
    char compaction_error[NODE_STATUS_TEXT_BYTES_MAX];
    uint64_t rules_version;
    uint64_t import_state, write_obstacles;
    struct archive_state archive;
    uint64_t offsite_backup_ms; /* 0: none is known */
    uint64_t wall_clock_ms;     /* told only with one of these */
    uint64_t offsite_unconfirmed;
    uint64_t membership_index;
    char membership[NODE_STATUS_WORD_BYTES_MAX]; /* "stable", "changing", "joint" */
    char cluster_id[NODE_STATUS_WORD_BYTES_MAX];
    char disk_id[NODE_STATUS_WORD_BYTES_MAX];
    char digest[NODE_STATUS_WORD_BYTES_MAX];
    char version[NODE_STATUS_WORD_BYTES_MAX];
    bool low_space; /* disk or log are nearly full */
    enum node_view_repair repair;
    char damage[NODE_STATUS_TEXT_BYTES_MAX];     /* what it has found on its disk, a sentence; "": nothing */
    char warnings[NODE_STATUS_TEXT_BYTES_MAX];   /* about its settings: names, separated by commas */
    uint64_t differing[NODE_STATUS_MEMBERS_MAX]; /* a leader only: whose data is not what the others have */
    size_t differing_count;
    uint64_t forgetful[NODE_STATUS_MEMBERS_MAX]; /* whose disk has less than it had confirmed */
    size_t forgetful_count;
    struct node_status_member members[NODE_STATUS_MEMBERS_MAX];
    size_t members_count;
    uint64_t gateways_count; /* of the whole cluster; a node names only the first ones */
    struct node_status_gateway {
        char name[NODE_STATUS_NAME_BYTES_MAX];
        uint64_t node_id;
        char user[NODE_STATUS_USER_BYTES_MAX]; /* percent-encoded; "": not known */
        bool is_lost_at_restart;
    } gateways[NODE_STATUS_GATEWAYS_MAX];
    size_t named_gateways_count;
    char lost_gateways[NODE_VIEW_LOST_GATEWAYS_MAX][NODE_STATUS_NAME_BYTES_MAX];
    uint32_t lost_gateways_count;
    struct node_status_setting {
        char name[NODE_STATUS_WORD_BYTES_MAX], value[NODE_STATUS_VALUE_BYTES_MAX];
    } settings[NODE_STATUS_SETTINGS_MAX]; /* that should be the same on all nodes */
    size_t settings_count;
    struct machine_facts machine;
    char verdict[VERDICT_BYTES_MAX]; /* its lines, for verdict_read(); kvd 0.6.0 has none */
    size_t verdict_size;
};

/* NULL: it is no member. */
const struct node_status_member *node_status_find_member(const struct node_status *status, uint64_t id);

/* Its value. NULL: the node does not tell it. */
const char *node_status_find_setting(const struct node_status *status, const char *name);

/* A leader's word: the data of this member is not what the others have. */
bool node_status_names_differing(const struct node_status *status, uint64_t id);

/* This member came back with less on its disk than it had confirmed, and was refused. */
bool node_status_names_forgetful(const struct node_status *status, uint64_t id);

/* False: these are not the lines of RAFT STATUS (no node_id or no role). */
bool node_status_parse(struct node_status *status, const char *text, size_t size)
    __attribute__((warn_unused_result));

#endif
