/* backup_command.h: `kvcli backup` and `kvcli verify`.
 *
 * A backup comes from a node as a stream of pieces (docs/internals/design.md), is checked as it comes,
 * written beside the file under "<file>.part", and gets its name when all of it is on the disk: one that is
 * interrupted, or not sound, leaves no file. It holds everything that was acknowledged before it was asked
 * for, for the node is asked a linearizable question first (not with --stale).
 *
 * If the node fails, the backup begins again at another one (backup_nodes.h, backup_output.h).
 *
 * With the file "-" it goes to standard output, and all messages to standard error.
 */
#ifndef BACKUP_COMMAND_H
#define BACKUP_COMMAND_H

#include "options.h"

#include <stdio.h>

/* The node to try first, and the cluster to which any other one must belong. --from overrides it. */
struct backup_wish {
    struct endpoint node;
    uint64_t cluster_id[2];
    bool is_disk_full; /* afterwards: that is why it has failed */
};

/* `cancel_fd` as in deadline.h. The exit code. */
int backup_command_run(const struct options *options, int cancel_fd, FILE *out, FILE *errors);
int backup_command_run_at(const struct options *options, struct backup_wish *wish, int cancel_fd, FILE *out,
                          FILE *errors);
int verify_command_run(const struct options *options, FILE *out, FILE *errors);

#endif
