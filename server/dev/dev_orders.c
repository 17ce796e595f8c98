/* dev_orders.c: see dev_orders.h. */
#include "dev_orders.h"

#include <string.h>
#include <strings.h>

enum verb { KILL, FREEZE, WAKE, RESTART, WAIT, STATUS, HELP, QUIT, VERBS_COUNT };
enum { NOBODY = -1, LEADER = -2 };

static const struct {
    const char *name, *target, *help;
} VERBS[VERBS_COUNT] = {
    [KILL] = {"kill", "WHO", "ends it at once, as a crash does"},
    [FREEZE] = {"freeze", "WHO", "lets it stand still, as a machine that hangs does"},
    [WAKE] = {"wake", "[WHO]", "lets it go on. Alone: all that are frozen"},
    [RESTART] = {"restart", "[WHO]", "starts it, after a clean stop if it runs. Alone: all that are down"},
    [WAIT] = {"wait", "", "returns when a node leads, and all that run have caught up"},
    [STATUS] = {"status", "", "lists the processes, and fails if nothing can be written"},
    [HELP] = {"help", "", "shows this list"},
    [QUIT] = {"quit", "", "stops the cluster, as Ctrl-C does"},
};

struct order {
    enum verb verb;
    int target; /* the number of a process, NOBODY or LEADER */
};

void dev_orders_print_help(FILE *to)
{
    for (size_t i = 0; i < VERBS_COUNT; i++) {
        (void)fprintf(to, "  %s %-*s %s\n", VERBS[i].name, 15 - (int)strlen(VERBS[i].name), VERBS[i].target,
                      VERBS[i].help);
    }
    (void)fputs("WHO is the number of a node, \"leader\" or \"gateway\".\n", to);
}

/* "2", "node2" and "node 2" are the same. */
static bool parse_target(const char *text, int *target)
{
    const char *number = strncasecmp(text, "node", 4) == 0 ? text + 4 + strspn(text + 4, " \t") : text;
    const bool is_number = number[0] >= '1' && number[0] <= '9' && number[1] == '\0';
    *target = is_number                          ? number[0] - '0'
              : strcasecmp(text, "leader") == 0  ? LEADER
              : strcasecmp(text, "gateway") == 0 ? DEV_GATEWAY
                                                 : NOBODY;
    return *target != NOBODY || text[0] == '\0';
}

static bool parse(const char *line, struct order *order, FILE *reply)
{
    char text[DEV_ORDER_BYTES_MAX];
    (void)snprintf(text, sizeof text, "%s", line + strspn(line, " \t"));
    for (size_t size = strlen(text); size > 0 && strchr(" \t\r", text[size - 1]) != NULL; size--) {
        text[size - 1] = '\0';
    }
    const size_t size = strcspn(text, " \t");
    const char *rest = text + size + strspn(text + size, " \t");
    size_t i = 0;
    while (i < VERBS_COUNT &&
           (strlen(VERBS[i].name) != size || strncasecmp(VERBS[i].name, text, size) != 0)) {
        i++;
    }
    order->verb = (enum verb)i;
    if (i == VERBS_COUNT) {
        (void)fputs("kvd dev knows these commands. Those of Redis go to one of its ports.\n", reply);
        dev_orders_print_help(reply);
    } else if (VERBS[i].target[0] == '\0' && rest[0] != '\0') {
        (void)fprintf(reply, "Nothing may follow \"%s\".\n", VERBS[i].name);
    } else if (!parse_target(rest, &order->target) || (order->target == NOBODY && i <= FREEZE)) {
        (void)fprintf(reply, "Say whom: \"%s 2\", \"%s leader\" or \"%s gateway\".\n", VERBS[i].name,
                      VERBS[i].name, VERBS[i].name);
    } else {
        return true;
    }
    return false;
}

bool dev_orders_check(const char *line, FILE *reply)
{
    return parse(line, &(struct order){0}, reply);
}

static const char *state_name(const struct dev_process *process)
{
    return process->state == DEV_DOWN ? "is down" : process->state == DEV_FROZEN ? "is frozen" : "runs";
}

