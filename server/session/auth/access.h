/* access.h: as whom a client is logged in, and what it may do. See access.c. */
#ifndef ACCESS_H
#define ACCESS_H

#include "client_access.h"
#include "command.h"
#include "rights_check.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;
struct replica_client;

/* Makes the client what a new connection is. */
void access_welcome(struct replica_client *client);
/* Makes it this user's; the account is held for it. */
void access_become(struct replica_client *client, struct user_account *account);
/* `requirepass`: this node wants a password of the default user though he needs none. */
bool access_needs_password(const struct replica *replica);

/* Why the client may not do this: the text of an error, valid until the next call. NULL: it may. `command` is
 * that of arguments[0]. Of a transaction all commands are looked at. Only asked for those who are limited. */
const char *access_refuses(struct replica_client *client, const struct command *command,
                           const struct argument *arguments, uint32_t count, enum rights_place place);

/* The same for a request that begins. False: the client may not do this, and was told so. Nothing is asked
 * again while its rights are the same. */
bool access_judge(struct replica_client *client, uint64_t number, const struct argument *arguments,
                  uint32_t count);

/* Whether it may, for who only asks: nobody is told, and ACL LOG neither. */
bool access_allows(const struct replica_client *client, const struct command *command,
                   const struct argument *arguments, uint32_t count);

/* For ACL LOG, which gets to know the client and the time here. */
void access_log(struct replica_client *client, struct acl_log_event event);

/* In slot.judged, of a client's last request: it was refused when it came, and comes again (arrival.c). */
#define ACCESS_COMES_AGAIN UINT32_MAX

/* Entries were applied, or a snapshot installed: who may do what is as the map says from now on. */
void access_follow(struct replica *replica);

#endif
