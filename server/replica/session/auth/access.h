/* access.h: as whom a client is logged in, and what it may do. See access.c. */
#ifndef ACCESS_H
#define ACCESS_H

#include "acl_log.h"
#include "bus_message.h"
#include "client.h"
#include "password.h"
#include "pop_ticket.h"
#include "rights_check.h"
#include "user_store.h"

#include <stdbool.h>
#include <stdint.h>

/* Has this node all users that were acknowledged at some moment? A read round answers that. */
struct users_question {
    uint64_t round, since_ms;
};

/* See provisional_logins.h. */
struct provisional_login {
    struct replica_client *client;
    struct users_question question;
    enum login_proof { PROOF_NONE, PROOF_PASSWORD, PROOF_CERTIFICATE } proof;
    bool is_accepted; /* its proof, by the users of now */
    uint8_t hash[PASSWORD_HASH_BYTES];
    TAILQ_ENTRY(provisional_login) of_all;
    char names[]; /* the password's user, or as for replica_client_certify() */
};

struct access {
    struct user_store store;    /* the users of the map, ... */
    struct bus_users_mark mark; /* ... of this state of its row */
    uint64_t changed_index;     /* this node had applied it when users or the password changed last */
    uint32_t versions;
    TAILQ_HEAD(provisional_list, provisional_login) provisional; /* the oldest first */
    struct acl_log log;
    struct byte_buffer error; /* what access_refuses() said last */
};

struct client_access {
    /* Held. NULL: the client has to log in first, or is the administrator, or is not open. */
    struct user_account *account;
    bool is_limited;    /* it may not do everything: access_refuses() tells */
    bool is_confined;   /* ... and that depends on the database, which is known only when a request begins */
    bool has_logged_in; /* its login is confirmed, ... */
    struct provisional_login *provisional; /* ... or not yet: see provisional_logins.h */
    bool has_changed_users;                /* since changed_users_follow() looked last */
    /* Where a denial within a script goes; NULL: to this node's ACL LOG. */
    void (*log_script_denial)(struct replica_client *client, struct acl_log_event event);
    uint32_t version; /* another one whenever what it may do may have changed */
};

/* The default user is on and needs no password. */
bool access_is_open(const struct access *access);
/* Who came by the administrator's socket, and has not logged in as somebody else. */
bool access_is_administrator(const struct replica_client *client);
/* Users have changed. Another node's client that is not confirmed may have come after the change. */
void access_look(struct replica_client *client);
/* The same, and it loses what it may not listen to. False: that ends its connection. */
bool access_judge_anew(struct replica_client *client);
/* Makes the client what a new connection is. */
void access_welcome(struct replica *replica, struct replica_client *client);
/* Makes it this user's, with a confirmed login; the account is held for it. */
void access_become(struct replica_client *client, struct user_account *account);
/* The same for a login that stays provisional. NULL: it has none. */
void access_set_account(struct replica_client *client, struct user_account *account);
struct provisional_login *access_make_provisional(struct replica_client *client, enum login_proof proof,
                                                  const char *names);
/* It becomes somebody else, or is known to be who it is. */
void access_end_provisional(struct replica_client *client);
struct users_question access_question(const struct replica *replica); /* about this moment */
/* The default user, held. NULL: the client has to log in, or protected mode keeps it out. */
struct user_account *access_find_open(const struct replica *replica, const struct client_info *client);
/* Its login is void. It gets the replies that are ready: it may have removed itself. */
void access_close(struct replica_client *client);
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

#endif
