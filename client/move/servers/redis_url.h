/* redis_url.h: how a move reaches the server that its URL names (server_url.h). */
#ifndef REDIS_URL_H
#define REDIS_URL_H

#include "move.h"
#include "node_access.h"

/* Reads move->argument, and the password and certificates that belong to it. A password in it is
 * overwritten, so this works once. */
void redis_url_read(struct move *move, struct endpoint_list *addresses, struct node_access *access);
/* It borrows from `of_redis`, and is the same unless the Sentinels have a login of their own. */
struct node_access redis_url_sentinel_access(struct move *move, const struct node_access *of_redis);

#endif
