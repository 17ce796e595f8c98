/* leftovers.h: the part of `kvcli check` that looks at the users: passwords, invitations and gateways' users
 * that were left behind, and rights that reach too far. Where a fact is missing, it finds nothing.
 */
#ifndef LEFTOVERS_H
#define LEFTOVERS_H

#include "cluster_status.h"

#include <stdio.h>

/* What could not be checked is said on `errors`. It is no finding, so that a user who may only ask for the
 * status can still be told that all is well. */
void leftovers_find(struct judgement *findings, const struct cluster_status *status,
                    const struct node_access *access, uint64_t timeout_ms, FILE *errors);

#endif
