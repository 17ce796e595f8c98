/* client_output.c: limits the replies that clients do not take, for each client and for all together. A
 * client that asks for more than it reads is cut off. Clients that take nothing at all come first.
 */
#include "client.h"
#include "late_writes.h"
#include "replica.h"
#include "replica_state.h"
#include "request_sizes.h"
#include "statistics.h"
#include "transaction_walk.h"

#include <string.h>

enum {
    OUTPUT_LIMIT_FACTOR = 16,        /* times client_pending_bytes_max: beyond that, a client is cut off */
    OUTPUT_SPARED_BYTES = 64 * 1024, /* with less, nobody is cut off for the replies of all */
    OUTPUT_STUCK_MS_MAX = 500,       /* others wait so long for a client that takes nothing */
    OUTPUT_GRACE_MS = 100,           /* ... and then so long again, in case this node itself stood still */
    OUTPUT_FULL_MS_MAX = 5000,       /* others wait so long for clients that take their replies slowly */
};

struct output_limits {
    uint64_t full_since_ms; /* since when there is no room for replies; 0: there is room */
    uint64_t check_ms;      /* when shed_output() must look again; UINT64_MAX: never */
    bool is_overdue;        /* it has looked once; the next time it cuts off clients that take nothing */
};

void client_count_output(struct replica *replica, struct replica_client *client)
{
    uint64_t limit = replica->options.pending_bytes_max;
    bool was_full = replica->sessions->output_bytes >= limit;
    assert(replica->sessions->output_bytes >= client->output_counted);
    replica->sessions->output_bytes -= client->output_counted;
    size_t size = byte_buffer_size(&client->output);
    if (size < client->output_counted || client->output_counted == 0) {
        client->output_moved_ms = replica->now_ms;
    }
    client->output_counted = size;
    replica->sessions->output_bytes += size;
    if (was_full && replica->sessions->output_bytes < limit) {
        replica_wake(replica);
        replica->sessions->output_limits->full_since_ms = 0;
        replica->sessions->output_limits->check_ms = UINT64_MAX;
    }
}

void client_cut_off(struct replica *replica, struct replica_client *client)
{
    if (client->mail != NULL) {
        mailbox_clear(&client->mail->box);
    }
    byte_buffer_deinit(&client->output);
    client_count_output(replica, client);
    client->cut_off = true;
    client->closing = true;
    client_mark_ready(replica, client);
}

void client_send_gateway_away(struct replica *replica, const struct replica_client *client)
{
    if (client->lane.link != NULL) {
        client_cut_off(replica, client->lane.link);
    }
}

void client_maybe_spare_error(struct replica *replica, struct replica_client *client, const char *error)
{
    const bool is_spared = (replica->options.outage_closes || client_is_lane(client)) &&
                           client->info.is_plain && !client->info.is_administrator &&
                           client->kind != CLIENT_REMOTE && client_is_connected(client) &&
                           client_takes_replies(client);
    const bool wants_other_node = !client_is_lane(client) || !late_writes_has_given_up(client);
    if (is_spared && ((wants_other_node && strncmp(error, "CLUSTERDOWN ", strlen("CLUSTERDOWN ")) == 0) ||
                      strncmp(error, "UNKNOWN ", strlen("UNKNOWN ")) == 0)) {
        client_cut_off(replica, client);
        client_send_gateway_away(replica, client);
    }
}

void replica_client_cut_off(struct replica *replica, struct replica_client *client)
{
    replica->statistics->counts.slow_readers_total++;
    replica_log(replica, REPLICA_LOG_WARNING, "client-output-limit", "client=%llu address=%s",
                (unsigned long long)client->info.id, client->info.address);
    client_cut_off(replica, client);
}

/* Replies of others must not have to wait for monitors. Writes begin up to twice pending-bytes, so their
 * replies need room beyond that. */
