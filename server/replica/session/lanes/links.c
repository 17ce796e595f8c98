/* links.c: see links.h. */
#include "links.h"

#include "access.h"
#include "allocate.h"
#include "batch.h"
#include "command_text.h"
#include "ended_subscriptions.h"
#include "forwarding.h"
#include "gateway_row.h"
#include "gateway_story.h"
#include "internal_writes.h"
#include "late_writes.h"
#include "link_facts.h"
#include "logged_way.h"
#include "membership.h"
#include "minimum.h"
#include "peers.h"
#include "replica_state.h"
#include "resuming.h"
#include "sentinel.h"
#include "shortcut.h"
#include "snapshot.h"
#include "standby.h"
#include "statistics.h"
#include "storage_hash.h"
#include "subscribers.h"
#include "users_lease.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    PONG_MS = 50, /* a ping may stand behind much else, so other frames are answered, too */
    NODES_MS = 1000,
    SILENT_MS_MAX = 10 * 1000, /* of a gateway: then its workers get no more jobs */
    WRITES_MAX = 1000,         /* then releases are dropped */
};

/* Returns the number of its internal write. */
static uint64_t change_table(const struct gateway_link *link, enum gateway_change kind, struct argument more)
{
    const struct command *command = command_by_opcode(COMMAND_OPCODE_GATEWAY);
    struct byte_buffer change = {0};
    byte_buffer_append(&change, &(uint8_t){(uint8_t)kind}, 1);
    byte_buffer_append(&change, &link->is, sizeof link->is);
    byte_buffer_append(&change, more.bytes, more.size);
    const struct argument arguments[] = {command_name_argument(command), argument_of_buffer(&change)};
    const uint64_t number =
        internal_writes_add(link->client->replica, &(struct command_call){command, arguments, 2, 0});
    byte_buffer_deinit(&change);
    return number;
}

bool links_are_taken(const struct replica *replica)
{
    return !replica->shutting_down && !replica->stopping && !replica->membership->left;
}

void links_open(struct replica_client *client, const struct gateway_record *record)
{
    assert(client->link == NULL && !client_is_lane(client) && record->id == 0);
    struct gateway_link *link = client->link = allocate(sizeof *link);
    *link = (struct gateway_link){.client = client, .is = *record};
    TAILQ_INIT(&link->ready);
    TAILQ_INIT(&link->ended);
    LIST_INSERT_HEAD(&client->replica->sessions->links->all, link, of_all);
    link->writes_end = change_table(link, GATEWAY_ATTACHES, (struct argument){0});
}

/* ---- what the gateway hears of the cluster ---- */

static void add_address(struct byte_buffer *text, const struct peer *peer, const char *host, uint16_t port)
{
    char address[BUS_HOST_BYTES_MAX + sizeof "  :65535" GATEWAY_STANDBY];
    if (host[0] != '\0') {
        byte_buffer_append(
            text, address,
            (size_t)snprintf(address, sizeof address,
                             standby_is(peer) ? " " GATEWAY_STANDBY " %s:%" PRIu16 : " %s %" PRIu16, host,
                             port));
    }
}

void links_describe_nodes(const struct replica_client *client, struct byte_buffer *text)
{
    const struct replica *replica = client->replica;
    char head[64];
    byte_buffer_append(text, head,
                       (size_t)snprintf(head, sizeof head, "%016" PRIx64 "%016" PRIx64 " %s",
                                        replica->identity.cluster_id[0], replica->identity.cluster_id[1],
                                        replica_leads(replica) ? "leader" : "follower"));
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (standby_is(peer) && client->link == NULL) { /* only FRAME_NODES names it */
            continue;
        }
        const struct bus_listener_address *address =
            peers_client_address(replica, peer->member.node_id, client->info.listener);
        const struct bus_plain_address *plain =
            client->info.is_plain ? sentinel_standalone_address(replica, &client->info, peer) : NULL;
        if (plain != NULL) {
            add_address(text, peer, plain->host, plain->port);
        } else if (address != NULL) {
            add_address(text, peer, address->host, address->port);
        } else if (client->link != NULL && !peer->is_self && !peer->hello_known) {
            command_text_append(text, GATEWAY_UNMET);
        }
    }
    for (uint32_t i = 0; i < replica->membership->members.forced_count; i++) {
        const uint64_t *id = replica->membership->members.forced[i].cluster_id;
        command_text_append(text, GATEWAY_REPLACES "%016" PRIx64 "%016" PRIx64, id[0], id[1]);
    }
}

