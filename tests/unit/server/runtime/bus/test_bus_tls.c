/* test_bus_tls.c: what members check of each other's connection by TLS, beyond what OpenSSL does. */
#include "bus_proof.h"
#include "bus_way.h"

#include "temp_directory.h"
#include "tls_certificates.h"
#include "unit_test.h"

#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* Both ends of one connection. */
struct ends {
    struct transport accepted, dialled;
};

struct stage {
    char *folder; /* "ca" has signed "node", "other" has signed nothing */
    struct tls_context *context, *other;
};

static int set_up(void **state)
{
    struct stage *stage = calloc(1, sizeof *stage);
    assert_non_null(stage);
    stage->folder = temp_directory_create();
    tls_certificates_make_usual(stage->folder);
    tls_certificates_make(stage->folder, &(struct certificate_order){.name = "other"});
    stage->context = tls_certificates_context(stage->folder, "node", "ca", TLS_CLIENTS_MUST_SHOW);
    stage->other = tls_certificates_context(stage->folder, "node", "other", TLS_CLIENTS_MUST_SHOW);
    *state = stage;
    return 0;
}

static int tear_down(void **state)
{
    struct stage *stage = *state;
    tls_context_unref(stage->context);
    tls_context_unref(stage->other);
    temp_directory_remove(stage->folder);
    free(stage);
    return 0;
}

static struct ends connect_ends(const struct stage *stage)
{
    enum transport_state accepted = TRANSPORT_AWAITS_INPUT, dialled = TRANSPORT_AWAITS_INPUT;
    int files[2];
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, files), 0);
    struct ends ends = {transport_encrypted(files[0], stage->context, TLS_ACCEPT_MEMBER),
                        transport_encrypted(files[1], stage->context, TLS_DIAL)};
    for (int i = 0; i < 100 && (accepted != TRANSPORT_READY || dialled != TRANSPORT_READY); i++) {
        dialled = transport_handshake(&ends.dialled);
        accepted = transport_handshake(&ends.accepted);
        assert_true(accepted != TRANSPORT_BROKEN && dialled != TRANSPORT_BROKEN);
    }
    assert_int_equal(accepted, TRANSPORT_READY);
    assert_int_equal(dialled, TRANSPORT_READY);
    return ends;
}

static void close_ends(struct ends *ends)
{
    transport_close(&ends->accepted);
    transport_close(&ends->dialled);
}

/* Whoever stands between two members has a connection with each, and can only pass on what they say. */
TEST(a_proof_is_worth_nothing_on_another_connection)
{
    const struct stage *stage = *state;
    const struct bus_secret secret = {.size = 16, .bytes = "0123456789abcdef"};
    struct ends first = connect_ends(stage), second = connect_ends(stage);
    struct bus_proof_subject dialler = bus_proof_on(&first.dialled, 1, 2);
    struct bus_proof_subject acceptor = bus_proof_on(&first.accepted, 1, 2);
    struct bus_proof_subject elsewhere = bus_proof_on(&second.accepted, 1, 2);
    uint8_t proof[BUS_PROOF_BYTES];

    bus_proof_make(&secret, BUS_PROOF_DIALLER, &dialler, proof);
    assert_true(bus_proof_check(&secret, BUS_PROOF_DIALLER, &acceptor, proof));
    assert_false(bus_proof_check(&secret, BUS_PROOF_DIALLER, &elsewhere, proof));
    close_ends(&first);
    close_ends(&second);
}

/* OpenSSL itself, in TLS 1.2, at the other end of a member's connection. */
static enum transport_state meet(const struct stage *stage, enum tls_role role, uint64_t options)
{
    char path[400];
    int files[2];
    enum transport_state state = TRANSPORT_AWAITS_INPUT;
    SSL_CTX *context = SSL_CTX_new(TLS_method());
    assert_non_null(context);
    (void)snprintf(path, sizeof path, "%s/node.crt", stage->folder);
    assert_int_equal(SSL_CTX_use_certificate_file(context, path, SSL_FILETYPE_PEM), 1);
    (void)snprintf(path, sizeof path, "%s/node.key", stage->folder);
    assert_int_equal(SSL_CTX_use_PrivateKey_file(context, path, SSL_FILETYPE_PEM), 1);
    assert_int_equal(SSL_CTX_set_max_proto_version(context, TLS1_2_VERSION), 1);
    (void)SSL_CTX_set_options(context, options);
    SSL *other = SSL_new(context);
    assert_non_null(other);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, files), 0);
    assert_int_equal(SSL_set_fd(other, files[1]), 1);
    struct transport member = transport_encrypted(files[0], stage->context, role);
    for (int i = 0; i < 20; i++) {
        state = transport_handshake(&member);
        (void)(role == TLS_DIAL ? SSL_accept(other) : SSL_connect(other));
    }
    if (state == TRANSPORT_BROKEN) {
        assert_string_equal(transport_problem(&member),
                            "it has neither TLS 1.3 nor the extended master secret of TLS 1.2");
    }
    transport_close(&member);
    SSL_free(other);
    SSL_CTX_free(context);
    (void)close(files[1]);
    return state;
}

/* Somebody in the middle could have the same exported key with both sides, and pass the proofs on. */
TEST(members_need_a_key_of_their_own_connection)
{
    assert_int_equal(meet(*state, TLS_ACCEPT_MEMBER, 0), TRANSPORT_READY);
    assert_int_equal(meet(*state, TLS_DIAL, 0), TRANSPORT_READY);
    assert_int_equal(meet(*state, TLS_ACCEPT_MEMBER, SSL_OP_NO_EXTENDED_MASTER_SECRET), TRANSPORT_BROKEN);
    assert_int_equal(meet(*state, TLS_DIAL, SSL_OP_NO_EXTENDED_MASTER_SECRET), TRANSPORT_BROKEN);
    assert_int_equal(meet(*state, TLS_ACCEPT_CLIENT, SSL_OP_NO_EXTENDED_MASTER_SECRET), TRANSPORT_READY);
}

TEST(a_member_has_the_name_of_members)
{
    struct ends ends = connect_ends(*state);
    struct bus_ways ways = {.secrets = {.count = 1}};

    assert_true(bus_ways_know_name(&ways, &ends.accepted));
    (void)snprintf(ways.member_name, sizeof ways.member_name, "node");
    assert_true(bus_ways_know_name(&ways, &ends.accepted));
    assert_true(bus_ways_know_name(&ways, &ends.dialled));
    (void)snprintf(ways.member_name, sizeof ways.member_name, "members");
    assert_false(bus_ways_know_name(&ways, &ends.accepted));
    assert_false(bus_ways_know_name(&ways, &ends.dialled));
    close_ends(&ends);
}

TEST(a_connection_is_allowed_while_its_authority_counts)
{
    const struct stage *stage = *state;
    struct ends ends = connect_ends(stage);
    struct bus_ways ways = {.secrets = {.count = 1}, .tls = stage->context};
    uint32_t way = bus_ways_best(&ways);

    assert_true(bus_ways_allow(&ways, way, &ends.accepted));
    assert_true(bus_ways_allow(&ways, way, &ends.dialled));
    assert_false(bus_ways_allow(&ways, BUS_WAY_NONE, &ends.dialled));
    ways.tls = stage->other;
    assert_false(bus_ways_allow(&ways, way, &ends.accepted));
    assert_false(bus_ways_allow(&ways, way, &ends.dialled));
    close_ends(&ends);
}

TEST_GROUP("tests", set_up, tear_down)
