/* test_client_node_tls.c: TLS with a server that is OpenSSL itself, over a pair of sockets. */
#include "node_tls.h"
#include "temp_directory.h"
#include "tls_certificates.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/ssl.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

enum { PATH_BYTES_MAX = 400, LARGE_BYTES = 1000000 };

struct fixture {
    char *folder;
    char ca[PATH_BYTES_MAX], certificate[PATH_BYTES_MAX], key[PATH_BYTES_MAX];
    struct node_tls_settings settings;
    struct node_tls_context *context;
    struct node_tls *client;
    int client_file, server_file;
    SSL_CTX *server_context;
    SSL *server;
};

static int set_up(void **state)
{
    static struct fixture fixture;
    int files[2];
    memset(&fixture, 0, sizeof fixture);
    fixture.folder = temp_directory_create();
    tls_certificates_make_usual(fixture.folder);
    snprintf(fixture.ca, sizeof fixture.ca, "%s/ca.crt", fixture.folder);
    snprintf(fixture.certificate, sizeof fixture.certificate, "%s/node.crt", fixture.folder);
    snprintf(fixture.key, sizeof fixture.key, "%s/node.key", fixture.folder);
    fixture.settings = (struct node_tls_settings){.ca_file = fixture.ca};
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, files), 0);
    fixture.client_file = files[0];
    fixture.server_file = files[1];
    *state = &fixture;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *fixture = *state;
    node_tls_end(fixture->client);
    node_tls_context_destroy(fixture->context);
    SSL_free(fixture->server);
    SSL_CTX_free(fixture->server_context);
    close(fixture->client_file);
    close(fixture->server_file);
    temp_directory_remove(fixture->folder);
    return 0;
}

/* The client looks for `host`; the server shows the certificate in `fixture`. */
static void begin(struct fixture *fixture, const char *host, int verify)
{
    char error[TLS_PROBLEM_BYTES_MAX] = "";
    fixture->context = node_tls_context_create(&fixture->settings, error);
    assert_string_equal(error, "");
    fixture->client = node_tls_begin(fixture->context, fixture->client_file, host);
    fixture->server_context = SSL_CTX_new(TLS_server_method());
    assert_int_equal(SSL_CTX_use_certificate_chain_file(fixture->server_context, fixture->certificate), 1);
    assert_int_equal(SSL_CTX_use_PrivateKey_file(fixture->server_context, fixture->key, SSL_FILETYPE_PEM), 1);
    assert_int_equal(SSL_CTX_load_verify_file(fixture->server_context, fixture->ca), 1);
    SSL_CTX_set_verify(fixture->server_context, verify, NULL);
    fixture->server = SSL_new(fixture->server_context);
    SSL_set_fd(fixture->server, fixture->server_file);
    SSL_set_accept_state(fixture->server);
}

/* How the client's side of the handshake ends. */
static enum node_tls_result shake_hands(struct fixture *fixture)
{
    enum node_tls_result result = NODE_TLS_AWAITS_INPUT;
    for (int turn = 0; turn < 10; turn++) {
        result = result == NODE_TLS_AWAITS_INPUT ? node_tls_handshake(fixture->client) : result;
        (void)SSL_do_handshake(fixture->server);
    }
    return result;
}

static void assert_denied(struct fixture *fixture, const char *words)
{
    assert_int_equal(shake_hands(fixture), NODE_TLS_DENIED);
    if (strstr(node_tls_problem(fixture->client), words) == NULL) {
        fail_msg("'%s' does not say '%s'", node_tls_problem(fixture->client), words);
    }
}

#define CASE(name) TEST_WITH(name, set_up, tear_down)

CASE(much_is_sent_through_a_narrow_socket)
{
    struct fixture *fixture = *state;
    uint8_t *sent = malloc(LARGE_BYTES), *received = malloc(LARGE_BYTES);
    size_t written = 0, read = 0;
    int waits = 0;
    begin(fixture, "node", SSL_VERIFY_NONE);
    assert_int_equal(shake_hands(fixture), NODE_TLS_DONE);
    for (size_t i = 0; i < LARGE_BYTES; i++) {
        sent[i] = (uint8_t)(i * 7 + i / 251);
    }
    while (read < LARGE_BYTES) {
        size_t more;
        enum node_tls_result result =
            node_tls_write(fixture->client, sent + written, LARGE_BYTES - written, &more);
        assert_true(result == NODE_TLS_DONE || result == NODE_TLS_AWAITS_ROOM);
        written += more;
        waits += result == NODE_TLS_AWAITS_ROOM;
        while (SSL_read_ex(fixture->server, received + read, LARGE_BYTES - read, &more) == 1) {
            read += more;
        }
        assert_true(read <= written); /* what is not counted cannot be read */
    }
    assert_true(waits > 0 && written == LARGE_BYTES);
    assert_memory_equal(sent, received, LARGE_BYTES);
    free(sent);
    free(received);
}

