/* statistics.h: what a node has counted, for INFO and its like. See statistics.c. */
#ifndef STATISTICS_H
#define STATISTICS_H

#include "client_info.h"
#include "command_statistics.h"
#include "load_meter.h"
#include "node_view.h"
#include "raft.h"
#include "rate_meter.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

struct statistics {
    uint64_t entries_applied_total, elections_total, checkpoints_total, checkpoints_ms_total,
        snapshots_installed_total, snapshots_sent_total, snapshots_failed_total;
    uint64_t backups_total, backups_failed_total;
    uint64_t last_backup_ms; /* Unix time at which any member's last whole backup was begun; 0: not known */
    struct archive_state archive; /* as any member has heard last */
    uint64_t archived_ms;         /* see node_view.h */
    struct offsite_state offsite;
    uint64_t memory_peak_bytes;  /* the most that was shown */
    uint64_t memory_released_ms; /* by MEMORY PURGE */
    /* Without those that only the runtime knows. */
    struct node_view_counts counts;
    struct node_view_counts counts_before; /* all of them, at the last CONFIG RESETSTAT */

    /* Requests of clients that were carried out, and how long their clients waited, in nanoseconds: see
     * server/replica/session/queue/answer_times.c. The histograms have the first `measured` ones. */
    uint64_t reads_total, writes_total, reads_measured, writes_measured;
    struct time_histogram read_times, write_times;
    struct time_histogram commit_times; /* see server/replica/entries/commit_times.c */
    struct raft_entry_id proposed;      /* the entry that is measured; index 0: none */
    uint64_t proposed_ns;
    uint64_t arrivals_ms; /* when a request was chosen to be measured last */
    uint32_t arrivals_to_skip;
    struct command_statistics commands;
    struct rate_meter requests;
    struct load_meter load;
};

/* For measuring how long something takes; 0 without a clock. */
uint64_t statistics_clock_ns(const struct replica *replica);
/* Where it is counted; `subcommand` may be NULL. */
struct command_count *statistics_count(struct replica *replica, const struct command *command,
                                       const struct command_subcommand *subcommand);
/* Runs the command, counts it and measures its time. `client`: who gets the reply, or NULL. */
void statistics_run(struct replica *replica, struct command_context *context,
                    const struct client_info *client);
/* The same for a command that counts on another node: only the slow log is this node's. Returns the time to
 * count there, in nanoseconds. */
uint64_t statistics_run_for_other_node(struct replica *replica, struct command_context *context,
                                       const struct client_info *client);
void statistics_note_stage(const struct replica *replica, enum load_stage stage, uint64_t ns);
/* A request has arrived. */
void statistics_note_request(struct replica *replica);
/* A command was carried out that takes no time. */
void statistics_note_done(struct replica *replica, const struct command *command);
/* The same with its reply, which may be an error. */
void statistics_note_reply(struct replica *replica, const struct command *command,
                           const struct byte_buffer *reply);
/* For the slow log and the top lists: a blocked client was served within the write of another one. So its
 * request has taken no time. */
void statistics_note_served(struct replica *replica, const struct client_info *client, const uint8_t *encoded,
                            uint32_t capitals, size_t reply_bytes);
/* A request was answered with this error and did not run. `command`: NULL for an unknown one. */
void statistics_note_refusal(struct replica *replica, const struct command *command, const char *error);
/* Commands of a script have answered so many errors with this code. */
void statistics_note_errors(struct replica *replica, struct argument code, uint64_t count);
/* Many a script answers with the error of a command that it has called. `counted`: the beginning of that
 * error; NULL or "" if there was none. */
bool statistics_is_same_error(const char *text, const char *counted);
void statistics_reset(struct replica *replica, enum node_view_reset what);
void statistics_deinit(struct replica *replica);

#endif
