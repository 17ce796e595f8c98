/* node_access.h: how kvcli gets into a node: encrypted or not, and as which user. Every connection that is to
 * be served begins here, so each new one logs in again, wherever a redirect or a failover leads.
 */
#ifndef NODE_ACCESS_H
#define NODE_ACCESS_H

#include "answer.h"
#include "command_list.h"
#include "known_clusters.h"
#include "node_connection.h"

#include <stdbool.h>

struct node_access {
    struct node_tls_context *tls;    /* owned; NULL: plain */
    char *user;                      /* owned; NULL: the one that needs no name */
    char *password;                  /* owned; NULL: does not log in */
    bool also_at_sockets;            /* else whoever may open a Unix socket is let in as who he is there */
    struct known_clusters *clusters; /* borrowed; NULL: any cluster will do */
};

void node_access_deinit(struct node_access *access);
/* Copies both; `user` may be NULL. */
void node_access_set_user(struct node_access *access, const char *user, const char *password);

/* Connects, and logs in. NODE_CONNECTION_DENIED: *denial is what the node answered, if it was the node; the
 * caller deinits it. A node that needs no password is content with any. */
enum node_connection_result node_access_open(const struct node_access *access,
                                             struct node_connection *connection, const struct endpoint *peer,
                                             const struct deadline *deadline, struct answer *denial)
    __attribute__((warn_unused_result));

/* Its last step, for a connection that has logged in by itself: it fails at a cluster that was replaced. A
 * user who may not ask passes. */
bool node_access_is_current(const struct node_access *access, struct node_connection *connection,
                            const struct deadline *deadline);

/* Whether this answer, to whatever was asked, says that we must log in first, or are not wanted. */
bool node_access_is_denied(const struct answer *answer);
/* Whether it says this, or that the user may not do what was asked. */
bool node_access_is_refused(const struct answer *answer);
/* Whether the command logs in: AUTH, or HELLO with AUTH. */
bool node_access_is_login(const struct command_argument *arguments, size_t count);
/* Remembers who such a command has logged in, for the connections to come. */
void node_access_remember_login(struct node_access *access, const struct command_argument *arguments,
                                size_t count);

#endif
