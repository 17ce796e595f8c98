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
        } else if (strcmp(first, GATEWAY_ORIGIN) == 0 && stored_members_is_origin(second)) {
            memcpy(members->origin, second, sizeof members->origin);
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

void members_read_answer(struct gateway_node *node, const char *line)
{
    const struct gateway *gateway = node->gateway;
    _Static_assert(sizeof gateway->candidates / sizeof gateway->candidates[0] <= 64, "a bit for each");
    struct stored_members members;
    parse(line, &members);
    for (uint32_t i = 0; i < gateway->candidates_count; i++) {
        node->named_places |= (uint64_t)has_address(&members, &gateway->candidates[i].address) << i;
    }
    memcpy(node->origin, members.origin, sizeof node->origin);
}

static void add_candidate(struct gateway *gateway, const struct stored_member *member)
{
    struct candidate added = {.address.port = member->port, .is_standby = member->is_standby};
    (void)snprintf(added.address.host, sizeof added.address.host, "%s", member->host);
    for (uint32_t i = 0; i < gateway->candidates_count; i++) {
        if (gateway_address_is(&gateway->candidates[i].address, &added.address)) {
            gateway->candidates[i].is_standby = member->is_standby; /* it may have been promoted */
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

/* If the node does not know the address of some member, it may be any of those that were learnt. */
static void add_unmet(const struct gateway *gateway, struct stored_members *members)
{
    for (uint32_t i = gateway->options.nodes_count; i < gateway->candidates_count; i++) {
        const struct candidate *known = &gateway->candidates[i];
        if (!has_address(members, &known->address)) {
            (void)stored_members_add(members, known->address.host, known->address.port, known->is_standby);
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
    if (strstr(line, GATEWAY_UNMET) != NULL) {
        add_unmet(gateway, &members);
    }
    memcpy(members.origin, gateway->origin, sizeof members.origin);
    gateway->keeps_members = gateway->io.keep_members != NULL &&
                             gateway->io.keep_members(gateway->io.context, &members) && names_some;
    if (gateway->probe.begun_ms == 0) {
        gateway->candidates_count = gateway->options.nodes_count; /* none is connected */
        members_add(gateway, &members);
    }
}
