/* invalidations.c: see invalidations.h. */
#include "invalidations.h"

#include "access.h"
#include "minimum.h"
#include "replica.h"
#include "tickets.h"
#include "waiters.h"

/* ---- clients by their ids ---- */

void invalidations_open(struct replica_client *client)
{
    if (client->tracking->client == NULL) {
        client->tracking->client = client;
        hash_chains_add(&client->replica->sessions->tracking->clients, &client->tracking->by_id,
                        client->info.id);
        (void)client_open_mail(client->replica, client);
    }
}

static void drop_held(struct replica *replica, struct client_tracking *state)
{
    if (byte_buffer_size(&state->held) > 0) {
        LIST_REMOVE(state, of_holding);
        replica->sessions->tracking->held_bytes -= byte_buffer_size(&state->held);
        state->has_lost_some = false;
        byte_buffer_deinit(&state->held);
    }
}

void invalidations_close(struct replica_client *client)
{
    if (client->tracking->client != NULL) {
        client->tracking->client = NULL;
        hash_chains_remove(&client->replica->sessions->tracking->clients, &client->tracking->by_id);
        drop_held(client->replica, client->tracking);
    }
}

struct replica_client *invalidations_find(const struct replica *replica, uint64_t id)
{
    struct hash_link *link = hash_chains_first(&replica->sessions->tracking->clients, id);
    return link == NULL ? NULL : HASH_CHAINS_ITEM(link, struct client_tracking, by_id)->client;
}

/* ---- their place among the replies ---- */

/* Not for a blocking command: it may change a key and then sleep. may_have_popped() covers its reply. */
void invalidations_follow_reply(struct replica_client *client)
{
    if (blocked_of(client) == NULL) {
        client->tracking->replies_end = max_u64(client->tracking->replies_end, client->running.number + 1);
    }
}

/* The change may be the client's own blocked pop, which the command that runs serves. As in Redis, the reply
 * comes first. Earlier changes come before it: the job may be about them. */
static bool may_have_popped(const struct replica_client *client)
{
    const struct blocked *blocked = blocked_of(client);
    const struct replica *replica = client->replica;
    return blocked != NULL && (replica->waiters->is_serving ||
                               replica->sessions->tracking->writer == client || tickets_has_offer(blocked));
}

static bool awaits_reply(const struct replica_client *client)
{
    return !client->cut_off &&
           (client->first_slot < client->tracking->replies_end || may_have_popped(client));
}

static struct parcel *pack(const struct replica_client *client, const struct byte_buffer *bytes)
{
    return parcel_create(&client->replica->sessions->mail.memory_bytes, bytes);
}

void invalidations_release_own(struct replica_client *client)
{
    struct client_tracking *state = client->tracking;
    if (byte_buffer_size(&state->held) > 0 && !state->has_lost_some && !awaits_reply(client)) {
        struct parcel *parcel = pack(client, &state->held);
        client_post(client->replica, client, parcel);
        parcel_unref(parcel);
        drop_held(client->replica, state);
    }
}

static void post(struct replica_client *client, struct parcel *parcel)
{
    struct replica *replica = client->replica;
    struct client_tracking *state = client->tracking;
    invalidations_release_own(client);
    if (byte_buffer_size(&state->held) == 0) {
        if (!awaits_reply(client)) {
            client_post(replica, client, parcel);
            return;
        }
        state->held_fresh_ms = tracking_fresh_ms(replica);
        LIST_INSERT_HEAD(&replica->sessions->tracking->holding, state, of_holding);
    }
    enum { SPARED_BYTES = 4096 };
    uint64_t *all_bytes = &replica->sessions->tracking->held_bytes;
    state->has_lost_some |= *all_bytes > replica->options.pending_bytes_max &&
                            byte_buffer_size(&state->held) + parcel->size > SPARED_BYTES;
    const size_t size = state->has_lost_some ? 1 : parcel->size; /* with none, it would not be on the list */
    byte_buffer_append(&state->held, parcel->bytes, size);
    *all_bytes += size;
}

