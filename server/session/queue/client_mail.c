/* client_mail.c: what a client has that subscribes: a mailbox in front of its output.
 *
 * Replies are written to `output`, as for any client. When a parcel comes, those that are there move into the
 * mailbox first. So the client gets the mailbox, then `output`, and all in the order in which it was written.
 */
#include "allocate.h"
#include "channels.h"
#include "client.h"

#include <stdlib.h>

struct client_mail *client_open_mail(struct replica *replica, struct replica_client *client)
{
    if (client->mail == NULL) {
        client->mail = allocate_zeroed(1, sizeof *client->mail);
        client->mail->client = client;
        client->mail->box.memory = &replica->sessions->mail.memory_bytes;
    }
    return client->mail;
}

void client_post(struct replica *replica, struct replica_client *client, struct parcel *parcel)
{
    struct client_mail *mail = client->mail;
    if (!client_takes_replies(client) || client_limit_mail(replica, client)) {
        return;
    }
    if (byte_buffer_size(&client->output) > 0) {
        struct parcel *replies = parcel_create(mail->box.memory, &client->output);
        mailbox_add(&mail->box, replies);
        parcel_unref(replies);
        byte_buffer_deinit(&client->output);
        client_count_output(replica, client);
    }
    mailbox_add(&mail->box, parcel);
    if (parcel->gate > replica->channels->relay.confirmed) {
        if (mail->gate == 0) {
            LIST_INSERT_HEAD(&replica->sessions->mail.unconfirmed, mail, of_unconfirmed);
        }
        mail->gate = parcel->gate;
    }
    client_mark_ready(replica, client);
}

struct byte_buffer *client_mail_front(struct replica_client *client)
{
    return mailbox_front(&client->mail->box, client->replica->channels->relay.confirmed);
}

void client_close_mail(struct replica_client *client)
{
    if (client->mail == NULL) {
        return;
    }
    if (client->mail->gate != 0) {
        LIST_REMOVE(client->mail, of_unconfirmed);
    }
    mailbox_clear(&client->mail->box);
    free(client->mail);
    client->mail = NULL;
}
