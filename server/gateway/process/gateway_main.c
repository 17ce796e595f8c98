/* gateway_main.c: see gateway_main.h. */
#include "gateway_main.h"

#include "admin_socket.h"
#include "allocate.h"
#include "config_internal.h"
#include "gateway_http.h"
#include "gateway_sockets.h"
#include "listener.h"
#include "log_line.h"
#include "minimum.h"
#include "process_memory.h"
#include "service_manager.h"
#include "socket.h"
#include "tls_authority.h"
#include "tls_check.h"
#include "tls_renewal.h"

#include <errno.h>
#include <openssl/ssl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum {
    STOP_MS_MAX = 5000,         /* for the replies of the node */
    LAST_REPLIES_MS_MAX = 3000, /* after that, for the applications to read them */
    OWN_FILES = 160,
    UNIX_PORT = GATEWAY_PORTS_MAX,
    PROBLEM_BYTES_MAX = 800
};

static const int SIGNALS[] = {SIGTERM, SIGINT, SIGHUP};

struct gateway_process {
    struct gateway_settings settings;
    struct gateway_sockets sockets;
    struct gateway_http http;
    struct log log;
    struct listener listeners[GATEWAY_PORTS_MAX + 1];
    struct admin_socket unix_socket;
    struct event timer, signals[sizeof SIGNALS / sizeof SIGNALS[0]];
    uint64_t timer_ms; /* for which it is set */
    uint64_t stop_ms, files_ms;
    struct tls_renewal renewal;
    bool password_has_failed; /* the last time that its file was read */
};

static void warn(const struct gateway_process *process, const char *event, const char *reason)
{
    struct log_fields fields = {0};
    log_fields_add_text(&fields, "reason", reason);
    log_event(&process->log, REPLICA_LOG_WARNING, event, fields.text);
}

/* As they are loaded: their file may have changed since. */
static struct gateway_facts list_cas(const struct tls_context *tls)
{
    struct gateway_facts facts = {0};
    const char *setting;
    STACK_OF(X509) *all =
        X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(tls_context_side(tls, TLS_DIAL, &setting)));
    for (int i = 0; i < sk_X509_num(all); i++) {
        char fingerprint[TLS_FINGERPRINT_BYTES];
        tls_authority_fingerprint(sk_X509_value(all, i), fingerprint);
        gateway_facts_add_ca(&facts, fingerprint);
    }
    sk_X509_pop_free(all, X509_free);
    return facts;
}

static bool load_tls(void *context, char problem[TLS_PROBLEM_BYTES_MAX])
{
    struct gateway_process *process = context;
    struct tls_context *tls = gateway_settings_make_tls(&process->settings, problem);
    if (tls == NULL || !tls_check_renewal(process->sockets.tls, tls, time(NULL), problem)) {
        tls_context_unref(tls);
        return false;
    }
    tls_context_unref(process->sockets.tls);
    process->sockets.tls = tls;
    if (process->settings.config.gateway.has_tls_to_nodes != 0) {
        process->sockets.facts = list_cas(tls);
    }
    log_event(&process->log, REPLICA_LOG_INFO, "reloaded", "what=certificates");
    return true;
}

/* Renewed certificates and passwords count for the next connection. */
static void read_files(struct gateway_process *process, bool is_at_once)
{
    char problem[TLS_PROBLEM_BYTES_MAX];
    process->files_ms = process->sockets.loop.now_ms + TLS_RENEWAL_LOOK_MS;
    const bool had_failed = process->password_has_failed;
    process->password_has_failed = !gateway_settings_read_password(&process->settings, problem);
    if (process->password_has_failed && !had_failed) {
        warn(process, "password-not-loaded", problem); /* the old one stays */
    }
    if (gateway_settings_use_tls(&process->settings) &&
        tls_renewal_look(&process->renewal, config_stamp_tls(&process->settings.config), is_at_once,
                         problem) == TLS_REFUSED) {
        warn(process, "certificates-not-loaded", problem);
    }
}

/* ---- ports ---- */

static void on_accepted(void *context, int file, uint32_t number)
{
    struct gateway_process *process = context;
    gateway_sockets_accept(&process->sockets, file,
                           number != UNIX_PORT && number >= process->settings.plain_ports_count);
}

