/* dev_main.c: see dev_main.h. */
#include "dev_main.h"

#include "dev_banner.h"
#include "dev_child.h"
#include "dev_control.h"
#include "dev_faults.h"
#include "loop.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    EXIT_FAILED = 1,
    EXIT_USAGE = 2,
    EXIT_SIGNALLED = 128,
    PATIENCE_S = 5,
    GATEWAY_LOOKS_MAX = 3,
    DRAWN_SEEDS = 1000000
};

struct dev {
    const struct dev_options *options;
    struct dev_output output;
    struct dev_cluster cluster;
    struct dev_story story;
    struct dev_control control;
    struct dev_faults faults;
    bool has_terminal, is_ready, was_interrupted;
    unsigned gateway_looks; /* at which a node led, and the gateway had none */
    pid_t command;          /* 0: it does not run */
    uint64_t stopped_ms;    /* when the cluster was told to */
    int exit_code;          /* -1: it depends on how the nodes end */
};

static void stop(struct dev *dev, int exit_code)
{
    if (dev->cluster.is_stopping) {
        return;
    }
    dev->exit_code = exit_code;
    dev->stopped_ms = dev_output_now_ms();
    dev_cluster_stop(&dev->cluster);
}

/* ---- signals ---- */

static void reap(struct dev *dev)
{
    int status;
    for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG | WUNTRACED | WCONTINUED)) > 0;) {
        if (pid != dev->command) {
            dev_cluster_on_status(&dev->cluster, pid, status);
        } else if (WIFEXITED(status) || WIFSIGNALED(status)) {
            dev->command = 0;
            stop(dev, WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_SIGNALLED + WTERMSIG(status));
        }
    }
}

/* The command may need the cluster to clean up. So it gets the signal, and the cluster stops after it. */
static void on_signal(evutil_socket_t file, short what, void *context)
{
    (void)what;
    struct dev *dev = context;
    struct signalfd_siginfo signal;
    while (read(file, &signal, sizeof signal) == sizeof signal) {
        const int number = (int)signal.ssi_signo;
        const bool is_typed = (number == SIGINT || number == SIGQUIT) && signal.ssi_code == SI_KERNEL;
        dev->was_interrupted |= number == SIGINT;
        if (number == SIGCHLD) {
            reap(dev);
        } else if (dev->command != 0) {
            (void)kill(dev->command, is_typed ? 0 : number); /* the terminal tells the command itself */
        } else if (dev->cluster.is_stopping && is_typed) {
            dev_cluster_stop(&dev->cluster);
        } else {
            stop(dev, dev->options->command != NULL ? EXIT_SIGNALLED + number : -1);
        }
    }
}

/* A signal that was ignored at the start stays so, as under nohup. */
static int open_signals(void)
{
    static const int stopping[] = {SIGINT, SIGQUIT, SIGTERM, SIGHUP, SIGPIPE};
    sigset_t taken;
    (void)signal(SIGCHLD, SIG_DFL);
    (void)sigemptyset(&taken);
    (void)sigaddset(&taken, SIGCHLD);
    for (size_t i = 0; i < sizeof stopping / sizeof stopping[0]; i++) {
        struct sigaction action;
        if (sigaction(stopping[i], NULL, &action) == 0 && action.sa_handler != SIG_IGN) {
            (void)sigaddset(&taken, stopping[i]);
        }
    }
    (void)sigprocmask(SIG_BLOCK, &taken, NULL);
    return signalfd(-1, &taken, SFD_CLOEXEC | SFD_NONBLOCK);
}

static void close_signals(int file, int exit_code)
{
    sigset_t interrupt;
    (void)close(file);
    (void)sigemptyset(&interrupt);
    (void)sigaddset(&interrupt, SIGINT);
    if (exit_code == EXIT_SIGNALLED + SIGINT) {
        (void)sigprocmask(SIG_UNBLOCK, &interrupt, NULL);
    }
}

/* ---- the loop ---- */

static void start_command(struct dev *dev)
{
    struct dev_words environment = {0};
    dev_launch_command(dev->cluster.launch, &environment);
    const pid_t pid = dev_child_start(dev->options->command, environment.items, -1);
    if (pid < 0) {
        (void)dev_output_fail("cannot start the command: %s", strerror(errno));
        stop(dev, EXIT_FAILED);
    } else {
        dev->command = pid;
    }
    dev_words_deinit(&environment);
}

