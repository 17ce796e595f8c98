/* pubsub.c: SUBSCRIBE, PUBLISH, PUBSUB and their like, for a client.
 *
 * They are local commands: any node runs them, when all earlier requests of the connection are answered.
 * - A message goes over the bus. Its reply waits until the nodes of its subscribers have it. But see
 *   logged_way.h and lanes/shortcut.h.
 * - A transaction that only reads may have to run again. Its messages are kept back until it is over.
 * - In a transaction with writes, PUBLISH is in the log, and each node takes the message from there
 *   (notifications.h). The reply waits until all members know of the entry.
 * - In a script, PUBLISH only counts. It goes into the log among the script's writes.
 */
#include "pubsub.h"

#include "channels.h"
#include "client.h"
#include "command_text.h"
#include "gateway_frames.h"
#include "key_events.h"
#include "resuming.h"
#include "subscribers.h"

/* As in Redis, shard channels are counted apart. */
static uint32_t count_subscriptions(const struct subscriber *subscriber, enum channel_kind kind)
{
    const uint32_t *counts = subscriber->counts;
    return kind == CHANNEL_SHARD ? counts[CHANNEL_SHARD] : counts[CHANNEL_PLAIN] + counts[CHANNEL_PATTERN];
}

/* `name`: NULL if there is none. */
static void write_change(struct reply *reply, const struct command *command, const struct argument *name,
                         uint32_t count)
{
    reply_push(reply, 3);
    reply_bulk_text(reply, command->name);
    if (name == NULL) {
        reply_null(reply);
    } else {
        reply_bulk(reply, name->bytes, name->size);
    }
    reply_integer(reply, count);
}

/* These replies go by the mailbox, and so also after CLIENT REPLY OFF, as in Redis. */
static void confirm(struct replica_client *client, struct byte_buffer *replies)
{
    struct replica *replica = client->replica;
    struct parcel *parcel = parcel_create(client->mail->box.memory, replies);
    parcel->gate = client->info.is_sentinel ? 0 : replica->channels->relay.changes;
    subscribers_count(client);
    client_post(replica, client, parcel);
    parcel_unref(parcel);
    byte_buffer_deinit(replies);
}

static void subscribe(struct command_context *context, enum channel_kind kind)
{
    struct replica_client *client = context->session.handle;
    struct subscriber *subscriber = subscribers_open(client);
    const char *refusal = channels_refuse(client->replica, subscriber, kind, context->arguments + 1,
                                          context->arguments_count - 1);
    if (refusal != NULL) {
        reply_error(context->reply, refusal);
        return;
    }
    struct byte_buffer replies = {0};
    struct reply reply = {&replies, client->info.protocol};
    const bool resumes = client->resuming->place.index != 0 && !resuming_is_over(client);
    if (client_is_lane(client) && !resumes) {
        frame_write_place(&replies,
                          (struct place_note){.stamp.place = channels_handed_place(client->replica)});
    }
    for (uint32_t i = 1; i < context->arguments_count; i++) {
        channels_subscribe(client->replica, subscriber, kind, context->arguments[i],
                           resumes ? client->info.created_ms : UINT64_MAX);
        write_change(&reply, context->command, &context->arguments[i], count_subscriptions(subscriber, kind));
    }
    confirm(client, &replies);
}

static void unsubscribe(struct command_context *context, enum channel_kind kind)
{
    struct replica_client *client = context->session.handle;
    struct replica *replica = client->replica;
    struct subscriber *subscriber = subscribers_open(client);
    struct byte_buffer replies = {0};
    struct reply reply = {&replies, client->info.protocol};
    for (uint32_t i = 1; i < context->arguments_count; i++) {
        const struct argument *name = &context->arguments[i];
        struct subscription *subscription =
            channel_table_find_subscription(channels_table_of(replica, subscriber), subscriber, kind, *name);
        if (subscription != NULL) {
            channels_unsubscribe(replica, subscription);
        }
        write_change(&reply, context->command, name, count_subscriptions(subscriber, kind));
    }
    while (context->arguments_count == 1 && subscriber->counts[kind] > 0) {
        struct subscription *subscription = LIST_FIRST(&subscriber->subscriptions[kind]);
        const struct argument name = channel_name(subscription->channel);
        write_change(&reply, context->command, &name, count_subscriptions(subscriber, kind) - 1);
        channels_unsubscribe(replica, subscription);
    }
    if (byte_buffer_size(&replies) == 0) {
        write_change(&reply, context->command, NULL, count_subscriptions(subscriber, kind));
    }
    confirm(client, &replies);
}

static void reset(struct command_context *context)
{
    subscribers_unsubscribe_all(context->session.handle);
}

/* ---- PUBLISH ------------------------------------------------------------------------------------- */

static uint64_t send_by_bus(struct replica_client *client, const struct published *message)
{
    const struct channels_sent sent =
        channels_publish(client->replica, &client->subscribers->published, message);
    client_hold_replies(client->replica, client, sent.gate);
    client->subscribers->has_relayed |= sent.gate != 0;
    return sent.receivers;
}

static uint64_t send_by_log(struct replica_client *client, const struct published *message)
{
    const struct channels_sent sent = channels_announce_entry(client->replica, message);
    client_hold_replies(client->replica, client, sent.gate);
    return sent.receivers;
}

