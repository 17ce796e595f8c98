/* condition_codec.h: the body of CONDITION. See condition_codec.c. */
#ifndef CONDITION_CODEC_H
#define CONDITION_CODEC_H

#include "byte_buffer.h"
#include "member_condition.h"

void condition_codec_encode(struct byte_buffer *out, const struct member_condition *condition);
/* False: it is malformed, and *condition is of no use. */
bool condition_codec_decode(const uint8_t *bytes, size_t size, struct member_condition *condition);

#endif
