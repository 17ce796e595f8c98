/* sim_dial.h: the one way in which clients of all kinds connect.
 *
 * A client names a node. As the knobs say, it may come to a gateway instead, log in, and speak RESP3. It sees
 * nothing of that: the replies to these first requests are taken here, and the others are given the shape
 * that they have in RESP2. In a run with caches, some of those in RESP3 also switch CLIENT TRACKING on, so
 * that tracking meets all commands.
 */
#ifndef SIM_DIAL_H
#define SIM_DIAL_H

#include "sim_connection.h"

/* What is not left to chance. {0}: nothing. */
struct sim_wishes {
    enum { SIM_WAY_ANY, SIM_WAY_DIRECT, SIM_WAY_GATEWAY, SIM_WAY_SECOND_GATEWAY } way;
    struct sim_gateway *gateway; /* NULL: as `way` says */
    const char *host;            /* as a gateway sees it; NULL: that of all others */
    bool takes_any_gateway;      /* also the one that keeps subscribers, and whose writes may be uploaded */
    bool is_slow;                /* at times its socket takes no replies */
    bool has_own_login;
    bool has_own_protocol; /* it says HELLO itself */
    bool never_tracks;     /* a node that is cut off closes those who do */
    bool is_monitor;
    uint8_t database;
    uint32_t upload_bytes; /* of struct client_info */
};

/* Makes the user that clients log in as. */
void sim_dial_start(struct sim *sim);

/* False: the node is down, or may not know the database yet. */
bool sim_dial_is_possible(const struct sim_node *node, const struct sim_wishes *wishes);
/* The node is not down. The connection lives as long as the run. The caller says who is told of it. */
struct sim_connection *sim_dial(struct sim_node *node, bool is_plain, const struct sim_wishes *wishes);
/* To the same node, or the same gateway. */
struct sim_connection *sim_dial_beside(const struct sim_connection *other, const struct sim_wishes *wishes);
/* False: no whole one has arrived. */
bool sim_dial_next_answer(struct sim_connection *connection, struct answer *answer);

/* Of the user that clients log in as. No monitor may show it. */
#define SIM_DIAL_PASSWORD "sesame"

#endif
