/* map_suspect.h: the record whose lookup has met damage, so that map_scrub_check() can read it again. */
#ifndef MAP_SUSPECT_H
#define MAP_SUSPECT_H

#include "map_name.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct map_suspect {
    bool is_node;
    unsigned part;
    size_t key_size; /* 0: the damage was met in another way */
    uint8_t key[MAP_NAME_BYTES_MAX];
};

#endif
