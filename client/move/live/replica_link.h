/* replica_link.h: kvcli as a replica of one shard.
 *
 * A thread writes the primary's commands into a spool file, and never waits for kvd. So the primary has no
 * reason to drop it. It reconnects by itself, and ends when the primary can only offer a new copy.
 */
#ifndef REPLICA_LINK_H
#define REPLICA_LINK_H

#include "positions.h"
#include "primary_watch.h"

struct replica_link {
    const struct shard *shard;
    _Atomic uint64_t offset;     /* of the primary's stream: all before it has arrived */
    _Atomic uint64_t copy_bytes; /* that have arrived */
    _Atomic bool is_connected, has_ended;
    /* private */
    struct wire wire;
    struct primary_watch watch;
    pthread_mutex_t lock; /* of `id` */
    char id[POSITION_ID_BYTES];
    struct position offer; /* of a copy that is about to arrive */
    pthread_t thread;
    int spool;
    uint64_t spool_read;
};

/* It asks without beginning a copy. */
bool replica_link_is_refused(struct wire *primary, const struct node_access *access);

void replica_link_init(struct replica_link *link, const struct shard *shard);
/* Receives an RDB file, and maps it. *from becomes the position at which it was made. */
struct argument replica_link_copy(struct replica_link *link, struct position *from);
void replica_link_start(struct replica_link *link, const struct position *from);
/* Adds the next bytes of the spool, if any, and sets the ID that they belong to. False: the thread has ended,
 * and all is read. */
bool replica_link_read(struct replica_link *link, struct byte_buffer *to, char id[POSITION_ID_BYTES]);

#endif
