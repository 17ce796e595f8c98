/* node_status.c: the lines of RAFT STATUS. */
#include "node_status.h"

#include <stdio.h>
#include <string.h>

/* Words of a line; not ended by zero bytes. */
struct span {
    const char *text;
    size_t size;
};

static bool span_is(struct span span, const char *word)
{
    return strlen(word) == span.size && memcmp(span.text, word, span.size) == 0;
}

/* Splits at the first `mark`; false: it is not there. */
static bool span_split(struct span span, char mark, struct span *before, struct span *after)
{
    const char *at = memchr(span.text, mark, span.size);
    if (at == NULL) {
        return false;
    }
    *before = (struct span){.text = span.text, .size = (size_t)(at - span.text)};
    *after = (struct span){.text = at + 1, .size = span.size - before->size - 1};
    return true;
}

static uint64_t span_number(struct span span)
{
    uint64_t value = 0;
    for (size_t i = 0; i < span.size && span.text[i] >= '0' && span.text[i] <= '9'; i++) {
        if (__builtin_mul_overflow(value, (uint64_t)10, &value) ||
            __builtin_add_overflow(value, (uint64_t)(span.text[i] - '0'), &value)) {
            return UINT64_MAX;
        }
    }
    return value;
}

static bool span_yes(struct span span)
{
    return span_is(span, "1") || span_is(span, "yes") || span_is(span, "true");
}

/* Cut to fit; bytes below `lowest`, and others that are not printable, become '?'. */
static void span_copy_from(struct span span, char lowest, char *to, size_t to_bytes)
{
    size_t size = span.size < to_bytes - 1 ? span.size : to_bytes - 1;
    for (size_t i = 0; i < size; i++) {
        to[i] = span.text[i] >= lowest && span.text[i] < 0x7f ? span.text[i] : '?';
    }
    to[size] = '\0';
}

/* A word: has no blanks. */
static void span_copy(struct span span, char *to, size_t to_bytes)
{
    span_copy_from(span, '!', to, to_bytes);
}

static void span_copy_sentence(struct span span, char *to, size_t to_bytes)
{
    span_copy_from(span, ' ', to, to_bytes);
}

/* Takes what stands before the first comma; false: nothing is left. */
static bool span_take_item(struct span *rest, struct span *item)
{
    struct span after = {0};
    if (rest->size == 0) {
        return false;
    }
    if (!span_split(*rest, ',', item, &after)) {
        *item = *rest;
    }
    *rest = after;
    return true;
}

/* Where a value goes; only one of the three is set. */
struct field {
    const char *key;
    uint64_t *number;
    bool *yes;
    char *word;
    size_t word_bytes;
};

/* False: the key is not among them. */
static bool take_field(const struct field *fields, size_t count, struct span key, struct span value)
{
    for (size_t i = 0; i < count; i++) {
        if (!span_is(key, fields[i].key)) {
            continue;
        }
        if (fields[i].number != NULL) {
            *fields[i].number = span_number(value);
        } else if (fields[i].yes != NULL) {
            *fields[i].yes = span_yes(value);
        } else {
            span_copy(value, fields[i].word, fields[i].word_bytes);
        }
        return true;
    }
    return false;
}

static void endpoint_take_port(struct endpoint *endpoint, struct span value)
{
    uint64_t port = span_number(value);
    endpoint->port = port <= UINT16_MAX ? (uint16_t)port : 0;
}

static void member_parse_field(struct node_status_member *member, struct span key, struct span value)
{
    const struct field fields[] = {
        {"rules", .number = &member->rules},
        {"lag_ms", .number = &member->lag_ms},
        {"standby", .yes = &member->is_standby},
        {"incoming", .yes = &member->is_incoming},
        {"loading", .yes = &member->is_loading},
        {"stalled_ms", .number = &member->stalled_ms},
        {"match", .number = &member->match_index},
        {"snapshot_keys", .number = &member->snapshot_keys},
        {"snapshot_keys_total", .number = &member->snapshot_keys_total},
        {"snapshot_bytes", .number = &member->snapshot_bytes},
        {"connected", .yes = &member->connected},
        {"active", .yes = &member->active},
        {"host", .word = member->address.host, .word_bytes = sizeof member->address.host},
        {"bus_host", .word = member->bus.host, .word_bytes = sizeof member->bus.host},
        {"progress", .word = member->progress, .word_bytes = sizeof member->progress},
        {"kind", .word = member->kind, .word_bytes = sizeof member->kind},
        {"goal", .word = member->goal, .word_bytes = sizeof member->goal},
    };
    if (span_is(key, "port")) {
        endpoint_take_port(&member->address, value);
    } else if (span_is(key, "bus_port")) {
        endpoint_take_port(&member->bus, value);
    } else if (take_field(fields, sizeof fields / sizeof fields[0], key, value) && span_is(key, "progress")) {
        member->progress_known = value.size > 0 && !span_is(value, "unknown");
    }
}

