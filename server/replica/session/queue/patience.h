/* patience.h: the clock of a request. No other file sets it. See patience.c. */
#ifndef REPLICA_PATIENCE_H
#define REPLICA_PATIENCE_H

#include "wait_reason.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;
struct replica_client;
struct slot;

/* A follower that lacks more entries lags. It gets no new time for what holds up the others. */
enum { LAG_ENTRIES_MAX = 16 };

/* ---- what moves the clock ---- */

/* Its requests have waited for its own sake. The time of those that have not begun begins anew. */
void patience_give_new_time(const struct replica *replica, struct replica_client *client);
/* The client's first request cannot begin, for this reason. */
void patience_note_wait(const struct replica *replica, struct slot *slot, enum wait_reason why);
/* The command begins. If it has waited long for a leader, it gets a little more time, but only once. */
void patience_begin(const struct replica *replica, struct slot *slot);
/* It has come back. The time in which the cluster was busy does not count, up to a limit. */
void patience_renew(const struct replica *replica, struct slot *slot);
/* A request that it had to wait for was served at this time. */
void patience_follow(struct slot *slot, uint64_t served_ms);
/* All who wait have their whole time again. The caller must know that its cause is what holds them up. */
void patience_restart_all(struct replica *replica);

/* ---- what it shows ---- */

/* How long a command waits for a leader. */
uint64_t patience_leader_wait_ms(const struct replica *replica, const struct replica_client *client);
/* When a command that has begun must be answered, whatever is known by then. If an earlier request of its
 * client is still unanswered: when to ask again. */
uint64_t patience_due_ms(const struct replica *replica, const struct replica_client *client, uint64_t number);
/* For the client's next command, while no leader is known: it has waited long enough. */
bool patience_with_leader_is_over(const struct replica *replica, const struct replica_client *client);
/* For the client's next command, if it had begun and came back: its time is over. */
bool patience_is_over(const struct replica *replica, const struct replica_client *client);

#endif
