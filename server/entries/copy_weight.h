/* copy_weight.h: how much memory a command takes when it is applied, beyond its own bytes. See copy_weight.c.
 */
#ifndef COPY_WEIGHT_H
#define COPY_WEIGHT_H

#include "byte_buffer.h"
#include "command_call.h"

#include <stdint.h>

struct replica;

/* An entry takes no more commands beyond this weight: that of the largest value. */
enum { WEIGHT_OF_ENTRY_MAX = MAP_VALUE_BYTES_MAX };

enum { WEIGHT_SIZES = 24, WEIGHT_PLACES = 256 };

/* The large values that are on their way to the map, counted by size (2^n bytes) and by the hash of their
 * key. */
struct large_values {
    uint32_t counts[WEIGHT_SIZES][WEIGHT_PLACES];
};

uint64_t copy_weight_of_command(const struct replica *replica, const struct command_call *call);
/* Values that only the disk has do not count here: nobody is refused on suspicion. */
bool copy_weight_is_too_much(const struct replica *replica, const struct command_call *transaction);
/* What the command, of this weight, brings is on its way to the map from now on; `counted` remembers it. */
void copy_weight_note_command(struct replica *replica, struct byte_buffer *counted,
                              const struct command_call *call, uint64_t weight);
/* ... and is not any more. */
void copy_weight_forget(struct replica *replica, struct byte_buffer *counted);

#endif
