/* gateway_sockets.c: see gateway_sockets.h. */
#include "gateway_sockets.h"

#include "allocate.h"
#include "client_info.h"
#include "clock.h"
#include "log_line.h"
#include "minimum.h"
#include "socket.h"
#include "transport.h"

#include <errno.h>
#include <event2/event_struct.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { HANDSHAKE_S_MAX = 10, LINGER_S = 2, LINGERS_MAX = 5 };

struct gateway_socket {
    struct gateway_sockets *owner;
    struct gateway_lane *lane;             /* of an application, ... */
    struct gateway_node *node;             /* ... or of a node */
    const struct gateway_address *address; /* of that node */
    struct resolved_address *dialled;      /* what that stood for; NULL: nothing yet */
    const char *problem;                   /* the core hears of it when the turn ends */
    enum { SOCKET_RESOLVES, SOCKET_CONNECTS, SOCKET_SHAKES_HANDS, SOCKET_IS_OPEN, SOCKET_LINGERS } stage;
    struct transport transport;
    struct event event, timer;
    short watched; /* EV_READ, EV_WRITE */
    bool is_ready, is_full, is_deaf, has_ended;
    bool still_sends; /* while it lingers, in the present LINGER_S */
    uint8_t lingers_count;
    TAILQ_ENTRY(gateway_socket) of_all, of_ready;
};

static void on_event(evutil_socket_t file, short what, void *context);

static void watch(struct gateway_socket *socket, short what)
{
    if (what == socket->watched) {
        return;
    }
    if (socket->watched != 0) {
        (void)event_del(&socket->event);
    }
    socket->watched = what;
    if (what != 0 && (event_assign(&socket->event, socket->owner->loop.base, socket->transport.file,
                                   (short)(what | EV_PERSIST), on_event, socket) != 0 ||
                      event_add(&socket->event, NULL) != 0)) {
        abort();
    }
}

static void begin_turn(struct gateway_sockets *sockets)
{
    loop_begin_turn(&sockets->loop);
    gateway_set_time(sockets->gateway, sockets->loop.now_ms);
}

/* The node comes first, so that it works while the applications get their replies. */
static void mark_ready(void *context, void *connection)
{
    struct gateway_sockets *sockets = context;
    struct gateway_socket *socket = connection;
    if (!socket->is_ready && socket->node != NULL) {
        TAILQ_INSERT_HEAD(&sockets->ready, socket, of_ready);
    } else if (!socket->is_ready) {
        TAILQ_INSERT_TAIL(&sockets->ready, socket, of_ready);
    }
    socket->is_ready = true;
}

static struct gateway_socket *create_socket(struct gateway_sockets *sockets)
{
    struct gateway_socket *socket = allocate(sizeof *socket);
    *socket = (struct gateway_socket){.owner = sockets, .transport.file = -1};
    (void)evtimer_assign(&socket->timer, sockets->loop.base, on_event, socket);
    TAILQ_INSERT_TAIL(&sockets->all, socket, of_all);
    return socket;
}

static void free_socket(void *context, void *connection)
{
    struct gateway_sockets *sockets = context;
    struct gateway_socket *socket = connection;
    if (socket->lane != NULL) {
        gateway_client_close(socket->lane);
    }
    if (socket->is_ready) {
        TAILQ_REMOVE(&sockets->ready, socket, of_ready);
    }
    TAILQ_REMOVE(&sockets->all, socket, of_all);
    free(socket->dialled);
    watch(socket, 0);
    (void)event_del(&socket->timer);
    transport_close(&socket->transport);
    free(socket);
}

static void log_handshake(struct gateway_socket *socket, const char *problem)
{
    char address[STRANGER_ADDRESS_BYTES_MAX + 1];
    socket_format_peer(socket->transport.file, address, sizeof address);
    strangers_log_handshake(&socket->owner->strangers, &socket->owner->loop, address, problem);
}

