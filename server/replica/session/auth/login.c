/* login.c: a client logs in.
 *
 * This node may be a little behind, and not know a user who was just made. So what it does not know is wrong
 * only when it has heard from a majority: until then the command waits for a read index.
 */
#include "login.h"

#include "access.h"
#include "audit.h"
#include "client.h"
#include "held_logins.h"
#include "replica_state.h"

#include "command_local.h"
#include "command_rows.h"

#include <string.h>

/* Held for the caller. */
static struct user_account *find_account(const struct replica *replica, const struct argument *name,
                                         const struct argument *password, bool is_open)
{
    const struct user_store *store = &replica->sessions->access->store;
    if (is_open && access_needs_password(replica) &&
        !password_hash_is(password, replica->options.default_password)) {
        return NULL;
    }
    return user_store_log_in(store, name, password);
}

static void log_failure(const struct command_context *context, const struct argument *name)
{
    const char *object = context->command->opcode == OPCODE_auth ? "AUTH" : "HELLO";
    const struct acl_log_event event = {
        .reason = ACL_LOG_AUTH,
        .object = argument_of_text(object),
        .user = *name,
    };
    access_log(context->session.handle, event);
}

enum command_login login_run(struct command_context *context, const struct argument *user,
                             const struct argument *password)
{
    struct replica_client *client = context->session.handle;
    struct replica *replica = client->replica;
    const struct argument default_name = argument_of_text(USER_DEFAULT_NAME);
    if (password == NULL) {
        access_welcome(replica, client);
        return COMMAND_LOGIN_DONE;
    }
    const struct argument *name = user == NULL ? &default_name : user;
    const bool is_open = name->size == default_name.size &&
                         memcmp(name->bytes, default_name.bytes, name->size) == 0 &&
                         access_is_open(replica->sessions->access);
    const bool is_needless = user == NULL && is_open && !access_needs_password(replica);
    if (!is_needless && !context->local->is_up_to_date && !held_logins_admit(client, name, password)) {
        command_end_as(context, COMMAND_IS_HELD);
        return COMMAND_LOGIN_LATER;
    }
    struct user_account *account = is_needless ? NULL : find_account(replica, name, password, is_open);
    if (account != NULL) {
        held_logins_note_right(client);
        access_become(client, account);
        audit_login(replica, &client->info, name, false);
        return COMMAND_LOGIN_DONE;
    }
    if (!context->local->is_up_to_date && replica->raft != NULL) {
        command_end_as(context, COMMAND_NEEDS_READ_INDEX);
        return COMMAND_LOGIN_LATER;
    }
    if (is_needless) {
        return COMMAND_LOGIN_NEEDLESS;
    }
    client->held_logins->has_failed_login = true;
    log_failure(context, name);
    audit_login(replica, &client->info, name, true);
    return COMMAND_LOGIN_WRONG;
}
