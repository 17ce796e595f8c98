/* runtime_internal.h: what the runtime*.c files share.
 *
 * runtime.c     a node put together, and the turn
 * runtime_io.c  what the replica asks of the world
 * runtime_settings.c  CONFIG GET and SET
 * runtime_reload.c    settings, certificates and secrets, read again
 * runtime_clients.c   the ports for clients
 * runtime_memory.c    when memory is given back
 * runtime_http.c      the HTTP port
 * runtime_administrator.c    the administrator's socket
 */
#ifndef RUNTIME_INTERNAL_H
#define RUNTIME_INTERNAL_H

#include "runtime.h"

#include "bus.h"
#include "connection.h"
#include "crash_note.h"
#include "disk_worker.h"
#include "http_port.h"
#include "listener.h"
#include "loop.h"
#include "node_view.h"
#include "process_load.h"
#include "streams.h"
#include "tls_check.h"
#include "tls_renewal.h"

#include <event2/event_struct.h>

struct runtime_memory {
    uint64_t start_bytes;
    uint64_t looked_ms, looked_us; /* the last look: when, and the processor time used by then */
    uint64_t given_ms, given_us;   /* the same for the last time that memory was given back */
};

struct runtime {
    struct config *config;
    struct startup startup;
    bool has_opened_map;
    uint64_t look_again_ms; /* at a map or log that was unreadable; 0: the node does not wait for help */
    /* About the settings, as they were looked for at that time (0: anew), with these facts. */
    char warnings[CONFIG_WARNING_NAMES_BYTES_MAX];
    char certificate_warnings[CONFIG_WARNING_NAMES_BYTES_MAX]; /* as of these files, at that time */
    uint64_t certificates_stamp, certificates_read_ms;
    uint64_t warnings_read_ms;
    struct config_facts warnings_know;
    struct config_facts logged; /* by runtime_watch_stored_settings() */
    struct log log;
    struct crash_note crash_note;
    struct loop loop;
    struct process_load load;
    struct resolver *resolver;
    struct disk_workers *workers;
    struct streams *streams;
    struct tls_context *tls; /* in force; NULL: nothing speaks TLS */
    struct tls_spans tls_spans;
    enum tls_age tls_own_age, tls_ca_age; /* the worst ones, as they were logged last */
    struct tls_renewal tls_renewal;
    uint64_t tls_look_ms;
    struct connections connections;
    struct listener listeners[CONFIG_LISTENERS_MAX + 1]; /* the last one is the administrator's */
    uint64_t administrator_looked_ms;                    /* for the socket's place on the disk */
    struct bus *bus;
    struct http_port *http; /* NULL: none is wanted */
    int signal_file;
    struct event signal_event, disk_event, streams_event, timer;
    bool clients_exist; /* `connections` is made */
    bool shutting_down;
    bool stopping;
    bool at_once;            /* do not wait for anything any more */
    uint64_t drain_until_ms; /* ... nor from then on; once `stopping` */
    enum replica_exit code;
    uint64_t resident_bytes, resident_read_ms;
    struct runtime_memory memory;
    struct node_view_process process;
    struct machine_facts machine;
    /* Where clients are listened to, for INFO; "": nobody has asked yet. */
    char bind[CONFIG_LISTENERS_MAX * (BUS_HOST_BYTES_MAX + 1)];
    char setting_text[CONFIG_TEXT_BYTES_MAX]; /* for CONFIG GET */
};

/* runtime_io.c */
struct replica_io runtime_io(struct runtime *runtime);
/* What the replica calls, too: `context` is the runtime. The first reason to stop counts. */
void runtime_stop(void *context, enum replica_exit code, const char *reason);
/* runtime_map.c. */
void runtime_offer_repairs(const struct runtime *runtime, struct replica_io *io,
                           struct replica_options *options);
void runtime_follow_repairs(struct runtime *runtime); /* each turn */
enum storage_status runtime_open_map(void *context, uint64_t hash_seed, struct map **map,
                                     struct storage_error *error);

/* runtime_settings.c */
/* The options that CONFIG SET may change. */
void runtime_fill_changeable(const struct config *config, struct replica_options *options);
/* What members may prove, by the settings. */
struct bus_ways runtime_bus_ways(const struct runtime *runtime);
/* The bus learns of member-addresses. */
void runtime_give_hints(struct runtime *runtime);
struct node_view_settings runtime_settings(struct runtime *runtime);
/* Logs the warnings about them as they arise. At its start, a node does not know what is stored. */
void runtime_watch_stored_settings(struct runtime *runtime);
void runtime_take_setting(void *context, const struct argument *pair); /* for replica_io */
void runtime_put_in_force(struct runtime *runtime);
/* If there may be fewer than was set. */
void runtime_warn_of_clients(const struct runtime *runtime);

/* runtime_clients.c */
/* Their addresses, for the replica. The options point to `announced`. */
void runtime_announce_listeners(const struct runtime *runtime,
                                struct bus_listener_address announced[BUS_LISTENERS_MAX],
                                struct replica_options *options);
void runtime_open_to_clients(struct runtime *runtime);
/* Each turn. */
void runtime_follow_plain_clients(struct runtime *runtime);

/* runtime_memory.c */
/* Each turn. */
void runtime_watch_memory(struct runtime *runtime);

/* runtime_http.c */
/* If the settings want it. */
void runtime_open_http(struct runtime *runtime);
/* Where others see this node; port 0: nowhere. Before it is open. */
struct bus_http_address runtime_http_address(const struct runtime *runtime);

/* runtime_administrator.c */
void runtime_name_admin_socket(const struct runtime *runtime, struct replica_options *options);
/* If the start has made a socket. */
void runtime_open_to_administrator(struct runtime *runtime);
/* Each turn. Whoever deletes the data directory takes the socket, too, and needs it most then. */
void runtime_stay_open_to_administrator(struct runtime *runtime);

/* runtime_reload.c */
/* Certificates and keys, as they are on disk now. False: the old ones stay in force. */
bool runtime_read_tls(struct runtime *runtime, char *problem, size_t problem_bytes);
void runtime_reload_tls(struct runtime *runtime);
/* Each turn. Reads them again when their files have changed. */
void runtime_watch_tls(struct runtime *runtime);
/* All that SIGHUP is for. */
void runtime_reload(struct runtime *runtime);

#endif
