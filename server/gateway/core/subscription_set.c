/* subscription_set.c: see subscription_set.h. */
#include "subscription_set.h"

#include "allocate.h"
#include "commands_pubsub.h"
#include "node_bytes.h"
#include "pubsub_rows.h"
#include "storage_hash.h"

#include <stdlib.h>
#include <string.h>

struct kept_subscription {
    struct hash_link link;
    LIST_ENTRY(kept_subscription) of_all;
    enum channel_kind kind;
    struct argument name;
    uint8_t bytes[];
};

static void remove_one(struct subscription_set *set, struct kept_subscription *kept)
{
    set->bytes -= sizeof *kept + kept->name.size;
    hash_chains_remove(&set->by_name, &kept->link);
    LIST_REMOVE(kept, of_all);
    free(kept);
}

/* `kind`: NULL for all. */
static void remove_all(struct subscription_set *set, const enum channel_kind *kind)
{
    for (struct kept_subscription *kept = LIST_FIRST(&set->all), *next; kept != NULL; kept = next) {
        next = LIST_NEXT(kept, of_all);
        if (kind == NULL || kept->kind == *kind) {
            remove_one(set, kept);
        }
    }
}

void subscription_set_follow(struct subscription_set *set, const struct command_call *call, uint64_t seed)
{
    const enum channel_kind kind = command_channel_kind(call->command);
    const bool adds = call->command->run == command_subscribe;
    if (call->count == 1) {
        remove_all(set, &kind);
    }
    for (uint32_t i = 1; i < call->count; i++) {
        const struct argument name = call->arguments[i];
        const uint64_t hash = storage_hash_key(seed, name.bytes, name.size);
        struct kept_subscription *kept = (struct kept_subscription *)hash_chains_first(&set->by_name, hash);
        while (kept != NULL && (kept->kind != kind || !argument_is_same(kept->name, name))) {
            kept = (struct kept_subscription *)kept->link.next;
        }
        if (kept != NULL && !adds) {
            remove_one(set, kept);
        } else if (kept == NULL && adds) {
            kept = allocate(sizeof *kept + name.size);
            kept->kind = kind;
            kept->name = (struct argument){memcpy(kept->bytes, name.bytes, name.size), name.size};
            hash_chains_add(&set->by_name, &kept->link, hash);
            LIST_INSERT_HEAD(&set->all, kept, of_all);
            set->bytes += sizeof *kept + name.size;
        }
    }
}

void subscription_set_clear(struct subscription_set *set)
{
    remove_all(set, NULL);
}

bool subscription_set_only_invalidates(const struct subscription_set *set)
{
    return set->by_name.count == 1 &&
           argument_is_same(LIST_FIRST(&set->all)->name, argument_of_text(INVALIDATION_CHANNEL));
}

uint32_t subscription_set_write(const struct subscription_set *set, struct byte_buffer *to)
{
    static const char *const NAMES[] = {
        [CHANNEL_PLAIN] = "subscribe", [CHANNEL_PATTERN] = "psubscribe", [CHANNEL_SHARD] = "ssubscribe"};
    for (const struct kept_subscription *kept = LIST_FIRST(&set->all); kept != NULL;
         kept = LIST_NEXT(kept, of_all)) {
        reply_bulks(&(struct reply){to, 2},
                    (const struct argument[]){argument_of_text(NAMES[kept->kind]), kept->name}, 2);
    }
    return (uint32_t)set->by_name.count;
}