static void fail(struct gateway_socket *socket, const char *problem)
{
    if (socket->lane != NULL && socket->stage == SOCKET_SHAKES_HANDS && problem != NULL) {
        log_handshake(socket, problem);
    }
    if (socket->node != NULL) {
        gateway_node_broken(socket->node, problem);
    } else {
        free_socket(socket->owner, socket);
    }
}

/* A load balancer without a node behind it hangs up. An alert or a bad certificate comes from a server. */
static void fail_transport(struct gateway_socket *socket, const char *problem)
{
    const struct transport_fault fault =
        socket->transport.tls != NULL ? transport_get_fault(&socket->transport) : (struct transport_fault){0};
    if (socket->node != NULL && (fault.reason == 0 || fault.has_ended)) {
        gateway_node_set_present(socket->node, false);
    }
    fail(socket, problem);
}

/* ---- beginnings ---- */

static void fail_later(struct gateway_socket *socket, const char *problem)
{
    socket->problem = problem;
    mark_ready(socket->owner, socket);
}

static const char *expected_name(const struct gateway_socket *socket)
{
    const char *name = socket->owner->settings->config.gateway.node_name;
    return name[0] != '\0' ? name : socket->address->host;
}

static void dial(struct gateway_socket *socket, const struct resolved *known)
{
    struct gateway_sockets *sockets = socket->owner;
    socket->dialled = allocate(sizeof *socket->dialled);
    *socket->dialled = known->addresses[loop_random(&sockets->loop, known->count)];
    const int file = socket_connect(socket->dialled, &(bool){false});
    if (file < 0) {
        fail_later(socket, strerror(errno));
        return;
    }
    if (known->problem != 0) {
        gateway_node_doubt(socket->node);
    }
    socket_prepare_client(file);
    socket->transport = sockets->settings->config.gateway.has_tls_to_nodes != 0
                            ? transport_encrypted_to(file, sockets->tls, expected_name(socket))
                            : transport_plain(file);
    socket->stage = SOCKET_CONNECTS;
    watch(socket, EV_WRITE);
}

static void *connect_to_node(void *context, struct gateway_node *node, const struct gateway_address *address)
{
    struct gateway_sockets *sockets = context;
    struct gateway_socket *socket = create_socket(sockets);
    socket->node = node;
    socket->address = address;
    const struct gateway_name *name = gateway_names_ask(&sockets->names, address);
    if (name->known.count > 0) {
        dial(socket, &name->known);
    } else if (name->lookup == NULL) {
        fail_later(socket, "its name cannot be looked up now");
    }
    return socket;
}

static void follow_lookup(struct gateway_socket *socket, const struct resolved *known)
{
    if (known->count == 0) {
        fail_later(socket, gai_strerror(known->problem));
    } else if (socket->dialled == NULL) {
        dial(socket, known);
    } else if (!resolved_has(known, socket->dialled)) {
        fail_later(socket, "its name has another address now");
    }
}

static bool has_right_name(const struct gateway_socket *socket)
{
    return socket->node == NULL || socket->transport.tls == NULL ||
           transport_peer_is_host(&socket->transport, expected_name(socket));
}

static void shake_hands(struct gateway_socket *socket)
{
    int problem = 0;
    if (socket->stage == SOCKET_CONNECTS &&
        getsockopt(socket->transport.file, SOL_SOCKET, SO_ERROR, &problem, &(socklen_t){sizeof problem}) ==
            0 &&
        problem != 0) {
        fail(socket, strerror(problem));
        return;
    }
    if (socket->stage == SOCKET_CONNECTS) {
        gateway_node_set_present(socket->node, true);
    }
    socket->stage = SOCKET_SHAKES_HANDS;
    const enum transport_state state = transport_handshake(&socket->transport);
    if (state == TRANSPORT_BROKEN) {
        fail_transport(socket, transport_problem(&socket->transport));
    } else if (state != TRANSPORT_READY) {
        watch(socket, state == TRANSPORT_AWAITS_INPUT ? EV_READ : EV_WRITE);
    } else if (!has_right_name(socket)) {
        fail(socket, "its certificate is for another name: see tls-node-name");
    } else {
        socket->stage = SOCKET_IS_OPEN;
        (void)event_del(&socket->timer);
        mark_ready(socket->owner, socket);
    }
}

