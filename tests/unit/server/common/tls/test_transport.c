/* test_transport.c: bytes cross a transport, plain and encrypted, whatever the socket does with them. */
#include "transport.h"

#include "temp_directory.h"
#include "tls_certificates.h"
#include "unit_test.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { ROOM = 64 * 1024 };

/* Two ends of a connection, and what is between them: `accepted` <-> wires[0] ... wires[1] <-> `dialled`. */
struct ends {
    char *folder;
    struct tls_context *context;
    struct transport accepted, dialled;
    int wires[2]; /* -1: the ends are connected with each other */
};

static void make_pair(int files[2])
{
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, files), 0);
}

static int set_up(void **state)
{
    struct ends *ends = calloc(1, sizeof *ends);
    assert_non_null(ends);
    ends->folder = temp_directory_create();
    tls_certificates_make_usual(ends->folder);
    ends->context = tls_certificates_context(ends->folder, "node", "ca", TLS_CLIENTS_MUST_SHOW);
    ends->accepted.file = ends->dialled.file = ends->wires[0] = ends->wires[1] = -1;
    *state = ends;
    return 0;
}

static int tear_down(void **state)
{
    struct ends *ends = *state;
    transport_close(&ends->accepted);
    transport_close(&ends->dialled);
    for (int i = 0; i < 2; i++) {
        if (ends->wires[i] >= 0) {
            (void)close(ends->wires[i]);
        }
    }
    tls_context_unref(ends->context);
    temp_directory_remove(ends->folder);
    free(ends);
    return 0;
}

static enum transport_state shake(struct ends *ends)
{
    enum transport_state accepted = TRANSPORT_AWAITS_INPUT, dialled = TRANSPORT_AWAITS_INPUT;
    for (int i = 0; i < 100 && (accepted != TRANSPORT_READY || dialled != TRANSPORT_READY); i++) {
        dialled = transport_handshake(&ends->dialled);
        accepted = transport_handshake(&ends->accepted);
        if (accepted == TRANSPORT_BROKEN || dialled == TRANSPORT_BROKEN) {
            return TRANSPORT_BROKEN;
        }
    }
    return accepted == TRANSPORT_READY ? dialled : accepted;
}

static void connect_encrypted(struct ends *ends)
{
    int files[2];
    make_pair(files);
    ends->accepted = transport_encrypted(files[0], ends->context, TLS_ACCEPT_CLIENT);
    ends->dialled = transport_encrypted(files[1], ends->context, TLS_DIAL);
    if (shake(ends) != TRANSPORT_READY) {
        fail_msg("%s; %s", transport_problem(&ends->accepted), transport_problem(&ends->dialled));
    }
}

static void connect_plain(struct ends *ends)
{
    int files[2];
    make_pair(files);
    ends->accepted = transport_plain(files[0]);
    ends->dialled = transport_plain(files[1]);
    assert_int_equal(shake(ends), TRANSPORT_READY);
}

static bool is_readable(const struct transport *transport)
{
    struct pollfd file = {transport->file, POLLIN, 0};
    return poll(&file, 1, 0) == 1;
}

static uint8_t *make_bytes(size_t size)
{
    uint8_t *bytes = malloc(size);
    assert_non_null(bytes);
    for (size_t i = 0; i < size; i++) {
        bytes[i] = (uint8_t)(i * 7 + i / 251);
    }
    return bytes;
}

/* Reads as a loop does: only when the socket is readable. Returns how many bytes there were. */
static size_t take(struct transport *from, const uint8_t *expected)
{
    static uint8_t room[ROOM];
    size_t all = 0;
    while (is_readable(from)) {
        const ssize_t got = transport_read(from, room, sizeof room);
        if (got < 0) {
            assert_int_equal(errno, EAGAIN);
            continue;
        }
        assert_true(got > 0);
        assert_memory_equal(room, expected + all, (size_t)got);
        all += (size_t)got;
    }
    return all;
}

/* In writes of `part` bytes; the reader only reads when nothing more is taken. */
static void carry(struct transport *from, struct transport *to, size_t size, size_t part)
{
    uint8_t *bytes = make_bytes(size);
    size_t sent = 0, received = 0;
    while (received < size) {
        while (sent < size) {
            const ssize_t some = transport_write(from, bytes + sent, size - sent < part ? size - sent : part);
            if (some < 0) {
                assert_int_equal(errno, EAGAIN);
                break;
            }
            sent += (size_t)some;
        }
        received += take(to, bytes + received);
    }
    assert_int_equal(received, size);
    free(bytes);
}

