/* gateway_caches.c: at a failover, client-side caches are told to forget what they have.
 *
 * The next node tracks nothing yet. So the gateway remembers the keys that tracking clients have read, and
 * invalidates them by name. When the names take too much memory, the oldest one is invalidated at once.
 *
 * An invalidation with a null says "everything". Redis sends it only after a flush. Lettuce ignores it, and
 * rueidisaside deadlocks at it. So it follows the names only if the gateway cannot know all keys: under
 * BCAST, after a change of REDIRECT, or after a tracked script, which may read keys that it does not declare.
 */
#include "allocate.h"
#include "client_info.h"
#include "command_key_use.h"
#include "command_text.h"
#include "gateway_internal.h"
#include "node_rows.h"
#include "once.h"
#include "storage_bytes.h"
#include "storage_hash.h"
#include "transaction_rows.h"

#include <stdlib.h>
#include <string.h>

enum {
    MEMORY_PARTS = 16,     /* of client-memory */
    NAMED_KEYS_MAX = 1024, /* in one invalidation */
};

struct cached_key {
    struct hash_link link;
    TAILQ_ENTRY(cached_key) by_age;
    LIST_ENTRY(cached_key) of_lane;
    struct gateway_lane *lane; /* that gets its invalidation */
    size_t size;
    uint8_t name[];
};

/* Where its invalidations go. NULL: that connection is gone, or not at this gateway. It is mostly opened just
 * before those that use it. */
static struct gateway_lane *find_listener(struct gateway_lane *tracker)
{
    const uint64_t serial = tracker->state.redirect_id % GATEWAY_SERIALS;
    struct gateway_lane *lane = tracker->gateway->slots[tracker->cache.listener_hint].lane;
    if (tracker->state.redirect_id == 0) {
        return tracker;
    }
    if (tracker->state.redirect_id - serial != client_first_id_of_gateway(tracker->gateway->id)) {
        return NULL;
    }
    lane = lane != NULL && lane->open.serial == serial ? lane : tracker;
    while (lane != NULL && lane->open.serial != serial) {
        lane = serial < tracker->open.serial ? TAILQ_PREV(lane, lanes, of_all) : TAILQ_NEXT(lane, of_all);
    }
    tracker->cache.listener_hint = lane != NULL ? lane->number : 0;
    return lane;
}

/* ---- invalidations ---- */

/* Of so many keys, whose names follow; 0: of all. Its `out` is NULL if the lane cannot hear it. */
static struct reply begin_invalidation(struct gateway_lane *lane, size_t count)
{
    const bool is_resp3 = lane->state.protocol == 3;
    const bool hears = !lane->is_over && (is_resp3 || lane->state.subscriptions_count > 0);
    struct reply reply = {hears ? &lane->output : NULL, lane->state.protocol};
    reply_push(&reply, is_resp3 ? 2 : 3);
    if (!is_resp3) {
        reply_bulk_text(&reply, "message");
    }
    reply_bulk_text(&reply, is_resp3 ? "invalidate" : INVALIDATION_CHANNEL);
    if (count == 0) {
        reply_null(&reply);
    } else {
        reply_array(&reply, count);
    }
    lane_mark_due(lane);
    return reply;
}

static void forget(struct cached_key *key)
{
    struct cached_keys *all = &key->lane->gateway->cached;
    hash_chains_remove(&all->by_name, &key->link);
    TAILQ_REMOVE(&all->by_age, key, by_age);
    LIST_REMOVE(key, of_lane);
    key->lane->cache.keys_count--;
    all->bytes -= sizeof *key + key->size;
    free(key);
}

void caches_flush(struct gateway_lane *lane)
{
    struct reply reply = {0};
    size_t left = 0; /* of the invalidation that is being written */
    for (struct cached_key *key = LIST_FIRST(&lane->cache.keys), *next; key != NULL; key = next, left--) {
        next = LIST_NEXT(key, of_lane);
        if (left == 0) {
            left = lane->cache.keys_count < NAMED_KEYS_MAX ? lane->cache.keys_count : NAMED_KEYS_MAX;
            reply = begin_invalidation(lane, left);
        }
        reply_bulk(&reply, key->name, key->size);
        forget(key);
    }
    if (lane->cache.hears_broadcasts || lane->cache.has_unnamed_keys) {
        lane->cache.has_unnamed_keys = false;
        (void)begin_invalidation(lane, 0);
    }
}

void caches_flush_all(struct gateway *gateway)
{
    FOR_EACH_LANE (lane, gateway) {
        lane->cache.listens = lane->cache.hears_broadcasts = false;
    }
    FOR_EACH_LANE (lane, gateway) {
        struct gateway_lane *listener = lane->state.is_tracking ? find_listener(lane) : NULL;
        if (listener != NULL) {
            listener->cache.listens = true;
            listener->cache.hears_broadcasts |= lane->cache.is_bcast;
        }
    }
    FOR_EACH_LANE (lane, gateway) {
        if (lane->cache.listens && !own_messages_are_awaited(lane)) {
            caches_flush(lane);
        }
    }
}

void caches_forget(struct gateway_lane *lane)
{
    for (struct cached_key *key = LIST_FIRST(&lane->cache.keys), *next; key != NULL; key = next) {
        next = LIST_NEXT(key, of_lane);
        forget(key);
    }
}

/* ---- reads ---- */