/* `id`: what stands behind "member_". */
static void status_parse_member(struct node_status *status, struct span id, struct span fields)
{
    struct node_status_member member = {.id = span_number(id)};
    struct span field;
    while (span_take_item(&fields, &field)) {
        struct span key;
        struct span value;
        if (span_split(field, '=', &key, &value)) {
            member_parse_field(&member, key, value);
        }
    }
    if (member.address.host[0] == '\0') {
        member.address.port = 0;
    }
    if (member.id != 0 && status->members_count < NODE_STATUS_MEMBERS_MAX) {
        status->members[status->members_count++] = member;
    }
}

static void status_parse_gateway(struct node_status *status, struct span items)
{
    struct node_status_gateway gateway = {0};
    const struct field fields[] = {{"name", .word = gateway.name, .word_bytes = sizeof gateway.name},
                                   {"node", .number = &gateway.node_id},
                                   {"user", .word = gateway.user, .word_bytes = sizeof gateway.user},
                                   {"lost_at_restart", .yes = &gateway.is_lost_at_restart}};
    struct span item, key, value;
    while (span_take_item(&items, &item) && span_split(item, '=', &key, &value)) {
        (void)take_field(fields, sizeof fields / sizeof fields[0], key, value);
    }
    if (status->named_gateways_count < NODE_STATUS_GATEWAYS_MAX) {
        status->gateways[status->named_gateways_count++] = gateway;
    }
}

/* Behind the member's own line. `id`: what stands behind "problem_". */
static void status_parse_problem(struct node_status *status, struct span id, struct span words)
{
    for (size_t i = 0; i < status->members_count; i++) {
        if (status->members[i].id == span_number(id)) {
            span_copy_sentence(words, status->members[i].problem, sizeof status->members[i].problem);
        }
    }
}

/* Whether the key begins with `prefix`, and what stands behind that. */
static bool span_follows(struct span key, const char *prefix, struct span *rest)
{
    const size_t size = strlen(prefix);
    if (key.size <= size || memcmp(key.text, prefix, size) != 0) {
        return false;
    }
    *rest = (struct span){.text = key.text + size, .size = key.size - size};
    return true;
}

static void parse_ids(struct span ids, uint64_t list[NODE_STATUS_MEMBERS_MAX], size_t *count)
{
    struct span item;
    while (span_take_item(&ids, &item)) {
        uint64_t id = span_number(item);
        if (id != 0 && *count < NODE_STATUS_MEMBERS_MAX) {
            list[(*count)++] = id;
        }
    }
}

static enum node_view_repair parse_repair(struct span name)
{
    enum node_view_repair repair = NODE_VIEW_REJOINING;

    while (repair != NODE_VIEW_REPAIR_NONE && !span_is(name, node_view_repair_name(repair))) {
        repair--;
    }
    return repair;
}

static void status_parse_plain(struct node_status *status, struct span key, struct span value)
{
    const struct field fields[] = {
        {"node_id", .number = &status->node_id},
        {"import_state", .number = &status->import_state},
        {"write_obstacles", .number = &status->write_obstacles},
        {"wall_clock_ms", .number = &status->wall_clock_ms},
        {"archive_heard_ms", .number = &status->archive.heard_ms},
        {"archive_complete_ms", .number = &status->archive.complete_ms},
        {"offsite_backup_ms", .number = &status->offsite_backup_ms},
        {"offsite_unconfirmed", .number = &status->offsite_unconfirmed},
        {"rules_version", .number = &status->rules_version},
        {"term", .number = &status->term},
        {"leader_id", .number = &status->leader_id},
        {"transferee", .number = &status->transferee},
        {"leader_priority", .number = &status->leader_priority},
        {"preferred_id", .number = &status->preferred_id},
        {"preferred_wait_ms", .number = &status->preferred_wait_ms},
        {"membership_index", .number = &status->membership_index},
        {"commit_index", .number = &status->commit_index},
        {"applied_index", .number = &status->applied_index},
        {"last_index", .number = &status->last_index},
        {"durable_index", .number = &status->durable_index},
        {"first_index", .number = &status->first_index},
        {"gateways", .number = &status->gateways_count},
        {"key_count", .number = &status->key_count},
        {"uptime_ms", .number = &status->uptime_ms},
        {"data_bytes", .number = &status->data_bytes},
        {"data_file_bytes", .number = &status->data_file_bytes},
        {"data_used_bytes", .number = &status->data_used_bytes},
        {"data_disk_bytes", .number = &status->data_disk_bytes},
        {"compaction_bytes", .number = &status->compaction_bytes},
        {"compaction", .word = status->compaction, .word_bytes = sizeof status->compaction},
        {"leader_ready", .yes = &status->leader_ready},
        {"low_space", .yes = &status->low_space},
        {"role", .word = status->role, .word_bytes = sizeof status->role},
        {"cluster_id", .word = status->cluster_id, .word_bytes = sizeof status->cluster_id},
        {"disk_id", .word = status->disk_id, .word_bytes = sizeof status->disk_id},
        {"digest", .word = status->digest, .word_bytes = sizeof status->digest},
        {"version", .word = status->version, .word_bytes = sizeof status->version},
        {"membership", .word = status->membership, .word_bytes = sizeof status->membership},
        {"warnings", .word = status->warnings, .word_bytes = sizeof status->warnings},
    };
    (void)take_field(fields, sizeof fields / sizeof fields[0], key, value);
}

