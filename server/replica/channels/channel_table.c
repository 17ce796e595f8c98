/* channel_table.c: see channel_table.h. */
#include "channel_table.h"

#include "allocate.h"
#include "glob.h"
#include "storage_hash.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* ---- channels ------------------------------------------------------------------------------------ */

void channel_table_init(struct channel_table *table, uint64_t seed)
{
    *table = (struct channel_table){.seed = seed};
    for (int kind = 0; kind < CHANNEL_KINDS; kind++) {
        TAILQ_INIT(&table->of_kind[kind]);
    }
}

static uint64_t hash_name(const struct channel_table *table, enum channel_kind kind, struct argument name)
{
    return storage_hash_key(table->seed + kind, name.bytes, name.size);
}

struct channel *channel_table_find(const struct channel_table *table, enum channel_kind kind,
                                   struct argument name)
{
    const uint64_t hash = hash_name(table, kind, name);
    for (struct hash_link *link = hash_chains_first(&table->channels, hash); link != NULL;
         link = link->next) {
        struct channel *channel = (struct channel *)link;
        if (link->hash == hash && channel->kind == kind && channel->name_size == name.size &&
            (name.size == 0 || memcmp(channel->name, name.bytes, name.size) == 0)) {
            return channel;
        }
    }
    return NULL;
}

static struct channel *find_or_add(struct channel_table *table, enum channel_kind kind, struct argument name)
{
    struct channel *channel = channel_table_find(table, kind, name);
    if (channel != NULL) {
        return channel;
    }
    channel = allocate_zeroed(1, sizeof *channel + name.size);
    channel->kind = kind;
    channel->name_size = (uint32_t)name.size;
    if (name.size > 0) {
        memcpy(channel->name, name.bytes, name.size);
    }
    hash_chains_add(&table->channels, &channel->link, hash_name(table, kind, name));
    TAILQ_INSERT_TAIL(&table->of_kind[kind], channel, of_kind);
    return channel;
}

static void maybe_free(struct channel_table *table, struct channel *channel)
{
    if (channel->here_count == 0 && channel->interests_count == 0 && channel->holds == 0) {
        hash_chains_remove(&table->channels, &channel->link);
        TAILQ_REMOVE(&table->of_kind[channel->kind], channel, of_kind);
        free(channel->here);
        free(channel->interests);
        free(channel);
    }
}

void channel_table_release(struct channel_table *table, struct channel *channel)
{
    assert(channel->holds > 0);
    channel->holds--;
    maybe_free(table, channel);
}

bool channel_matches(struct argument pattern, struct argument name, uint64_t *steps)
{
    enum { STEPS_TO_BEGIN = 8 };
    *steps += STEPS_TO_BEGIN + pattern.size / 4; /* stars are not counted there */
    if (name.size == 0) {                        /* not even "*", as in Redis */
        return pattern.size == 0;
    }
    return glob_match_counted(pattern.bytes, pattern.size, name.bytes, name.size, false, steps);
}

bool channel_table_may_reach(const struct channel_table *table, const struct subscriber *subscriber,
                             enum channel_kind kind, struct argument name)
{
    uint64_t steps = 0;
    for (const struct subscription *one = LIST_FIRST(&subscriber->subscriptions[CHANNEL_PATTERN]);
         one != NULL && kind == CHANNEL_PLAIN; one = LIST_NEXT(one, of_subscriber)) {
        if (command_pattern_may_match(channel_name(one->channel), name, &steps)) {
            return true;
        }
    }
    return channel_table_find_subscription(table, subscriber, kind, name) != NULL;
}

/* ---- interests ----------------------------------------------------------------------------------- */

/* `interests_count`: there is none. */
static uint32_t find_interest(const struct channel *channel, uint32_t member, struct channel_gateway gateway)
{
    uint32_t i = 0;
    while (i < channel->interests_count &&
           (channel->interests[i].member != member || channel->interests[i].gateway.id != gateway.id ||
            channel->interests[i].gateway.generation != gateway.generation)) {
        i++;
    }
    return i;
}

static void remove_interest(struct channel_table *table, struct channel *channel, uint32_t i)
{
    table->gateway_interests_count -= channel->interests[i].gateway.id != 0;
    channel->interests[i] = channel->interests[--channel->interests_count];
}

static void set_interest(struct channel_table *table, struct channel *channel,
                         struct channel_interest interest)
{
    const uint32_t i = find_interest(channel, interest.member, interest.gateway);
    if (i < channel->interests_count && interest.count == 0) {
        remove_interest(table, channel, i);
    } else if (i < channel->interests_count) {
        channel->interests[i] = interest;
    } else if (interest.count > 0) {
        channel->interests =
            allocate_resized(channel->interests, ++channel->interests_count, sizeof interest);
        channel->interests[i] = interest;
        table->gateway_interests_count += interest.gateway.id != 0;
    }
}

