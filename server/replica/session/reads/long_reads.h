/* long_reads.h: reads that take long, and replies that are large.
 *
 * Each read first runs as a quick one, which gives up after a few milliseconds of work. Then it runs again on
 * a view of the same moment (map_view.h), as a task of its own. There it holds up nobody, and its reply
 * leaves as fast as its client takes it.
 *
 * A view keeps memory and disk space from being reused. If that becomes too much, or others wait for a client
 * that takes nothing, that client is disconnected: half a reply cannot become an error. A write cannot be
 * repeated, so its reply is copied into memory instead.
 */
#ifndef LONG_READS_H
#define LONG_READS_H

#include "read_run.h"

/* False: so many are running that a new one should wait. */
bool long_reads_have_room(const struct replica *replica);

/* True: a write with a reply of this size waits, because others have not left yet. */
bool long_reads_hold_reply(struct replica *replica, uint64_t bytes);

/* These take over a request, which need not be its client's first one. */
/* `quick` has given up, and the map has not changed since. Its reply is undone. */
void long_reads_begin(struct replica_client *client, uint64_t number, const struct command_context *quick);
/* It has run, but its reply is too large for the client's output, or has deferred values (large_replies.h).
 * Both buffers are empty afterwards. */
void long_reads_take_reply(struct replica_client *client, uint64_t number, struct byte_buffer *reply,
                           struct byte_buffer *deferred);
/* In place of read_run_end(), for a quick read outside the log that has given up. */
void long_reads_take_over(struct replica *replica, struct read_run *run);

void long_reads_go_on(struct replica *replica); /* once in a turn */

#endif
