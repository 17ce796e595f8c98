/* restored_node.h: a node that lives only for one `kvcli pull`, with the data of a backup or an archive.
 *
 * kvcli reads it at its admin socket. So it does not matter which passwords the backup has, or whether the
 * cluster uses TLS.
 */
#ifndef RESTORED_NODE_H
#define RESTORED_NODE_H

#include "move.h"

/* Restores move->argument. Call it before any thread starts: it returns in a child process. The parent waits
 * for that, removes the node, and exits with the child's code. */
struct endpoint restored_node_start(struct move *move);

#endif
