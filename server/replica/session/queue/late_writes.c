/* late_writes.c: see late_writes.h.
 *
 * The end of a connection is read after its requests, so the socket has to be asked. That is a system call,
 * and is made only for connections that are older than the contact with the cluster. It is put off until
 * their next request, because the end may still be on its way behind a large value.
 *
 * Behind a long pipeline the end cannot even leave the client's machine. So while much is arriving, the
 * connection is read ahead and its writes wait. That ends after a second, since a client may send without a
 * pause. A gateway's connection does not wait: the log refuses its commands once the gateway has moved on.
 */
#include "late_writes.h"

#include "forwarding.h"
#include "minimum.h"
#include "replica_state.h"

enum { READ_AHEAD_MS_MAX = 1000, READ_AHEAD_LOOK_MS = 10 };

struct late_writes {
    uint64_t contact_ms, term; /* when this node was last in touch, and in which term */
    bool is_out_of_touch;
    bool has_backlog; /* connections of that time may not be accepted yet */
    uint64_t look_ms; /* when the connections are looked at that have sent nothing since; 0: none is left */
    uint64_t ahead_look_ms; /* the same for those that are read ahead */
    uint64_t lost_term;
};

struct client_late_writes {
    enum { TRUSTED, IN_DOUBT, READ_AHEAD, LEFT } state;
    uint64_t lost_term;      /* in which this node has lost touch */
    uint64_t ahead_until_ms; /* 0: little was arriving at the last look */
};

static void doubt(struct replica_client *client)
{
    if (client->connection != NULL && client->late_writes->state == TRUSTED) {
        *client->late_writes = (struct client_late_writes){
            .state = IN_DOUBT, .lost_term = client->replica->sessions->late_writes->lost_term};
    }
}

static bool maybe_read_ahead(struct replica_client *client)
{
    const struct replica *replica = client->replica;
    struct late_writes *late = replica->sessions->late_writes;
    uint64_t *until_ms = &client->late_writes->ahead_until_ms;
    if (client->link != NULL || replica->io.read_ahead == NULL ||
        !replica->io.read_ahead(client->connection)) {
        *until_ms = 0;
        return false;
    }
    *until_ms = *until_ms == 0 ? replica->now_ms + READ_AHEAD_MS_MAX : *until_ms;
    if (late->ahead_look_ms == 0) {
        late->ahead_look_ms = replica->now_ms + READ_AHEAD_LOOK_MS;
    }
    return replica->now_ms < *until_ms;
}

static void look_at(struct replica_client *client)
{
    struct replica *replica = client->replica;
    if (client->late_writes->state != IN_DOUBT) {
        return;
    }
    if (!client->open || client->has_hung_up ||
        (replica->io.has_hung_up != NULL && replica->io.has_hung_up(client->info.file_descriptor))) {
        client->late_writes->state = LEFT;
        replica->forwarding->look_ms = replica->now_ms; /* before anything is sent again */
    } else if (maybe_read_ahead(client)) {
        client->late_writes->state = READ_AHEAD;
    } else if (!replica->sessions->late_writes->is_out_of_touch) {
        client->late_writes->state = TRUSTED;
    }
}

static void look_again(struct replica_client *client)
{
    if (client->late_writes->state == READ_AHEAD) {
        client->late_writes->state = IN_DOUBT;
        look_at(client);
        replica_wake(client->replica);
    }
}

static void look_at_writers(struct replica *replica)
{
    FOR_EACH_CLIENT (client, replica) {
        if (client->proposed_count > 0) {
            look_at(client);
        }
    }
}

static bool is_recent(const struct replica *replica, uint64_t contact_ms, uint64_t now_ms)
{
    return now_ms <= contact_ms + replica->options.election_timeout_ms / 2;
}

