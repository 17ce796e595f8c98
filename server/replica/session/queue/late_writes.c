/* late_writes.c: see late_writes.h.
 *
 * The end of a connection is read after its requests, so the socket has to be asked. That is a system call,
 * and is made only for connections that are older than the contact with the cluster. It is put off until
 * their next request, because the end may still be on its way behind a large value.
 *
 * Behind a long pipeline the end cannot even leave the client's machine. So while much is arriving, the
 * connection is read ahead and its writes wait. That ends after a second, since a client may send without a
 * pause.
 *
 * A gateway pings all the time. If this node has read nothing of it for a while, the next frames may be old,
 * and a FRAME_HANG_UP may stand behind them. So that connection is read ahead too. Reads wait as well there,
 * because the gateway then soon has nothing more to send.
 */
#include "late_writes.h"

#include "batch.h"
#include "forwarding.h"
#include "minimum.h"
#include "pipeline_order.h"
#include "replica_state.h"

enum {
    READ_AHEAD_MS_MAX = 1000,
    READ_AHEAD_LOOK_MS = 10,
    WAITED_MS_MIN = 50,    /* a client that leaves sooner never meant to wait */
    LINK_SILENCE_MS = 200, /* two pings of a gateway */
};

struct late_writes {
    uint64_t contact_ms, term; /* when this node was last in touch, and in which term */
    bool is_out_of_touch;
    bool has_backlog; /* connections of that time may not be accepted yet */
    uint64_t look_ms; /* when the connections are looked at that have sent nothing since; 0: none is left */
    uint64_t ahead_look_ms; /* the same for those that are read ahead */
    uint64_t lost_term;
};

struct client_late_writes {
    enum { TRUSTED, IN_DOUBT, READ_AHEAD, LEFT, GAVE_UP } state;
    uint64_t lost_term;      /* in which this node has lost touch */
    uint64_t ahead_until_ms; /* 0: little was arriving at the last look */
    uint64_t heard_ms;       /* of a gateway's connection: when it was last known to be read up to date */
};

/* The process may have been frozen within this turn, so the clock is read again. */
static uint64_t read_clock_ms(const struct replica *replica)
{
    return max_u64(replica->now_ms, replica_now_us(replica) / 1000);
}

/* A gateway's client has no connection of its own. */
static const struct client_late_writes *of_connection(const struct replica_client *client)
{
    return (client->lane.link != NULL ? client->lane.link : client)->late_writes;
}

static void doubt(struct replica_client *client)
{
    struct client_late_writes *own = client->late_writes;
    if (client->connection != NULL && own->state == TRUSTED) {
        own->state = IN_DOUBT;
        own->lost_term = client->replica->sessions->late_writes->lost_term;
        own->ahead_until_ms = 0;
    }
}

/* All its writes are looked at together, before any is proposed or sent again. So they leave no gap. */
static void note_left(struct replica_client *client, bool has_given_up)
{
    struct replica *replica = client->replica;
    client->late_writes->state = has_given_up ? GAVE_UP : LEFT;
    replica->forwarding->look_ms = replica->now_ms;
    for (struct batch *batch = replica->batches->unsealed.first; batch != NULL; batch = batch->next) {
        batch->look_ms = replica->now_ms;
    }
    replica_wake(replica);
}

static void look_soon(const struct replica *replica, uint64_t now_ms)
{
    struct late_writes *late = replica->sessions->late_writes;
    if (late->ahead_look_ms == 0) {
        late->ahead_look_ms = now_ms + READ_AHEAD_LOOK_MS;
    }
}

static bool maybe_read_ahead(struct replica_client *client)
{
    const struct replica *replica = client->replica;
    uint64_t *until_ms = &client->late_writes->ahead_until_ms;
    const bool is_wanted = client->link == NULL || *until_ms != 0;
    if (!is_wanted || replica->io.read_ahead == NULL || !replica->io.read_ahead(client->connection)) {
        *until_ms = 0;
        return false;
    }
    *until_ms = *until_ms == 0 ? replica->now_ms + READ_AHEAD_MS_MAX : *until_ms;
    look_soon(replica, replica->now_ms);
    return replica->now_ms < *until_ms;
}

/* A silence while it is read ahead begins nothing anew. Or a node with long turns would never go on. */
static void maybe_note_silence(struct replica_client *link, uint64_t now_ms)
{
    struct client_late_writes *own = link->late_writes;
    if (now_ms > own->heard_ms + LINK_SILENCE_MS && (own->state == TRUSTED || own->state == IN_DOUBT)) {
        own->state = READ_AHEAD;
        own->ahead_until_ms = now_ms + READ_AHEAD_MS_MAX;
        look_soon(link->replica, now_ms);
    }
}

