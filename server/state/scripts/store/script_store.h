/* script_store.h: what SCRIPT LOAD, EVAL and FUNCTION LOAD keep, as replicated state.
 *
 * The state changes only by script_store_apply(), with bytes that the leader made and the log carried: so it
 * is the same on every node. No Lua runs there. The leader looks at everything before (script_commands.h).
 *
 * A change is a row of commands (command_codec.h), one for each step: see script_change.h. The whole state is
 * written as the change that makes it from any other.
 */
#ifndef SCRIPT_STORE_H
#define SCRIPT_STORE_H

#include "byte_buffer.h"
#include "function_library.h"
#include "script_limits.h"
#include "script_texts.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct script_store_function {
    const struct function_library *library;
    uint32_t position; /* among its functions */
};

struct script_store {
    struct script_texts texts; /* of SCRIPT LOAD */
    struct script_texts sent;  /* of EVAL. They have their own limit, so that they push out no loaded one. */
    struct function_library **libraries; /* in the order in which they came */
    uint32_t libraries_count;
    struct script_store_function *functions; /* of all libraries, sorted by their names */
    uint32_t functions_count;
    size_t bytes;    /* of all but `sent`. Both together are no less than script_store_write() writes */
    uint64_t clears; /* how often SCRIPT FLUSH was applied; engines forget their scripts then */
};

void script_store_init(struct script_store *store);
void script_store_deinit(struct script_store *store);

/* What it adds to script_store.bytes. */
size_t script_store_library_bytes(const struct function_library *library);
/* False, and nothing is done: these bytes are no change. */
bool script_store_apply(struct script_store *store, const uint8_t *change, size_t size)
    __attribute__((warn_unused_result));
/* Appends the whole state. Texts are in their order, so that it is known to whoever reads it. */
void script_store_write(const struct script_store *store, struct byte_buffer *to);
/* Appends a change that leaves the loaded texts that were used last, `bytes_max` bytes of them at most. */
void script_store_write_forgetting(const struct script_store *store, size_t bytes_max,
                                   struct byte_buffer *to);
/* Appends a change that adds these sent texts, and removes those that were not used for the longest time if
 * there is no room. */
void script_store_write_sent(const struct script_store *store, const struct script_texts *sent,
                             struct byte_buffer *to);

/* A loaded or a sent one, by its SHA-1 in lower case. NULL: it is not there. */
const struct script_text *script_store_find_text(const struct script_store *store, const char *sha1);
/* The same, and it counts as used. */
const struct script_text *script_store_use_text(struct script_store *store, const char *sha1);
const struct function_library *script_store_find_library(const struct script_store *store, const void *name,
                                                         size_t size);
/* The name may be written in any case. NULL: no library has such a function. */
const struct script_store_function *script_store_find_function(const struct script_store *store,
                                                               const void *name, size_t size);

#endif