static uint64_t find_limit_together(const struct replica *replica, const struct replica_client *client)
{
    return client->info.is_monitor ? replica->options.pending_bytes_max / 2
                                   : 2 * (replica->options.pending_bytes_max +
                                          request_whole_bytes_max(replica_request_bytes_max(replica)));
}

bool client_may_get_any_reply(const struct replica *replica, const struct replica_client *client)
{
    return byte_buffer_size(&client->output) <= OUTPUT_SPARED_BYTES &&
           replica->sessions->output_bytes <= find_limit_together(replica, client);
}

/* Other replies wait when there is no room. Replies to commands in the log cannot wait, so they may cut the
 * client off. */
void client_limit_output(struct replica *replica, struct replica_client *client)
{
    size_t size = byte_buffer_size(&client->output);
    bool too_much = size > replica->options.client_pending_bytes_max * OUTPUT_LIMIT_FACTOR;
    bool too_much_together =
        size > (client->info.is_monitor ? replica->options.client_pending_bytes_max : OUTPUT_SPARED_BYTES) &&
        replica->sessions->output_bytes > find_limit_together(replica, client);
    if (too_much || too_much_together) {
        replica_client_cut_off(replica, client);
    }
}

bool client_output_is_full(const struct replica *replica, const struct replica_client *client, bool reads)
{
    uint64_t limit = replica->options.pending_bytes_max * (reads ? 1 : 2);
    size_t size = byte_buffer_size(&client->output);
    /* The second half is for clients that have taken all: others may be sending a pipeline of which they read
     * nothing yet, and must not fill all of it. */
    uint64_t limit_together = size > 0 ? limit / 2 : limit;
    return size >= replica->options.client_pending_bytes_max ||
           (replica->sessions->output_bytes >= limit_together && !client->info.is_administrator);
}

/* Only the replies of MULTI and of the commands that it has queued. They tell nothing by themselves. */
static bool only_acknowledges(const struct byte_buffer *output)
{
    static const char OK[] = "+OK\r\n", QUEUED[] = "+QUEUED\r\n";
    const uint8_t *bytes = byte_buffer_front(output);
    const size_t size = byte_buffer_size(output);
    size_t at = size > strlen(OK) && memcmp(bytes, OK, strlen(OK)) == 0 ? strlen(OK) : 0;
    while (size - at >= strlen(QUEUED) && memcmp(bytes + at, QUEUED, strlen(QUEUED)) == 0) {
        at += strlen(QUEUED);
    }
    return at == size;
}

bool replica_client_output_waits(const struct replica_client *client)
{
    enum { BYTES_MAX = 1024 }; /* more is worth sending */
    if (client->first_slot == client->end_slot || byte_buffer_size(&client->output) > BYTES_MAX ||
        client_mail_bytes(client) > 0) {
        return false;
    }
    const struct slot *slot = client_slot(client, client->first_slot);
    return slot->state == SLOT_PROPOSED && slot->command != NULL && transaction_is(slot->command) &&
           only_acknowledges(&client->output);
}

uint64_t replica_client_takes_nothing_ms(const struct replica *replica, const struct replica_client *client)
{
    const bool has_replies =
        client->output_counted > 0 && !replica_client_output_waits(client) && !client_has_closed_gate(client);
    const struct client_wait *wait = client->wait;
    if (!has_replies && wait != NULL && wait->is_asleep && wait->kind == WAITS_FOR_ITEMS) {
        return replica->now_ms - wait->begun_ms;
    }
    return has_replies ? replica->now_ms - client->output_moved_ms : 0;
}

/* The client with the most unsent replies. Clients that still take some count only with `also_slow_ones`.
 * NULL: none. */
static struct replica_client *find_largest_output(const struct replica *replica, bool also_slow_ones)
{
    struct replica_client *largest = NULL;
    FOR_EACH_CLIENT (client, replica) {
        bool stuck = replica->now_ms - client->output_moved_ms >= OUTPUT_STUCK_MS_MAX &&
                     !client_has_closed_gate(client);
        if ((stuck || also_slow_ones) && client->output_counted > 0 &&
            (largest == NULL || client->output_counted > largest->output_counted)) {
            largest = client;
        }
    }
    return largest;
}

