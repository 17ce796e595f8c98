/* subscribers.c: clients that subscribe or publish, beside their commands (pubsub.c).
 *
 * SUBSCRIBE and UNSUBSCRIBE take effect at once. Their replies wait in the mailbox, behind a gate, until all
 * members know of the change (server/channels/relay.c). So a pipeline of them waits for the members once.
 * Other requests of that client wait too: what they cause may be published anywhere.
 */
#include "subscribers.h"

#include "channels.h"
#include "command_rows.h"
#include "rights_check.h"
#include "transaction_walk.h"

#include <stdio.h>
#include <string.h>

struct subscriber *subscribers_open(struct replica_client *client)
{
    (void)client_open_mail(client->replica, client);
    client->subscribers->client = client;
    client->subscribers->uses_channels = true;
    client->subscribers->subscriber.is_apart = client->info.is_sentinel;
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

static void dismiss_who_missed(struct replica *replica)
{
    struct relay *relay = &replica->channels->relay;
    uint32_t count = 0;
    FOR_EACH_CLIENT (client, replica) {
        const uint64_t since = client->subscribers->since;
        if (since != 0 && since <= relay->missed_upto && !client->cut_off) {
            client_cut_off(replica, client);
            count++;
        }
    }
    if (count > 0) {
        replica->sessions->mail.dropped_total += count;
        replica_log(replica, REPLICA_LOG_WARNING, "subscribers-missed-messages", "peer=%llu closed=%u",
                    (unsigned long long)relay->missed_of, (unsigned)count);
    }
    relay->missed_upto = 0;
}

static struct parcel *pack(struct sessions *sessions, const struct handout *handout, int protocol)
{
    enum { KEEP_BYTES = 256 * 1024 };
    struct byte_buffer *bytes = &sessions->subscribers->packing;
    delivery_write(handout, &(struct reply){bytes, protocol});
    struct parcel *parcel = parcel_create(&sessions->mail.memory_bytes, bytes);
    byte_buffer_consume(bytes, byte_buffer_size(bytes));
    byte_buffer_trim(bytes, KEEP_BYTES);
    return parcel;
}

static void hand_to_all(struct replica *replica, const struct handout *handout)
{
    struct subscribers *subscribers = replica->sessions->subscribers;
    struct parcel *parcels[2] = {NULL, NULL}; /* RESP2, RESP3 */
    for (uint32_t i = 0; i < handout->to->here_count; i++) {
        struct replica_client *client =
            ((struct client_subscribers *)handout->to->here[i]->subscriber)->client;
        if (client->closing) {
            continue;
        }
        struct parcel **parcel = &parcels[client->info.protocol == 3];
        if (*parcel == NULL) {
            *parcel = pack(replica->sessions, handout, client->info.protocol);
        }
        client_post(replica, client, *parcel);
        subscribers->delivered_total += handout->count;
    }
    parcel_unref(parcels[0]);
    parcel_unref(parcels[1]);
}

/* No command may be writing a reply. */
static void hand_out(struct replica *replica)
{
    struct handout handout;
    if (replica->channels->relay.missed_upto != 0) {
        dismiss_who_missed(replica);
    }
    while (channels_next_handout(replica, &handout)) {
        hand_to_all(replica, &handout);
        clients_shed_mail(replica);
    }
}

/* ---- requests ------------------------------------------------------------------------------------ */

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
    const char *error = command_validate_form(command, arguments, count, buffer, COMMAND_ERROR_BYTES_MAX);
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

bool subscribers_hold(struct replica *replica, struct replica_client *client, const struct command *command)
{
    const bool subscribes = (command->flags & COMMAND_SUBSCRIBES) != 0;
    if (!subscribes && client->mail != NULL && client->mail->gate != 0) {
        return true;
    }
    const bool may_publish =
        (command->flags & (COMMAND_PUBLISHES | COMMAND_TRANSACTION | COMMAND_RUNS_SCRIPT)) != 0;
    if (may_publish && channels_share_is_used(replica, &client->subscribers->published)) {
        replica->sessions->subscribers->anybody_awaits_round = true;
        return true;
    }
    const bool listens = subscribes || client_info_is_subscriber(&client->info);
    const bool waits = (may_publish && !channels_have_room(replica)) ||
                       (listens && waits_for_earlier_messages(replica, client));
    replica->sessions->subscribers->anybody_waits |= waits;
    return waits || client->cut_off; /* by a message, just now */
}

/* ---- the turn ------------------------------------------------------------------------------------ */

static void open_gates(struct replica *replica)
{
    for (struct client_mail *mail = LIST_FIRST(&replica->sessions->mail.unconfirmed), *next; mail != NULL;
         mail = next) {
        next = LIST_NEXT(mail, of_unconfirmed);
        client_mark_ready(replica, mail->client);
        if (mail->gate <= replica->channels->relay.confirmed) {
            mail->gate = 0;
            LIST_REMOVE(mail, of_unconfirmed);
            replica_wake(replica, WAKE_CHANNELS);
        }
    }
}

/* Hands messages out, tells the other members, and confirms what they have acknowledged. */
static void end_turn(struct replica *replica)
{
    struct subscribers *subscribers = replica->sessions->subscribers;
    const struct channels *channels = replica->channels;
    const uint64_t confirmed = channels->relay.confirmed;
    hand_out(replica);
    clients_shed_mail(replica);
    const bool has_handed_out = channels->delivery.work > 0;
    channels_end_turn(replica);
    if (channels->relay.confirmed != confirmed) {
        open_gates(replica);
    }
    if (subscribers->anybody_awaits_round && !channels->have_lagged) {
        subscribers->anybody_awaits_round = false;
        replica_wake(replica, WAKE_CHANNELS);
    }
    if (subscribers->anybody_waits && (has_handed_out || channels_have_room(replica))) {
        subscribers->anybody_waits = false;
        replica_wake(replica, WAKE_CHANNELS);
    }
}

static uint64_t deadline_ms(const struct replica *replica)
{
    return relay_deadline_ms(&replica->channels->relay);
}

static void on_close(struct replica *replica, struct replica_client *client)
{
    (void)replica;
    subscribers_unsubscribe_all(client);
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
    .deadline_ms = deadline_ms,
    .is_busy = channels_are_busy,
};
