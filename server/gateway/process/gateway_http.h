/* gateway_http.h: the probes and metrics of a gateway. */
#ifndef GATEWAY_HTTP_H
#define GATEWAY_HTTP_H

#include "gateway.h"
#include "http_guests.h"

#include <event2/http.h>

/* {0} is closed. */
struct gateway_http {
    struct evhttp *server;
    struct http_guests guests; /* the owner sweeps them once in a turn */
    const struct gateway_numbers *numbers;
};

/* Takes over the listening socket. */
void gateway_http_open(struct gateway_http *http, struct event_base *base, int file,
                       const struct gateway_numbers *numbers);
void gateway_http_close(struct gateway_http *http);

#endif
