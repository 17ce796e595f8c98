/* subscribers.c: clients that subscribe or publish, beside their commands (pubsub.c).
 *
 * SUBSCRIBE and UNSUBSCRIBE take effect at once. Their replies wait in the mailbox, behind a gate, until all
 * members know of the change (server/replica/channels/relay.c). So a pipeline of them waits for the members
 * once. Other requests of that client wait too: what they cause may be published anywhere.
 */
#include "subscribers.h"

#include "channels.h"
#include "command_rows.h"
#include "logged_way.h"
#include "minimum.h"
#include "notifications.h"
#include "pipeline_order.h"
#include "resuming.h"
#include "rights_check.h"
#include "storage_hash.h"
#include "transaction_walk.h"

#include <stdio.h>
#include <string.h>

struct subscriber *subscribers_open(struct replica_client *client)
{
    (void)client_open_mail(client->replica, client);
    client->subscribers->client = client;
    client->subscribers->uses_channels = true;
    client->subscribers->subscriber.is_apart = client->info.is_sentinel;
    client->subscribers->subscriber.gateway =
        (struct channel_gateway){client->lane.mark.gateway, client->lane.mark.generation};
    return &client->subscribers->subscriber;
}

void subscribers_count(struct replica_client *client)
{
    const struct replica *replica = client->replica;
    const uint32_t *counts = client->subscribers->subscriber.counts;
    struct client_info *info = &client->info;
    replica->sessions->subscribers->count -= client_info_is_subscriber(info);
    info->channels = counts[CHANNEL_PLAIN];
    info->patterns = counts[CHANNEL_PATTERN];
    info->shard_channels = counts[CHANNEL_SHARD];
    replica->sessions->subscribers->count += client_info_is_subscriber(info);
    if (!client_info_is_subscriber(info) || info->is_sentinel) {
        client->subscribers->since = 0;
    } else if (client->subscribers->since == 0) {
        client->subscribers->since = replica->channels->relay.changes;
        client->subscribers->has_messages = client->resuming->place.index != 0;
    }
}

void subscribers_unsubscribe_all(struct replica_client *client)
{
    if (client->mail != NULL) {
        channels_unsubscribe_all(client->replica, &client->subscribers->subscriber);
        subscribers_count(client);
    }
}

/* ---- handing out --------------------------------------------------------------------------------- */

/* True: it is cut off. One that is not confirmed yet, and has no message, only begins later. */
static bool dismiss(struct replica *replica, struct replica_client *client)
{
    const struct client_subscribers *state = client->subscribers;
    if (state->since == 0 || client->cut_off ||
        (state->since > replica->channels->relay.confirmed && !state->has_messages)) {
        return false;
    }
    client_cut_off(replica, client);
    return true;
}

static uint32_t dismiss_all(struct replica *replica)
{
    uint32_t count = 0;
    FOR_EACH_CLIENT (client, replica) {
        count += dismiss(replica, client);
    }
    return count;
}

static uint32_t dismiss_who_missed(struct replica *replica, const struct handout *gap)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < gap->to->here_count; i++) {
        const struct subscription *subscription = gap->to->here[i];
        struct replica_client *client = subscribers_client_of(subscription);
        const bool has_missed = gap->source == FROM_KEPT_GAP
                                    ? resuming_takes(client->resuming, gap)
                                    : subscription->since_ms <= gap->missed_ms &&
                                          (gap->source == FROM_GAP || !client_is_lane(client));
        count += has_missed && dismiss(replica, client);
    }
    return count;
}

static struct parcel *pack(struct sessions *sessions, const struct handout *handout, int protocol,
                           bool with_places)
{
    enum { KEEP_BYTES = 256 * 1024 };
    struct byte_buffer *bytes = &sessions->subscribers->packing;
    delivery_write(handout, with_places, &(struct reply){bytes, protocol});
    struct parcel *parcel = parcel_create(&sessions->mail.memory_bytes, bytes);
    byte_buffer_consume(bytes, byte_buffer_size(bytes));
    byte_buffer_trim(bytes, KEEP_BYTES);
    return parcel;
}