static bool open_unix_socket(struct gateway_process *process, char problem[PROBLEM_BYTES_MAX])
{
    const char *path = process->settings.config.gateway.unix_socket;
    struct admin_socket *socket = &process->unix_socket;
    admin_socket_open(socket, path, "", problem, PROBLEM_BYTES_MAX);
    if (socket->file < 0 || chmod(path, process->settings.socket_mode) != 0 ||
        listen(socket->file, SOMAXCONN) != 0) {
        (void)snprintf(problem, PROBLEM_BYTES_MAX, "unixsocket: cannot listen at %.500s: %s", path,
                       strerror(errno));
        return false;
    }
    listener_start(&process->listeners[UNIX_PORT], &process->sockets.loop, socket->file, UNIX_PORT,
                   on_accepted, process);
    socket->file = -1;
    return true;
}

static bool open_ports(struct gateway_process *process, char problem[PROBLEM_BYTES_MAX])
{
    const struct gateway_settings *settings = &process->settings;
    for (uint32_t i = 0; i < settings->ports_count; i++) {
        const int file =
            socket_listen(settings->ports[i].host, settings->ports[i].port, problem, PROBLEM_BYTES_MAX);
        struct log_fields fields = {0};
        if (file < 0) {
            return false;
        }
        listener_start(&process->listeners[i], &process->sockets.loop, file, i, on_accepted, process);
        log_fields_add_text(&fields, "host", settings->ports[i].host);
        log_fields_add_number(&fields, "port", settings->ports[i].port);
        log_event(&process->log, REPLICA_LOG_INFO, "listening", fields.text);
        if (!config_host_is_loopback(settings->ports[i].host)) {
            warn(process, "open-to-other-machines",
                 "clients that connect here pass the firewalls of the nodes, and need no certificate of "
                 "theirs");
        }
    }
    if (settings->http.port != 0) {
        const int file = socket_listen(settings->http.host, settings->http.port, problem, PROBLEM_BYTES_MAX);
        if (file < 0) {
            return false;
        }
        gateway_http_open(&process->http, process->sockets.loop.base, file,
                          gateway_numbers(process->sockets.gateway));
    }
    return settings->config.gateway.unix_socket[0] == '\0' || open_unix_socket(process, problem);
}

static void close_ports(struct gateway_process *process)
{
    admin_socket_close(&process->unix_socket);
    for (size_t i = 0; i <= GATEWAY_PORTS_MAX; i++) {
        listener_stop(&process->listeners[i]);
    }
}

/* ---- the loop ---- */

static void on_event(evutil_socket_t signal, short what, void *context)
{
    struct gateway_process *process = context;
    loop_begin_turn(&process->sockets.loop);
    if ((what & EV_SIGNAL) == 0) {
        process->timer_ms = 0;
    } else if (signal == SIGHUP) {
        process->password_has_failed = false;
        read_files(process, true);
    } else if (process->stop_ms == UINT64_MAX) {
        log_event(&process->log, REPLICA_LOG_INFO, "stopping", "");
        process->stop_ms = process->sockets.loop.now_ms + STOP_MS_MAX;
        close_ports(process);
        gateway_begin_stop(process->sockets.gateway);
    }
}

static void turn(struct gateway_process *process)
{
    const struct loop *loop = &process->sockets.loop;
    const uint64_t due_ms = gateway_deadline_ms(process->sockets.gateway);
    if (due_ms > loop->now_ms && due_ms != process->timer_ms) {
        process->timer_ms = due_ms;
        (void)event_add(&process->timer,
                        &(struct timeval){.tv_usec = (suseconds_t)(due_ms - loop->now_ms) * 1000});
    }
    if (event_base_loop(loop->base, EVLOOP_ONCE | (due_ms <= loop->now_ms ? EVLOOP_NONBLOCK : 0)) < 0) {
        abort();
    }
    gateway_sockets_end_turn(&process->sockets);
    http_guests_sweep(&process->http.guests);
    if (loop->now_ms >= process->files_ms) {
        read_files(process, false);
    }
}

