/* sim_history.h: what clients asked and what they were told. At the end it is held against the log
 * (client_history.h).
 *
 * Expiry is decided by log time. It is translated to simulated time, at which any node first applied an entry
 * of that log time. A moment of the wall clock has the offset of one of the maps, and it is not known which.
 */
#ifndef SIM_HISTORY_H
#define SIM_HISTORY_H

#include "client_history.h"
#include "sim.h"

void sim_history_create(struct sim *sim);
void sim_history_destroy(struct sim *sim);

/* As in client_history.h, now. */
size_t sim_history_ask(struct sim *sim, uint64_t client, uint64_t connection, uint8_t database,
                       const struct argument *arguments, uint32_t count);
size_t sim_history_ask_steps(struct sim *sim, uint64_t client, uint64_t connection, uint8_t database,
                             bool is_script);
void sim_history_add_step(struct sim *sim, size_t command, const struct argument *arguments, uint32_t count);
/* It is the last answer that the connection has got. */
void sim_history_answer(struct sim *sim, size_t command, const struct answer *answer,
                        const struct sim_connection *connection);
void sim_history_unknown(struct sim *sim, size_t command);

/* A node applied an entry of this log time. */
void sim_history_log_time(struct sim *sim, uint64_t log_time_ms);
/* A map says that the wall clock is so far ahead of log time. */
void sim_history_clock_offset(struct sim *sim, int64_t offset_ms);

/* Fails the run if clients saw what cannot be. `canary`: alters one answer first. */
void sim_history_check(struct sim *sim, bool canary);

#endif
