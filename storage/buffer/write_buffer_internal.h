/* write_buffer_internal.h: what the files of the write buffer share. */
#ifndef WRITE_BUFFER_INTERNAL_H
#define WRITE_BUFFER_INTERNAL_H

#include "write_buffer.h"

enum { ENTRY_HEAD_BYTES = offsetof(struct write_buffer_entry, key) };

/* In the arena. */
static inline size_t write_buffer_entry_bytes(const struct write_buffer_entry *entry)
{
    return ENTRY_HEAD_BYTES + (size_t)entry->key_size + entry->room +
           (entry->has_history ? sizeof(struct write_buffer_history) : 0);
}

/* Makes an entry a tombstone, or present with this expiry, and keeps heap and count. */
void write_buffer_change_expiry(struct write_buffer *buffer, struct write_buffer_entry *entry, bool deleted,
                                uint64_t expiry_ms);

#endif
