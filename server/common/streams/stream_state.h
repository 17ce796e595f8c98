/* stream_state.h: an open stream, as all files of this folder share it. */
#ifndef STREAM_STATE_H
#define STREAM_STATE_H

#include "collection.h"
#include "stream_id.h"

/* It is stored as its numbers, in this order. */
struct stream_head {
    uint64_t length, added_count;
    struct stream_id last_id;
    struct stream_id deleted_id, trimmed_id; /* the highest that XDEL has removed; that trimming has */
    uint64_t last_number;                    /* see stream_new_number() */
    uint64_t is_feed;
    uint64_t token_seconds, tokens_max; /* 0: it has never used tokens */
    uint64_t tokens_added_count, duplicates_count;
};

struct stream {
    struct collection *items;
    struct stream_head head;
    uint64_t length_before;  /* when it was opened */
    bool has_head;           /* among its items */
    struct byte_buffer room; /* for the bytes of an item */
};

/* Positions in the collection. They hold until the next change. */
struct stream_range {
    uint64_t first, count;
};

/* Long work calls it now and then, at places where others may have their turn. */
struct stream_pause {
    void (*maybe)(void *context);
    void *context;
};

#endif
