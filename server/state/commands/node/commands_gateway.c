/* commands_gateway.c: the subcommands of GATEWAY. The session runs them (server/replica/session/lanes). */
#include "command.h"
#include "command_local.h"
#include "node_rows.h"

enum { FLAGS = COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE };

static void run_in_session(struct command_context *context)
{
    if (context->local->run_gateway != NULL) {
        context->local->run_gateway(context);
    } else {
        reply_error(context->reply, "ERR gateways cannot be served here");
    }
}

const struct command_subcommand COMMAND_GATEWAY_SUBCOMMANDS[] = {
    {"attach", 6, FLAGS, run_in_session,
     "Turns this connection into the link that carries the clients of a gateway.",
     "version secret generation name", NULL, NULL},
    {"help", 2, COMMAND_LOADING | COMMAND_STALE, command_help, "Prints this help.", "", NULL, NULL},
    {"nodes", 2, FLAGS, run_in_session, "Waits for a leader, and returns the addresses of the members.", "",
     NULL, "O(N) where N is the number of nodes"},
    {NULL, 0, 0, NULL, NULL, NULL, NULL, NULL},
};