static void carry_all_sizes(struct ends *ends)
{
    static const size_t sizes[] = {1, 16383, 16384, 16385, 3 * 16384, 1000 * 1000};
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        carry(&ends->dialled, &ends->accepted, sizes[i], sizes[i]);
        carry(&ends->accepted, &ends->dialled, sizes[i], sizes[i]);
        carry(&ends->accepted, &ends->dialled, sizes[i], 1 + sizes[i] / 50);
    }
}

#define CASE(name) TEST_WITH(name, set_up, tear_down)

CASE(plain_bytes_cross_in_any_size)
{
    connect_plain(*state);
    carry_all_sizes(*state);
}

CASE(encrypted_bytes_cross_in_any_size)
{
    connect_encrypted(*state);
    carry_all_sizes(*state);
}

/* Else a loop would never come back for them. */
CASE(a_read_leaves_nothing_behind)
{
    struct ends *ends = *state;
    uint8_t room[TRANSPORT_READ_BYTES_MIN], *bytes = make_bytes(1000);
    connect_encrypted(ends);
    for (size_t i = 0; i < 100; i++) {
        assert_int_equal(transport_write(&ends->dialled, bytes + 10 * i, 10), 10);
    }
    assert_int_equal(transport_read(&ends->accepted, room, sizeof room), 1000);
    assert_memory_equal(room, bytes, 1000);
    assert_false(is_readable(&ends->accepted));
    free(bytes);
}

/* ---- a wire that is cut anywhere --------------------------------------------------------------- */

static void connect_by_wires(struct ends *ends)
{
    int near[2], far[2];
    make_pair(near);
    make_pair(far);
    ends->accepted = transport_encrypted(near[0], ends->context, TLS_ACCEPT_CLIENT);
    ends->dialled = transport_encrypted(far[0], ends->context, TLS_DIAL);
    ends->wires[0] = near[1];
    ends->wires[1] = far[1];
}

/* Moves what is there, at most `bytes_max`. */
static bool move(int from, int to, size_t bytes_max)
{
    uint8_t bytes[1000];
    const ssize_t got = read(from, bytes, bytes_max < sizeof bytes ? bytes_max : sizeof bytes);
    assert_true(got <= 0 || write(to, bytes, (size_t)got) == got);
    return got > 0;
}

static void shake_by_bytes(struct ends *ends)
{
    enum transport_state accepted = TRANSPORT_AWAITS_INPUT, dialled = transport_handshake(&ends->dialled);
    while (accepted != TRANSPORT_READY || dialled != TRANSPORT_READY) {
        assert_true(accepted != TRANSPORT_BROKEN && dialled != TRANSPORT_BROKEN);
        if (move(ends->wires[1], ends->wires[0], 1)) {
            accepted = transport_handshake(&ends->accepted);
        } else if (move(ends->wires[0], ends->wires[1], 1)) {
            dialled = transport_handshake(&ends->dialled);
        }
    }
    while (move(ends->wires[0], ends->wires[1], 1000)) { /* tickets */
        assert_int_equal(take(&ends->dialled, NULL), 0);
    }
}

CASE(bytes_that_arrive_one_by_one_are_understood)
{
    struct ends *ends = *state;
    uint8_t *bytes = make_bytes(2000);
    size_t received = 0;
    connect_by_wires(ends);
    shake_by_bytes(ends);
    assert_int_equal(transport_write(&ends->dialled, bytes, 1000), 1000);
    assert_int_equal(transport_write(&ends->dialled, bytes + 1000, 1000), 1000);
    while (move(ends->wires[1], ends->wires[0], 1)) {
        received += take(&ends->accepted, bytes + received);
    }
    assert_int_equal(received, 2000);
    free(bytes);
}

/* The first bytes of a record that ends far behind them are those that need the most room. */
CASE(a_record_that_was_begun_has_room)
{
    static uint8_t ciphertext[64 * 1024], room[TRANSPORT_READ_BYTES_MIN];
    struct ends *ends = *state;
    uint8_t *bytes = make_bytes(3 * 16384);
    connect_by_wires(ends);
    shake_by_bytes(ends);
    assert_int_equal(transport_write(&ends->dialled, bytes, 3 * 16384), 3 * 16384);
    const ssize_t size = read(ends->wires[1], ciphertext, sizeof ciphertext);
    assert_true(size > 3 * 16384);
    assert_int_equal(write(ends->wires[0], ciphertext, 16384), 16384);
    assert_int_equal(transport_read(&ends->accepted, room, sizeof room), -1);
    assert_int_equal(errno, EAGAIN);
    assert_int_equal(write(ends->wires[0], ciphertext + 16384, (size_t)size - 16384), size - 16384);
    assert_int_equal(take(&ends->accepted, bytes), 3 * 16384);
    free(bytes);
}

