/* hidden_request.h: a request without passwords in clear text, as it goes on from its arrival: into queues,
 * transactions and logs, and to other nodes. See hidden_request.c. */
#ifndef HIDDEN_REQUEST_H
#define HIDDEN_REQUEST_H

#include "command.h"
#include "password.h"

#include <stdbool.h>
#include <stdint.h>

enum { HIDDEN_HASHES_MAX = 4 }; /* no correct request has more passwords, but for ACL SETUSER */

struct hidden_request {
    struct argument *arguments; /* views into the request, and into what is here */
    uint32_t count;
    char hashes[HIDDEN_HASHES_MAX][1 + PASSWORD_HASH_BYTES]; /* behind a mark, or a place for it */
    uint32_t hashes_count;
    bool has_secret;               /* one that has to stay as it is */
    struct hidden_passwords users; /* ACL SETUSER has its own way */
};

/* False: it has none, or one that has to stay (`has_secret`); there is nothing to free, and the request goes
 * on as it is. */
bool hidden_request_make(struct hidden_request *hidden, const struct argument *arguments, uint32_t count);
void hidden_request_deinit(struct hidden_request *hidden);

#endif
