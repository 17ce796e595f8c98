/* http_port.c: connections, requests and their answers.
 *
 *   evhttp -> on_request() -> answer at once, or an asker whose login is looked at (http_login.h)
 *                                 -> http_port_end_turn(), if it has to wait -> answer
 */
#include "http_port.h"

#include "allocate.h"
#include "byte_buffer.h"
#include "clocks.h"
#include "command_versions.h"
#include "http_host.h"
#include "http_login.h"
#include "http_page.h"
#include "metrics.h"
#include "rules.h"
#include "status_json.h"

#include <assert.h>
#include <event2/buffer.h>
#include <event2/bufferevent_ssl.h>
#include <event2/event.h>
#include <event2/event_struct.h>
#include <event2/http.h>
#include <event2/listener.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    DOORS_MAX = 2,                 /* with TLS and without */
    HEADERS_BYTES_MAX = 16 * 1024, /* browsers send the cookies of all that this host serves */
    BODY_BYTES_MAX = 4 * 1024,     /* of which nothing is looked at */
    INPUT_BYTES_MAX = 32 * 1024,   /* evhttp goes on reading while an answer is not taken */
    SILENCE_S_MAX = 60,            /* of a connection that sends nothing, or takes nothing */
    ACCEPTED_IN_TURN_MAX = 16,
    PAUSE_MS = 100, /* when there are no more file descriptors */
    BACKLOG = 128,
    /* So many answers with data are made in so long, for all together: the loop has clients to serve. */
    ANSWERS_MAX = 2,
    ANSWERS_MS = 10,
};

_Static_assert((int)JUDGEMENT_CLOCK_SKEW_MS_MAX == (int)CLOCK_SKEW_MS_MAX,
               "one limit, for people and for log time");
_Static_assert((int)INPUT_BYTES_MAX > (int)HEADERS_BYTES_MAX + (int)BODY_BYTES_MAX, "a request fits");

struct door {
    struct http_port *port;
    struct evhttp *http;
    struct evhttp_bound_socket *socket; /* NULL: closed */
    bool is_encrypted;
    uint32_t accepted; /* since it was open last; ACCEPTED_IN_TURN_MAX: it is closed for a moment */
};

struct route;

/* A request that waits until it is known whether it may be answered, or for its turn. */
struct asker {
    struct evhttp_request *request; /* NULL: a free place */
    const struct route *route;
    struct http_login_attempt login;
};

struct http_port {
    struct http_port_world world;
    struct http_guests guests;
    uint32_t doors_count;
    struct door doors[DOORS_MAX];
    uint64_t pause_ends_ms;
    bool is_closing;
    bool has_caught_up;    /* since the start, this node had all that the leader had */
    uint32_t answers_left; /* until answers_until_ms */
    uint64_t answers_until_ms;
    struct event answers_timer;
    uint32_t askers_count;
    struct asker askers[HTTP_GUESTS_MAX];
    char *page_policy;
    /* Of the answer that is being made. */
    struct node_view view;
    struct node_view_reader reader;
    struct verdict verdict;
    struct byte_buffer text;
};

/* ---- answers ------------------------------------------------------------------------------------- */

#define TYPE_TEXT "text/plain; charset=utf-8"

static void add_header(struct evhttp_request *request, const char *name, const char *value)
{
    if (evhttp_add_header(evhttp_request_get_output_headers(request), name, value) != 0) {
        abort(); /* out of memory, or a value of ours with a line end */
    }
}

static void send_answer(struct evhttp_request *request, int code, const char *type, const void *bytes,
                        size_t size)
{
    const bool has_body = evhttp_request_get_command(request) != EVHTTP_REQ_HEAD;
    struct evbuffer *body = evbuffer_new();
    char length[24];
    if (body == NULL || evbuffer_add(body, bytes, has_body ? size : 0) != 0) {
        abort();
    }
    (void)snprintf(length, sizeof length, "%zu", size);
    add_header(request, "Content-Type", type);
    add_header(request, "Content-Length", length);
    add_header(request, "Cache-Control", "no-store");
    add_header(request, "X-Content-Type-Options", "nosniff");
    evhttp_send_reply(request, code, NULL, body);
    evbuffer_free(body);
}

