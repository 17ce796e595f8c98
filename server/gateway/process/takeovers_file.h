/* takeovers_file.h: keeps the ids of replaced clusters (replaced_clusters.h) through a restart.
 *
 * The file has an id on each line. It is the `state-file`, if that is set: the operator has asked for it, so
 * the gateway does not start without it.
 *
 * Otherwise it is GATEWAY_TAKEOVERS_FILE in the working directory. Nobody has asked for that one. So it
 * appears only at the first takeover, and no trouble with it stops the gateway. All gateways of the directory
 * share it, and only append to it. A gateway that gets a `state-file` later copies the ids from it.
 */
#ifndef TAKEOVERS_FILE_H
#define TAKEOVERS_FILE_H

#include "gateway.h"
#include "loop.h"

struct takeovers_file {
    const struct loop *loop;
    const char *state_path; /* borrowed; "": it is not set */
    struct replaced_clusters wanted;
    uint64_t retry_ms; /* 0: the last write has not failed */
};

/* Adds the stored ids to `replaced`. False: the state file cannot be used, and it has said why. */
bool takeovers_file_open(struct takeovers_file *file, const struct loop *loop, const char *state_path,
                         struct replaced_clusters *replaced);
/* It waits for the disk, so that the new cluster gets no request before. A failure is logged. */
void takeovers_file_keep(struct takeovers_file *file, const struct replaced_clusters *replaced);
/* Each turn. It repeats a write that has failed. */
void takeovers_file_tick(struct takeovers_file *file);

#endif
