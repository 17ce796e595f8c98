/* feed_entries.h: what kvd writes into the stream of a feed. No limit of a command counts for it. */
#ifndef FEED_ENTRIES_H
#define FEED_ENTRIES_H

#include "feeds.h"
#include "open_stream.h"

struct feed_entry {
    const char *op;
    /* Each of these is left out if it is NULL. */
    const struct argument *key;
    const char *command;
    const struct argument *value;
    const struct stream_id *first;
};

/* A new stream becomes a feed, for which `id` is the only valid position. */
void feed_entries_begin(struct open_stream *open, struct stream_id id);
/* Appends it, may trim with pauses, and returns its ID. */
struct stream_id feed_entries_add(struct open_stream *open, const struct feed *feed,
                                  const struct feed_entry *entry);

#endif