/* One line. */
static void send_line(struct evhttp_request *request, int code, const char *line)
{
    char text[512];
    const int size = snprintf(text, sizeof text, "%s\n", line);
    assert(size > 0 && (size_t)size < sizeof text);
    send_answer(request, code, TYPE_TEXT, text, (size_t)size);
}

/* ---- what there is ------------------------------------------------------------------------------- */

static void answer_live(struct http_port *port, struct evhttp_request *request)
{
    (void)port;
    send_line(request, HTTP_OK, "alive");
}

/* A node that comes back is not ready before it has caught up: only then may the next one be restarted. Later
 * it may fall behind for a moment, as every node does. */
static const char *find_obstacle(struct http_port *port)
{
    uint64_t lag;
    const char *obstacle = port->is_closing ? "this node is being stopped" : judgement_obstacle(&port->view);
    if (obstacle == NULL && port->view.rules_version != COMMAND_RULES_VERSION_MIN &&
        port->view.rules_version < rules_served(port->world.replica)) {
        return "the cluster version is too old for this node's clients";
    }
    if (obstacle != NULL || port->has_caught_up || !judgement_find_lag(&port->view, &lag)) {
        return obstacle;
    }
    port->has_caught_up = lag == 0;
    return port->has_caught_up ? NULL : "this node does not have yet what the leader has";
}

static void answer_ready(struct http_port *port, struct evhttp_request *request)
{
    replica_fill_view(port->world.replica, 0, &port->view);
    const char *obstacle = find_obstacle(port);
    send_line(request, obstacle == NULL ? HTTP_OK : HTTP_SERVUNAVAIL, obstacle == NULL ? "ready" : obstacle);
}

static const char *find_header(struct evhttp_request *request, const char *name)
{
    return evhttp_find_header(evhttp_request_get_input_headers(request), name);
}

static void answer_status(struct http_port *port, struct evhttp_request *request)
{
    const char *host = find_header(request, "Host");
    replica_fill_view(port->world.replica, 0, &port->view);
    if (find_header(request, "Authorization") == NULL && host != NULL &&
        !http_host_is_ours(host, &port->view)) {
        send_line(
            request, 403,
            "No node has the name in this address. Use an IP address, or announce the name: http-listen "
            "HOST:PORT@NAME:PORT.");
        return;
    }
    port->view.reader = port->reader;
    verdict_make(&port->verdict, &port->view);
    status_json_write(&port->text, &port->view, &port->verdict);
    send_answer(request, HTTP_OK, "application/json", byte_buffer_front(&port->text),
                byte_buffer_size(&port->text));
    byte_buffer_deinit(&port->text);
}

static void answer_metrics(struct http_port *port, struct evhttp_request *request)
{
    replica_fill_view(port->world.replica, 0, &port->view);
    metrics_write(&port->text, &port->view);
    send_answer(request, HTTP_OK, "text/plain; version=0.0.4; charset=utf-8", byte_buffer_front(&port->text),
                byte_buffer_size(&port->text));
    byte_buffer_deinit(&port->text);
}

static void answer_page(struct http_port *port, struct evhttp_request *request)
{
    add_header(request, "Content-Security-Policy", port->page_policy);
    add_header(request, "Referrer-Policy", "no-referrer");
    send_answer(request, HTTP_OK, "text/html; charset=utf-8", http_page, (size_t)(http_page_end - http_page));
}

