/* tracking.c: see tracking.h. */
#include "tracking.h"

#include "access.h"
#include "apply.h"
#include "apply_waiters.h"
#include "broadcasts.h"
#include "command_key_use.h"
#include "invalidations.h"
#include "minimum.h"
#include "node_rows.h"
#include "stale_caches.h"
#include "stream_read.h"
#include "transaction_walk.h"

enum {
    TABLE_BYTES_MAX = 256 * 1024 * 1024,
    ROWS_PER_TURN = 2048, /* that are evicted or freed, beyond one for each key that was read */
};

/* ---- on and off ---- */

void tracking_turn_on(struct replica_client *client, struct tracking_options options)
{
    struct replica *replica = client->replica;
    struct tracking *tracking = replica->sessions->tracking;
    assert(client->open && options.is_on);
    if (!client->info.tracking.is_on && tracking->clients_count++ == 0) {
        tracking->is_active = true;
        tracking->begun_ms = replica->now_ms;
        replica->key_listeners_count++;
        replica->application->events.note_change = apply_waiters_note_change; /* this may be within EXEC */
    }
    if (!client->info.tracking.is_on) {
        client->tracking->access_version = client->access->version;
    }
    client->info.tracking = options;
    invalidations_open(client);
}

void tracking_turn_off(struct replica_client *client)
{
    struct tracking *tracking = client->replica->sessions->tracking;
    if (client->info.tracking.is_bcast) {
        broadcasts_leave(client);
    }
    if (client->info.tracking.is_on && --tracking->clients_count == 0) {
        client->replica->key_listeners_count--;
        tracking_table_clear(&tracking->keys, 0);
    }
    client->info.tracking = (struct tracking_options){0};
}

/* ---- reads ---- */

bool tracking_remembers(const struct replica_client *client, uint8_t caching)
{
    const struct tracking_options *options = &client->info.tracking;
    return options->is_on && !options->is_bcast && (!options->is_optin || (caching & CACHING_YES) != 0) &&
           (!options->is_optout || (caching & CACHING_NO) == 0);
}

/* Before a row grows. Else a key that never changes would collect the id of every connection. */
static void remove_closed_readers(struct replica *replica, struct tracking_row *row)
{
    for (uint32_t i = row->ids_count; i > 0; i--) {
        if (invalidations_find(replica, row->ids[i - 1]) == NULL) {
            tracking_table_remove_id(&replica->sessions->tracking->keys, row, row->ids[i - 1]);
        }
    }
}

static void remember(const struct replica_client *client, const struct argument *key)
{
    struct tracking *tracking = client->replica->sessions->tracking;
    struct tracking_row *row = tracking_table_add(&tracking->keys, key, client->info.id);

    if (row != NULL && row->ids_count == row->ids_capacity) {
        remove_closed_readers(client->replica, row);
    }
    tracking->reads_count++;
}

void tracking_note_read_key(struct replica_client *client, const struct argument *key)
{
    invalidations_follow_reply(client);
    if (tracking_remembers(client, client->running.caching)) {
        remember(client, key);
    }
}

void tracking_note_read(struct replica_client *client, const struct command_call *call,
                        bool is_answered_at_once)
{
    if ((call->command->flags & COMMAND_READ) == 0 || transaction_watches(call->command)) {
        return;
    }
    if (!is_answered_at_once) {
        invalidations_follow_reply(client);
    }
    /* Redis also tracks the keys of a read that fails. But it finds none behind an unknown option. */
    if (!tracking_remembers(client, client->running.caching) || stream_read_has_unknown_option(call)) {
        return;
    }
    struct command room;
    const struct command *command =
        command_with_meant_keys(call->command, call->arguments, call->count, &room);
    for (uint32_t at = 0; (at = command_next_key(command, call->arguments, call->count, at)) != 0;) {
        remember(client, &call->arguments[at]);
    }
}

void tracking_note_unknown_reads(struct replica_client *client)
{
    if (tracking_remembers(client, client->running.caching)) {
        invalidations_follow_reply(client);
        invalidations_send_flush(client);
    }
}

/* ---- changes ---- */

/* `change`: NULL if it is about all databases. */
static bool maybe_withhold(struct replica_client *client, const struct key_change *change)
{
    const bool is_hidden = change != NULL && change->kind != KEYS_ALL_FLUSHED &&
                           database_set_has(&client->info.hidden_databases, change->database);
    if (is_hidden) {
        invalidations_withhold(client);
    }
    return is_hidden;
}

/* Tells all who have read the key, but for one, and forgets them. Those who may not see the change stay. */
static void invalidate(struct replica *replica, struct tracking_row *row, const struct key_change *change,
                       uint64_t spared_id)
{
    struct invalidation invalidation = {0};
    invalidation_add(&invalidation, tracking_row_name(row));
    for (uint32_t i = row->ids_count; i > 0; i--) {
        const uint64_t id = row->ids[i - 1];
        struct replica_client *client = invalidations_find(replica, id);
        const bool listens = client != NULL && id != spared_id && client->info.tracking.is_on &&
                             !client->info.tracking.is_bcast;
        if (listens && maybe_withhold(client, change)) {
            continue;
        }
        if (listens) {
            invalidation_send(&invalidation, client);
        }
        tracking_table_remove_id(&replica->sessions->tracking->keys, row, id);
    }
    invalidation_deinit(&invalidation);
}

