/* runtime.c: builds a node from its settings, and turns the loop. */
#include "runtime_internal.h"

#include "allocate.h"
#include "own_machine.h"
#include "private_memory.h"
#include "process_facts.h"
#include "process_memory.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <time.h>
#include <unistd.h>

enum {
    GATHER_IDLE_TURNS = 10,
    GATHER_PAUSE_NS = 10 * 1000, /* before each of them */
    DRAIN_MS_MAX = 10000,        /* how long the end waits for streams and disk jobs, all together */
};

/* ---- events ---------------------------------------------------------------------------------- */

static void take_disk_jobs(struct runtime *runtime)
{
    struct disk_job *job = disk_workers_take_done(runtime->workers);

    while (job != NULL) {
        struct disk_job *next = job->next;

        job->next = NULL;
        replica_on_disk_job_done(runtime->loop.replica, job);
        job = next;
    }
}

static void on_disk(evutil_socket_t file, short what, void *context)
{
    struct runtime *runtime = context;

    (void)file;
    (void)what;
    loop_begin_turn(&runtime->loop);
    take_disk_jobs(runtime);
}

static void on_streams(evutil_socket_t file, short what, void *context)
{
    struct runtime *runtime = context;

    (void)file;
    (void)what;
    loop_begin_turn(&runtime->loop);
    streams_report(runtime->streams, runtime->loop.replica);
}

static void on_timer(evutil_socket_t file, short what, void *context)
{
    struct runtime *runtime = context;

    (void)file;
    (void)what;
    loop_begin_turn(&runtime->loop);
}

/* New clients go to another node. */
static void close_doors(struct runtime *runtime)
{
    admin_socket_close(&runtime->startup.admin);
    for (uint32_t i = 0; i <= CONFIG_LISTENERS_MAX; i++) {
        listener_stop(&runtime->listeners[i]);
    }
    if (runtime->http != NULL) {
        http_port_close_doors(runtime->http);
    }
}

static void on_signal(evutil_socket_t file, short what, void *context)
{
    struct runtime *runtime = context;
    struct signalfd_siginfo info;

    (void)what;
    loop_begin_turn(&runtime->loop);
    while (read(file, &info, sizeof info) == (ssize_t)sizeof info) {
        if (info.ssi_signo == SIGHUP) {
            runtime_reload(runtime);
            continue;
        }
        if (runtime->shutting_down) {
            runtime->at_once = true;
            runtime_stop(runtime, REPLICA_EXIT_OK, "asked to stop at once");
            return;
        }
        struct log_fields fields = {0};

        runtime->shutting_down = true;
        log_fields_add_text(&fields, "signal", info.ssi_signo == SIGINT ? "SIGINT" : "SIGTERM");
        log_event(&runtime->log, REPLICA_LOG_INFO, "signal", fields.text);
        close_doors(runtime);
        replica_begin_shutdown(runtime->loop.replica);
    }
}

static void on_snapshot_arriving(void *context, struct transport transport, const void *rest,
                                 size_t rest_size, struct raft_entry_id upto, uint64_t generation)
{
    streams_receive(((struct runtime *)context)->streams, transport, rest, rest_size, upto, generation);
}

/* ---- the loop -------------------------------------------------------------------------------- */

/* Sets the timer to the replica's deadline; false: it is due now. */
static bool arm_timer(struct runtime *runtime)
{
    uint64_t deadline_ms = replica_deadline_ms(runtime->loop.replica);

    if (runtime->tls != NULL && runtime->tls_look_ms < deadline_ms) {
        deadline_ms = runtime->tls_look_ms;
    }
    if (deadline_ms == UINT64_MAX) {
        (void)event_del(&runtime->timer);
        return true;
    }
    loop_read_clocks(&runtime->loop);
    if (deadline_ms <= runtime->loop.now_ms) {
        return false;
    }
    uint64_t in_ms = deadline_ms - runtime->loop.now_ms;
    const struct timeval in = {(time_t)(in_ms / 1000), (suseconds_t)(in_ms % 1000) * 1000};

    if (event_add(&runtime->timer, &in) != 0) {
        abort();
    }
    return true;
}

/* While the replica waits for clients, others have the processor, and many requests come at once. */
static void pause_for_clients(void)
{
    const struct timespec pause = {.tv_nsec = GATHER_PAUSE_NS};

    (void)nanosleep(&pause, NULL);
}

