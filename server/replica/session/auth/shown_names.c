/* shown_names.c: who sees the names of keys and clients in the top lists.
 *
 * To see clients, a user needs CLIENT LIST. To see a key, it needs HOTKEYS GET and the right to read it.
 */
#include "client.h"
#include "node_rows.h"
#include "old_rights.h"
#include "replica.h"
#include "replica_state.h"

static bool may_run(const struct replica_client *client, uint16_t opcode, const char *subcommand)
{
    const struct command *command = command_by_opcode(opcode);
    const struct argument arguments[] = {command_name_argument(command), argument_of_text(subcommand)};

    return access_allows(client,
                         &(struct command_call){command, arguments, 2, client->info.selection.database});
}

/* The password of a provisional login may have been removed. */
static bool is_login_trusted(const struct replica_client *client)
{
    const struct provisional_login *login = client->access->provisional;

    return login == NULL || !old_rights_matter(client->replica) ||
           (login->is_accepted && old_rights_is_answered(client->replica, login->question));
}

bool replica_client_awaits_names(const struct replica_client *client)
{
    return !is_login_trusted(client) &&
           old_rights_wait_briefly(client->replica, client->access->provisional->question) != USERS_ARE_KNOWN;
}

struct node_view_reader replica_client_as_reader(const struct replica_client *client)
{
    if (!is_login_trusted(client)) {
        return (struct node_view_reader){0};
    }
    return (struct node_view_reader){.client = client,
                                     .may_see_key =
                                         may_run(client, OPCODE_hotkeys, "get") ? access_may_read : NULL,
                                     .may_see_clients = may_run(client, OPCODE_client, "list")};
}
