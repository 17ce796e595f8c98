/* gateway_members.c: learns the members of the cluster, as candidates beside the given addresses. */
#include "allocate.h"
#include "gateway_internal.h"
#include "number_parse.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void add_if_address(struct stored_members *members, const char *host, const char *digits,
                           bool is_standby)
{
    uint64_t port;
    if (number_parse_uint64((const uint8_t *)digits, strlen(digits), &port)) {
        (void)stored_members_add(members, host, port, is_standby);
    }
}

/* The cluster's id, the node's role, and then pairs of words. */
static void parse(const char *line, struct stored_members *members)
{
    char *words = allocate_copy(line, strlen(line)), *rest = words, *second;
    const char *first;
    *members = (struct stored_members){0};
    if ((first = strtok_r(rest, " ", &rest)) != NULL && strtok_r(NULL, " ", &rest) != NULL) {
        (void)snprintf(members->cluster_id, sizeof members->cluster_id, "%s", first);
    }
    while ((first = strtok_r(NULL, " ", &rest)) != NULL && (second = strtok_r(NULL, " ", &rest)) != NULL) {
        char *colon = strrchr(second, ':');
        if (colon != NULL && strcmp(first, GATEWAY_STANDBY) == 0) {
            *colon = '\0';
            add_if_address(members, second, colon + 1, true);
        } else {
            add_if_address(members, first, second, false);
        }
    }
    free(words);
}

bool gateway_address_is(const struct gateway_address *one, const struct gateway_address *other)
{
    return one->port == other->port && strcmp(one->host, other->host) == 0;
}

static bool has_address(const struct stored_members *members, const struct gateway_address *address)
{
    for (const struct stored_member *one = members->list; one < members->list + members->count; one++) {
        if (one->port == address->port && strcmp(one->host, address->host) == 0) {
            return true;
        }
    }
    return false;
}

uint64_t members_find_places(const struct gateway *gateway, const char *line)
{
    _Static_assert(sizeof gateway->candidates / sizeof gateway->candidates[0] <= 64, "a bit for each");
    struct stored_members members;
    uint64_t places = 0;
    parse(line, &members);
    for (uint32_t i = 0; i < gateway->candidates_count; i++) {
        places |= (uint64_t)has_address(&members, &gateway->candidates[i].address) << i;
    }
    return places;
}

static void add_candidate(struct gateway *gateway, const struct stored_member *member)
{
    struct candidate added = {
        .address.port = member->port, .is_standby = member->is_standby, .is_member = true};
    (void)snprintf(added.address.host, sizeof added.address.host, "%s", member->host);
    for (uint32_t i = 0; i < gateway->candidates_count; i++) {
        if (gateway_address_is(&gateway->candidates[i].address, &added.address)) {
            gateway->candidates[i].is_standby = member->is_standby; /* it may have been promoted */
            gateway->candidates[i].is_member = true;
            return;
        }
    }
    if (gateway->candidates_count < sizeof gateway->candidates / sizeof gateway->candidates[0]) {
        gateway->candidates[gateway->candidates_count++] = added;
    }
}

void members_add(struct gateway *gateway, const struct stored_members *members)
{
    for (uint32_t i = 0; i < members->count; i++) {
        add_candidate(gateway, &members->list[i]);
    }
}

void members_add_named(struct gateway *gateway, const char *line)
{
    struct stored_members members;
    parse(line, &members);
    members_add(gateway, &members);
}

/* A node may have another address than it announces, as behind NAT. And if the node does not know the
 * address of some member, it may be any of those that were known. Nothing tells whether such a given address
 * is the standby's. */
static void add_unnamed(const struct gateway *gateway, struct stored_members *members, bool has_unmet)
{
    bool has_standby = false;
    for (uint32_t i = 0; i < members->count; i++) {
        has_standby |= members->list[i].is_standby;
    }
    for (uint32_t i = 0; i < gateway->candidates_count; i++) {
        const struct candidate *known = &gateway->candidates[i];
        const bool is_in_use =
            i < gateway->options.nodes_count && gateway_address_is(&known->address, &gateway->node->address);
        const bool leads_there = is_in_use || strcmp(known->alias_of, gateway->cluster_id) == 0;
        if ((leads_there || (has_unmet && known->is_member)) && !has_address(members, &known->address)) {
            (void)stored_members_add(members, known->address.host, known->address.port,
                                     (leads_there && has_standby) || (has_unmet && known->is_standby));
        }
    }
}

void members_learn(struct gateway *gateway, const char *line)
{
    struct stored_members members;
    parse(line, &members);
    if (!gateway->numbers.is_ready || strcmp(members.cluster_id, gateway->cluster_id) != 0) {
        return;
    }
    const bool names_some = members.count > 0;
    add_unnamed(gateway, &members, strstr(line, GATEWAY_UNMET) != NULL);
    gateway->keeps_members = gateway->io.keep_members != NULL &&
                             gateway->io.keep_members(gateway->io.context, &members) && names_some;
    if (gateway->probe.begun_ms == 0) {
        gateway->candidates_count = gateway->options.nodes_count; /* none is connected */
        for (uint32_t i = 0; i < gateway->candidates_count; i++) {
            gateway->candidates[i].is_member = false;
        }
        members_add(gateway, &members);
    }
}
