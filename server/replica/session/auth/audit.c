/* audit.c: see audit.h. */
#include "audit.h"

#include "client.h"
#include "login_log.h"
#include "replica.h"
#include "replica_state.h"
#include "shown_text.h"
#include "transaction_walk.h"

#include <string.h>

enum { ORDER_TEXT_BYTES_MAX = 200 };

struct audit {
    struct login_log logins;
};

/* The hash of a password, or a password that stands in place of a user's name. Only its mark is shown. */
static bool is_password(const struct command *command, const struct argument *word)
{
    static const char MARKS[] = {'#', '!', '>', '<'};
    return command->secrets != SECRETS_NONE && word->size > 0 &&
           memchr(MARKS, word->bytes[0], sizeof MARKS) != NULL;
}

static void tell_order(struct replica *replica, const struct client_info *client,
                       const struct command *command, const struct argument *arguments, uint32_t count)
{
    char text[ORDER_TEXT_BYTES_MAX], name[SHOWN_NAME_BYTES_MAX];
    size_t size = shown_text_add(text, 0, sizeof text, command->name, strlen(command->name));
    for (uint32_t i = 1; i < count && size < sizeof text - 2; i++) {
        text[size++] = ' ';
        size = shown_text_add(text, size, sizeof text, arguments[i].bytes,
                              is_password(command, &arguments[i]) ? 1 : arguments[i].size);
    }
    const char *user = client->user == NULL ? "" : client->user;
    shown_text_name(name, user, strlen(user));
    replica_log(replica, REPLICA_LOG_INFO, "order", "client=%s user=\"%s\" command=\"%s\"", client->address,
                name, text);
}

void audit_order(struct replica *replica, const struct client_info *client, const struct command *command,
                 const struct argument *arguments, uint32_t count)
{
    if (!transaction_is(command)) {
        tell_order(replica, client, command, arguments, count);
        return;
    }
    struct transaction_walk walk = transaction_begin_walk(arguments, count);
    while (transaction_walk_next(&walk)) {
        if ((walk.call.command->flags & COMMAND_CLEARS) != 0) {
            tell_order(replica, client, walk.call.command, walk.call.arguments, walk.call.count);
        }
    }
}

void audit_begun(struct replica *replica, struct replica_client *client, uint64_t number,
                 const struct command_call *call)
{
    struct slot *slot = client_slot(client, number);
    if (slot_is_in_flight(slot)) {
        slot->needs_audit = false; /* it may come back, and begin again */
        audit_order(replica, &client->info, call->command, call->arguments, call->count);
    }
}

/* ---- logins -------------------------------------------------------------------------------------- */

static const char *event_name(bool has_failed)
{
    return has_failed ? "login-failed" : "login";
}

static enum replica_log_level event_level(bool has_failed)
{
    return has_failed ? REPLICA_LOG_WARNING : REPLICA_LOG_INFO;
}

void audit_login(struct replica *replica, const struct client_info *client, const struct argument *user,
                 bool has_failed)
{
    char name[SHOWN_NAME_BYTES_MAX];
    if (login_log_note(&replica->sessions->audit->logins, client->address, user, has_failed,
                       replica->now_ms)) {
        shown_text_name(name, user->bytes, user->size);
        replica_log(replica, event_level(has_failed), event_name(has_failed), "client=%s user=\"%s\"",
                    client->address, name);
    }
}

/* How many logins there were. */
static void tell_counts(struct replica *replica, uint64_t until_ms)
{
    struct login login;
    while (login_log_next(&replica->sessions->audit->logins, &login, until_ms)) {
        const bool is_known = login.host[0] != '\0';
        replica_log(replica, event_level(login.has_failed), event_name(login.has_failed),
                    is_known ? "client=%s user=\"%s\" more=%llu" : "client=others%s%s more=%llu", login.host,
                    login.user, (unsigned long long)login.count);
    }
}

void replica_tell_of_logins(struct replica *replica)
{
    tell_counts(replica, UINT64_MAX - LOGIN_LOG_INTERVAL_MS);
}

static void end_turn(struct replica *replica)
{
    tell_counts(replica, replica->now_ms);
}

static uint64_t deadline_ms(const struct replica *replica)
{
    const uint64_t due_ms = replica->sessions->audit->logins.due_ms;
    return due_ms == 0 ? UINT64_MAX : due_ms;
}

const struct feature audit_feature = {
    .node_bytes = sizeof(struct audit), .end_turn = end_turn, .deadline_ms = deadline_ms};
