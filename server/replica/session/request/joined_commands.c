/* joined_commands.c: see joined_commands.h. */
#include "joined_commands.h"

#include "access.h"
#include "admission.h"
#include "batch.h"
#include "client.h"
#include "led_requests.h"
#include "once.h"
#include "pipeline_order.h"
#include "replica_state.h"
#include "riding_reads.h"
#include "transaction_walk.h"
#include "uploads.h"

/* A joined command runs twice. So only those join that stand near a script. */
enum {
    BEFORE_SCRIPT_MAX = 256,
    BEHIND_SCRIPT_MAX = 16,
    RECENT_REQUESTS = 1024, /* a connection with a script among so many may send one again */
    BYTES_MAX = 64 * 1024,
};

struct joined_commands {
    bool puts_off; /* a command waits for the end of the turn, so those of other clients must not pass it */
};

struct client_joined_commands {
    uint64_t scripts_end; /* the number behind its last script; 0: it has sent none */
    uint64_t writes_end;  /* ... and behind its last request that most likely writes */
    uint64_t next_script; /* no script stands between the request that begins and this one */
};

static void tick(struct replica *replica)
{
    replica->sessions->joined_commands->puts_off = false;
}

const struct feature joined_commands_feature = {.node_bytes = sizeof(struct joined_commands),
                                                .client_bytes = sizeof(struct client_joined_commands),
                                                .tick = tick};

bool joined_commands_note(struct replica_client *client, uint64_t number)
{
    struct client_joined_commands *joined = client->joined_commands;
    bool *puts_off = &client->replica->sessions->joined_commands->puts_off;
    const struct slot *slot = client_slot(client, number);
    const uint64_t flags = slot->command->flags;
    if (command_runs_script(slot->command)) {
        joined->scripts_end = number + 1;
        joined->writes_end = slot->guess != GUESS_WRITES ? joined->writes_end : number + 1;
        if (client->next_slot < number) {
            replica_wake(client->replica); /* what waits before it may join now */
        }
    } else {
        joined->writes_end = (flags & COMMAND_WRITE) != 0 ? number + 1 : joined->writes_end;
        *puts_off |= joined->scripts_end != 0 && number < joined->scripts_end + RECENT_REQUESTS &&
                     (flags & (COMMAND_LOCAL | COMMAND_BLOCKS)) == 0;
    }
    return *puts_off && (flags & COMMAND_LOCAL) == 0 && client->kind == CLIENT_LOCAL;
}

static bool is_near_script(const struct replica *replica, struct replica_client *client, uint64_t number)
{
    struct client_joined_commands *joined = client->joined_commands;
    if (number >= joined->scripts_end) {
        return !replica_leads(replica) && !client_is_lane(client) && number != client->first_slot &&
               number < joined->scripts_end + BEHIND_SCRIPT_MAX;
    }
    joined->next_script = joined->next_script > number ? joined->next_script : number + 1;
    for (; joined->next_script < client->end_slot; joined->next_script++) {
        const struct slot *slot = client_slot(client, joined->next_script);
        if (slot->state != SLOT_DONE && command_runs_script(slot->command)) {
            return joined->next_script - number <= BEFORE_SCRIPT_MAX;
        }
    }
    return false;
}

/* It does the same inside a transaction, and nothing to its connection. */
static bool is_plain(const struct command_call *call)
{
    const uint64_t special = COMMAND_LOCAL | COMMAND_NOSCRIPT | COMMAND_BLOCKS | COMMAND_CLEARS;
    bool is = true;
    FOR_EACH_COMMAND (walk, call) {
        const struct command *command = walk.call.command;
        is = is && (command->flags & special) == 0 && !once_is(command) &&
             ((command->flags & COMMAND_WRITE) != 0 ? command_has_keys(command)
                                                    : command_may_be_logged(command));
    }
    return is;
}

/* Reads and scripts that only read share a read index instead. */
static bool is_worth_it(const struct replica *replica, const struct replica_client *client)
{
    return replica_leads(replica) ? client->first_slot < client->joined_commands->writes_end
                                  : client->info.is_plain && replica_has_fresh_leader(replica) &&
                                        byte_buffer_size(&client->transaction.watched) == 0;
}

/* As an EXEC, it would be shown to monitors, held by a pause or refused in another way. Or it would not
 * wait for the report of a blocked client that has left. */
static bool would_differ(const struct replica *replica, const struct request *request)
{
    const struct replica_client *client = request->client;
    const struct slot *slot = request->slot;
    char buffer[COMMAND_ERROR_BYTES_MAX];
    return replica->has_monitors || replica->batches->is_paused || slot->ends_watch ||
           slot->bytes > BYTES_MAX || slot->bytes > uploads_threshold_bytes(client) ||
           slot->detour == DETOUR_UPLOAD ||
           (client->access->is_limited && slot->judged != client->access->version &&
            !access_allows(client, &request->call)) ||
           replica->sessions->has_leavers || admission_refuses(replica, &request->call, buffer) != NULL;
}

bool joined_commands_try(struct replica *replica, const struct request *request)
{
    struct replica_client *client = request->client;
    const uint64_t number = request->number;
    if (client->joined_commands->scripts_end <= client->first_slot || replica->raft == NULL ||
        client->wait != NULL || command_runs_script(request->call.command) ||
        !is_near_script(replica, client, number) || !is_worth_it(replica, client) ||
        !request_may(request, STEP_JOIN) || !is_plain(&request->call) || would_differ(replica, request) ||
        !riding_reads_reserve(replica, request)) {
        return false;
    }
    request->slot->detour = DETOUR_WITH_SCRIPTS;
    led_requests_wrap(client, number, &request->call);
    return true;
}
