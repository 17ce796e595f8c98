/* cluster_contact.h: what a cluster client knows, how it connects to a node, and what it learns there. */
#ifndef CLUSTER_CONTACT_H
#define CLUSTER_CONTACT_H

#include "answer.h"
#include "command_list.h"
#include "database_choice.h"
#include "endpoint.h"
#include "node_access.h"
#include "node_connection.h"

/* For a node to take a connection and say who it is, if there are others. */
enum { CLUSTER_CONTACT_ATTEMPT_MS_MAX = 1000 };

struct cluster_client_options {
    uint64_t timeout_ms;        /* of one command, everything included */
    int protocol;               /* 2 or 3 */
    unsigned database;          /* until SELECT chooses another one */
    int cancel_fd;              /* see deadline.h; -1: none */
    struct node_access *access; /* learns of AUTH and HELLO that are executed */
    bool wants_master;          /* no command is sent to a port that calls itself a replica */
};

struct cluster_client {
    struct cluster_client_options options;
    struct endpoint_list nodes; /* the given ones first */
    size_t position;            /* of the node to ask next, or that is connected */
    struct node_connection connection;
    bool ready;          /* connected and introduced */
    bool is_nobody;      /* ... only to log in, which has not been done yet */
    bool may_be_replica; /* ... at a port without CLUSTER SLOTS, which was not asked for its role yet */
    bool nodes_learnt;   /* CLUSTER SLOTS was answered by somebody */
    struct database_choice choice;
    struct command_list commands;
};

/* The next command opens a new connection. */
void cluster_contact_disconnect(struct cluster_client *client);
/* Of a node that names no host: the one that told of it. */
void cluster_contact_fill_host(const struct cluster_client *client, struct endpoint *endpoint);
/* Time for a node to do what every node does at once. With no other node to ask it may take what there is. */
struct deadline cluster_contact_attempt_deadline(const struct cluster_client *client,
                                                 const struct deadline *deadline);
/* Says hello on a new connection, and asks which other nodes there are. */
enum node_connection_result cluster_contact_introduce(struct cluster_client *client,
                                                      const struct deadline *deadline, struct answer *denial);
/* Connects to the node at client->position unless that is done. `as_nobody`: to log in there. *denial as in
 * node_access_open(). */
enum node_connection_result cluster_contact_connect(struct cluster_client *client, bool as_nobody,
                                                    const struct deadline *deadline, struct answer *denial);
/* Makes sure that it is known whether the command may change something. */
enum node_connection_result cluster_contact_learn_effect(struct cluster_client *client,
                                                         const struct command_argument *arguments,
                                                         size_t count, const struct deadline *deadline);

#endif
