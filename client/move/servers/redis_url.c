/* redis_url.c: see redis_url.h. Messages never repeat the URL, because it may hold a password. */
#include "redis_url.h"

#include "access_options.h"
#include "allocate.h"
#include "typed_text.h"

#include <ctype.h>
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
    require(move, strchr(rest, '?') == NULL,
            "the URL has a library's options after '?'. Leave them out; see --redis-cacert and --redis-sni.");
    char *hosts = strsep(&rest, "/");
    char database[24];
    (void)snprintf(database, sizeof database, "%lu", move->database);
    require(move, rest == NULL || rest[0] == '\0' || strcmp(rest, database) == 0,
            "the URL must end after the port: all databases move together, unless --database names one");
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

/* %40 is '@'. A percent sign before anything else stays. */
static char *decode(struct move *move, char *text)
{
    char *to = text;
    for (const char *from = text; *from != '\0'; to++) {
        if (from[0] == '%' && isxdigit((unsigned char)from[1]) && isxdigit((unsigned char)from[2])) {
            *to = (char)strtoul((const char[]){from[1], from[2], '\0'}, NULL, 16);
            require(move, *to != '\0', "the URL has %00 in its user or password");
            from += 3;
        } else {
            *to = *from++;
        }
    }
    *to = '\0';
    return text;
}

/* The next user who lists processes finds nothing any more. */
static void hide_login(struct move *move, const char *login)
{
    char *in_arguments = strstr(strstr(move->argument, "://"), login);
    if (in_arguments != NULL) {
        memset(in_arguments, 'x', strlen(login));
    }
    if (!move->options->hides_password_warning) {
        (void)fputs("kvcli: warning: other users of this machine may have seen the password in the URL; use "
                    "KVCLI_REDIS_AUTH or --redis-passfile\n",
                    stderr);
    }
}

/* A single word is the password, as for redis-cli, unless one is given elsewhere. Then it is the user. */
static void read_login(struct move *move, char *login, struct options *options, const char **password)
{
    char *colon = strchr(login, ':');
    const bool has_other = (*password != NULL && (*password)[0] != '\0') || options->password_file != NULL;
    const bool has_own = colon != NULL ? colon[1] != '\0' : !has_other;
    require(move, !has_own || options->password_file == NULL,
            "the URL has a password, so --redis-passfile does not fit");
    if (has_own) {
        hide_login(move, login);
        *password = decode(move, colon != NULL ? colon + 1 : login);
    }
    if (colon != NULL) {
        *colon = '\0';
    }
    if (login[0] != '\0' && (colon != NULL || !has_own)) {
        require(move, has_own || has_other, "the URL names a user. " PASSWORD_ADVICE);
        /* Before Redis 6, AUTH takes no user. */
        options->user = strcmp(decode(move, login), "default") == 0 ? NULL : login;
    }
}

static void open_access(struct move *move, char *login, bool uses_tls, struct node_access *access)
{
    const char *password = getenv("KVCLI_REDIS_AUTH");
    struct options options = {.password_file = move_option(move, OPTION_REDIS_PASSWORD_FILE),
                              .uses_tls = uses_tls,
                              .tls = {.ca_file = move_option(move, OPTION_REDIS_CA_FILE),
                                      .certificate_file = move_option(move, OPTION_REDIS_CERTIFICATE),
                                      .key_file = move_option(move, OPTION_REDIS_KEY),
                                      .server_name = move_option(move, OPTION_REDIS_SERVER_NAME),
                                      .is_for_redis = true}};
    if (login != NULL && login[0] != '\0') {
        read_login(move, login, &options, &password);
    }
    require(move, (options.tls.certificate_file == NULL) == (options.tls.key_file == NULL),
            "--redis-cert and --redis-key belong together");
    require(move,
            uses_tls || (options.tls.ca_file == NULL && options.tls.key_file == NULL &&
                         options.tls.server_name == NULL),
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
    char *login_end = rest[0] == '/' ? NULL : strrchr(rest, '@'), *login = login_end != NULL ? rest : NULL;
    if (login_end != NULL) {
        *login_end = '\0';
        rest = login_end + 1;
    }
    if (word_is_among(scheme, "unix")) {
        require(move, endpoint_set_socket(&addresses->items[addresses->count++], rest),
                "the URL has no valid path");
    } else {
        read_hosts(move, rest, addresses);
    }
    open_access(move, login, word_is_among(scheme, "rediss valkeys"), access);
    free(copy);
}

struct node_access redis_url_sentinel_access(struct move *move, const struct node_access *of_redis)
{
    const char *password = getenv("KVCLI_SENTINEL_AUTH");
    struct options options = {.user = move_option(move, OPTION_SENTINEL_USER),
                              .password_file = move_option(move, OPTION_SENTINEL_PASSWORD_FILE)};
    struct node_access access;
    if (!move_has(move, OPTION_SENTINEL) ||
        (options.password_file == NULL && (password == NULL || password[0] == '\0'))) {
        require(move, options.user == NULL,
                "--sentinel-user needs KVCLI_SENTINEL_AUTH or --sentinel-passfile");
        return *of_redis;
    }
    require(move, access_options_open(&options, password, &access, stderr) == EXIT_CODE_OK,
            "cannot use the password for the Sentinels");
    access.tls = of_redis->tls;
    access.also_at_sockets = true;
    return access;
}