static void choose_crash_note(struct runtime *runtime)
{
    const struct map *map = replica_map(runtime->loop.replica);
    struct replica_options *options = replica_options(runtime->loop.replica);

    options->died_at_index = runtime->crash_note.fatal_index;
    options->running =
        crash_note_place(&runtime->crash_note, map == NULL ? 0 : map_get_meta(map)->applied_index);
}

static void turn(struct runtime *runtime)
{
    bool busy = replica_is_busy(runtime->loop.replica) || connections_have_work(&runtime->connections) ||
                !arm_timer(runtime) || connections_have_input(&runtime->connections);

    if (replica_awaits_clients(runtime->loop.replica)) {
        pause_for_clients();
    }
    private_memory_wipe_registers();
    if (event_base_loop(runtime->loop.base, EVLOOP_ONCE | (busy ? EVLOOP_NONBLOCK : 0)) < 0) {
        abort(); /* epoll itself does not work */
    }
    loop_begin_turn(&runtime->loop);
    connections_resume(&runtime->connections);
    choose_crash_note(runtime);
    replica_end_turn(runtime->loop.replica);
    runtime_follow_plain_clients(runtime);
    runtime_stay_open_to_administrator(runtime);
    runtime_follow_repairs(runtime);
    runtime_watch_memory(runtime);
    runtime_watch_tls(runtime);
    runtime_watch_stored_settings(runtime);
    if (runtime->bus != NULL && runtime->code != REPLICA_EXIT_CORRUPT) {
        bus_flush(runtime->bus);
    }
    streams_check(runtime->streams, runtime->loop.replica, runtime->loop.now_ms);
    if (runtime->http != NULL) {
        http_port_end_turn(runtime->http, runtime->loop.now_ms);
    }
    if (!runtime->stopping || runtime->code == REPLICA_EXIT_OK) {
        connections_flush(&runtime->connections); /* a node with a broken disk gives no more answers */
    }
    runtime->loop.in_turn = false;
}

static sigset_t stop_signals(void)
{
    sigset_t signals;

    (void)sigemptyset(&signals);
    (void)sigaddset(&signals, SIGTERM);
    (void)sigaddset(&signals, SIGINT);
    return signals;
}

/* The loop reads them from a file. They stay blocked when it ends, so a late one cannot change the exit code.
 */
static void watch_signals(struct runtime *runtime)
{
    sigset_t signals = stop_signals();

    (void)sigaddset(&signals, SIGHUP);
    if (pthread_sigmask(SIG_BLOCK, &signals, NULL) != 0) {
        abort();
    }
    runtime->signal_file = signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
}

/* After the loop, SIGHUP is not read any more. If the node starts again, SIGTERM and SIGINT end it at once,
 * as in its first start: a start can take long. */
