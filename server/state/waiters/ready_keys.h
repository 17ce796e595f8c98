/* ready_keys.h: keys that have changed while somebody waits for them, in the order of their changes. They are
 * copies, so lines may come and go meanwhile. {0} is an empty list.
 */
#ifndef READY_KEYS_H
#define READY_KEYS_H

#include "key_events.h"
#include "waiting_lines.h"

struct ready_keys {
    struct byte_buffer list;  /* for each: u8 database | u32 size | key */
    size_t last_bytes;        /* of the last one in the list */
    struct byte_buffer taken; /* the key that was taken last */
    bool are_all;             /* after the list, the keys of all lines follow */
};

struct ready_key {
    uint8_t database;
    struct argument key;
};

static inline bool ready_keys_are_left(const struct ready_keys *ready)
{
    return ready->are_all || byte_buffer_size(&ready->list) > 0;
}

void ready_keys_add(struct ready_keys *ready, const struct waiting_line *line);
void ready_keys_note(struct ready_keys *ready, const struct waiting_lines *lines,
                     const struct key_change *change);
/* False: there is none. The key is borrowed until the next call. */
bool ready_keys_take(struct ready_keys *ready, const struct waiting_lines *lines, struct ready_key *next);
void ready_keys_deinit(struct ready_keys *ready);

#endif
