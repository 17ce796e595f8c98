/* relay_links.c: see relay_links.h. */
#include "relay_links.h"

#include "gateway_table.h"
#include "minimum.h"
#include "replica_state.h"
#include "standby.h"
#include "storage_bytes.h"

#include <string.h>

enum {
    SILENCE_MS = 500,               /* and an election timeout: by default less than 2 s in all */
    GRACE_MS = 2 * RELAY_ANSWER_MS, /* ... and then this, in case both nodes stood still */
    SLOW_LINK_MS_MAX = 30 * 1000,   /* that an answer may wait behind other traffic */
    BUSY_LINK_BYTES = 64 * 1024,
};

uint32_t relay_place_of(const struct relay *relay, const struct relay_link *link)
{
    return (uint32_t)(link - relay->links);
}

/* ---- patience ------------------------------------------------------------------------------------ */

/* After this long without an answer, both ends stop relying on each other. */
static uint64_t silence_ms(const struct replica *replica)
{
    return SILENCE_MS + replica->options.election_timeout_ms;
}

void relay_mark(const struct relay *relay, struct relay_link *link)
{
    link->now.last = (struct relay_mark){relay->changes, relay_stream_end(&link->now.stream)};
}

void relay_mark_as_needed(const struct relay *relay, struct relay_link *link)
{
    relay_mark(relay, link);
    link->now.needed = relay->changes;
}

void relay_say_index(const struct replica *replica, struct relay_link *link, uint64_t index, bool is_of_users)
{
    uint8_t bytes[sizeof index];
    if (link->now.after < index) {
        link->now.after = index;
        storage_put_u64(bytes, index);
        relay_say(replica, link,
                  &(struct channels_record){
                      .type = CHANNELS_RECORD_AFTER, .name = {bytes, sizeof bytes}, .number = is_of_users});
        link->now.users_end = is_of_users ? relay_stream_end(&link->now.stream) : link->now.users_end;
    }
}

void relay_say_after(const struct replica *replica, const struct relay *relay, struct relay_link *link)
{
    relay_say_index(replica, link, relay->users_index, true);
    relay_say_index(replica, link, relay->message_index, false);
}

bool relay_owes_answer(const struct relay_link *link)
{
    const struct relay_stream *stream = &link->now.stream;
    return link->now.is_open ? !link->now.knows_us || stream->handed < relay_stream_end(stream)
                             : link->is_awaited;
}

void relay_renew_patience(const struct replica *replica, struct relay_link *link)
{
    link->asked_ms = replica->now_ms;
    link->due_ms = replica->now_ms + silence_ms(replica);
    link->is_overdue = false;
    link->needed_ms = 0;
}

void relay_say(const struct replica *replica, struct relay_link *link, const struct channels_record *record)
{
    if (!relay_owes_answer(link)) {
        relay_renew_patience(replica, link);
    }
    link->needed_ms = min_u64(link->needed_ms, replica->now_ms);
    channels_codec_write_record(&link->now.stream.out, record);
}

/* ---- sessions ------------------------------------------------------------------------------------ */

void relay_expect_gateways(const struct replica *replica, struct relay *relay)
{
    relay->expects_gateways_until_ms = replica->now_ms + MESSAGES_KEPT_MS;
}

void relay_note_gateway(const struct replica *replica, struct relay *relay)
{
    relay->gateway_heard_ms = gateway_table_has_any(replica->gateways) ? 0 : replica->now_ms;
}

static void end_session(struct relay *relay, struct relay_link *link)
{
    if (link->now.message > link->now.confirmed && !link->is_standby) {
        link->abandoned = link->session;
    }
    if (link->now.has_told) {
        channel_table_forget_member(relay->table, relay_place_of(relay, link));
    }
    relay_stream_deinit(&link->now.stream);
    link->now = (struct relay_session){0};
}

