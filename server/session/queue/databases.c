/* databases.c: which database a client's requests are for.
 *
 * A request gets the database of its connection when it begins: a SELECT in front of it has run by then. A
 * SELECT between MULTI and EXEC counts for the commands behind it, and for the connection if the EXEC is
 * carried out. So nothing behind such an EXEC begins before its answer.
 *
 * Until all members know databases, there is only number 0. Clients send much without waiting for answers,
 * and some do not look at them. After a refused SELECT, FLUSHDB would empty the wrong database, and is
 * refused too. Other commands are carried out: applications that keep to one database work so, whatever its
 * number.
 */
#include "databases.h"

#include "client.h"
#include "replica_state.h"

#include "command_rows.h"
#include "commands_databases.h"
#include "transaction_walk.h"

bool databases_are_known(struct replica_client *client, uint64_t number)
{
    if (client->first_slot < client->select_end && client->select_end <= number) {
        return false;
    }
    if (client_slot(client, number)->selects) {
        client->select_end = number + 1;
    }
    return true;
}

void databases_choose(struct replica_client *client, struct slot *slot)
{
    if (client->kind == CLIENT_REMOTE) {
        return; /* they were chosen at its node */
    }
    if (client->kind == CLIENT_INTERNAL) {
        client->info.selection.database = command_codec_database(slot->encoded);
        return;
    }
    if (!transaction_is(slot->command)) {
        command_codec_set_database(slot->encoded, client->info.selection.database);
        return;
    }
    struct argument_list arguments = {0};
    struct command_call call;
    (void)command_call_read(slot->encoded, command_codec_whole_size(slot->encoded), &arguments, &call);
    transaction_enter(slot->encoded, call.arguments, call.count, client->info.selection);
    argument_list_deinit(&arguments);
}

bool databases_refuse(const struct selection *selection, const struct command_call *call)
{
    struct selection inside = *selection;
    if (selection->was_refused) {
        FOR_EACH_COMMAND (walk, call) {
            if (inside.was_refused && walk.call.command->opcode == OPCODE_flushdb) {
                return true;
            }
            (void)command_selects(&walk.call, &inside);
        }
    }
    return false;
}