/* A leader that is cut off steps down only after the others have elected a new one. */
static bool is_in_contact(const struct replica *replica)
{
    uint32_t voters = 0, heard = 0;
    if (!replica_leads(replica)) {
        return replica_has_fresh_leader(replica);
    }
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (membership_is_voter(replica, peer->member.node_id)) {
            voters++;
            heard +=
                peer->is_self || replica->now_ms - peer->heard_ms <= replica->options.election_timeout_ms / 2;
        }
    }
    return heard > voters / 2;
}

/* Writes wait, and none has been decided for a while: a disk may hang. If all of the log is applied, they
 * only wait for a script. */
static bool is_stalled(const struct replica *replica)
{
    struct links *links = replica->sessions->links;
    const bool leads = replica_leads(replica);
    const uint64_t done = leads ? raft_get_commit(replica->raft) : replica->forwarding->first;
    if (done != links->done || map_get_meta(replica->map)->applied_index == raft_last_index(replica->raft) ||
        done == (leads ? raft_last_index(replica->raft) : replica->forwarding->end) ||
        replica->now_ms < replica->batches->large_entries_until_ms) {
        links->done = done;
        links->done_ms = replica->now_ms;
    }
    return replica->now_ms - links->done_ms > replica->options.election_timeout_ms;
}

static bool can_serve(const struct replica *replica)
{
    return !is_stalled(replica) && is_in_contact(replica) && replica->snapshots->state == SNAPSHOT_NONE;
}

/* Never 0. It tells nothing of the password. */
static uint32_t hash_logins(const struct replica *replica)
{
    const struct bus_users_mark *mark = &replica->sessions->access->mark;
    const struct argument password = argument_of_text(replica->options.default_password);
    const uint64_t of_users = storage_hash_key(replica->options.seed, (const uint8_t *)mark, sizeof *mark);
    return (uint16_t)storage_hash_key(of_users, password.bytes, password.size) + 1u;
}

/* Otherwise a subscriber who gets no messages would go on from a place that no node has kept. */
static void maybe_send_place(struct gateway_link *link)
{
    const struct replica *replica = link->client->replica;
    const struct message_place place = channels_handed_place(replica);
    struct byte_buffer behind = {0};
    if (link->lanes_capacity == 0 || !channels_have_subscribers_here(replica) || !TAILQ_EMPTY(&link->ended) ||
        !message_place_is_before(link->told_place, place)) {
        return;
    }
    FOR_EACH_CLIENT (client, replica) {
        if (client->lane.link == link->client && client->subscribers->uses_channels &&
            lane_is_behind(client)) {
            byte_buffer_append(&behind, &(uint16_t){client->lane.mark.lane}, sizeof(uint16_t));
        }
    }
    frame_write_two(&link->client->output, FRAME_PLACE, 0,
                    (struct argument){(const uint8_t *)&place, sizeof place}, argument_of_buffer(&behind));
    link->told_place = byte_buffer_size(&behind) == 0 ? place : link->told_place;
    byte_buffer_deinit(&behind);
}

static void maybe_send_pong(struct gateway_link *link)
{
    struct replica_client *client = link->client;
    const uint64_t now_ms = client->replica->now_ms;
    if (now_ms < link->pong_ms + PONG_MS || client->closing ||
        byte_buffer_size(&client->output) > GATEWAY_WINDOW_BYTES) {
        return;
    }
    link->pong_ms = now_ms;
    const struct frame_pong pong = {can_serve(client->replica), hash_logins(client->replica),
                                    link->gate != 0};
    const uint64_t echo_ns =
        link->ping_ns == 0 ? 0 : link->ping_ns + (statistics_clock_ns(client->replica) - link->pinged_ns);
    frame_write_two(&client->output, FRAME_PONG, 0, (struct argument){(const uint8_t *)&pong, sizeof pong},
                    (struct argument){(const uint8_t *)&echo_ns, link->ping_ns == 0 ? 0 : sizeof echo_ns});
    maybe_send_place(link);
    if (now_ms >= link->nodes_ms + NODES_MS) {
        struct byte_buffer text = {0};
        link->nodes_ms = now_ms;
        links_describe_nodes(client, &text);
        frame_write(&client->output, FRAME_NODES, 0, byte_buffer_front(&text), byte_buffer_size(&text));
        byte_buffer_deinit(&text);
    }
    link_note_output(link);
}

/* ---- frames ---- */

static bool has_resuming_lane(const struct gateway_link *link)
{
    FOR_EACH_CLIENT (client, link->client->replica) {
        if (client->lane.link == link->client && !resuming_is_over(client)) {
            return true;
        }
    }
    return false;
}

