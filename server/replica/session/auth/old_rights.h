/* old_rights.h: what counts while this node may not know the newest users. See old_rights.c. */
#ifndef OLD_RIGHTS_H
#define OLD_RIGHTS_H

#include "access.h"
#include "command_call.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;
struct replica_client;

/* If a request waits, it is looked at again in time. */
enum users_wait {
    USERS_ARE_KNOWN,    /* or the request goes on without them */
    USERS_WAIT_BRIEFLY, /* it will go on in any case */
    USERS_WAIT,         /* as for a leader */
};

/* False: this node has never heard of a user or a password, so it has nobody to keep out. */
bool old_rights_matter(const struct replica *replica);

/* About the moment when this was first called for the client's first request. */
struct users_question old_rights_question_of(const struct replica_client *client);
void old_rights_ask(struct replica *replica, struct users_question question);
bool old_rights_is_answered(const struct replica *replica, struct users_question question);
/* Both ask. The second one is for what must also work without a majority. */
enum users_wait old_rights_wait(struct replica *replica, struct users_question question);
enum users_wait old_rights_wait_briefly(struct replica *replica, struct users_question question);

/* For a stale read: no change of users can have been answered that this node lacks (users_lease.h). */
bool old_rights_count(const struct replica_client *client);
/* A follower that knows no users serves stale reads without a majority. But it asks first: it may have missed
 * the first password. */
bool old_rights_hold_open_read(const struct replica_client *client);
/* Before a reply. A command that changes no user may repeat a change whose own reply still waits. */
void old_rights_hold_reply(struct replica_client *client, const struct command *command);
/* This node has heard of a change of users, and not applied it. */
bool old_rights_are_outdated(const struct replica *replica);
/* For the client's first request, a local command. One that administers the node asks for the newest
 * users. So does one that shows which modules are on (modules.h), except at the leader. */
enum users_wait old_rights_hold_local(const struct replica_client *client, const struct command_call *call);
/* For the client's first request, which asks for a backup or the log. */
enum users_wait old_rights_hold_export(const struct replica_client *client);

/* After a start, the log may have the first user or password. True: whom that keeps out could change
 * settings meanwhile, so this command waits for a read index. */
bool old_rights_may_mislead(const struct replica_client *client, const struct command_call *call);

/* This node does not let the client do something, but the client may have been given more rights by then than
 * it knows of. It asks, and waiting requests are looked at when it knows. */
bool old_rights_may_lack_some(const struct replica_client *client, uint64_t since_ms);
/* The same of a request that begins. False: it is allowed, or the refusal counts: access_judge() tells. */
bool old_rights_hold(struct replica_client *client, uint64_t number, const struct command_call *call);

#endif
