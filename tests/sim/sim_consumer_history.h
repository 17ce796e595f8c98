/* sim_consumer_history.h: what the clients of streams asked and were told, and whether the log explains it.
 *
 * The log is executed on the model (stream_model.h, sim_waiters.h). What must hold:
 * - A write that was answered is in the log once, with the model's answer. One that was refused is never
 *   there, any other once at most.
 * - A read equals the model at one moment between its call and its answer. So does a write that is not in
 *   the log, and it changes nothing.
 * - What a group gives to a blocked client is that client's answer, or goes back; never both. It may just
 *   stay pending if the node has ended, or if the client had not waited, and was told no outcome, or has left
 *   its gateway.
 * - Nobody sleeps while there is an entry for it.
 */
#ifndef SIM_CONSUMER_HISTORY_H
#define SIM_CONSUMER_HISTORY_H

#include "sim_connection.h"
#include "sim_waiters.h"
#include "stream_model.h"

struct sim_consumer_request {
    char text[MODEL_TEXT_BYTES]; /* as the model takes it. That of XREADGROUP BLOCK is unique */
    uint32_t token;              /* of ONCE, "qp<number of the first request with it>"; 0: none */
    bool blocks;
    uint64_t timeout_ms;
    struct sim_connection *connection;
    uint64_t asked_us;
    uint64_t committed_before, committed_after; /* when it was asked, and answered */
    uint64_t asleep_first, asleep_last; /* it slept after these entries, when all had been quiet; 0: no */
    uint32_t answers_before;            /* that of EXEC */
    char *told;                         /* as the model writes it; NULL: no outcome */
    uint64_t number;                    /* on its connection */
    bool is_refused, has_node_ended;
};

void sim_consumer_fail(const struct sim_consumer_request *request, const char *format, ...)
    __attribute__((noreturn, format(printf, 2, 3)));

/* For sim_replay. They fail the run if the log does not explain the requests, of which [0] is not used. */
struct sim_consumer_history *sim_consumer_history_begin(struct sim *sim, struct sim_waiters *waiters,
                                                        const struct sim_consumer_request *requests,
                                                        size_t count);
void sim_consumer_history_go_to(struct sim_consumer_history *replay, struct sim_place place);
void sim_consumer_history_follow(struct sim_consumer_history *replay, const struct sim_logged *logged);
/* When the waiters are served: which reads may have seen this? */
void sim_consumer_history_explain(struct sim_consumer_history *replay);
/* Frees it. */
void sim_consumer_history_end(struct sim_consumer_history *replay);

#endif
