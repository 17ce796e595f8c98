/* sentinel_events.c: what Sentinel's clients hear of changes. Some follow nothing else.
 *
 *   +switch-master  NAME OLD-HOST OLD-PORT NEW-HOST NEW-PORT
 *   +sentinel       sentinel ID HOST PORT @ NAME MASTER-HOST MASTER-PORT       a member is new to this node
 *   +slave, +sdown  slave HOST:PORT HOST PORT @ NAME MASTER-HOST MASTER-PORT   a replica comes, or goes
 *
 * Each node tells its own subscribers, and each of them the addresses for its listener. The master switches
 * when another leader is known, and once when this node begins to guess. That it names itself between two
 * leaders is not told: clients would close connections that are about to go on.
 *
 * At a plain listener only those hear it who subscribed by name. A pattern there is for an application's
 * messages. But Lettuce listens to its Sentinels by PSUBSCRIBE *, and asks again only after an event. So
 * it hears them at a standalone port, which may be its Sentinel. A gateway, a role port or a replica port is
 * not.
 */
#include "client.h"
#include "command_text.h"
#include "peers.h"
#include "plain_clients.h"
#include "pubsub.h"
#include "sentinel.h"
#include "subscribers.h"

#include <string.h>

enum { LOOK_AGAIN_MS = 1000 }; /* members have a turn each second at least */

/* ---- telling ------------------------------------------------------------------------------------- */

static bool is_for_events(const struct replica_client *client, struct argument pattern)
{
    static const char LETTUCE[] = "Lettuce"; /* frameworks add to the name */
    const struct client_info *info = &client->info;
    const bool is_for_data = client_is_lane(client) || info->expects_role || info->expects_replica;
    return info->is_sentinel || (!is_for_data && command_word_is(&pattern, "*") &&
                                 strncmp(info->library_name, LETTUCE, sizeof LETTUCE - 1) == 0);
}

static void post(struct replica *replica, struct replica_client *client, const struct published *message)
{
    const struct subscriber *subscriber = &client->subscribers->subscriber;
    struct byte_buffer bytes = {0};
    struct reply reply = {&bytes, client->info.protocol};
    if (channel_table_find_subscription(channels_table_of(replica, subscriber), subscriber, CHANNEL_PLAIN,
                                        message->channel) != NULL) {
        delivery_write_message(message, NULL, &reply);
    }
    const struct subscription *pattern = LIST_FIRST(&subscriber->subscriptions[CHANNEL_PATTERN]);
    for (uint64_t steps = 0; pattern != NULL; pattern = LIST_NEXT(pattern, of_subscriber)) {
        const struct argument name = channel_name(pattern->channel);
        if (is_for_events(client, name) && channel_matches(name, message->channel, &steps)) {
            delivery_write_message(message, pattern->channel, &reply);
        }
    }
    if (byte_buffer_size(&bytes) > 0) {
        struct parcel *parcel = parcel_create(client->mail->box.memory, &bytes);
        client_post(replica, client, parcel);
        parcel_unref(parcel);
    }
    byte_buffer_deinit(&bytes);
}

/* False: there is nothing that this client could use. */
typedef bool write_event(const struct replica *replica, const struct client_info *client,
                         const struct peer *peer, const struct sentinel_view_node *master,
                         struct byte_buffer *text);

static bool write_switch(const struct replica *replica, const struct client_info *client,
                         const struct peer *former, const struct sentinel_view_node *master,
                         struct byte_buffer *text)
{
    struct sentinel_view_node old = *master; /* no client looks at it */
    (void)sentinel_describe(replica, client, former, SENTINEL_FOR_DATA, &old);
    command_text_append(text, "%s %s %u %s %u", replica->options.sentinel_master_name, old.host,
                        (unsigned)old.port, master->host, (unsigned)master->port);
    return true;
}

static bool write_sentinel(const struct replica *replica, const struct client_info *client,
                           const struct peer *peer, const struct sentinel_view_node *master,
                           struct byte_buffer *text)
{
    struct sentinel_view_node node;
    if (!sentinel_describe(replica, client, peer, SENTINEL_FOR_QUESTIONS, &node)) {
        return false;
    }
    command_text_append(text, "sentinel %s %s %u @ %s %s %u", node.hex_id, node.host, (unsigned)node.port,
                        replica->options.sentinel_master_name, master->host, (unsigned)master->port);
    return true;
}

