/* runtime_reload.c: what a node reads again while it runs, from files and settings that may have changed.
 * What cannot be read leaves in force what there was.
 */
#include "runtime_internal.h"

#include <stdio.h>

enum { TLS_LOOK_MS = 2000, TLS_RETRY_MS = 60 * 1000 };

static bool read_tls(struct runtime *runtime, bool must_be_accepted, char *problem, size_t problem_bytes)
{
    char reason[TLS_PROBLEM_BYTES_MAX] = "";
    runtime->tls_files.read_stamp = config_stamp_tls(runtime->config);
    runtime->tls_files.retry_ms = UINT64_MAX;
    struct tls_context *tls =
        config_uses_tls(runtime->config) ? config_make_tls(runtime->config, reason) : NULL;

    if (tls != NULL && must_be_accepted) {
        (void)config_check_certificates(runtime->config, tls, reason);
    }
    if (reason[0] != '\0') {
        runtime->tls_files.retry_ms = runtime->loop.now_ms + TLS_RETRY_MS; /* it may not be valid yet */
        tls_context_unref(tls);
        (void)snprintf(problem, problem_bytes, "%s", reason);
        return false;
    }
    tls_context_unref(runtime->tls); /* connections that live hold it */
    runtime->tls = runtime->connections.tls = tls;
    runtime->tls_time = tls == NULL ? (struct tls_time){0} : tls_check_get_time(tls);
    return true;
}

bool runtime_read_tls(struct runtime *runtime, char *problem, size_t problem_bytes)
{
    return read_tls(runtime, false, problem, problem_bytes);
}

/* One that others refuse is no better than the old one. */
static bool read_good_tls(struct runtime *runtime, char *problem, size_t problem_bytes)
{
    return read_tls(runtime, true, problem, problem_bytes);
}

static bool read_secrets(struct runtime *runtime, char *problem, size_t problem_bytes)
{
    return config_read_secrets_again(runtime->config, problem, problem_bytes);
}

static void log_setting(const struct runtime *runtime, uint32_t place)
{
    char value[CONFIG_TEXT_BYTES_MAX], reason[CONFIG_TEXT_BYTES_MAX];
    struct log_fields fields = {0};
    const char *origin = runtime->config->origins[place];

    config_write_value(runtime->config, place, value);
    (void)snprintf(reason, sizeof reason, "SIGHUP: %.500s", origin == NULL ? "the default" : origin);
    log_fields_add_text(&fields, "name", config_name(place));
    log_fields_add_text(&fields, "value", config_is_hidden(config_name(place)) ? "(not shown)" : value);
    log_fields_add_text(&fields, "reason", reason);
    log_event(&runtime->log, REPLICA_LOG_INFO, "setting-changed", fields.text);
}

static void log_waiting(const struct runtime *runtime, uint32_t place)
{
    struct log_fields fields = {0};

    log_fields_add_text(&fields, "name", config_name(place));
    log_fields_add_text(&fields, "reason", "it counts when the node starts again");
    log_event(&runtime->log, REPLICA_LOG_WARNING, "setting-waits", fields.text);
}

static bool read_settings(struct runtime *runtime, char *problem, size_t problem_bytes)
{
    struct config_news news;

    if (!config_read_again(runtime->config, &news, problem, problem_bytes)) {
        return false;
    }
    for (uint32_t i = 0; config_name(i) != NULL; i++) {
        if (news.has_changed[i]) {
            log_setting(runtime, i);
            replica_take_setting_again(runtime->loop.replica, config_name(i)); /* the cluster's value wins */
        }
        if (news.waits[i]) {
            log_waiting(runtime, i);
        }
    }
    return true;
}

static bool has_secret(const struct config *config)
{
    return config->secrets.list[0].size > 0 || config->old_secret_file[0] != '\0';
}

static bool has_settings(const struct config *config)
{
    (void)config;
    return true;
}

/* A new part is a row. The settings come first: they name the files of the others. */
static const struct part {
    const char *what;
    bool (*is_used)(const struct config *config);
    bool (*read)(struct runtime *runtime, char *problem, size_t problem_bytes);
} parts[] = {
    {"settings", has_settings, read_settings},
    {"certificates", config_uses_tls, read_good_tls},
    {"secrets", has_secret, read_secrets},
};
enum { CERTIFICATES = 1 };

static void reload(struct runtime *runtime, const struct part *part)
{
    char problem[CONFIG_TEXT_BYTES_MAX] = "";
    if (!part->is_used(runtime->config)) {
        return;
    }
    const bool is_read = part->read(runtime, problem, sizeof problem);
    struct log_fields fields = {0};
    log_fields_add_text(&fields, "what", part->what);
    if (!is_read) {
        log_fields_add_text(&fields, "reason", problem);
    }
    log_event(&runtime->log, is_read ? REPLICA_LOG_INFO : REPLICA_LOG_ERROR,
              is_read ? "reloaded" : "not-reloaded", fields.text);
}

void runtime_reload_tls(struct runtime *runtime)
{
    reload(runtime, &parts[CERTIFICATES]);
}

/* A certificate and its key are written one after the other. So they are read when two looks agree. */
void runtime_watch_tls(struct runtime *runtime)
{
    const uint64_t now_ms = runtime->loop.now_ms;
    if (runtime->tls == NULL || now_ms < runtime->tls_files.look_ms) {
        return;
    }
    const uint64_t stamp = config_stamp_tls(runtime->config);
    if (stamp == runtime->tls_files.seen_stamp &&
        (stamp != runtime->tls_files.read_stamp || now_ms >= runtime->tls_files.retry_ms)) {
        runtime_reload_tls(runtime);
        runtime_put_in_force(runtime);
    }
    runtime->tls_files.seen_stamp = stamp;
    runtime->tls_files.look_ms = now_ms + TLS_LOOK_MS;
}

void runtime_reload(struct runtime *runtime)
{
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        reload(runtime, &parts[i]);
    }
    runtime_put_in_force(runtime);
}
