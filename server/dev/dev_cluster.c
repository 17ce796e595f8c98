/* dev_cluster.c: see dev_cluster.h. */
#include "dev_cluster.h"

#include "dev_child.h"

#include <event2/buffer.h>

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { GATEWAY_STOP_S = 1 }; /* without a leader, it would wait much longer */

void dev_cluster_init(struct dev_cluster *cluster, struct event_base *base, const struct dev_launch *launch,
                      const struct dev_output *output)
{
    *cluster = (struct dev_cluster){
        .base = base, .launch = launch, .output = output, .nodes_count = launch->ports->nodes_count};
    for (unsigned number = 0; number <= cluster->nodes_count; number++) {
        struct dev_process *process = &cluster->processes[number];
        *process = (struct dev_process){.cluster = cluster, .number = number, .name = "The gateway"};
        if (number != DEV_GATEWAY) {
            (void)snprintf(process->name, sizeof process->name, "Node %u", number);
        }
    }
}

static void set_state(struct dev_process *process, enum dev_state state, uint64_t since_ms)
{
    process->state = state;
    process->changed_ms = since_ms;
    process->cluster->on_change(process->cluster->context, process);
}

static void set_pid(struct dev_process *process, pid_t pid)
{
    process->pid = pid;
    if (process->number != DEV_GATEWAY) {
        dev_folder_note_pid(process->cluster->launch->folder, process->number, pid);
    }
}

/* ---- logs ---- */

/* False: there was nothing to read. */
static bool read_log(struct dev_process *process)
{
    const int size = evbuffer_read(process->log, event_get_fd(process->log_event), -1);
    if (size == 0) {
        (void)event_del(process->log_event);
    }
    for (char *line; (line = evbuffer_readln(process->log, NULL, EVBUFFER_EOL_LF)) != NULL; free(line)) {
        process->cluster->on_line(process->cluster->context, process, line);
    }
    return size > 0;
}

static void on_log(evutil_socket_t file, short what, void *context)
{
    (void)file, (void)what;
    (void)read_log(context);
}

static void open_log(struct dev_process *process, int file)
{
    process->log = evbuffer_new();
    process->log_event = event_new(process->cluster->base, file, EV_READ | EV_PERSIST, on_log, process);
    if (process->log == NULL || process->log_event == NULL || fcntl(file, F_SETFL, O_NONBLOCK) != 0 ||
        event_add(process->log_event, NULL) != 0) {
        abort();
    }
}

/* Its last lines say why it has ended. */
static void close_log(struct dev_process *process)
{
    const int file = event_get_fd(process->log_event);
    while (read_log(process)) {
    }
    event_free(process->log_event);
    evbuffer_free(process->log);
    (void)close(file);
}

/* ---- starts and ends ---- */

void dev_cluster_start(struct dev_process *process)
{
    const struct dev_cluster *cluster = process->cluster;
    struct dev_words arguments = {0}, environment = {0};
    int log[2] = {-1, -1};
    assert(process->state == DEV_DOWN);
    if (process->number == DEV_GATEWAY) {
        dev_launch_gateway(cluster->launch, &arguments, &environment);
    } else {
        dev_launch_node(cluster->launch, process->number, &arguments, &environment);
    }
    const pid_t pid =
        pipe2(log, O_CLOEXEC) == 0 ? dev_child_start(arguments.items, environment.items, log[1]) : -1;
    process->has_failed = pid < 0;
    if (pid < 0) {
        dev_output_say(cluster->output, "%s cannot be started: %s.", process->name, strerror(errno));
        (void)close(log[0]);
    } else {
        if (process->was_started) {
            dev_output_say(cluster->output, "%s starts again.", process->name);
        }
        set_pid(process, pid);
        open_log(process, log[0]);
        set_state(process, DEV_RUNNING, dev_output_now_ms());
    }
    process->was_started = true;
    (void)close(log[1]);
    dev_words_deinit(&arguments);
    dev_words_deinit(&environment);
}

static void ask_to_end(struct dev_process *process)
{
    if (process->state != DEV_DOWN && !process->is_ending) {
        process->is_ending = true;
        (void)kill(process->pid, SIGTERM);
    }
}

static void stop_nodes(struct dev_cluster *cluster)
{
    for (unsigned node = 1; node <= cluster->nodes_count; node++) {
        ask_to_end(&cluster->processes[node]);
    }
}

static void tell_of_end(const struct dev_process *process, int status)
{
    const struct dev_output *output = process->cluster->output;
    if (WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL) {
        dev_output_say(output, "%s was killed.", process->name);
    } else if (WIFSIGNALED(status)) {
        dev_output_say(output, "%s has died of signal %d (%s).", process->name, WTERMSIG(status),
                       strsignal(WTERMSIG(status)));
    } else if (WEXITSTATUS(status) != 0) {
        dev_output_say(output, "%s has ended with exit code %d.", process->name, WEXITSTATUS(status));
    } else {
        dev_output_say(output, "%s has stopped.", process->name);
    }
}

