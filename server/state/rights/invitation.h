/* invitation.h: what lets one machine join, once, in one role, for a limited time. deploy/kvd-setup uses it.
 *
 * An invitation is a user, and its token is that user's password. So it is replicated, only its hash is
 * stored, guesses are limited, and ACL DELUSER withdraws it. All else is in its name:
 *
 *   ACL INVITE ROLE SECONDS #HASH      makes invitation:ROLE:END:CLUSTER:ID
 *   ACL REDEEM OWN-NAME HOST #HASH     removes that, and in the same change makes
 *                                        gateway:HOST:ID                  a gateway's own user, or
 *                                        joining:ROLE:END:CLUSTER:ID      a new member
 *     ... #HASH FORMER-USER            also removes the former user of a gateway on this host
 *   ACL REDEEM OWN-NAME                only removes the invitation
 *   ACL CREDENTIAL NAME                gives that one the keys, from the files of the node that is asked
 *
 * The keys are not the reply to REDEEM, because that goes into the log. END is in Unix seconds. CLUSTER keeps
 * a restored backup from bringing a used invitation back.
 */
#ifndef INVITATION_H
#define INVITATION_H

#include "acl_context.h"
#include "reply.h"

/* `arguments`: those behind the subcommand. Both reply with the new user's name, or with an error. */
void invitation_create(const struct acl_commands *commands, const struct argument *arguments,
                       struct reply *reply, struct byte_buffer *change);
void invitation_redeem(const struct acl_commands *commands, const struct argument *arguments, uint32_t count,
                       struct reply *reply, struct byte_buffer *change);
void invitation_give_credential(const struct acl_commands *commands, const struct argument *name,
                                struct reply *reply);

#endif