static bool write_replica(const struct replica *replica, const struct client_info *client,
                          const struct peer *peer, const struct sentinel_view_node *master,
                          struct byte_buffer *text)
{
    struct sentinel_view_node node;
    if (!sentinel_describe(replica, client, peer, SENTINEL_FOR_READERS, &node)) {
        return false;
    }
    command_text_append(text, "slave %s:%u %s %u @ %s %s %u", node.host, (unsigned)node.port, node.host,
                        (unsigned)node.port, replica->options.sentinel_master_name, master->host,
                        (unsigned)master->port);
    return true;
}

static void tell(struct replica *replica, const char *channel, write_event *write, const struct peer *peer)
{
    struct byte_buffer text = {0};
    FOR_EACH_CLIENT (client, replica) {
        if (!client->info.is_plain || !client_info_is_subscriber(&client->info) || client->closing) {
            continue;
        }
        struct sentinel_view_node master;
        sentinel_describe_master(replica, &client->info, &master);
        if (write(replica, &client->info, peer, &master, &text)) {
            const struct argument words = {.bytes = byte_buffer_front(&text),
                                           .size = byte_buffer_size(&text)};
            post(replica, client, &(struct published){CHANNEL_PLAIN, argument_of_text(channel), words});
            byte_buffer_consume(&text, words.size);
        }
    }
    byte_buffer_deinit(&text);
}

/* ---- noticing ------------------------------------------------------------------------------------ */

static bool write_role_port(const struct replica *replica, const struct client_info *client,
                            const struct peer *peer, const struct sentinel_view_node *master,
                            struct byte_buffer *text)
{
    return sentinel_has_role_port(replica, client, peer) &&
           write_replica(replica, client, peer, master, text);
}

/* As Redis' Sentinel does after a switch. Replica ports stay what they were. */
static void tell_of_new_roles(struct replica *replica)
{
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        if (sentinel_serves_readers(replica, &replica->peers->list[i])) {
            tell(replica, "+slave", write_role_port, &replica->peers->list[i]);
        }
    }
}

static void follow_master(struct replica *replica)
{
    struct sentinel *told = replica->sessions->sentinel;
    const struct peer *master = sentinel_master(replica),
                      *self = peers_find(replica, replica->options.node_id);
    const struct peer *former = peers_find(replica, told->master_id);
    if (former == NULL || (told->has_named_itself && former == master)) {
        former = self;
    }
    const bool has_changed = told->master_id != 0 && told->master_id != master->member.node_id;
    if (has_changed || (told->has_named_itself && master != self)) {
        tell(replica, PUBSUB_SWITCH_MASTER, write_switch, former);
        tell_of_new_roles(replica);
    }
    told->master_id = master->member.node_id;
    told->has_named_itself = false;
}

static void follow_members(struct replica *replica)
{
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        struct peer *peer = &replica->peers->list[i];
        if (!peer->is_self && !peer->is_told_as_sentinel && sentinel_can_name(replica, peer)) {
            peer->is_told_as_sentinel = true;
            tell(replica, PUBSUB_NEW_SENTINEL, write_sentinel, peer);
        }
        /* A restart may be over between two looks, and may change the port. */
        const uint64_t process_id = sentinel_serves_readers(replica, peer) ? peer->hello.process_id : 0;
        if (!peer->is_self && peer->process_told_as_replica != process_id) {
            peer->process_told_as_replica = process_id;
            tell(replica, process_id != 0 ? "+slave" : "+sdown", write_replica, peer);
        }
    }
}

static void end_turn(struct replica *replica)
{
    struct sentinel *told = replica->sessions->sentinel;
    const uint64_t leader = replica->seen.leader;
    if (replica->options.plain.count == 0) {
        return;
    }
    if (leader == RAFT_NODE_NONE) {
        if (told->leader_id != RAFT_NODE_NONE && !plain_clients_are_taken(replica)) {
            told->leader_id = RAFT_NODE_NONE;
            if (sentinel_clients_are_taken(replica)) {
                follow_master(replica);
            }
        }
        return;
    }
    if ((leader != told->leader_id || told->has_named_itself || replica->now_ms >= told->look_ms) &&
        (leader == replica->options.node_id || replica_has_fresh_leader(replica))) {
        told->leader_id = leader;
        told->look_ms = replica->now_ms + LOOK_AGAIN_MS;
        follow_master(replica);
        follow_members(replica);
    }
}

const struct feature sentinel_feature = {.node_bytes = sizeof(struct sentinel),
                                         .client_bytes = sizeof(struct client_sentinel),
                                         .end_turn = end_turn};
