/* relay.c: what members tell each other about channels.
 *
 * Two members have a *session*: a stream of records in each direction (channels_codec.h). Each side says
 *
 *   OPEN
 *   INTEREST ... TOLD   when its OPEN is acknowledged, which shows that both directions work. Later changes
 *                       follow as INTEREST
 *   READY               when it has the other's TOLD. From then on it sends a MESSAGE for whatever is
 *                       published here and has subscribers there
 *
 * A subscription is confirmed to its client when every member has acknowledged it. So whatever is published
 * afterwards, anywhere, is sent here. A member that is not reachable, or silent, is not *awaited* for that.
 * Nor is a standby.
 *
 * A publisher is answered in the same way, when the members that its message went to have acknowledged it. So
 * no later message overtakes it. For a message in the log, all members get an AFTER with the entry's index.
 * Otherwise one that applies it late would hand it to somebody who has subscribed after the answer. A change
 * of users is announced in the same way, so no later message reaches a subscriber who has lost his rights, or
 * comes from such a publisher.
 *
 * A session ends when a connection breaks, a frame is missing, or an answer is overdue. Both sides forget all
 * of it. Either begins the next one, with a higher number; a higher number than its own makes the other side
 * follow. Between two sessions messages are lost. So before READY stands a MISSED for each channel that has
 * had a message since the last acknowledgement. Its subscribers are dismissed: they learn of the gap as they
 * do with Redis, by the end of their connection. Messages that went to nobody count too, because the other
 * side may have ended the session, and confirmed a subscription that is not known here. If the channels are
 * too many, READY says that any of them may have a gap.
 */
#include "relay.h"

#include "channels_codec.h"
#include "minimum.h"
#include "peers.h"
#include "replica_state.h"
#include "request_sizes.h"
#include "storage_bytes.h"
#include "users_lease.h"

#include <string.h>

enum {
    UNHANDED_BYTES_MAX = 1024 * 1024,     /* for one member: then publishers wait */
    STANDBY_BYTES_MAX = 16 * 1024 * 1024, /* the same for a standby: then its session ends */
    PROBE_MS = 100,                       /* after a message that went to nobody */
    QUIET_HEARTBEATS = 2,
};

_Static_assert((int)CHANNEL_KINDS == (int)CHANNELS_RECORD_KINDS, "kinds travel as their numbers");
_Static_assert((int)CHANNEL_NAME_BYTES_MAX <= (int)CHANNELS_RECORD_NAME_BYTES_MAX &&
                   (int)REQUEST_WHOLE_BYTES_MAX < (int)CHANNELS_RECORD_TEXT_BYTES_MAX,
               "all that can be published can travel");

/* ---- what this node says ------------------------------------------------------------------------- */

static void say_interest(const struct replica *replica, struct relay_link *link,
                         const struct channel *channel, struct channel_gateway gateway)
{
    _Static_assert(sizeof gateway == CHANNELS_RECORD_GATEWAY_BYTES, "it travels as it is");
    const struct channels_record record = {.type = gateway.id != 0 ? CHANNELS_RECORD_GATEWAY
                                                                   : CHANNELS_RECORD_INTEREST,
                                           .kind = (uint8_t)channel->kind,
                                           .name = channel_name(channel),
                                           .number = channel_count_here(channel, gateway),
                                           .text = (const uint8_t *)&gateway};
    relay_say(replica, link, &record);
}

static void say_all_interest(const struct replica *replica, struct relay_link *link,
                             const struct channel *channel)
{
    if (channel->here_count > 0) {
        say_interest(replica, link, channel, (struct channel_gateway){0});
    }
    for (uint32_t i = 0; i < channel->interests_count; i++) {
        if (channel->interests[i].member == CHANNEL_MEMBER_HERE) {
            say_interest(replica, link, channel, channel->interests[i].gateway);
        }
    }
}

