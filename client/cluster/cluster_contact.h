/* cluster_contact.h: how cluster_client.c connects to a node, and what it learns there before a command. */
#ifndef CLUSTER_CONTACT_H
#define CLUSTER_CONTACT_H

#include "cluster_client.h"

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
