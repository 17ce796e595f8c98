/* hand_over.h: a blocking pop takes its items or joins the waiters, and a write serves those who wait.
 *
 * Every node does the same while it applies an entry. `context` is that of the entry's command.
 */
#ifndef HAND_OVER_H
#define HAND_OVER_H

#include "waiters.h"

enum pop_admission {
    POP_RUNS,
    POP_IS_REFUSED,  /* context->reply has the error */
    POP_COMES_AGAIN, /* its process has no room for a reply, and will send it again */
};

/* Before a pop runs. */
enum pop_admission hand_over_admit(struct waiters *waiters, struct command_context *context,
                                   struct pop_content *content);
/* After it has run. Returns its reply, which the table may have taken from the context. NULL: it waits. */
const struct byte_buffer *hand_over_keep(struct waiters *waiters, const struct command_context *context,
                                         const struct pop_content *content);
/* After any command: runs the pops of those who wait for the ready keys. `term` is that of the entry. */
void hand_over_serve(struct waiters *waiters, const struct command_context *context, uint64_t term);

/* Scripts run before the log, on a draft of the map. Each must see the pops that the earlier ones will
 * cause. */
struct hand_over_draft {
    uint64_t number; /* not 0, and new for each draft */
    uint64_t bytes;  /* of the replies so far */
    struct ready_keys ready;
};
/* Runs these pops on the draft, without a pause. The replicated state stays as it is. False: that takes too
 * long or is not possible, so nobody else may see the draft. */
bool hand_over_on_draft(struct waiters *waiters, const struct command_context *context,
                        struct hand_over_draft *draft);

/* True: a waiter of a process that is not late waits for the items of this offer. */
bool hand_over_is_wanted(const struct waiters *waiters, const struct pop_waiter *offered);

#endif
