/* silence.h: CLIENT REPLY: requests that get no answer. See silence.c. */
#ifndef REPLICA_SILENCE_H
#define REPLICA_SILENCE_H

#include "byte_buffer.h"
#include "resp_parser.h"

#include <stdbool.h>
#include <stdint.h>

/* The state of one connection. */
struct silence {
    bool off;        /* after CLIENT REPLY OFF, until ON or RESET */
    bool skips_next; /* directly after CLIENT REPLY SKIP */
    bool is_queued;  /* CLIENT REPLY OFF is the last command of the open transaction */
    bool
        /* the reply of that transaction has the OK that Redis sends for the next CLIENT REPLY ON */
        has_said_on;
};

/* True: the next request of the connection gets no answer. `arguments`: NULL if it is not carried out. */
bool silence_covers(struct silence *silence, const struct argument *arguments, uint32_t count);
/* A command was queued. */
void silence_note_queued(struct silence *silence, const struct argument *arguments, uint32_t count);
/* A transaction with `is_queued` is answered. `replies` end with that answer. */
void silence_end_transaction(struct silence *silence, const struct byte_buffer *replies);

#endif
