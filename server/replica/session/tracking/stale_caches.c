/* stale_caches.c: see stale_caches.h. */
#include "stale_caches.h"

#include "invalidations.h"
#include "minimum.h"

/* In tenths of the election timeout. */
enum {
    ASK_AFTER = 5,
    ASK_AGAIN_AFTER = 1, /* there may have been no leader */
    CLOSE_AFTER = 29,    /* the last tenth is for the way to the client */
};

static uint64_t tenths_ms(const struct replica *replica, uint64_t tenths)
{
    return replica->options.election_timeout_ms * tenths / 10;
}

static uint64_t asks_ms(const struct replica *replica)
{
    return replica->raft == NULL
               ? UINT64_MAX
               : max_u64(tracking_fresh_ms(replica) + tenths_ms(replica, ASK_AFTER),
                         replica->sessions->tracking->asked_ms + tenths_ms(replica, ASK_AGAIN_AFTER));
}

void stale_caches_maybe_ask(struct replica *replica)
{
    if (replica->now_ms >= asks_ms(replica)) {
        replica->sessions->tracking->asked_ms = replica->now_ms;
        replica->sessions->freshness.wants_to_know = true;
    }
}

/* If the message cannot leave at once, the end of the connection has to tell the client. */
static void close_client(struct replica *replica, struct replica_client *client)
{
    replica->sessions->tracking->dropped_total += !client->closing;
    client_send_gateway_away(replica, client);
    if (byte_buffer_size(&client->tracking->held) > 0 || client_has_closed_gate(client)) {
        client_cut_off(replica, client);
    } else {
        client->closing = true;
        client_mark_ready(replica, client);
    }
}

/* Also the targets of REDIRECT: an application may watch only that connection. */
static void close_all(struct replica *replica)
{
    FOR_EACH_CLIENT (client, replica) {
        if (client->info.tracking.is_on) {
            invalidations_send_flush(client);
        }
    }
    FOR_EACH_CLIENT (client, replica) {
        if (client->info.tracking.is_on) {
            struct replica_client *target = invalidations_find(replica, client->info.tracking.redirect_id);
            close_client(replica, client);
            if (target != NULL) {
                close_client(replica, target);
            }
        }
    }
}

void stale_caches_maybe_close(struct replica *replica)
{
    struct tracking *tracking = replica->sessions->tracking;
    const uint64_t age_ms_max = tenths_ms(replica, CLOSE_AFTER), dropped_before = tracking->dropped_total;
    if (replica->now_ms >= tracking_fresh_ms(replica) + age_ms_max) {
        close_all(replica);
        tracking->begun_ms = replica->now_ms;
    }
    for (struct client_tracking *state = LIST_FIRST(&tracking->holding); state != NULL;
         state = LIST_NEXT(state, of_holding)) {
        if (replica->now_ms >= state->held_fresh_ms + age_ms_max) {
            close_client(replica, state->client);
        }
    }
    if (tracking->dropped_total > dropped_before) {
        replica_log(replica, REPLICA_LOG_WARNING, "client-caches-stale", "closed=%llu",
                    (unsigned long long)(tracking->dropped_total - dropped_before));
    }
}

uint64_t stale_caches_deadline_ms(const struct replica *replica)
{
    uint64_t fresh_ms = tracking_fresh_ms(replica);
    for (const struct client_tracking *state = LIST_FIRST(&replica->sessions->tracking->holding);
         state != NULL; state = LIST_NEXT(state, of_holding)) {
        fresh_ms = min_u64(fresh_ms, state->held_fresh_ms);
    }
    return min_u64(asks_ms(replica), fresh_ms + tenths_ms(replica, CLOSE_AFTER));
}
