/* bus_proof.c: HMAC-SHA256 by OpenSSL. */
#include "bus_proof.h"

#include "storage_bytes.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

static const char purpose[] = "kvd bus proof 1";

enum {
    PLAIN_BYTES = sizeof purpose + 1 + 8 + 8 + 2 * BUS_NONCE_BYTES,
    BOUND_BYTES = PLAIN_BYTES + TRANSPORT_BINDING_BYTES,
};

bool bus_secret_is_same(const struct bus_secret *one, const struct bus_secret *other)
{
    return one->size == other->size && CRYPTO_memcmp(one->bytes, other->bytes, one->size) == 0;
}

void bus_proof_make(const struct bus_secret *secret, enum bus_proof_role role,
                    const struct bus_proof_subject *subject, uint8_t proof[BUS_PROOF_BYTES])
{
    uint8_t text[BOUND_BYTES], *at = text;
    unsigned size = 0;

    if (secret->size == 0) {
        memset(proof, 0, BUS_PROOF_BYTES);
        return;
    }
    memcpy(at, purpose, sizeof purpose);
    at += sizeof purpose;
    *at++ = (uint8_t)role;
    storage_put_u64(at, subject->dialler);
    storage_put_u64(at + 8, subject->acceptor);
    at += 16;
    memcpy(at, subject->dialler_nonce, BUS_NONCE_BYTES);
    memcpy(at + BUS_NONCE_BYTES, subject->acceptor_nonce, BUS_NONCE_BYTES);
    memcpy(text + PLAIN_BYTES, subject->binding, TRANSPORT_BINDING_BYTES);
    if (HMAC(EVP_sha256(), secret->bytes, (int)secret->size, text,
             subject->is_bound ? BOUND_BYTES : PLAIN_BYTES, proof, &size) == NULL ||
        size != BUS_PROOF_BYTES) {
        abort(); /* out of memory, or an OpenSSL without SHA-256 */
    }
}

bool bus_proof_check(const struct bus_secret *secret, enum bus_proof_role role,
                     const struct bus_proof_subject *subject, const uint8_t proof[BUS_PROOF_BYTES])
{
    uint8_t expected[BUS_PROOF_BYTES];

    bus_proof_make(secret, role, subject, expected);
    return CRYPTO_memcmp(expected, proof, BUS_PROOF_BYTES) == 0;
}

bool bus_proof_is_absent(const uint8_t proof[BUS_PROOF_BYTES])
{
    uint8_t any = 0;

    for (size_t i = 0; i < BUS_PROOF_BYTES; i++) {
        any |= proof[i];
    }
    return any == 0;
}

static void make_nonce(uint8_t nonce[BUS_NONCE_BYTES])
{
    if (getrandom(nonce, BUS_NONCE_BYTES, 0) != BUS_NONCE_BYTES) {
        abort(); /* cannot happen for so few bytes */
    }
}

struct bus_proof_subject bus_proof_on(const struct transport *transport, uint64_t dialler, uint64_t acceptor)
{
    struct bus_proof_subject subject = {
        .dialler = dialler, .acceptor = acceptor, .is_bound = transport->tls != NULL};

    if (subject.is_bound) {
        transport_get_binding(transport, subject.binding);
    }
    return subject;
}

void bus_proof_begin(const struct bus_secret *secret, struct bus_proof_subject *subject,
                     struct bus_hello *hello)
{
    make_nonce(subject->dialler_nonce);
    memset(subject->acceptor_nonce, 0, BUS_NONCE_BYTES);
    memcpy(hello->nonce, subject->dialler_nonce, BUS_NONCE_BYTES);
    bus_proof_make(secret, BUS_PROOF_MARK, subject, hello->proof);
}

void bus_proof_answer(const struct bus_secret *secret, struct bus_proof_subject *subject,
                      struct bus_hello *hello)
{
    make_nonce(subject->acceptor_nonce);
    memcpy(hello->nonce, subject->acceptor_nonce, BUS_NONCE_BYTES);
    bus_proof_make(secret, BUS_PROOF_ACCEPTOR, subject, hello->proof);
}

bool bus_proof_take_answer(const struct bus_secret *secret, struct bus_proof_subject *subject,
                           const struct bus_hello *answer)
{
    memcpy(subject->acceptor_nonce, answer->nonce, BUS_NONCE_BYTES);
    return bus_proof_check(secret, BUS_PROOF_ACCEPTOR, subject, answer->proof);
}

struct bus_proof_subject bus_proof_of_takeover(const struct bus_proof_subject *subject,
                                               const struct bus_refused *refused)
{
    struct bus_proof_subject takeover = *subject;

    memset(takeover.acceptor_nonce, 0, BUS_NONCE_BYTES);
    storage_put_u64(takeover.acceptor_nonce, refused->successor);
    return takeover;
}