static void on_end(struct dev_process *process, int status, uint64_t since_ms)
{
    const bool is_stopping = process->cluster->is_stopping;
    /* A process that has only just been started does not handle SIGTERM yet. */
    const bool is_clean = status == 0 || (WIFSIGNALED(status) && WTERMSIG(status) == SIGTERM) ||
                          (is_stopping && process->number == DEV_GATEWAY && status == SIGKILL);
    const bool starts_again = process->starts_again && !is_stopping;
    close_log(process);
    if (!is_stopping || !is_clean) {
        tell_of_end(process, is_clean ? 0 : status);
    }
    process->has_failed = is_stopping ? !is_clean : !process->is_ending;
    process->was_terminated = is_clean;
    process->is_ending = process->starts_again = false;
    set_pid(process, 0);
    set_state(process, DEV_DOWN, since_ms);
    if (starts_again) {
        dev_cluster_start(process);
    } else if (is_stopping && process->number == DEV_GATEWAY) {
        stop_nodes(process->cluster);
    }
}

static void on_status(struct dev_process *process, int status, uint64_t since_ms)
{
    if (WIFEXITED(status) || WIFSIGNALED(status)) {
        on_end(process, status, since_ms);
    } else if (WIFSTOPPED(status) && !process->cluster->is_stopping) {
        dev_output_say(process->cluster->output, "%s is frozen.", process->name);
        set_state(process, DEV_FROZEN, since_ms);
    } else if (process->state == DEV_FROZEN && !process->cluster->is_stopping) {
        dev_output_say(process->cluster->output, "%s is awake again.", process->name);
        set_state(process, DEV_RUNNING, since_ms);
    }
}

void dev_cluster_on_status(struct dev_cluster *cluster, pid_t pid, int status)
{
    for (unsigned number = 0; number <= cluster->nodes_count; number++) {
        if (cluster->processes[number].pid == pid) {
            on_status(&cluster->processes[number], status, dev_output_now_ms());
        }
    }
}

/* ---- signals ---- */

static void signal_and_wait(struct dev_process *process, int signal, int what)
{
    const uint64_t since_ms = dev_output_now_ms();
    int status;
    assert(process->pid > 0);
    if (kill(process->pid, signal) == 0 && waitpid(process->pid, &status, what) == process->pid) {
        on_status(process, status, since_ms);
    }
}

void dev_cluster_kill(struct dev_process *process)
{
    process->is_ending = true;
    process->starts_again = false;
    signal_and_wait(process, SIGKILL, 0);
}

void dev_cluster_freeze(struct dev_process *process)
{
    signal_and_wait(process, SIGSTOP, WUNTRACED);
}

void dev_cluster_wake(struct dev_process *process)
{
    signal_and_wait(process, SIGCONT, WCONTINUED);
}

void dev_cluster_restart(struct dev_process *process)
{
    if (process->state == DEV_FROZEN) {
        dev_cluster_wake(process);
    }
    if (process->state == DEV_DOWN) {
        dev_cluster_start(process);
    } else if (!process->is_ending) {
        dev_output_say(process->cluster->output, "%s is asked to stop.", process->name);
        process->starts_again = true;
        ask_to_end(process);
    }
}

static void on_gateway_late(evutil_socket_t file, short what, void *context)
{
    (void)file, (void)what;
    struct dev_process *gateway = context;
    if (gateway->state != DEV_DOWN) {
        dev_cluster_kill(gateway);
    }
}

void dev_cluster_stop(struct dev_cluster *cluster)
{
    struct dev_process *gateway = &cluster->processes[DEV_GATEWAY];
    const bool was_stopping = cluster->is_stopping;
    cluster->is_stopping = true;
    for (unsigned number = 0; number <= cluster->nodes_count; number++) {
        if (cluster->processes[number].state != DEV_DOWN) {
            (void)kill(cluster->processes[number].pid, was_stopping ? SIGKILL : SIGCONT);
        }
    }
    if (gateway->state == DEV_DOWN) {
        stop_nodes(cluster);
    } else {
        ask_to_end(gateway);
        (void)event_base_once(cluster->base, -1, EV_TIMEOUT, on_gateway_late, gateway,
                              &(struct timeval){.tv_sec = GATEWAY_STOP_S});
    }
}

/* ---- questions ---- */

unsigned dev_cluster_count(const struct dev_cluster *cluster, enum dev_state state)
{
    unsigned count = 0;
    for (unsigned node = 1; node <= cluster->nodes_count; node++) {
        count += cluster->processes[node].state == state;
    }
    return count;
}

bool dev_cluster_has_majority(const struct dev_cluster *cluster)
{
    return dev_cluster_count(cluster, DEV_RUNNING) > cluster->nodes_count / 2;
}

bool dev_cluster_is_down(const struct dev_cluster *cluster)
{
    return dev_cluster_count(cluster, DEV_DOWN) == cluster->nodes_count &&
           cluster->processes[DEV_GATEWAY].state == DEV_DOWN;
}

bool dev_cluster_has_failure(const struct dev_cluster *cluster)
{
    bool has_failure = false;
    for (unsigned number = 0; number <= cluster->nodes_count; number++) {
        has_failure |= cluster->processes[number].has_failed;
    }
    return has_failure;
}