static void hand_to_all(struct replica *replica, const struct handout *handout)
{
    struct subscribers *subscribers = replica->sessions->subscribers;
    struct parcel *parcels[4] = {NULL}; /* RESP2 and RESP3; the same with places */
    uint8_t database;
    const bool is_event = command_channel_database(handout->channel, &database);
    for (uint32_t i = 0; i < handout->to->here_count; i++) {
        struct replica_client *client = subscribers_client_of(handout->to->here[i]);
        if (handout->index <= handout->to->here[i]->since_index) {
            client->subscribers->skipped_index = handout->index;
            continue;
        }
        if (client->closing || !resuming_takes(client->resuming, handout) ||
            (is_event && database_set_has(&client->info.hidden_events, database))) {
            continue;
        }
        const bool with_places = client_is_lane(client) && handout->source != FROM_BUS;
        if (with_places && handout->index > client->subscribers->skipped_index) {
            client->subscribers->skipped_index = 0;
        }
        if (client->lane.state_end != 0) {
            replica->sessions->end_lane_request(client->lane.own);
        }
        client->subscribers->has_messages = true;
        struct parcel **parcel = &parcels[2 * with_places + (client->info.protocol == 3)];
        if (*parcel == NULL) {
            *parcel = pack(replica->sessions, handout, client->info.protocol, with_places);
        }
        client_post(replica, client, *parcel);
        subscribers->delivered_total += handout->count;
    }
    for (size_t i = 0; i < sizeof parcels / sizeof(struct parcel *); i++) {
        parcel_unref(parcels[i]);
    }
}

/* No command may be writing a reply. `is_urgent`: even if this turn has no time for messages. */
static void hand_out_all(struct replica *replica, bool is_urgent)
{
    struct handout handout;
    struct relay *relay = &replica->channels->relay;
    uint32_t dismissed = relay->has_gap ? dismiss_all(replica) : 0;
    relay->has_gap = false;
    channels_follow_log(replica);
    dismissed += resuming_maybe_begin_round(replica);
    while (channels_next_handout(replica, is_urgent, &handout)) {
        if (delivery_is_gap(handout.source) || handout.source == FROM_KEPT_GAP) {
            dismissed += dismiss_who_missed(replica, &handout);
        } else {
            hand_to_all(replica, &handout);
            clients_shed_mail(replica);
        }
    }
    if (dismissed > 0) {
        replica->sessions->mail.dropped_total += dismissed;
        replica_log(replica, REPLICA_LOG_WARNING, "subscribers-missed-messages", "peer=%llu closed=%u",
                    (unsigned long long)relay->missed_of, (unsigned)dismissed);
    }
}

static void hand_out(struct replica *replica)
{
    hand_out_all(replica, false);
}

/* The script that was just answered may have published, and the next reply cannot wait for a later turn. */
static bool is_between_scripts(const struct replica_client *client)
{
    const struct replica *replica = client->replica;
    return client->first_slot <= client->subscribers->scripts_end && client->first_slot < client->end_slot &&
           replica->channels->delivery.logged_count > 0 &&
           replica->channels->relay.message_index >= map_get_meta(replica->map)->applied_index;
}

void subscribers_follow_reply(struct replica_client *client)
{
    struct replica *replica = client->replica;
    if (!client_info_is_subscriber(&client->info) || replica->is_within_command) {
        return;
    }
    struct key_events *events = replica->notifications->events; /* NULL before the first entry */
    for (; events != NULL && key_events_wait(events); key_events_drop_first(events)) {
        const struct key_event event = key_events_first(events);
        if (!notifications_send(replica, &event)) {
            break;
        }
    }
    hand_out_all(replica, is_between_scripts(client));
}

/* ---- requests ------------------------------------------------------------------------------------ */

void subscribers_note_slot(struct replica_client *client, uint64_t number, const struct command_call *call)
{
    struct client_subscribers *state = client->subscribers;
    if (!client_info_is_subscriber(&client->info) ||
        !request_plan_may_publish(client_slot(client, number)->plan)) {
        return;
    }
    if (request_plan_shares_commits(call->command)) {
        state->scripts_end = number + 1;
    } else if ((call->command->flags & COMMAND_PUBLISHES) == 0 ||
               channel_table_may_reach(&client->replica->channels->table, &state->subscriber,
                                       command_channel_kind(call->command), call->arguments[1])) {
        pipeline_order_note(client, number, MARK_INPUT);
    }
}

