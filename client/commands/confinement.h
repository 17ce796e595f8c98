/* confinement.h: whether a user who is confined to some keys can still reach those of others.
 *
 * Commands that name no key are not stopped by a pattern. The node says which of them a user may run
 * (ACL DRYRUN), so kvcli interprets no rule about commands.
 */
#ifndef CONFINEMENT_H
#define CONFINEMENT_H

#include "listed_user.h"
#include "node_connection.h"
#include "problem_list.h"

/* Adds at most one finding. False: the node has not told, and connection->error says why. */
bool confinement_judge(struct judgement *findings, const struct listed_user *user,
                       struct node_connection *connection, const struct deadline *deadline)
    __attribute__((warn_unused_result));

#endif
