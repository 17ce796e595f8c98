/* server_url.h: takes a URL of Redis apart. Pure.
 *
 *   redis://[USER[:PASSWORD]@]HOST[:PORT][,HOST[:PORT]...][/DATABASE]    rediss:// for TLS
 *   unix://[USER[:PASSWORD]@]/PATH
 *
 * Each function returns NULL, or what is wrong. That never repeats the URL, because it may hold a password.
 */
#ifndef SERVER_URL_H
#define SERVER_URL_H

#include "endpoint.h"

enum { SERVER_URL_PORT = 6379, SERVER_URL_BYTES_MAX = 8192 };

/* All point into the text that was split. */
struct server_url {
    bool uses_tls;
    char *login;    /* NULL: none */
    char *database; /* what follows the slash; NULL: nothing */
};

/* Changes `text`, and adds to `addresses`. */
const char *server_url_split(char *text, uint16_t default_port, struct server_url *url,
                             struct endpoint_list *addresses);
/* Changes `login`. A single word is the password, as for redis-cli. But with `has_other_password` it is the
 * user. What the login lacks becomes NULL, and so does the user "default". */
const char *server_url_read_login(char *login, bool has_other_password, char **user, char **password);
/* Overwrites the login in the program's argument, so that the list of processes does not show it. */
void server_url_hide_login(char *argument);

#endif
