/* script_guess.h: whether a script waits for a read index before it runs.
 *
 * What a script writes is not committed unless this node still leads. So the log confirms it, and it need not
 * ask first. One that runs without asking and then only reads has to run again, or go through the log. So the
 * leader remembers which scripts only read when they ran last. All others are taken to write.
 */
#ifndef SCRIPT_GUESS_H
#define SCRIPT_GUESS_H

#include "client.h"

bool script_guess_only_reads(struct replica *replica, const struct command_call *call);
/* It has run to its end. */
void script_guess_note(struct replica *replica, const struct command_call *call, bool has_written);
/* The script begins, on the leader. Sets its slot's `needs_entry`. True: it runs without a read index. */
bool script_guess_choose_path(struct replica_client *client, uint64_t number);
/* What script_guess_choose_path() returned for this request. */
bool script_guess_skips_read_index(const struct replica_client *client, const struct slot *slot);

#endif