CASE(changed_bytes_are_refused)
{
    struct ends *ends = *state;
    uint8_t ciphertext[1000], room[TRANSPORT_READ_BYTES_MIN];
    connect_by_wires(ends);
    shake_by_bytes(ends);
    assert_int_equal(transport_write(&ends->dialled, "first", 5), 5);
    assert_int_equal(transport_write(&ends->dialled, "second", 6), 6);
    const ssize_t size = read(ends->wires[1], ciphertext, sizeof ciphertext);
    ciphertext[size - 1] ^= 1;
    assert_int_equal(write(ends->wires[0], ciphertext, (size_t)size), size);
    assert_int_equal(transport_read(&ends->accepted, room, sizeof room), 5); /* what was good counts */
    assert_true(is_readable(&ends->accepted));
    assert_int_equal(transport_read(&ends->accepted, room, sizeof room), -1);
    assert_string_equal(transport_problem(&ends->accepted), "what it sent was changed on the way");
    assert_int_equal(transport_write(&ends->accepted, "more", 4), -1);
}

/* ---- the end ----------------------------------------------------------------------------------- */

static void expect_end(struct ends *ends)
{
    uint8_t room[TRANSPORT_READ_BYTES_MIN];
    assert_int_equal(transport_write(&ends->dialled, "last", 4), 4);
    assert_int_equal(transport_end_output(&ends->dialled), TRANSPORT_READY);
    assert_int_equal(transport_read(&ends->accepted, room, sizeof room), 4);
    assert_true(is_readable(&ends->accepted));
    assert_int_equal(transport_read(&ends->accepted, room, sizeof room), 0);
    assert_int_equal(transport_write(&ends->accepted, "answer", 6), 6); /* the other direction goes on */
    assert_int_equal(take(&ends->dialled, (const uint8_t *)"answer"), 6);
}

CASE(the_end_comes_after_the_last_bytes)
{
    struct ends *ends = *state;
    connect_encrypted(ends);
    expect_end(ends);
    transport_close(&ends->accepted);
    transport_close(&ends->dialled);
    connect_plain(ends);
    expect_end(ends);
}

/* Its close_notify, and no end of the socket. */
CASE(an_end_is_told_though_the_socket_stays_open)
{
    struct ends *ends = *state;
    uint8_t room[TRANSPORT_READ_BYTES_MIN];
    connect_by_wires(ends);
    shake_by_bytes(ends);
    assert_int_equal(transport_write(&ends->dialled, "last", 4), 4);
    assert_int_equal(transport_end_output(&ends->dialled), TRANSPORT_READY);
    assert_true(move(ends->wires[1], ends->wires[0], 1000));
    assert_int_equal(transport_read(&ends->accepted, room, sizeof room), 4);
    assert_true(is_readable(&ends->accepted));
    assert_int_equal(transport_read(&ends->accepted, room, sizeof room), 0);
}

CASE(a_close_is_told_too)
{
    struct ends *ends = *state;
    uint8_t room[TRANSPORT_READ_BYTES_MIN];
    connect_by_wires(ends);
    shake_by_bytes(ends);
    transport_close(&ends->accepted);
    assert_true(move(ends->wires[0], ends->wires[1], 1000));
    assert_int_equal(transport_read(&ends->dialled, room, sizeof room), 0);
}

CASE(a_cut_off_record_is_an_end)
{
    struct ends *ends = *state;
    uint8_t room[TRANSPORT_READ_BYTES_MIN];
    connect_by_wires(ends);
    shake_by_bytes(ends);
    assert_int_equal(transport_write(&ends->dialled, "never", 5), 5);
    assert_true(move(ends->wires[1], ends->wires[0], 10));
    assert_int_equal(shutdown(ends->wires[0], SHUT_WR), 0);
    assert_int_equal(transport_read(&ends->accepted, room, sizeof room), -1);
    assert_int_equal(errno, EAGAIN);
    assert_int_equal(transport_read(&ends->accepted, room, sizeof room), 0);
}

/* ---- moving ------------------------------------------------------------------------------------ */

