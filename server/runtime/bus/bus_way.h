/* bus_way.h: the ways in which members connect with each other: by TLS or not, and by which secret.
 *
 * There is more than one while an operator changes the secret, or goes over to TLS, on one node after the
 * other. A node accepts each way that it allows. It dials by the best that the other side accepts too, which
 * it finds by trying: an older kvd cannot be asked.
 */
#ifndef BUS_WAY_H
#define BUS_WAY_H

#include "bus_proof.h"
#include "transport.h"

#include <stdbool.h>
#include <stdint.h>

enum {
    BUS_WAYS_MAX = 2 * BUS_SECRETS_MAX,
    BUS_WAY_NONE = BUS_WAYS_MAX, /* worse than any other */
};

/* What a node allows. */
struct bus_ways {
    struct bus_secrets secrets;
    struct tls_context *tls; /* NULL: no TLS */
    bool only_tls;
    bool tls_is_proof; /* only members have a certificate that passes, so they need no secret */
    char member_name[BUS_HOST_BYTES_MAX + 1]; /* that the certificate of a member has; "": any */
};

/* A copy that holds the context of TLS too, and its end. */
struct bus_ways bus_ways_hold(const struct bus_ways *ways);
void bus_ways_release(struct bus_ways *ways);
/* The same of one way only, which is its best then. */
struct bus_ways bus_ways_hold_one(const struct bus_ways *ways, uint32_t way);

/* A way is a number, to be read with `ways`. Better ones are smaller. */
bool bus_way_is_encrypted(uint32_t way);
const struct bus_secret *bus_way_secret(const struct bus_ways *ways, uint32_t way);
/* A transport for a socket that we have dialled. */
struct transport bus_way_transport(const struct bus_ways *ways, uint32_t way, int file);
/* After the handshake of TLS, if there is one: false if the certificate is not that of a member. */
bool bus_ways_know_name(const struct bus_ways *ways, const struct transport *transport);
#define BUS_WRONG_NAME "its certificate does not have the name of members (tls-member-name)"
/* False: the other side is another machine, and nothing tells members from strangers. */
bool bus_ways_may_reach(const struct bus_ways *ways, const struct transport *transport);
#define BUS_OTHER_MACHINE "members on other machines need a cluster secret (secret-file), or mutual TLS"

static inline bool bus_ways_have_secret(const struct bus_ways *ways)
{
    return ways->secrets.list[0].size > 0;
}

/* False: the way is not allowed, or has no secret though this node has one (old-secret-file none). */
bool bus_ways_trust(const struct bus_ways *ways, uint32_t way);
uint32_t bus_ways_best(const struct bus_ways *ways);
/* The way with this secret; BUS_WAY_NONE if it is not allowed. */
uint32_t bus_ways_find(const struct bus_ways *ways, bool is_encrypted, const struct bus_secret *secret);

/* What `way` is called after a change; BUS_WAY_NONE if it is not allowed any more. */
uint32_t bus_ways_translate(const struct bus_ways *before, const struct bus_ways *now, uint32_t way);

/* Whether a connection that was made by this way is still as the settings want it. */
bool bus_ways_allow(const struct bus_ways *ways, uint32_t way, const struct transport *transport);
bool bus_ways_are_same(const struct bus_ways *one, const struct bus_ways *other);

/* What the other side did not like about a way. */
enum bus_way_fault { BUS_WAY_FAULT_NONE, BUS_WAY_FAULT_SECRET, BUS_WAY_FAULT_TLS };
/* What to try next, or BUS_WAY_NONE. */
uint32_t bus_ways_after(const struct bus_ways *ways, uint32_t way, enum bus_way_fault fault);

#endif
