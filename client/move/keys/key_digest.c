/* key_digest.c: see key_digest.h. */
#include "key_digest.h"

#include "minimum.h"
#include "storage_hash.h"

static uint64_t hash_of(uint64_t before, struct argument bytes)
{
    const uint64_t head[] = {before, bytes.size};
    return storage_hash_chain(storage_hash_chain(0, head, sizeof head), bytes.bytes, bytes.size);
}

static uint64_t hash_of_id(uint64_t before, struct stream_id id)
{
    return hash_of(before, (struct argument){(const uint8_t *)&id, sizeof id});
}

static void add_stream_part(struct key_digests *digests, enum rdb_stream_part part,
                            const struct rdb_stream_parts *parts)
{
    struct key_digest *digest = digests->digest;
    if (part == RDB_STREAM_ENTRY) {
        digest->content += hash_of(hash_of_id(0, parts->entry.id), parts->entry.fields);
    } else if (part == RDB_STREAM_END) {
        digest->content += hash_of_id(0, parts->head.last_id);
    } else if (part == RDB_STREAM_GROUP) {
        digest->groups += hash_of_id(hash_of(0, parts->group.name), parts->group.last_id);
    } else if (part == RDB_STREAM_PENDING || part == RDB_STREAM_OWNERLESS) {
        const struct argument owner = part == RDB_STREAM_PENDING
                                          ? parts->consumer.name
                                          : argument_of_text(RDB_STREAM_PLACEHOLDERS[STREAM_RELEASED]);
        digest->groups += hash_of_id(hash_of(hash_of(0, parts->group.name), owner), parts->pending.id);
    }
}

static void on_element(void *context, const struct rdb_element *element)
{
    enum { CACHE_AT = 8, CACHE_END = 16 };
    struct key_digests *digests = context;
    struct key_digest *digest = digests->digest;
    struct item item = element->item;
    if (element->moment_ms != 0 && element->moment_ms <= digests->now_ms) {
        return;
    }
    const struct rdb_module_type *module = value_type(element->type)->module;
    digest->type = element->type;
    if (module != NULL && module->digest != NULL && element->refusal == NULL) {
        digest->content = module->digest(item.a, &digest->doubles);
        return;
    }
    if (element->type == MAP_VALUE_STREAM) {
        add_stream_part(digests, element->part, element->stream);
        return;
    }
    if (element->type == MAP_VALUE_STRING && element->offset == 0 && item.a.size >= CACHE_END &&
        memcmp(item.a.bytes, "HYLL", 4) == 0) {
        item = (struct item){{item.a.bytes, CACHE_AT}, {item.a.bytes + CACHE_END, item.a.size - CACHE_END}};
    }
    const bool is_ordered = element->type == MAP_VALUE_LIST || element->type == MAP_VALUE_STRING;
    digest->content += hash_of(hash_of(is_ordered ? digest->count : element->moment_ms != 0, item.a), item.b);
    digest->moments_sum += element->moment_ms;
    digest->count++;
}

void key_digests_clear(struct key_digest *digests, size_t count)
{
    for (size_t i = 0; digests != NULL && i < count; i++) {
        byte_buffer_deinit(&digests[i].doubles);
        digests[i] = (struct key_digest){0};
    }
}

static void on_begin(void *context, const struct moved_key *key)
{
    struct key_digests *digests = context;
    digests->digest = &digests->results[key->index];
    key_digests_clear(digests->digest, 1);
    digests->digest->expiry_ms = key->expiry_ms;
}

static void on_end(void *context)
{
    struct key_digests *digests = context;
    struct key_digest *digest = digests->digest;
    if (digest->type == 0 || (digest->expiry_ms != 0 && digest->expiry_ms <= digests->now_ms)) {
        key_digests_clear(digest, 1);
    }
}

struct key_sink key_digests_sink(struct key_digests *digests)
{
    return (struct key_sink){on_begin, on_element, on_end, digests, NULL};
}

static uint64_t distance(uint64_t one, uint64_t other)
{
    return min_u64(one - other, other - one);
}

/* Neighbouring doubles have neighbouring ranks. */
static uint64_t rank_of_double(const struct byte_buffer *doubles, size_t at)
{
    const uint64_t bits = storage_get_u64(byte_buffer_front(doubles) + at);
    return bits > INT64_MAX ? -(bits & INT64_MAX) : bits;
}

/* Redis rounds up to four times while it reads a number. */
static bool have_same_content(const struct key_digest *one, const struct key_digest *other)
{
    enum { ROUNDINGS = 4 };
    const size_t size = byte_buffer_size(&one->doubles);
    bool is_same = one->content == other->content && size == byte_buffer_size(&other->doubles);
    for (size_t at = 0; is_same && at < size; at += sizeof(double)) {
        is_same =
            distance(rank_of_double(&one->doubles, at), rank_of_double(&other->doubles, at)) <= ROUNDINGS;
    }
    return is_same;
}

const char *key_digest_compare(const struct key_digest *in_kvd, const struct key_digest *other,
                               uint64_t slack_ms)
{
    if (in_kvd->type != other->type) {
        return in_kvd->type == 0  ? "is missing in kvd"
               : other->type == 0 ? "is only in kvd"
                                  : "has another type";
    }
    return !have_same_content(in_kvd, other)                              ? "has other content"
           : in_kvd->groups != other->groups                              ? "has other consumer groups"
           : distance(in_kvd->expiry_ms, other->expiry_ms) > slack_ms     ? "has another expiry"
           : distance(in_kvd->moments_sum, other->moments_sum) > slack_ms ? "has fields with another expiry"
                                                                          : NULL;
}
