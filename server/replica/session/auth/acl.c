/* acl.c: the command ACL of a client. server/state/rights/acl_commands.h does the work; here is what it needs
 * to know.
 *
 * What changes users runs on the leader, when the log is quiet, as scripts do: so it changes the newest ones.
 * The log gets the change and the answer. Everything else is answered by the node that was asked, and what it
 * tells of users is as of when it was asked (a read index).
 */
#include "acl.h"

#include "access.h"
#include "audit.h"
#include "client.h"
#include "disk_space.h"
#include "replica_state.h"
#include "versions.h"

#include "acl_commands.h"
#include "command_local.h"
#include "command_text.h"

#include <string.h>

static void fill_random(void *context, uint8_t *bytes, size_t size)
{
    const struct replica *replica = context;
    replica->io.fill_random(replica->io.context, bytes, size);
}

static bool read_credential(void *context, enum credential what, struct byte_buffer *to)
{
    const struct replica *replica = context;
    return replica->io.read_credential != NULL && replica->io.read_credential(replica->io.context, what, to);
}

/* No log entry keeps the reply, and no gateway sees it. */
static bool is_private(const struct command_context *context)
{
    const struct replica_client *client = context->session.handle;
    return !client_is_lane(client) && context->mode != COMMAND_IN_ENTRY && context->mode != COMMAND_ON_DRAFT;
}

static bool tells_of_users(const struct argument *subcommand)
{
    static const char *const NAMES[] = {"credential", "dryrun", "getuser", "list", "users"};
    size_t i = 0;
    while (i < sizeof NAMES / sizeof NAMES[0] && !command_word_is(subcommand, NAMES[i])) {
        i++;
    }
    return i < sizeof NAMES / sizeof NAMES[0];
}

/* An older member would not understand the user. `begin`: of the reply. */
static void maybe_refuse_change(struct command_context *context, size_t begin)
{
    struct byte_buffer *change = context->local->users_change, *out = context->reply->out;
    const struct argument arguments[] = {context->arguments[0], argument_of_buffer(change)};
    const struct command_call call = {command_by_opcode(COMMAND_OPCODE_ADD_USERS), arguments, 2, 0};
    char buffer[COMMAND_ERROR_BYTES_MAX];
    if (versions_refuse_command(context->session.handle->replica, &call, buffer) != NULL) {
        byte_buffer_consume(change, byte_buffer_size(change));
        out->end = out->start + begin;
        reply_error_format(context->reply, "ERR one of these ACL rules %s", strstr(buffer, "needs"));
    }
}

void acl_run(struct command_context *context)
{
    struct replica_client *client = context->session.handle;
    struct replica *replica = client->replica;
    const struct argument *subcommand = &context->arguments[1];
    const bool is_led = context->command->opcode == COMMAND_OPCODE_LED_ACL;
    if (!is_led && !context->local->is_up_to_date && replica->raft != NULL &&
        !client->info.is_administrator && tells_of_users(subcommand)) {
        command_end_as(context, COMMAND_NEEDS_READ_INDEX);
        return;
    }
    if (client->access->account == NULL && command_word_is(subcommand, "whoami")) {
        reply_bulk_text(context->reply, client->info.user);
        return;
    }
    const struct acl_commands commands = {
        .store = is_led ? context->local->users : &replica->sessions->access->store,
        .account = client->access->account,
        .client = &client->info,
        .database = context->database,
        .growth_refusal = disk_space_refuses_growth(replica),
        .default_password = access_needs_password(replica) && access_is_open(replica->sessions->access)
                                ? replica->options.default_password
                                : NULL,
        .log = &replica->sessions->access->log,
        .now_ms = replica->now_ms,
        .unix_time_s = replica->wall_clock_ms / 1000,
        .cluster = (uint32_t)replica->identity.cluster_id[0],
        .fill_random = fill_random,
        .read_credential = is_private(context) ? read_credential : NULL,
        .context = replica,
    };
    const size_t begin = is_led ? byte_buffer_size(context->reply->out) : 0;
    acl_commands_run(&commands, context->arguments, context->arguments_count, context->reply,
                     context->local->users_change);
    if (is_led && byte_buffer_size(context->local->users_change) > 0) {
        maybe_refuse_change(context, begin);
    }
    if (is_led && byte_buffer_size(context->local->users_change) > 0) {
        audit_order(replica, &client->info, context->command, context->arguments, context->arguments_count);
    }
}
