/* scripting.h: clients' scripts, run on the leader. See scripting.c. */
#ifndef SCRIPTING_H
#define SCRIPTING_H

#include "client.h"
#include "command.h"

#include <stdbool.h>
#include <stdint.h>

struct node_view;
struct replica;
struct scripting;

struct client_scripting {
    bool is_tracked_elsewhere;    /* of CLIENT_REMOTE: its node wants to know which keys it reads */
    bool is_monitored_elsewhere;  /* ... and what it calls */
    bool is_alone_elsewhere;      /* ... and its EXEC stands for one command */
    bool is_at_replica_elsewhere; /* ... and its port takes no writes */
    uint64_t round, round_end;    /* its requests up to before `round_end` are in this round of scripts */
};

/* The EXEC stands for one command. */
static inline bool scripting_is_alone(const struct replica_client *client, uint64_t number)
{
    return client_slot(client, number)->replies_alone || client->scripting->is_alone_elsewhere;
}

/* How much SCRIPT LOAD, EVAL and FUNCTION LOAD keep. */
void scripting_fill_view(struct replica *replica, struct node_view *view);
/* EVAL and its like: by the command's name, or by the script's own flags, it writes nothing. */
bool scripting_only_reads(struct replica *replica, const struct argument *arguments, uint32_t count);
/* The log is quiet, and the map has all of it. Otherwise the next entry waits for that. The script with this
 * number may be in the present round. */
bool scripting_can_run(struct replica *replica, const struct replica_client *client, uint64_t number);
/* The second half of that. */
bool scripting_fits_round(const struct replica *replica, const struct replica_client *client,
                          uint64_t number);
/* After a long script the next one waits until then. */
uint64_t scripting_deadline_ms(const struct replica *replica);
/* The script begins to wait, on the leader. */
void scripting_take_place(struct replica_client *client, uint64_t number);
/* All earlier requests of the client are answered, or in the present round. A joined command would pass no
 * write. */
bool scripting_is_its_turn(struct replica *replica, const struct replica_client *client, uint64_t number);
/* The client's request, whose read index is confirmed. Answers it, or proposes what the script wrote, now or
 * in a later turn. */
void scripting_run(struct replica *replica, struct replica_client *client, uint64_t number);

/* A script that takes long runs over many turns: the next part of it, once in a turn. */
void scripting_go_on(struct replica *replica);
/* One is on its way: no entry may leave. */
bool scripting_is_busy(const struct replica *replica);
/* ... and waits neither for an entry nor for the disk. */
bool scripting_can_go_on(const struct replica *replica);
/* Frees the draft when the entry of its round has left. */
void scripting_maybe_end_round(struct replica *replica);
/* What runs beyond busy-reply-threshold. The numbers travel between nodes. */
enum script_busy { SCRIPT_NOT_BUSY = 0, SCRIPT_BUSY_WITH_EVAL = 1, SCRIPT_BUSY_WITH_FUNCTION = 2 };
/* The error for a request that arrives now, if a script is beyond busy-reply-threshold (not 0); or NULL. */
const char *scripting_refuses_as_busy(const struct replica_client *client, const struct command *command,
                                      const struct argument *arguments, uint32_t count);
/* Ends the one that is on its way. Its client may send it again, to whoever leads then. */
void scripting_abandon(struct replica *replica);

#endif