const char *subscribers_refuse(const struct replica_client *client, const struct command *command,
                               const struct argument *arguments, uint32_t count,
                               char buffer[COMMAND_ERROR_BYTES_MAX])
{
    const bool subscribes = (command->flags & COMMAND_SUBSCRIBES) != 0;
    if (subscribes ? !client->transaction.is_open
                   : client->info.protocol != 2 || !client_info_is_subscriber(&client->info) ||
                         command->opcode == OPCODE_ping || command->opcode == OPCODE_quit ||
                         command->opcode == OPCODE_reset) {
        return NULL;
    }
    const char *error = command_validate_form(command, arguments, count, buffer);
    if (error != NULL || subscribes) {
        return error != NULL ? error : "ERR Command not allowed inside a transaction";
    }
    char name[RIGHTS_NAME_BYTES_MAX];
    rights_write_name(command, count > 1 ? command_find_subcommand(command, &arguments[1]) : NULL, name);
    (void)snprintf(buffer, COMMAND_ERROR_BYTES_MAX,
                   "ERR Can't execute '%s': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are "
                   "allowed in this context",
                   name);
    return buffer;
}

/* Messages that were answered before a request may be in entries that this node has not applied yet. */
static bool waits_for_entry(struct replica *replica, struct replica_client *client)
{
    const struct delivery *delivery = &replica->channels->delivery;
    uint64_t *index = &client->subscribers->awaited_index;
    if (client->subscribers->awaited != 0) {
        return false; /* it is past that */
    }
    channels_follow_log(replica);
    *index = *index == 0 ? delivery->awaited_index : min_u64(*index, delivery->awaited_index);
    if (*index <= delivery->applied_index) {
        *index = 0;
        return false;
    }
    if (replica->sessions->subscribers->entry_awaited_at == 0) {
        replica->sessions->subscribers->entry_awaited_at = delivery->applied_index + 1;
    }
    return true;
}

/* A member that has lost this node does not tell of such entries, so the leader is asked. Only a gateway's
 * subscribers need that: they are promised every message. A node that was frozen may not know that it is
 * lost, so UNSUBSCRIBE always asks. */
static bool waits_for_read_index(struct replica *replica, struct replica_client *client,
                                 const struct command *command)
{
    struct sessions *sessions = replica->sessions;
    struct client_subscribers *state = client->subscribers;
    if (!client_is_lane(client) || client->lane.grants.are_on) {
        return false;
    }
    if (state->round_flight != client->lane.first_slot + 1) {
        if (!command_unsubscribes(command) &&
            (replica_leads(replica) || relay_is_told_by_all(replica, &replica->channels->relay))) {
            return false;
        }
        state->round_flight = client->lane.first_slot + 1;
        state->awaited_round = sessions->freshness.begun_round + 1;
    }
    return sessions_await_round(sessions, state->awaited_round);
}

/* The log could overtake the bus. So what may publish by the log waits for the earlier messages of its
 * client. */
static bool waits_for_relayed(struct replica_client *client, const struct command *command, bool needs_log)
{
    struct client_subscribers *state = client->subscribers;
    if ((command->flags & (COMMAND_WRITE | COMMAND_RUNS_SCRIPT)) == 0 && !needs_log) {
        pipeline_order_note(client, client->next_slot, MARK_BUS_MESSAGE);
        return false;
    }
    state->has_relayed = state->has_relayed && client_has_closed_gate(client);
    return state->has_relayed || !pipeline_order_allows(client, client->next_slot, STEP_LOG_MESSAGE);
}

/* What was published here before a request is handed out before it runs. So PING comes behind those messages,
 * UNSUBSCRIBE loses none of them, and SUBSCRIBE gets none. */
static bool waits_for_earlier_messages(struct replica *replica, struct replica_client *client)
{
    const struct delivery *delivery = &replica->channels->delivery;
    uint64_t *awaited = &client->subscribers->awaited;
    (void)subscribers_open(client);
    if (*awaited == 0) {
        *awaited = delivery->added;
    }
    hand_out(replica);
    if (delivery->handed >= *awaited) {
        *awaited = 0;
    }
    return *awaited != 0;
}

/* An entry that is on its way here may take their rights. They would see what is published meanwhile. */
static bool may_have_old_monitors(const struct replica *replica)
{
    const struct channels *channels = replica->channels;
    return replica->has_monitors && channels->delivery.awaited_index > channels->relay.old_index;
}

/* Its publishers may have been let in by users or a password that are gone. */
static bool lacks_users(const struct replica *replica)
{
    return replica->channels->relay.awaited_users_index > replica->channels->delivery.applied_index;
}

