/* example_requests.h: a request for each command and subcommand, made from the syntax in its row. They leave
 * the members, users and clients of a cluster as they are. */
#ifndef EXAMPLE_REQUESTS_H
#define EXAMPLE_REQUESTS_H

#include <stdbool.h>
#include <stddef.h>

struct example_request {
    char line[160];
    bool changes_connection; /* otherwise it gets exactly one reply */
};

/* The caller frees them. Fails the test if a request does not pass its command's check. */
struct example_request *example_requests_create(size_t *count);

#endif
