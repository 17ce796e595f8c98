/* footprint.h: what some requests read and write, to tell whether others may pass them.
 *
 * Keys are known by a short hash, whatever their database. So two requests may seem to conflict and do not.
 * A script counts with the keys that it declares. A request that names no key counts with all.
 * Channels count in the same way: UNSUBSCRIBE conflicts with an earlier request that may publish on its own.
 */
#ifndef FOOTPRINT_H
#define FOOTPRINT_H

#include "request_traits.h"

enum { FOOTPRINT_HASHES = 1 << 14, FOOTPRINT_WRITE_HASHES = 1 << 19 };

enum footprint_channel_access { FOOTPRINT_PUBLISHES = 1 << 6, FOOTPRINT_UNSUBSCRIBES = 1 << 7 };

struct footprint {
    bool uses_data;            /* or channels. SCRIPT KILL, CLIENT UNPAUSE and their like do not */
    bool leaves_events;        /* it unsubscribes from a channel on which writes may be heard */
    uint8_t any_key, all_keys; /* bits of enum command_key_access and enum footprint_channel_access */
    struct byte_buffer keys;
};

/* Of many footprints. */
struct footprint_sum {
    uint8_t any_key, all_keys;
    uint8_t by_hash[FOOTPRINT_HASHES];
};

/* For each key, the highest number of the writes that were noted. */
struct last_writes {
    uint64_t of_all_keys;
    uint64_t *by_hash; /* NULL: none was noted. The owner frees it */
};

void footprint_add(struct footprint *footprint, const struct command_call *call);
void footprint_clear(struct footprint *footprint);
bool footprint_writes(const struct footprint *footprint);
bool footprint_may_publish(const struct footprint *footprint);
/* Of SUBSCRIBE or one of its like: writes may be heard on its channels, as events or invalidations. */
bool footprint_names_events(const struct argument *words, uint32_t count);
void footprint_sum_add(struct footprint_sum *sum, const struct footprint *footprint);
bool footprint_conflicts(const struct footprint *later, const struct footprint_sum *earlier);
void footprint_note_writes(struct last_writes *last, const struct footprint *footprint, uint64_t number);
/* It may write the key of a noted write with this number or a higher one. There is such a write. */
bool footprint_follows_write(const struct footprint *later, const struct last_writes *last,
                             uint64_t number_min);

#endif
