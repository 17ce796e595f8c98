/* log_source.h: committed entries of a cluster, from any node that has them (RAFT LOG). A follower is
 * preferred, and is asked until it fails, or the leader or the members change. */
#ifndef LOG_SOURCE_H
#define LOG_SOURCE_H

#include "archive_log.h"
#include "archive_members.h"
#include "node_connection.h"
#include "options.h"

enum { LOG_SOURCE_PROBLEM_BYTES = 800 };

struct log_source {
    const struct options *options;
    int cancel_fd;
    uint64_t cluster_id[2]; /* nodes of other clusters are refused; 0: the first answer sets it */
    uint64_t origin;        /* see backup_origin_of(); 0: not known */
    uint64_t known_index;   /* so are nodes that lack this entry */
    bool meets_restored;    /* the last fetch has failed at a node that was restored or put back */
    uint64_t connections_count;
    struct endpoint_list nodes;
    struct archive_members members;    /* the caller may init them */
    struct node_connection connection; /* its peer has given the last part */
    uint64_t barrier_ms;               /* when the last DBSIZE was sent to it; see fetch_here() */
    uint64_t answered_ms;              /* when the last answer to RAFT LOG came */
    uint64_t moved_ms;                 /* when that node last had entries, or all that there are */
    bool looks_again;                  /* at the members, before the next part */
    bool must_stay;                    /* that look waits, because it takes a new connection */
    uint64_t offsite_told_ms;
    bool is_offsite_refused;
    uint64_t node_offset_ms; /* that node's Unix time, less this machine's monotonic time; 0: not known */
    char problem[LOG_SOURCE_PROBLEM_BYTES];
};

/* What one node has answered. */
struct log_part {
    uint64_t first_index; /* the oldest entry that it has */
    /* All writes that were acknowledged before `asked_ms` (monotonic) are in the entries up to this one. */
    uint64_t applied_index, asked_ms;
    uint64_t digest; /* at that entry */
    uint64_t from;   /* the index of the first entry here */
    size_t count;
    const struct answer *entries;
    struct answer answer; /* the caller deinits it */
};

void log_source_init(struct log_source *source, const struct options *options, int cancel_fd);
void log_source_deinit(struct log_source *source);

/* Entries from `from` on; none with 0. If part->first_index is higher, no node that answers has them any
 * more. `complete_ms` (monotonic): the archive has all writes until then; 0: it cannot be restored.
 * Returns an exit code. EXIT_CODE_NOT_EXECUTED: no node serves now. `problem` explains each failure. */
int log_source_fetch(struct log_source *source, uint64_t from, uint64_t complete_ms, struct log_part *part);
/* After a fetch: the same time for the copy in the bucket. False, once: the node refuses it, as `problem`
 * explains. It also reads the node's clock. */
bool log_source_tell_offsite(struct log_source *source, uint64_t complete_ms);
/* For the last fetches: the next one has all that is acknowledged now, and ends with this descriptor. */
void log_source_hurry(struct log_source *source, int cancel_fd);
/* It borrows the part's bytes. */
struct archive_entry log_part_entry(const struct log_part *part, size_t i);

#endif
