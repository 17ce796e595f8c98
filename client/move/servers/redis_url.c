/* redis_url.c: see redis_url.h. Messages never repeat the URL, because it may hold a password. */
#include "redis_url.h"

#include "access_options.h"
#include "allocate.h"
#include "typed_text.h"

#include <stdlib.h>

enum { REDIS_PORT = 6379, SENTINEL_PORT = 26379 };

#define PASSWORD_ADVICE "Give the password in KVCLI_REDIS_AUTH, or with --redis-passfile."

static void require(struct move *move, bool holds, const char *otherwise)
{
    if (!holds) {
        move_end(move, EXIT_CODE_USAGE, "%s", otherwise);
    }
}

static void read_hosts(struct move *move, char *rest, struct endpoint_list *addresses)
{
    char *hosts = strsep(&rest, "/");
    require(move, rest == NULL || rest[0] == '\0' || strcmp(rest, "0") == 0,
            "the URL must end after the port: all databases move together");
    for (const char *host; (host = strsep(&hosts, ",")) != NULL;) {
        struct endpoint address;
        require(move,
                endpoint_parse(host, strlen(host),
                               move_has(move, OPTION_SENTINEL) ? SENTINEL_PORT : REDIS_PORT, &address) &&
                    address.host[0] != '\0',
                "the URL has no valid HOST:PORT");
        (void)endpoint_list_add(addresses, &address);
    }
}

static void open_access(struct move *move, const char *user, bool uses_tls, struct node_access *access)
{
    const char *password = getenv("KVCLI_REDIS_AUTH");
    struct options options = {.user = user,
                              .password_file = move_option(move, OPTION_REDIS_PASSWORD_FILE),
                              .uses_tls = uses_tls,
                              .tls = {.ca_file = move_option(move, OPTION_REDIS_CA_FILE),
                                      .certificate_file = move_option(move, OPTION_REDIS_CERTIFICATE),
                                      .key_file = move_option(move, OPTION_REDIS_KEY)}};
    require(move, user == NULL || password != NULL || options.password_file != NULL,
            "the URL names a user. " PASSWORD_ADVICE);
    require(move, (options.tls.certificate_file == NULL) == (options.tls.key_file == NULL),
            "--redis-cert and --redis-key belong together");
    require(move, uses_tls || (options.tls.ca_file == NULL && options.tls.key_file == NULL),
            "certificates need a URL that begins with rediss://");
    require(move, access_options_open(&options, password, access, stderr) == EXIT_CODE_OK,
            "cannot use the password or certificates for Redis");
    access->also_at_sockets = true;
}

void redis_url_read(struct move *move, struct endpoint_list *addresses, struct node_access *access)
{
    char *copy = allocate_format("%s", move->argument), *rest = typed_text_clean(copy, false);
    const struct argument scheme = argument_of_text(strsep(&rest, ":"));
    require(move, word_is_among(scheme, "redis rediss valkey valkeys unix") && strncmp(rest, "//", 2) == 0,
            "a URL begins with redis://, rediss:// or unix://");
    rest += 2;
    char *user_end = rest[0] == '/' ? NULL : strrchr(rest, '@');
    const char *user = user_end != NULL ? rest : NULL;
    if (user_end != NULL) {
        *user_end = '\0';
        rest = user_end + 1;
        require(move, strchr(user, ':') == NULL,
                "other users of this machine can see a password in the URL. " PASSWORD_ADVICE);
    }
    if (word_is_among(scheme, "unix")) {
        require(move, endpoint_set_socket(&addresses->items[addresses->count++], rest),
                "the URL has no valid path");
    } else {
        read_hosts(move, rest, addresses);
    }
    open_access(move, user, word_is_among(scheme, "rediss valkeys"), access);
    free(copy);
}