void channel_table_set_interest(struct channel_table *table, enum channel_kind kind, struct argument name,
                                struct channel_interest interest)
{
    struct channel *channel = find_or_add(table, kind, name);
    set_interest(table, channel, interest);
    maybe_free(table, channel);
}

void channel_table_forget_member(struct channel_table *table, uint32_t member)
{
    for (int kind = 0; kind < CHANNEL_KINDS; kind++) {
        for (struct channel *channel = TAILQ_FIRST(&table->of_kind[kind]), *next; channel != NULL;
             channel = next) {
            next = TAILQ_NEXT(channel, of_kind);
            for (uint32_t i = channel->interests_count; i-- > 0;) {
                if (channel->interests[i].member == member) {
                    remove_interest(table, channel, i);
                }
            }
            maybe_free(table, channel);
        }
    }
}

uint32_t channel_count_here(const struct channel *channel, struct channel_gateway gateway)
{
    if (gateway.id != 0) {
        const uint32_t i = find_interest(channel, CHANNEL_MEMBER_HERE, gateway);
        return i < channel->interests_count ? channel->interests[i].count : 0;
    }
    uint32_t count = channel->here_count;
    for (uint32_t i = 0; i < channel->interests_count; i++) {
        const struct channel_interest *interest = &channel->interests[i];
        if (interest->member == CHANNEL_MEMBER_HERE && !channel_interest_has_ended(interest)) {
            count -= interest->count;
        }
    }
    return count;
}

void channel_table_count_for_gateway(struct channel_table *table, struct channel *channel,
                                     struct channel_gateway gateway, bool adds)
{
    if (gateway.id != 0) {
        const uint32_t count = channel_count_here(channel, gateway);
        assert(adds || count > 0);
        set_interest(table, channel,
                     (struct channel_interest){CHANNEL_MEMBER_HERE, adds ? count + 1 : count - 1, gateway});
    }
}

/* ---- subscribers here ---------------------------------------------------------------------------- */

/* No order depends on it. */
static uint64_t hash_subscription(const struct channel *channel, const struct subscriber *subscriber)
{
    const uint64_t mixed = (channel->link.hash + (uintptr_t)subscriber) * UINT64_C(0x9e3779b97f4a7c15);
    return mixed ^ mixed >> 32;
}

struct subscription *channel_table_find_subscription(const struct channel_table *table,
                                                     const struct subscriber *subscriber,
                                                     enum channel_kind kind, struct argument name)
{
    const struct channel *channel = channel_table_find(table, kind, name);
    struct hash_link *link =
        channel == NULL ? NULL
                        : hash_chains_first(&table->subscriptions, hash_subscription(channel, subscriber));
    for (; link != NULL; link = link->next) {
        struct subscription *subscription = (struct subscription *)link;
        if (subscription->channel == channel && subscription->subscriber == subscriber) {
            return subscription;
        }
    }
    return NULL;
}

static void resize_here(struct channel *channel, uint32_t capacity)
{
    channel->here = allocate_resized(channel->here, capacity, sizeof(struct subscription *));
    channel->here_capacity = capacity;
}

struct subscription *channel_table_subscribe(struct channel_table *table, struct subscriber *subscriber,
                                             enum channel_kind kind, struct argument name)
{
    struct channel *channel = find_or_add(table, kind, name);
    struct subscription *subscription = allocate(sizeof *subscription);
    *subscription =
        (struct subscription){.channel = channel, .subscriber = subscriber, .place = channel->here_count};
    if (channel->here_count == 0) {
        table->here_counts[kind]++;
        table->here_name_bytes += name.size;
    }
    if (channel->here_count == channel->here_capacity) {
        resize_here(channel, 2 * channel->here_count + 1);
    }
    channel->here[channel->here_count++] = subscription;
    hash_chains_add(&table->subscriptions, &subscription->link, hash_subscription(channel, subscriber));
    LIST_INSERT_HEAD(&subscriber->subscriptions[kind], subscription, of_subscriber);
    subscriber->counts[kind]++;
    table->additions++;
    channel_table_count_for_gateway(table, channel, subscriber->gateway, true);
    return subscription;
}

void channel_table_unsubscribe(struct channel_table *table, struct subscription *subscription)
{
    struct channel *channel = subscription->channel;
    struct subscription *last = channel->here[--channel->here_count];
    channel->here[subscription->place] = last;
    last->place = subscription->place;
    if (channel->here_count == 0) {
        table->here_counts[channel->kind]--;
        table->here_name_bytes -= channel->name_size;
    }
    if (channel->here_count < channel->here_capacity / 4) {
        resize_here(channel, channel->here_capacity / 2);
    }
    subscription->subscriber->counts[channel->kind]--;
    channel_table_count_for_gateway(table, channel, subscription->subscriber->gateway, false);
    LIST_REMOVE(subscription, of_subscriber);
    hash_chains_remove(&table->subscriptions, &subscription->link);
    free(subscription);
    maybe_free(table, channel);
}
