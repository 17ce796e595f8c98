/* report_codec.h: the body of a REPORT. A part of bus_codec.h. */
#ifndef REPORT_CODEC_H
#define REPORT_CODEC_H

#include "bus_fields.h"

void report_codec_encode(struct byte_buffer *out, const struct bus_report *report);
bool report_codec_decode(struct cursor *cursor, struct bus_report *report);

#endif
