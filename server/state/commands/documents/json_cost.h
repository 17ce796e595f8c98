/* json_cost.h: what a JSON write may cost, for write_cost.h.
 *
 * A short command can do much, so the guess assumes the worst document of its size: a path with a wildcard,
 * slice or filter matches a value in every second byte, and each byte lies at the deepest level.
 */
#ifndef JSON_COST_H
#define JSON_COST_H

#include "command_call.h"

enum { JSON_COST_OF_KEY = 768 }; /* memory for its list of edits, however short */

struct json_cost {
    uint64_t work, memory, copied; /* as in struct write_cost */
    uint64_t growth;               /* of the document, beyond the arguments */
    uint64_t worst_work; /* with the slowest numbers. 0: each step of its path is one name or index */
    uint64_t worst_scan; /* beside that, to pass the document. It matters where many writes add up */
};

/* `key_at`: the position of one of its keys. False: what that holds makes no difference. */
bool json_cost_needs_size(const struct command_call *call, uint32_t key_at);
struct json_cost json_cost_guess(const struct command_call *call, uint32_t key_at, uint64_t document_bytes);

#endif