/* It has not joined yet, or lags behind the first gateway. So it cannot choose a message's way. */
static bool lacks_gateways(const struct replica *replica)
{
    return replica->raft == NULL || map_get_meta(replica->map)->applied_index == 0 ||
           replica->sessions->freshness.known_ms < replica->channels->relay.gateway_heard_ms;
}

bool subscribers_need_log(struct replica_client *client, uint64_t number, const struct command_call *call)
{
    return (call->command->flags & COMMAND_PUBLISHES) != 0 &&
           (client_must_log(client, number) ||
            (!client_took_shortcut(client) &&
             logged_way_is_needed(client->replica,
                                  &(struct published){command_channel_kind(call->command), call->arguments[1],
                                                      call->arguments[2]})));
}

bool subscribers_hold(struct replica *replica, struct replica_client *client, const struct command *command,
                      bool needs_log)
{
    if (resuming_awaits_round(client)) {
        return true;
    }
    const bool subscribes = (command->flags & COMMAND_SUBSCRIBES) != 0;
    if (subscribes ? waits_for_read_index(replica, client, command)
                   : client->mail != NULL && client->mail->gate != 0) {
        return true;
    }
    if ((command->flags & COMMAND_PUBLISHES) != 0 && lacks_gateways(replica)) {
        replica->sessions->freshness.wants_to_know = replica->sessions->freshness.is_awaited = true;
        return true;
    }
    const bool may_publish =
        (command->flags & (COMMAND_PUBLISHES | COMMAND_TRANSACTION | COMMAND_RUNS_SCRIPT)) != 0;
    if (may_publish && channels_share_is_used(replica, &client->subscribers->published)) {
        replica->sessions->subscribers->anybody_awaits_round = true;
        return true;
    }
    const bool listens = subscribes || client_info_is_subscriber(&client->info);
    if ((may_publish && waits_for_relayed(client, command, needs_log)) ||
        (((listens && !client->info.is_sentinel) ||
          (may_publish && (may_have_old_monitors(replica) || lacks_users(replica)))) &&
         waits_for_entry(replica, client))) {
        return true;
    }
    const bool waits = (may_publish && !channels_have_room(replica)) ||
                       (listens && waits_for_earlier_messages(replica, client));
    replica->sessions->subscribers->anybody_waits |= waits;
    return waits || client->cut_off; /* by a message, just now */
}

/* One bit for each channel that it names. All of them, if it may concern any channel. */
static uint64_t channel_bits(const struct command_call *call)
{
    const uint32_t count = (call->command->flags & COMMAND_PUBLISHES) != 0 ? 1 : call->count - 1;
    uint64_t bits = 0;
    if (count == 0 || command_channel_kind(call->command) == CHANNEL_PATTERN) {
        return UINT64_MAX;
    }
    for (uint32_t i = 1; i <= count; i++) {
        bits |= UINT64_C(1) << storage_hash_key(0, call->arguments[i].bytes, call->arguments[i].size) % 64;
    }
    return bits;
}

/* Nothing is read behind it, so it is the last request of its client. */
void subscribers_note_waiting(struct replica_client *client, uint64_t number, const struct command_call *call)
{
    struct client_subscribers *state = client->subscribers;
    if ((call->command->flags & COMMAND_SUBSCRIBES) == 0 || !client->open || client_is_lane(client) ||
        client->info.is_sentinel || state->held_end == number + 1) {
        return;
    }
    state->held_end = number + 1;
    state->held_channels = channel_bits(call);
    if (!state->is_among_held) {
        state->client = client;
        state->is_among_held = true;
        LIST_INSERT_HEAD(&client->replica->sessions->subscribers->held, state, of_held);
    }
}

/* A client that is blocked or takes no replies holds up nobody. */
static bool is_still_held(const struct client_subscribers *state)
{
    const struct replica_client *client = state->client;
    return client->first_slot < state->held_end && state->held_end <= client->end_slot && !client->cut_off &&
           client->wait == NULL && !client_output_is_full(client->replica, client, true);
}

/* Wakes those who have waited behind it, if it has moved on. */
static void follow_held(struct replica *replica, struct client_subscribers *state)
{
    if (!is_still_held(state)) {
        LIST_REMOVE(state, of_held);
        state->is_among_held = false;
        state->held_end = 0;
    }
    if (state->awaited_end != 0 && state->awaited_end != state->held_end) {
        state->awaited_end = 0;
        replica_wake(replica);
    }
}

