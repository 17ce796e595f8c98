/* sim_flips.h: changes bytes in the files of a node, past the node, as a bad disk does. */
#ifndef SIM_FLIPS_H
#define SIM_FLIPS_H

#include <stddef.h>
#include <stdint.h>

enum { SIM_FLIP_BYTES_MAX = 40 };

struct sim_flip {
    uint8_t sound[SIM_FLIP_BYTES_MAX], damaged[SIM_FLIP_BYTES_MAX];
    size_t size;
};

/* This text, with one bit flipped. */
struct sim_flip sim_flip_of_text(const char *text);

/* Both go through all files in the folder, and return in how many places they have changed one. LMDB copies
 * pages, so what was flipped in one place may be in others later. */
size_t sim_flip_make(const struct sim_flip *flip, const char *folder);
size_t sim_flip_undo(const struct sim_flip *flip, const char *folder);

/* Where flips were undone for a moment. {0}: nowhere. */
struct sim_flip_places {
    struct sim_flip_place *list;
    size_t count, capacity;
};

/* As sim_flip_undo(), until sim_flip_show(). Nothing may write to the files meanwhile. */
void sim_flip_hide(const struct sim_flip *flip, const char *folder, struct sim_flip_places *places);
void sim_flip_show(struct sim_flip_places *places);

#endif
