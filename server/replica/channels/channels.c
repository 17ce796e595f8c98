/* channels.c: see channels.h.
 *
 * Nothing is dropped for lack of room or time: publishers wait, for this node or another one, but never for a
 * subscriber that does not read.
 *
 * What a transaction or a script publishes cannot wait, and may be much. So there are two ways out. When
 * patterns have taken too long in a turn, a message goes to all members, which match it in their own time,
 * and the answer lacks those subscribers. And when very much waits to be handed out, that goes on beyond the
 * budget.
 */
#include "channels.h"

#include "gateway_table.h"
#include "minimum.h"

enum {
    WAITING_BYTES_MAX = 1024 * 1024, /* to be handed out: then publishers wait */
    SHARE_BYTES = 256 * 1024,        /* of one publisher in a round */
    SHARE_BESIDE_LOG_BYTES = 16 * 1024,
    MESSAGE_FRAME_BYTES = 32, /* that a subscriber gets beside channel and text, about */
    ENTRY_WAIT_MS = 5000,     /* longer than a failover */
    KEPT_PARTS = 4,           /* of pending-bytes. Their buffer may take all of that */
    MATCHING_WORK_MAX = 4 * CHANNELS_WORK_PER_TURN,
};

void channels_start(struct replica *replica)
{
    struct channels *channels = replica->channels;
    channel_table_init(&channels->table, replica->options.seed);
    channel_table_init(&channels->apart, replica->options.seed);
    recent_channels_init(&channels->relay.recent, replica->options.seed);
    channels->relay.table = &channels->table;
    channels->relay.delivery = &channels->delivery;
    relay_expect_gateways(replica, &channels->relay);
}

void channels_destroy(struct replica *replica)
{
    struct channels *channels = replica->channels;
    relay_deinit(&channels->relay);
    byte_buffer_deinit(&channels->kept.bytes);
    delivery_deinit(&channels->delivery, &channels->table);
    assert(channels->table.channels.count == 0);
}

/* ---- subscribers --------------------------------------------------------------------------------- */

static const char *refuse_apart(const struct subscriber *subscriber, const struct argument *names,
                                uint32_t count)
{
    bool fits = subscriber->counts[CHANNEL_PLAIN] + subscriber->counts[CHANNEL_PATTERN] + count <=
                CHANNELS_APART_SUBSCRIPTIONS_MAX;
    for (uint32_t i = 0; i < count; i++) {
        fits = fits && names[i].size <= CHANNELS_APART_NAME_BYTES_MAX;
    }
    return fits ? NULL
                : "ERR a client of a Sentinel may have 64 subscriptions, with names of up to 256 bytes";
}

enum { SUBSCRIPTION_BYTES = 128 }; /* what one counts for request-memory, beside its name */

const char *channels_refuse(const struct replica *replica, const struct subscriber *subscriber,
                            enum channel_kind kind, const struct argument *names, uint32_t count)
{
    if (subscriber->is_apart) {
        return refuse_apart(subscriber, names, count);
    }
    const struct channel_table *table = &replica->channels->table;
    uint64_t subscriptions = table->subscriptions.count, patterns = table->here_counts[CHANNEL_PATTERN];
    uint64_t bytes = table->here_name_bytes;
    for (uint32_t i = 0; i < count; i++) {
        const struct channel *channel = channel_table_find(table, kind, names[i]);
        const bool is_new = channel == NULL || channel->here_count == 0;
        subscriptions += is_new || channel_table_find_subscription(table, subscriber, kind, names[i]) == NULL;
        patterns += is_new && kind == CHANNEL_PATTERN;
        bytes += is_new ? names[i].size : 0;
    }
    if (subscriptions > CHANNELS_SUBSCRIPTIONS_MAX || patterns > CHANNELS_PATTERNS_MAX ||
        bytes > CHANNELS_NAME_BYTES_MAX) {
        return "ERR too many subscriptions at this node: 1000000 are possible, to 100000 patterns and 128 "
               "MiB of names";
    }
    return subscriptions * SUBSCRIPTION_BYTES + bytes > replica_request_bytes_max(replica)
               ? "ERR too many subscriptions for this node's memory (request-memory)"
               : NULL;
}

