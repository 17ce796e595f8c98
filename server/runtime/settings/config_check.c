/* config_check.c: what follows from the settings: lists taken apart, the secret read, values held against
 * each other. */
#include "config_internal.h"
#include "queue_names.h"
#include "skip_rule.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { BUS_PORT_OFFSET = 10000 }; /* as in Redis Cluster */

/* ---- members --------------------------------------------------------------------------------- */

static bool parse_member(const char *text, size_t size, struct replica_member *member)
{
    const char *equals = memchr(text, '=', size);
    char digits[24] = "";

    if (equals == NULL || equals == text || (size_t)(equals - text) >= sizeof digits) {
        return false;
    }
    memcpy(digits, text, (size_t)(equals - text));
    size_t address_size = size - (size_t)(equals + 1 - text);

    return config_parse_number(digits, &member->node_id) && member->node_id >= 1 &&
           member->node_id <= INT64_MAX &&
           config_parse_address(equals + 1, address_size, member->bus_host, &member->bus_port, 1) &&
           member->bus_host[0] != '\0';
}

static int compare_members(const void *left, const void *right)
{
    uint64_t a = ((const struct replica_member *)left)->node_id;
    uint64_t b = ((const struct replica_member *)right)->node_id;

    return a < b ? -1 : a > b;
}

/* Of one of those before it in its list. */
static bool member_is_double(const struct config *config, const char *name, const struct replica_member *list,
                             const struct replica_member *member, struct config_errors *errors)
{
    for (const struct replica_member *other = list; other < member; other++) {
        if (other->node_id == member->node_id) {
            config_complain(config, errors, name, "number %" PRIu64 " is there twice.", member->node_id);
            return true;
        }
        if (strcmp(other->bus_host, member->bus_host) == 0 && other->bus_port == member->bus_port) {
            config_complain(config, errors, name,
                            "nodes %" PRIu64 " and %" PRIu64 " have the same address %s:%u.", other->node_id,
                            member->node_id, member->bus_host, member->bus_port);
            return true;
        }
    }
    return false;
}

static struct replica_member *find_self(struct config *config)
{
    for (uint32_t i = 0; i < config->members_count; i++) {
        if (config->members[i].node_id == config->id) {
            return &config->members[i];
        }
    }
    return NULL;
}

/* Reads the setting `name`, and returns how many members it has. */
static uint32_t parse_members(const struct config *config, const char *name, const char *text,
                              struct replica_member list[RAFT_NODES_MAX], struct config_errors *errors)
{
    const char *part;
    size_t size;
    uint32_t count = 0;

    while (config_next_part(&text, &part, &size)) {
        struct replica_member member = {0};

        if (!parse_member(part, size, &member)) {
            config_complain(
                config, errors, name,
                "\"%.*s\" is not of the form ID=HOST:PORT, e.g. 1=node1:17000 or 2=[fd00::2]:17000.",
                (int)size, part);
        } else if (count == RAFT_NODES_MAX) {
            config_complain(config, errors, name, "there are more than %d members.", RAFT_NODES_MAX);
            break;
        } else {
            list[count] = member;
            count += member_is_double(config, name, list, &list[count], errors) ? 0 : 1;
        }
    }
    return count;
}

uint32_t config_list_member_addresses(const struct config *config, struct replica_member list[RAFT_NODES_MAX])
{
    struct config_errors errors = {0};
    const uint32_t count = parse_members(config, "member-addresses", config->member_addresses, list, &errors);

    config_errors_deinit(&errors); /* config_check_values() has told them */
    return count;
}

static void finish_members(struct config *config, struct config_errors *errors)
{
    const size_t errors_before = errors->count;

    config->members_count = parse_members(config, "cluster", config->cluster, config->members, errors);
    if (config->members_count == RAFT_NODES_MAX && errors->count > errors_before) {
        return; /* this node may be among those that are too many */
    }
    if (config->set_id == 0) {
        config_choose_id(config, errors);
    }
    if (config->members_count == 0) {
        config->members[config->members_count++] = (struct replica_member){.node_id = config->id};
        return;
    }
    qsort(config->members, config->members_count, sizeof *config->members, compare_members);
    if (find_self(config) == NULL) {
        config_complain(config, errors, "id", "node %" PRIu64 " is not in `cluster` (%s).", config->id,
                        config->cluster);
    }
}

