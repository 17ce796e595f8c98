/* gateway_http.c: see gateway_http.h. */
#include "gateway_http.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { HEADERS_BYTES_MAX = 16 * 1024, SILENCE_S_MAX = 10 };

static void write_metrics(const struct gateway_numbers *numbers, struct evbuffer *body)
{
    const struct {
        const char *name;
        uint64_t value;
        const char *help;
    } metrics[] = {
        {"kvd_gateway_ready", numbers->is_ready, "1 while its node can serve."},
        {"kvd_gateway_locked_out", numbers->is_locked_out,
         "1 while it could not log in again at a failover."},
        {"kvd_gateway_clients", numbers->clients, "Connections of applications."},
        {"kvd_gateway_memory_bytes", numbers->memory_bytes, "Of requests and replies."},
        {"kvd_gateway_clients_total", numbers->clients_total, "Connections that were accepted."},
        {"kvd_gateway_requests_total", numbers->requests_total, "Requests that were answered."},
        {"kvd_gateway_failovers_total", numbers->failovers_total, "Times that it attached again."},
        {"kvd_gateway_recovered_total", numbers->recovered_total,
         "Requests in flight that were answered from kept replies."},
        {"kvd_gateway_resent_total", numbers->resent_total, "Requests in flight that were sent again."},
        {"kvd_gateway_taken_over_total", 0, "Always 0. Kept for compatibility."},
        {"kvd_gateway_unknown_total", numbers->unknown_total, "Writes that got -UNKNOWN."},
        {"kvd_gateway_refused_total", numbers->refused_total, "Requests that got -CLUSTERDOWN."},
        {"kvd_gateway_overdue_total", numbers->overdue_total,
         "Requests that got an error or nil because their library would give up: see library-timeouts."},
        {"kvd_gateway_dropped_clients_total", numbers->dropped_clients_total,
         "Connections that it had to close."},
    };
    for (size_t i = 0; i < sizeof metrics / sizeof metrics[0]; i++) {
        const char *name = metrics[i].name;
        (void)evbuffer_add_printf(body, "# HELP %s %s\n# TYPE %s %s\n%s %" PRIu64 "\n", name, metrics[i].help,
                                  name, strstr(name, "_total") != NULL ? "counter" : "gauge", name,
                                  metrics[i].value);
    }
}

static void on_request(struct evhttp_request *request, void *context)
{
    const struct gateway_http *http = context;
    const char *path = evhttp_uri_get_path(evhttp_request_get_evhttp_uri(request));
    struct evbuffer *body = evhttp_request_get_output_buffer(request);
    int code = HTTP_OK;
    if (path != NULL && strcmp(path, "/metrics") == 0) {
        write_metrics(http->numbers, body);
    } else if (path != NULL && (strcmp(path, "/live") == 0 || strcmp(path, "/ready") == 0)) {
        code = strcmp(path, "/live") == 0 || http->numbers->is_ready ? HTTP_OK : HTTP_SERVUNAVAIL;
        (void)evbuffer_add_printf(body, "%s\n",
                                  code == HTTP_OK ? "ok" : "no node can serve: see the gateway's log");
    } else {
        code = HTTP_NOTFOUND;
        (void)evbuffer_add_printf(body, "kvd gateway has /live, /ready and /metrics\n");
    }
    if (evhttp_request_get_command(request) == EVHTTP_REQ_HEAD) {
        (void)evbuffer_drain(body, evbuffer_get_length(body));
    }
    (void)evhttp_add_header(evhttp_request_get_output_headers(request), "Content-Type",
                            "text/plain; version=0.0.4; charset=utf-8");
    (void)evhttp_add_header(evhttp_request_get_output_headers(request), "Connection", "close");
    evhttp_send_reply(request, code, NULL, NULL);
}

static struct bufferevent *on_connection(struct event_base *base, void *context)
{
    struct gateway_http *http = context;
    struct bufferevent *guest = bufferevent_socket_new(base, -1, BEV_OPT_CLOSE_ON_FREE);
    if (guest == NULL) {
        abort();
    }
    http_guests_add(&http->guests, guest);
    return guest;
}

void gateway_http_open(struct gateway_http *http, struct event_base *base, int file,
                       const struct gateway_numbers *numbers)
{
    http->server = evhttp_new(base);
    http->numbers = numbers;
    if (http->server == NULL || evhttp_accept_socket(http->server, file) != 0) {
        abort();
    }
    evhttp_set_bevcb(http->server, on_connection, http);
    evhttp_set_gencb(http->server, on_request, http);
    evhttp_set_allowed_methods(http->server, EVHTTP_REQ_GET | EVHTTP_REQ_HEAD);
    evhttp_set_max_headers_size(http->server, HEADERS_BYTES_MAX);
    evhttp_set_max_body_size(http->server, 0);
    evhttp_set_timeout(http->server, SILENCE_S_MAX);
}

void gateway_http_close(struct gateway_http *http)
{
    if (http->server != NULL) {
        evhttp_free(http->server);
    }
    http_guests_deinit(&http->guests);
}
