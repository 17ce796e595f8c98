/* tls_span.h: when the certificates of a chain are valid, and how old they are at some time. Pure.
 *
 * A certificate ends soon in the last tenth of its life. A CA does so at least in its last 9 days, because
 * all nodes and clients need the new one.
 */
#ifndef TLS_SPAN_H
#define TLS_SPAN_H

#include "tls_problem.h"

#include <stdint.h>

enum { TLS_SPANS_MAX = 24, TLS_SPAN_NAME_BYTES_MAX = 200 };

/* Times are Unix times. */
struct tls_span {
    bool is_ca;
    const char *setting; /* that names its file */
    char name[TLS_SPAN_NAME_BYTES_MAX];
    int64_t first_s, last_s;
    int64_t whole_s; /* its life. If renewed copies of a CA follow each other, that of the last one */
};

struct tls_spans {
    struct tls_span list[TLS_SPANS_MAX];
    uint32_t count;
};

enum tls_age { TLS_AGE_GOOD, TLS_AGE_ENDS_SOON, TLS_AGE_TOO_EARLY, TLS_AGE_EXPIRED }; /* from good to bad */

/* NULL is good. */
enum tls_age tls_span_age(const struct tls_span *span, int64_t now_s);
/* The worst of the CAs, or of the others. Among equals, the first that ends soon. NULL: there is none. */
const struct tls_span *tls_span_find_worst(const struct tls_spans *spans, bool is_ca, int64_t now_s);
/* When the first of them ends; 0: there is none. */
int64_t tls_span_first_end_s(const struct tls_spans *spans);
/* A sentence about one that is not good, which begins with its setting. Always false. */
bool tls_span_say(const struct tls_span *span, int64_t now_s, char problem[TLS_PROBLEM_BYTES_MAX]);

#endif
