/* stream_read.h: what XREAD and XREADGROUP ask for.
 *
 * With context->write.may_block, one that finds nothing ends with COMMAND_MUST_BLOCK. XREADGROUP then waits
 * as a pop does (server/state/waiters). XREAD waits on its node alone. In place of a reply it writes the
 * command that is to run next, as command_call_write() does: there `$` and `+` have become IDs.
 */
#ifndef STREAM_READ_H
#define STREAM_READ_H

#include "command_call.h"

#define STREAM_CLAIMS_NOTHING UINT64_MAX

/* What a consumer waits for. */
struct stream_wish {
    struct argument group;
    uint64_t claim_idle_ms;
};

struct stream_read {
    const struct argument *keys, *ids;
    uint32_t keys_count;
    uint64_t count; /* of entries for each key, at most */
    bool blocks;
    uint64_t timeout_ms; /* 0: none */
    /* Of XREADGROUP: */
    bool has_group, needs_no_ack;
    struct stream_wish wish;
    struct argument consumer;
};

/* NULL, or the error. `read` borrows the arguments. The IDs are not looked at. */
const char *stream_read_parse(struct stream_read *read, const struct command_call *call);
/* True: it is sound, and has BLOCK. */
bool stream_read_blocks(const struct command_call *call);
/* False for every command but XREAD. */
bool stream_read_has_unknown_option(const struct command_call *call);

#endif
