/* access.h: as whom a client is logged in, and what it may do. See access.c. */
#ifndef ACCESS_H
#define ACCESS_H

#include "acl_log.h"
#include "bus_message.h"
#include "client.h"
#include "pop_ticket.h"
#include "rights_check.h"
#include "user_store.h"

#include <stdbool.h>
#include <stdint.h>

struct access {
    struct user_store store;    /* the users of the map, ... */
    struct bus_users_mark mark; /* ... of this state of its row */
    uint64_t changed_index;     /* this node had applied it when users or the password changed last */
    uint32_t versions;
    uint64_t welcomed_ms; /* when a client came last while this node may have been behind */
    uint64_t asked_ms;    /* when it asked last for a read index because of that */
    struct acl_log log;
    struct byte_buffer error; /* what access_refuses() said last */
};

struct client_access {
    /* Held. NULL: the client has to log in first, or is the administrator, or is not open. */
    struct user_account *account;
    bool is_limited;  /* it may not do everything: access_refuses() tells */
    bool is_confined; /* ... and that depends on the database, which is known only when a request begins */
    /* It gave a password, or came while none was needed. Otherwise it came while this node may have been
     * behind: see access_look(). */
    bool has_logged_in;
    uint64_t welcomed_ms;   /* when it became the default user without a password */
    char *certified_users;  /* see replica_client_certify(); NULL: none, or it has logged in */
    bool has_changed_users; /* since access_follow() looked last */
    /* Where a denial within a script goes; NULL: to this node's ACL LOG. */
    void (*log_script_denial)(struct replica_client *client, struct acl_log_event event);
    uint32_t version; /* another one whenever what it may do may have changed */
};

/* The default user is on and needs no password. */
bool access_is_open(const struct access *access);
/* Who came by the administrator's socket, and has not logged in as somebody else. */
bool access_is_administrator(const struct replica_client *client);
/* Users have changed. As in Redis, open connections go on when the default user gets a password. But those
 * who came while this node may have been behind have to log in: they may have come after the change. */
void access_look(struct replica_client *client);
/* The same, and it loses what it may not listen to. */
void access_judge_anew(struct replica_client *client);
/* `requirepass` or `protected-mode` was set for the cluster. */
void access_follow_password(struct replica *replica);
/* Makes the client what a new connection is. */
void access_welcome(struct replica *replica, struct replica_client *client);
/* Makes it this user's; the account is held for it. */
void access_become(struct replica_client *client, struct user_account *account);
/* `requirepass`: this node wants a password of the default user though he needs none. */
bool access_needs_password(const struct replica *replica);

/* Why the client may not do this: the text of an error, valid until the next call. NULL: it may. Of a
 * transaction all commands are looked at. Only asked for those who are limited. */
const char *access_refuses(struct replica_client *client, const struct command_call *call,
                           enum rights_place place);

/* The same for a request that begins. False: the client may not do this, and was told so. Nothing is asked
 * again while its rights are the same. */
bool access_judge(struct replica_client *client, uint64_t number, const struct command_call *call);

/* Whether it may, for who only asks: nobody is told, and ACL LOG neither. */
bool access_allows(const struct replica_client *client, const struct command_call *call);
/* For a request that arrives: the database that it will run on. If earlier requests may still select another,
 * one in which it is allowed. */
uint8_t access_guess_database(const struct replica_client *client, struct command_call call);
bool access_may_read(const struct replica_client *client, uint8_t database, const struct argument *key);
/* For the ticket of a blocking pop. It is valid while the client stays who it is. */
struct ticket_login access_login(const struct replica_client *client);
/* The user of a client with this login, at any node. NULL: it has none any more, or the login is unknown. */
struct user_account *access_find_login(const struct access *access, struct ticket_login login);
/* The account is held. */
bool access_allows_account(struct user_account *account, const struct command_call *call);

/* For ACL LOG, which gets to know the client and the time here. */
void access_log(struct replica_client *client, struct acl_log_event event);

/* In slot.judged, of a client's last request: it was refused when it came, and comes again (arrival.c). */
#define ACCESS_COMES_AGAIN UINT32_MAX

/* Entries were applied, or a snapshot installed: who may do what is as the map says from now on. */
void access_follow(struct replica *replica);

#endif
