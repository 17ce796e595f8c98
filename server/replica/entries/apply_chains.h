/* apply_chains.h: commands that must not run if the blocking pop before them has found nothing. Only nodes of
 * 0.5.0 write them.
 *
 * A *chain* is a part of one client's pipeline: a pop that only tries (pop_ticket.h), and directly behind it
 * commands with LANE_MARK_IS_CHAINED. It breaks at a pop that finds nothing, when its pops have answered
 * much, at a kvd.origin, and at the end of its entry. The rest does nothing, and its node sends it again.
 * So a chain needs no state beyond its entry, and the leader may cut it anywhere.
 */
#ifndef APPLY_CHAINS_H
#define APPLY_CHAINS_H

#include "lane_mark.h"

#include <stdbool.h>
#include <stdint.h>

/* The log cannot wait until a client has taken its replies. */
enum { CHAIN_REPLY_BYTES_MAX = 256 * 1024 };

struct applied_chain {
    bool is_broken;
    uint64_t reply_bytes; /* of its pops */
};

static inline bool apply_chains_skip(const struct applied_chain *chain, const struct lane_mark *mark)
{
    return chain->is_broken && (mark->flags & LANE_MARK_IS_CHAINED) != 0;
}

/* A pop that only tries has run. `reply_bytes`: 0 if it has found nothing. */
static inline void apply_chains_note_pop(struct applied_chain *chain, const struct lane_mark *mark,
                                         uint64_t reply_bytes)
{
    chain->reply_bytes = reply_bytes + ((mark->flags & LANE_MARK_IS_CHAINED) != 0 ? chain->reply_bytes : 0);
    chain->is_broken = reply_bytes == 0 || chain->reply_bytes >= CHAIN_REPLY_BYTES_MAX;
}

#endif