static struct gateway_peer describe_peer(const struct gateway_sockets *sockets, int file, bool is_encrypted)
{
    char address[CLIENT_ADDRESS_BYTES_MAX];
    socket_format_peer(file, address, sizeof address);
    const bool is_unix = strncmp(address, "unix", strlen("unix")) == 0;
    const bool has_certificate =
        is_encrypted && sockets->settings->config.tls_auth_clients == TLS_CLIENTS_MUST_SHOW;
    struct gateway_peer peer = {.flags = (is_unix || socket_is_from_here(file) ? ORIGIN_IS_LOCAL : 0) |
                                         (has_certificate ? ORIGIN_HAS_CERTIFICATE : 0)};
    const size_t size = client_host_size(address), zone = strcspn(address, "%");
    if (!is_unix && address[size] == ':') {
        (void)snprintf(peer.host, sizeof peer.host, "%.*s%s", (int)min_u64(zone, size), address,
                       zone < size ? "]" : "");
        peer.port = (uint16_t)strtoul(address + size + 1, NULL, 10);
    }
    return peer;
}

void gateway_sockets_accept(struct gateway_sockets *sockets, int file, bool is_encrypted)
{
    static const char FULL[] = "-ERR max number of clients reached\r\n";
    struct gateway_socket *socket = create_socket(sockets);
    const struct gateway_peer peer = describe_peer(sockets, file, is_encrypted);
    begin_turn(sockets);
    sockets->accepted_total++;
    socket_prepare_client(file);
    socket->transport =
        is_encrypted ? transport_encrypted(file, sockets->tls, TLS_ACCEPT_CLIENT) : transport_plain(file);
    socket->stage = is_encrypted ? SOCKET_SHAKES_HANDS : SOCKET_IS_OPEN;
    socket->lane = gateway_client_open(sockets->gateway, &peer, socket);
    if (socket->lane == NULL) {
        (void)send(file, FULL, is_encrypted ? 0 : strlen(FULL), MSG_NOSIGNAL);
        free_socket(sockets, socket);
        return;
    }
    if (is_encrypted) {
        (void)event_add(&socket->timer, &(struct timeval){.tv_sec = HANDSHAKE_S_MAX});
    }
    watch(socket, EV_READ);
}

/* ---- bytes ---- */

static void read_some(struct gateway_socket *socket)
{
    uint8_t *bytes = socket->owner->scratch;
    const ssize_t size = transport_read(&socket->transport, bytes, sizeof socket->owner->scratch);
    if (size < 0 && (errno == EAGAIN || errno == EINTR)) {
        return;
    }
    if (size < 0 || (size == 0 && socket->lane == NULL)) {
        fail_transport(socket, size < 0 ? transport_problem(&socket->transport) : "it closed the connection");
    } else if (size == 0) {
        socket->has_ended = true;
        gateway_client_end_of_input(socket->lane);
    } else if (socket->node != NULL) {
        gateway_node_input(socket->node, bytes, (size_t)size);
    } else if (socket->lane != NULL) {
        gateway_client_input(socket->lane, bytes, (size_t)size);
    } else {
        socket->still_sends = true;
    }
}

static void on_timeout(struct gateway_socket *socket)
{
    if (socket->still_sends && ++socket->lingers_count < LINGERS_MAX) {
        socket->still_sends = false;
        (void)event_add(&socket->timer, &(struct timeval){.tv_sec = LINGER_S});
    } else {
        fail(socket, "it did not finish the handshake in time");
    }
}

static void on_event(evutil_socket_t file, short what, void *context)
{
    struct gateway_socket *socket = context;
    (void)file;
    begin_turn(socket->owner);
    if ((what & EV_TIMEOUT) != 0) {
        on_timeout(socket);
        return;
    }
    if (socket->stage < SOCKET_IS_OPEN) {
        shake_hands(socket);
        return;
    }
    if ((what & EV_WRITE) != 0) {
        socket->is_full = false;
        mark_ready(socket->owner, socket);
    }
    if ((what & EV_READ) != 0) {
        read_some(socket);
    }
}