static void watch_only_stop_signals(struct runtime *runtime)
{
    const sigset_t signals = stop_signals();

    if (replica_lives_again(runtime->code)) {
        (void)pthread_sigmask(SIG_UNBLOCK, &signals, NULL);
    }
    runtime->signal_file = signalfd(runtime->signal_file, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
}

/* Ends the streams: they read the map. False: one does not end. */
static bool drain_streams(struct runtime *runtime)
{
    struct loop *loop = &runtime->loop;

    streams_abort(runtime->streams);
    while (!streams_are_idle(runtime->streams)) {
        struct pollfd file = {streams_file(runtime->streams), POLLIN, 0};

        loop_read_clocks(loop);
        if (runtime->at_once || loop->now_ms >= runtime->drain_until_ms) {
            return false;
        }
        (void)poll(&file, 1, (int)(runtime->drain_until_ms - loop->now_ms));
        streams_report(runtime->streams, loop->replica);
    }
    return true;
}

/* Waits for the disk jobs that are out: the replica's memory is theirs until then. False: it takes too long.
 */
static bool drain_disk_jobs(struct runtime *runtime)
{
    struct loop *loop = &runtime->loop;

    take_disk_jobs(runtime);
    while (disk_workers_jobs_out(runtime->workers) > 0) {
        struct pollfd files[] = {{disk_workers_file(runtime->workers), POLLIN, 0},
                                 {runtime->signal_file, POLLIN, 0}};

        loop_read_clocks(loop);
        if (runtime->at_once || loop->now_ms >= runtime->drain_until_ms) {
            return false;
        }
        (void)poll(files, 2, (int)(runtime->drain_until_ms - loop->now_ms));
        if ((files[1].revents & POLLIN) != 0) {
            return false;
        }
        take_disk_jobs(runtime);
    }
    return true;
}

/* So that an older kvd can go on here. After a fault the disk stays as it is, to be looked at. False: it
 * takes too long. */
static bool settle_log(struct runtime *runtime)
{
    if (runtime->code != REPLICA_EXIT_OK) {
        return true;
    }
    disk_workers_submit(runtime->workers, disk_job_create(DISK_JOB_LOG_SETTLE, runtime->startup.log));
    return drain_disk_jobs(runtime);
}

enum replica_exit runtime_run(struct runtime *runtime)
{
    (void)prctl(PR_SET_TIMERSLACK, 1UL); /* else a pause takes 50 us longer */
    while (!runtime->stopping) {
        turn(runtime);
    }
    if (runtime->shutting_down && replica_lives_again(runtime->code)) {
        runtime->code = REPLICA_EXIT_OK; /* it was told to stop, so it does not start again */
    }
    watch_only_stop_signals(runtime);
    bus_destroy(runtime->bus); /* no more snapshots come */
    runtime->bus = NULL;
    loop_read_clocks(&runtime->loop);
    runtime->drain_until_ms = runtime->loop.now_ms + DRAIN_MS_MAX;
    if (!drain_streams(runtime) || !drain_disk_jobs(runtime) || !settle_log(runtime)) {
        log_event(&runtime->log, REPLICA_LOG_WARNING, "stopped-at-once", "");
        /* The disk hangs, or nobody waits for it: whatever it is at is a transaction, whole or not at all. */
        _exit(replica_lives_again(runtime->code) ? (int)REPLICA_EXIT_START : (int)runtime->code);
    }
    return runtime->code;
}

/* ---- building -------------------------------------------------------------------------------- */

static bool make_loop(struct runtime *runtime)
{
    struct loop *loop = &runtime->loop;

    (void)signal(SIGPIPE, SIG_IGN);
    watch_signals(runtime);
    loop->log = &runtime->log;
    loop_set_memory();
    process_memory_set_heaps();
    process_memory_lock_code();
    loop->base = loop_make_base();
    startup_random(&loop->random_state, sizeof loop->random_state);
    runtime->workers = disk_workers_create(disk_job_run);
    const struct streams_options options = {
        .node_id = runtime->config->id,
        .rate_bytes_max = runtime->config->snapshot_rate_bytes,
        .pinned_bytes_max = runtime->config->replica.pinned_bytes_max,
        .data_map_bytes = runtime->config->data_map_bytes,
        .compression = runtime->config->compression,
        .directory = runtime->startup.directory,
        .log = &runtime->log,
    };
    runtime->streams = streams_create(&options);
    if (runtime->signal_file < 0 || loop->base == NULL || runtime->workers == NULL ||
        runtime->streams == NULL) {
        return false;
    }
    runtime->resolver = resolver_create(loop->base);
    return runtime->resolver != NULL &&
           event_assign(&runtime->signal_event, loop->base, runtime->signal_file, EV_READ | EV_PERSIST,
                        on_signal, runtime) == 0 &&
           event_assign(&runtime->disk_event, loop->base, disk_workers_file(runtime->workers),
                        EV_READ | EV_PERSIST, on_disk, runtime) == 0 &&
           event_assign(&runtime->streams_event, loop->base, streams_file(runtime->streams),
                        EV_READ | EV_PERSIST, on_streams, runtime) == 0 &&
           event_add(&runtime->streams_event, NULL) == 0 &&
           evtimer_assign(&runtime->timer, loop->base, on_timer, runtime) == 0 &&
           event_add(&runtime->signal_event, NULL) == 0 && event_add(&runtime->disk_event, NULL) == 0;
}

static enum storage_status make_replica(struct runtime *runtime, struct storage_error *error)
{
    const struct config *config = runtime->config;
    struct bus_listener_address announced[BUS_LISTENERS_MAX];
    struct replica_io io = runtime_io(runtime);
    struct replica_options options = {
        .node_id = config->id,
        .id_source = config->id_source,
        .may_form = config->may_form,
        .joins_callers = config->joins_callers,
        .members = config->members,
        .members_count = config->members_count,
        .joins = config->joins,
        .joins_count = config->joins_count,
        .http = runtime_http_address(runtime),
        .log = runtime->startup.log,
        .identity = runtime->startup.identity,
        .open_map = runtime_open_map,
        .directory = runtime->startup.directory,
        .data_directory = config->data,
        .config_file = config->config_file,
        .election_timeout_ms = (uint32_t)config->election_timeout_ms,
        .heartbeat_interval_ms = (uint32_t)config->heartbeat_interval_ms,
        .unreachable_delay_ms = (uint32_t)config->unreachable_delay_ms,
        .gather_idle_turns = GATHER_IDLE_TURNS,
    };

    runtime_offer_repairs(runtime, &io, &options);
    runtime_fill_changeable(config, &options);
    runtime_announce_listeners(runtime, announced, &options);
    runtime_name_admin_socket(runtime, &options);
    startup_random(&options.seed, sizeof options.seed);
    startup_random(options.new_cluster_id, sizeof options.new_cluster_id);
    loop_read_clocks(&runtime->loop);
    return replica_create(&options, &io, runtime->loop.now_ms, runtime->loop.wall_clock_ms,
                          &runtime->loop.replica, error);
}

static void open_doors(struct runtime *runtime)
{
    const struct config *config = runtime->config;
    struct startup *startup = &runtime->startup;

    runtime_open_to_clients(runtime);
    runtime_open_to_administrator(runtime);
    if (startup->bus_file >= 0) {
        const struct bus_options options = {
            .node_id = config->id,
            .directory = config->data,
            .election_timeout_ms = (uint32_t)config->election_timeout_ms,
            .receive_snapshot = on_snapshot_arriving,
            .receive_context = runtime,
        };

        const struct bus_ways ways = runtime_bus_ways(runtime);

        runtime->bus = bus_create(&runtime->loop, runtime->resolver, &options, &ways, startup->bus_file);
        startup->bus_file = -1;
        runtime_give_hints(runtime);
    }
    runtime_open_http(runtime);
}

/* With `id auto`: that is right for one of the later nodes. If all say it, their addresses are written in two
 * ways, and no cluster can form. */
static void tell_that_it_only_joins(const struct runtime *runtime)
{
    const struct config *config = runtime->config;
    struct log_fields fields = {0};

    if (config->id_source == REPLICA_ID_WANTED && config->cluster_count > 0 && !config->may_form) {
        log_fields_add_text(&fields, "host", config->proposed.bus_host);
        log_fields_add_number(&fields, "port", config->proposed.bus_port);
        log_fields_add_text(&fields, "reason",
                            "`cluster` does not have this address of bus-listen, so this node forms no "
                            "cluster: it asks to join one");
        log_event(&runtime->log, REPLICA_LOG_INFO, "not-among-the-first", fields.text);
    }
}

static void log_start(const struct runtime *runtime)
{
    const struct config *config = runtime->config;
    const char *const ports[][2] = {{"listen", config->listen},
                                    {"tls-listen", config->tls_listen},
                                    {"plain-listen", config->plain_listen},
                                    {"tls-plain-listen", config->tls_plain_listen},
                                    {"sentinel-listen", config->sentinel_listen},
                                    {"tls-sentinel-listen", config->tls_sentinel_listen},
                                    {"role-listen", config->role_listen},
                                    {"tls-role-listen", config->tls_role_listen}};
    struct log_fields fields = {0};

    log_fields_add_number(&fields, "pid", (uint64_t)getpid());
    log_fields_add_text(&fields, "version", KVD_VERSION);
    log_fields_add_text(&fields, "build", KVD_BUILD);
    log_fields_add_text(&fields, "data", config->data);
    for (size_t i = 0; i < sizeof ports / sizeof ports[0]; i++) {
        if (ports[i][1][0] != '\0') {
            log_fields_add_text(&fields, ports[i][0], ports[i][1]);
        }
    }
    if (config->http_listeners_count > 0) {
        const struct config_listener *listener = &config->http_listeners[0];
        log_fields_add_text(&fields, "http",
                            listener->is_encrypted ? config->tls_http_listen : config->http_listen);
    }
    if (config->members_count > 1 || config->cluster_count > 0) {
        log_fields_add_text(&fields, "cluster", config->cluster);
    }
    if (config->join[0] != '\0') {
        log_fields_add_text(&fields, "join", config->join);
    }
    if (runtime->startup.admin.path != NULL) {
        log_fields_add_text(&fields, "admin-socket", runtime->startup.admin.path);
    }
    log_event(&runtime->log, REPLICA_LOG_INFO, "started", fields.text);
    if (replica_options(runtime->loop.replica)->has_old_files) {
        log_event(&runtime->log, REPLICA_LOG_WARNING, "repair-begun", "part=log");
    } else if (replica_options(runtime->loop.replica)->damaged_log == NULL) {
        tell_that_it_only_joins(runtime);
    }
    runtime_warn_of_clients(runtime);
    if (runtime->startup.admin_problem[0] != '\0') {
        struct log_fields reason = {0};

        log_fields_add_text(&reason, "reason", runtime->startup.admin_problem);
        log_event(&runtime->log, REPLICA_LOG_WARNING, "admin-socket-missing", reason.text);
    }
}

struct runtime *runtime_create(struct config *config, bool asks, struct startup_problem *problem)
{
    struct runtime *runtime = allocate_zeroed(1, sizeof *runtime);
    struct storage_error error = {0};

    runtime->config = config;
    runtime->signal_file = -1;
    runtime->log = (struct log){(enum replica_log_level)config->log_level,
                                (enum log_format)config->log_format, config->id, STDERR_FILENO};
    for (uint32_t i = 0; i <= CONFIG_LISTENERS_MAX; i++) {
        runtime->listeners[i].file = -1;
    }
    if (!startup_begin(config, asks, &runtime->startup, problem)) {
        free(runtime);
        return NULL;
    }
    runtime->log.node_id = config->id_source == REPLICA_ID_WANTED ? 0 : config->id;
    if (!runtime_read_tls(runtime, problem->text, sizeof problem->text)) {
        problem->code = REPLICA_EXIT_USAGE;
        runtime_destroy(runtime);
        return NULL;
    }
    if (!make_loop(runtime)) {
        problem->code = REPLICA_EXIT_START;
        (void)snprintf(problem->text, sizeof problem->text, "The system gives no threads or events: %s.",
                       strerror(errno));
        runtime_destroy(runtime);
        return NULL;
    }
    crash_note_open(&runtime->crash_note, config->data, runtime->startup.log, &runtime->log);
    enum storage_status status = make_replica(runtime, &error);

    if (status != STORAGE_OK) {
        (void)startup_fail_for(problem, runtime->has_opened_map ? STORAGE_PART_LOG : STORAGE_PART_MAP, status,
                               &error);
        runtime_destroy(runtime);
        return NULL;
    }
    process_facts_fill(&runtime->process);
    own_machine_examine(&runtime->machine, config->data);
    open_doors(runtime);
    log_start(runtime);
    return runtime;
}

void runtime_destroy(struct runtime *runtime)
{
    if (runtime == NULL) {
        return;
    }
    close_doors(runtime);
    http_port_destroy(runtime->http);
    runtime->http = NULL;
    if (runtime->stopping && !replica_lives_again(runtime->code) && runtime->code != REPLICA_EXIT_CORRUPT) {
        runtime->shutting_down = true; /* so a signal ends the wait */
        connections_finish(&runtime->connections, &runtime->at_once);
    }
    if (runtime->clients_exist) {
        connections_deinit(&runtime->connections);
    }
    bus_destroy(runtime->bus);
    replica_destroy(runtime->loop.replica);
    runtime->loop.replica = NULL;
    disk_workers_destroy(runtime->workers);
    streams_destroy(runtime->streams);
    resolver_destroy(runtime->resolver);
    if (runtime->loop.base != NULL) {
        if (event_initialized(&runtime->signal_event)) {
            (void)event_del(&runtime->signal_event);
        }
        if (event_initialized(&runtime->disk_event)) {
            (void)event_del(&runtime->disk_event);
        }
        if (event_initialized(&runtime->streams_event)) {
            (void)event_del(&runtime->streams_event);
        }
        if (event_initialized(&runtime->timer)) {
            (void)event_del(&runtime->timer);
        }
        event_base_free(runtime->loop.base);
    }
    if (runtime->signal_file >= 0) {
        (void)close(runtime->signal_file);
    }
    crash_note_close(&runtime->crash_note);
    startup_end(&runtime->startup);
    tls_context_unref(runtime->tls);
    free(runtime);
}
