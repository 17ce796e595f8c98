/* client_description.h: what the leader has to know of another node's client, whose script it runs: above all
 * who it is, for the leader judges by its own users, which are the newest. See client_description.c. */
#ifndef CLIENT_DESCRIPTION_H
#define CLIENT_DESCRIPTION_H

#include "byte_buffer.h"
#include "resp_parser.h"

struct replica_client;

void client_description_write(struct byte_buffer *to, const struct replica_client *client, uint64_t request);
/* Makes a new client the one that was described. */
void client_description_take(struct argument description, struct replica_client *client);

#endif
