/* gateway_names.c: see gateway_names.h. */
#include "gateway_names.h"

#include "allocate.h"

#include <stdlib.h>
#include <string.h>

enum {
    TICK_MS = 100,
    REFRESH_MS = 10 * 1000,
    UNUSED_MS_MAX = 60 * 1000,
    KEPT_MS_MAX = 60 * 60 * 1000, /* after that, the address may be somebody else's */
};

static void on_resolved(void *context, const struct resolved *resolved)
{
    struct gateway_name *name = context;
    struct gateway_names *names = name->owner;
    const bool is_new_problem = resolved->problem != 0 && name->known.problem == 0;
    name->lookup = NULL;
    name->known.problem = resolved->problem;
    if (resolved->problem == 0) {
        name->known = *resolved;
        name->found_ms = names->loop->now_ms;
    } else if (names->loop->now_ms - name->found_ms > KEPT_MS_MAX) {
        name->known.count = 0;
    }
    names->on_lookup(names->context, name, is_new_problem);
}

static void look_up(struct gateway_name *name)
{
    if (name->lookup == NULL) {
        name->asked_ms = name->owner->loop->now_ms;
        name->lookup =
            resolver_start(name->owner->resolver, name->address.host, name->address.port, on_resolved, name);
    }
}

static struct gateway_name *find_or_add(struct gateway_names *names, const struct gateway_address *address)
{
    struct gateway_name *name = LIST_FIRST(&names->all);
    while (name != NULL && !gateway_address_is(&name->address, address)) {
        name = LIST_NEXT(name, of_all);
    }
    if (name == NULL) {
        name = allocate(sizeof *name);
        *name = (struct gateway_name){.owner = names, .address = *address};
        LIST_INSERT_HEAD(&names->all, name, of_all);
        look_up(name);
    }
    name->wanted_ms = names->loop->now_ms;
    return name;
}

const struct gateway_name *gateway_names_ask(struct gateway_names *names,
                                             const struct gateway_address *address)
{
    struct gateway_name *name = find_or_add(names, address);
    look_up(name);
    return name;
}

static void forget_unused(struct gateway_names *names, uint64_t unused_ms)
{
    for (struct gateway_name *name = LIST_FIRST(&names->all), *next; name != NULL; name = next) {
        next = LIST_NEXT(name, of_all);
        if (names->loop->now_ms - name->wanted_ms >= unused_ms) {
            LIST_REMOVE(name, of_all);
            resolver_cancel(name->lookup);
            free(name);
        }
    }
}

void gateway_names_tick(struct gateway_names *names, const struct gateway *gateway)
{
    const uint64_t now_ms = names->loop->now_ms;
    if (now_ms < names->due_ms) {
        return;
    }
    names->due_ms = now_ms + TICK_MS;
    for (uint32_t i = 0; gateway_known_address(gateway, i) != NULL; i++) {
        struct gateway_name *name = find_or_add(names, gateway_known_address(gateway, i));
        if (now_ms - name->asked_ms >= REFRESH_MS) {
            look_up(name);
        }
    }
    forget_unused(names, UNUSED_MS_MAX);
}

void gateway_names_deinit(struct gateway_names *names)
{
    forget_unused(names, 0);
}