/* The gateway starts when there is a leader. Otherwise it would try in vain, and pause. */
static void follow_start(struct dev *dev)
{
    const struct dev_ports *ports = dev->cluster.launch->ports;
    struct dev_process *gateway = &dev->cluster.processes[DEV_GATEWAY];
    if (dev->story.leader != 0 && !gateway->was_started) {
        dev_cluster_start(gateway);
    }
    /* It takes all nodes to form a cluster, but only most of them to go on with one. */
    if (dev_cluster_has_failure(&dev->cluster) &&
        (!dev->cluster.launch->folder->has_data || !dev->story.has_majority || gateway->has_failed)) {
        (void)dev_output_fail("the cluster could not start");
        stop(dev, EXIT_FAILED);
    } else if (dev_story_has_settled(&dev->story) && dev_story_takes_writes(&dev->story)) {
        dev->is_ready = true;
        dev_output_say(&dev->output, "The cluster is ready: redis://%s:%u", ports->hosts.reached,
                       dev_ports_of(ports, DEV_PORT_GATEWAY, 1));
        if (dev->options->has_faults) {
            dev_output_say(&dev->output, "Faults begin, with --seed %" PRIu64 ".", dev->faults.seed);
        }
        if (dev->options->command != NULL) {
            start_command(dev);
        }
    }
}

static void on_slow_start(evutil_socket_t file, short what, void *context)
{
    (void)file, (void)what;
    struct dev *dev = context;
    if (dev->is_ready || dev->cluster.is_stopping) {
        return;
    }
    /* Nobody watches a command's cluster, and a gateway that is not let in would try for ever. */
    dev->gateway_looks += dev->story.leader != 0 && !dev_story_takes_writes(&dev->story);
    if (dev->options->command != NULL && dev->gateway_looks == GATEWAY_LOOKS_MAX) {
        (void)dev_output_fail("no node takes the gateway. If it needs a password, set KVD_GATEWAY_PASSWORD");
        stop(dev, EXIT_FAILED);
    } else {
        dev_output_say(&dev->output, "The cluster is not ready yet: %s. --verbose shows why.",
                       dev->story.leader == 0                ? "no node leads"
                       : dev_story_takes_writes(&dev->story) ? "a node has not caught up"
                                                             : "the gateway has no node");
    }
}

/* A script may end the cluster with SIGTERM to each of its nodes. */
static bool is_deserted(const struct dev *dev)
{
    bool is_deserted = dev->options->command == NULL;
    for (unsigned node = 1; node <= dev->cluster.nodes_count; node++) {
        is_deserted &= dev->cluster.processes[node].has_failed && dev->cluster.processes[node].was_terminated;
    }
    return is_deserted;
}

static void follow(struct dev *dev)
{
    if (!dev->is_ready && !dev->cluster.is_stopping) {
        follow_start(dev);
    }
    dev_control_follow(&dev->control);
    if (dev->control.wants_stop || is_deserted(dev)) {
        stop(dev, -1);
    } else if (dev->options->has_faults && dev->is_ready && !dev->cluster.is_stopping) {
        dev_faults_follow(&dev->faults);
    }
}

static void serve(struct dev *dev, int signals)
{
    struct event_base *base = dev->cluster.base;
    struct event *signal = event_new(base, signals, EV_READ | EV_PERSIST, on_signal, dev);
    struct event *patience = event_new(base, -1, EV_PERSIST, on_slow_start, dev);
    if (signal == NULL || patience == NULL || event_add(signal, NULL) != 0 ||
        event_add(patience, &(struct timeval){.tv_sec = PATIENCE_S}) != 0) {
        abort();
    }
    for (unsigned node = 1; node <= dev->cluster.nodes_count; node++) {
        dev_cluster_start(&dev->cluster.processes[node]);
    }
    for (follow(dev); !dev->cluster.is_stopping || !dev_cluster_is_down(&dev->cluster); follow(dev)) {
        if (event_base_loop(base, EVLOOP_ONCE) < 0) {
            abort();
        }
    }
    event_free(patience);
    event_free(signal);
}

static uint64_t draw_seed(void)
{
    uint64_t bits;
    return (getrandom(&bits, sizeof bits, 0) == sizeof bits ? bits : (uint64_t)getpid()) % DRAWN_SEEDS;
}

