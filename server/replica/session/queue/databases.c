/* databases.c: which database a client's requests are for.
 *
 * A request gets the database of its connection when it begins: a SELECT in front of it has run by then. A
 * SELECT between MULTI and EXEC counts for the commands behind it, and for the connection if the EXEC is
 * carried out. So nothing behind such an EXEC begins before its answer.
 *
 * Any other SELECT runs while earlier writes are in flight, so that a pipeline shares entries. If one of
 * these comes back, the SELECT is undone, and runs again behind it.
 */
#include "databases.h"

#include "client.h"
#include "replica_state.h"

#include "command_rows.h"
#include "commands_databases.h"
#include "number_parse.h"
#include "transaction_walk.h"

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
    const struct command_call call = command_call_read_own(slot->encoded, &arguments);
    transaction_enter(slot->encoded, call.arguments, call.count, client->info.selection);
    argument_list_deinit(&arguments);
}

static void queue_select(struct replica_client *client, struct slot *slot)
{
    char text[NUMBER_TEXT_BYTES_MAX];
    const struct argument arguments[] = {command_name_argument(slot->command),
                                         {(const uint8_t *)text, number_write_uint64(text, slot->database)}};
    const struct command_call call = {slot->command, arguments, 2, 0};
    command_call_write(client_keep_encoded(slot, command_call_size(&call)), &call);
    byte_buffer_deinit(&slot->reply);
    client_move_slot(client, slot, SLOT_QUEUED);
    slot->detour = DETOUR_NONE;
}

void databases_note_ahead(struct replica_client *client, uint64_t number, const struct command_call *select)
{
    struct slot *slot = client_slot(client, number);
    struct selection chosen = {0};

    (void)command_selects(select, &chosen);
    slot->detour = DETOUR_AHEAD;
    slot->database_before = client->info.selection.database;
    slot->database = chosen.database;
    client->ahead_end = number + 1;
}

void databases_take_back(struct replica_client *client, uint64_t number)
{
    for (; client->ahead_end > number + 1; client->ahead_end--) {
        struct slot *slot =
            client->ahead_end <= client->end_slot ? client_slot(client, client->ahead_end - 1) : NULL;
        if (slot != NULL && slot->detour == DETOUR_AHEAD) {
            client->info.selection.database = slot->database_before;
            queue_select(client, slot);
        }
    }
}
