/* test_tls_sessions.c: a client may leave out the check of its certificate only while it would end as before.
 *
 * The clients are OpenSSL itself, by TLS 1.2 and 1.3, with tickets and with ids of sessions that the server
 * remembers. The tests set the clock.
 */
#include "transport.h"

#include "temp_directory.h"
#include "tls_certificates.h"
#include "unit_test.h"

#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include <sys/time.h>

enum { HOUR_S = 60 * 60, DAY_S = 24 * HOUR_S, PATH_BYTES_MAX = 400 };

static char
    *folder; /* "ca" has signed "node", "brief", whose time is a day, and "middle", which has signed "leaf" */
static time_t passed_s;

/* In the place of the C library's, for OpenSSL too. */
time_t time(time_t *to)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    const time_t now_s = now.tv_sec + passed_s;
    if (to != NULL) {
        *to = now_s;
    }
    return now_s;
}

/* OpenSSL 3.2 and later date their sessions by this one. */
int gettimeofday(struct timeval *restrict to, void *restrict zone)
{
    (void)zone;
    *to = (struct timeval){.tv_sec = time(NULL)};
    return 0;
}

static int set_up(void **state)
{
    (void)state;
    passed_s = 0;
    folder = temp_directory_create();
    tls_certificates_make_usual(folder);
    tls_certificates_make(folder, &(struct certificate_order){
                                      .name = "brief", .authority = "ca", .first_day = -1, .last_day = 1});
    tls_certificates_make(
        folder, &(struct certificate_order){
                    .name = "middle", .authority = "ca", .first_day = -1, .last_day = 1, .may_sign = true});
    tls_certificates_make(folder, &(struct certificate_order){.name = "leaf", .authority = "middle"});
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    temp_directory_remove(folder);
    return 0;
}

static const char *path_of(const char *name, const char *ending)
{
    static char path[PATH_BYTES_MAX];
    (void)snprintf(path, sizeof path, "%s/%s.%s", folder, name, ending);
    return path;
}

static struct tls_context *make_server(uint64_t session_s)
{
    char problem[TLS_PROBLEM_BYTES_MAX], *cert = strdup(path_of("node", "crt"));
    char *key = strdup(path_of("node", "key")), *ca = strdup(path_of("ca", "crt"));
    struct tls_options options = tls_certificates_no_options();
    options.cert_file = cert;
    options.key_file = key;
    options.ca_cert_file = ca;
    options.clients = TLS_CLIENTS_MUST_SHOW;
    options.resumes_sessions = true;
    options.session_s = session_s;
    struct tls_context *context = tls_context_create(&options, problem);
    assert_non_null(context);
    free(cert);
    free(key);
    free(ca);
    return context;
}

/* ---- clients --------------------------------------------------------------------------------------- */

struct kind {
    int version;
    uint64_t options; /* of OpenSSL */
};

static const struct kind kinds[] = {
    {TLS1_2_VERSION, 0}, {TLS1_2_VERSION, SSL_OP_NO_TICKET}, {TLS1_3_VERSION, 0}};
enum { KINDS_COUNT = sizeof kinds / sizeof *kinds };

struct client {
    SSL_CTX *context;
    SSL_SESSION *session; /* the newest that it got; NULL: none */
};

static struct client make_client(const struct kind *kind, const char *certificate, const char *authority)
{
    struct client client = {.context = SSL_CTX_new(TLS_client_method())};
    assert_non_null(client.context);
    assert_int_equal(SSL_CTX_set_min_proto_version(client.context, kind->version), 1);
    assert_int_equal(SSL_CTX_set_max_proto_version(client.context, kind->version), 1);
    (void)SSL_CTX_set_options(client.context, kind->options);
    assert_int_equal(
        SSL_CTX_use_certificate_file(client.context, path_of(certificate, "crt"), SSL_FILETYPE_PEM), 1);
    assert_int_equal(
        SSL_CTX_use_PrivateKey_file(client.context, path_of(certificate, "key"), SSL_FILETYPE_PEM), 1);
    /* It sends whom it knows of those who vouch for its certificate. */
    assert_int_equal(SSL_CTX_load_verify_file(client.context, path_of(authority, "crt")), 1);
    return client;
}

static void end_client(struct client *client)
{
    SSL_SESSION_free(client->session);
    SSL_CTX_free(client->context);
}

enum welcome { REFUSED, GREETED, RESUMED };