static int run(const struct dev_launch *launch, int signals)
{
    const struct dev_options *options = launch->options;
    struct event_base *base = loop_make_base();
    struct dev dev = {.options = options, .has_terminal = options->command == NULL && isatty(STDIN_FILENO)};
    if (base == NULL || signals < 0) {
        (void)dev_output_fail("cannot start: %s", strerror(errno));
        return EXIT_FAILED;
    }
    dev_output_init(&dev.output, base, options->command != NULL);
    dev_cluster_init(&dev.cluster, base, launch, &dev.output);
    dev_story_init(&dev.story, &dev.cluster);
    dev_control_init(&dev.control, &dev.story, dev.has_terminal);
    dev_faults_init(&dev.faults, &dev.story, options->has_seed ? options->seed : draw_seed());
    if (options->command == NULL) {
        dev_banner_print(launch, dev.has_terminal, dev.output.file);
    }
    serve(&dev, signals);
    if (options->command == NULL && dev.exit_code < 0) {
        dev_output_say(&dev.output, "The cluster has stopped.%s%s",
                       options->data != NULL ? " Its data is in " : "",
                       options->data != NULL ? launch->folder->path : "");
    }
    if (options->has_faults && dev.is_ready) {
        dev_faults_sum_up(&dev.faults, dev.stopped_ms);
    }
    dev_faults_deinit(&dev.faults);
    dev_control_deinit(&dev.control);
    dev_story_deinit(&dev.story);
    dev_output_deinit(&dev.output);
    event_base_free(base);
    if (dev.was_interrupted && dev.exit_code == EXIT_SIGNALLED + SIGINT) {
        (void)raise(SIGINT); /* it waits for close_signals(). A shell's loop ends only if we die of it */
    }
    return dev.exit_code >= 0 ? dev.exit_code : dev_cluster_has_failure(&dev.cluster) ? EXIT_FAILED : 0;
}

/* ---- before the loop ---- */

/* 0: it has said what is wrong. */
static unsigned count_nodes(const struct dev_options *options)
{
    const unsigned stored = dev_folder_count_nodes(options->data);
    const unsigned count = options->nodes_count != 0 ? options->nodes_count
                           : stored != 0             ? stored
                                                     : DEV_USUAL_NODES;
    if (stored != 0 && stored != count) {
        return dev_output_fail("%s has the data of %u node%s, so --nodes %u does not fit", options->data,
                               stored, stored > 1 ? "s" : "", count);
    }
    if (options->has_faults && count < 3) {
        return dev_output_fail("--faults needs three nodes or more: fewer have no failover");
    }
    return count;
}

static int start(const struct dev_options *options, char *const *environment)
{
    struct dev_ports ports = {.hosts = options->hosts, .nodes_count = count_nodes(options), .control = -1};
    struct dev_folder folder = {0};
    struct dev_launch launch = {
        .options = options, .ports = &ports, .folder = &folder, .environment = environment};
    int exit_code = EXIT_USAGE;
    if (ports.nodes_count != 0 && dev_launch_init(&launch)) {
        const int signals = open_signals(); /* before there is a folder to remove */
        const bool has_ports = options->first_port != 0
                                   ? dev_ports_take(&ports, options->first_port)
                                   : dev_ports_take_free(&ports, options->command == NULL);
        exit_code = has_ports && dev_folder_open(&folder, options->data, ports.nodes_count)
                        ? run(&launch, signals)
                        : EXIT_FAILED;
        dev_folder_close(&folder);
        close_signals(signals, exit_code);
    }
    dev_ports_release(&ports);
    dev_launch_deinit(&launch);
    return exit_code;
}

int dev_main(int arguments_count, char **arguments, char *const *environment)
{
    (void)arguments_count;
    struct dev_options options;
    int exit_code = 0;
    if (!dev_options_parse(&options, arguments)) {
        exit_code = EXIT_USAGE;
    } else if (options.wants_help ||
               (options.order.count == 1 && strcmp(options.order.items[0], "help") == 0)) {
        dev_options_print_help(stdout);
        dev_orders_print_help(stdout);
    } else {
        exit_code = options.order.count > 0 ? dev_control_send(&options) : start(&options, environment);
    }
    dev_options_deinit(&options);
    return exit_code;
}
