/* runtime_settings.c: CONFIG GET and SET for kvd's own settings. What is changed reaches the node's parts. */
#include "allocate.h"
#include "runtime_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void runtime_fill_changeable(const struct config *config, struct replica_options *options)
{
    options->encodings = &config->encodings;
    options->queues = config->queues;
    options->parking_ms = (uint32_t)config->parking_ms;
    options->command_timeout_ms = (uint32_t)config->command_timeout_ms;
    options->script_timeout_ms = (uint32_t)config->script_timeout_ms;
    options->busy_reply_ms = config->busy_reply_ms;
    options->entries_in_flight_max = (uint32_t)config->entries_in_flight;
    options->entry_bytes_max = (uint32_t)config->entry_bytes;
    options->checkpoint_log_bytes = config->checkpoint_log_bytes;
    options->checkpoint_idle_ms = (uint32_t)config->checkpoint_idle_ms;
    options->data_bytes_max = config->data_bytes_max;
    options->log_tail_bytes = config->log_tail_bytes;
    options->client_pending_bytes_max = config->client_pending_bytes;
    options->pending_bytes_max = config->pending_bytes;
    options->request_bytes_max = config->request_memory_bytes;
    options->follower_reads_stale = config->follower_reads == 1;
    options->puts_doubts_back = config->pops_in_doubt == 1;
    options->outage_closes = config->plain_outage == 1;
    options->acl_log_entries_max = (uint32_t)config->acl_log_entries;
    options->slow_command_us = config->slow_command_us;
    options->slow_commands_max = (uint32_t)config->slow_commands_max;
    options->latency_event_us = config->latency_event_ms * 1000;
    options->idle_timeout_ms = config->idle_timeout_s * 1000;
    (void)snprintf(options->default_password, sizeof options->default_password, "%s",
                   config->requirepass + (config->requirepass[0] == '#'));
}

void runtime_warn_of_clients(const struct runtime *runtime)
{
    struct log_fields fields = {0};

    if (runtime->connections.clients_max < runtime->config->clients_max) {
        log_fields_add_number(&fields, "wanted", runtime->config->clients_max);
        log_fields_add_number(&fields, "possible", runtime->connections.clients_max);
        log_fields_add_text(&fields, "reason", "the limit of open files (ulimit -n) is too low");
        log_event(&runtime->log, REPLICA_LOG_WARNING, "max-clients-lowered", fields.text);
    }
}

struct bus_ways runtime_bus_ways(const struct runtime *runtime)
{
    const struct config *config = runtime->config;
    struct bus_ways ways = {.secrets = config->secrets,
                            .tls = config->tls_replication != CONFIG_TLS_NO ? runtime->tls : NULL,
                            .only_tls = config->tls_replication == CONFIG_TLS_YES};

    (void)snprintf(ways.member_name, sizeof ways.member_name, "%s", config->tls_member_name);
    return ways;
}

void runtime_put_in_force(struct runtime *runtime)
{
    const struct config *config = runtime->config;
    const struct bus_ways ways = runtime_bus_ways(runtime);

    bus_set_ways(runtime->bus, &ways);
    runtime_fill_changeable(config, replica_options(runtime->loop.replica));
    if (runtime->connections.clients_max != config->clients_max) {
        runtime->connections.clients_max = startup_clients_possible(config);
        runtime_warn_of_clients(runtime);
    }
    runtime->connections.input_bytes_max = config->client_memory_bytes;
    runtime->connections.backlog_bytes_max = config->pipeline_memory_bytes;
    runtime->warnings_read_ms = 0;
    log_set_level(&runtime->log, (enum replica_log_level)config->log_level);
}

static bool get(void *context, uint32_t number, const char **name, const char **value)
{
    struct runtime *runtime = context;

    *name = config_name(number);
    if (*name == NULL) {
        return false;
    }
    config_write_value(runtime->config, number, runtime->setting_text);
    *value = runtime->setting_text;
    return true;
}