void relay_begin_session(const struct replica *replica, struct relay *relay, struct relay_link *link,
                         uint64_t number)
{
    if (!relay_owes_answer(link)) {
        relay_renew_patience(replica, link);
    }
    if (link->session != 0 && !link->is_standby) {
        relay_expect_gateways(replica, relay);
    }
    end_session(relay, link);
    link->session = number;
    link->now.is_open = true;
    relay_say(replica, link, &(struct channels_record){.type = CHANNELS_RECORD_OPEN});
}

static void give_up(const struct replica *replica, struct relay *relay, struct relay_link *link)
{
    if (link->now.is_open && !link->is_standby) {
        relay_expect_gateways(replica, relay);
    }
    end_session(relay, link);
    link->is_awaited = false;
}

/* Gives the member up at once. It may not notice before its own timeout. */
static void lose(const struct replica *replica, struct relay *relay, struct relay_link *link)
{
    if (link->is_awaited && !link->is_standby) {
        link->shortcuts_end_ms = replica->now_ms + silence_ms(replica) + GRACE_MS;
    }
    give_up(replica, relay, link);
}

bool relay_take_abandoned(const struct replica *replica, struct relay *relay, struct relay_session_id *id)
{
    for (struct relay_link *link = relay->links; link < relay->links + relay->links_end; link++) {
        if (link->abandoned != 0) {
            *id = (struct relay_session_id){replica->process_id, link->process_id, link->abandoned};
            link->abandoned = 0;
            return true;
        }
    }
    return false;
}

void relay_end_abandoned(const struct replica *replica, struct relay *relay, struct argument id_bytes)
{
    struct relay_session_id id;
    if (id_bytes.size != sizeof id) {
        return;
    }
    memcpy(&id, id_bytes.bytes, sizeof id);
    for (struct relay_link *link = relay->links; link < relay->links + relay->links_end; link++) {
        if (id.to_process == replica->process_id && id.from_process == link->process_id &&
            id.session == link->session && link->now.is_open) {
            relay_begin_session(replica, relay, link, link->session + 1);
        }
    }
}

void relay_deinit(struct relay *relay)
{
    for (uint32_t i = 0; i < relay->links_end; i++) {
        end_session(relay, &relay->links[i]);
    }
    recent_channels_deinit(&relay->recent);
}

/* ---- with whom ----------------------------------------------------------------------------------- */

/* With 0: a free place. */
struct relay_link *relay_find_link(struct relay *relay, uint64_t node_id)
{
    for (uint32_t i = 0; i < relay->links_end; i++) {
        if (relay->links[i].node_id == node_id) {
            return &relay->links[i];
        }
    }
    return NULL;
}

static void add_link(const struct replica *replica, struct relay *relay, const struct peer *peer)
{
    struct relay_link *link = relay_find_link(relay, 0);
    if (link == NULL || (link->shortcuts_end_ms != 0 && relay->links_end < PEERS_MAX)) {
        assert(relay->links_end < PEERS_MAX);
        link = &relay->links[relay->links_end++];
    }
    /* A node that starts waits for the others. One that is in use does not wait for a new member. */
    *link = (struct relay_link){.node_id = peer->member.node_id, .is_awaited = relay->published == 0};
    relay_renew_patience(replica, link);
}

static void follow_members(const struct replica *replica, struct relay *relay)
{
    for (uint32_t i = 0; i < relay->links_end; i++) {
        struct relay_link *link = &relay->links[i];
        if (link->node_id != 0 && peers_find(replica, link->node_id) == NULL) {
            lose(replica, relay, link);
            link->node_id = 0;
        }
    }
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (!peer->is_self && relay_find_link(relay, peer->member.node_id) == NULL) {
            add_link(replica, relay, peer);
        }
    }
}

static void follow_peer(const struct replica *replica, struct relay *relay, struct relay_link *link)
{
    const struct peer *peer = peers_find(replica, link->node_id);
    const uint64_t process_id = peer->hello_known ? peer->hello.process_id : link->process_id;
    if (peer->breaks != link->breaks || (link->process_id != 0 && process_id != link->process_id)) {
        lose(replica, relay, link);
    }
    link->breaks = peer->breaks;
    link->is_standby = standby_is(peer);
    link->process_id = process_id;
    if (!link->now.is_open && peer->dialled) {
        relay_begin_session(replica, relay, link, link->session + 1);
    }
}

