/* http_login.c: see http_login.h. */
#include "http_login.h"

#include "byte_buffer.h"

#include <sodium.h>
#include <string.h>
#include <strings.h>

enum { CREDENTIALS_BYTES_MAX = 4096 };

/* "Basic <base64 of NAME:PASSWORD>" */
static bool decode(const char *authorization, char credentials[CREDENTIALS_BYTES_MAX], size_t *size)
{
    static const char scheme[] = "Basic ";
    const char *text = authorization + strlen(scheme), *end = NULL;
    if (strncasecmp(authorization, scheme, strlen(scheme)) != 0) {
        return false;
    }
    text += strspn(text, " ");
    return sodium_base642bin((unsigned char *)credentials, CREDENTIALS_BYTES_MAX, text, strlen(text), " ",
                             size, &end, sodium_base64_VARIANT_ORIGINAL) == 0 &&
           *end == '\0' && memchr(credentials, ':', *size) != NULL;
}

/* Without a name it is the password of the user `default`. */
static void log_in(struct replica *replica, struct replica_client *client, const char *credentials,
                   size_t size)
{
    const char *colon = memchr(credentials, ':', size);
    const size_t name_size = (size_t)(colon - credentials);
    struct argument arguments[] = {
        argument_of_text("AUTH"),
        argument_of_text("default"),
        {.bytes = (const uint8_t *)colon + 1, .size = size - name_size - 1},
    };
    if (name_size > 0) {
        arguments[1] = (struct argument){.bytes = (const uint8_t *)credentials, .size = name_size};
    }
    (void)replica_client_request(replica, client, arguments, 3);
}

bool http_login_begin(struct http_login_attempt *attempt, struct replica *replica,
                      const struct client_info *info, char *authorization)
{
    char credentials[CREDENTIALS_BYTES_MAX];
    size_t size = 0;
    const struct argument question[] = {argument_of_text("INFO"), argument_of_text("http")};
    const bool is_understood = authorization == NULL || decode(authorization, credentials, &size);
    *attempt = (struct http_login_attempt){.has_password = authorization != NULL};
    if (is_understood) {
        attempt->client = replica_client_open(replica, info, NULL);
        if (attempt->has_password) {
            log_in(replica, attempt->client, credentials, size);
        }
        (void)replica_client_request(replica, attempt->client, question, 2);
    }
    explicit_bzero(credentials, sizeof credentials);
    if (authorization != NULL) {
        explicit_bzero(authorization, strlen(authorization));
    }
    return is_understood;
}

/* The line at `*at`, which moves behind it; NULL: it is not there yet. */
static const char *next_reply(const char **at, const char *end)
{
    const char *line = *at, *line_end = memchr(line, '\n', (size_t)(end - line));
    *at = line_end == NULL ? end : line_end + 1;
    return line_end == NULL ? NULL : line;
}

static bool begins(const char *line, const char *word_of_reply)
{
    return strncmp(line, word_of_reply, strlen(word_of_reply)) == 0;
}

enum http_login http_login_look(const struct http_login_attempt *attempt)
{
    const struct byte_buffer *output = replica_client_output(attempt->client);
    const char *at = (const char *)byte_buffer_front(output), *end = at + byte_buffer_size(output);
    const char *line = byte_buffer_size(output) == 0 ? NULL : next_reply(&at, end);
    if (line != NULL && attempt->has_password && begins(line, "+OK")) {
        line = next_reply(&at, end);
    } else if (line != NULL && attempt->has_password) {
        return begins(line, "-WRONGPASS") ? HTTP_LOGIN_NEEDED : HTTP_LOGIN_UNKNOWN;
    }
    if (line == NULL) {
        return replica_client_is_closing(attempt->client) ? HTTP_LOGIN_UNKNOWN : HTTP_LOGIN_WAITS;
    }
    return begins(line, "$")          ? HTTP_LOGIN_ALLOWED
           : begins(line, "-NOAUTH")  ? HTTP_LOGIN_NEEDED
           : !begins(line, "-NOPERM") ? HTTP_LOGIN_UNKNOWN
           : attempt->has_password    ? HTTP_LOGIN_FORBIDDEN
                                      : HTTP_LOGIN_NEEDED;
}

void http_login_end(struct http_login_attempt *attempt, struct replica *replica)
{
    replica_client_close(replica, attempt->client);
    attempt->client = NULL;
}