static const struct route {
    const char *path, *what;
    void (*answer)(struct http_port *port, struct evhttp_request *request);
    bool has_data; /* only for who may run INFO */
} routes[] = {
    {"/", "a page that shows the cluster", answer_page, false},
    {"/live", "200 while this node runs", answer_live, false},
    {"/ready", "200 while it can serve clients, else 503", answer_ready, false},
    {"/metrics", "the numbers of this node, for Prometheus", answer_metrics, true},
    {"/status.json", "the state of the cluster", answer_status, true},
};
enum { ROUTES_COUNT = sizeof routes / sizeof *routes };

static const struct route *find_route(struct evhttp_request *request)
{
    const char *path = evhttp_uri_get_path(evhttp_request_get_evhttp_uri(request));
    for (size_t i = 0; path != NULL && i < ROUTES_COUNT; i++) {
        if (strcmp(path, routes[i].path) == 0) {
            return &routes[i];
        }
    }
    return NULL;
}

static void answer_unknown(struct evhttp_request *request)
{
    char text[1024] = "There is no such page. There are:\n";
    size_t size = strlen(text);
    for (size_t i = 0; i < ROUTES_COUNT; i++) {
        size +=
            (size_t)snprintf(text + size, sizeof text - size, "  %-14s %s\n", routes[i].path, routes[i].what);
    }
    assert(size < sizeof text);
    send_answer(request, HTTP_NOTFOUND, TYPE_TEXT, text, size);
}

/* ---- logins -------------------------------------------------------------------------------------- */

/* False: it has to wait. */
static bool try_answer(struct http_port *port, struct asker *asker)
{
    struct evhttp_request *request = asker->request;
    const enum http_login login = http_login_look(&asker->login);
    const bool has_turn = login != HTTP_LOGIN_ALLOWED || port->answers_left > 0;
    const bool awaits_names = login == HTTP_LOGIN_ALLOWED && asker->route->answer == answer_status &&
                              replica_client_awaits_names(asker->login.client);
    if ((login == HTTP_LOGIN_WAITS || !has_turn || awaits_names) && !port->is_closing) {
        return false;
    }
    switch (login) {
    case HTTP_LOGIN_ALLOWED:
        port->answers_left -= has_turn;
        port->reader = replica_client_as_reader(asker->login.client);
        asker->route->answer(port, request);
        break;
    case HTTP_LOGIN_NEEDED:
        add_header(request, "WWW-Authenticate", "Basic realm=\"kvd\", charset=\"UTF-8\"");
        send_line(request, 401, "Name and password of a user of kvd who may run INFO are needed.");
        break;
    case HTTP_LOGIN_FORBIDDEN:
        send_line(request, 403, "This user may not run INFO, so he may not see this.");
        break;
    case HTTP_LOGIN_WAITS:
    case HTTP_LOGIN_UNKNOWN:
        send_line(request, HTTP_SERVUNAVAIL, "This node cannot tell now who may see this. Try again.");
        break;
    }
    http_login_end(&asker->login, port->world.replica);
    return true;
}

static void ask(struct http_port *port, struct evhttp_request *request, const struct route *route,
                const struct client_info *info)
{
    struct asker asker = {.request = request, .route = route};
    const char *authorization = find_header(request, "Authorization");
    if (!http_login_begin(&asker.login, port->world.replica, info, (char *)(uintptr_t)authorization)) {
        send_line(request, HTTP_BADREQUEST,
                  "Authorization is not of the form: Basic, and NAME:PASSWORD in Base64.");
        return;
    }
    if (!try_answer(port, &asker)) {
        if (port->askers_count == HTTP_GUESTS_MAX) { /* of connections that have gone, too */
            http_login_end(&asker.login, port->world.replica);
            send_line(request, HTTP_SERVUNAVAIL, "Too many logins are under way. Try again.");
            return;
        }
        port->askers[port->askers_count++] = asker;
    }
}

/* ---- requests ------------------------------------------------------------------------------------ */

/* A page that another node served goes on here when that node dies. Its browser lets it read our answers only
 * if we say so, and we do if it names this cluster: foreign sites cannot. True: it did. */
