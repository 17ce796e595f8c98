/* users_ahead.h: changes of users that share a log entry. See users_ahead.c. */
#ifndef USERS_AHEAD_H
#define USERS_AHEAD_H

#include "byte_buffer.h"
#include "command.h"
#include "command_codec.h"
#include "user_store.h"

#include <stdbool.h>
#include <stddef.h>

struct replica;
struct replica_client;

/* Since the present round of scripts began. */
struct users_ahead {
    const struct replica_client *client; /* whose changes these are; NULL: there are none */
    bool is_over;                        /* nobody may add another one */
    size_t row_bytes;                    /* of all changes in the map's row, with these */
    struct byte_buffer changes;          /* that are not in the store */
    bool has_store;
    struct user_store store;
};

/* A new round begins, or there is none any more. */
void users_ahead_forget(struct users_ahead *ahead);
/* This request of the client may run though users have changed in this round. */
bool users_ahead_allows(const struct users_ahead *ahead, const struct replica_client *client,
                        const struct command *command);
/* As the changes have made them. */
const struct user_store *users_ahead_store(struct users_ahead *ahead, const struct replica *replica);
/* An ACL with these arguments has made this change. Appends what the log gets to `entry`; true: it is the
 * whole state, which replaces the row. */
bool users_ahead_add(struct users_ahead *ahead, const struct replica_client *client,
                     const struct argument_list *arguments, const struct byte_buffer *change,
                     struct byte_buffer *entry);

#endif