CASE(what_has_arrived_never_waits_inside)
{
    struct fixture *fixture = *state;
    static uint8_t bytes[4 * NODE_TLS_READ_BYTES_MIN];
    size_t done, total = 0;
    begin(fixture, "node", SSL_VERIFY_NONE);
    assert_int_equal(shake_hands(fixture), NODE_TLS_DONE);
    assert_true(node_tls_is_idle(fixture->client)); /* tickets for later sessions do not count */
    assert_int_equal(SSL_write_ex(fixture->server, bytes, 40000, &done), 1);
    assert_false(node_tls_is_idle(fixture->client));
    while (total < 40000) {
        assert_int_equal(node_tls_read(fixture->client, bytes, sizeof bytes, &done), NODE_TLS_DONE);
        total += done;
        bool more = recv(fixture->client_file, bytes, 1, MSG_PEEK) == 1;
        assert_int_equal(more, total < 40000);
    }
    assert_int_equal(node_tls_read(fixture->client, bytes, sizeof bytes, &done), NODE_TLS_AWAITS_INPUT);
}

CASE(a_certificate_is_for_a_name)
{
    struct fixture *fixture = *state;
    begin(fixture, "127.0.0.1", SSL_VERIFY_NONE);
    assert_denied(fixture, "not for 127.0.0.1");
}

CASE(another_name_may_be_expected)
{
    struct fixture *fixture = *state;
    fixture->settings.server_name = "node";
    begin(fixture, "127.0.0.1", SSL_VERIFY_NONE);
    assert_int_equal(shake_hands(fixture), NODE_TLS_DONE);
    assert_string_equal(SSL_get_servername(fixture->server, TLSEXT_NAMETYPE_host_name), "node");
}

CASE(a_stranger_is_not_trusted)
{
    struct fixture *fixture = *state;
    tls_certificates_make(fixture->folder, &(struct certificate_order){.name = "stranger"});
    snprintf(fixture->certificate, sizeof fixture->certificate, "%s/stranger.crt", fixture->folder);
    snprintf(fixture->key, sizeof fixture->key, "%s/stranger.key", fixture->folder);
    begin(fixture, "stranger", SSL_VERIFY_NONE);
    assert_denied(fixture, "its certificate is signed by itself, and not known here");
}

CASE(everybody_may_be_trusted)
{
    struct fixture *fixture = *state;
    fixture->settings = (struct node_tls_settings){.trusts_everybody = true};
    begin(fixture, "127.0.0.1", SSL_VERIFY_NONE);
    assert_int_equal(shake_hands(fixture), NODE_TLS_DONE);
}

CASE(an_old_certificate_is_not_trusted)
{
    struct fixture *fixture = *state;
    tls_certificates_make(
        fixture->folder,
        &(struct certificate_order){.name = "node", .authority = "ca", .first_day = -20, .last_day = -10});
    begin(fixture, "node", SSL_VERIFY_NONE);
    assert_denied(fixture, "its certificate, or that of its authority, has expired");
}

CASE(a_missing_certificate_is_named)
{
    struct fixture *fixture = *state;
    char bytes[NODE_TLS_READ_BYTES_MIN];
    size_t got;
    begin(fixture, "node", SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT);
    /* For us the handshake of TLS 1.3 is over before the server has looked. */
    assert_int_equal(shake_hands(fixture), NODE_TLS_DONE);
    assert_int_equal(node_tls_read(fixture->client, bytes, sizeof bytes, &got), NODE_TLS_DENIED);
    assert_non_null(strstr(node_tls_problem(fixture->client), "--cert and --key"));
    /* It stays so, whatever is called next. */
    assert_int_equal(node_tls_write(fixture->client, "x", 1, &got), NODE_TLS_DENIED);
    assert_non_null(strstr(node_tls_problem(fixture->client), "--cert and --key"));
}