/* After a start, messages of the log count as older than all subscriptions until the first one is confirmed
 * (relay.c). So one that comes behind it must not get there sooner. */
static bool awaits_first_confirmation(const struct replica *replica)
{
    return replica->channels->relay.confirmed == 0 && replica->channels->relay.changes != 0 &&
           channels_have_subscribers_here(replica);
}

bool subscribers_are_ahead(const struct replica_client *client, uint64_t number,
                           const struct command_call *call)
{
    const struct slot *slot = client_slot(client, number);
    const bool may_publish = command_runs_script(slot->command) ||
                             (client->subscribers->uses_channels &&
                              (slot->command->flags & (COMMAND_PUBLISHES | COMMAND_TRANSACTION)) != 0);
    if (!may_publish || client->kind != CLIENT_LOCAL || client_is_lane(client)) {
        return false;
    }
    if (awaits_first_confirmation(client->replica)) {
        return true;
    }
    const uint64_t channels =
        (call->command->flags & COMMAND_PUBLISHES) != 0 ? channel_bits(call) : UINT64_MAX;
    struct client_subscribers *held;
    LIST_FOREACH(held, &client->replica->sessions->subscribers->held, of_held)
    {
        if ((held->held_channels & channels) != 0 && is_still_held(held) && !held->client->is_paused &&
            (int32_t)(slot->arrival - client_slot(held->client, held->held_end - 1)->arrival) > 0) {
            held->awaited_end = held->awaited_end == 0 ? held->held_end : held->awaited_end;
            return true;
        }
    }
    return false;
}

bool subscribers_lack_leader(const struct replica_client *client)
{
    const struct channels *channels = client->replica->channels;
    return lacks_gateways(client->replica) ||
           client->subscribers->awaited_round > client->replica->sessions->freshness.known_round ||
           (client->subscribers->awaited_index > channels->delivery.applied_index &&
            channels->relay.old_index > channels->delivery.applied_index);
}

/* ---- the turn ------------------------------------------------------------------------------------ */

/* Hands messages out, tells the other members, and confirms what they have acknowledged. */
static void end_turn(struct replica *replica)
{
    struct subscribers *subscribers = replica->sessions->subscribers;
    const struct channels *channels = replica->channels;
    const uint64_t confirmed = channels->relay.confirmed;
    hand_out(replica);
    clients_shed_mail(replica);
    const bool has_handed_out = channels->delivery.work > 0;
    logged_way_end_turn(replica);
    channels_end_turn(replica);
    if (channels->relay.confirmed != confirmed) {
        clients_open_gates(replica);
        if (confirmed == 0) {
            replica_wake(replica);
        }
    }
    if (subscribers->entry_awaited_at != 0 &&
        (subscribers->entry_awaited_at <= channels->delivery.applied_index ||
         !delivery_awaits_entry(&channels->delivery))) {
        subscribers->entry_awaited_at = 0;
        replica_wake(replica);
    }
    for (struct client_subscribers *held = LIST_FIRST(&subscribers->held), *next; held != NULL; held = next) {
        next = LIST_NEXT(held, of_held);
        follow_held(replica, held);
    }
    if (subscribers->anybody_awaits_round && !channels->have_lagged) {
        subscribers->anybody_awaits_round = false;
        replica_wake(replica);
    }
    if (subscribers->anybody_waits && (has_handed_out || channels_have_room(replica))) {
        subscribers->anybody_waits = false;
        replica_wake(replica);
    }
}

static void on_close(struct replica *replica, struct replica_client *client)
{
    client->subscribers->held_end = 0;
    if (client->subscribers->is_among_held) {
        follow_held(replica, client->subscribers);
    }
    subscribers_unsubscribe_all(client);
}

static bool is_busy(const struct replica *replica)
{
    return channels_are_busy(replica);
}

static void destroy(struct replica *replica)
{
    byte_buffer_deinit(&replica->sessions->subscribers->packing);
}

const struct feature subscribers_feature = {
    .node_bytes = sizeof(struct subscribers),
    .client_bytes = sizeof(struct client_subscribers),
    .destroy = destroy,
    .close = on_close,
    .end_turn = end_turn,
    .deadline_ms = channels_deadline_ms,
    .is_busy = is_busy,
};
