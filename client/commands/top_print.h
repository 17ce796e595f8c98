/* top_print.h: the reply to RAFT TOP as tables. Pure. */
#ifndef TOP_PRINT_H
#define TOP_PRINT_H

#include "byte_buffer.h"

#include <cjson/cJSON.h>

struct top_layout {
    const char *order;       /* "calls", "time" or "bytes" */
    unsigned lines, columns; /* of the terminal; 0: there is none */
};

void top_print(struct byte_buffer *text, const cJSON *top, const struct top_layout *layout);

#endif
