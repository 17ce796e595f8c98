/* databases.h: which database a client's requests are for. See databases.c. */
#ifndef DATABASES_H
#define DATABASES_H

#include "command_call.h"

#include <stdbool.h>
#include <stdint.h>

struct replica_client;
struct slot;

/* The request is about to begin, and gets its database: a blocking command goes into the log as it is kept.
 * An EXEC gets those of the commands inside. An internal write has brought its own. */
void databases_choose(struct replica_client *client, struct slot *slot);

/* This SELECT is about to run, though earlier writes are in flight. */
void databases_note_ahead(struct replica_client *client, uint64_t number, const struct command_call *select);
/* This request has come back, and needs its database again. The SELECTs behind it are undone. */
void databases_take_back(struct replica_client *client, uint64_t number);

#endif