static void tell_all_interest(const struct replica *replica, struct relay *relay, struct relay_link *link)
{
    for (int kind = 0; kind < CHANNEL_KINDS; kind++) {
        for (const struct channel *channel = TAILQ_FIRST(&relay->table->of_kind[kind]); channel != NULL;
             channel = TAILQ_NEXT(channel, of_kind)) {
            say_all_interest(replica, link, channel);
        }
    }
    relay_say_index(replica, link, relay->users_index, true); /* before it sends any message */
    relay_say(replica, link, &(struct channels_record){.type = CHANNELS_RECORD_TOLD});
    relay_mark_as_needed(relay, link);
    link->now.asked = link->now.last;
    link->now.is_told = link->is_awaited = true; /* it will rely on knowing all */
}

void relay_tell_interest(struct replica *replica, struct relay *relay, const struct channel *channel,
                         struct channel_gateway gateway)
{
    relay->changes++;
    for (uint32_t i = 0; i < relay->links_end; i++) {
        struct relay_link *link = &relay->links[i];
        if (link->now.is_told) {
            say_interest(replica, link, channel, gateway);
            relay_mark_as_needed(relay, link);
        }
    }
}

void relay_tell_of_lost_gateway(struct replica *replica, struct relay *relay)
{
    relay_expect_gateways(replica, relay);
    for (uint32_t i = 0; i < relay->links_end; i++) {
        if (relay->links[i].now.is_open) {
            relay_say(replica, &relay->links[i], &(struct channels_record){.type = CHANNELS_RECORD_LOST});
        }
    }
}

void relay_note_message(const struct replica *replica, struct relay *relay, const struct published *message,
                        bool is_shortcut)
{
    relay->published = ++relay->changes;
    recent_channels_add(&relay->recent, message->kind, message->channel, relay->published, replica->now_ms,
                        is_shortcut);
}

uint64_t relay_publish(struct replica *replica, struct relay *relay, const struct published *message,
                       relay_members to)
{
    const struct channels_record record = {.type = CHANNELS_RECORD_MESSAGE,
                                           .kind = (uint8_t)message->kind,
                                           .name = message->channel,
                                           .number = (uint32_t)message->text.size,
                                           .text = message->text.bytes};
    uint64_t gate = 0;
    relay_note_message(replica, relay, message, false);
    for (uint32_t i = 0; i < relay->links_end; i++) {
        struct relay_link *link = &relay->links[i];
        if ((to >> i & 1) == 0 || !link->now.is_known) {
            continue;
        }
        if (link->is_standby &&
            relay_stream_end(&link->now.stream) - link->now.stream.handed >= STANDBY_BYTES_MAX) {
            relay_begin_session(replica, relay, link, link->session + 1);
            continue;
        }
        relay_say_after(replica, relay, link);
        relay_say(replica, link, &record);
        relay_mark_as_needed(relay, link);
        gate = link->now.message = relay->changes;
    }
    return gate;
}

uint64_t relay_announce_entry(struct replica *replica, struct relay *relay, uint64_t early)
{
    uint64_t gate = 0;
    for (uint32_t i = 0; i < relay->links_end; i++) {
        struct relay_link *link = &relay->links[i];
        if (!link->now.is_known) {
            /* It may not have heard yet that the last session is over. */
            const bool relies_on_us =
                (link->is_awaited && link->now.is_open) || relay_awaits_gateways(replica, link);
            gate = relies_on_us ? ++relay->changes : gate;
            continue;
        }
        if (early > relay->early.taken_back && early > link->now.ready) {
            gate = max_u64(gate, early);
            continue;
        }
        if (link->now.after < relay->message_index) {
            relay_say_after(replica, relay, link);
            relay->changes++;
            relay_mark_as_needed(relay, link);
        }
        gate = relay->changes;
    }
    return gate;
}

/* False: they are not all known any more. */
static bool tell_missed_channels(const struct replica *replica, const struct relay *relay,
                                 struct relay_link *link)
{
    if (relay->recent.forgotten > link->safe) {
        return false;
    }
    for (const struct recent_channel *channel = TAILQ_LAST(&relay->recent.all, recent_channel_list);
         channel != NULL && channel->change > link->safe;
         channel = TAILQ_PREV(channel, recent_channel_list, of_all)) {
        const struct channels_record record = {
            .type =
                channel->bus_change <= link->safe ? CHANNELS_RECORD_MISSED_AT_NODE : CHANNELS_RECORD_MISSED,
            .kind = (uint8_t)channel->kind,
            .name = {channel->name, channel->name_size},
            .number = (uint32_t)min_u64(replica->now_ms - channel->published_ms, UINT32_MAX)};
        relay_say(replica, link, &record);
    }
    return true;
}

