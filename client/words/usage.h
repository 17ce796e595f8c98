/* usage.h: what `kvcli --help` prints. */
#ifndef USAGE_H
#define USAGE_H

#include "byte_buffer.h"

void usage_append(struct byte_buffer *text);

#endif
