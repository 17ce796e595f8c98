/* vitals_codec.h: the body of VITALS, to bytes and back. For bus_codec.c, which frames it. Pure. */
#ifndef VITALS_CODEC_H
#define VITALS_CODEC_H

#include "bus_message.h"
#include "byte_buffer.h"
#include "byte_cursor.h"

void vitals_codec_encode(struct byte_buffer *out, const struct bus_vitals *vitals);
/* False: it is not understood. *vitals is zeroed by the caller. */
bool vitals_codec_decode(struct cursor *cursor, struct bus_vitals *vitals)
    __attribute__((warn_unused_result));

#endif
