/* sentinel_events.h: what Sentinel's clients hear of changes. See sentinel_events.c. */
#ifndef SENTINEL_EVENTS_H
#define SENTINEL_EVENTS_H

#include "resp_parser.h"

struct replica;

/* At the end of each turn, before clients are sent away. */
void sentinel_events_tick(struct replica *replica);
/* Clients connect to addresses that they hear on this channel. So no client may publish on it. */
bool sentinel_events_own(const struct argument *channel);

#endif