static void tell_ready(const struct replica *replica, struct relay *relay, struct relay_link *link)
{
    const bool has_gap = !tell_missed_channels(replica, relay, link);
    relay_say_after(replica, relay, link);
    relay_say(replica, link, &(struct channels_record){.type = CHANNELS_RECORD_READY, .number = has_gap});
    link->now.ready = ++relay->changes;
    relay_mark(relay, link);
    link->now.is_known = true;
    link->abandoned = 0; /* it has left that session too */
}

bool relay_has_room(const struct relay *relay)
{
    for (uint32_t i = 0; i < relay->links_end; i++) {
        const struct relay_link *link = &relay->links[i];
        if (link->is_standby) {
            continue;
        }
        /* The first message waits a little, so that the subscribers there need not be dismissed. */
        if (link->now.is_known
                ? relay_stream_end(&link->now.stream) - link->now.stream.handed >= UNHANDED_BYTES_MAX
                : link->is_awaited && relay->published == 0) {
            return false;
        }
    }
    return true;
}

bool relay_has_unsent(const struct relay *relay)
{
    bool has_some = false;
    for (uint32_t i = 0; i < relay->links_end; i++) {
        const struct relay_session *session = &relay->links[i].now;
        has_some = has_some || (session->is_known && byte_buffer_size(&session->stream.out) > 0);
    }
    return has_some;
}

/* ---- what it hears ------------------------------------------------------------------------------- */

/* Clocks may run at different speeds, so only most of its age counts. */
static void take_missed(const struct replica *replica, struct relay *relay,
                        const struct channels_record *record)
{
    const uint64_t age_ms = min_u64(record->number - record->number / 4, replica->now_ms);
    delivery_add_gap(relay->delivery,
                     &(struct published){.kind = (enum channel_kind)record->kind, .channel = record->name},
                     replica->now_ms - age_ms,
                     record->type == CHANNELS_RECORD_MISSED ? FROM_GAP : FROM_GAP_AT_NODE);
}

/* A node that has just started may be far behind, and nobody here waits for those messages. But it must not
 * judge its subscribers by old users. */
static void take_after(struct relay *relay, const struct channels_record *record)
{
    const uint64_t index = storage_get_u64(record->name.bytes);
    if (record->number != 0) {
        relay->has_users = true;
        relay->awaited_users_index = max_u64(relay->awaited_users_index, index);
    }
    const bool has_begun = relay->confirmed != 0 || relay->delivery->added != 0;
    if (!has_begun) {
        relay->old_index = max_u64(relay->old_index, index);
    }
    if (has_begun || relay->has_users) {
        relay->early.sure_index = max_u64(relay->early.sure_index, index);
        relay->delivery->awaited_index = max_u64(relay->delivery->awaited_index, index);
    }
}

static void take_interest(struct relay *relay, struct relay_link *link, const struct channels_record *record)
{
    struct channel_interest interest = {.member = relay_place_of(relay, link), .count = record->number};
    if (record->type == CHANNELS_RECORD_GATEWAY) {
        memcpy(&interest.gateway, record->text, sizeof interest.gateway);
    }
    link->now.has_told = true;
    channel_table_set_interest(relay->table, (enum channel_kind)record->kind, record->name, interest);
}

