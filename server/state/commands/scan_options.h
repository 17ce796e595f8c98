/* scan_options.h: what SCAN, HSCAN, SSCAN and ZSCAN share: their words, and the form of their reply. */
#ifndef SCAN_OPTIONS_H
#define SCAN_OPTIONS_H

#include "command.h"

/* Of one call, whatever COUNT says: the loop must not be held. */
enum {
    SCAN_COUNT_MAX = 1000,
    SCAN_WORK_BYTES_MAX = 512 * 1024, /* in map_work_bytes(): about 2 ms */
};

struct scan_options {
    uint64_t cursor;
    size_t count;
    const struct argument *pattern; /* NULL: all */
    const struct argument *type;    /* NULL: all */
    bool no_values;
};

enum {
    SCAN_TAKES_TYPE = 1 << 0,
    SCAN_TAKES_NOVALUES = 1 << 1,
    SCAN_ANSWERS_AS_BEFORE = 1 << 2, /* COMMAND_RULES_VERSION_OF_NEW_ANSWERS */
};

/* Both: NULL, or the error. The first one sets all options to their defaults. */
const char *scan_options_read_cursor(struct scan_options *options, const struct argument *cursor);
const char *scan_options_read(struct scan_options *options, const struct argument *arguments, uint32_t count,
                              unsigned takes);

/* `found`: so many replies. */
void scan_options_reply(struct reply *reply, uint64_t cursor, const struct byte_buffer *found, size_t count);

#endif
