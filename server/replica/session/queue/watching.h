/* watching.h: connections that watch keys. See watching.c. */
#ifndef WATCHING_H
#define WATCHING_H

struct replica;
struct replica_client;

/* One of its commands was carried out. If that was WATCH, keys are watched from now on. */
void watching_maybe_begin(struct replica *replica, const struct replica_client *client);

#endif
