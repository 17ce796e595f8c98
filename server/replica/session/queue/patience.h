/* patience.h: how long a client waits for an answer at most. See patience.c. */
#ifndef REPLICA_PATIENCE_H
#define REPLICA_PATIENCE_H

#include <stdbool.h>
#include <stdint.h>

struct replica;
struct replica_client;
struct slot;

/* It has come back. If the cluster was busy, that was no fault of its own: its time begins anew. */
void patience_renew(const struct replica *replica, struct slot *slot);
/* All who wait have their whole time again. */
void patience_restart_all(struct replica *replica);
/* The command begins. If it has waited long for a leader, it gets a little more time, but only once. */
void patience_begin(const struct replica *replica, struct slot *slot);
/* When a command that has begun must be answered, whatever is known by then. If an earlier request of its
 * client is still unanswered: when to ask again. */
uint64_t patience_due_ms(const struct replica *replica, const struct replica_client *client, uint64_t number);
/* For the client's next command, while no leader is known: it has waited long enough. */
bool patience_with_leader_is_over(const struct replica *replica, const struct replica_client *client);
/* For the client's next command, if it had begun and came back: its time is over. */
bool patience_is_over(const struct replica *replica, const struct replica_client *client);

#endif
