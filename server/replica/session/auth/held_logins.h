/* held_logins.h: logins that wait, because too many wrong passwords have come from their addresses. How many
 * are too many, guesses.h knows. */
#ifndef HELD_LOGINS_H
#define HELD_LOGINS_H

#include "requester.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;
struct replica_client;

struct held_logins;

struct client_held_logins {
    uint64_t credential;   /* a hash of the name and the password that it has given last */
    bool has_failed_login; /* with another one */
};

/* A client gives a password. False: it may not be looked at yet, and its command is for held_logins_add(). */
bool held_logins_admit(struct replica_client *client, const struct argument *user,
                       const struct argument *password) __attribute__((warn_unused_result));
/* It was right. */
void held_logins_note_right(const struct replica_client *client);

/* The command waits in SLOT_DELAYED, and begins again by itself. */
void held_logins_add(struct replica *replica, struct requester requester);

#endif