void channels_subscribe(struct replica *replica, struct subscriber *subscriber, enum channel_kind kind,
                        struct argument name, uint64_t resumed_ms)
{
    struct channel_table *table = channels_table_of(replica, subscriber);
    if (channel_table_find_subscription(table, subscriber, kind, name) == NULL) {
        struct subscription *added = channel_table_subscribe(table, subscriber, kind, name);
        if (!subscriber->is_apart) {
            replica->channels->since_index = replica->raft == NULL ? 0 : raft_get_commit(replica->raft);
            added->since_ms = min_u64(replica->now_ms, resumed_ms);
            added->since_index = resumed_ms == UINT64_MAX ? replica->channels->since_index : 0;
            relay_tell_interest(replica, &replica->channels->relay, added->channel, subscriber->gateway);
        }
    }
}

static void count_ended(struct replica *replica, struct channel *channel, uint32_t gateway_id, bool adds)
{
    const struct channel_gateway gateway = {gateway_id, CHANNEL_GENERATION_ENDED};
    channel_table_count_for_gateway(&replica->channels->table, channel, gateway, adds);
    relay_tell_interest(replica, &replica->channels->relay, channel, gateway);
}

void channels_forget_ended(struct replica *replica, struct channel *channel, uint32_t gateway_id)
{
    channel_hold(channel);
    count_ended(replica, channel, gateway_id, false);
    channel_table_release(&replica->channels->table, channel);
}

void channels_unsubscribe(struct replica *replica, struct subscription *subscription)
{
    struct channels *channels = replica->channels;
    struct channel *channel = subscription->channel;
    if (subscription->subscriber->is_apart) {
        channel_table_unsubscribe(&channels->apart, subscription);
        return;
    }
    const struct channel_gateway gateway = subscription->subscriber->gateway;
    if (subscription->subscriber->ended != NULL) {
        count_ended(replica, channel, gateway.id, true);
        byte_buffer_append(subscription->subscriber->ended, &channel, sizeof(struct channel *));
    }
    channel_hold(channel);
    channel_table_unsubscribe(&channels->table, subscription);
    relay_tell_interest(replica, &channels->relay, channel, gateway);
    channel_table_release(&channels->table, channel);
}

void channels_unsubscribe_all(struct replica *replica, struct subscriber *subscriber)
{
    for (int kind = 0; kind < CHANNEL_KINDS; kind++) {
        while (!LIST_EMPTY(&subscriber->subscriptions[kind])) {
            channels_unsubscribe(replica, LIST_FIRST(&subscriber->subscriptions[kind]));
        }
    }
}

/* ---- messages ------------------------------------------------------------------------------------ */

/* A node that hangs still tells of the subscribers of a gateway that has left it. */
static bool counts_elsewhere(const struct replica *replica, const struct channel_interest *interest)
{
    const struct known_gateway *gateway =
        interest->gateway.id == 0 ? NULL : gateway_table_find(replica->gateways, interest->gateway.id);
    return interest->member != CHANNEL_MEMBER_HERE && !channel_interest_has_ended(interest) &&
           (gateway == NULL || gateway->is.generation == interest->gateway.generation);
}

uint64_t channels_count_subscribers(const struct replica *replica, const struct channel *channel)
{
    uint64_t count = channel->here_count;
    for (uint32_t i = 0; i < channel->interests_count; i++) {
        count += counts_elsewhere(replica, &channel->interests[i]) ? channel->interests[i].count : 0;
    }
    return count;
}

struct audience {
    uint64_t count;
    bool is_here, has_gateway, has_ended;
    relay_members members;
    struct byte_buffer *targets; /* may be NULL */
};

static void add_audience(const struct replica *replica, struct audience *audience,
                         const struct channel *channel)
{
    if (audience->targets != NULL && channel->here_count > 0) {
        byte_buffer_append(audience->targets, &channel, sizeof(struct channel *));
    }
    audience->count += channels_count_subscribers(replica, channel);
    audience->is_here = audience->is_here || channel->here_count > 0;
    for (uint32_t i = 0; i < channel->interests_count; i++) {
        const struct channel_interest *interest = &channel->interests[i];
        audience->has_gateway = audience->has_gateway || interest->gateway.id != 0;
        audience->has_ended = audience->has_ended || channel_interest_has_ended(interest);
        if (interest->member != CHANNEL_MEMBER_HERE) {
            audience->members |= (relay_members)1 << interest->member;
        }
    }
}

