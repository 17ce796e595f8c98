/* many_reads.h: many commands that only read, without a round trip for each.
 *
 * The first one finds the node that answers. Those behind it are sent there at once. If that node fails or
 * redirects, the first one that is not answered finds another.
 */
#ifndef MANY_READS_H
#define MANY_READS_H

#include "cluster_client.h"
#include "command_line.h"

/* `answers`: `count` empty ones, which the caller deinits. An answer may be an error. False: a command got
 * no answer, and *failure says why; the caller deinits that, too. */
bool many_reads_execute(struct cluster_client *client, const struct command_line *lines, size_t count,
                        struct answer *answers, struct cluster_result *failure)
    __attribute__((warn_unused_result));

#endif
