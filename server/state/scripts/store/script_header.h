/* script_header.h: the first line of a script or of a library, if it begins with "#!":
 *
 *   #!lua flags=no-writes,allow-oom        a script for EVAL
 *   #!lua name=mylib                       a library of functions
 */
#ifndef SCRIPT_HEADER_H
#define SCRIPT_HEADER_H

#include "resp_parser.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { SCRIPT_HEADER_ERROR_BYTES = 256 };

struct script_header {
    size_t size;    /* without the line's end, which stays with the code: so its lines keep their numbers */
    uint32_t flags; /* of a script */
    char *name;     /* of a library; the caller frees it */
    char error[SCRIPT_HEADER_ERROR_BYTES]; /* what is wrong with the line, without a code */
};

/* False: header->error says why. */
bool script_header_read(struct script_header *header, const struct argument *text);
bool script_header_read_library(struct script_header *header, const struct argument *text);

#endif
