/* request_memory.h: how much memory one request may take: the setting request-memory.
 *
 * It counts the reply, the elements that a command copies while it works, and what the request has added to
 * the draft. The limit is a node's own, so it never holds for a write that is in the log: all nodes must
 * carry that out alike. A write that may be too large is tried on a draft first
 * (server/replica/session/request/write_preflight.c).
 */
#ifndef REQUEST_MEMORY_H
#define REQUEST_MEMORY_H

#include "command.h"

enum {
    REQUEST_MEMORY_PER_ITEM = 64, /* that a command copies, beside its bytes: to sort it, or to find it */
    REQUEST_MEMORY_ERROR_BYTES = 160,
};

struct request_memory {
    uint64_t bytes_max;
    size_t reply_begin;    /* in the reply's buffer */
    uint64_t draft_before; /* map_draft_bytes() when the request began */
    uint64_t kept_bytes;   /* by the command that runs */
    bool is_in_log;        /* only the reads inside have the limit, and only if their reply is not kept */
    bool is_exceeded;
    char error[REQUEST_MEMORY_ERROR_BYTES]; /* if it is */
};

/* Cheaper than an initializer: the error is left as it is. */
static inline void request_memory_init(struct request_memory *memory, uint64_t bytes_max, size_t reply_begin)
{
    memory->bytes_max = bytes_max;
    memory->reply_begin = reply_begin;
    memory->draft_before = memory->kept_bytes = 0;
    memory->is_in_log = memory->is_exceeded = false;
}

/* The command is about to keep so many more bytes until it ends; 0 only checks. False: that is too much,
 * and context->refusal says so. */
bool request_memory_take(struct command_context *context, uint64_t bytes);
/* The same for bytes that it is about to add to its reply or to the draft, where they are counted. */
bool request_memory_has(struct command_context *context, uint64_t bytes);
/* The command has freed all that it kept. */
static inline void request_memory_release(struct command_context *context)
{
    if (context->memory != NULL) {
        context->memory->kept_bytes = 0;
    }
}

/* What it may still take; UINT64_MAX: it has no limit. */
uint64_t request_memory_left(const struct command_context *context);
/* Sets `is_exceeded`, and returns the error. */
const char *request_memory_exceed(struct request_memory *memory);

#endif
