/* dev_probe.h: asks a node for RAFT STATUS at its Unix socket, without waiting for the answer. */
#ifndef DEV_PROBE_H
#define DEV_PROBE_H

#include <event2/event.h>

#include <stdbool.h>
#include <stdint.h>

struct dev_status {
    bool can_commit; /* it leads, and has committed an entry of its term */
    uint64_t leader, term, commit_index, applied_index;
    unsigned up_count; /* members that run, by the cluster's own verdict */
};

struct dev_probe {
    unsigned node;
    void *context;
    void (*on_status)(void *context, unsigned node, const struct dev_status *status);
    struct bufferevent *connection; /* NULL: no question is open */
};

/* It does nothing while a question is open. A node that does not answer causes no call. */
void dev_probe_ask(struct dev_probe *probe, struct event_base *base, const char *folder);
void dev_probe_cancel(struct dev_probe *probe);

#endif
