/* redis_url.c: see redis_url.h. */
#include "redis_url.h"

#include "access_options.h"
#include "allocate.h"
#include "server_url.h"

#include <stdlib.h>

enum { SENTINEL_PORT = 26379 };

#define PASSWORD_ADVICE "Give the password in KVCLI_REDIS_AUTH, or with --redis-passfile."

static void require(struct move *move, bool holds, const char *otherwise)
{
    if (!holds) {
        move_end(move, EXIT_CODE_USAGE, "%s", otherwise);
    }
}

static void read_login(struct move *move, char *login, struct options *options, const char **password)
{
    const bool has_other = (*password != NULL && (*password)[0] != '\0') || options->password_file != NULL;
    const bool names_user = login[0] != ':';
    char *user = NULL, *own = NULL;
    const char *problem = server_url_read_login(login, has_other, &user, &own);
    require(move, problem == NULL, problem);
    require(move, own == NULL || options->password_file == NULL,
            "the URL has a password, so --redis-passfile does not fit");
    require(move, !names_user || own != NULL || has_other, "the URL names a user. " PASSWORD_ADVICE);
    options->user = user;
    if (own == NULL) {
        return;
    }
    *password = own;
    server_url_hide_login(strchr(move->argument, ':'));
    if (!move->options->hides_password_warning) {
        (void)fputs("kvcli: warning: other users of this machine may have seen the password in the URL; use "
                    "KVCLI_REDIS_AUTH or --redis-passfile\n",
                    stderr);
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
    if (login != NULL) {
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
    char *copy = allocate_format("%s", move->argument), database[24];
    struct server_url url;
    const char *problem = server_url_split(
        copy, move_has(move, OPTION_SENTINEL) ? SENTINEL_PORT : SERVER_URL_PORT, &url, addresses);
    require(move, problem == NULL, problem);
    (void)snprintf(database, sizeof database, "%lu", move->database);
    require(move, url.database == NULL || strcmp(url.database, database) == 0,
            "the URL must end after the port: all databases move together, unless --database names one");
    open_access(move, url.login, url.uses_tls, access);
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