/* Those count who were there when it left, also if the log has to bring it to some of them. */
static uint32_t end_shortcut(struct command_context *context, const struct published *message)
{
    struct replica_client *client = context->session.handle;
    const uint32_t count = client->lane.receivers[client->first_slot - client->lane.first_slot];
    if (key_events_take_messages(context)) {
        (void)send_by_log(client, message);
    } else {
        client->replica->channels->published_total++;
        client->replica->sessions->subscribers->delivered_total += count;
    }
    return count;
}

static void publish(struct command_context *context, enum channel_kind kind)
{
    struct replica_client *client = context->session.handle;
    struct replica *replica = client->replica;
    const struct published message = {kind, context->arguments[1], context->arguments[2]};
    client->subscribers->uses_channels = true; /* its next script waits for room */
    if (client_took_shortcut(client)) {
        reply_integer(context->reply, end_shortcut(context, &message));
        return;
    }
    const bool is_kept_back = context->mode == COMMAND_AS_READ;
    if (is_kept_back) {
        const struct command_call call = command_call_of(context);
        command_call_append(&replica->sessions->subscribers->kept_back, &call);
    }
    const uint64_t count = is_kept_back || context->mode == COMMAND_ON_DRAFT
                               ? channels_count_audience(replica, &message)
                           : key_events_take_messages(context) ? send_by_log(client, &message)
                                                               : send_by_bus(client, &message);
    reply_integer(context->reply, (int64_t)count);
}

void pubsub_end_read(struct replica_client *client, bool runs_again)
{
    struct replica *replica = client->replica;
    struct byte_buffer *kept = &replica->sessions->subscribers->kept_back;
    struct argument_list arguments = {0};
    while (!runs_again && byte_buffer_size(kept) > 0) {
        struct command_call call;
        const size_t size =
            command_call_read(byte_buffer_front(kept), byte_buffer_size(kept), &arguments, &call);
        assert(size > 0); /* this node wrote it */
        (void)send_by_bus(client, &(struct published){command_channel_kind(call.command), call.arguments[1],
                                                      call.arguments[2]});
        byte_buffer_consume(kept, size);
    }
    argument_list_deinit(&arguments);
    byte_buffer_deinit(kept);
}

/* ---- PUBSUB -------------------------------------------------------------------------------------- */

static const struct channel_table *table_of(const struct command_context *context)
{
    const struct replica_client *client = context->session.handle;
    return &client->replica->channels->table;
}

/* Cluster clients add up the answers of all nodes. For others this node is the only one. */
static uint64_t count_for_client(const struct command_context *context, const struct channel *channel)
{
    const struct replica_client *client = context->session.handle;
    if (command_channel_is_hidden(&client->info, channel_name(channel))) {
        return 0;
    }
    return client->info.is_plain ? channels_count_subscribers(client->replica, channel) : channel->here_count;
}

static void list_channels(struct command_context *context, enum channel_kind kind)
{
    enum { STEPS_MAX = 100 * 1000 * 1000 }; /* about 0.2 s */
    const struct argument *pattern = context->arguments_count == 3 ? &context->arguments[2] : NULL;
    struct byte_buffer names = {0};
    uint64_t steps = 0;
    size_t count = 0;
    const struct channel *channel = TAILQ_FIRST(&table_of(context)->of_kind[kind]);
    for (; channel != NULL && steps <= STEPS_MAX && byte_buffer_size(&names) <= COMMAND_REPLY_BYTES_MAX;
         channel = TAILQ_NEXT(channel, of_kind)) {
        if (count_for_client(context, channel) > 0 &&
            (pattern == NULL || channel_matches(*pattern, channel_name(channel), &steps))) {
            reply_bulk(&(struct reply){&names, 2}, channel->name, channel->name_size);
            count++;
        }
    }
    if (steps > STEPS_MAX) {
        reply_error(context->reply, "ERR it takes too long to compare all channels with this pattern");
    } else if (byte_buffer_size(&names) > COMMAND_REPLY_BYTES_MAX) {
        reply_error_format(context->reply, ERROR_REPLY_TOO_LONG, COMMAND_REPLY_BYTES_MAX);
    } else if (context->reply->out != NULL) {
        reply_array(context->reply, count);
        byte_buffer_append(context->reply->out, byte_buffer_front(&names), byte_buffer_size(&names));
    }
    byte_buffer_deinit(&names);
}

static void count_subscribers(struct command_context *context, enum channel_kind kind)
{
    reply_array(context->reply, 2 * ((size_t)context->arguments_count - 2));
    for (uint32_t i = 2; i < context->arguments_count; i++) {
        const struct argument *name = &context->arguments[i];
        const struct channel *channel = channel_table_find(table_of(context), kind, *name);
        reply_bulk(context->reply, name->bytes, name->size);
        reply_integer(context->reply, channel == NULL ? 0 : (int64_t)count_for_client(context, channel));
    }
}

static void count_channels(struct command_context *context, enum channel_kind kind)
{
    int64_t count = 0;
    for (const struct channel *channel = TAILQ_FIRST(&table_of(context)->of_kind[kind]); channel != NULL;
         channel = TAILQ_NEXT(channel, of_kind)) {
        count += count_for_client(context, channel) > 0;
    }
    reply_integer(context->reply, count);
}

const struct pubsub_functions PUBSUB_FUNCTIONS = {
    .subscribe = subscribe,
    .unsubscribe = unsubscribe,
    .publish = publish,
    .list_channels = list_channels,
    .count_subscribers = count_subscribers,
    .count_channels = count_channels,
    .reset = reset,
};