static struct audience find_audience(struct replica *replica, const struct published *message,
                                     struct byte_buffer *targets)
{
    struct channels *channels = replica->channels;
    struct audience audience = {.targets = targets};
    const struct channel *channel = channel_table_find(&channels->table, message->kind, message->channel);
    if (channel != NULL) {
        add_audience(replica, &audience, channel);
    }
    const struct channel *pattern =
        message->kind == CHANNEL_PLAIN ? TAILQ_FIRST(&channels->table.of_kind[CHANNEL_PATTERN]) : NULL;
    for (; pattern != NULL && channels->work < MATCHING_WORK_MAX; pattern = TAILQ_NEXT(pattern, of_kind)) {
        if (channel_matches(channel_name(pattern), message->channel, &channels->work)) {
            add_audience(replica, &audience, pattern);
        }
    }
    if (pattern != NULL) {
        audience.is_here = audience.has_gateway = true;
        audience.members = RELAY_ALL_MEMBERS;
    }
    return audience;
}

uint64_t channels_count_audience(struct replica *replica, const struct published *message)
{
    return find_audience(replica, message, NULL).count;
}

bool channels_may_reach_gateway(struct replica *replica, const struct published *message)
{
    return find_audience(replica, message, NULL).has_gateway;
}

bool channels_find_targets_here(struct replica *replica, const struct published *message,
                                struct byte_buffer *targets)
{
    const struct audience audience = find_audience(replica, message, targets);
    return audience.members == 0 && !audience.has_ended;
}

void channels_note_shortcut(struct replica *replica, const struct published *message)
{
    relay_note_message(replica, &replica->channels->relay, message, true);
}

struct channels_sent channels_publish(struct replica *replica, struct channels_share *share,
                                      const struct published *message)
{
    struct channels *channels = replica->channels;
    const struct audience audience = find_audience(replica, message, NULL);
    if (audience.is_here) {
        delivery_add(&channels->delivery, message);
        share->bytes = (share->round == channels->round ? share->bytes : 0) + MESSAGE_FRAME_BYTES +
                       message->channel.size + message->text.size;
        share->round = channels->round;
    }
    channels->published_total++;
    return (struct channels_sent){audience.count,
                                  relay_publish(replica, &channels->relay, message, audience.members)};
}

struct channels_sent channels_announce_entry(struct replica *replica, const struct published *message)
{
    struct channels *channels = replica->channels;
    const uint64_t receivers = channels_count_audience(replica, message);
    channels->published_total++;
    return (struct channels_sent){
        receivers, relay_announce_entry(replica, &channels->relay, channels->relay.early.of_entry)};
}

uint64_t channels_announce_users(struct replica *replica)
{
    struct relay *relay = &replica->channels->relay;
    relay->has_users = true;
    relay->lease.changed_ms = replica->now_ms;
    relay->users_index = map_get_meta(replica->map)->applied_index + replica->is_within_entry;
    relay->message_index = relay->users_index;
    return relay_announce_entry(replica, relay, 0);
}

void channels_follow_log(struct replica *replica)
{
    struct channels *channels = replica->channels;
    const uint64_t index = replica->map == NULL ? 0 : map_get_meta(replica->map)->applied_index;
    if (index != channels->delivery.applied_index) {
        delivery_note_applied(&channels->delivery, index);
        channels->entry_due_ms = 0;
    }
}

/* ---- messages of the log ------------------------------------------------------------------------- */

void channels_begin_entry(struct replica *replica, uint64_t index)
{
    struct channels *channels = replica->channels;
    const bool goes_on = channels->keeps;
    channels->next_place = (struct message_place){index, 0};
    channels->keeps = gateway_table_has_any(replica->gateways);
    if (!goes_on || !channels->keeps) {
        kept_messages_restart(&channels->kept, (struct message_place){index + !channels->keeps, 0});
    }
}

static bool may_be_wanted_here(const struct channels *channels, const struct published *message)
{
    const struct channel *found = channel_table_find(&channels->table, message->kind, message->channel);
    return channels->table.here_counts[CHANNEL_PATTERN] > 0 || (found != NULL && found->here_count > 0);
}

void channels_tell_here(struct replica *replica, const struct published *message, struct flight_id flight,
                        bool is_new)
{
    struct channels *channels = replica->channels;
    const struct message_stamp stamp = {channels->next_place, flight};
    channels->next_place.number++;
    if (channels->keeps) {
        kept_messages_add(&channels->kept, message, stamp, replica->now_ms,
                          replica->options.pending_bytes_max / KEPT_PARTS);
    }
    if (is_new && may_be_wanted_here(channels, message)) {
        channels_follow_log(replica);
        const uint64_t index = channels->delivery.applied_index + 1;
        delivery_add_logged(&channels->delivery, message, index > channels->since_index ? UINT64_MAX : index,
                            stamp);
    }
}

static struct message_place find_next_place(const struct replica *replica)
{
    return replica->is_within_entry
               ? replica->channels->next_place
               : (struct message_place){map_get_meta(replica->map)->applied_index + 1, 0};
}