static void remember(struct gateway_lane *lane, struct argument name)
{
    struct cached_keys *all = &lane->gateway->cached;
    const uint64_t hash = storage_hash_key(storage_get_u64(lane->gateway->options.secret) + lane->number,
                                           name.bytes, name.size);
    for (struct hash_link *link = hash_chains_first(&all->by_name, hash); link != NULL; link = link->next) {
        struct cached_key *key = HASH_CHAINS_ITEM(link, struct cached_key, link);
        if (key->lane == lane && key->size == name.size && memcmp(key->name, name.bytes, name.size) == 0) {
            TAILQ_REMOVE(&all->by_age, key, by_age);
            TAILQ_INSERT_TAIL(&all->by_age, key, by_age);
            return;
        }
    }
    struct cached_key *key = allocate(sizeof *key + name.size);
    *key = (struct cached_key){.lane = lane, .size = name.size};
    memcpy(key->name, name.bytes, name.size);
    hash_chains_add(&all->by_name, &key->link, hash);
    TAILQ_INSERT_TAIL(&all->by_age, key, by_age);
    LIST_INSERT_HEAD(&lane->cache.keys, key, of_lane);
    lane->cache.keys_count++;
    all->bytes += sizeof *key + name.size;
}

/* The state has the CLIENT TRACKING that makes a new connection like this one. Its modes follow "on". */
void caches_note_state(struct gateway_lane *lane)
{
    struct lane_cache *cache = &lane->cache;
    struct argument rest = argument_of_buffer(&lane->state_bytes);
    struct command_call call;
    if (!lane->state.is_tracking) {
        return;
    }
    struct gateway_lane *listener = find_listener(lane);
    if (listener != NULL && cache->has_tracked && cache->redirect_id != lane->state.redirect_id) {
        listener->cache.has_unnamed_keys = true;
    }
    cache->has_tracked = true;
    cache->redirect_id = lane->state.redirect_id;
    rest = (struct argument){rest.bytes + lane->state.watched_bytes, rest.size - lane->state.watched_bytes};
    while (request_traits_try_parse(&lane->gateway->parser, &rest, &call)) {
        if (request_is_client(&call, "tracking")) {
            cache->is_bcast = call.count > 3 && command_word_is(&call.arguments[3], "bcast");
            cache->is_optin = call.count > 3 && command_word_is(&call.arguments[3], "optin");
            cache->is_optout = call.count > 3 && command_word_is(&call.arguments[3], "optout");
        }
    }
}

static void note_read(struct gateway_lane *listener, const struct lane_cache *tracker,
                      struct command_call call)
{
    struct command room;
    call = once_unwrap(call);
    const bool is_script =
        call.command != NULL && command_runs_script(call.command) && call.command->subcommands == NULL;
    if (is_script && (!tracker->is_optin || tracker->said_yes) &&
        (!tracker->is_optout || !tracker->said_no)) {
        listener->cache.has_unnamed_keys = true;
    }
    if (is_script || (call.command != NULL && (call.command->flags & COMMAND_READ) != 0)) {
        const struct command *command = command_with_named_keys(call.command, &room);
        command = command_with_meant_keys(command, call.arguments, call.count, &room);
        for (uint32_t at = 0; (at = command_next_key(command, call.arguments, call.count, at)) != 0;) {
            remember(listener, call.arguments[at]);
        }
    }
}

/* As at a node, the word of CLIENT CACHING lasts through a transaction and through other CLIENT commands. */
static void note_reads(struct gateway_lane *listener, struct lane_cache *tracker, struct argument requests,
                       struct request_mode *mode)
{
    struct command_call call;
    while (request_traits_try_parse(&listener->gateway->parser, &requests, &call)) {
        (void)request_traits_find(mode, &call);
        if (request_is_client(&call, "caching") && call.count == 3) {
            tracker->said_yes |= command_word_is(&call.arguments[2], "yes");
            tracker->said_no |= command_word_is(&call.arguments[2], "no");
        } else if (call.command != NULL && call.command->opcode == OPCODE_client) {
            tracker->said_no &= !request_is_client(&call, "tracking");
        } else {
            if (call.command != NULL && command_arity_fits(call.command->arity, call.count)) {
                note_read(listener, tracker, call);
            }
            tracker->said_yes &= mode->of_exec != 0;
            tracker->said_no &= mode->of_exec != 0;
        }
    }
}

void caches_note_answered(struct gateway_lane *lane, struct argument prepared, struct argument request)
{
    struct gateway_lane *listener = find_listener(lane);
    struct request_mode mode = {0};
    if (listener != NULL && !listener->is_over) {
        note_reads(listener, &lane->cache, prepared, &mode);
        note_reads(listener, &lane->cache, request, &mode);
    }
}

/* An invalidation is lost while its listener is not restored yet. The reply to the read may come after that
 * listener's flush, which must name the key all the same. */
void caches_note_flight(struct gateway_lane *lane)
{
    struct gateway_lane *listener = find_listener(lane);
    if (listener != NULL && (listener->needs_restore || flight_restores(&listener->flight))) {
        struct lane_cache tracker = lane->cache;
        struct request_mode mode = {0};
        tracker.is_optout = false; /* its CLIENT CACHING may be refused */
        note_reads(listener, &tracker, argument_of_buffer(&lane->prepared), &mode);
        note_reads(listener, &tracker,
                   (struct argument){byte_buffer_front(&lane->input), lane->flight.unanswered_bytes}, &mode);
    }
}

void caches_shrink(struct gateway *gateway)
{
    struct cached_keys *all = &gateway->cached;
    for (struct cached_key *key = TAILQ_FIRST(&all->by_age), *next;
         key != NULL && all->bytes > gateway->options.memory_bytes_max / MEMORY_PARTS; key = next) {
        struct reply reply = begin_invalidation(key->lane, 1);
        next = TAILQ_NEXT(key, by_age);
        reply_bulk(&reply, key->name, key->size);
        forget(key);
    }
}