static void *read_elsewhere(void *context)
{
    struct transport *transport = context;
    uint8_t *bytes = make_bytes(1000);
    assert_int_equal(take(transport, bytes), 1000);
    assert_int_equal(transport_write(transport, bytes, 1000), 1000);
    free(bytes);
    return NULL;
}

CASE(a_transport_moves_to_another_thread_with_what_it_has_read)
{
    struct ends *ends = *state;
    uint8_t *bytes = make_bytes(1000);
    pthread_t thread;
    connect_by_wires(ends);
    shake_by_bytes(ends);
    assert_int_equal(transport_write(&ends->dialled, bytes, 1000), 1000);
    assert_true(move(ends->wires[1], ends->wires[0], 500));
    assert_int_equal(take(&ends->accepted, bytes), 0); /* half a record */
    assert_true(move(ends->wires[1], ends->wires[0], 1000));
    struct transport moved = ends->accepted;
    ends->accepted = transport_plain(-1);
    assert_int_equal(pthread_create(&thread, NULL, read_elsewhere, &moved), 0);
    assert_int_equal(pthread_join(thread, NULL), 0);
    ends->accepted = moved;
    while (move(ends->wires[0], ends->wires[1], 1000)) {
    }
    assert_int_equal(take(&ends->dialled, bytes), 1000);
    free(bytes);
}

CASE(a_connection_outlives_the_context_that_it_began_with)
{
    struct ends *ends = *state;
    connect_encrypted(ends);
    tls_context_unref(ends->context);
    ends->context = NULL;
    carry(&ends->dialled, &ends->accepted, 100, 100);
}

/* ---- handshakes that fail ---------------------------------------------------------------------- */

/* Both sides go on until one is broken, and what it has said was read. */
static void fail_to_shake(struct ends *ends, struct tls_context *acceptor, struct tls_context *dialler)
{
    static uint8_t room[ROOM];
    int files[2];
    make_pair(files);
    ends->accepted = transport_encrypted(files[0], acceptor, TLS_ACCEPT_CLIENT);
    ends->dialled = transport_encrypted(files[1], dialler, TLS_DIAL);
    for (int i = 0; i < 20; i++) {
        if (transport_handshake(&ends->dialled) == TRANSPORT_READY) { /* TLS 1.3: it hears of it later */
            (void)!transport_read(&ends->dialled, room, sizeof room);
        }
        (void)!transport_handshake(&ends->accepted);
    }
}

static void expect_problems(struct ends *ends, const char *accepted, const char *dialled)
{
    assert_string_equal(transport_problem(&ends->accepted), accepted);
    assert_string_equal(transport_problem(&ends->dialled), dialled);
    transport_close(&ends->accepted);
    transport_close(&ends->dialled);
}

CASE(problems_with_certificates_are_told_in_words)
{
    struct ends *ends = *state;
    const char *folder = ends->folder;
    tls_certificates_make(folder, &(struct certificate_order){
                                      .name = "old", .authority = "ca", .first_day = -9, .last_day = -1});
    tls_certificates_make(folder, &(struct certificate_order){
                                      .name = "early", .authority = "ca", .first_day = 1, .last_day = 9});
    tls_certificates_make(folder, &(struct certificate_order){.name = "other-ca"});
    tls_certificates_make(folder, &(struct certificate_order){.name = "stranger", .authority = "other-ca"});
    struct tls_context *old = tls_certificates_context(folder, "old", "ca", TLS_CLIENTS_MUST_SHOW);
    struct tls_context *early = tls_certificates_context(folder, "early", "ca", TLS_CLIENTS_MUST_SHOW);
    struct tls_context *stranger = tls_certificates_context(folder, "stranger", "ca", TLS_CLIENTS_MUST_SHOW);

    fail_to_shake(ends, ends->context, old);
    expect_problems(ends, "its certificate, or that of its authority, has expired",
                    "it says that our certificate has expired");
    fail_to_shake(ends, old, ends->context);
    expect_problems(ends, "it says that our certificate has expired",
                    "its certificate, or that of its authority, has expired");
    fail_to_shake(ends, ends->context, early);
    expect_problems(ends, "its certificate does not count yet; the clock of one side may be wrong",
                    "it does not accept our certificate");
    fail_to_shake(ends, ends->context, stranger);
    expect_problems(ends, "its certificate is signed by an authority that is not known here",
                    "it does not know the authority that signed our certificate");
    tls_context_unref(old);
    tls_context_unref(early);
    tls_context_unref(stranger);
}

