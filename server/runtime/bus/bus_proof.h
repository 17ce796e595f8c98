/* bus_proof.h: proofs that a node knows the cluster's secret, without telling it.
 *
 * HMAC-SHA256 under the secret over a fixed text, the role, both node ids and both nonces; with TLS also over
 * what binds it to the connection. Each role has its own, so that no proof can be sent back to the one who
 * made it, and each connection has fresh nonces, so that none can be used twice.
 */
#ifndef BUS_PROOF_H
#define BUS_PROOF_H

#include "bus_message.h"
#include "transport.h"

#include <stdbool.h>
#include <stddef.h>

enum { BUS_SECRET_BYTES_MIN = 16, BUS_SECRET_BYTES_MAX = 1024, BUS_SECRETS_MAX = 2 };

struct bus_secret {
    size_t size; /* 0: there is none */
    uint8_t bytes[BUS_SECRET_BYTES_MAX];
};

/* What members of this node may prove. */
struct bus_secrets {
    uint32_t count;                          /* at least 1: no secret is one too */
    struct bus_secret list[BUS_SECRETS_MAX]; /* the first is proven where the other side knows it */
};

enum bus_proof_role {
    BUS_PROOF_MARK =
        'M', /* in the dialler's hello: "I have a secret too"; can be replayed, so proves nothing else */
    BUS_PROOF_ACCEPTOR = 'A', /* in the acceptor's hello */
    BUS_PROOF_DIALLER = 'D',  /* in PROOF */
    BUS_PROOF_TAKEOVER = 'T', /* in the acceptor's PROOF, which comes before the refusal TAKEN_OVER */
};

struct bus_proof_subject {
    uint64_t dialler, acceptor; /* node ids */
    uint8_t dialler_nonce[BUS_NONCE_BYTES];
    uint8_t acceptor_nonce[BUS_NONCE_BYTES]; /* zero in a MARK */
    /* By TLS a proof is of this one connection. So nobody with a certificate can stand between two members,
     * and have each of them prove the secret to the other. */
    bool is_bound;
    uint8_t binding[TRANSPORT_BINDING_BYTES];
};

bool bus_secret_is_same(const struct bus_secret *one, const struct bus_secret *other);

/* Of no secret, it is nothing but zeros. */
void bus_proof_make(const struct bus_secret *secret, enum bus_proof_role role,
                    const struct bus_proof_subject *subject, uint8_t proof[BUS_PROOF_BYTES]);
/* In constant time. */
bool bus_proof_check(const struct bus_secret *secret, enum bus_proof_role role,
                     const struct bus_proof_subject *subject, const uint8_t proof[BUS_PROOF_BYTES]);
bool bus_proof_is_absent(const uint8_t proof[BUS_PROOF_BYTES]);

/* ---- in hellos ---- */

/* What is proven on this connection. */
struct bus_proof_subject bus_proof_on(const struct transport *transport, uint64_t dialler, uint64_t acceptor);
/* Of the dialler: a new nonce, and the mark. */
void bus_proof_begin(const struct bus_secret *secret, struct bus_proof_subject *subject,
                     struct bus_hello *hello);
/* Of the acceptor, whose subject has the nonce of the dialler: a new nonce, and the proof. */
void bus_proof_answer(const struct bus_secret *secret, struct bus_proof_subject *subject,
                      struct bus_hello *hello);
/* Of the dialler, about the answer: true if it proves the secret. */
bool bus_proof_take_answer(const struct bus_secret *secret, struct bus_proof_subject *subject,
                           const struct bus_hello *answer);

/* ---- before a refusal ---- */

/* What is proven of a takeover. The acceptor has said no nonce, and the successor takes its place. */
struct bus_proof_subject bus_proof_of_takeover(const struct bus_proof_subject *subject,
                                               const struct bus_refused *refused);

#endif
