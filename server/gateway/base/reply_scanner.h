/* reply_scanner.h: finds where replies end, without building them. It looks at each byte once, however
 * they arrive.
 */
#ifndef REPLY_SCANNER_H
#define REPLY_SCANNER_H

#include "resp_parser.h"

/* {0} is ready. */
struct reply_scanner {
    size_t at;              /* where the next line begins; it may lie beyond what has arrived */
    size_t searched;        /* bytes of that line that hold no end */
    uint64_t missing_count; /* values that the reply still needs */
};

enum reply_scan { REPLY_SCAN_NEEDS_MORE, REPLY_SCAN_WHOLE, REPLY_SCAN_BROKEN };

/* `bytes` begin with the same reply or note (gateway_frames.h) each time, until it is whole. Then *size is
 * set. */
enum reply_scan reply_scanner_feed(struct reply_scanner *scanner, struct argument bytes, size_t *size);
/* Of a whole note that has the form of a bulk string. */
struct argument reply_scanner_content(struct argument note);

#endif
