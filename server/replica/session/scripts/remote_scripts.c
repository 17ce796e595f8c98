/* remote_scripts.c: another node has a plain client that sent a script, or an EXEC that is run like one, and
 * this node leads. It runs here, for a client without a connection. What came of it is in the log, from which
 * the other node answers.
 *
 * These scripts may be parts of one pipeline, so they run in the order of their arrival. That holds also for
 * one that has to begin again, and none is given up while this node leads.
 */
#include "remote_scripts.h"

#include "client.h"
#include "client_description.h"
#include "page_reads.h"
#include "patience.h"
#include "peers.h"
#include "replica.h"
#include "replica_state.h"
#include "transaction_walk.h"

struct client_remote_scripts {
    TAILQ_ENTRY(replica_client) link;
};

struct remote_scripts {
    struct client_list clients; /* the open ones, oldest first */
    enum script_busy told;      /* to the other nodes */
    struct {
        enum script_busy busy;
        uint64_t term, until_ms;
    } heard; /* from the leader, who repeats it. So it ends also if a message is lost */
};

struct replica_client *remote_scripts_open(struct replica *replica, struct script_origin origin,
                                           struct argument description, const struct command_call *call)
{
    const struct client_info info = {.is_plain = true, .address = "another-node"};
    struct replica_client *client = replica_client_open(replica, &info, NULL);
    client->kind = CLIENT_REMOTE;
    client_description_take(description, client);
    client->origin = origin;
    client->patient_until_ms = UINT64_MAX;
    client->info.selection.database = call->database;
    if (transaction_is(call->command)) {
        const struct argument *watched = &call->arguments[1];
        byte_buffer_append(&client->transaction.watched, watched->bytes, watched->size);
    }
    TAILQ_INSERT_TAIL(&replica->sessions->remote_scripts->clients, client, remote_scripts->link);
    return client;
}

bool remote_scripts_is_next(const struct replica_client *client)
{
    const struct replica_client *before = TAILQ_PREV(client, client_list, remote_scripts->link);
    return before == NULL || before->first_slot == before->end_slot || before->proposed_count > 0;
}

static bool keeps_up(const struct raft_status *status, uint64_t node_id)
{
    for (uint32_t i = 0; i < status->peers_count; i++) {
        const struct raft_peer_status *peer = &status->peers[i];
        if (peer->id == node_id) {
            return peer->recently_active && peer->match_index + LAG_ENTRIES_MAX >= status->commit;
        }
    }
    return false;
}

/* A message of commands to who does not lead has no other meaning, and says nothing to older versions. Its
 * `first` is an enum script_busy. Its commands do not matter, but there must be one.
 *
 * It gives new time to all requests of its receiver. So a node that lags or is not heard gets none: its
 * requests would wait without end, and not for scripts. */
void remote_scripts_tell_of_wait(struct replica *replica)
{
    if (replica->raft == NULL || raft_leader(replica->raft) != replica->options.node_id) {
        return; /* an older kvd that leads would put it into its log */
    }
    struct raft_payload *payload = raft_payload_create(COMMAND_CODEC_HEADER_BYTES);
    command_codec_write(payload->bytes, COMMAND_OPCODE_ORIGIN, NULL, 0);
    payload->size = COMMAND_CODEC_HEADER_BYTES;
    const struct bus_message message = {.type = BUS_MESSAGE_COMMANDS,
                                        .commands = {.process_id = replica->process_id,
                                                     .term = raft_get_term(replica->raft),
                                                     .first = replica->sessions->remote_scripts->told,
                                                     .payload = payload}};
    struct raft_status status;
    raft_get_status(replica->raft, &status);
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (peer->hello_known && keeps_up(&status, peer->member.node_id)) {
            replica->io.send(replica->io.context, peer->member.node_id, &message);
        }
    }
    raft_payload_unref(payload);
}

void remote_scripts_tell_of_busy(struct replica *replica, enum script_busy busy)
{
    if (replica->sessions->remote_scripts->told != busy) {
        replica->sessions->remote_scripts->told = busy;
        remote_scripts_tell_of_wait(replica);
    }
}

/* The leader sees only how far this node's log has come. */
static bool applies_in_time(const struct replica *replica)
{
    return !replica_is_repairing(replica) && !page_reads_hang(replica) &&
           map_get_meta(replica->map)->applied_index + LAG_ENTRIES_MAX >= raft_get_commit(replica->raft);
}

void remote_scripts_on_wait(struct replica *replica, uint64_t node_id, const struct bus_commands *message)
{
    struct remote_scripts *remote = replica->sessions->remote_scripts;
    if (raft_leader(replica->raft) == node_id && raft_get_term(replica->raft) == message->term) {
        if (applies_in_time(replica)) {
            patience_restart_all(replica);
        }
        remote->heard.busy =
            message->first <= SCRIPT_BUSY_WITH_FUNCTION ? (enum script_busy)message->first : SCRIPT_NOT_BUSY;
        remote->heard.term = message->term;
        remote->heard.until_ms = replica->now_ms + replica->options.command_timeout_ms;
    }
}

enum script_busy remote_scripts_busy_leader(const struct replica *replica)
{
    const struct remote_scripts *remote = replica->sessions->remote_scripts;
    return replica->now_ms < remote->heard.until_ms && remote->heard.term == raft_get_term(replica->raft)
               ? remote->heard.busy
               : SCRIPT_NOT_BUSY;
}

static void end(struct replica *replica, bool all)
{
    struct replica_client *client = TAILQ_FIRST(&replica->sessions->remote_scripts->clients);
    while (client != NULL) {
        struct replica_client *next = TAILQ_NEXT(client, remote_scripts->link);
        if (all || client->first_slot == client->end_slot) {
            replica_client_close(replica, client);
        }
        client = next;
    }
}

void remote_scripts_forget(struct replica *replica)
{
    end(replica, true);
}

/* Those that have run, or cannot, are over. */
static void end_turn(struct replica *replica)
{
    end(replica, false);
}

static void start(struct replica *replica)
{
    TAILQ_INIT(&replica->sessions->remote_scripts->clients);
}

static void close_client(struct replica *replica, struct replica_client *client)
{
    if (client->kind == CLIENT_REMOTE) {
        TAILQ_REMOVE(&replica->sessions->remote_scripts->clients, client, remote_scripts->link);
        client->patient_until_ms = 0;
    }
}

const struct feature remote_scripts_feature = {
    .node_bytes = sizeof(struct remote_scripts),
    .client_bytes = sizeof(struct client_remote_scripts),
    .start = start,
    .close = close_client,
    .end_turn = end_turn,
};