static enum dev_outcome act_on(struct dev_process *process, enum verb verb, FILE *reply)
{
    if (verb == RESTART) {
        dev_cluster_restart(process);
    } else if (verb == KILL && process->state != DEV_DOWN) {
        dev_cluster_kill(process);
    } else if (verb == FREEZE && process->state == DEV_RUNNING) {
        dev_cluster_freeze(process);
    } else if (verb == WAKE && process->state == DEV_FROZEN) {
        dev_cluster_wake(process);
    } else {
        (void)fprintf(reply, "%s %s%s.\n", process->name, state_name(process),
                      verb == WAKE && process->state == DEV_DOWN ? ": restart it" : " already");
        return DEV_REFUSED;
    }
    return DEV_DONE;
}

static enum dev_outcome act(struct dev_story *story, struct order order, FILE *reply)
{
    struct dev_cluster *cluster = story->cluster;
    if (order.target == NOBODY) {
        for (struct dev_process *one = cluster->processes; one <= cluster->processes + cluster->nodes_count;
             one++) {
            if (one->was_started && one->state == (order.verb == WAKE ? DEV_FROZEN : DEV_DOWN)) {
                (void)act_on(one, order.verb, reply);
            }
        }
        return DEV_DONE;
    }
    if (order.target == LEADER && (story->leader == 0 || cluster->processes[story->leader].is_ending)) {
        if (dev_story_expects_leader(story)) {
            return DEV_NOT_YET;
        }
        (void)fputs("No node leads.\n", reply);
        return DEV_REFUSED;
    }
    if (order.target > (int)cluster->nodes_count) {
        (void)fprintf(reply, "There is no node %d.\n", order.target);
        return DEV_REFUSED;
    }
    return act_on(&cluster->processes[order.target == LEADER ? story->leader : (unsigned)order.target],
                  order.verb, reply);
}

static enum dev_outcome tell_status(const struct dev_story *story, FILE *reply)
{
    const struct dev_cluster *cluster = story->cluster;
    const struct dev_ports *ports = cluster->launch->ports;
    for (unsigned i = 1; i <= cluster->nodes_count + 1; i++) {
        const struct dev_process *process = &cluster->processes[i % (cluster->nodes_count + 1)];
        const unsigned port = process->number == DEV_GATEWAY ? dev_ports_of(ports, DEV_PORT_GATEWAY, 1)
                                                             : dev_ports_of(ports, DEV_PORT_CLUSTER, i);
        (void)fprintf(reply, "%s %s: %s:%u", process->name,
                      i == story->leader ? "leads" : state_name(process), ports->hosts.reached, port);
        if (process->pid != 0) {
            (void)fprintf(reply, ", process %d", (int)process->pid);
        }
        (void)fputs(".\n", reply);
    }
    (void)fputs(dev_story_takes_writes(story) ? "The gateway takes writes.\n"
                                              : "The gateway takes no writes.\n",
                reply);
    return dev_story_takes_writes(story) ? DEV_DONE : DEV_REFUSED;
}

enum dev_outcome dev_orders_run(struct dev_story *story, const char *line, FILE *reply)
{
    struct order order;
    if (!parse(line, &order, reply)) {
        return DEV_MISSPELLED;
    }
    if (story->cluster->is_stopping) {
        (void)fputs("The cluster is stopping.\n", reply);
        return DEV_REFUSED;
    }
    if (order.verb == WAIT && !dev_story_expects_leader(story)) {
        (void)fputs("No node can lead: too few of them run.\n", reply);
        return DEV_REFUSED;
    }
    if (order.verb == QUIT && story->cluster->launch->options->command != NULL) {
        (void)fputs("This cluster ends with its command.\n", reply);
        return DEV_REFUSED;
    }
    if (order.verb == HELP) {
        dev_orders_print_help(reply);
        return DEV_DONE;
    }
    return order.verb == WAIT     ? (dev_story_has_settled(story) ? DEV_DONE : DEV_NOT_YET)
           : order.verb == STATUS ? tell_status(story, reply)
           : order.verb == QUIT   ? DEV_WANTS_STOP
                                  : act(story, order, reply);
}
