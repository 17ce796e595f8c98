/* answer_times.h: how long clients wait for their answers. See answer_times.c. */
#ifndef ANSWER_TIMES_H
#define ANSWER_TIMES_H

#include <stdbool.h>
#include <stdint.h>

struct client_info;
struct command;
struct replica;

/* A request has arrived: gives the time, or 0 if this one is not measured. */
uint64_t answer_times_begin(struct replica *replica);
/* A request that is measured leaves its client's queue. */
void answer_times_note_begun(const struct replica *replica, const struct client_info *client,
                             const struct command *command, bool is_write, uint64_t arrived_ns);
/* The request of a client of this node was carried out, and its reply is complete. `was_proposed`: it was in
 * the log. */
void answer_times_end(struct replica *replica, const struct client_info *client,
                      const struct command *command, bool was_proposed, uint64_t arrived_ns);

#endif
