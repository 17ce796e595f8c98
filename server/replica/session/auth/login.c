/* login.c: a client logs in.
 *
 * This node may be behind, so the command waits for a read index. If none comes soon, a password that the
 * node knows makes a provisional login. One that it does not know waits on: its user may just have been made.
 */
#include "login.h"

#include "access.h"
#include "audit.h"
#include "client.h"
#include "held_logins.h"
#include "replica_state.h"

#include "command_local.h"
#include "command_rows.h"
#include "command_text.h"

#include <string.h>

bool login_has_password(const struct command_call *call)
{
    for (uint32_t i = 2; call->command->opcode == OPCODE_hello && i < call->count; i += 2) {
        if (command_word_is(&call->arguments[i], "auth")) {
            return true;
        }
    }
    return call->command->opcode == OPCODE_auth;
}

/* A gateway's client needs its token with the reply. The web UI and Sentinel ports show only the status. */
enum users_wait login_hold(const struct replica_client *client)
{
    const struct users_question question = old_rights_question_of(client);
    if (client_is_lane(client)) {
        return old_rights_wait(client->replica, question);
    }
    const bool shows_only_status = client->connection == NULL || client->info.is_sentinel;
    return shows_only_status ? USERS_ARE_KNOWN : old_rights_wait_briefly(client->replica, question);
}

struct user_account *login_find_account(const struct replica *replica, const struct argument *name,
                                        const struct argument *hash)
{
    const bool is_default =
        name->size == strlen(USER_DEFAULT_NAME) && memcmp(name->bytes, USER_DEFAULT_NAME, name->size) == 0;
    if (is_default && access_needs_password(replica) && access_is_open(replica->sessions->access) &&
        !password_hash_is(hash, replica->options.default_password)) {
        return NULL;
    }
    return user_store_log_in(&replica->sessions->access->store, name, hash);
}

void login_note_failure(struct replica_client *client, enum acl_log_reason reason, const char *object,
                        const struct argument *name)
{
    /* What is no user's name may be a password in the wrong place, as in redis://PASSWORD@HOST. */
    const bool is_shown =
        reason == ACL_LOG_CERTIFICATE ||
        user_store_find(&client->replica->sessions->access->store, name->bytes, name->size) != NULL;
    const struct argument user = is_shown ? *name : argument_of_text("(unknown)");
    access_log(client,
               (struct acl_log_event){.reason = reason, .object = argument_of_text(object), .user = user});
    audit_login(client->replica, &client->info, &user, true);
}

static void keep_password(struct replica_client *client, const struct argument *hash)
{
    struct provisional_login *login =
        access_make_provisional(client, PROOF_PASSWORD, client->access->account->name);
    assert(hash->size <= sizeof login->hash);
    memcpy(login->hash, hash->bytes, hash->size);
    login->is_accepted = true;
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
    const bool is_needless = user == NULL && !replica_wants_login(replica);
    const bool is_certain = context->local->is_up_to_date
                                ? context->mode != COMMAND_AS_STALE_READ
                                : old_rights_is_answered(replica, old_rights_question_of(client));
    if (!is_needless && !context->local->is_up_to_date && !held_logins_admit(client, name, password)) {
        command_end_as(context, COMMAND_IS_HELD);
        return COMMAND_LOGIN_LATER;
    }
    struct user_account *account = is_needless ? NULL : login_find_account(replica, name, password);
    if (account != NULL) {
        held_logins_note_right(client);
        access_become(client, account);
        if (!is_certain) {
            keep_password(client, password);
        }
        audit_login(replica, &client->info, name, false);
        return COMMAND_LOGIN_DONE;
    }
    if (!is_certain && !context->local->is_up_to_date && replica->raft != NULL) {
        command_end_as(context, COMMAND_NEEDS_READ_INDEX);
        return COMMAND_LOGIN_LATER;
    }
    if (is_needless) {
        return COMMAND_LOGIN_NEEDLESS;
    }
    client->held_logins->has_failed_login = true;
    login_note_failure(client, ACL_LOG_AUTH, context->command->opcode == OPCODE_auth ? "AUTH" : "HELLO",
                       name);
    return COMMAND_LOGIN_WRONG;
}
