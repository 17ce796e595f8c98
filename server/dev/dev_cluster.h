/* dev_cluster.h: the processes of the nodes and of the gateway. It starts them, signals them, reads their
 * logs, and knows their states.
 *
 * Each state comes from waitpid(). So `kill -STOP` from a shell counts like `freeze`.
 */
#ifndef DEV_CLUSTER_H
#define DEV_CLUSTER_H

#include "dev_launch.h"
#include "dev_output.h"

#include <event2/event.h>

enum { DEV_GATEWAY = 0 }; /* its number. Those of the nodes begin with 1 */

enum dev_state { DEV_DOWN, DEV_RUNNING, DEV_FROZEN };

struct dev_process {
    struct dev_cluster *cluster;
    unsigned number;
    char name[24]; /* "Node 1", "The gateway" */
    enum dev_state state;
    pid_t pid;
    uint64_t changed_ms; /* since when it has that state */
    bool was_started;
    bool is_ending;      /* kvd dev has told it to */
    bool starts_again;   /* when it has ended */
    bool has_failed;     /* it is down, and nobody here wanted that */
    bool was_terminated; /* ... but somebody has stopped it cleanly */
    struct event *log_event;
    struct evbuffer *log;
};

struct dev_cluster {
    struct event_base *base;
    const struct dev_launch *launch;
    const struct dev_output *output;
    unsigned nodes_count;
    struct dev_process processes[DEV_NODES_MAX + 1];
    bool is_stopping;

    void *context;
    void (*on_change)(void *context, const struct dev_process *process);
    void (*on_line)(void *context, const struct dev_process *process, const char *line);
};

void dev_cluster_init(struct dev_cluster *cluster, struct event_base *base, const struct dev_launch *launch,
                      const struct dev_output *output);

/* It is down. */
void dev_cluster_start(struct dev_process *process);
/* It is not down. These return when its state has changed. */
void dev_cluster_kill(struct dev_process *process);
void dev_cluster_freeze(struct dev_process *process); /* it runs */
void dev_cluster_wake(struct dev_process *process);   /* it is frozen */
/* Stops it cleanly, as an upgrade does, unless it is down. It is started when it has ended. */
void dev_cluster_restart(struct dev_process *process);
/* First the gateway, which needs the nodes to end cleanly. A second call kills all that are left. */
void dev_cluster_stop(struct dev_cluster *cluster);

/* For what waitpid() has returned. A process that is none of these is ignored. */
void dev_cluster_on_status(struct dev_cluster *cluster, pid_t pid, int status);

/* Of the nodes. */
unsigned dev_cluster_count(const struct dev_cluster *cluster, enum dev_state state);
bool dev_cluster_has_majority(const struct dev_cluster *cluster);
/* The gateway counts too. */
bool dev_cluster_is_down(const struct dev_cluster *cluster);
bool dev_cluster_has_failure(const struct dev_cluster *cluster);

#endif