CASE(a_certificate_of_another_authority_is_named)
{
    struct fixture *fixture = *state;
    char bytes[NODE_TLS_READ_BYTES_MIN];
    size_t got;
    tls_certificates_make(fixture->folder, &(struct certificate_order){.name = "other-ca"});
    tls_certificates_make(fixture->folder,
                          &(struct certificate_order){.name = "stranger", .authority = "other-ca"});
    char certificate[PATH_BYTES_MAX], key[PATH_BYTES_MAX];
    snprintf(certificate, sizeof certificate, "%s/stranger.crt", fixture->folder);
    snprintf(key, sizeof key, "%s/stranger.key", fixture->folder);
    fixture->settings.certificate_file = certificate;
    fixture->settings.key_file = key;
    begin(fixture, "node", SSL_VERIFY_PEER);
    assert_int_equal(shake_hands(fixture), NODE_TLS_DONE);
    assert_int_equal(node_tls_read(fixture->client, bytes, sizeof bytes, &got), NODE_TLS_DENIED);
    assert_string_equal(node_tls_problem(fixture->client),
                        "it does not know the authority that signed our certificate");
}

CASE(a_server_that_dies_before_its_first_word_is_no_denial)
{
    struct fixture *fixture = *state;
    char bytes[NODE_TLS_READ_BYTES_MIN];
    size_t got;
    begin(fixture, "node", SSL_VERIFY_PEER); /* it asks for a certificate, and needs none */
    assert_int_equal(shake_hands(fixture), NODE_TLS_DONE);
    shutdown(fixture->server_file, SHUT_RDWR);
    assert_int_equal(node_tls_read(fixture->client, bytes, sizeof bytes, &got), NODE_TLS_LOST);
    assert_non_null(strstr(node_tls_problem(fixture->client), "--cert and --key"));
}

CASE(a_certificate_is_shown)
{
    struct fixture *fixture = *state;
    fixture->settings.certificate_file = fixture->certificate;
    fixture->settings.key_file = fixture->key;
    begin(fixture, "node", SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT);
    assert_int_equal(shake_hands(fixture), NODE_TLS_DONE);
    assert_int_equal(SSL_is_init_finished(fixture->server), 1);
}

CASE(a_server_without_tls_is_told)
{
    struct fixture *fixture = *state;
    static const char words[] = "-ERR Protocol error: unbalanced quotes in request\r\n";
    begin(fixture, "node", SSL_VERIFY_NONE);
    assert_int_equal(node_tls_handshake(fixture->client), NODE_TLS_AWAITS_INPUT);
    assert_int_equal(send(fixture->server_file, words, sizeof words - 1, 0), sizeof words - 1);
    assert_int_equal(node_tls_handshake(fixture->client), NODE_TLS_DENIED);
    assert_non_null(strstr(node_tls_problem(fixture->client), "speaks no TLS"));
}

CASE(an_end_is_no_denial)
{
    struct fixture *fixture = *state;
    char bytes[NODE_TLS_READ_BYTES_MIN];
    size_t got;
    begin(fixture, "node", SSL_VERIFY_NONE);
    assert_int_equal(shake_hands(fixture), NODE_TLS_DONE);
    assert_int_equal(SSL_write_ex(fixture->server, "last", 4, &got), 1);
    shutdown(fixture->server_file, SHUT_RDWR);
    assert_int_equal(node_tls_read(fixture->client, bytes, sizeof bytes, &got), NODE_TLS_DONE);
    assert_int_equal(got, 4);
    assert_int_equal(node_tls_read(fixture->client, bytes, sizeof bytes, &got), NODE_TLS_LOST);
    assert_non_null(strstr(node_tls_problem(fixture->client), "closed the connection"));
}

CASE(files_that_are_of_no_use_are_named)
{
    struct fixture *fixture = *state;
    const struct {
        struct node_tls_settings settings;
        const char *words;
    } cases[] = {
        {{.ca_file = "/nowhere"}, "--cacert: cannot read /nowhere: No such file"},
        {{.ca_file = fixture->key}, "--cacert: there is no certificate in PEM form in"},
        {{.ca_directory = "/nowhere"}, "--cacertdir: cannot read /nowhere: No such file"},
        {{.certificate_file = "/nowhere", .key_file = fixture->key},
         "--cert: cannot read /nowhere: No such file"},
        {{.certificate_file = fixture->ca, .key_file = fixture->key},
         "does not belong to the certificate in --cert"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char error[TLS_PROBLEM_BYTES_MAX];
        assert_null(node_tls_context_create(&cases[i].settings, error));
        if (strstr(error, cases[i].words) == NULL) {
            fail_msg("'%s' does not say '%s'", error, cases[i].words);
        }
    }
}

BEFORE_TESTS()
{
    signal(SIGPIPE, SIG_IGN); /* the server here is OpenSSL's own socket */
}
