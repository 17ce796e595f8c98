/* tls_renewal.h: when a node, a gateway or kvcli takes new certificates from its files.
 *
 * Files are written one after the other, so they are read when two looks agree. Refused files are tried again
 * at each look, because a certificate may not be valid yet. Meanwhile the old ones stay.
 */
#ifndef TLS_RENEWAL_H
#define TLS_RENEWAL_H

#include "tls_problem.h"

#include <stdint.h>

enum { TLS_RENEWAL_LOOK_MS = 2000 };

/* Stamps are those of tls_files_stamp(). The owner sets the first three. */
struct tls_renewal {
    /* Reads the files, and uses them if they pass tls_check_renewal(). */
    bool (*load)(void *context, char problem[TLS_PROBLEM_BYTES_MAX]);
    void *context;
    uint64_t loaded_stamp, seen_stamp, refused_stamp;
};

enum tls_news { TLS_NO_NEWS, TLS_RENEWED, TLS_REFUSED };

/* `is_at_once`: the files are known to be whole. TLS_REFUSED comes once for the same files, with
 * `problem`. */
enum tls_news tls_renewal_look(struct tls_renewal *renewal, uint64_t stamp, bool is_at_once,
                               char problem[TLS_PROBLEM_BYTES_MAX]);
/* Whether or not they have changed. */
bool tls_renewal_load(struct tls_renewal *renewal, uint64_t stamp, char problem[TLS_PROBLEM_BYTES_MAX]);

#endif
