/* request_sizes.h: how large a request may be. The limits follow request-memory (`memory` below), so they
 * are checked by the node that takes the request, and never in the log.
 *
 * Strings, list elements and hash values are handled in pieces, by the commands with COMMAND_TAKES_LARGE.
 * Everything else is copied at once, and has a lower limit: members, messages, transactions.
 */
#ifndef REQUEST_SIZES_H
#define REQUEST_SIZES_H

#include "command_call.h"

enum {
    REQUEST_WHOLE_BYTES_MAX = 64 * 1024 * 1024, /* of an argument that is copied at once */
    REQUEST_OTHER_BYTES = 8 * 1024 * 1024,      /* that a request may have beside the largest argument */
};

extern const struct resp_limits REQUEST_LIMITS; /* for the parser, with any request-memory */

uint64_t request_value_bytes_max(uint64_t memory);
uint64_t request_whole_bytes_max(uint64_t memory);

/* Requests that are arriving share a quarter of the memory. One that has begun may grow to half of it. */
static inline bool request_sizes_have_room(uint64_t memory, uint64_t others_bytes, uint64_t bytes,
                                           bool has_begun)
{
    return others_bytes == 0 || others_bytes + bytes <= memory / (has_begun ? 2 : 4);
}

/* These return NULL, or the error, in `buffer`. */
/* For a request that is still arriving. The error has no code, as those of the parser. */
const char *request_sizes_refuse_early(uint64_t memory, const struct resp_parser *parser,
                                       char buffer[COMMAND_ERROR_BYTES_MAX]);
/* For one whose arity fits. `is_inside`: a transaction or script. */
const char *request_sizes_refuse(uint64_t memory, const struct command_call *call, bool is_inside,
                                 char buffer[COMMAND_ERROR_BYTES_MAX]);

/* False: it is within all limits. */
static inline bool request_sizes_matter(const struct command *command, const struct argument *arguments,
                                        uint32_t count)
{
    uint64_t bytes = 0;
    for (uint32_t i = 1; i < count; i++) {
        bytes += arguments[i].size;
    }
    return bytes > MAP_VALUE_BYTES_MAX || command->value_bytes != NULL;
}

#endif