static void take_load(struct gateway_link *link, struct argument rest)
{
    struct replica *replica = link->client->replica;
    struct load_gateway load;
    if (!frame_take_fixed(&rest, &link->ping_ns, sizeof link->ping_ns)) {
        return;
    }
    link->pinged_ns = statistics_clock_ns(replica);
    if (rest.size > 0 && load_report_read_gateway(rest, &load)) {
        load.id = link->is.id;
        (void)snprintf(load.name, sizeof load.name, "%s", link->is.name);
        load_gateways_add(&replica->statistics->load.gateways, &load);
        link_facts_take(link, load_report_behind_gateway(rest));
    }
}

/* The gateway has opened all its lanes before its first ping. */
static void take_ping(struct gateway_link *link, struct argument body)
{
    link->is_complete = link->is_complete || !has_resuming_lane(link);
    uint8_t lockout = 0;
    (void)frame_take_fixed(&body, &lockout, sizeof lockout);
    take_load(link, body);
    if (lockout != 0 && link->lockout == 0) {
        replica_log(link->client->replica, REPLICA_LOG_WARNING, "gateway-locked-out",
                    "name=%s address=%s reason=\"it could not log in again: see its log\"", link->is.name,
                    link->client->info.address);
    }
    link->lockout = lockout;
}

static bool take_frame(struct gateway_link *link, struct frame frame)
{
    if (frame.kind == FRAME_RELEASE && frame.body.size <= GATEWAY_CHUNK_BYTES) {
        if (internal_writes_left_count(link->client->replica) < WRITES_MAX &&
            gateway_table_keeps_any(link->client->replica->gateways, link->is.id, frame.body)) {
            (void)change_table(link, GATEWAY_RELEASES, frame.body);
        }
    } else if (frame.kind == FRAME_LEAVE && !link->leaves) {
        link->leaves = true;
        (void)change_table(link, GATEWAY_LEAVES, (struct argument){0});
    } else if (frame.kind == FRAME_PING) {
        take_ping(link, frame.body);
    } else if (frame.kind == FRAME_RECEIPT) {
        const bool is_sound = shortcut_take_receipt(link, frame.body);
        ended_subscriptions_note_receipt(link);
        return is_sound;
    } else {
        return lanes_take_frame(link, frame);
    }
    return true;
}

bool links_take_frames(struct gateway_link *link, const struct argument *arguments, uint32_t count)
{
    struct replica_client *client = link->client;
    struct argument rest = arguments[0];
    struct frame frame;
    bool is_sound = count == 1 && link->is.id != 0;
    link->had_secret = false;
    late_writes_note_frames(client);
    client->info.last_command_ms = client->replica->now_ms;
    while (is_sound && rest.size > 0 && !client->closing) {
        is_sound = frame_take(&rest, &frame) && take_frame(link, frame);
    }
    if (!is_sound) {
        replica_log(client->replica, REPLICA_LOG_WARNING, "gateway-dropped",
                    "name=%s reason=\"protocol error\"", link->is.name);
        client_cut_off(client->replica, client);
    }
    maybe_send_pong(link);
    return link->had_secret;
}

/* ---- the turn ---- */

static void maybe_ask_for_key(struct replica *replica, struct gateway_link *link,
                              const struct known_gateway *known)
{
    uint8_t key[sizeof known->key];
    if (!known->has_key && !link->asks_for_key) {
        link->asks_for_key = true;
        replica->io.fill_random(replica->io.context, key, sizeof key);
        link->writes_end = change_table(link, GATEWAY_GETS_SECRET_KEY, (struct argument){key, sizeof key});
    }
}

static void follow_key(struct replica *replica, struct gateway_link *link)
{
    const struct known_gateway *known = gateway_table_find(replica->gateways, link->is.id);
    maybe_ask_for_key(replica, link, known);
    if (known->has_key) {
        link->has_key = true;
        lanes_mark_all_ready(link);
    }
}

/* It waits for its key, so that its first logins already get their tokens. */
static void finish_attaching(struct replica *replica, struct gateway_link *link)
{
    const struct known_gateway *known = gateway_table_find_secret(replica->gateways, &link->is);
    if (known == NULL || known->is.generation != link->is.generation ||
        known->is.process_id != replica->process_id) {
        client_cut_off(replica, link->client);
        return;
    }
    maybe_ask_for_key(replica, link, known);
    if (internal_writes_done_count(replica) < link->writes_end) {
        return;
    }
    assert(link->is.id == 0 && known->is.id != 0);
    link->is.id = known->is.id;
    gateway_story_note_attached(replica, link->is.id);
    struct relay *relay = &replica->channels->relay;
    if (link->is.generation > 1 && relay->message_index != 0) { /* its last node may not have done this */
        link->gate = relay_announce_entry(replica, relay, 0);
        link->gate = max_u64(link->gate, users_lease_await(replica, relay));
    }
    gateway_row_write_flights(known, &link->client->output);
    frame_write(&link->client->output, FRAME_ATTACHED, 0, (const uint32_t[]){link->is.id, GATEWAY_LEVEL},
                2 * sizeof(uint32_t));
    link_note_output(link);
    replica_log(replica, REPLICA_LOG_INFO, "gateway-attached", "name=%s address=%s", link->is.name,
                link->client->info.address);
}

