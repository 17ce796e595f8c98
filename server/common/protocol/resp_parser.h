/* resp_parser.h: requests as clients send them: RESP arrays of bulk strings, and inline commands.
 *
 * What it is: pure. Bytes and limits in; "need more", "a request" or "an error" out. It knows no connection,
 * no configuration and no command. It does not scan bytes twice when a request arrives in pieces.
 *
 * Rules: https://redis.io/docs/reference/protocol-spec/ ("Sending commands", "Inline commands"); error
 * texts are those of Redis ("Protocol error: invalid multibulk length", "... invalid bulk length",
 * "... expected '$', got 'x'", "... too big mbulk count string", "... too big bulk count string",
 * "... unbalanced quotes in request", "... too big inline request").
 *
 * As in Redis, of the two bytes behind a count, a length or a bulk only the first CR is looked at, if any;
 * and a line is too long when so much of it is there without an end: one that arrives whole may be longer.
 *
 * A request that exceeds a limit, but says how long it is, does not end the connection: it is refused at
 * once, and what comes of it is thrown away as it arrives.
 *
 * An inline line whose first word is "POST" or begins with "Host:", in any case, is refused
 * (RESP_PARSER_FORBIDDEN): somebody's browser was tricked into talking to us. The beginning of a TLS
 * handshake is an error at once.
 */
#ifndef RESP_PARSER_H
#define RESP_PARSER_H

#include "byte_buffer.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct argument {
    const uint8_t *bytes;
    size_t size;
};

static inline struct argument argument_of_text(const char *text)
{
    return (struct argument){.bytes = (const uint8_t *)text, .size = strlen(text)};
}

static inline struct argument argument_of_buffer(const struct byte_buffer *buffer)
{
    return (struct argument){byte_buffer_front(buffer), byte_buffer_size(buffer)};
}

/* For bytes that are the caller's own, and only lent as const. */
static inline void argument_wipe(struct argument secret)
{
    if (secret.size > 0) {
        explicit_bzero((void *)(uintptr_t)secret.bytes, secret.size);
    }
}

enum { RESP_STRANGER_ARGUMENTS_MAX = 10, RESP_STRANGER_BULK_BYTES_MAX = 16 * 1024 };

struct resp_limits {
    size_t inline_bytes_max;  /* 64 KiB in Redis */
    uint32_t arguments_max;   /* of one request */
    size_t bulk_bytes_max;    /* of one argument */
    size_t request_bytes_max; /* of all arguments of one request together */
    size_t bulk_bytes_spare;  /* an argument may exceed bulk_bytes_max by so much; the caller looks at it */
};

/* What a client may announce: as in Redis, and the frame of DUMP. */
enum { RESP_BULK_BYTES_ANNOUNCED_MAX = 512 * 1024 * 1024 + 16 };

enum resp_parser_result {
    RESP_PARSER_NEED_MORE, /* *consumed bytes may be dropped all the same: they were thrown away */
    RESP_PARSER_REQUEST,   /* *consumed bytes were one request (count may be 0: an empty line or "*0") */
    RESP_PARSER_ERROR,     /* parser->error is the text; answer "-ERR <text>", and close unless ->skipping */
    RESP_PARSER_FORBIDDEN, /* close without an answer */
};

struct resp_parser {
    struct resp_limits limits;
    bool is_stranger; /* who has yet to log in may only send what that takes, as in Redis */
    /* The result: views into the given bytes (or, for inline requests, into the parser's own memory), valid
     * until the next call or until the given bytes move. */
    struct argument *arguments;
    uint32_t arguments_count;
    char error[128];
    /* The rest of the request is thrown away. After an error: it concerns this request only, for which there
     * was no room; go on feeding from the same byte. */
    bool skipping;
    /* private */
    uint32_t arguments_capacity;
    size_t *offsets; /* of the arguments found so far, from the start of the request */
    bool in_array;
    uint32_t arguments_expected;
    bool bulk_size_known;
    size_t bulk_size;
    size_t position; /* bytes of the request already understood */
    size_t scanned;  /* bytes in which no line end was found yet; 0 or > position */
    size_t request_bytes;
    size_t skip_bytes; /* of the present bulk and its end, while skipping; arguments_expected are left then */
    struct byte_buffer inline_bytes;
};

void resp_parser_init(struct resp_parser *parser, const struct resp_limits *limits);
void resp_parser_deinit(struct resp_parser *parser);

/* `bytes` starts at the first byte of the present request each time, and holds all that has arrived of it.
 * The caller drops *consumed bytes before the next call. */
enum resp_parser_result resp_parser_feed(struct resp_parser *parser, const uint8_t *bytes, size_t size,
                                         size_t *consumed) __attribute__((warn_unused_result));

/* Throws the present, unfinished request away: its memory now, and the rest as it arrives. Then it is one
 * without arguments. */
void resp_parser_skip(struct resp_parser *parser);

/* Overwrites a request that had a secret: its bytes, and the copy that an inline request has. */
void resp_parser_wipe(const struct resp_parser *parser, const uint8_t *bytes, size_t size);

/* How many bytes the present, unfinished request will have at least, as far as the argument that is arriving:
 * for reading large bulks in one go. At most limits.bulk_bytes_max + limits.bulk_bytes_spare + 2
 * above what was given so far. */
size_t resp_parser_bytes_wanted(const struct resp_parser *parser);

/* The memory that the arguments found so far take beside their bytes: of many short ones it is a multiple of
 * what arrived. */
size_t resp_parser_memory_bytes(const struct resp_parser *parser);

#endif