static void maybe_lose_touch(struct replica *replica, uint64_t now_ms)
{
    struct late_writes *late = replica->sessions->late_writes;
    if (late->is_out_of_touch || replica->is_alone ||
        is_recent(replica, max_u64(late->contact_ms, replica->started_ms), now_ms)) {
        return;
    }
    late->is_out_of_touch = late->has_backlog = true;
    late->look_ms = 0;
    late->lost_term = late->term;
    FOR_EACH_CLIENT (client, replica) {
        doubt(client);
    }
    look_at_writers(replica);
}

static void note_contact(struct replica *replica, uint64_t now_ms)
{
    struct late_writes *late = replica->sessions->late_writes;
    if (replica->raft == NULL || raft_leader(replica->raft) == RAFT_NODE_NONE) {
        return;
    }
    late->contact_ms = replica_is_leader(replica) ? raft_quorum_contact_ms(replica->raft)
                                                  : raft_leader_contact_ms(replica->raft);
    late->term = raft_get_term(replica->raft);
    if (late->is_out_of_touch && is_recent(replica, late->contact_ms, now_ms)) {
        late->is_out_of_touch = false;
        late->look_ms = now_ms + replica->options.election_timeout_ms;
        look_at_writers(replica);
    }
}

bool late_writes_are_dropped(const struct replica_client *client)
{
    const struct replica *replica = client->replica;
    return client->late_writes->state == LEFT && !replica->is_alone &&
           !(replica_is_leader(replica) && raft_get_term(replica->raft) == client->late_writes->lost_term);
}

bool late_writes_forbid(struct replica_client *client, const struct command *command)
{
    const bool writes = late_writes_include(command);
    struct replica_client *connected = client->lane.link != NULL ? client->lane.link : client;
    maybe_lose_touch(client->replica, client->replica->now_ms);
    if (writes || (command->flags & COMMAND_LOCAL) == 0) {
        look_at(connected);
    }
    return writes && !client->lane.puts_back && late_writes_are_dropped(connected);
}

bool late_writes_hold(const struct replica_client *client, const struct command *command)
{
    return client->late_writes->state == READ_AHEAD && late_writes_include(command);
}

bool late_writes_is_out_of_touch(const struct replica *replica)
{
    return replica->sessions->late_writes->is_out_of_touch;
}

static void open_client(struct replica *replica, struct replica_client *client)
{
    if (replica->sessions->late_writes->has_backlog) {
        doubt(client);
    }
}

static void close_client(struct replica *replica, struct replica_client *client)
{
    (void)replica;
    look_again(client);
    look_at(client);
}

/* The process may have been frozen within this turn, so the clock is read again. */
static void tick(struct replica *replica)
{
    const uint64_t now_ms = max_u64(replica->now_ms, replica_now_us(replica) / 1000);
    maybe_lose_touch(replica, now_ms);
    note_contact(replica, now_ms);
    struct late_writes *late = replica->sessions->late_writes;
    if (late->ahead_look_ms != 0 && replica->now_ms >= late->ahead_look_ms) {
        late->ahead_look_ms = 0;
        FOR_EACH_CLIENT (client, replica) {
            look_again(client);
        }
    }
}

static uint64_t deadline_ms(const struct replica *replica)
{
    const uint64_t look_ms = replica->sessions->late_writes->ahead_look_ms;
    return look_ms == 0 ? UINT64_MAX : look_ms;
}

static void end_turn(struct replica *replica)
{
    struct late_writes *late = replica->sessions->late_writes;
    if (late->look_ms == 0) {
        return;
    }
    if (replica->now_ms < late->look_ms) {
        late->has_backlog = late->has_backlog && replica->io.has_unaccepted != NULL &&
                            replica->io.has_unaccepted(replica->io.context);
        return;
    }
    late->look_ms = 0;
    late->has_backlog = false;
    FOR_EACH_CLIENT (client, replica) {
        look_at(client);
    }
}

const struct feature late_writes_feature = {
    .node_bytes = sizeof(struct late_writes),
    .client_bytes = sizeof(struct client_late_writes),
    .open = open_client,
    .close = close_client,
    .tick = tick,
    .end_turn = end_turn,
    .deadline_ms = deadline_ms,
};
