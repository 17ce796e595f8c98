/* key_scan.h: goes through all keys of a database, or those that match --pattern, in steps of SCAN.
 *
 * A cursor is valid on every node, so the walk goes on when one is lost.
 */
#ifndef KEY_SCAN_H
#define KEY_SCAN_H

#include "cluster_client.h"
#include "options.h"

#include <stdio.h>

struct key_scan {
    struct cluster_client client; /* may be used between two steps */
    const struct options *options;
    char cursor[32];
    bool is_done;
};

/* `cancel_fd` as in deadline.h. */
void key_scan_init(struct key_scan *scan, const struct options *options, int cancel_fd);
void key_scan_deinit(struct key_scan *scan);
/* One step. *keys becomes an array, which the caller deinits. False: *failure says why there is none; the
 * caller deinits that. */
bool key_scan_next(struct key_scan *scan, struct answer *keys, struct cluster_result *failure)
    __attribute__((warn_unused_result));
/* Says what went wrong. Returns the exit code, which is not 0. */
int key_scan_report(struct key_scan *scan, const struct cluster_result *failure, FILE *errors);

#endif