static void take_record(struct replica *replica, struct relay *relay, struct relay_link *link,
                        const struct channels_record *record)
{
    const enum channel_kind kind = (enum channel_kind)record->kind;
    switch (record->type) {
    case CHANNELS_RECORD_MESSAGE:
        delivery_add(relay->delivery,
                     &(struct published){kind, record->name, {record->text, record->number}});
        break;
    case CHANNELS_RECORD_MISSED:
    case CHANNELS_RECORD_MISSED_AT_NODE:
        relay->missed_of = link->node_id;
        take_missed(replica, relay, record);
        break;
    case CHANNELS_RECORD_AFTER:
        take_after(relay, record);
        break;
    case CHANNELS_RECORD_SOON:
        early_news_take(replica, relay, record);
        break;
    case CHANNELS_RECORD_OPEN:
        break;
    case CHANNELS_RECORD_INTEREST:
    case CHANNELS_RECORD_GATEWAY:
        take_interest(relay, link, record);
        if (record->type == CHANNELS_RECORD_GATEWAY && record->number > 0) {
            relay_note_gateway(replica, relay);
        }
        break;
    case CHANNELS_RECORD_LOST:
        relay_expect_gateways(replica, relay);
        break;
    case CHANNELS_RECORD_TOLD:
        tell_ready(replica, relay, link);
        break;
    case CHANNELS_RECORD_READY:
        link->now.knows_us = true;
        if (record->number != 0) {
            relay->has_gap = true;
            relay->missed_of = link->node_id;
        }
        break;
    }
    link->now.stream.answer_ms = replica->now_ms; /* somebody waits for that */
}

/* False: the bytes are no records. */
static bool take_records(struct replica *replica, struct relay *relay, struct relay_link *link)
{
    struct byte_buffer *in = &link->now.stream.in;
    struct channels_record record;
    size_t size;
    enum channels_codec_result result;
    while ((result = channels_codec_read_record(byte_buffer_front(in), byte_buffer_size(in), &record,
                                                &size)) == CHANNELS_CODEC_RECORD) {
        take_record(replica, relay, link, &record);
        byte_buffer_consume(in, size);
    }
    return result == CHANNELS_CODEC_NEED_MORE;
}

/* While changes never end, those up to `asked` are confirmed first. */
static void note_acknowledged(struct relay_link *link)
{
    struct relay_session *session = &link->now;
    if (session->stream.acknowledged >= session->asked.end) {
        session->confirmed =
            session->stream.acknowledged >= session->last.end ? session->last.change : session->asked.change;
        session->asked = session->last;
    }
    if (session->is_known && session->confirmed >= session->ready) {
        link->safe = session->confirmed;
    }
}

void relay_on_frame(struct replica *replica, struct relay *relay, uint64_t node_id,
                    const struct bus_channels *frame)
{
    relay_follow_peers(replica, relay);
    struct relay_link *link = relay_find_link(relay, node_id);
    if (link == NULL || frame->process_id != link->process_id) {
        return;
    }
    if (frame->session > link->session) {
        relay_begin_session(replica, relay, link, frame->session);
    }
    if (!link->now.is_open) {
        return;
    }
    if (frame->session < link->session) {
        link->now.stream.answer_ms = replica->now_ms; /* it hears of ours */
        return;
    }
    if (!relay_stream_receive(&link->now.stream, frame, replica->now_ms) ||
        !take_records(replica, relay, link)) {
        relay_begin_session(replica, relay, link, link->session + 1);
        return;
    }
    if (link->now.stream.acknowledged > 0) { /* else it may not hear us */
        relay_renew_patience(replica, link);
        if (!link->now.is_told) {
            tell_all_interest(replica, relay, link);
        }
        note_acknowledged(link);
    }
}

/* ---- the turn ------------------------------------------------------------------------------------ */

/* Nobody waits for this answer. It shows that the session has outlived the last messages. */
static void maybe_probe(const struct replica *replica, const struct relay *relay, struct relay_link *link)
{
    struct relay_session *session = &link->now;
    if (!session->is_known || session->last.change >= relay->published) {
        session->probe_ms = 0;
    } else if (session->probe_ms == 0) {
        session->probe_ms = replica->now_ms + PROBE_MS;
    } else if (replica->now_ms >= session->probe_ms) {
        session->probe_ms = 0;
        relay_say(replica, link, &(struct channels_record){.type = CHANNELS_RECORD_OPEN});
        relay_mark(relay, link);
    }
}

/* A leader and its followers hear each other with each heartbeat. One that falls quiet is asked at once, so
 * the wait for its answer passes along with the election. It may go on hearing us, and relying on us. So if
 * gateways stay there, they are awaited as long as without this question (relay_look_at_time()). */