void relay_follow_peers(struct replica *replica, struct relay *relay)
{
    if (relay->peers_generation != replica->peers->generation + 1) {
        relay->peers_generation = replica->peers->generation + 1;
        follow_members(replica, relay);
    }
    for (uint32_t i = 0; i < relay->links_end; i++) {
        if (relay->links[i].node_id != 0) {
            follow_peer(replica, relay, &relay->links[i]);
        }
    }
}

/* A member that does not hear us confirms subscriptions without us, and we cannot tell that it does. */
static bool is_known(const struct replica *replica, const struct relay_link *link)
{
    const struct peer *peer = link->node_id == 0 ? NULL : peers_find(replica, link->node_id);
    return peer == NULL || (link->now.is_known && replica->now_ms - peer->heard_ms < silence_ms(replica));
}

bool relay_knows(const struct replica *replica, const struct relay *relay, uint64_t node_id)
{
    for (uint32_t i = 0; i < relay->links_end; i++) {
        if (relay->links[i].node_id == node_id) {
            return is_known(replica, &relay->links[i]);
        }
    }
    return true;
}

bool relay_knows_all(const struct replica *replica, const struct relay *relay)
{
    uint32_t i = 0;
    while (i < relay->links_end && is_known(replica, &relay->links[i])) {
        i++;
    }
    return i == relay->links_end;
}

bool relay_is_told_by_all(const struct replica *replica, const struct relay *relay)
{
    for (uint32_t i = 0; i < relay->links_end; i++) {
        if (relay->links[i].node_id != 0 && !relay->links[i].now.knows_us) {
            return false;
        }
    }
    return relay_knows_all(replica, relay);
}

/* ---- silence ---- */

/* A large entry may take seconds, and our frames or the member's answer are behind it. Then the member's time
 * counts from its last sign of life. */
static void allow_for_slow_link(const struct replica *replica, struct relay_link *link)
{
    const struct peer *peer = peers_find(replica, link->node_id);
    if (peer == NULL || replica->now_ms - link->asked_ms > SLOW_LINK_MS_MAX) {
        return;
    }
    const bool sends_much = replica->io.queued_bytes(replica->io.context, link->node_id) > BUSY_LINK_BYTES;
    const uint64_t due_ms = (sends_much ? peer->heard_ms : peer->part_ms) + silence_ms(replica);
    if (due_ms > link->due_ms) {
        link->due_ms = due_ms;
        link->is_overdue = false;
    }
}

bool relay_awaits_gateways(const struct replica *replica, const struct relay_link *link)
{
    if (link->shortcuts_end_ms == 0) {
        return false;
    }
    FOR_EACH_GATEWAY (gateway, replica->gateways) {
        if (gateway->is.node_id != 0 && (link->process_id != 0 ? gateway->is.process_id == link->process_id
                                                               : gateway->is.node_id == link->node_id)) {
            return true;
        }
    }
    return false;
}

void relay_look_at_time(struct replica *replica, struct relay *relay, struct relay_link *link)
{
    if (replica->now_ms >= link->shortcuts_end_ms || link->now.knows_us) {
        link->shortcuts_end_ms = 0;
    }
    if (!relay_owes_answer(link)) {
        return;
    }
    allow_for_slow_link(replica, link);
    if (replica->now_ms < link->due_ms) {
        return;
    }
    if (!link->is_overdue) {
        link->is_overdue = true;
        link->due_ms = replica->now_ms + GRACE_MS;
        return;
    }
    if (link->needed_ms != 0) { /* it may have heard us until then, and still take shortcuts */
        link->shortcuts_end_ms = min_u64(link->needed_ms, replica->now_ms) + silence_ms(replica) + GRACE_MS;
    }
    give_up(replica, relay, link);
    follow_peer(replica, relay, link);
}
