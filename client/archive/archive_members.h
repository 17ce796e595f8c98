/* archive_members.h: keeps the members in the archive's directory (stored_members.h), and goes back to them
 * when the given nodes are gone. An archive that reads from one node only has no such file.
 */
#ifndef ARCHIVE_MEMBERS_H
#define ARCHIVE_MEMBERS_H

#include "cluster_status.h"
#include "options.h"
#include "progress.h"
#include "stored_members.h"

struct archive_members {
    const struct options *options;
    struct progress *progress;
    char *path; /* NULL: there is no file */
    struct stored_members known;
    bool has_failed;   /* the file lacks those */
    bool has_warned;   /* of another cluster */
    uint64_t asked_ms; /* when a node last named them */
};

/* A file that cannot be read or written only gets a warning. */
void archive_members_init(struct archive_members *members, const struct options *options,
                          struct progress *progress);
void archive_members_deinit(struct archive_members *members);

/* If `nodes` have led to another cluster, and the archive's own or its successor still answers, replaces them
 * by an address of that one. False: they are as they were. */
bool archive_members_try_return(struct archive_members *members, const struct cluster_status *status,
                                struct endpoint_list *nodes, uint64_t timeout_ms, int cancel_fd);
/* If `nodes` have led to this status without a leader, adds a known address at which the cluster or its
 * successor answers. False: it has added none. */
bool archive_members_try_add(const struct archive_members *members, const struct cluster_status *status,
                             struct endpoint_list *nodes, uint64_t timeout_ms, int cancel_fd);
/* After the node of this connection has served. It asks for the members now and then, or `is_at_once`, and
 * closes the connection if that fails. */
void archive_members_follow(struct archive_members *members, struct node_connection *connection,
                            bool is_at_once, const struct deadline *deadline);

#endif