enum { CHANGES_MAX = CONFIG_SETTINGS_MAX };

/* NULL: it has a zero byte, and is no setting. */
static char *copy_word(const struct argument *word)
{
    if (memchr(word->bytes, '\0', word->size) != NULL || word->size >= CONFIG_TEXT_BYTES_MAX) {
        return NULL;
    }
    return allocate_copy(word->bytes, word->size);
}

static void log_changes(struct runtime *runtime, const struct config_change *changes, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct log_fields fields = {0};

        log_fields_add_text(&fields, "name", changes[i].name);
        log_fields_add_text(&fields, "value",
                            config_is_hidden(changes[i].name) ? "(not shown)" : changes[i].value);
        log_fields_add_text(&fields, "reason", "CONFIG SET: on this node, until it restarts");
        log_event(&runtime->log, REPLICA_LOG_INFO, "setting-changed", fields.text);
    }
}

static void read_tls_if_changed(struct runtime *runtime, const struct config_change *changes, uint32_t count)
{
    bool has_changed = false;

    for (uint32_t i = 0; i < count; i++) {
        has_changed |= config_is_of_tls(changes[i].name);
    }
    if (has_changed) {
        runtime_reload_tls(runtime);
    }
}

/* Where there is a requirepass that would not count, as ACL has given the user "default" other passwords: who
 * sets it thinks that he changes those. `count`: nowhere. */
static uint32_t find_idle_password(const struct runtime *runtime, const struct config_change *changes,
                                   uint32_t count)
{
    char hidden[CONFIG_HIDDEN_PASSWORD_BYTES + 1] = "";
    uint32_t i = 0;

    while (i < count && (strcmp(changes[i].name, "requirepass") != 0 || changes[i].value[0] == '\0')) {
        i++;
    }
    if (i < count) {
        config_hide_password(changes[i].value, hidden);
    }
    return i < count && replica_has_other_password(runtime->loop.replica, hidden + 1) ? i : count;
}

static bool make_changes(struct runtime *runtime, const struct config_change *changes, uint32_t count,
                         uint32_t *wrong, char *problem, size_t problem_bytes)
{
    const uint32_t idle = find_idle_password(runtime, changes, count);

    if (idle < count) {
        *wrong = idle * 2;
        (void)snprintf(problem, problem_bytes,
                       "only the passwords count that ACL has given the user default: change them by ACL "
                       "SETUSER default, and then requirepass");
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (config_doubts_change(&changes[i], problem, problem_bytes)) {
            *wrong = i * 2;
            return false;
        }
    }
    const bool have_changed = config_change(runtime->config, changes, count, wrong, problem, problem_bytes);

    *wrong *= 2;
    if (have_changed) {
        read_tls_if_changed(runtime, changes, count);
        runtime_put_in_force(runtime);
        log_changes(runtime, changes, count);
    }
    return have_changed;
}

static bool change(void *context, const struct argument *pairs, uint32_t count, uint32_t *wrong,
                   char *problem, size_t problem_bytes)
{
    char *words[2 * CHANGES_MAX] = {0};
    struct config_change changes[CHANGES_MAX] = {0};
    bool are_fine = true;

    for (uint32_t i = 0; i < count && are_fine; i++) {
        are_fine = i < 2 * CHANGES_MAX && (words[i] = copy_word(&pairs[i])) != NULL;
        if (!are_fine) {
            *wrong = i / 2 * 2;
            (void)snprintf(problem, problem_bytes, "is too long");
        } else if (i % 2 == 1) {
            changes[i / 2] = (struct config_change){words[i - 1], words[i]};
        }
    }
    are_fine = are_fine && make_changes(context, changes, count / 2, wrong, problem, problem_bytes);
    for (uint32_t i = 0; i < 2 * CHANGES_MAX; i++) {
        free(words[i]);
    }
    return are_fine;
}

struct node_view_settings runtime_settings(struct runtime *runtime)
{
    return (struct node_view_settings){.context = runtime, .get = get, .change = change};
}
