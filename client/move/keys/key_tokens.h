/* key_tokens.h: moves what streams remember for XADD IDMP, and their settings. It names what cannot move.
 *
 * XIDMPRECORD would make a token young again, and refuses one whose entry is deleted. So a stream with tokens
 * begins as a RESTORE of an empty stream that has them, and its entries follow.
 */
#ifndef KEY_TOKENS_H
#define KEY_TOKENS_H

#include "key_sink.h"
#include "steps.h"

/* Only DUMP tells the tokens, and the server's other clients wait for it. */
enum { KEY_TOKENS_STREAM_BYTES_MAX = 32 << 20 };

/* Before a stream's first command. */
void key_tokens_begin(struct steps *steps, const struct moved_key *key, const struct rdb_tokens *tokens);
/* After its last one, with the element RDB_STREAM_END. It sets what XCFGSET has set, and warns. */
void key_tokens_end(struct steps *steps, const struct moved_key *key, const struct rdb_element *end);
/* Instead of both, for a stream that goes to Redis whole. `payload`: kvd's DUMP of type 26. */
void key_tokens_restore(struct steps *steps, const struct moved_key *key, struct argument payload);

struct token_loss {
    const char *what, *advice; /* for a finding */
    const char *warning;       /* follows the stream's name */
};

/* Why some of them do not move to a target that takes tokens. NULL: all do. */
const struct token_loss *key_tokens_loss(const struct rdb_tokens *tokens);

/* Compares stream-idmp-duration and stream-idmp-maxsize. If it `may_set`, it copies those that nobody has
 * changed in the target. It warns of other differences. */
void key_tokens_move_settings(struct wire *source, struct wire *target, bool may_set);

#endif
