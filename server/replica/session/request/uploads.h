/* uploads.h: sends the pieces of this node's large writes (upload.h).
 *
 * The request stays first in its client's queue meanwhile. Its pieces are internal writes, so they keep their
 * order and survive a change of leader. Few are in flight at a time, and none while the write buffer is short
 * of room: other clients' writes come first.
 */
#ifndef UPLOADS_H
#define UPLOADS_H

#include "client.h"
#include "command_call.h"
#include "upload.h"

enum { UPLOAD_PIECE_BYTES = 128 * MAP_NODE_PIECE_BYTES };

/* Larger requests are uploaded. */
static inline uint64_t uploads_threshold_bytes(const struct replica_client *client)
{
    return client->info.upload_bytes != 0 ? client->info.upload_bytes
                                          : MAP_VALUE_BYTES_MAX + UPLOAD_PIECE_BYTES;
}

enum upload_step {
    UPLOAD_GOES_ON,  /* replica_wake() follows */
    UPLOAD_IS_WHOLE, /* *last is to be proposed in place of the request; it is valid until the next call */
    UPLOAD_FAILS,
};

#define ERROR_UPLOAD "TRYAGAIN the large request was interrupted several times, and was not carried out"

/* For the client's first request, whose slot has it encoded. */
enum upload_step uploads_continue(struct replica_client *client, const struct command_call *call,
                                  struct command_call *last);

/* Its first request is being sent, and need not be looked at. */
bool uploads_hold(const struct replica_client *client);

#endif