static bool welcome_page(struct http_port *port, struct evhttp_request *request)
{
    static const char name[] = "cluster=";
    const char *query = evhttp_uri_get_query(evhttp_request_get_evhttp_uri(request));
    if (query == NULL || strncmp(query, name, strlen(name)) != 0) {
        return false;
    }
    if (!port->view.formed) { /* from then on it is the same cluster */
        replica_fill_view(port->world.replica, 0, &port->view);
    }
    if (!port->view.formed || strcmp(query + strlen(name), port->view.cluster_id) != 0) {
        return false;
    }
    add_header(request, "Access-Control-Allow-Origin", "*");
    return true;
}

/* Before evhttp closes the socket: it does not tell the other side by TLS. */
static void on_close(struct evhttp_connection *connection, void *context)
{
    SSL *ssl = bufferevent_openssl_get_ssl(evhttp_connection_get_bufferevent(connection));
    (void)context;
    (void)SSL_shutdown(ssl);
    ERR_clear_error();
}

static void on_request(struct evhttp_request *request, void *context)
{
    const struct door *door = context;
    struct http_port *port = door->port;
    if (door->is_encrypted) {
        evhttp_connection_set_closecb(evhttp_request_get_connection(request), on_close, NULL);
    }
    const enum evhttp_cmd_type method = evhttp_request_get_command(request);
    port->world.begin_turn(port->world.context);
    const struct route *route = find_route(request);
    const bool is_page = route != NULL && route->has_data && welcome_page(port, request);
    if (method == EVHTTP_REQ_OPTIONS && is_page) { /* may it send a password? */
        add_header(request, "Access-Control-Allow-Headers", "Authorization");
        send_line(request, HTTP_OK, "GET and HEAD are possible here, with Authorization.");
        return;
    }
    if (method != EVHTTP_REQ_GET && method != EVHTTP_REQ_HEAD) {
        add_header(request, "Allow", "GET, HEAD");
        send_line(request, HTTP_BADMETHOD, "Only GET and HEAD are possible here.");
        return;
    }
    if (route == NULL) {
        answer_unknown(request);
        return;
    }
    if (!route->has_data) {
        route->answer(port, request);
        return;
    }
    struct bufferevent *guest = evhttp_connection_get_bufferevent(evhttp_request_get_connection(request));
    struct client_info info = {0};
    const char *denial = port->world.greet(port->world.context, bufferevent_getfd(guest), &info);
    info.is_own = true;
    if (denial != NULL) {
        send_line(request, 403, denial);
        return;
    }
    ask(port, request, route, &info);
}

/* ---- connections --------------------------------------------------------------------------------- */

static struct bufferevent *on_connection(struct event_base *base, void *context)
{
    struct door *door = context;
    struct http_port *port = door->port;
    struct bufferevent *guest =
        door->is_encrypted
            ? bufferevent_openssl_socket_new(base, -1, port->world.open_session(port->world.context),
                                             BUFFEREVENT_SSL_ACCEPTING, BEV_OPT_CLOSE_ON_FREE)
            : bufferevent_socket_new(base, -1, BEV_OPT_CLOSE_ON_FREE);
    if (guest == NULL) {
        abort();
    }
    bufferevent_setwatermark(guest, EV_READ, 0, INPUT_BYTES_MAX);
    http_guests_add(&port->guests, guest);
    if (++door->accepted == ACCEPTED_IN_TURN_MAX) {
        (void)evconnlistener_disable(evhttp_bound_socket_get_listener(door->socket));
    }
    return guest;
}

/* There are no more file descriptors, for example. evhttp has taken the place of our context. */
static void on_accept_failed(struct evconnlistener *listener, void *context)
{
    (void)context;
    (void)evconnlistener_disable(listener);
}

