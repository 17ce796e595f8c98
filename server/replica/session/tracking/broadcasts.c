/* broadcasts.c: see broadcasts.h. */
#include "broadcasts.h"

#include "access.h"
#include "invalidations.h"
#include "minimum.h"

#include <stdlib.h>
#include <string.h>

/* Compares as many bytes as both have. */
static int compare_common(struct argument left, struct argument right)
{
    const size_t size = min_u64(left.size, right.size);
    return size == 0 ? 0 : memcmp(left.bytes, right.bytes, size);
}

static bool covers(const struct tracking_row *prefix, struct argument key)
{
    return prefix->name_size <= key.size && compare_common(tracking_row_name(prefix), key) == 0;
}

/* ---- the prefixes of a client ---- */

static int compare_prefixes(const void *left_item, const void *right_item)
{
    const struct argument *left = left_item, *right = right_item;
    const int order = compare_common(*left, *right);
    return order != 0 ? order : (left->size > right->size) - (left->size < right->size);
}

void broadcasts_list(const struct replica_client *client, struct prefix_list *list)
{
    list->count = 0;
    FOR_EACH_TRACKING_ROW (prefix, &client->replica->sessions->tracking->prefixes) {
        if (tracking_row_has(prefix, client->info.id)) {
            assert(list->count < BROADCASTS_PREFIXES_MAX);
            list->items[list->count++] = tracking_row_name(prefix);
        }
    }
    qsort(list->items, list->count, sizeof *list->items, compare_prefixes);
}

/* True: it overlaps with one of the others from `first` on, and the error is written. */
static bool refuse_overlap(struct argument prefix, const struct prefix_list *others, uint32_t first,
                           const char *which, struct reply *reply)
{
    enum { SHOWN_BYTES_MAX = 128 };
    for (uint32_t i = first; i < others->count; i++) {
        const struct argument other = others->items[i];
        if (compare_common(prefix, other) == 0) {
            reply_error_format(reply,
                               "ERR Prefix '%.*s' overlaps with %s prefix '%.*s'. Prefixes for a single "
                               "client must not overlap.",
                               (int)min_u64(prefix.size, SHOWN_BYTES_MAX), (const char *)prefix.bytes, which,
                               (int)min_u64(other.size, SHOWN_BYTES_MAX), (const char *)other.bytes);
            return true;
        }
    }
    return false;
}

bool broadcasts_join(struct replica_client *client, const struct prefix_list *added, struct reply *reply)
{
    struct tracking_table *prefixes = &client->replica->sessions->tracking->prefixes;
    struct prefix_list own;
    uint64_t bytes = prefixes->bytes;
    broadcasts_list(client, &own);
    for (uint32_t i = 0; i < added->count; i++) {
        if (refuse_overlap(added->items[i], &own, 0, "an existing", reply) ||
            refuse_overlap(added->items[i], added, i + 1, "another provided", reply)) {
            return false;
        }
        bytes += added->items[i].size;
    }
    if (own.count + max_u64(added->count, 1) > BROADCASTS_PREFIXES_MAX || bytes > BROADCASTS_BYTES_MAX) {
        reply_error(reply, ERROR_TOO_MANY_PREFIXES);
        return false;
    }
    for (uint32_t i = 0; i < added->count; i++) {
        (void)tracking_table_add(prefixes, &added->items[i], client->info.id);
    }
    if (added->count == 0) {
        const struct argument empty = argument_of_text("");
        (void)tracking_table_add(prefixes, &empty, client->info.id);
    }
    return true;
}

void broadcasts_leave(struct replica_client *client)
{
    struct tracking_table *prefixes = &client->replica->sessions->tracking->prefixes;
    for (struct tracking_row *prefix = TAILQ_FIRST(&prefixes->rows), *next; prefix != NULL; prefix = next) {
        next = TAILQ_NEXT(prefix, of_all);
        if (tracking_row_has(prefix, client->info.id)) {
            tracking_table_remove_id(prefixes, prefix, client->info.id);
        }
    }
}

/* ---- changes ---- */

/* A row of changes has the ids of the writers, and behind them one for each database. */
static const uint64_t FIRST_DATABASE_ID = UINT64_MAX - UINT8_MAX;

void broadcasts_note_change(struct tracking *tracking, uint8_t database, const struct argument *key,
                            uint64_t writer_id)
{
    FOR_EACH_TRACKING_ROW (prefix, &tracking->prefixes) {
        if (covers(prefix, *key)) {
            (void)tracking_table_add(&tracking->changed, key, writer_id);
            (void)tracking_table_add(&tracking->changed, key, FIRST_DATABASE_ID + database);
            return;
        }
    }
}

static bool is_for(const struct replica_client *client, const struct tracking_row *change)
{
    const struct argument key = tracking_row_name(change);
    const bool is_own = change->ids[0] == client->info.id && change->ids[1] >= FIRST_DATABASE_ID;
    for (uint32_t i = change->ids_count - 1; !is_own && change->ids[i] >= FIRST_DATABASE_ID; i--) {
        if (access_may_read(client, (uint8_t)(change->ids[i] - FIRST_DATABASE_ID), &key)) {
            return true;
        }
    }
    return false;
}

/* `client`: NULL for all that hear of every key. */
static struct invalidation gather(const struct tracking *tracking, const struct tracking_row *prefix,
                                  const struct replica_client *client)
{
    struct invalidation invalidation = {0};
    FOR_EACH_TRACKING_ROW (change, &tracking->changed) {
        if (covers(prefix, tracking_row_name(change)) && (client == NULL || is_for(client, change))) {
            invalidation_add(&invalidation, tracking_row_name(change));
        }
    }
    return invalidation;
}

static void send_for_prefix(struct replica *replica, const struct tracking_row *prefix)
{
    const struct tracking *tracking = replica->sessions->tracking;
    struct invalidation shared = gather(tracking, prefix, NULL);
    for (uint32_t i = 0; i < prefix->ids_count && shared.keys_count > 0; i++) {
        struct replica_client *client = invalidations_find(replica, prefix->ids[i]);
        if (client->info.tracking.is_noloop || client->access->is_limited) {
            struct invalidation own = gather(tracking, prefix, client);
            if (own.keys_count > 0) {
                invalidation_send(own.keys_count == shared.keys_count ? &shared : &own, client);
            }
            if (own.keys_count < shared.keys_count) {
                invalidations_withhold(client);
            }
            invalidation_deinit(&own);
        } else {
            invalidation_send(&shared, client);
        }
    }
    invalidation_deinit(&shared);
}

void broadcasts_send(struct replica *replica)
{
    struct tracking *tracking = replica->sessions->tracking;
    if (!TAILQ_EMPTY(&tracking->changed.rows)) {
        FOR_EACH_TRACKING_ROW (prefix, &tracking->prefixes) {
            send_for_prefix(replica, prefix);
        }
        tracking_table_clear(&tracking->changed, UINT64_MAX);
    }
}