static bool has_to_go(const struct replica *replica, const struct gateway_link *link)
{
    const struct lane_mark mark = {.gateway = link->is.id, .generation = link->is.generation};
    return !links_are_taken(replica) || !gateway_table_admits(replica->gateways, &mark) ||
           replica->now_ms - link->client->info.last_command_ms > SILENT_MS_MAX;
}

bool links_flush(struct replica *replica)
{
    size_t complete_count = 0;
    FOR_EACH_LINK (link, replica) {
        if (link->client->closing) {
            continue;
        }
        if (has_to_go(replica, link)) {
            client_cut_off(replica, link->client);
        } else if (link->is.id == 0 && internal_writes_done_count(replica) >= link->writes_end) {
            finish_attaching(replica, link);
        }
        if (link->is.id != 0 && !link->has_key && !link->client->closing) {
            follow_key(replica, link);
        }
        if (link->gate != 0 && link->gate <= replica->channels->relay.confirmed) {
            link->gate = link->pong_ms = 0;
            maybe_send_pong(link);
        }
        lanes_flush(link);
        complete_count += link->is_complete && !link->client->closing;
    }
    if (logged_way_expects_gateways(replica)) {
        logged_way_note_gateways_here(replica, complete_count);
    }
    lanes_admit(replica);
    return !LIST_EMPTY(&replica->sessions->links->all);
}

static void tick(struct replica *replica)
{
    shortcut_tick(replica);
    link_facts_tick(replica);
    lanes_parse_held(replica->sessions->links);
}

static bool is_busy(const struct replica *replica)
{
    FOR_EACH_LINK (link, replica) {
        if (lanes_can_flush(link)) {
            return true;
        }
    }
    return !TAILQ_EMPTY(&replica->sessions->links->held);
}

static void start(struct replica *replica)
{
    TAILQ_INIT(&replica->sessions->links->held);
    TAILQ_INIT(&replica->sessions->links->asking);
    TAILQ_INIT(&replica->sessions->links->shortcut.waiting);
}

static void destroy(struct replica *replica)
{
    shortcut_deinit(replica);
    byte_buffer_deinit(&replica->sessions->links->facts);
}

static void on_close(struct replica *replica, struct replica_client *client)
{
    struct gateway_link *link = client->link;
    if (client->lane.link != NULL) {
        lanes_free(client->lane.link->link->lanes[client->lane.mark.lane]);
    }
    if (link == NULL) {
        return;
    }
    lanes_close_all(link);
    shortcut_note_closed(link);
    if (links_are_taken(replica) &&
        gateway_table_admits(replica->gateways, &(struct lane_mark){.gateway = link->is.id,
                                                                    .generation = link->is.generation})) {
        (void)change_table(link, GATEWAY_DETACHES, (struct argument){0});
    }
    replica->sessions->links->has_new_facts |= link->facts.id != 0;
    LIST_REMOVE(link, of_all);
    client->link = NULL;
    free(link);
}

/* Their subscribers would miss the messages of the entries that it covers. */
static void note_snapshot(struct replica *replica)
{
    FOR_EACH_LINK (link, replica) {
        client_cut_off(replica, link->client);
    }
}

unsigned replica_gateway_lockouts(const struct replica *replica)
{
    unsigned lockouts = 0;
    FOR_EACH_LINK (link, replica) {
        lockouts |= link->lockout;
    }
    return lockouts;
}

const struct feature links_feature = {.node_bytes = sizeof(struct links),
                                      .start = start,
                                      .destroy = destroy,
                                      .deadline_ms = shortcut_deadline_ms,
                                      .close = on_close,
                                      .tick = tick,
                                      .is_busy = is_busy,
                                      .note_snapshot = note_snapshot,
                                      .check = lanes_check};

/* ---- for people ---- */

void links_fill_view(const struct replica *replica, struct node_view *view)
{
    view->clients_connected += replica->sessions->links->lanes_count;
    FOR_EACH_LINK (link, replica) {
        view->clients_connected--;
    }
    link_facts_fill_view(replica, view);
}