static void parse_machine(struct machine_facts *facts, struct span key, struct span value)
{
#define NUMBER_FIELD(name) {#name, .number = &facts->name},
    const struct field fields[] = {
        {"filesystem", .word = facts->filesystem, .word_bytes = sizeof facts->filesystem},
        MACHINE_NUMBERS(NUMBER_FIELD)};
#undef NUMBER_FIELD
    (void)take_field(fields, sizeof fields / sizeof fields[0], key, value);
}

static void status_parse_field(struct node_status *status, struct span key, struct span value)
{
    struct span id;
    if (span_is(key, "clock_skew_ms")) {
        const bool is_behind = value.size > 0 && value.text[0] == '-';
        const uint64_t away = span_number((struct span){value.text + is_behind, value.size - is_behind});
        status->clock_skew_ms = (is_behind ? -1 : 1) * (int64_t)(away > INT64_MAX ? INT64_MAX : away);
    } else if (span_is(key, "repair")) {
        status->repair = parse_repair(value);
    } else if (span_is(key, "damage")) {
        span_copy_sentence(value, status->damage, sizeof status->damage);
    } else if (span_is(key, "compaction_error")) {
        span_copy_sentence(value, status->compaction_error, sizeof status->compaction_error);
    } else if (span_is(key, "digest_differs")) {
        parse_ids(value, status->differing, &status->differing_count);
    } else if (span_is(key, "forgetful")) {
        parse_ids(value, status->forgetful, &status->forgetful_count);
    } else if (span_follows(key, "member_", &id)) {
        status_parse_member(status, id, value);
    } else if (span_follows(key, "gateway_", &id)) {
        status_parse_gateway(status, value);
    } else if (span_follows(key, "lost_gateway_", &id) &&
               status->lost_gateways_count < NODE_VIEW_LOST_GATEWAYS_MAX) {
        span_copy(value, status->lost_gateways[status->lost_gateways_count++], NODE_STATUS_NAME_BYTES_MAX);
    } else if (span_follows(key, "setting_", &id) && status->settings_count < NODE_STATUS_SETTINGS_MAX) {
        struct node_status_setting *setting = &status->settings[status->settings_count++];
        span_copy_sentence(id, setting->name, sizeof setting->name);
        span_copy_sentence(value, setting->value, sizeof setting->value);
    } else if (span_follows(key, "machine_", &id)) {
        parse_machine(&status->machine, id, value);
    } else if (span_follows(key, "problem_", &id)) {
        status_parse_problem(status, id, value);
    } else {
        status_parse_plain(status, key, value);
    }
}

const struct node_status_member *node_status_find_member(const struct node_status *status, uint64_t id)
{
    for (size_t i = 0; i < status->members_count; i++) {
        if (status->members[i].id == id) {
            return &status->members[i];
        }
    }
    return NULL;
}

const char *node_status_find_setting(const struct node_status *status, const char *name)
{
    for (size_t i = 0; i < status->settings_count; i++) {
        if (strcmp(status->settings[i].name, name) == 0) {
            return status->settings[i].value;
        }
    }
    return NULL;
}

static bool has_id(const uint64_t *list, size_t count, uint64_t id)
{
    for (size_t i = 0; i < count; i++) {
        if (list[i] == id) {
            return true;
        }
    }
    return false;
}

bool node_status_names_differing(const struct node_status *status, uint64_t id)
{
    return has_id(status->differing, status->differing_count, id);
}

bool node_status_names_forgetful(const struct node_status *status, uint64_t id)
{
    return has_id(status->forgetful, status->forgetful_count, id);
}

static void keep_verdict_line(struct node_status *status, struct span line)
{
    if (line.size + 1 < sizeof status->verdict - status->verdict_size) {
        memcpy(status->verdict + status->verdict_size, line.text, line.size);
        status->verdict_size += line.size;
        status->verdict[status->verdict_size++] = '\n';
    }
}

bool node_status_parse(struct node_status *status, const char *text, size_t size)
{
    struct span rest = {.text = text, .size = size};
    *status = (struct node_status){0};
    while (rest.size > 0) {
        struct span line = rest;
        struct span after = {0};
        struct span key;
        struct span value;
        if (!span_split(rest, '\n', &line, &after)) {
            line = rest;
        }
        rest = after;
        if (line.size > 0 && line.text[line.size - 1] == '\r') {
            line.size--;
        }
        if (span_follows(line, VERDICT_KEY_BEGIN, &value)) {
            keep_verdict_line(status, line);
        } else if (span_split(line, ':', &key, &value)) {
            status_parse_field(status, key, value);
        }
    }
    return status->node_id != 0 && status->role[0] != '\0';
}