static bool socket_shows_wait(const struct replica_client *client)
{
    const struct replica_io *io = &client->replica->io;
    return client->open && io->silence_before_end_ms != NULL &&
           io->silence_before_end_ms(client->info.file_descriptor) >= WAITED_MS_MIN;
}

static void look_at(struct replica_client *client)
{
    struct replica *replica = client->replica;
    if (client->late_writes->state != IN_DOUBT) {
        return;
    }
    if (!client->open || client->has_hung_up ||
        (replica->io.has_hung_up != NULL && replica->io.has_hung_up(client->info.file_descriptor))) {
        note_left(client, client->link != NULL || socket_shows_wait(client));
    } else if (maybe_read_ahead(client)) {
        client->late_writes->state = READ_AHEAD;
    } else if (!replica->sessions->late_writes->is_out_of_touch) {
        client->late_writes->state = TRUSTED;
    }
}

static void look_again(struct replica_client *client)
{
    struct client_late_writes *own = client->late_writes;
    if (own->state == READ_AHEAD) {
        own->state = IN_DOUBT;
        own->heard_ms = max_u64(own->heard_ms, client->replica->now_ms);
        look_at(client);
        replica_wake(client->replica);
    }
}

static void look_at_writers(struct replica *replica)
{
    FOR_EACH_CLIENT (client, replica) {
        if (client->proposed_count > 0) {
            look_at(client->lane.link != NULL ? client->lane.link : client);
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

/* The end of a connection that is held back is read later than it has come. */
static bool has_waited_in_outage(const struct replica_client *client)
{
    return (client->late_writes->state != TRUSTED || client->waits_for == WAIT_LEADER) &&
           client->first_slot != client->end_slot && !client->throttled &&
           pipeline_order_allows_input(client) &&
           client->replica->now_ms >= client->info.last_command_ms + WAITED_MS_MIN;
}

void late_writes_note_end(struct replica_client *client)
{
    const bool is_news = !client->has_hung_up && client->late_writes->state < LEFT;
    if (client->link != NULL || (is_news && has_waited_in_outage(client))) {
        note_left(client, true);
    }
}

void late_writes_note_frames(struct replica_client *link)
{
    const uint64_t now_ms = read_clock_ms(link->replica);
    if (link->late_writes->heard_ms != 0) {
        maybe_note_silence(link, now_ms);
    }
    link->late_writes->heard_ms = now_ms;
}

void late_writes_give_up(struct replica_client *client)
{
    note_left(client, true);
}

bool late_writes_has_given_up(const struct replica_client *client)
{
    return client->late_writes->state == GAVE_UP;
}

bool late_writes_are_dropped(const struct replica_client *client)
{
    const struct replica *replica = client->replica;
    const struct client_late_writes *own = client->late_writes;
    if (own->state == GAVE_UP || of_connection(client)->state == GAVE_UP) {
        return !client->lane.puts_back && !client_took_shortcut(client);
    }
    return own->state == LEFT && !replica->is_alone &&
           !(replica_is_leader(replica) && raft_get_term(replica->raft) == own->lost_term);
}

/* A gateway that attaches again takes a request for refused if a later one is in the log. So reads go with
 * the writes when its connection has closed. What a blocking command pops goes back anyway. */
bool late_writes_take_back(const struct replica_client *client, const struct command *command)
{
    if (!late_writes_are_dropped(client) || (client_is_lane(client) && client->wait != NULL)) {
        return false;
    }
    return late_writes_include(command) ||
           (client_is_lane(client) && of_connection(client)->state == GAVE_UP);
}

bool late_writes_forbid(struct replica_client *client, const struct command *command)
{
    const bool writes = late_writes_include(command);
    struct replica_client *link = client->lane.link;
    maybe_lose_touch(client->replica, client->replica->now_ms);
    if (link != NULL) {
        maybe_note_silence(link, client->replica->now_ms);
    }
    if (writes || (command->flags & COMMAND_LOCAL) == 0) {
        look_at(link != NULL ? link : client);
    }
    return writes && late_writes_are_dropped(client);
}

bool late_writes_is_read_ahead(const struct replica_client *client)
{
    return of_connection(client)->state == READ_AHEAD;
}

bool late_writes_hold(const struct replica_client *client, const struct command *command)
{
    return late_writes_is_read_ahead(client) &&
           (late_writes_include(command) ||
            (client_is_lane(client) && (command->flags & COMMAND_LOCAL) == 0));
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

static void tick(struct replica *replica)
{
    const uint64_t now_ms = read_clock_ms(replica);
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
