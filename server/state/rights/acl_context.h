/* acl_context.h: what the subcommands of ACL know of the users, the client and the node. */
#ifndef ACL_CONTEXT_H
#define ACL_CONTEXT_H

#include "acl_log.h"
#include "credential.h"
#include "user_store.h"

struct acl_commands {
    const struct user_store *store;
    const struct user_account *account; /* who asks; NULL: nobody */
    const struct client_info *client;   /* ... and by which connection; may be NULL */
    uint8_t database;                   /* that it has selected */
    const char *growth_refusal;         /* why nothing may be added to the store; NULL: it may */
    /* The hash of a password that this node wants of the default user, who needs none by the store; NULL: it
     * wants none. */
    const char *default_password;
    struct acl_log *log;
    uint64_t now_ms;      /* of the log's clock */
    uint64_t unix_time_s; /* for invitations */
    uint32_t cluster;     /* the same: a part of its id */
    /* For GENPASS: bytes that nobody can guess. */
    void (*fill_random)(void *context, uint8_t *bytes, size_t size);
    /* NULL: this client gets none. False: this node has none. */
    bool (*read_credential)(void *context, enum credential what, struct byte_buffer *to);
    void *context;
};

#endif
