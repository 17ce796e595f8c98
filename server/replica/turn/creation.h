/* creation.h: makes and starts a replica. See creation.c; replica_create() is in replica.h. */
#ifndef CREATION_H
#define CREATION_H

struct map;
struct replica;
struct replica_io;

/* Called when the cluster was formed while this node runs: it takes part from now on, or stops. */
void replica_start_formed(struct replica *replica);
/* One without a log, members or turns, for log_replay.c. It takes the map over. */
struct replica *replica_create_offline(struct map *map, const struct replica_io *io);

#endif
