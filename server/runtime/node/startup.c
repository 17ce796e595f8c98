/* startup.c: opens everything, in an order in which nothing is left behind when the next step fails.
 *
 * Sockets come first: a port in use is the commonest mistake, and nothing has been touched then. Connections
 * wait in the kernel until the node listens to them.
 */
#include "startup.h"

#include "connection.h"
#include "http_guests.h"
#include "self_repair.h"
#include "socket.h"
#include "storage_error.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

enum {
    FILES_RESERVED = 128, /* for the store, the bus, and strangers on it */
    FILES_OF_IO_THREAD = 4,
    CLIENTS_MAX_LEAST = 16,
    LOG_JOURNAL_BYTES = 8 << 20,
};

static bool fail(struct startup_problem *problem, enum replica_exit code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static bool fail(struct startup_problem *problem, enum replica_exit code, const char *format, ...)
{
    va_list arguments;

    problem->code = code;
    va_start(arguments, format);
    (void)vsnprintf(problem->text, sizeof problem->text, format, arguments);
    va_end(arguments);
    return false;
}

void startup_random(void *bytes, size_t size)
{
    if (getrandom(bytes, size, 0) != (ssize_t)size) {
        abort(); /* cannot happen for so few bytes */
    }
}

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
           fail(problem, REPLICA_EXIT_START,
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
           fail(problem, REPLICA_EXIT_START,
                "Files may not grow beyond %" PRIu64
                " KiB here, which is too little: raise the limit (ulimit -f).",
                (uint64_t)limit.rlim_cur >> 10);
}

static bool open_sockets(struct config *config, struct startup *startup, struct startup_problem *problem)
{
    char reason[600];

    config_open_to_others(config);
    for (uint32_t i = 0; i < config->listeners_count; i++) {
        const struct config_listener *listener = &config->listeners[i];

        startup->client_files[i] =
            socket_listen(listener->bind_host, listener->bind_port, reason, sizeof reason);
        if (startup->client_files[i] < 0) {
            return fail(problem, REPLICA_EXIT_START, "%s See the setting listen.", reason);
        }
    }
    for (uint32_t i = 0; i < config->http_listeners_count; i++) {
        const struct config_listener *listener = &config->http_listeners[i];

        startup->http_files[i] =
            socket_listen(listener->bind_host, listener->bind_port, reason, sizeof reason);
        if (startup->http_files[i] < 0) {
            return fail(problem, REPLICA_EXIT_START, "%s See the setting %shttp-listen.", reason,
                        listener->is_encrypted ? "tls-" : "");
        }
    }
    if (config->bus_bind_port != 0) {
        startup->bus_file =
            socket_listen(config->bus_bind_host, config->bus_bind_port, reason, sizeof reason);
        if (startup->bus_file < 0) {
            return fail(problem, REPLICA_EXIT_START,
                        "%s This is the bus between the members; see the setting bus-listen.", reason);
        }
    }
    return true;
}

/* A new directory gets its disk id before anything else can happen with it. */
static bool make_identity(const struct config *config, struct startup *startup,
                          struct startup_problem *problem)
{
    struct storage_error error = {0};

    startup->identity = (struct log_identity){.node_id = config->id, .formation = LOG_FORMATION_NONE};
    while (startup->identity.disk_id == 0) {
        startup_random(&startup->identity.disk_id, sizeof startup->identity.disk_id);
    }
    enum storage_status status = log_store_write_identity(startup->log, &startup->identity, &error);

    return status == STORAGE_OK || fail(problem, replica_exit_at_start(status), "%s", error.text);
}

/* Members of a cluster reach each other, whatever the setting `cluster` says by now. */
static bool check_bus(const struct config *config, const struct log_identity *identity,
                      struct startup_problem *problem)
{
    return identity->members_count == 1 || config->bus_bind_port != 0 ||
           fail(problem, REPLICA_EXIT_START,
                "The data directory %s belongs to a cluster of several nodes, but no setting says where this "
                "one "
                "listens for the others: set bus-listen, or cluster.",
                config->data);
}

static bool fail_for_log(struct startup_problem *problem, enum storage_status status,
                         const struct storage_error *error)
{
    problem->is_log_damaged = status == STORAGE_CORRUPT;
    return fail(problem, replica_exit_at_start(status), "%s", error->text);
}

static bool has_other_id(const struct config *config, const struct startup *startup)
{
    return repair_record_has_other_id(&startup->repairs, config->set_id);
}

bool startup_is_alone(const struct config *config, const struct startup *startup)
{
    return startup->repairs.members != 0
               ? startup->repairs.members == 1
               : config->members_count <= 1 && config->cluster_count == 0 && config->joins_count == 0;
}

static bool read_identity(struct config *config, bool asks, struct startup *startup,
                          struct startup_problem *problem)
{
    struct storage_error error = {0};
    bool found = false;
    enum storage_status status = log_store_read_identity(startup->log, &startup->identity, &found, &error);

    if (status != STORAGE_OK) {
        return fail_for_log(problem, status, &error);
    }
    if (!found && data_directory_has_map(startup->directory)) { /* a node makes its map after its identity */
        return fail(
            problem, REPLICA_EXIT_START,
            "The data directory %s has data, but its log is empty: a restore into it was interrupted, "
            "or the log was lost. Restore again (kvd restore), or put the log back; to begin without "
            "this data, empty the directory.",
            config->data);
    }
    if (!found && !make_identity(config, startup, problem)) {
        return false;
    }
    if (has_other_id(config, startup)) {
        config_only_rejoin(config);
    }
    if (config->set_id == 0 || has_other_id(config, startup)) {
        config_follow_disk(config, &startup->identity, asks);
        startup->identity.node_id = config->id; /* of a new directory: the settings may have changed */
    }
    if (startup->identity.node_id != config->id) {
        return fail(problem, REPLICA_EXIT_START,
                    "The data directory %s belongs to node %" PRIu64 ", and this is node %" PRIu64
                    ". A node that votes with another node's memory breaks the cluster's promises, so it "
                    "does not start. Give it its own directory (data) or its own number (id).",
                    config->data, startup->identity.node_id, config->id);
    }
    return startup->identity.formation != LOG_FORMATION_FORMED ||
           check_bus(config, &startup->identity, problem);
}

enum storage_status startup_give_up_map(const struct config *config, struct startup *startup,
                                        struct storage_error *error)
{
    startup->repairs.bad_map = log_store_map_generation(startup->log);
    return repair_record_begin(config->data, &startup->repairs, (uint64_t)time(NULL), error);
}

static enum storage_status read_repairs(const struct config *config, struct startup *startup,
                                        enum storage_part given_up, struct storage_error *error)
{
    struct repair_record *repairs = &startup->repairs;
    const bool gives_up_log = given_up == STORAGE_PART_LOG;
    enum storage_status status = repair_record_read(config->data, repairs, error);

    if (status == STORAGE_OK && given_up != STORAGE_PART_NONE && startup_is_alone(config, startup)) {
        return storage_fail(error, STORAGE_CORRUPT,
                            "%s is damaged, and no other node has the data: restore a backup (kvd restore)",
                            config->data);
    }

    if (status == STORAGE_OK && gives_up_log) {
        repairs->logs_given_up++;
        repairs->set_id = config->set_id;
    }
    if (status == STORAGE_OK && (gives_up_log || (repairs->is_put_off && config_can_repair(config)))) {
        status = repair_record_begin(config->data, repairs, (uint64_t)time(NULL), error);
    }
    return status != STORAGE_OK ? status : repair_record_move_files(config->data, repairs, error);
}

static bool open_data(struct config *config, bool asks, struct startup *startup,
                      struct startup_problem *problem)
{
    struct storage_error error = {0};
    enum storage_status status = data_directory_open(config->data, &startup->directory, &error);

    if (status != STORAGE_OK) {
        return fail(problem, replica_exit_at_start(status), "%s", error.text);
    }
    if (data_directory_is_fenced(startup->directory)) {
        return fail(
            problem, REPLICA_EXIT_REFUSED,
            "%s/" DATA_DIRECTORY_FENCE
            ": this cluster's standby has taken over. Join it with a new id and an empty data directory.",
            config->data);
    }
    const enum storage_part given_up = self_repair_take_given_up();
    status = read_repairs(config, startup, given_up, &error);
    if (status != STORAGE_OK) {
        return fail(problem, replica_exit_at_start(status), "%s", error.text);
    }
    const struct log_store_options options = {
        .directory = data_directory_log_path(startup->directory),
        .map_bytes = (size_t)config->log_map_bytes,
        .reserve_bytes = config->disk_reserve_bytes,
        .journal_bytes = LOG_JOURNAL_BYTES,
        .paces_moves = true,
        .has_other_copies = config_can_repair(config) && !startup_is_alone(config, startup),
        .node_id = has_other_id(config, startup) ? 0 : config->set_id, /* auto: any */
    };

    storage_set_part_in_use(STORAGE_PART_LOG);
    status = log_store_open(&options, &startup->log, &error);
    storage_set_part_in_use(STORAGE_PART_MAP);
    if (status != STORAGE_OK) {
        return fail_for_log(problem, status, &error);
    }
    if (!read_identity(config, asks, startup, problem)) {
        return false;
    }
    status =
        data_directory_remove_other_maps(startup->directory, log_store_map_generation(startup->log), &error);
    if (status == STORAGE_OK && given_up == STORAGE_PART_MAP) {
        status = startup_give_up_map(config, startup, &error);
    }
    return status == STORAGE_OK || fail(problem, replica_exit_at_start(status), "%s", error.text);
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
        open_sockets(config, startup, problem) && open_data(config, asks, startup, problem)) {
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