struct message_place channels_handed_place(const struct replica *replica)
{
    const struct delivery *delivery = &replica->channels->delivery;
    return delivery->logged_count > 0 ? delivery->place : find_next_place(replica);
}

void channels_repeat_kept(struct replica *replica, struct message_place from)
{
    struct channels *channels = replica->channels;
    const uint64_t round = channels->delivery.added;
    struct kept_message kept;
    for (size_t at = 0; kept_messages_next(&channels->kept, &at, &kept);) {
        if (!message_place_is_before(kept.stamp.place, from) && may_be_wanted_here(channels, &kept.message)) {
            delivery_add_kept(&channels->delivery, &kept, round, find_next_place(replica));
        }
    }
}

/* ---- room ---------------------------------------------------------------------------------------- */

bool channels_share_is_used(const struct replica *replica, const struct channels_share *share)
{
    return share->round == replica->channels->round && share->bytes >= SHARE_BYTES;
}

bool channels_have_room(const struct replica *replica)
{
    const struct channels *channels = replica->channels;
    const size_t bytes = delivery_bus_bytes(&channels->delivery);
    /* A steady flow of events can keep this node behind. Publishers still get a small share. */
    const bool has_share = channels->delivery.logged_count > 0 && bytes < SHARE_BESIDE_LOG_BYTES;
    /* Before the first turn has ended, the relay does not know for whom to wait. */
    return channels->relay.peers_generation != 0 && (!channels->is_behind || has_share) &&
           channels->work < CHANNELS_WORK_PER_TURN && bytes < WAITING_BYTES_MAX &&
           relay_has_room(&channels->relay);
}

bool channels_next_handout(struct replica *replica, bool is_urgent, struct handout *handout)
{
    struct channels *channels = replica->channels;
    const bool is_too_much = byte_buffer_size(&channels->delivery.queue) > replica->options.pending_bytes_max;
    const uint64_t before = channels->delivery.work;
    const uint64_t work_max = is_urgent ? UINT64_MAX : (is_too_much ? before : 0) + CHANNELS_WORK_PER_TURN;
    const bool has_one = delivery_next(&channels->delivery, &channels->table, work_max, handout);
    if (is_urgent) {
        map_add_work(replica->map, channels->delivery.work - before);
    }
    return has_one;
}

/* ---- the turn ------------------------------------------------------------------------------------ */

/* A node that cannot reach the leader never gets the entry that it waits for. After a while it closes its
 * subscribers, so that publishers can go on. If that entry may have changed users, new subscribers wait for
 * it. */
static void look_at_held_messages(struct replica *replica)
{
    struct channels *channels = replica->channels;
    if (!delivery_awaits_entry(&channels->delivery) ||
        (replica->raft != NULL && raft_get_commit(replica->raft) >= channels->delivery.awaited_index)) {
        channels->entry_due_ms = 0;
    } else if (channels->entry_due_ms == 0) {
        channels->entry_due_ms = replica->now_ms + ENTRY_WAIT_MS;
    } else if (replica->now_ms >= channels->entry_due_ms) {
        channels->entry_due_ms = 0;
        channels->relay.has_gap = true;
        channels->relay.missed_of = replica->last_leader_known;
        early_news_give_up(&channels->relay);
    }
}

void channels_end_turn(struct replica *replica)
{
    struct channels *channels = replica->channels;
    look_at_held_messages(replica);
    kept_messages_drop_old(&channels->kept, replica->now_ms);
    channels->is_behind = !delivery_is_empty(&channels->delivery);
    channels->have_lagged = channels->writes_lag;
    channels->round += !channels->have_lagged;
    channels->work = channels->delivery.work = 0;
    relay_end_turn(replica, &channels->relay,
                   delivery_bus_bytes(&channels->delivery) == 0 && !channels->have_lagged);
}

uint64_t channels_deadline_ms(const struct replica *replica)
{
    const struct channels *channels = replica->channels;
    return min_u64(min_u64(relay_deadline_ms(&channels->relay), kept_messages_deadline_ms(&channels->kept)),
                   channels->entry_due_ms == 0 ? UINT64_MAX : channels->entry_due_ms);
}

bool channels_are_busy(const struct replica *replica)
{
    const struct channels *channels = replica->channels;
    return channels->is_behind || channels->relay.has_gap || (channels->have_lagged && !channels->writes_lag);
}

void replica_set_subscribers_lag(struct replica *replica, bool they_lag)
{
    replica->channels->writes_lag = they_lag;
}
