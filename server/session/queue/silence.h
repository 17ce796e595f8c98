/* silence.h: CLIENT REPLY: requests that get no answer. See silence.c. */
#ifndef REPLICA_SILENCE_H
#define REPLICA_SILENCE_H

#include "resp_parser.h"

#include <stdbool.h>
#include <stdint.h>

/* The state of one connection. */
struct silence {
    bool off;        /* after CLIENT REPLY OFF, until ON or RESET */
    bool skips_next; /* directly after CLIENT REPLY SKIP */
};

/* True: the next request of the connection gets no answer. `arguments`: NULL if it is not carried out. */
bool silence_covers(struct silence *silence, const struct argument *arguments, uint32_t count);

#endif
