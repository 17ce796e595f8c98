/* reply.h: writes replies in RESP2 or, after HELLO 3, RESP3.
 *
 * A reply whose `out` is NULL goes nowhere: followers apply commands without answering anybody.
 * A text given to reply_simple() must not contain line ends. In one given to reply_error() (it may hold a
 * client's words) they become blanks, as in Redis.
 *
 * Where the two protocols differ, RESP3 has the richer type (null, map, set, double, boolean, verbatim) and
 * RESP2 what Redis sends in its place.
 */
#ifndef REPLY_H
#define REPLY_H

#include "byte_buffer.h"
#include "resp_parser.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* For answers that are kept, and later sent by reply_translate(). It is RESP3, but for what RESP2 cannot be
 * told from: a null array is "*-1", reply_pairs() is "&" and their number, reply_pair() is "^",
 * reply_keyed() is "{" and its number, reply_keyed_pair() is "}", reply_only_for() is "?" and the protocol,
 * or 0 for all. These bytes are on disk. */
enum { REPLY_PROTOCOL_KEPT = 4 };

struct reply {
    struct byte_buffer *out; /* NULL: nobody listens */
    int protocol;            /* 2, 3 or REPLY_PROTOCOL_KEPT */
};

void reply_simple(struct reply *reply, const char *text); /* +text */
void reply_error(struct reply *reply, const char *text);  /* -text, code included */
void reply_error_format(struct reply *reply, const char *format, ...) __attribute__((format(printf, 2, 3)));
void reply_integer(struct reply *reply, int64_t value);
void reply_bulk(struct reply *reply, const void *bytes, size_t size);
void reply_bulk_head(struct reply *reply, size_t size); /* the caller adds the bytes, and CR LF */
void reply_bulk_text(struct reply *reply, const char *text);
void reply_unsigned_text(struct reply *reply, uint64_t number); /* its digits, as a bulk */
void reply_null(struct reply *reply);                           /* $-1 or _ */
void reply_null_array(struct reply *reply);                     /* *-1 or _ */
void reply_array(struct reply *reply, size_t count);
/* An array of bulk strings, which is also the form of a request. */
void reply_bulks(struct reply *reply, const struct argument *words, size_t count);
void reply_map(struct reply *reply, size_t pairs); /* an array of 2 * pairs in RESP2 */
void reply_set(struct reply *reply, size_t count);
void reply_push(struct reply *reply, size_t count); /* what comes unasked; an array in RESP2 */
/* So many pairs follow, each behind reply_pair(). In RESP3 each is an array; in RESP2 all are one. */
void reply_pairs(struct reply *reply, size_t pairs);
void reply_pair(struct reply *reply);
/* So many keys with their values follow, each behind reply_keyed_pair(). In RESP3 they are a map; in RESP2
 * each is an array. */
void reply_keyed(struct reply *reply, size_t pairs);
void reply_keyed_pair(struct reply *reply);
void reply_double(struct reply *reply, double value); /* see double_text_write() */
/* As "%.17g": for scripts, and the log of the ACL. */
void reply_double_of_17_digits(struct reply *reply, double value);
void reply_double_text(struct reply *reply, const char *text, size_t size);
void reply_boolean(struct reply *reply, bool value); /* :1 / :0 in RESP2 */
/* =txt: in RESP3, bulk in RESP2 */
void reply_verbatim_text(struct reply *reply, const char *text, size_t size);
/* Where the protocols have nothing in common. What follows is only for this one, 2 or 3, up to the next call
 * of either. False: the caller must not write it. */
bool reply_only_for(struct reply *reply, int protocol);
void reply_for_all(struct reply *reply);
/* Replies that were written in RESP3 or REPLY_PROTOCOL_KEPT, one or several whole ones, in the client's
 * protocol. */
void reply_translate(struct reply *reply, const uint8_t *bytes, size_t size);

/* ---- replies whose length is known only at their end ---- */

/* The place where the next reply begins. */
static inline size_t reply_mark(const struct reply *reply)
{
    return reply->out == NULL ? 0 : byte_buffer_size(reply->out);
}

/* Removes what was written since the mark. */
void reply_cut(struct reply *reply, size_t mark);
/* What was written since `mark`, at most 128 bytes, moves to the earlier mark `to`. */
void reply_move_back(struct reply *reply, size_t mark, size_t to);
/* Writes the head of an array, or its like, at the mark. */
void reply_insert(struct reply *reply, size_t mark, void (*write)(struct reply *reply, size_t count),
                  size_t count);

void reply_bytes(struct reply *reply, const void *bytes, size_t size); /* in the protocol's form already */
/* A name and its value, in a map. */
void reply_field_text(struct reply *reply, const char *name, const char *text);
void reply_field_integer(struct reply *reply, const char *name, int64_t value);

#endif