static void invalidate_database(struct replica *replica, const struct key_change *change)
{
    struct invalidation all = {0};
    bool are_all_told = true;
    FOR_EACH_CLIENT (client, replica) {
        if (client->info.tracking.is_on && maybe_withhold(client, change)) {
            are_all_told = false;
        } else if (client->info.tracking.is_on) {
            invalidation_send(&all, client);
        }
    }
    invalidation_deinit(&all);
    if (are_all_told) {
        tracking_table_clear(&replica->sessions->tracking->keys, 0);
    }
}

static void invalidate_all(struct replica *replica)
{
    invalidate_database(replica, NULL);
}

static void invalidate_key(struct replica *replica, const struct key_change *change)
{
    struct tracking *tracking = replica->sessions->tracking;
    const struct replica_client *writer = change->writer;
    const uint64_t spared_id = writer != NULL && writer->info.tracking.is_noloop ? writer->info.id : 0;
    struct tracking_row *row = tracking_table_find(&tracking->keys, change->key);
    if (row != NULL) {
        invalidate(replica, row, change, spared_id);
    }
    broadcasts_note_change(tracking, change->database, change->key, spared_id);
}

static void note_change(struct replica *replica, const struct key_change *change)
{
    if (replica->sessions->tracking->clients_count == 0 || change->is_quiet) {
        return;
    }
    if (change->writer != NULL) {
        invalidations_follow_reply(change->writer);
    }
    replica->sessions->tracking->writer = change->writer;
    if (change->key != NULL) {
        invalidate_key(replica, change);
    } else {
        invalidate_database(replica, change);
    }
    replica->sessions->tracking->writer = NULL;
}

static void send_waiting(struct replica *replica)
{
    broadcasts_send(replica);
    invalidations_release(replica);
}

/* ---- the turn ---- */

static bool is_too_large(const struct replica *replica)
{
    const struct tracking_table *keys = &replica->sessions->tracking->keys;
    const uint64_t keys_max = replica->options.tracked_keys_max;
    return (keys_max != 0 && keys->by_name.count > keys_max) ||
           keys->bytes > min_u64(TABLE_BYTES_MAX, replica_request_bytes_max(replica));
}

static void shrink_table(struct replica *replica)
{
    struct tracking *tracking = replica->sessions->tracking;
    const uint64_t rows_max = ROWS_PER_TURN + tracking->reads_count;
    tracking->reads_count = 0;
    for (uint64_t i = 0; i < rows_max && is_too_large(replica); i++) {
        invalidate(replica, TAILQ_FIRST(&tracking->keys.rows), NULL, 0);
        tracking->evicted_total++;
    }
    tracking_table_sweep(&tracking->keys, rows_max);
}

static void tick(struct replica *replica)
{
    if (replica->sessions->tracking->clients_count > 0) {
        stale_caches_maybe_ask(replica);
    }
}

static void end_turn(struct replica *replica)
{
    struct tracking *tracking = replica->sessions->tracking;
    if (!tracking->is_active) {
        return;
    }
    shrink_table(replica);
    send_waiting(replica);
    if (tracking->clients_count > 0) {
        stale_caches_maybe_close(replica);
    } else {
        tracking->is_active = !TAILQ_EMPTY(&tracking->keys.cleared) || !LIST_EMPTY(&tracking->holding);
    }
}

static uint64_t deadline_ms(const struct replica *replica)
{
    const struct tracking *tracking = replica->sessions->tracking;
    if (!tracking->is_active) {
        return UINT64_MAX;
    }
    if (!TAILQ_EMPTY(&tracking->keys.cleared) || is_too_large(replica)) {
        return replica->now_ms + 1;
    }
    return tracking->clients_count > 0 ? stale_caches_deadline_ms(replica) : UINT64_MAX;
}

static void start(struct replica *replica)
{
    struct tracking *tracking = replica->sessions->tracking;
    tracking_table_init(&tracking->keys, replica->process_id);
    tracking_table_init(&tracking->prefixes, replica->process_id);
    tracking_table_init(&tracking->changed, replica->process_id);
}

static void destroy(struct replica *replica)
{
    tracking_table_clear(&replica->sessions->tracking->keys, UINT64_MAX);
    tracking_table_clear(&replica->sessions->tracking->changed, UINT64_MAX);
}

static void on_close(struct replica *replica, struct replica_client *client)
{
    (void)replica;
    tracking_turn_off(client);
    invalidations_close(client);
}

bool tracking_may_mislead(const struct replica_client *client, const struct command *command)
{
    return client->tracking->client != NULL && command->opcode == OPCODE_ping &&
           client->replica->sessions->tracking->clients_count > 0 &&
           replica_has_fresh_leader(client->replica);
}

struct node_view_tracking tracking_describe(const struct replica *replica)
{
    const struct tracking *tracking = replica->sessions->tracking;
    return (struct node_view_tracking){
        .clients = tracking->clients_count,
        .keys = tracking->keys.by_name.count,
        .items = tracking->keys.ids_count,
        .prefixes = tracking->prefixes.by_name.count,
        .bytes = tracking->keys.bytes + tracking->prefixes.bytes,
        .invalidations_total = tracking->invalidations_total,
        .evicted_total = tracking->evicted_total,
        .dropped_total = tracking->dropped_total,
    };
}

const struct feature tracking_feature = {
    .node_bytes = sizeof(struct tracking),
    .client_bytes = sizeof(struct client_tracking),
    .start = start,
    .destroy = destroy,
    .close = on_close,
    .tick = tick,
    .end_turn = end_turn,
    .deadline_ms = deadline_ms,
    .note_change = note_change,
    .end_entry = send_waiting,
    .note_snapshot = invalidate_all,
};
