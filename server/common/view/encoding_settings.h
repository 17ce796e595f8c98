/* encoding_settings.h: up to which sizes Redis would pack a collection. OBJECT ENCODING answers by them, and
 * such a collection comes whole in one scan. Nothing else depends on them. */
#ifndef ENCODING_SETTINGS_H
#define ENCODING_SETTINGS_H

#include <stdint.h>

struct listpack_limits {
    uint64_t entries, value_bytes;
};

struct encoding_settings {
    struct listpack_limits hash, set, sorted_set;
    uint64_t intset_entries;
};

/* As Redis 7.0 has them, which packs no sets but those of integers. What ONCE keeps goes by these, so they
 * are a part of the rules. */
#define ENCODING_SETTINGS_DEFAULT                                                                            \
    ((struct encoding_settings){                                                                             \
        .hash = {512, 64}, .set = {0, 64}, .sorted_set = {128, 64}, .intset_entries = 512})

#endif
