/* gateway_peer.h: where an application's connection comes from. */
#ifndef GATEWAY_PEER_H
#define GATEWAY_PEER_H

#include "gateway_frames.h"

struct gateway_peer {
    char host[GATEWAY_APPLICATION_HOST_BYTES]; /* as in struct lane_origin */
    uint16_t port;
    uint8_t flags; /* ORIGIN_ bits */
};

#endif
