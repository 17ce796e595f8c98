/* http_guests.h: the connections of the HTTP port, whose number is bounded.
 *
 * evhttp frees connections without a word. So this holds a reference to each, and looks once in a turn which
 * of them nobody listens to any more.
 */
#ifndef HTTP_GUESTS_H
#define HTTP_GUESTS_H

#include <stdint.h>

enum { HTTP_GUESTS_MAX = 64 };

struct bufferevent;

struct http_guests {
    uint32_t count;
    struct bufferevent *list[HTTP_GUESTS_MAX]; /* the oldest first */
};

/* If there are too many, the oldest leaves: whoever comes gets in, as an orchestrator's probe must. */
void http_guests_add(struct http_guests *guests, struct bufferevent *guest);
/* Lets go of those that have ended. Before the loop waits again. */
void http_guests_sweep(struct http_guests *guests);
/* All. After evhttp has let go of them. */
void http_guests_deinit(struct http_guests *guests);

#endif
