/* client_mail.c: what a client has that subscribes: a mailbox in front of its output.
 *
 * Replies are written to `output`, as for any client. When a parcel comes, those that are there move into the
 * mailbox first. So the client gets the mailbox, then `output`, and all in the order in which it was written.
 *
 * Parcels and replies may wait behind a gate, until other members have acknowledged something (relay.c).
 */
#include "allocate.h"
#include "channels.h"
#include "client.h"
#include "minimum.h"

#include <stdlib.h>

enum { AWAITING_BYTES_MAX = 16 * 1024 }; /* more would not come in one read anyway */

struct client_mail *client_open_mail(struct replica *replica, struct replica_client *client)
{
    if (client->mail == NULL) {
        client->mail = allocate_zeroed(1, sizeof *client->mail);
        client->mail->client = client;
        client->mail->box.memory = &replica->sessions->mail.memory_bytes;
    }
    return client->mail;
}

/* Before a gate of it is set. */
static void list_as_unconfirmed(struct replica *replica, struct replica_client *client)
{
    if (!client_has_closed_gate(client)) {
        LIST_INSERT_HEAD(&replica->sessions->mail.unconfirmed, client->mail, of_unconfirmed);
    }
}

/* The first bytes of its output. */
static void move_replies(struct replica_client *client, size_t size, uint64_t gate)
{
    if (size > 0) {
        struct byte_buffer bytes = client->output;
        bytes.end = bytes.start + size;
        struct parcel *replies = parcel_create(client->mail->box.memory, &bytes);
        replies->gate = gate;
        mailbox_add(&client->mail->box, replies);
        parcel_unref(replies);
        byte_buffer_consume(&client->output, size);
    }
}

void client_post(struct replica *replica, struct replica_client *client, struct parcel *parcel)
{
    struct client_mail *mail = client->mail;
    if (!client_takes_replies(client) || client_limit_mail(replica, client) ||
        client_maybe_hold(replica, client, parcel->bytes, parcel->size)) {
        return;
    }
    if (byte_buffer_size(&client->output) > 0) {
        move_replies(client, client->output_open, 0);
        move_replies(client, byte_buffer_size(&client->output), mail->replies.gate);
        client->output_open = mail->replies.asked_bytes = 0;
        byte_buffer_deinit(&client->output);
        client_count_output(replica, client);
    }
    mailbox_add(&mail->box, parcel);
    if (parcel->gate > replica->channels->relay.confirmed) {
        list_as_unconfirmed(replica, client);
        mail->gate = parcel->gate;
    }
    client_mark_ready(replica, client);
}

void client_hold_replies(struct replica *replica, struct replica_client *client, uint64_t gate)
{
    if (gate > replica->channels->relay.confirmed && client_takes_replies(client)) {
        struct client_mail *mail = client_open_mail(replica, client);
        list_as_unconfirmed(replica, client);
        mail->replies.gate = gate;
    }
}

/* The gate of a client that publishes all the time is never reached. So its replies leave in portions. */
static void open_replies(struct client_mail *mail, uint64_t confirmed)
{
    struct replica_client *client = mail->client;
    if (mail->replies.gate <= confirmed) {
        mail->replies.gate = mail->replies.asked_gate = mail->replies.asked_bytes = 0;
    } else if (mail->replies.asked_gate <= confirmed) {
        if (mail->replies.asked_bytes > client->output_open) {
            client->output_open = mail->replies.asked_bytes;
        }
        mail->replies.asked_gate = mail->replies.gate;
        mail->replies.asked_bytes = byte_buffer_size(&client->output);
    }
}

void clients_open_gates(struct replica *replica)
{
    const uint64_t confirmed = replica->channels->relay.confirmed;
    for (struct client_mail *mail = LIST_FIRST(&replica->sessions->mail.unconfirmed), *next; mail != NULL;
         mail = next) {
        next = LIST_NEXT(mail, of_unconfirmed);
        mail->gate = mail->gate <= confirmed ? 0 : mail->gate;
        open_replies(mail, confirmed);
        client_mark_ready(replica, mail->client);
        if (!client_has_closed_gate(mail->client)) {
            LIST_REMOVE(mail, of_unconfirmed);
            replica_wake(replica);
        }
    }
}

struct byte_buffer *client_next_output(struct replica_client *client)
{
    struct client_mail *mail = client->mail;
    if (client_mail_bytes(client) > 0) {
        return mailbox_front(&mail->box, client->replica->channels->relay.confirmed);
    }
    if (client->awaits_exec && client->long_count == 0 &&
        byte_buffer_size(&client->output) <= AWAITING_BYTES_MAX && client->output_open == 0) {
        return &client->replica->sessions->nothing;
    }
    if (mail == NULL || mail->replies.gate == 0) {
        client->output_open = byte_buffer_size(&client->output);
        return &client->output;
    }
    mail->replies.open = client->output;
    mail->replies.open.end =
        client->output.start + min_u64(client->output_open, byte_buffer_size(&client->output));
    return &mail->replies.open;
}

void client_take_output(struct replica *replica, struct replica_client *client, size_t bytes)
{
    struct client_mail *mail = client->mail;
    if (client_mail_bytes(client) > 0) {
        (void)client_next_output(client); /* they may have left `output` while they were on their way */
        mailbox_take(&mail->box, bytes);
        client->output_moved_ms = replica->now_ms;
        return;
    }
    byte_buffer_consume(&client->output, bytes);
    client->output_open -= min_u64(bytes, client->output_open);
    if (mail != NULL) {
        mail->replies.asked_bytes -= min_u64(bytes, mail->replies.asked_bytes);
    }
}

void client_close_mail(struct replica_client *client)
{
    if (client->mail == NULL) {
        return;
    }
    if (client_has_closed_gate(client)) {
        LIST_REMOVE(client->mail, of_unconfirmed);
    }
    mailbox_clear(&client->mail->box);
    free(client->mail);
    client->mail = NULL;
}
