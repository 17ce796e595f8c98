/* provisional_logins.h: logins by users that may be out of date.
 *
 * A node may have missed a change of users. So a login is *provisional* until a read index has arrived that
 * was asked for after it. Until then the node keeps what the client has shown, and checks that again with
 * each change of users that it applies. Afterwards the login is *confirmed*, and outlives its password, as in
 * Redis.
 *
 * A provisional client sees the node's status. Its reads are judged when they run, by the users of the data
 * that they see. Most other requests wait.
 */
#ifndef PROVISIONAL_LOGINS_H
#define PROVISIONAL_LOGINS_H

#include "old_rights.h"

/* For a request of a provisional client that is about to begin. */
enum users_wait provisional_logins_hold(struct replica_client *client, const struct command_call *call);
/* Users or `requirepass` have changed, and no client was judged by that yet. */
void provisional_logins_check_again(struct replica *replica);

#endif