/* If all clients together have too many unsent replies, cuts off those with the most. */
static void shed_output(struct replica *replica)
{
    struct output_limits *limits = replica->sessions->output_limits;
    uint64_t limit = replica->options.pending_bytes_max;
    if (replica->sessions->output_bytes < limit || replica->now_ms < limits->check_ms) {
        if (replica->sessions->output_bytes >= limit && limits->full_since_ms == 0) {
            limits->full_since_ms = replica->now_ms;
            limits->check_ms = replica->now_ms + OUTPUT_STUCK_MS_MAX;
            limits->is_overdue = false;
        }
        return;
    }
    if (!limits->is_overdue) {
        /* If this node or its machine stood still, no client could take anything. They can now: replies are
         * written at the end of this turn and of the next ones. */
        limits->is_overdue = true;
        limits->check_ms = replica->now_ms + OUTPUT_GRACE_MS;
        return;
    }
    limits->is_overdue = false;
    limits->check_ms = replica->now_ms + OUTPUT_STUCK_MS_MAX;
    bool too_long = replica->now_ms - limits->full_since_ms >= OUTPUT_FULL_MS_MAX;
    while (replica->sessions->output_bytes > limit - limit / 4) {
        struct replica_client *largest = find_largest_output(replica, too_long);
        if (largest == NULL) {
            return;
        }
        replica_client_cut_off(replica, largest);
    }
}

static void start(struct replica *replica)
{
    replica->sessions->output_limits->check_ms = UINT64_MAX;
}

static uint64_t deadline_ms(const struct replica *replica)
{
    return replica->sessions->output_limits->check_ms;
}

const struct feature output_limits_feature = {.node_bytes = sizeof(struct output_limits),
                                              .start = start,
                                              .end_turn = shed_output,
                                              .deadline_ms = deadline_ms};

bool client_maybe_hold(struct replica *replica, struct replica_client *client, const uint8_t *bytes,
                       size_t size)
{
    if (client->long_count > 0 &&
        byte_buffer_size(&client->held) > replica->options.client_pending_bytes_max * OUTPUT_LIMIT_FACTOR) {
        replica_client_cut_off(replica, client);
    } else if (client->long_count > 0) {
        byte_buffer_append(&client->held, bytes, size);
    }
    return client->long_count > 0;
}

/* ---- subscribers ---- */

bool client_limit_mail(struct replica *replica, struct replica_client *client)
{
    if (client_mail_bytes(client) <= replica->options.client_pending_bytes_max * OUTPUT_LIMIT_FACTOR) {
        return false;
    }
    replica->sessions->mail.dropped_total++;
    replica_client_cut_off(replica, client);
    return true;
}

/* Mailboxes share their parcels: memory is freed only when all are gone who are about as far behind. One
 * message of any size is never too much. */
void clients_shed_mail(struct replica *replica)
{
    while (replica->sessions->mail.memory_bytes >
           replica->options.pending_bytes_max +
               2 * request_whole_bytes_max(replica_request_bytes_max(replica))) {
        uint64_t most = 0, count = 0;
        FOR_EACH_CLIENT (client, replica) {
            most = client_mail_bytes(client) > most ? client_mail_bytes(client) : most;
        }
        if (most == 0) {
            return;
        }
        FOR_EACH_CLIENT (client, replica) {
            if (client_mail_bytes(client) >= most - most / 4) {
                client_cut_off(replica, client);
                count++;
            }
        }
        replica->sessions->mail.dropped_total += count;
        replica->statistics->counts.slow_readers_total += count;
        replica_log(replica, REPLICA_LOG_WARNING, "subscribers-too-slow", "closed=%llu",
                    (unsigned long long)count);
    }
}
