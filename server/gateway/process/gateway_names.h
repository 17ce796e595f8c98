/* gateway_names.h: the addresses of the nodes' names.
 *
 * A name server may die together with the leader. So names are looked up in advance, and a failover uses the
 * last addresses without waiting.
 */
#ifndef GATEWAY_NAMES_H
#define GATEWAY_NAMES_H

#include "gateway.h"
#include "loop.h"
#include "resolver.h"

#include <sys/queue.h>

struct gateway_name {
    struct gateway_names *owner;
    struct gateway_address address;
    struct resolved known; /* the last addresses that it had; `problem` is of the last lookup */
    struct resolver_lookup *lookup;
    uint64_t wanted_ms, asked_ms, found_ms;
    LIST_ENTRY(gateway_name) of_all;
};

struct gateway_names {
    struct loop *loop;
    struct resolver *resolver;
    /* A lookup has ended. `is_new_problem`: it has failed, and the one before had not. */
    void (*on_lookup)(void *context, const struct gateway_name *name, bool is_new_problem);
    void *context;
    LIST_HEAD(, gateway_name) all;
    uint64_t due_ms;
};

/* What is known now, valid until the next tick. It also begins a new lookup. */
const struct gateway_name *gateway_names_ask(struct gateway_names *names,
                                             const struct gateway_address *address);
/* Each turn. Keeps the names of all nodes that the gateway knows up to date, and forgets the others. */
void gateway_names_tick(struct gateway_names *names, const struct gateway *gateway);
void gateway_names_deinit(struct gateway_names *names);

#endif
