/* redis_url.h: redis://[USER@]HOST[:PORT][,HOST[:PORT]...], rediss:// for TLS, or unix:///PATH. */
#ifndef REDIS_URL_H
#define REDIS_URL_H

#include "move.h"
#include "node_access.h"

/* Reads move->argument, and the password and certificates that belong to it. */
void redis_url_read(struct move *move, struct endpoint_list *addresses, struct node_access *access);

#endif