void http_port_listen(struct http_port *port, int file, bool is_encrypted)
{
    assert(port->doors_count < DOORS_MAX);
    struct door *door = &port->doors[port->doors_count++];
    struct evconnlistener *listener = evconnlistener_new(
        port->world.base, NULL, NULL, LEV_OPT_CLOSE_ON_FREE | LEV_OPT_CLOSE_ON_EXEC, BACKLOG, file);
    *door = (struct door){.port = port, .http = evhttp_new(port->world.base), .is_encrypted = is_encrypted};
    if (door->http == NULL || listener == NULL) {
        abort();
    }
    door->socket = evhttp_bind_listener(door->http, listener);
    if (door->socket == NULL) {
        abort();
    }
    evconnlistener_set_error_cb(listener, on_accept_failed);
    evhttp_set_bevcb(door->http, on_connection, door);
    evhttp_set_gencb(door->http, on_request, door);
    evhttp_set_allowed_methods(door->http, UINT16_MAX); /* on_request() says what is wrong */
    evhttp_set_max_headers_size(door->http, HEADERS_BYTES_MAX);
    evhttp_set_max_body_size(door->http, BODY_BYTES_MAX);
    evhttp_set_timeout(door->http, SILENCE_S_MAX);
}

void http_port_close_doors(struct http_port *port)
{
    port->is_closing = true;
    for (uint32_t i = 0; i < port->doors_count; i++) {
        if (port->doors[i].socket != NULL) {
            evhttp_del_accept_socket(port->doors[i].http, port->doors[i].socket);
            port->doors[i].socket = NULL;
        }
    }
}

/* ---- the turn ------------------------------------------------------------------------------------ */

/* The loop has only to wake up. */
static void on_answers_timer(evutil_socket_t file, short what, void *context)
{
    struct http_port *port = context;
    (void)file;
    (void)what;
    port->world.begin_turn(port->world.context);
}

static void answer_askers(struct http_port *port)
{
    uint32_t waiting = 0;
    for (uint32_t i = 0; i < port->askers_count; i++) {
        if (!try_answer(port, &port->askers[i])) {
            port->askers[waiting++] = port->askers[i];
        }
    }
    port->askers_count = waiting;
}

void http_port_end_turn(struct http_port *port, uint64_t now_ms)
{
    const bool is_pause_over = now_ms >= port->pause_ends_ms;
    if (now_ms >= port->answers_until_ms) {
        port->answers_left = ANSWERS_MAX;
        port->answers_until_ms = now_ms + ANSWERS_MS;
    }
    answer_askers(port);
    if (port->askers_count > 0 && !evtimer_pending(&port->answers_timer, NULL) &&
        evtimer_add(&port->answers_timer, &(struct timeval){.tv_usec = ANSWERS_MS * 1000}) != 0) {
        abort();
    }
    http_guests_sweep(&port->guests);
    for (uint32_t i = 0; i < port->doors_count; i++) {
        struct door *door = &port->doors[i];
        if (door->socket != NULL && (is_pause_over || door->accepted >= ACCEPTED_IN_TURN_MAX)) {
            (void)evconnlistener_enable(evhttp_bound_socket_get_listener(door->socket));
        }
        door->accepted = 0;
    }
    if (is_pause_over) {
        port->pause_ends_ms = now_ms + PAUSE_MS;
    }
}

/* ---- the port ------------------------------------------------------------------------------------ */

struct http_port *http_port_create(const struct http_port_world *world)
{
    struct http_port *port = allocate_zeroed(1, sizeof *port);
    port->world = *world;
    port->answers_left = ANSWERS_MAX;
    if (evtimer_assign(&port->answers_timer, world->base, on_answers_timer, port) != 0) {
        abort();
    }
    port->page_policy = http_page_make_policy(http_page, (size_t)(http_page_end - http_page));
    return port;
}

void http_port_destroy(struct http_port *port)
{
    if (port == NULL) {
        return;
    }
    http_port_close_doors(port);
    answer_askers(port);
    (void)evtimer_del(&port->answers_timer);
    for (uint32_t i = 0; i < port->doors_count; i++) {
        evhttp_free(port->doors[i].http);
    }
    http_guests_deinit(&port->guests);
    free(port->page_policy);
    free(port);
}