static void maybe_ask_quiet_member(const struct replica *replica, struct relay_link *link)
{
    const bool is_due = link->now.is_known && !link->is_standby && !relay_owes_answer(link) &&
                        (replica_leads(replica) || link->node_id == replica->last_leader_known);
    link->now.quiet_ms = is_due ? peers_find(replica, link->node_id)->heard_ms +
                                      (uint64_t)QUIET_HEARTBEATS * replica->options.heartbeat_interval_ms
                                : 0;
    if (is_due && replica->now_ms >= link->now.quiet_ms) {
        link->now.quiet_ms = 0;
        relay_say(replica, link, &(struct channels_record){.type = CHANNELS_RECORD_OPEN});
        link->needed_ms = UINT64_MAX;
    }
}

/* The last change that need not wait for this member. */
static uint64_t confirmed_by(const struct relay *relay, const struct relay_link *link)
{
    const struct relay_session *session = &link->now;
    if (!link->is_awaited || link->is_standby) {
        return relay->changes;
    }
    return !session->knows_us                      ? 0
           : session->confirmed >= session->needed ? relay->changes
                                                   : session->confirmed;
}

static void send_frames(struct replica *replica, struct relay_link *link, bool is_handed)
{
    struct relay_stream *stream = &link->now.stream;
    struct bus_channels frame = {.process_id = replica->process_id, .session = link->session};
    if (!peers_find(replica, link->node_id)->dialled) {
        stream->answer_ms = 0; /* our OPEN is still here, and takes the answer along */
        return;
    }
    while (relay_stream_next_frame(stream, is_handed, replica->now_ms, &frame)) {
        const struct bus_message message = {.type = BUS_MESSAGE_CHANNELS, .channels = frame};
        replica->io.send(replica->io.context, link->node_id, &message);
        raft_payload_unref(frame.payload);
    }
}

void relay_end_turn(struct replica *replica, struct relay *relay, bool is_handed)
{
    early_news_follow_log(replica, relay);
    uint64_t confirmed = users_lease_confirmed(replica, relay), safe = relay->changes;
    relay_follow_peers(replica, relay);
    for (uint32_t i = 0; i < relay->links_end; i++) {
        struct relay_link *link = &relay->links[i];
        relay_look_at_time(replica, relay, link);
        maybe_probe(replica, relay, link);
        maybe_ask_quiet_member(replica, link);
        if (link->now.is_open && !replica->stopping) {
            send_frames(replica, link, is_handed);
        }
        confirmed = relay_awaits_gateways(replica, link) ? 0 : min_u64(confirmed, confirmed_by(relay, link));
        safe = link->node_id != 0 ? min_u64(safe, link->safe) : safe;
    }
    recent_channels_forget(&relay->recent, safe);
    relay->confirmed = confirmed > relay->confirmed ? confirmed : relay->confirmed;
}

uint64_t relay_deadline_ms(const struct relay *relay)
{
    uint64_t deadline_ms =
        min_u64(early_news_deadline_ms(relay), relay->lease.gate != 0 ? relay->lease.end_ms : UINT64_MAX);
    for (uint32_t i = 0; i < relay->links_end; i++) {
        const struct relay_link *link = &relay->links[i];
        const uint64_t answer_ms = link->now.stream.answer_ms;
        deadline_ms = relay_owes_answer(link) && link->due_ms < deadline_ms ? link->due_ms : deadline_ms;
        deadline_ms =
            link->shortcuts_end_ms != 0 ? min_u64(deadline_ms, link->shortcuts_end_ms) : deadline_ms;
        deadline_ms = link->now.probe_ms != 0 ? min_u64(deadline_ms, link->now.probe_ms) : deadline_ms;
        deadline_ms = link->now.quiet_ms != 0 ? min_u64(deadline_ms, link->now.quiet_ms) : deadline_ms;
        deadline_ms = answer_ms != 0 && answer_ms < deadline_ms ? answer_ms : deadline_ms;
    }
    return deadline_ms;
}
