/* sentinel.h: which node Sentinel's clients are told to use, and by which address. See sentinel.c. */
#ifndef SENTINEL_H
#define SENTINEL_H

#include "sentinel_view.h"

#include <stdbool.h>
#include <stdint.h>

struct client_info;
struct peer;
struct replica;

/* The member that is named as the master now. */
const struct peer *sentinel_master(const struct replica *replica);
/* A member with a plain listener. */
bool sentinel_can_name(const struct replica *replica, const struct peer *peer);

enum sentinel_role { SENTINEL_FOR_DATA, SENTINEL_FOR_QUESTIONS };
/* False: the member has no such listener for this client, who is a plain one. */
bool sentinel_describe(const struct replica *replica, const struct client_info *client,
                       const struct peer *peer, enum sentinel_role role, struct sentinel_view_node *node);
void sentinel_describe_master(const struct replica *replica, const struct client_info *client,
                              struct sentinel_view_node *node);
/* For a client that asks. */
void sentinel_fill_view(struct replica *replica, const struct client_info *client,
                        struct sentinel_view *view);

#endif
