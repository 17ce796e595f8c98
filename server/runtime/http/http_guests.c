/* http_guests.c: see http_guests.h. */
#include "http_guests.h"

#include <assert.h>
#include <event2/bufferevent.h>
#include <stdbool.h>
#include <stddef.h>

/* Its owner takes its callbacks away when it frees it. */
static bool has_ended(struct bufferevent *guest)
{
    bufferevent_event_cb on_event = NULL;
    bufferevent_getcb(guest, NULL, NULL, &on_event, NULL);
    return on_event == NULL;
}

void http_guests_sweep(struct http_guests *guests)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < guests->count; i++) {
        if (has_ended(guests->list[i])) {
            (void)bufferevent_decref(guests->list[i]);
        } else {
            guests->list[kept++] = guests->list[i];
        }
    }
    guests->count = kept;
}

void http_guests_add(struct http_guests *guests, struct bufferevent *guest)
{
    if (guests->count == HTTP_GUESTS_MAX) {
        http_guests_sweep(guests);
    }
    if (guests->count == HTTP_GUESTS_MAX) { /* evhttp closes what is broken */
        bufferevent_trigger_event(guests->list[0], BEV_EVENT_READING | BEV_EVENT_ERROR, 0);
        http_guests_sweep(guests);
    }
    assert(guests->count < HTTP_GUESTS_MAX);
    bufferevent_incref(guest);
    guests->list[guests->count++] = guest;
}

void http_guests_deinit(struct http_guests *guests)
{
    http_guests_sweep(guests);
    assert(guests->count == 0);
}