/* ---- the bus --------------------------------------------------------------------------------- */

static void finish_joins(struct config *config, struct config_errors *errors)
{
    const char *list = config->join, *part;
    size_t size;

    while (config_next_part(&list, &part, &size)) {
        struct replica_member member = {0};

        if (!config_parse_address(part, size, member.bus_host, &member.bus_port, 1) ||
            member.bus_host[0] == '\0') {
            config_complain(config, errors, "join", "\"%.*s\" is not of the form HOST:PORT or [IPV6]:PORT.",
                            (int)size, part);
        } else if (config->joins_count == RAFT_NODES_MAX) {
            config_complain(config, errors, "join", "there are more than %d addresses.", RAFT_NODES_MAX);
            return;
        } else {
            config->joins[config->joins_count++] = member;
        }
    }
    if (config->joins_count > 0 && config->cluster[0] != '\0') {
        config_error_add(errors, "cluster and join are both set: a node forms a cluster or joins one.");
    }
}

/* Where the other members find this node, unless `cluster` says so: where it listens, or where clients find
 * it. */
static bool announce_bus(const struct config *config, const char *announced, struct replica_member *self)
{
    char host[BUS_HOST_BYTES_MAX + 1] = "";
    uint16_t port = config->bus_bind_port;

    if (announced != NULL) {
        if (!config_parse_address(announced, strlen(announced), host, &port, 1) || config_host_is_any(host)) {
            return false;
        }
    } else if (self->bus_port != 0) {
        return true;
    } else if (!config_host_is_any(config->bus_bind_host)) {
        memcpy(host, config->bus_bind_host, sizeof host);
    } else if (config->listeners_count > 0) { /* which knows a name of this machine */
        memcpy(host, config->listeners[0].announced.host, sizeof host);
    }
    memcpy(self->bus_host, host, sizeof self->bus_host);
    self->bus_port = port;
    return true;
}

/* A node that joins listens beside its clients' port, as Redis Cluster does. */
static bool choose_bus(struct config *config, const struct replica_member *self)
{
    uint32_t port =
        config->listeners_count > 0 ? config->listeners[0].bind_port + BUS_PORT_OFFSET : UINT16_MAX + 1;

    if (self->bus_port != 0) {
        memcpy(config->bus_bind_host, self->bus_host, sizeof config->bus_bind_host);
        config->bus_bind_port = self->bus_port;
    } else if (config->joins_count > 0) {
        if (port > UINT16_MAX || config->listeners[0].bind_port == 0) {
            return false;
        }
        memcpy(config->bus_bind_host, config->listeners[0].bind_host, sizeof config->bus_bind_host);
        config->bus_bind_port = (uint16_t)port;
    }
    return true;
}

static void finish_bus(struct config *config, struct config_errors *errors)
{
    struct replica_member *self = find_self(config);
    const char *at = strchr(config->bus_listen, '@');
    size_t size = at == NULL ? strlen(config->bus_listen) : (size_t)(at - config->bus_listen);

    if (self == NULL) {
        return; /* an error already */
    }
    if (config->bus_listen[0] == '\0') {
        if (!choose_bus(config, self)) {
            config_complain(config, errors, "bus-listen",
                            "is needed with join, for the port of `listen` plus %d is none.",
                            BUS_PORT_OFFSET);
            return;
        }
    } else if (!config_parse_address(config->bus_listen, size, config->bus_bind_host, &config->bus_bind_port,
                                     1)) {
        config_complain(config, errors, "bus-listen", "\"%s\" is not of the form HOST:PORT or [IPV6]:PORT.",
                        config->bus_listen);
        return;
    }
    if (config->bus_bind_port != 0 && !announce_bus(config, at == NULL ? NULL : at + 1, self)) {
        config_complain(config, errors, "bus-listen",
                        "\"%s\" does not tell where the other members find this node.", config->bus_listen);
    }
    config->bus_listens_at = config->bus_listen[0] == '\0' ? *self : (struct replica_member){0};
    (void)announce_bus(config, at == NULL ? NULL : at + 1, &config->bus_listens_at);
}

