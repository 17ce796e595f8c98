/* dev_control.c: see dev_control.h. */
#include "dev_control.h"

#include "allocate.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum { START_WAIT_MS = 5000, START_LOOK_MS = 10, LISTED_PORTS_MAX = 2 };

struct dev_caller {
    LIST_ENTRY(dev_caller) link;
    struct event *event;
    char order[DEV_ORDER_BYTES_MAX];
    size_t size;
    bool is_trusted, is_gone;
};

static enum dev_outcome run(struct dev_control *control, const char *order, FILE *reply)
{
    const enum dev_outcome outcome = dev_orders_run(control->story, order, reply);
    control->wants_stop |= outcome == DEV_WANTS_STOP;
    return outcome == DEV_WANTS_STOP ? DEV_DONE : outcome;
}

/* ---- the socket ---- */

static void on_order(evutil_socket_t file, short what, void *context)
{
    (void)what;
    struct dev_caller *caller = context;
    const ssize_t size = read(file, caller->order + caller->size, sizeof caller->order - 1 - caller->size);
    caller->size += size > 0 ? (size_t)size : 0;
    caller->is_gone = size == 0 || (size < 0 && errno != EAGAIN);
}

static void on_caller(evutil_socket_t listener, short what, void *context)
{
    (void)what;
    struct dev_control *control = context;
    const int file = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (file < 0) {
        return;
    }
    struct dev_caller *caller = allocate_zeroed(1, sizeof *caller);
    struct ucred peer;
    caller->is_trusted = getsockopt(file, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer}) == 0 &&
                         (peer.uid == geteuid() || peer.uid == 0);
    caller->event = event_new(control->story->cluster->base, file, EV_READ | EV_PERSIST, on_order, caller);
    if (caller->event == NULL || event_add(caller->event, NULL) != 0) {
        abort();
    }
    LIST_INSERT_HEAD(&control->callers, caller, link);
}

static void drop(struct dev_caller *caller)
{
    const int file = event_get_fd(caller->event);
    event_free(caller->event);
    (void)close(file);
    free(caller);
}

/* False: its order has to wait. */
static bool try_answer(struct dev_control *control, const struct dev_caller *caller)
{
    char order[DEV_ORDER_BYTES_MAX], text[4096] = "?";
    FILE *reply = fmemopen(text + 1, sizeof text - 1, "w");
    if (reply == NULL) {
        abort();
    }
    enum dev_outcome outcome = DEV_REFUSED;
    (void)snprintf(order, sizeof order, "%.*s", (int)strcspn(caller->order, "\n"), caller->order);
    if (caller->is_trusted) {
        outcome = run(control, order, reply);
    } else {
        (void)fputs("Another user runs this cluster.\n", reply);
    }
    (void)fclose(reply);
    if (control->wants_stop && outcome == DEV_DONE) {
        /* The caller reads up to the end of the connection. That now comes with the end of this process. */
        (void)fcntl(event_get_fd(caller->event), F_DUPFD_CLOEXEC, 0);
    }
    text[0] = (char)('0' + outcome);
    if (outcome != DEV_NOT_YET) {
        (void)send(event_get_fd(caller->event), text, strlen(text), MSG_NOSIGNAL);
    }
    return outcome != DEV_NOT_YET;
}

/* ---- the terminal ---- */

/* A job in the background must not read: the terminal would stop it. */
static bool may_read_terminal(void)
{
    const pid_t foreground = tcgetpgrp(STDIN_FILENO);
    return foreground < 0 || foreground == getpgrp();
}

static void on_terminal(evutil_socket_t file, short what, void *context)
{
    struct dev_control *control = context;
    char line[4096]; /* no line of a terminal is longer */
    if ((what & EV_READ) == 0 || !may_read_terminal()) {
        return;
    }
    const ssize_t size = read(file, line, sizeof line - 1);
    control->wants_stop |= size == 0; /* Ctrl-D */
    control->reads_terminal = size > 0 || (size < 0 && (errno == EAGAIN || errno == EINTR));
    line[size > 0 ? size : 0] = '\0';
    const char *order = line + strspn(line, " \t\r");
    (void)snprintf(control->typed, sizeof control->typed, "%.*s", (int)strcspn(order, "\n"), order);
}

