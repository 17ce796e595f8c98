/* client_access.h: as whom a client is logged in, and whether it may do everything. What those may do who may
 * not is told by access.h. See client_access.c. */
#ifndef CLIENT_ACCESS_H
#define CLIENT_ACCESS_H

#include "acl_log.h"
#include "bus_message.h"
#include "byte_buffer.h"
#include "client_info.h"
#include "user_store.h"

#include <stdbool.h>
#include <stdint.h>

/* Of one client. */
struct client_access {
    /* Held. NULL: the client has to log in first, or it is the administrator. */
    struct user_account *account;
    bool is_limited;  /* it may not do everything: access_refuses() tells */
    bool is_changing; /* an AUTH, SUBSCRIBE or the like has come, and may not be answered */
    /* It gave a password. Otherwise it is the default user only while he needs none: see
     * client_access_look(). */
    bool has_logged_in;
    bool has_changed_users; /* since access_follow() looked last */
    uint32_t version;       /* another one whenever what it may do may have changed */
};

/* Those who were refused wait until this node knows the newest users: see old_rights.c. */
struct old_rights {
    uint64_t awaited_ms; /* it has to know all that was acknowledged until then */
    uint64_t asked_ms;   /* when it asked last */
    uint64_t due_ms;     /* when it asks next; UINT64_MAX: nobody waits */
};

/* Of this node. */
struct access {
    struct user_store store;    /* the users of the map, ... */
    struct bus_users_mark mark; /* ... of this state of its row */
    uint32_t versions;
    struct acl_log log;
    struct byte_buffer error; /* what access_refuses() said last */
    struct old_rights old_rights;
};

struct access *access_create(void);
void access_destroy(struct access *access);
/* The default user is on and needs no password. */
bool access_is_open(const struct access *access);

/* `info` is that of the client, and told who he is. */

/* As a new connection is. `has_password`: this node wants one even if the default user needs none. */
void client_access_welcome(struct access *access, struct client_access *client, struct client_info *info,
                           bool has_password);
/* From now on the client is this user, who has logged in; the account is held for it. */
void client_access_become(struct access *access, struct client_access *client, struct client_info *info,
                          struct user_account *account);
void client_access_leave(struct client_access *client, struct client_info *info);
/* Users have changed. When the default user gets a password, or is switched off, those who gave none have to
 * log in, but for the one who did it. So a door that was closed is closed, also for those who came while this
 * node was behind. */
void client_access_look(struct access *access, struct client_access *client, struct client_info *info);
/* Who came by the administrator's socket, and has not logged in as somebody else. */
bool client_access_is_administrator(const struct client_access *client, const struct client_info *info);

#endif