/* Returns how many bytes are done with. A broken socket is still read to its end. */
static size_t write_some(struct gateway_socket *socket, struct argument output)
{
    if (output.size == 0 || socket->is_full || socket->is_deaf) {
        return socket->is_deaf ? output.size : 0;
    }
    const ssize_t size = transport_write(&socket->transport, output.bytes, output.size);
    socket->is_deaf = size < 0 && errno != EAGAIN && errno != EINTR;
    socket->is_full = size < (ssize_t)output.size && !socket->is_deaf;
    return socket->is_deaf ? output.size : size < 0 ? 0 : (size_t)size;
}

/* To close a socket with unread input would reset it, and the last replies could be lost. */
static void linger(struct gateway_socket *socket)
{
    gateway_client_close(socket->lane);
    socket->lane = NULL;
    socket->stage = SOCKET_LINGERS;
    const enum transport_state state =
        socket->has_ended || socket->is_deaf ? TRANSPORT_BROKEN : transport_end_output(&socket->transport);
    if (state == TRANSPORT_BROKEN) {
        free_socket(socket->owner, socket);
        return;
    }
    if (state == TRANSPORT_AWAITS_ROOM) {
        (void)shutdown(socket->transport.file, SHUT_WR);
    }
    transport_strip(&socket->transport);
    (void)event_add(&socket->timer, &(struct timeval){.tv_sec = LINGER_S});
    watch(socket, EV_READ);
}

static void flush(struct gateway_socket *socket)
{
    if (socket->problem != NULL || (socket->stage == SOCKET_SHAKES_HANDS && socket->lane != NULL &&
                                    gateway_client_is_over(socket->lane))) {
        fail(socket, socket->problem);
        return;
    }
    if (socket->stage != SOCKET_IS_OPEN) {
        return;
    }
    if (socket->node != NULL) {
        struct byte_buffer *output = gateway_node_output(socket->node);
        byte_buffer_consume(output, write_some(socket, argument_of_buffer(output)));
    } else {
        const size_t size = write_some(socket, gateway_client_output(socket->lane));
        if (size > 0) {
            gateway_client_sent(socket->lane, size);
        }
        if (gateway_client_is_over(socket->lane)) {
            linger(socket);
            return;
        }
    }
    const bool reads = socket->node != NULL || gateway_client_wants_input(socket->lane) ||
                       (gateway_client_drops_input(socket->lane) && !socket->has_ended);
    watch(socket, (short)((reads ? EV_READ : 0) | (socket->is_full ? EV_WRITE : 0)));
}

void gateway_sockets_end_turn(struct gateway_sockets *sockets)
{
    begin_turn(sockets);
    gateway_end_turn(sockets->gateway);
    gateway_names_tick(&sockets->names, sockets->gateway);
    members_file_tick(&sockets->members);
    takeovers_file_tick(&sockets->takeovers);
    for (struct gateway_socket *socket = TAILQ_FIRST(&sockets->ready), *next; socket != NULL; socket = next) {
        next = TAILQ_NEXT(socket, of_ready);
        TAILQ_REMOVE(&sockets->ready, socket, of_ready);
        socket->is_ready = false;
        flush(socket);
    }
    sockets->loop.in_turn = false;
}

/* ---- all together ---- */

static void write_log(void *context, bool is_warning, const char *event, const struct gateway_address *node,
                      const char *reason)
{
    const struct gateway_sockets *sockets = context;
    struct log_fields fields = {0};
    if (node != NULL) {
        log_fields_add_text(&fields, "host", node->host);
        log_fields_add_number(&fields, "port", node->port);
    }
    if (reason != NULL) {
        log_fields_add_text(&fields, "reason", reason);
    }
    log_event(sockets->loop.log, is_warning ? REPLICA_LOG_WARNING : REPLICA_LOG_INFO, event, fields.text);
}

