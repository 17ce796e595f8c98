/* repair_waits.c: see repair_waits.h. */
#include "repair_waits.h"

#include "command_rows.h"
#include "command_text.h"
#include "patience.h"
#include "plain_clients.h"
#include "replica_state.h"
#include "report.h"

enum { RENEW_MS = 20 };

struct repair_waits {
    uint64_t renew_ms;
};

/* The users were in the files that it has given up. */
static bool knows_no_users(const struct replica *replica)
{
    return replica->lacks_map || replica->options.damaged_log != NULL ||
           (replica->options.has_old_files && replica->map == NULL);
}

static bool only_asks_for_state(const struct command_call *call)
{
    const uint16_t opcode = call->command->opcode;

    return opcode == OPCODE_ping || opcode == OPCODE_quit || (opcode == OPCODE_hello && call->count <= 2) ||
           (opcode == OPCODE_raft && call->count == 2 && command_word_is(&call->arguments[1], "status"));
}

bool repair_waits_hold(const struct replica_client *client, const struct command_call *call)
{
    if (knows_no_users(client->replica) && !client->info.is_administrator) {
        return !only_asks_for_state(call);
    }
    return replica_is_repairing(client->replica) &&
           !command_is_local(call->command, call->arguments, call->count);
}

static void renew_waits(struct replica *replica)
{
    struct repair_waits *waits = replica->sessions->repair_waits;

    if (!replica_is_repairing(replica) || replica->now_ms < waits->renew_ms) {
        return;
    }
    waits->renew_ms = replica->now_ms + RENEW_MS;

    const enum bus_repair state = replica->reports->repair.state;

    if ((state == BUS_REPAIR_CHECKING || state == BUS_REPAIR_COPYING) && plain_clients_are_taken(replica) &&
        !replica->shutting_down) {
        patience_restart_all(replica);
    }
}

const struct feature repair_waits_feature = {.node_bytes = sizeof(struct repair_waits), .tick = renew_waits};
