/* sentinel_access.h: what Sentinel's clients may ask. See sentinel_access.c. */
#ifndef SENTINEL_ACCESS_H
#define SENTINEL_ACCESS_H

#include "client.h"

/* The command is known at a listener for Sentinel's clients. */
bool sentinel_access_knows(const struct command *command);
/* A client of such a listener may subscribe. */
bool sentinel_access_may_listen(const struct replica_client *client);
/* The client may run it, whatever the users say. */
bool sentinel_access_is_free(const struct replica_client *client, const struct command *command,
                             const struct argument *arguments, uint32_t count);
/* Each request with a subcommand, allowed or not, before it is judged. */
void sentinel_access_note(struct replica_client *client, const struct command *command,
                          const struct argument *arguments, uint32_t count);
/* The error for a client that must not take this listener for a Sentinel, or NULL. */
const char *sentinel_access_refuses(const struct replica_client *client, const struct command *command,
                                    const struct argument *arguments, uint32_t count);

#endif