static void serve(struct gateway_process *process)
{
    struct event_base *base = process->sockets.loop.base;
    sigset_t handled;
    (void)sigemptyset(&handled);
    (void)evtimer_assign(&process->timer, base, on_event, process);
    for (size_t i = 0; i < sizeof SIGNALS / sizeof SIGNALS[0]; i++) {
        (void)sigaddset(&handled, SIGNALS[i]);
        if (evsignal_assign(&process->signals[i], base, SIGNALS[i], on_event, process) != 0 ||
            event_add(&process->signals[i], NULL) != 0) {
            abort();
        }
    }
    service_manager_tell_ready();
    while (!gateway_has_stopped(process->sockets.gateway) &&
           process->sockets.loop.now_ms < process->stop_ms) {
        turn(process);
    }
    gateway_give_up(process->sockets.gateway);
    while (!gateway_sockets_are_closed(&process->sockets) &&
           process->sockets.loop.now_ms < process->stop_ms + LAST_REPLIES_MS_MAX) {
        turn(process);
    }
    (void)pthread_sigmask(SIG_BLOCK, &handled, NULL); /* so late ones cannot change the exit code */
}

/* Files for the nodes are always left. There is no core dump, because it would hold the applications'
 * passwords. */
static void set_limits(const struct gateway_process *process, struct gateway_options *options)
{
    struct rlimit files = {0};
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    (void)prctl(PR_SET_DUMPABLE, 0); /* the limit does not count for a dump into a pipe */
    (void)signal(SIGPIPE, SIG_IGN);
    (void)getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = files.rlim_max;
    if (setrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur < options->clients_max + OWN_FILES) {
        options->clients_max = files.rlim_cur - min_u64(OWN_FILES, files.rlim_cur / 2);
        warn(process, "max-clients-lowered", "the system allows too few open files: raise ulimit -n");
    }
}

static int run(struct gateway_process *process)
{
    const struct config *config = &process->settings.config;
    struct gateway_options *options = &process->settings.options;
    struct gateway_sockets *sockets = &process->sockets;
    char problem[PROBLEM_BYTES_MAX] = "the certificates cannot be read";
    process->log = (struct log){(enum replica_log_level)config->log_level,
                                (enum log_format)config->log_format, 0, STDERR_FILENO};
    process->stop_ms = UINT64_MAX;
    process->unix_socket.file = -1;
    for (size_t i = 0; i <= GATEWAY_PORTS_MAX; i++) {
        process->listeners[i].file = -1;
    }
    sockets->loop.log = &process->log;
    if (config->gateway.state_file[0] != '\0') {
        members_file_open(&sockets->members, &sockets->loop, config->gateway.state_file, options);
    }
    if (!takeovers_file_open(&sockets->takeovers, &sockets->loop, config->gateway.state_file,
                             &options->replaced)) {
        return REPLICA_EXIT_START;
    }
    set_limits(process, options);
    sockets->settings = &process->settings;
    sockets->listeners = process->listeners;
    sockets->loop =
        (struct loop){.base = loop_make_base(), .log = &process->log, .random_state = (uint64_t)getpid()};
    sockets->resolver = sockets->loop.base == NULL ? NULL : resolver_create(sockets->loop.base);
    if (sockets->resolver == NULL ||
        getrandom(options->secret, sizeof options->secret, 0) != (ssize_t)sizeof options->secret) {
        perror("kvd gateway: cannot start");
        return REPLICA_EXIT_START;
    }
    gateway_sockets_start(sockets, options);
    process->renewal =
        (struct tls_renewal){load_tls, process, .loaded_stamp = UINT64_MAX, .refused_stamp = UINT64_MAX};
    read_files(process, true);
    const bool has_started = (sockets->tls != NULL || !gateway_settings_use_tls(&process->settings)) &&
                             open_ports(process, problem);
    if (has_started) {
        serve(process);
    } else {
        (void)fprintf(stderr, "kvd gateway: %s\n", problem);
    }
    close_ports(process);
    gateway_http_close(&process->http);
    gateway_sockets_stop(sockets);
    resolver_destroy(sockets->resolver);
    tls_context_unref(sockets->tls);
    event_base_free(sockets->loop.base);
    return has_started ? REPLICA_EXIT_OK : REPLICA_EXIT_START;
}

int gateway_main(int arguments_count, char **arguments, char *const *environment)
{
    struct gateway_process *process = allocate_zeroed(1, sizeof *process);
    int code;
    if (gateway_settings_read(&process->settings, arguments_count, arguments, environment, &code)) {
        process_memory_set_heaps();
        code = run(process);
        members_file_close(&process->sockets.members);
    }
    config_deinit(&process->settings.config);
    free(process);
    return code;
}
