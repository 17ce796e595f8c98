/* acl_commands.h: the command ACL, as a function of (arguments, store, user) -> (reply, change).
 *
 * SETUSER and DELUSER say what is to change. The leader runs them; the caller puts the change into the log,
 * and answers when it was applied. All others are answered by the node that was asked.
 *
 * Who calls this has seen to it that passwords_hide() was there first, and that the user may run the command.
 */
#ifndef ACL_COMMANDS_H
#define ACL_COMMANDS_H

#include "acl_log.h"
#include "byte_buffer.h"
#include "reply.h"
#include "user_store.h"

#include <stdbool.h>
#include <stdint.h>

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
    uint64_t now_ms; /* of the log's clock */
    /* For GENPASS: bytes that nobody can guess. */
    void (*fill_random)(void *context, uint8_t *bytes, size_t size);
    void *context;
};

/* SETUSER, DELUSER: the leader has to run it. */
bool acl_commands_changes(const struct argument *arguments, uint32_t count);

/* Appends to `change` what user_store_apply() is to do on all nodes; nothing: nothing. */
void acl_commands_run(const struct acl_commands *commands, const struct argument *arguments, uint32_t count,
                      struct reply *reply, struct byte_buffer *change);

#endif
