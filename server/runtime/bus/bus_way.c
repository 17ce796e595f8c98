/* bus_way.c: the order of the ways: TLS before plain bytes, then the new secret before the old one. */
#include "bus_way.h"

#include "socket.h"

#include <assert.h>
#include <string.h>

/* Of the first way without TLS. */
enum { FIRST_PLAIN = BUS_SECRETS_MAX };

struct bus_ways bus_ways_hold(const struct bus_ways *ways)
{
    if (ways->tls != NULL) {
        (void)tls_context_ref(ways->tls);
    }
    return *ways;
}

void bus_ways_release(struct bus_ways *ways)
{
    tls_context_unref(ways->tls);
    explicit_bzero(ways, sizeof *ways);
}

struct bus_ways bus_ways_hold_one(const struct bus_ways *ways, uint32_t way)
{
    struct bus_ways one = *ways;

    one.secrets = (struct bus_secrets){.count = 1, .list = {*bus_way_secret(ways, way)}};
    one.only_tls = bus_way_is_encrypted(way);
    one.tls = one.only_tls ? ways->tls : NULL;

    return bus_ways_hold(&one);
}

bool bus_way_is_encrypted(uint32_t way)
{
    return way < FIRST_PLAIN;
}

const struct bus_secret *bus_way_secret(const struct bus_ways *ways, uint32_t way)
{
    assert(way < BUS_WAYS_MAX);
    return &ways->secrets.list[way % BUS_SECRETS_MAX];
}

struct transport bus_way_transport(const struct bus_ways *ways, uint32_t way, int file)
{
    return bus_way_is_encrypted(way) ? transport_encrypted(file, ways->tls, TLS_DIAL) : transport_plain(file);
}

bool bus_ways_know_name(const struct bus_ways *ways, const struct transport *transport)
{
    return transport->tls == NULL || ways->member_name[0] == '\0' ||
           transport_peer_has_name(transport, ways->member_name);
}

bool bus_ways_may_reach(const struct bus_ways *ways, const struct transport *transport)
{
    return bus_ways_have_secret(ways) || ways->tls_is_proof || socket_is_from_here(transport->file);
}

static bool is_allowed(const struct bus_ways *ways, uint32_t way)
{
    return way < BUS_WAYS_MAX && way % BUS_SECRETS_MAX < ways->secrets.count &&
           (bus_way_is_encrypted(way) ? ways->tls != NULL : !ways->only_tls);
}

bool bus_ways_trust(const struct bus_ways *ways, uint32_t way)
{
    return way != BUS_WAY_NONE && (bus_way_secret(ways, way)->size > 0 || !bus_ways_have_secret(ways));
}

uint32_t bus_ways_best(const struct bus_ways *ways)
{
    return ways->tls != NULL ? 0 : FIRST_PLAIN;
}

uint32_t bus_ways_find(const struct bus_ways *ways, bool is_encrypted, const struct bus_secret *secret)
{
    for (uint32_t i = 0; i < ways->secrets.count; i++) {
        uint32_t way = is_encrypted ? i : FIRST_PLAIN + i;

        if (is_allowed(ways, way) && bus_secret_is_same(&ways->secrets.list[i], secret)) {
            return way;
        }
    }
    return BUS_WAY_NONE;
}

uint32_t bus_ways_translate(const struct bus_ways *before, const struct bus_ways *now, uint32_t way)
{
    return way == BUS_WAY_NONE ? BUS_WAY_NONE
                               : bus_ways_find(now, bus_way_is_encrypted(way), bus_way_secret(before, way));
}

bool bus_ways_allow(const struct bus_ways *ways, uint32_t way, const struct transport *transport)
{
    return way != BUS_WAY_NONE && (transport->tls == NULL || (transport_peer_is_known(transport, ways->tls) &&
                                                              bus_ways_know_name(ways, transport)));
}

bool bus_ways_are_same(const struct bus_ways *one, const struct bus_ways *other)
{
    bool are_same = one->secrets.count == other->secrets.count && one->tls == other->tls &&
                    one->only_tls == other->only_tls && one->tls_is_proof == other->tls_is_proof &&
                    strcmp(one->member_name, other->member_name) == 0;

    for (uint32_t i = 0; i < one->secrets.count && are_same; i++) {
        are_same = bus_secret_is_same(&one->secrets.list[i], &other->secrets.list[i]);
    }
    return are_same;
}

uint32_t bus_ways_after(const struct bus_ways *ways, uint32_t way, enum bus_way_fault fault)
{
    uint32_t next = BUS_WAY_NONE;

    assert(way < BUS_WAYS_MAX);
    if (fault == BUS_WAY_FAULT_SECRET && way % BUS_SECRETS_MAX == 0) {
        next = way + 1;
    } else if (fault == BUS_WAY_FAULT_TLS && bus_way_is_encrypted(way)) {
        next = FIRST_PLAIN;
    }
    return is_allowed(ways, next) ? next : BUS_WAY_NONE;
}
