/* key_digest.h: a key as a few numbers that do not depend on its encoding.
 *
 * It leaves out what may rightly differ: expired keys and fields, the cached count of a HyperLogLog, times
 * and counts of deliveries, consumers without pending entries, and the order of a JSON object's members.
 */
#ifndef KEY_DIGEST_H
#define KEY_DIGEST_H

#include "key_sink.h"

struct key_digest {
    unsigned type; /* 0: there is no such key */
    uint64_t count, content, groups;
    uint64_t expiry_ms, moments_sum;
    struct byte_buffer doubles; /* of a module's value. Their last digit may differ */
};

struct key_digests {
    struct key_digest *results; /* by the index of the key */
    uint64_t now_ms;
    /* private */
    struct key_digest *digest;
};

struct key_sink key_digests_sink(struct key_digests *digests);
/* Releases them. They are zeros afterwards. */
void key_digests_clear(struct key_digest *digests, size_t count);
/* How they differ. NULL: not at all. */
const char *key_digest_compare(const struct key_digest *in_kvd, const struct key_digest *other,
                               uint64_t slack_ms);

#endif
