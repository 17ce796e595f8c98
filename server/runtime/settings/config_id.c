/* config_id.c: `id auto`: all nodes have the same settings but for their own address, and this tells which
 * id a node goes by, and whether it forms a cluster or asks one for an id.
 *
 * What its disk knows comes first. A node with an empty disk is the member of `cluster` that has its
 * address; any other one has to join. When such a member finds that its cluster exists already, it starts
 * again and asks (server/replica/members/join.c).
 */
#include "config_internal.h"
#include "node_view.h"

#include <inttypes.h>
#include <string.h>

static bool has_same_address(const struct replica_member *a, const struct replica_member *b)
{
    return a->bus_port == b->bus_port && strcmp(a->bus_host, b->bus_host) == 0;
}

/* Where the others reach this node: behind the @ of bus-listen, or where it listens. */
static bool read_own_address(const struct config *config, struct replica_member *own)
{
    const char *at = strchr(config->bus_listen, '@');
    const char *address = at == NULL ? config->bus_listen : at + 1;

    return config_parse_address(address, strlen(address), own->bus_host, &own->bus_port, 1) &&
           !config_host_is_any(own->bus_host);
}

/* Before the members are complete. */
void config_choose_id(struct config *config, struct config_errors *errors)
{
    struct replica_member own = {0};

    config->id = NODE_VIEW_NO_ID;
    config->cluster_count = config->members_count;
    memcpy(config->cluster_members, config->members, sizeof config->members);
    if (!read_own_address(config, &own)) {
        config_complain(config, errors, "id",
                        "auto needs bus-listen with the address by which the others reach this node, e.g. "
                        "0.0.0.0:17000@kvd-0.kvd:17000.");
    } else if (config->members_count == 1 || (config->members_count == 0 && config->join[0] == '\0')) {
        config_complain(config, errors, "id",
                        "auto needs join, or two members or more in `cluster`: a single one could not tell "
                        "a lost disk from a new cluster.");
    }
    for (uint32_t i = 0; i < config->members_count; i++) {
        if (has_same_address(&config->members[i], &own)) {
            config->id = config->members[i].node_id;
            config->may_form = true;
            return;
        }
    }
    config->members_count = 0; /* it can only join them */
}

void config_note_address(struct config *config)
{
    for (uint32_t i = 0; i < config->members_count; i++) {
        if (config->members[i].node_id == config->id) {
            config->proposed = config->members[i];
        }
    }
}

bool config_is_own_address(const struct config *config, const struct replica_member *member)
{
    return has_same_address(member, &config->proposed);
}

/* It knows the others by `cluster`. False: that does not have its id. */
static bool take_cluster(struct config *config)
{
    for (uint32_t i = 0; i < config->cluster_count; i++) {
        if (config->cluster_members[i].node_id == config->id) {
            memcpy(config->members, config->cluster_members, sizeof config->members);
            config->members[i] = config->proposed; /* it may have moved */
            config->members[i].node_id = config->id;
            config->members_count = config->cluster_count;
            config->joins_count = 0;
            return true;
        }
    }
    return false;
}

/* It goes to the others as one of its own. */
static void join_others(struct config *config)
{
    config->members[0] = config->proposed;
    config->members[0].node_id = config->id;
    config->members_count = 1;
    if (config->cluster_count > 0) {
        config->joins_count = 0;
    }
    for (uint32_t i = 0; i < config->cluster_count; i++) {
        if (!config_is_own_address(config, &config->cluster_members[i])) {
            config->joins[config->joins_count++] = config->cluster_members[i];
        }
    }
}

void config_follow_disk(struct config *config, const struct log_identity *identity, bool asks)
{
    const bool is_formed = identity->formation == LOG_FORMATION_FORMED;
    const bool is_first = is_formed ? identity->members_count > 0 : config->may_form && !asks;

    config->id = is_formed ? identity->node_id : config->proposed.node_id;
    config->id_source = is_formed ? REPLICA_ID_FIXED : is_first ? REPLICA_ID_PROPOSED : REPLICA_ID_WANTED;
    if (!is_first || !take_cluster(config)) {
        join_others(config);
    }
}

void config_only_rejoin(struct config *config)
{
    config->may_form = false;
    config->joins_callers = true;
    if (config->set_id != 0) {
        config->joins[0] = config->proposed;
        config->joins_count = 1;
    }
}