/* Connects once, with the session that it has, and keeps the one that it gets. */
static enum welcome visit(struct client *client, struct tls_context *server, enum tls_role role)
{
    int files[2];
    char byte;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, files), 0);
    struct transport accepted = transport_encrypted(files[0], server, role);
    SSL *dialled = SSL_new(client->context);
    assert_non_null(dialled);
    assert_int_equal(SSL_set_fd(dialled, files[1]), 1);
    assert_true(client->session == NULL || SSL_set_session(dialled, client->session) == 1);
    enum transport_state state = TRANSPORT_AWAITS_INPUT;
    for (int i = 0; i < 20; i++) {
        (void)SSL_connect(dialled);
        state = transport_handshake(&accepted);
    }
    enum welcome welcome = REFUSED;
    if (state == TRANSPORT_READY) {
        welcome = SSL_session_reused(dialled) ? RESUMED : GREETED;
        assert_int_equal(transport_write(&accepted, "x", 1), 1);
        assert_int_equal(SSL_read(dialled, &byte, 1), 1); /* TLS 1.3: behind the tickets */
        SSL_SESSION_free(client->session);
        client->session = SSL_get1_session(dialled);
    }
    (void)SSL_shutdown(dialled);
    SSL_free(dialled);
    (void)close(files[1]);
    transport_close(&accepted);
    return welcome;
}

/* ---- what a session is good for -------------------------------------------------------------------- */

#define CASE(name) TEST_WITH(name, set_up, tear_down)

CASE(a_session_counts_in_its_own_role_only)
{
    static const enum tls_role roles[] = {TLS_ACCEPT_CLIENT, TLS_ACCEPT_MEMBER, TLS_ACCEPT_HTTP};
    struct tls_context *server = make_server(DAY_S);
    for (int i = 0; i < KINDS_COUNT * 9; i++) {
        const enum tls_role first = roles[i / 3 % 3], second = roles[i % 3];
        struct client client = make_client(&kinds[i / 9], "node", "ca");
        assert_int_equal(visit(&client, server, first), GREETED);
        assert_int_equal(visit(&client, server, second), first == second ? RESUMED : GREETED);
        end_client(&client);
    }
    tls_context_unref(server);
}

/* Which may have other authorities, or want a certificate where none was wanted. */
CASE(a_session_ends_when_the_settings_of_tls_are_read_again)
{
    struct tls_context *before = make_server(DAY_S), *now = make_server(DAY_S);
    for (int i = 0; i < KINDS_COUNT; i++) {
        struct client client = make_client(&kinds[i], "node", "ca");
        assert_int_equal(visit(&client, before, TLS_ACCEPT_CLIENT), GREETED);
        assert_int_equal(visit(&client, before, TLS_ACCEPT_CLIENT), RESUMED);
        assert_int_equal(visit(&client, now, TLS_ACCEPT_CLIENT), GREETED);
        end_client(&client);
    }
    tls_context_unref(before);
    tls_context_unref(now);
}

static void expect_end_after_a_day(const char *certificate, const char *authority)
{
    struct tls_context *server = make_server(9 * DAY_S);
    for (int i = 0; i < KINDS_COUNT; i++) {
        struct client client = make_client(&kinds[i], certificate, authority);
        passed_s = 0;
        assert_int_equal(visit(&client, server, TLS_ACCEPT_CLIENT), GREETED);
        for (; passed_s < DAY_S - HOUR_S; passed_s += HOUR_S) {
            assert_int_equal(visit(&client, server, TLS_ACCEPT_CLIENT), RESUMED);
        }
        passed_s = DAY_S;
        assert_int_equal(visit(&client, server, TLS_ACCEPT_CLIENT), REFUSED);
        end_client(&client);
    }
    tls_context_unref(server);
}

CASE(a_session_ends_with_the_certificate_that_it_began_with)
{
    expect_end_after_a_day("brief", "ca");
}

CASE(a_session_ends_with_the_certificate_of_an_authority_between)
{
    expect_end_after_a_day("leaf", "middle");
}

CASE(a_session_that_is_renewed_keeps_its_end)
{
    struct tls_context *server = make_server(HOUR_S);
    for (int i = 0; i < KINDS_COUNT; i++) {
        struct client client = make_client(&kinds[i], "node", "ca");
        passed_s = 0;
        assert_int_equal(visit(&client, server, TLS_ACCEPT_CLIENT), GREETED);
        passed_s = HOUR_S / 2;
        assert_int_equal(visit(&client, server, TLS_ACCEPT_CLIENT), RESUMED);
        passed_s = HOUR_S + HOUR_S / 4;
        assert_int_equal(visit(&client, server, TLS_ACCEPT_CLIENT), GREETED);
        end_client(&client);
    }
    tls_context_unref(server);
}
