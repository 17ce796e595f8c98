/* script_limits.h: how much a script, and all that are kept, may take. */
#ifndef SCRIPT_LIMITS_H
#define SCRIPT_LIMITS_H

enum {
    SCRIPT_ARENA_BYTES = 64 * 1024 * 1024, /* see script_heap.h */
    /* Compiled scripts that an engine keeps */
    SCRIPT_COMPILED_COUNT_MAX = 1000,
    SCRIPT_COMPILED_BYTES_MAX = 16 * 1024 * 1024,
    SCRIPT_IMAGES_BYTES_MAX = 8 * 1024 * 1024, /* beside these */
    /* Of the store: all loaded scripts, libraries and functions, each with SCRIPT_STORE_ITEM_BYTES beside its
     * texts. So the whole state fits into a log entry. The leader refuses what would be more. */
    SCRIPT_STORE_BYTES_MAX = 16 * 1024 * 1024,
    SCRIPT_STORE_ITEM_BYTES = 200,
    SCRIPT_STORE_LIBRARIES_MAX = 1000,
    SCRIPT_STORE_SENT_BYTES_MAX = 4 * 1024 * 1024, /* beside these: the texts of EVAL, counted likewise */
};

#endif
