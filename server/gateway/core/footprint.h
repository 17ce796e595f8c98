/* footprint.h: what some requests read and write, to tell whether others may pass them.
 *
 * Keys are known by a short hash, whatever their database. So two requests may seem to conflict and do not.
 * A script counts with the keys that it declares. A request that names no key counts with all.
 */
#ifndef FOOTPRINT_H
#define FOOTPRINT_H

#include "request_traits.h"

enum { FOOTPRINT_HASHES = 1 << 14 };

struct footprint {
    bool uses_data; /* or channels. SCRIPT KILL, CLIENT UNPAUSE and their like do not */
    bool may_publish, unsubscribes;
    uint8_t any_key, all_keys; /* bits of enum command_key_access */
    struct byte_buffer keys;
};

/* Of many footprints. */
struct footprint_sum {
    bool may_publish;
    uint8_t any_key, all_keys;
    uint8_t by_hash[FOOTPRINT_HASHES];
};

void footprint_add(struct footprint *footprint, const struct command_call *call);
void footprint_clear(struct footprint *footprint);
bool footprint_writes(const struct footprint *footprint);
void footprint_sum_add(struct footprint_sum *sum, const struct footprint *footprint);
bool footprint_conflicts(const struct footprint *later, const struct footprint_sum *earlier);

#endif
