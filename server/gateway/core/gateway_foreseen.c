/* gateway_foreseen.c: requests whose replies the gateway knows: PING, ECHO, and a SELECT that has worked
 * before for this login.
 *
 * They are not in the log, and no node keeps their replies. If a write behind one has run before a failover,
 * the gateway answers it. So they need not end their flight, unless the node refuses them.
 */
#include "commands_databases.h"
#include "gateway_internal.h"
#include "node_rows.h"

enum { DATABASE_BITS = 64 };

static uint64_t bit_of(uint8_t database)
{
    return database < DATABASE_BITS ? UINT64_C(1) << database : 0;
}

void foreseen_describe(const struct gateway_lane *lane, const struct command_call *call,
                       struct flight_request *request)
{
    struct selection chosen;
    if (call->command == NULL || (request->traits & REQUEST_PREPARES) != 0) {
        return;
    }
    if ((call->command->opcode == OPCODE_ping && call->count <= 2) ||
        (call->command->opcode == OPCODE_echo && call->count == 2)) {
        request->traits |= REQUEST_IS_FORESEEN;
    } else if (command_selects(call, &chosen) && (lane->selected & bit_of(chosen.database)) != 0) {
        request->traits = (request->traits & REQUEST_IS_SILENT) | REQUEST_IS_FORESEEN | REQUEST_SELECTS;
        request->database = chosen.database;
    }
}

void foreseen_note_change(struct gateway_lane *lane, const struct command_call *call)
{
    struct selection chosen;
    if (command_selects(call, &chosen)) {
        lane->selected |= bit_of(chosen.database);
    } else if ((call->command->flags & COMMAND_NO_AUTH) != 0) { /* AUTH, HELLO, RESET */
        lane->selected = 0;
    }
}

void foreseen_write_reply(struct gateway_lane *lane, struct byte_buffer *out)
{
    struct argument bytes = argument_of_buffer(&lane->input);
    const struct command_call call = request_traits_parse(&lane->gateway->parser, &bytes);
    struct reply reply = {out, 2};
    if (call.count == 1 || (flight_next_traits(&lane->flight) & REQUEST_SELECTS) != 0) {
        reply_simple(&reply, call.count == 1 ? "PONG" : "OK");
    } else {
        reply_bulk(&reply, call.arguments[1].bytes, call.arguments[1].size);
    }
}
