/* subscription_set.c: see subscription_set.h. */
#include "subscription_set.h"

#include "allocate.h"
#include "node_bytes.h"
#include "pubsub_rows.h"
#include "storage_hash.h"

#include <stdlib.h>
#include <string.h>

struct kept_subscription {
    struct hash_link link;
    LIST_ENTRY(kept_subscription) of_kind;
    enum channel_kind kind;
    struct argument name;
    uint8_t bytes[];
};

static void remove_one(struct subscription_set *set, struct kept_subscription *kept)
{
    set->bytes -= sizeof *kept + kept->name.size;
    hash_chains_remove(&set->by_name, &kept->link);
    LIST_REMOVE(kept, of_kind);
    free(kept);
}

static void remove_all(struct subscription_set *set, enum channel_kind kind)
{
    for (struct kept_subscription *kept = LIST_FIRST(&set->of_kind[kind]), *next; kept != NULL; kept = next) {
        next = LIST_NEXT(kept, of_kind);
        remove_one(set, kept);
    }
}

/* NULL: there is none. */
static struct kept_subscription *find(const struct subscription_set *set, enum channel_kind kind,
                                      struct argument name, uint64_t hash)
{
    struct kept_subscription *kept = (struct kept_subscription *)hash_chains_first(&set->by_name, hash);
    while (kept != NULL && (kept->kind != kind || !argument_is_same(kept->name, name))) {
        kept = (struct kept_subscription *)kept->link.next;
    }
    return kept;
}

void subscription_set_follow(struct subscription_set *set, const struct command_call *call, uint64_t seed)
{
    const enum channel_kind kind = command_channel_kind(call->command);
    const bool adds = call->command->run == command_subscribe;
    if (call->count == 1) {
        remove_all(set, kind);
    }
    for (uint32_t i = 1; i < call->count; i++) {
        const struct argument name = call->arguments[i];
        const uint64_t hash = storage_hash_key(seed, name.bytes, name.size);
        struct kept_subscription *kept = find(set, kind, name, hash);
        if (kept != NULL && !adds) {
            remove_one(set, kept);
        } else if (kept == NULL && adds) {
            kept = allocate(sizeof *kept + name.size);
            kept->kind = kind;
            kept->name = (struct argument){memcpy(kept->bytes, name.bytes, name.size), name.size};
            hash_chains_add(&set->by_name, &kept->link, hash);
            LIST_INSERT_HEAD(&set->of_kind[kind], kept, of_kind);
            set->bytes += sizeof *kept + name.size;
        }
    }
}

void subscription_set_clear(struct subscription_set *set)
{
    for (int kind = 0; kind < CHANNEL_KINDS; kind++) {
        remove_all(set, (enum channel_kind)kind);
    }
}

bool subscription_set_may_hear(const struct subscription_set *set, const struct command_call *call,
                               uint64_t seed)
{
    const enum channel_kind kind = command_channel_kind(call->command);
    const struct argument name = call->arguments[1];
    uint64_t steps = 0;
    for (const struct kept_subscription *kept = LIST_FIRST(&set->of_kind[CHANNEL_PATTERN]);
         kept != NULL && kind == CHANNEL_PLAIN; kept = LIST_NEXT(kept, of_kind)) {
        if (command_pattern_may_match(kept->name, name, &steps)) {
            return true;
        }
    }
    return find(set, kind, name, storage_hash_key(seed, name.bytes, name.size)) != NULL;
}

bool subscription_set_only_invalidates(const struct subscription_set *set)
{
    const struct kept_subscription *first = LIST_FIRST(&set->of_kind[CHANNEL_PLAIN]);
    return set->by_name.count == 1 && first != NULL &&
           argument_is_same(first->name, argument_of_text(INVALIDATION_CHANNEL));
}

uint32_t subscription_set_write(const struct subscription_set *set, struct byte_buffer *to)
{
    static const char *const NAMES[] = {
        [CHANNEL_PLAIN] = "subscribe", [CHANNEL_PATTERN] = "psubscribe", [CHANNEL_SHARD] = "ssubscribe"};
    for (int kind = 0; kind < CHANNEL_KINDS; kind++) {
        for (const struct kept_subscription *kept = LIST_FIRST(&set->of_kind[kind]); kept != NULL;
             kept = LIST_NEXT(kept, of_kind)) {
            reply_bulks(&(struct reply){to, 2},
                        (const struct argument[]){argument_of_text(NAMES[kind]), kept->name}, 2);
        }
    }
    return (uint32_t)set->by_name.count;
}
