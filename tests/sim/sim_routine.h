/* sim_routine.h: a plain client that sends something, waits for the answers, pauses, and goes on. It connects
 * again when its connection ends, or when it has waited for too long.
 */
#ifndef SIM_ROUTINE_H
#define SIM_ROUTINE_H

#include "sim_caller.h"

struct sim_routine_functions {
    /* It has a connection, and nothing is unanswered. If this sends nothing, it is called again soon. */
    void (*step)(void *owner);
    /* Only what it hears. When the last request is answered, the next step follows after a pause. */
    void (*on_answer)(void *owner, uint32_t request, const struct answer *answer);
    void (*on_leave)(void *owner); /* NULL: of no interest */
};

/* The owner sets the first five, and `sim`, `random` and `wishes` of the caller. */
struct sim_routine {
    const struct sim_routine_functions *functions;
    void *owner;
    uint64_t pause_us;                          /* mean */
    bool (*has_to_wait)(const struct sim *sim); /* NULL: it never has */
    bool stays; /* else it closes its connection and ends when clients may not begin any more */
    struct sim_caller caller;
    bool is_new;  /* no step has sent anything on this connection */
    bool is_over; /* set by the owner: no step follows */
    uint64_t timer;
};

/* It stays until the end of the run. */
void sim_routine_start(struct sim_routine *routine);
/* It closes its connection, and goes on with another one. */
void sim_routine_leave(struct sim_routine *routine);
/* From 0 to below the limit, by the caller's numbers. */
uint64_t sim_routine_draw(const struct sim_routine *routine, uint64_t limit);
void sim_routine_fail(const struct sim_routine *routine, const char *format, ...)
    __attribute__((format(printf, 2, 3), noreturn));

#endif
