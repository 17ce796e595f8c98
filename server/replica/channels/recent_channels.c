/* recent_channels.c: see recent_channels.h. */
#include "recent_channels.h"

#include "allocate.h"
#include "storage_hash.h"

#include <stdlib.h>
#include <string.h>

void recent_channels_init(struct recent_channels *recent, uint64_t seed)
{
    *recent = (struct recent_channels){.seed = seed, .all = TAILQ_HEAD_INITIALIZER(recent->all)};
}

static bool has_name(const struct recent_channel *channel, enum channel_kind kind, struct argument name)
{
    return channel->kind == kind && channel->name_size == name.size &&
           (name.size == 0 || memcmp(channel->name, name.bytes, name.size) == 0);
}

/* It comes to the end of the list. */
static struct recent_channel *find_or_add(struct recent_channels *recent, enum channel_kind kind,
                                          struct argument name)
{
    const uint64_t hash = storage_hash_key(recent->seed, name.bytes, name.size);
    for (struct hash_link *link = hash_chains_first(&recent->by_name, hash); link != NULL;
         link = link->next) {
        struct recent_channel *channel = HASH_CHAINS_ITEM(link, struct recent_channel, link);
        if (link->hash == hash && has_name(channel, kind, name)) {
            TAILQ_REMOVE(&recent->all, channel, of_all);
            TAILQ_INSERT_TAIL(&recent->all, channel, of_all);
            return channel;
        }
    }
    struct recent_channel *channel = allocate(sizeof *channel + name.size);
    *channel = (struct recent_channel){.kind = kind, .name_size = (uint32_t)name.size};
    if (name.size > 0) {
        memcpy(channel->name, name.bytes, name.size);
    }
    hash_chains_add(&recent->by_name, &channel->link, hash);
    TAILQ_INSERT_TAIL(&recent->all, channel, of_all);
    recent->bytes += sizeof *channel + name.size;
    return channel;
}

void recent_channels_add(struct recent_channels *recent, enum channel_kind kind, struct argument name,
                         uint64_t change, uint64_t now_ms, bool is_shortcut)
{
    struct recent_channel *channel = TAILQ_LAST(&recent->all, recent_channel_list);
    if (channel == NULL || !has_name(channel, kind, name)) {
        channel = find_or_add(recent, kind, name);
    }
    channel->change = change;
    channel->bus_change = is_shortcut ? channel->bus_change : change;
    channel->published_ms = now_ms;
    recent_channels_forget(recent, 0);
}

static void forget(struct recent_channels *recent, uint64_t change, uint64_t keep_bytes)
{
    for (struct recent_channel *first = TAILQ_FIRST(&recent->all), *next;
         first != NULL && recent->bytes > keep_bytes &&
         (first->change <= change || recent->bytes > RECENT_CHANNELS_BYTES_MAX);
         first = next) {
        next = TAILQ_NEXT(first, of_all);
        recent->forgotten = first->change;
        recent->bytes -= sizeof *first + first->name_size;
        hash_chains_remove(&recent->by_name, &first->link);
        TAILQ_REMOVE(&recent->all, first, of_all);
        free(first);
    }
}

void recent_channels_forget(struct recent_channels *recent, uint64_t change)
{
    forget(recent, change, RECENT_CHANNELS_KEEP_BYTES);
}

void recent_channels_deinit(struct recent_channels *recent)
{
    forget(recent, UINT64_MAX, 0);
}
