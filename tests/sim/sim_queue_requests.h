/* sim_queue_requests.h: the words that workers and pushers send, and what the answers mean. For sim_queues
 * alone. Each request is recorded for sim_queue_history.
 */
#ifndef SIM_QUEUE_REQUESTS_H
#define SIM_QUEUE_REQUESTS_H

#include "sim_caller.h"
#include "sim_queue_history.h"

enum { SIM_QUEUE_NEW_TOKEN = INT32_MAX };

struct sim_queue_requests {
    struct sim_random random;
    struct sim_queue_request *all; /* [0] is not used; they move when one is added */
    size_t count, capacity;
};

/* Callers have a connection. */
void sim_queue_push(struct sim_caller *caller, const char *key);
/* One item by one command. Returns the number of that request. */
uint32_t sim_queue_push_plainly(struct sim_caller *caller, const char *key);
struct sim_queue_pop sim_queue_draw_pop(struct sim *sim, uint32_t worker);
/* Returns its number. `has_push`: one is sent behind it. */
uint32_t sim_queue_send_pop(struct sim_caller *caller, struct sim_queue_pop pop, uint64_t timeout_ms,
                            bool has_push);
/* That pop has timed out, and is sent again. */
void sim_queue_poll_again(struct sim_caller *caller, uint32_t number);

/* Fails the run for an error that this request cannot get. */
const struct sim_queue_request *sim_queue_record(struct sim *sim, uint32_t number,
                                                 const struct answer *answer, bool is_heard);
/* Which nodes have died, or have loaded a snapshot, since each was asked. */
void sim_queue_note_lives(struct sim *sim);
bool sim_queue_is_unblocked(const struct answer *answer);
void sim_queue_fail(struct sim *sim, const struct sim_queue_request *request, const struct answer *answer,
                    const char *what) __attribute__((noreturn));

#endif
