/* login_log.h: which logins get a line in the log.
 *
 * A program may log in thousands of times a second, and somebody who guesses passwords does. So a user who
 * comes from an address gets a line at once, and then one in LOGIN_LOG_INTERVAL_MS with how often he came
 * since then, as long as he comes; logins that fail have lines of their own. At most LOGIN_LOG_PLACES are
 * told apart. The others are counted together. So no login is missing in the sum.
 */
#ifndef LOGIN_LOG_H
#define LOGIN_LOG_H

#include "client_info.h"
#include "resp_parser.h"
#include "shown_text.h"

#include <stdbool.h>
#include <stdint.h>

enum {
    LOGIN_LOG_INTERVAL_MS = 60 * 1000,
    LOGIN_LOG_PLACES = 64,
};

struct login {
    char user[SHOWN_NAME_BYTES_MAX];     /* "": several */
    char host[CLIENT_ADDRESS_BYTES_MAX]; /* without the port; "": several */
    bool has_failed;
    uint64_t count;  /* since the last line */
    uint64_t due_ms; /* when the next line may come; 0: a free place */
};

struct login_log {
    struct login logins[LOGIN_LOG_PLACES];
    struct login others[2]; /* those that succeeded, and those that failed */
    uint64_t due_ms;        /* the first of them; 0: none */
};

/* True: it gets a line now. Otherwise it is counted. */
bool login_log_note(struct login_log *log, const char *address, const struct argument *user, bool has_failed,
                    uint64_t now_ms) __attribute__((warn_unused_result));
/* Lines with counts that are due: one after the other. False: that was all for now. */
bool login_log_next(struct login_log *log, struct login *login, uint64_t now_ms)
    __attribute__((warn_unused_result));

#endif
