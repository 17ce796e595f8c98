/* http_login.h: whether somebody may see what INFO tells.
 *
 * Each request acts as a client of the replica that logs in and asks for a section of INFO that there is not.
 * So whatever holds for clients holds here: users and their rules, `requirepass`, the limit of wrong
 * passwords, ACL LOG.
 */
#ifndef HTTP_LOGIN_H
#define HTTP_LOGIN_H

#include "replica.h"

enum http_login {
    HTTP_LOGIN_WAITS, /* look again after the next turn */
    HTTP_LOGIN_ALLOWED,
    HTTP_LOGIN_NEEDED,    /* by nobody without a password, or it was wrong */
    HTTP_LOGIN_FORBIDDEN, /* this user may not */
    HTTP_LOGIN_UNKNOWN,   /* nobody can tell now */
};

struct http_login_attempt {
    struct replica_client *client;
    bool has_password;
};

/* `authorization`: the header of that name, or NULL; its bytes are wiped. False: it is none that this port
 * understands, and there is no attempt. */
bool http_login_begin(struct http_login_attempt *attempt, struct replica *replica,
                      const struct client_info *info, char *authorization)
    __attribute__((warn_unused_result));
enum http_login http_login_look(const struct http_login_attempt *attempt);
void http_login_end(struct http_login_attempt *attempt, struct replica *replica);

#endif
