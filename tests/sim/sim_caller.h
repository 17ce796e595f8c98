/* sim_caller.h: a client for the parts that make up their own requests: workers, pushers, subscribers,
 * publishers.
 *
 * A caller has one connection at a time. Its owner gives each request a number, and gets the answer with that
 * number. It also gets what the node sent on a connection that the caller has closed: no client would hear
 * that, but it decides what the node may have lost.
 */
#ifndef SIM_CALLER_H
#define SIM_CALLER_H

#include "sim_dial.h"

/* In the place of a number: nobody has asked for it; or the answer is of no interest. */
enum { SIM_CALLER_UNASKED = 0, SIM_CALLER_IGNORED = INT32_MAX };

struct sim_caller_functions {
    void (*on_answer)(void *owner, uint32_t request, const struct answer *answer, bool is_heard);
    void (*on_end)(void *owner); /* the node has closed the connection; NULL: of no interest */
};

/* The owner sets the first five. */
struct sim_caller {
    struct sim *sim;
    struct sim_random *random;
    const struct sim_caller_functions *functions;
    struct sim_wishes wishes;
    void *owner;
    struct sim_connection *connection; /* NULL: none */
    uint64_t moved_us;                 /* since then it has waited for the next answer */
};

/* Unless it has a connection: a plain client to any node, another one mostly to the leader; or to a gateway
 * instead. False: that node is down, or may not know the caller's database yet. */
bool sim_caller_connect(struct sim_caller *caller, bool is_plain);
/* The same with a node that is not down. */
void sim_caller_connect_to(struct sim_caller *caller, struct sim_node *node, bool is_plain);
/* To the node or the gateway of this connection, which is open. */
void sim_caller_connect_beside(struct sim_caller *caller, const struct sim_connection *other);
/* If it has a connection. */
void sim_caller_hang_up(struct sim_caller *caller);
/* It has one, and forgets it. The node never learns of that, as when a machine is switched off. */
void sim_caller_vanish(struct sim_caller *caller);
/* One inline request, without the end of its line. */
void sim_caller_send(struct sim_caller *caller, uint32_t request, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* One request of any bytes. */
void sim_caller_send_words(struct sim_caller *caller, uint32_t request, const struct argument *words,
                           size_t count);
/* Requests on its connection that are not answered. */
size_t sim_caller_open_count(const struct sim_caller *caller);
/* It has a connection, and the node or gateway has read all that was sent on it. */
bool sim_caller_was_read(const struct sim_caller *caller);

#endif