/* The next line stays unread while an order waits. In the background, it looks again after a while. */
static void follow_terminal(struct dev_control *control)
{
    FILE *reply = control->story->cluster->output->file;
    if (control->typed[0] != '\0' && run(control, control->typed, reply) != DEV_NOT_YET) {
        control->typed[0] = '\0';
        (void)fflush(reply);
    }
    if (control->reads_terminal && control->typed[0] == '\0' &&
        !event_pending(control->terminal, EV_READ | EV_TIMEOUT, NULL)) {
        const bool may_read = may_read_terminal();
        (void)event_assign(control->terminal, control->story->cluster->base, may_read ? STDIN_FILENO : -1,
                           may_read ? EV_READ : 0, on_terminal, control);
        (void)event_add(control->terminal, may_read ? NULL : &(struct timeval){.tv_usec = 250000});
    }
}

/* ---- both ---- */

void dev_control_init(struct dev_control *control, struct dev_story *story, bool reads_terminal)
{
    const struct dev_cluster *cluster = story->cluster;
    *control = (struct dev_control){.story = story,
                                    .listener = event_new(cluster->base, cluster->launch->ports->control,
                                                          EV_READ | EV_PERSIST, on_caller, control),
                                    .terminal = event_new(cluster->base, -1, 0, on_terminal, control),
                                    .reads_terminal = reads_terminal};
    if (control->listener == NULL || control->terminal == NULL || event_add(control->listener, NULL) != 0) {
        abort();
    }
}

void dev_control_follow(struct dev_control *control)
{
    follow_terminal(control);
    for (struct dev_caller *caller = LIST_FIRST(&control->callers), *next; caller != NULL; caller = next) {
        next = LIST_NEXT(caller, link);
        if (caller->is_gone || (strchr(caller->order, '\n') != NULL && try_answer(control, caller))) {
            LIST_REMOVE(caller, link);
            drop(caller);
        }
    }
}

void dev_control_deinit(struct dev_control *control)
{
    for (struct dev_caller *caller = LIST_FIRST(&control->callers), *next; caller != NULL; caller = next) {
        next = LIST_NEXT(caller, link);
        drop(caller);
    }
    event_free(control->terminal);
    event_free(control->listener);
}

/* ---- the other side ---- */

/* A script may have started the cluster only a moment ago, so `waits` gives it time. -1: it has said why. */
static int connect_to_cluster(unsigned first_port, bool waits)
{
    for (int waited_ms = 0;; waited_ms += START_LOOK_MS) {
        unsigned ports[LISTED_PORTS_MAX] = {first_port};
        const unsigned count = first_port != 0 ? 1 : dev_ports_find_running(ports, LISTED_PORTS_MAX);
        const int file = count == 1 ? dev_ports_connect_control(ports[0]) : -1;
        if (file >= 0) {
            return file;
        }
        if (count > 1) {
            (void)dev_output_fail("%u clusters run. Name one, as with --port %u or --port %u", count,
                                  ports[0], ports[1]);
            return -1;
        }
        if (!waits || waited_ms >= START_WAIT_MS) {
            (void)dev_output_fail("no cluster of kvd dev runs%s", first_port != 0 ? " with that port" : "");
            return -1;
        }
        (void)nanosleep(&(struct timespec){.tv_nsec = START_LOOK_MS * 1000000L}, NULL);
    }
}

int dev_control_send(const struct dev_options *options)
{
    char order[DEV_ORDER_BYTES_MAX] = "", reply[4096];
    for (uint32_t i = 0; i < options->order.count; i++) {
        (void)snprintf(strchr(order, '\0'), sizeof order - 1 - strlen(order), "%s ", options->order.items[i]);
    }
    if (!dev_orders_check(order, stderr)) {
        (void)fputs("To run a program against a new cluster: kvd dev -- PROGRAM\n", stderr);
        return DEV_MISSPELLED;
    }
    const int file = connect_to_cluster(options->first_port, strcasecmp(order, "wait ") == 0);
    if (file < 0) {
        return DEV_REFUSED;
    }
    *strchr(order, '\0') = '\n';
    const ssize_t size = send(file, order, strcspn(order, "\n") + 1, MSG_NOSIGNAL) > 0
                             ? recv(file, reply, sizeof reply - 1, MSG_WAITALL)
                             : 0;
    (void)close(file);
    if (size <= 0) {
        (void)dev_output_fail("the cluster has ended");
        return DEV_REFUSED;
    }
    reply[size] = '\0';
    (void)fputs(reply + 1,
                reply[0] == '0' || strcasecmp(options->order.items[0], "status") == 0 ? stdout : stderr);
    return reply[0] - '0';
}
