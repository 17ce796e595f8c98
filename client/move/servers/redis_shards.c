/* redis_shards.c: see redis_shards.h. */
#include "redis_shards.h"

#include "allocate.h"
#include "redis_url.h"
#include "storage_hash.h"

#include <stdlib.h>

/* A line of CLUSTER NODES. */
struct cluster_node {
    struct shard shard;
    bool has_address, has_slots, is_myself, is_moving;
};

static void read_slots(const char *range, struct cluster_node *node)
{
    char *end;
    const unsigned long first = strtoul(range, &end, 10),
                        last = *end == '-' ? strtoul(end + 1, NULL, 10) : first;
    node->is_moving |= range[0] == '[';
    for (unsigned long slot = first; end != range && slot <= last && slot < KEY_SLOTS_COUNT; slot++) {
        node->shard.slots[slot / 8] |= (uint8_t)(1 << slot % 8);
        node->has_slots = true;
    }
}

/* IP:PORT@BUS-PORT[,HOSTNAME]. A certificate usually has the name. */
static bool read_address(const struct wire *wire, char *text, struct endpoint *address)
{
    const char *numbers = strsep(&text, ","), *name = strsep(&text, ",");
    if (!endpoint_parse(numbers, strcspn(numbers, "@"), 0, address)) {
        return false;
    }
    const bool uses_name = name != NULL && name[0] != '\0' && wire->connection.tls != NULL;
    if (uses_name || address->host[0] == '\0') {
        (void)snprintf(address->host, sizeof address->host, "%s",
                       uses_name ? name : wire->connection.peer.host);
    }
    return true;
}

static bool next_node(const struct wire *wire, char **lines, struct cluster_node *node)
{
    enum { ADDRESS_AT = 1, FLAGS_AT = 2, SLOTS_AT = 8 };
    char *line = strsep(lines, "\n"), *word;
    int at = 0;
    *node = (struct cluster_node){0};
    for (; (word = strsep(&line, " ")) != NULL; at++) {
        if (at == ADDRESS_AT) {
            node->has_address = read_address(wire, word, &node->shard.address);
        } else if (at == FLAGS_AT) {
            node->is_myself = strstr(word, "myself") != NULL;
        } else if (at >= SLOTS_AT) {
            read_slots(word, node);
        }
    }
    return at >= SLOTS_AT;
}

/* For next_node(). They are valid until the wire's next reply. */
static char *ask_for_nodes(struct wire *wire)
{
    return answer_failed(wire_demand(wire, "CLUSTER NODES")) ? NULL : wire->answer.text;
}

static void add_shard(struct redis *redis, struct shard shard)
{
    const uint64_t hash = storage_hash_chain(0, shard.slots, sizeof shard.slots);
    shard.redis = redis;
    (void)snprintf(shard.name, sizeof shard.name, "shard-%" PRIx64, hash);
    redis->shards = allocate_resized(redis->shards, redis->shards_count + 1, sizeof shard);
    redis->shards[redis->shards_count++] = shard;
    redis->identity += hash;
}

static void find_cluster(struct redis *redis, struct wire *wire)
{
    struct cluster_node node;
    for (char *lines = ask_for_nodes(wire); next_node(wire, &lines, &node);) {
        if (node.has_address) {
            (void)endpoint_list_add(&redis->addresses, &node.shard.address);
        }
        if (node.has_slots) {
            add_shard(redis, node.shard);
        }
    }
    wire_require(wire);
    if (redis->shards_count == 0) {
        MOVE_FAIL(redis->move, "the Redis Cluster at %s has no slots", wire->name);
    }
}

static void check_kind(struct move *move, struct wire *wire)
{
    const bool is_sentinel = strstr(answer_text(&wire->answer), "_mode:sentinel") != NULL;
    if (wire->is_denied) {
        move_end(move, EXIT_CODE_DENIED, "%s (%s, rediss:// and --redis-cacert)", wire->error,
                 move_has(move, OPTION_SENTINEL)
                     ? "for Sentinels, use KVCLI_SENTINEL_AUTH, --sentinel-passfile, --sentinel-user"
                     : "for Redis, use KVCLI_REDIS_AUTH, --redis-passfile");
    }
    wire_require(wire);
    if (info_after(&wire->answer, "kvd_version:")[0] != '\0') {
        move_end(move, EXIT_CODE_USAGE, "%s is kvd. The URL names Redis or Valkey, and -c names kvd.",
                 wire->name);
    }
    if (is_sentinel != move_has(move, OPTION_SENTINEL)) {
        move_end(move, EXIT_CODE_USAGE, "%s is %s", wire->name,
                 is_sentinel ? "a Sentinel. Name its primary with --sentinel NAME."
                             : "no Sentinel, so --sentinel does not fit.");
    }
}

