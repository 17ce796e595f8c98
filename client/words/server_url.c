/* server_url.c: see server_url.h. */
#include "server_url.h"

#include "typed_text.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static const char *read_hosts(char *rest, uint16_t default_port, struct server_url *url,
                              struct endpoint_list *addresses)
{
    if (strchr(rest, '?') != NULL) {
        return "the URL has a library's options after '?'. Leave them out; kvcli --help lists its own.";
    }
    char *hosts = strsep(&rest, "/");
    url->database = rest != NULL && rest[0] != '\0' ? rest : NULL;
    for (const char *host; (host = strsep(&hosts, ",")) != NULL;) {
        struct endpoint address;
        if (!endpoint_parse(host, strlen(host), default_port, &address) || address.host[0] == '\0') {
            return "the URL has no valid HOST:PORT";
        }
        (void)endpoint_list_add(addresses, &address);
    }
    return NULL;
}

/* `rest` follows the two slashes. */
static char *find_login_end(char *rest)
{
    return rest[0] == '/' ? NULL : strrchr(rest, '@');
}

const char *server_url_split(char *text, uint16_t default_port, struct server_url *url,
                             struct endpoint_list *addresses)
{
    char *rest = typed_text_clean(text, false);
    const char *scheme = strsep(&rest, ":");
    const bool is_socket = strcasecmp(scheme, "unix") == 0;
    *url = (struct server_url){.uses_tls =
                                   strcasecmp(scheme, "rediss") == 0 || strcasecmp(scheme, "valkeys") == 0};
    const bool is_known =
        is_socket || url->uses_tls || strcasecmp(scheme, "redis") == 0 || strcasecmp(scheme, "valkey") == 0;
    if (!is_known || rest == NULL || strncmp(rest, "//", 2) != 0) {
        return "a URL begins with redis://, rediss:// or unix://";
    }
    rest += 2;
    char *login_end = find_login_end(rest);
    if (login_end != NULL) {
        *login_end = '\0';
        url->login = rest[0] != '\0' ? rest : NULL;
        rest = login_end + 1;
    }
    if (!is_socket) {
        return read_hosts(rest, default_port, url, addresses);
    }
    return endpoint_set_socket(&addresses->items[addresses->count++], rest) ? NULL
                                                                            : "the URL has no valid path";
}

/* %40 is '@'. A percent sign before anything else stays. */
static char *decode(char *text)
{
    char *to = text;
    for (const char *from = text; *from != '\0'; to++) {
        if (from[0] == '%' && isxdigit((unsigned char)from[1]) && isxdigit((unsigned char)from[2])) {
            *to = (char)strtoul((const char[]){from[1], from[2], '\0'}, NULL, 16);
            from += 3;
        } else {
            *to = *from++;
        }
    }
    *to = '\0';
    return text[0] != '\0' ? text : NULL;
}

const char *server_url_read_login(char *login, bool has_other_password, char **user, char **password)
{
    if (strstr(login, "%00") != NULL) {
        return "the URL has %00 in its user or password";
    }
    char *colon = strchr(login, ':');
    if (colon != NULL) {
        *colon = '\0';
    }
    *password = colon != NULL ? decode(colon + 1) : has_other_password ? NULL : decode(login);
    *user = colon != NULL || has_other_password ? decode(login) : NULL;
    if (*user != NULL && strcmp(*user, "default") == 0) { /* before Redis 6, AUTH takes no user */
        *user = NULL;
    }
    return NULL;
}

void server_url_hide_login(char *argument)
{
    char *slashes = strstr(argument, "://");
    const char *end = slashes != NULL ? find_login_end(slashes + 3) : NULL;
    if (end != NULL) {
        memset(slashes + 3, 'x', (size_t)(end - slashes - 3));
    }
}
