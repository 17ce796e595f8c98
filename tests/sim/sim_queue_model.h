/* sim_queue_model.h: queues and blocked clients as Redis has them, by plain searches in one array.
 *
 * After each command, whoever has waited longest for a key that has items pops, before any other write.
 * Reports and verdicts in the log decide whether the items stay out (server/waiters/README.md).
 */
#ifndef SIM_QUEUE_MODEL_H
#define SIM_QUEUE_MODEL_H

#include "data_call.h"
#include "sim_queue_history.h"

#include "pop_ticket.h"

struct sim_queue_model {
    struct data_model data;
    const struct sim_queue_request *requests;
    void *owner;
    /* The node of this request may send these items now; they are back in their queue. */
    void (*on_claimed)(void *owner, uint32_t request, const struct sim_queue_items *items);
    void (*on_returned)(void *owner, uint32_t request, const struct sim_queue_items *items);

    struct model_waiter *waiters; /* the oldest first */
    size_t count, capacity;
    char (*ready)[SIM_QUEUE_KEY_BYTES];
    size_t ready_count, ready_capacity;
    bool are_all_ready;
    uint64_t sequence;
};

/* A write that is no blocking pop. */
struct answer sim_queue_model_write(struct sim_queue_model *model, const struct command_call *call);
void sim_queue_model_pop(struct sim_queue_model *model, uint32_t request, const struct pop_content *content);
void sim_queue_model_settle(struct sim_queue_model *model, const struct argument *settlement, uint64_t term);
/* After each command of an entry of this term. */
void sim_queue_model_serve(struct sim_queue_model *model, uint64_t term);
/* A request for which items are held that its node has not claimed; 0: none. */
uint32_t sim_queue_model_find_offer(const struct sim_queue_model *model);
void sim_queue_model_deinit(struct sim_queue_model *model);

#endif