/* Sentinels seldom have the primary's users. Most have no password, or only that of the default user. */
static bool open_to_ask(const struct redis *redis, struct wire *wire, const struct endpoint *address)
{
    struct node_access without_user = redis->asking_access;
    without_user.user = NULL;
    return wire_open(wire, &redis->asking_access, address) ||
           (wire->is_denied && redis->asking_access.user != NULL && move_has(redis->move, OPTION_SENTINEL) &&
            !move_has(redis->move, OPTION_SENTINEL_USER) && wire_open(wire, &without_user, address));
}

void redis_find(struct redis *redis, struct move *move)
{
    struct wire wire;
    *redis = (struct redis){.move = move};
    redis_url_read(move, &redis->addresses, &redis->access);
    redis->asking_access = redis_url_sentinel_access(move, &redis->access);
    wire_init(&wire, move);
    for (size_t i = 0; i < redis->addresses.count && wire.is_broken; i++) {
        (void)open_to_ask(redis, &wire, &redis->addresses.items[i]);
        (void)wire_demand(&wire, "INFO");
    }
    check_kind(move, &wire);
    redis->is_cluster = info_number(&wire.answer, "cluster_enabled:") == 1;
    if (redis->is_cluster) {
        find_cluster(redis, &wire);
    } else {
        const char *name = move_has(move, OPTION_SENTINEL) ? move_option(move, OPTION_SENTINEL) : wire.name;
        add_shard(redis, (struct shard){.address = wire.connection.peer});
        redis->identity = storage_hash_chain(0, name, strlen(name));
    }
    wire_deinit(&wire);
}

static bool has_same_slots(const struct shard *shard, const struct cluster_node *node)
{
    return memcmp(node->shard.slots, shard->slots, sizeof shard->slots) == 0;
}

static bool ask_for_primary(const struct shard *shard, struct wire *wire, struct endpoint *address)
{
    struct cluster_node node;
    if (!shard->redis->is_cluster) {
        const struct answer *found = wire_demand(wire, "SENTINEL GET-MASTER-ADDR-BY-NAME %s",
                                                 move_option(wire->move, OPTION_SENTINEL));
        (void)snprintf(address->host, sizeof address->host, "%s", answer_text(answer_at(found, 0)));
        address->port = (uint16_t)answer_number(answer_at(found, 1));
        return address->port != 0;
    }
    for (char *lines = ask_for_nodes(wire); next_node(wire, &lines, &node);) {
        if (has_same_slots(shard, &node)) {
            *address = node.shard.address;
            return node.has_address;
        }
    }
    return false;
}

bool shard_open(const struct shard *shard, struct wire *wire)
{
    const struct redis *redis = shard->redis;
    struct endpoint address;
    wire->shard = shard;
    if (!redis->is_cluster && !move_has(redis->move, OPTION_SENTINEL)) {
        return wire_open(wire, &redis->access, &shard->address);
    }
    for (size_t i = 0; i < redis->addresses.count; i++) {
        if (open_to_ask(redis, wire, &redis->addresses.items[i]) && ask_for_primary(shard, wire, &address)) {
            return wire_open(wire, &redis->access, &address);
        }
        wire_break(wire, redis->is_cluster ? SHARD_MOVING_SLOTS : "Sentinel knows no primary of this name");
    }
    return false;
}

void shard_connect(const struct shard *shard, struct wire *wire)
{
    wire_init(wire, shard->redis->move);
    (void)shard_open(shard, wire);
    wire_require(wire);
}

bool shard_has_key(const struct shard *shard, struct argument key)
{
    if (shard == NULL || !shard->redis->is_cluster) {
        return true;
    }
    const uint16_t slot = key_slot(key.bytes, key.size);
    return (shard->slots[slot / 8] >> slot % 8 & 1) != 0;
}

bool shard_is_changing(const struct shard *shard, struct wire *wire)
{
    struct cluster_node node;
    char *lines = shard->redis->is_cluster ? ask_for_nodes(wire) : NULL;
    bool is_whole = lines == NULL, is_moving = false;
    while (next_node(wire, &lines, &node)) {
        is_whole |= has_same_slots(shard, &node);
        is_moving |= node.is_myself && node.is_moving;
    }
    return is_moving || !is_whole;
}

void shard_require_steady(const struct shard *shard, struct wire *wire)
{
    if (shard_is_changing(shard, wire)) {
        MOVE_FAIL(wire->move, SHARD_MOVING_SLOTS);
    }
}
