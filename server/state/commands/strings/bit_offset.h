/* bit_offset.h: offsets of bits, as clients name them. For the folder's own files. */
#ifndef BIT_OFFSET_H
#define BIT_OFFSET_H

#include "resp_parser.h"

#include <stddef.h>
#include <stdint.h>

#define BIT_OFFSET_MAX UINT32_MAX /* as in Redis */

/* A number, or "#number" if `width` is not 0: then it counts fields of that many bits. NULL, or the error. */
const char *bit_offset_parse(const struct argument *word, unsigned width, uint64_t *offset);

#endif
