/* startup.c: opens everything, in an order in which nothing is left behind when the next step fails.
 *
 * Sockets come first: a port in use is the commonest mistake, and nothing has been touched then. Connections
 * wait in the kernel until the node listens to them.
 */
#include "startup.h"

#include "connection.h"
#include "http_guests.h"
#include "socket.h"
#include "startup_data.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

enum {
    FILES_RESERVED = 128, /* for the store, the bus, and strangers on it */
    FILES_OF_IO_THREAD = 4,
    CLIENTS_MAX_LEAST = 16,
};

static uint64_t files_reserved(const struct config *config)
{
    const uint64_t http = config->http_listeners_count > 0 ? HTTP_GUESTS_MAX : 0;

    return FILES_RESERVED + CONNECTIONS_SPARE + ADMIN_SOCKET_CLIENTS + http +
           config->io_threads * FILES_OF_IO_THREAD;
}

uint32_t startup_clients_possible(const struct config *config)
{
    struct rlimit limit;
    const uint64_t reserved = files_reserved(config), wanted = config->clients_max + reserved;

    if (getrlimit(RLIMIT_NOFILE, &limit) != 0) {
        return 0;
    }
    if (limit.rlim_cur < wanted) {
        limit.rlim_cur = limit.rlim_max < wanted ? limit.rlim_max : wanted;
        if (setrlimit(RLIMIT_NOFILE, &limit) != 0) {
            (void)getrlimit(RLIMIT_NOFILE, &limit);
        }
    }
    const uint64_t possible = limit.rlim_cur < reserved ? 0 : limit.rlim_cur - reserved;

    return (uint32_t)(possible < config->clients_max ? possible : config->clients_max);
}

static bool raise_file_limit(const struct config *config, struct startup *startup,
                             struct startup_problem *problem)
{
    startup->clients_max = startup_clients_possible(config);
    return startup->clients_max >= CLIENTS_MAX_LEAST || startup->clients_max == config->clients_max ||
           startup_fail(problem, REPLICA_EXIT_START,
                        "Too few files may be open at one time: raise the limit (ulimit -n %" PRIu64 ").",
                        config->clients_max + files_reserved(config));
}

/* Where files may not have the size that is kept in reserve alone, no write would ever fit. */
static bool check_file_size(const struct config *config, struct startup_problem *problem)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_FSIZE, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) {
        return true;
    }
    if (limit.rlim_cur < limit.rlim_max) {
        limit.rlim_cur = limit.rlim_max;
        (void)setrlimit(RLIMIT_FSIZE, &limit);
    }
    return limit.rlim_cur >= config->disk_reserve_bytes ||
           startup_fail(problem, REPLICA_EXIT_START,
                        "Files may not grow beyond %" PRIu64
                        " KiB here, which is too little: raise the limit (ulimit -f).",
                        (uint64_t)limit.rlim_cur >> 10);
}

static bool open_sockets(struct config *config, struct startup *startup, struct startup_problem *problem)
{
    char reason[600];

    config_open_to_others(config);
    if (!config_check_bus(config, reason, sizeof reason)) {
        return startup_fail(problem, REPLICA_EXIT_USAGE, "%s.", reason);
    }
    for (uint32_t i = 0; i < config->listeners_count; i++) {
        const struct config_listener *listener = &config->listeners[i];

        startup->client_files[i] =
            socket_listen(listener->bind_host, listener->bind_port, reason, sizeof reason);
        if (startup->client_files[i] < 0) {
            return startup_fail(problem, REPLICA_EXIT_START, "%s See the setting listen.", reason);
        }
    }
    for (uint32_t i = 0; i < config->http_listeners_count; i++) {
        const struct config_listener *listener = &config->http_listeners[i];

        startup->http_files[i] =
            socket_listen(listener->bind_host, listener->bind_port, reason, sizeof reason);
        if (startup->http_files[i] < 0) {
            return startup_fail(problem, REPLICA_EXIT_START, "%s See the setting %shttp-listen.", reason,
                                listener->is_encrypted ? "tls-" : "");
        }
    }
    if (config->bus_bind_port != 0) {
        startup->bus_file =
            socket_listen(config->bus_bind_host, config->bus_bind_port, reason, sizeof reason);
        if (startup->bus_file < 0) {
            return startup_fail(problem, REPLICA_EXIT_START,
                                "%s This is the bus between the members; see the setting bus-listen.",
                                reason);
        }
    }
    return true;
}

/* A node without it serves its clients all the same. */
static void open_admin_socket(const struct config *config, struct startup *startup)
{
    if (strcmp(config->admin_socket, "no") != 0) {
        admin_socket_open(&startup->admin, config->admin_socket, config->data, startup->admin_problem,
                          sizeof startup->admin_problem);
    }
}

bool startup_begin(struct config *config, bool asks, struct startup *startup, struct startup_problem *problem)
{
    *startup = (struct startup){.bus_file = -1, .admin.file = -1};
    *problem = (struct startup_problem){.code = REPLICA_EXIT_START};
    for (uint32_t i = 0; i < CONFIG_LISTENERS_MAX; i++) {
        startup->client_files[i] = -1;
    }
    for (uint32_t i = 0; i < CONFIG_HTTP_LISTENERS_MAX; i++) {
        startup->http_files[i] = -1;
    }
    if (raise_file_limit(config, startup, problem) && check_file_size(config, problem) &&
        open_sockets(config, startup, problem) && startup_data_open(config, asks, startup, problem)) {
        open_admin_socket(config, startup);
        return true;
    }
    startup_end(startup);
    return false;
}

static void close_file(int *file)
{
    if (*file >= 0) {
        (void)close(*file);
        *file = -1;
    }
}

void startup_end(struct startup *startup)
{
    for (uint32_t i = 0; i < CONFIG_LISTENERS_MAX; i++) {
        close_file(&startup->client_files[i]);
    }
    for (uint32_t i = 0; i < CONFIG_HTTP_LISTENERS_MAX; i++) {
        close_file(&startup->http_files[i]);
    }
    close_file(&startup->bus_file);
    admin_socket_close(&startup->admin);
    log_store_close(startup->log);
    startup->log = NULL;
    data_directory_close(startup->directory);
    startup->directory = NULL;
}
