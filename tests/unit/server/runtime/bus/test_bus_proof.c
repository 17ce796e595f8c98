/* test_bus_proof.c: a proof holds for one role, one pair of nonces, one pair of nodes and one secret. */
#include "bus_proof.h"
#include "unit_test.h"

#include <stdlib.h>
#include <string.h>

static const struct bus_secret secret = {.size = 23, .bytes = "a secret of some length"};

static struct bus_proof_subject make_subject(void)
{
    return (struct bus_proof_subject){
        .dialler = 1, .acceptor = 2, .dialler_nonce = "0123456789abcde", .acceptor_nonce = "fedcba987654321"};
}

static bool check(const struct bus_proof_subject *subject, const uint8_t *proof)
{
    return bus_proof_check(&secret, BUS_PROOF_DIALLER, subject, proof);
}

TEST(a_proof_is_checked_against_everything_that_it_is_about)
{
    struct bus_proof_subject subject = make_subject(), other;
    struct bus_secret shorter = secret;
    uint8_t proof[BUS_PROOF_BYTES];

    shorter.size--;
    bus_proof_make(&secret, BUS_PROOF_DIALLER, &subject, proof);
    assert_true(check(&subject, proof));
    assert_false(bus_proof_check(&secret, BUS_PROOF_ACCEPTOR, &subject, proof));
    assert_false(bus_proof_check(&secret, BUS_PROOF_MARK, &subject, proof));
    assert_false(bus_proof_check(&shorter, BUS_PROOF_DIALLER, &subject, proof));
    other = subject;
    other.dialler = 3;
    assert_false(check(&other, proof));
    other = subject;
    other.acceptor = 3;
    assert_false(check(&other, proof));
    other = subject;
    other.dialler = subject.acceptor;
    other.acceptor = subject.dialler;
    assert_false(check(&other, proof));
    other = subject;
    other.dialler_nonce[15] ^= 1;
    assert_false(check(&other, proof));
    other = subject;
    other.acceptor_nonce[0] ^= 1;
    assert_false(check(&other, proof));
    for (size_t i = 0; i < BUS_PROOF_BYTES; i++) {
        proof[i] ^= 1;
        assert_false(check(&subject, proof));
        proof[i] ^= 1;
    }
}

/* Who stands between two connections by TLS cannot pass proofs on. */
TEST(a_proof_holds_for_one_connection_by_tls)
{
    struct bus_proof_subject subject = make_subject(), other;
    uint8_t proof[BUS_PROOF_BYTES];

    subject.is_bound = true;
    bus_proof_make(&secret, BUS_PROOF_DIALLER, &subject, proof);
    assert_true(check(&subject, proof));
    other = subject;
    other.binding[TRANSPORT_BINDING_BYTES - 1] ^= 1;
    assert_false(check(&other, proof));
    other = subject;
    other.is_bound = false;
    assert_false(check(&other, proof));
}

TEST(no_proof_is_all_zeros)
{
    uint8_t proof[BUS_PROOF_BYTES] = {0};

    assert_true(bus_proof_is_absent(proof));
    proof[BUS_PROOF_BYTES - 1] = 1;
    assert_false(bus_proof_is_absent(proof));
}

TEST(the_proof_of_no_secret_is_none)
{
    const struct bus_proof_subject subject = make_subject();
    const struct bus_secret none = {0};
    uint8_t proof[BUS_PROOF_BYTES];

    bus_proof_make(&none, BUS_PROOF_DIALLER, &subject, proof);
    assert_true(bus_proof_is_absent(proof));
    assert_true(bus_proof_check(&none, BUS_PROOF_DIALLER, &subject, proof));
    assert_false(check(&subject, proof));
    bus_proof_make(&secret, BUS_PROOF_DIALLER, &subject, proof);
    assert_false(bus_proof_check(&none, BUS_PROOF_DIALLER, &subject, proof));
}
