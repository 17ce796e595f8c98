/* lane_opening.h: a client of a gateway comes to this node, new or from another node. */
#ifndef LANE_OPENING_H
#define LANE_OPENING_H

#include "gateway_frames.h"
#include "lane_token.h"

/* What FRAME_OPEN says. */
struct lane_opening {
    struct frame_open open;
    bool is_too_old;
    struct lane_origin origin;
    struct argument token, watched;
};

/* False: the frame breaks the protocol. */
bool lane_opening_read(struct lane_opening *opening, struct frame frame);
struct client_info lane_opening_describe(const struct replica_client *link, uint32_t gateway_id,
                                         const struct lane_opening *opening);
/* Gives the new client its login and its watched keys, or has it closed. `login`: what its gateway knows. */
void lane_opening_admit(struct replica_client *client, const struct lane_opening *opening,
                        struct lane_login *login);
/* Its first flight begins, and restores its state. */
void lane_opening_restore(struct replica_client *client, struct lane_grants grants);
/* That is answered. */
void lane_opening_end(struct replica_client *client);

#endif
