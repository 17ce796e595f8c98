/* sim_queue_model.h: queues as Redis has them, and what their blocked clients take (sim_waiters.h). */
#ifndef SIM_QUEUE_MODEL_H
#define SIM_QUEUE_MODEL_H

#include "data_call.h"
#include "sim_queue_history.h"
#include "sim_waiters.h"

/* The owner sets `requests` to `waiters`. */
struct sim_queue_model {
    struct data_model data;
    const struct sim_queue_request *requests;
    void *owner;
    void (*on_taken)(void *owner, uint32_t request);
    /* The node of this request may send these items now; they are back in their queue. */
    void (*on_claimed)(void *owner, uint32_t request, const struct sim_queue_items *items, bool has_waited);
    void (*on_returned)(void *owner, uint32_t request, const struct sim_queue_items *items, bool is_back);
    struct sim_waiters *waiters;

    struct sim_queue_items *taken; /* by all pops so far */
    size_t taken_count, taken_capacity;
};

/* A write that is no blocking pop. */
struct answer sim_queue_model_write(struct sim_queue_model *model, const struct command_call *call);
void sim_queue_model_pop(struct sim_queue_model *model, uint32_t request, const struct pop_content *content,
                         const struct sim_logged *logged);
void sim_queue_model_deinit(struct sim_queue_model *model);

#endif
