/* open_filter.h: the Bloom filter that a key holds, while a command works on it.
 *
 * Bits change in the map at once. The head changes in memory, and is written when the filter is saved.
 * Calls that begin with `may` return false if they have ended the command, which has changed nothing then.
 */
#ifndef OPEN_FILTER_H
#define OPEN_FILTER_H

#include "bloom_filter.h"
#include "open_string.h"

/* It must not move. */
struct open_filter {
    struct bloom_filter head; /* the caller fills that of a new filter */
    struct open_string string;
    bool exists, has_other_type; /* when it was opened */
    bool is_changing, has_new_bits;
    uint64_t mark;        /* for map_release() */
    uint32_t saved_count; /* of sub-filters whose heads are in the string */
};

/* The command's first key. open_filter_end() must follow. */
void open_filter_begin(struct open_filter *open, struct command_context *context);
/* Saves it if it has changed, and tells the events. */
void open_filter_end(struct open_filter *open);

bool open_filter_may_look_up(const struct open_filter *open, uint32_t items_count);
bool open_filter_has(const struct open_filter *open, struct argument item);

/* Before the first change. It creates a new filter. */
bool open_filter_may_change(struct open_filter *open);
/* Checks the limits for all items of the command. */
bool open_filter_may_add(struct open_filter *open, const struct argument *items, uint32_t count);

enum filter_addition { FILTER_HAD_IT, FILTER_ADDED, FILTER_IS_FULL, FILTER_STOPPED };
enum filter_addition open_filter_add(struct open_filter *open, struct argument item);
/* Replaces a range of the bitmaps. */
void open_filter_write(struct open_filter *open, uint64_t at, struct argument bytes);

#define ERROR_FILTER_TOO_LARGE "ERR the filter would be too large: " BLOOM_LIMITS

#endif