/* ---- values against each other --------------------------------------------------------------- */

static void check_timing(const struct config *config, struct config_errors *errors)
{
    char left[CONFIG_VALUE_BYTES_MAX], right[CONFIG_VALUE_BYTES_MAX];

    config_format_duration(config->heartbeat_interval_ms, left);
    config_format_duration(config->election_timeout_ms, right);
    if (config->heartbeat_interval_ms * 3 > config->election_timeout_ms) {
        config_complain(config, errors, "heartbeat-interval",
                        "%s is more than a third of election-timeout (%s): one late heartbeat "
                        "would cost the leader its place.",
                        left, right);
    }
    config_format_duration(config->unreachable_delay_ms, left);
    if (config->unreachable_delay_ms > config->election_timeout_ms) {
        config_complain(config, errors, "unreachable-delay", "%s is more than election-timeout (%s).", left,
                        right);
    }
}

static void check_sizes(const struct config *config, struct config_errors *errors)
{
    char left[CONFIG_VALUE_BYTES_MAX], right[CONFIG_VALUE_BYTES_MAX];

    config_format_size(config->log_map_bytes, left);
    config_format_size(config->replica.log_tail_bytes, right);
    if (config->log_map_bytes / 4 < config->replica.log_tail_bytes) {
        config_complain(config, errors, "log-map-size", "%s is less than four times log-tail-bytes (%s).",
                        left, right);
    }
    config_format_size(config->replica.checkpoint_log_bytes, right);
    if (config->log_map_bytes / 4 < config->replica.checkpoint_log_bytes) {
        config_complain(config, errors, "log-map-size",
                        "%s is less than four times checkpoint-log-bytes (%s).", left, right);
    }
    config_format_size(config->replica.client_pending_bytes_max, left);
    config_format_size(config->replica.pending_bytes_max, right);
    if (config->replica.client_pending_bytes_max > config->replica.pending_bytes_max) {
        config_complain(config, errors, "client-pending-bytes", "%s is more than pending-bytes (%s).", left,
                        right);
    }
}

static void check_queues(const struct config *config, struct config_errors *errors)
{
    char problem[CONFIG_TEXT_BYTES_MAX];
    if (!queue_names_check(config->queues, problem, sizeof problem)) {
        config_complain(config, errors, "queues", "%s", problem);
    }
}

static void check_skips(const struct config *config, struct config_errors *errors)
{
    char problem[CONFIG_TEXT_BYTES_MAX];
    if (!skip_rule_check_list(config->skip_command, problem, sizeof problem)) {
        config_complain(config, errors, "skip-command", "%s", problem);
    }
}

void config_check_values(const struct config *config, struct config_errors *errors)
{
    struct replica_member hints[RAFT_NODES_MAX];

    (void)parse_members(config, "member-addresses", config->member_addresses, hints, errors);
    check_queues(config, errors);
    check_skips(config, errors);
    check_timing(config, errors);
    check_sizes(config, errors);
    config_check_first_values(config, errors);
}

void config_finish_password(struct config *config)
{
    char hidden[CONFIG_HIDDEN_PASSWORD_BYTES + 1];
    config->password_is_odd = config_password_is_odd(config->requirepass);
    config_hide_password(config->requirepass, hidden);
    explicit_bzero(config->requirepass, strlen(config->requirepass));
    free(config->requirepass);
    config->requirepass = config_copy_text(hidden);
}

void config_finish(struct config *config, struct config_errors *errors)
{
    config->id = config->set_id;
    config_finish_password(config);
    config_fit_machine(config);
    finish_members(config, errors);
    config_finish_listeners(config, errors);
    finish_joins(config, errors);
    finish_bus(config, errors);
    config_note_address(config);

    char problem[CONFIG_TEXT_BYTES_MAX];
    const char *wrong = config_read_secrets(config, &config->secrets, problem, sizeof problem);

    if (wrong != NULL) {
        config_complain(config, errors, wrong, "%s", problem);
    }
    config_check_tls(config, false, errors);
    config_check_values(config, errors);
    if (config->data[0] == '\0') {
        config_error_add(errors, "data: is empty.");
    }
}
