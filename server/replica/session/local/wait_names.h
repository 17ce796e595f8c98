/* wait_names.h: the field `wait` of CLIENT LIST. */
#ifndef WAIT_NAMES_H
#define WAIT_NAMES_H

#include "client.h"

/* What the oldest request of this client waits for, if it is in flight. Otherwise NULL. */
const char *wait_names_in_flight(const struct replica_client *client);
/* Why its next request cannot begin. NULL: it has none, or that runs now. */
const char *wait_names_queued(const struct replica_client *client);

#endif
