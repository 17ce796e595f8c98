/* lane_token.h: proves at the next node as whom a client of a gateway is logged in.
 *
 * So the gateway needs no password again, and a connection outlives a change of its password, as in Redis. A
 * token is signed with a key that only the nodes have, one for each gateway (gateway_table.h).
 */
#ifndef LANE_TOKEN_H
#define LANE_TOKEN_H

#include "client.h"

/* What a token says, beside the user's name. */
struct lane_login {
    uint64_t account; /* its number, from 1; 0: there is no token */
    struct lane_grants grants;
} __attribute__((packed));

/* Appends a NOTE_TOKEN to the client's output, unless it is still as `*told` says. */
void lane_token_maybe_send(struct replica_client *client, struct lane_login *told);
/* Logs a new client in. False: the token is not valid, or its user was deleted. */
bool lane_token_take(struct replica_client *client, struct argument token, struct lane_login *login);

#endif