void invalidations_release(struct replica *replica)
{
    for (struct client_tracking *state = LIST_FIRST(&replica->sessions->tracking->holding), *next;
         state != NULL; state = next) {
        next = LIST_NEXT(state, of_holding);
        if (state->has_lost_some && !replica->is_within_command) {
            replica_client_cut_off(replica, state->client);
            drop_held(replica, state);
        } else {
            invalidations_release_own(state->client);
        }
    }
}

/* ---- the messages ---- */

void invalidation_add(struct invalidation *invalidation, struct argument key)
{
    reply_bulk(&(struct reply){&invalidation->keys, 2}, key.bytes, key.size);
    invalidation->keys_count++;
}

static struct parcel *pack_invalidation(const struct replica_client *client,
                                        const struct invalidation *invalidation)
{
    struct byte_buffer bytes = {0};
    struct reply reply = {&bytes, client->info.protocol};
    if (reply.protocol == 3) {
        reply_push(&reply, 2);
        reply_bulk_text(&reply, "invalidate");
    } else {
        reply_push(&reply, 3);
        reply_bulk_text(&reply, "message");
        reply_bulk_text(&reply, "__redis__:invalidate");
    }
    if (invalidation->keys_count == 0) {
        reply_null(&reply);
    } else {
        reply_array(&reply, invalidation->keys_count);
        byte_buffer_append(&bytes, byte_buffer_front(&invalidation->keys),
                           byte_buffer_size(&invalidation->keys));
    }
    struct parcel *parcel = pack(client, &bytes);
    byte_buffer_deinit(&bytes);
    return parcel;
}

/* Nothing follows the last reply of a connection that closes. */
static bool listens(const struct replica_client *client)
{
    return client != NULL && !client->cut_off && (!client->closing || client->first_slot < client->end_slot);
}

static void report_broken_redirect(struct replica_client *tracker)
{
    tracker->info.tracking.has_broken_redirect = true;
    if (tracker->info.protocol == 3 && listens(tracker)) {
        struct byte_buffer bytes = {0};
        struct reply reply = {&bytes, 3};
        reply_push(&reply, 2);
        reply_bulk_text(&reply, "tracking-redir-broken");
        reply_integer(&reply, (int64_t)tracker->info.tracking.redirect_id);
        struct parcel *parcel = pack(tracker, &bytes);
        post(tracker, parcel);
        parcel_unref(parcel);
        byte_buffer_deinit(&bytes);
    }
}

void invalidation_send(struct invalidation *invalidation, struct replica_client *tracker)
{
    const uint64_t redirect_id = tracker->info.tracking.redirect_id;
    struct replica_client *client =
        redirect_id == 0 ? tracker : invalidations_find(tracker->replica, redirect_id);
    if (!listens(client)) {
        if (redirect_id != 0) {
            report_broken_redirect(tracker);
        }
    } else if (client->info.protocol == 3 || (redirect_id != 0 && client_info_is_subscriber(&client->info))) {
        struct parcel **parcel = &invalidation->parcels[client->info.protocol == 3];
        if (*parcel == NULL) {
            *parcel = pack_invalidation(client, invalidation);
        }
        post(client, *parcel);
        client->replica->sessions->tracking->invalidations_total++;
    }
}

void invalidation_deinit(struct invalidation *invalidation)
{
    byte_buffer_deinit(&invalidation->keys);
    parcel_unref(invalidation->parcels[0]);
    parcel_unref(invalidation->parcels[1]);
}

void invalidations_send_flush(struct replica_client *tracker)
{
    struct invalidation all = {0};
    invalidation_send(&all, tracker);
    invalidation_deinit(&all);
}

void invalidations_withhold(struct replica_client *tracker)
{
    if (tracker->access->is_limited && tracker->tracking->access_version != tracker->access->version) {
        tracker->tracking->access_version = tracker->access->version;
        invalidations_send_flush(tracker);
    }
}