static void on_lookup(void *context, const struct gateway_name *name, bool is_new_problem)
{
    struct gateway_sockets *sockets = context;
    if (is_new_problem) {
        write_log(sockets, true, "name-lookup-failed", &name->address, gai_strerror(name->known.problem));
    }
    for (struct gateway_socket *socket = TAILQ_FIRST(&sockets->all); socket != NULL;
         socket = TAILQ_NEXT(socket, of_all)) {
        if (socket->node != NULL && socket->stage <= SOCKET_CONNECTS &&
            gateway_address_is(socket->address, &name->address)) {
            follow_lookup(socket, &name->known);
        }
    }
}

static bool has_hung_up(void *connection)
{
    const struct gateway_socket *socket = connection;
    return socket->has_ended || socket_has_hung_up(socket->transport.file);
}

static bool has_unaccepted(void *context)
{
    const struct gateway_sockets *sockets = context;
    bool has = false;
    for (size_t i = 0; i <= GATEWAY_PORTS_MAX && !has; i++) {
        has = listener_has_unaccepted(&sockets->listeners[i]);
    }
    return has;
}

static void keep_replaced(void *context, const struct replaced_clusters *replaced)
{
    takeovers_file_keep(&((struct gateway_sockets *)context)->takeovers, replaced);
}

static bool keep_members(void *context, const struct stored_members *members)
{
    return members_file_keep(&((struct gateway_sockets *)context)->members, members);
}

static void list_cas(void *context, struct gateway_facts *facts)
{
    memcpy(facts->cas, ((const struct gateway_sockets *)context)->facts.cas, sizeof facts->cas);
}

static uint64_t read_clock_ns(void *context)
{
    (void)context;
    return clock_read_ns(CLOCK_BOOTTIME);
}

static uint64_t input_age_ns(void *connection)
{
    return socket_input_age_ms(((const struct gateway_socket *)connection)->transport.file) * 1000000;
}

static void measure_process(void *context, struct load_process *process)
{
    struct gateway_sockets *sockets = context;
    *process = process_load_look(&sockets->load, sockets->accepted_total);
}

void gateway_sockets_start(struct gateway_sockets *sockets, const struct gateway_options *options)
{
    const struct gateway_io io = {.context = sockets,
                                  .connect = connect_to_node,
                                  .disconnect = free_socket,
                                  .node_ready = mark_ready,
                                  .client_ready = mark_ready,
                                  .log = write_log,
                                  .has_hung_up = has_hung_up,
                                  .has_unaccepted = has_unaccepted,
                                  .keep_replaced = keep_replaced,
                                  .keep_members = keep_members,
                                  .list_cas = list_cas,
                                  .clock_ns = read_clock_ns,
                                  .input_age_ns = input_age_ns,
                                  .measure_process = measure_process};
    TAILQ_INIT(&sockets->all);
    TAILQ_INIT(&sockets->ready);
    loop_read_clocks(&sockets->loop);
    sockets->names = (struct gateway_names){
        .loop = &sockets->loop, .resolver = sockets->resolver, .on_lookup = on_lookup, .context = sockets};
    sockets->gateway = gateway_create(options, &io, sockets->loop.now_ms);
}

bool gateway_sockets_are_closed(const struct gateway_sockets *sockets)
{
    for (const struct gateway_socket *socket = TAILQ_FIRST(&sockets->all); socket != NULL;
         socket = TAILQ_NEXT(socket, of_all)) {
        if (socket->node == NULL) {
            return false;
        }
    }
    return true;
}

void gateway_sockets_stop(struct gateway_sockets *sockets)
{
    for (struct gateway_socket *socket = TAILQ_FIRST(&sockets->all), *next; socket != NULL; socket = next) {
        next = TAILQ_NEXT(socket, of_all);
        if (socket->node == NULL) {
            free_socket(sockets, socket);
        }
    }
    gateway_destroy(sockets->gateway);
    gateway_names_deinit(&sockets->names);
}