/* OpenSSL itself dials, without a certificate, and with this version of TLS at most. */
static const char *accept_one_without_certificate(struct ends *ends, struct tls_context *context, int version)
{
    SSL_CTX *ssl = SSL_CTX_new(TLS_method());
    int files[2];
    make_pair(files);
    assert_non_null(ssl);
    assert_int_equal(SSL_CTX_set_max_proto_version(ssl, version), 1);
    SSL *dialler = SSL_new(ssl);
    assert_non_null(dialler);
    assert_int_equal(SSL_set_fd(dialler, files[1]), 1);
    ends->accepted = transport_encrypted(files[0], context, TLS_ACCEPT_CLIENT);
    enum transport_state accepted = TRANSPORT_AWAITS_INPUT;
    for (int i = 0; i < 20; i++) {
        (void)SSL_connect(dialler);
        accepted = transport_handshake(&ends->accepted);
    }
    const char *problem = accepted == TRANSPORT_READY ? NULL : transport_problem(&ends->accepted);
    SSL_free(dialler);
    SSL_CTX_free(ssl);
    (void)close(files[1]);
    transport_close(&ends->accepted);
    return problem;
}

CASE(a_certificate_is_asked_for_as_the_settings_say)
{
    struct ends *ends = *state;
    struct tls_context *needs_none =
        tls_certificates_context(ends->folder, "node", "ca", TLS_CLIENTS_NEED_NONE);
    struct tls_context *may_show = tls_certificates_context(ends->folder, "node", "ca", TLS_CLIENTS_MAY_SHOW);
    static const int versions[] = {TLS1_2_VERSION, TLS1_3_VERSION};
    for (int i = 0; i < 2; i++) {
        assert_string_equal(accept_one_without_certificate(ends, ends->context, versions[i]),
                            "it showed no certificate");
        assert_null(accept_one_without_certificate(ends, needs_none, versions[i]));
        assert_null(accept_one_without_certificate(ends, may_show, versions[i]));
    }
    tls_context_unref(needs_none);
    tls_context_unref(may_show);
}

CASE(what_is_no_tls_is_called_so)
{
    static const struct {
        const char *text, *problem;
    } rows[] = {
        {"PING\r\n", "it does not speak TLS"},
        {"*1\r\n$4\r\nPING\r\n", "it does not speak TLS"},
        {"GET / HTTP/1.1\r\n\r\n", "it speaks HTTP, not TLS"},
        {"SSH-2.0-OpenSSH_9.2\r\n", "it does not speak TLS"},
    };
    struct ends *ends = *state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        int files[2];
        make_pair(files);
        ends->accepted = transport_encrypted(files[0], ends->context, TLS_ACCEPT_CLIENT);
        ends->dialled = transport_plain(files[1]);
        assert_true(transport_write(&ends->dialled, rows[i].text, strlen(rows[i].text)) > 0);
        assert_int_equal(transport_handshake(&ends->accepted), TRANSPORT_BROKEN);
        assert_true(transport_met_plain_text(&ends->accepted));
        assert_string_equal(transport_problem(&ends->accepted), rows[i].problem);
        transport_close(&ends->accepted);
        transport_close(&ends->dialled);
    }
}

CASE(a_plain_port_is_called_so)
{
    struct ends *ends = *state;
    int files[2];
    make_pair(files);
    ends->accepted = transport_plain(files[0]);
    ends->dialled = transport_encrypted(files[1], ends->context, TLS_DIAL);
    assert_int_equal(transport_handshake(&ends->dialled), TRANSPORT_AWAITS_INPUT);
    assert_int_equal(transport_write(&ends->accepted, "-ERR what?\r\n", 12), 12);
    assert_int_equal(transport_handshake(&ends->dialled), TRANSPORT_BROKEN);
    assert_string_equal(transport_problem(&ends->dialled), "it does not speak TLS");
}

CASE(one_that_leaves_during_the_handshake_is_told)
{
    struct ends *ends = *state;
    int files[2];
    make_pair(files);
    ends->accepted = transport_encrypted(files[0], ends->context, TLS_ACCEPT_CLIENT);
    assert_int_equal(transport_handshake(&ends->accepted), TRANSPORT_AWAITS_INPUT);
    assert_int_equal(close(files[1]), 0);
    assert_int_equal(transport_handshake(&ends->accepted), TRANSPORT_BROKEN);
    assert_string_equal(transport_problem(&ends->accepted), "closed by the other side during the handshake");
    assert_false(transport_met_plain_text(&ends->accepted));
}
