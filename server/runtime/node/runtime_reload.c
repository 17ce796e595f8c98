/* runtime_reload.c: what a node reads again while it runs, from files and settings that may have changed.
 * What cannot be read leaves in force what there was.
 */
#include "runtime_internal.h"

#include "config_certificates.h"

#include <assert.h>
#include <stdio.h>
#include <time.h>

static void use_tls(struct runtime *runtime, struct tls_context *tls)
{
    tls_context_unref(runtime->tls); /* connections that live hold it */
    runtime->config->tls_in_force = runtime->tls = runtime->connections.tls = tls;
    tls_check_get_spans(tls, time(NULL), &runtime->tls_spans);
}

/* True: a certificate in use has reached another age since the last call. */
static bool note_ages(struct runtime *runtime, int64_t now_s)
{
    const enum tls_age own = tls_span_age(tls_span_find_worst(&runtime->tls_spans, false, now_s), now_s);
    const enum tls_age ca = tls_span_age(tls_span_find_worst(&runtime->tls_spans, true, now_s), now_s);
    const bool has_changed = own != runtime->tls_own_age || ca != runtime->tls_ca_age;
    runtime->tls_own_age = own;
    runtime->tls_ca_age = ca;
    return has_changed;
}

static void log_warning(void *context, const struct certificate_warning *warning)
{
    const struct runtime *runtime = context;
    struct log_fields fields = {0};
    log_fields_add_text(&fields, "reason", warning->reason);
    log_event(&runtime->log, REPLICA_LOG_WARNING, warning->event, fields.text);
}

static void watch_ages(struct runtime *runtime)
{
    const int64_t now_s = time(NULL);
    if (config_uses_tls(runtime->config) && note_ages(runtime, now_s)) {
        config_certificates_check_dates(runtime->config, &runtime->tls_spans, now_s, log_warning, runtime);
        runtime->warnings_read_ms = 0;
    }
}

/* One that others refuse is no better than the old one. */
static bool load_tls(void *context, char problem[TLS_PROBLEM_BYTES_MAX])
{
    struct runtime *runtime = context;
    struct tls_context *tls = config_make_tls(runtime->config, problem);
    if (tls == NULL || !config_check_certificates(runtime->config, tls, problem)) {
        tls_context_unref(tls);
        return false;
    }
    use_tls(runtime, tls);
    return true;
}

bool runtime_read_tls(struct runtime *runtime, char *problem, size_t problem_bytes)
{
    assert(problem_bytes >= TLS_PROBLEM_BYTES_MAX);
    runtime->tls_renewal =
        (struct tls_renewal){load_tls, runtime, .loaded_stamp = config_stamp_tls(runtime->config)};
    struct tls_context *tls =
        config_uses_tls(runtime->config) ? config_make_tls(runtime->config, problem) : NULL;
    if (tls != NULL) {
        use_tls(runtime, tls);
        (void)note_ages(runtime, time(NULL)); /* the start logs all warnings */
    }
    return tls != NULL || !config_uses_tls(runtime->config);
}

static bool read_good_tls(struct runtime *runtime, char *problem, size_t problem_bytes)
{
    assert(problem_bytes >= TLS_PROBLEM_BYTES_MAX);
    return tls_renewal_load(&runtime->tls_renewal, config_stamp_tls(runtime->config), problem);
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
        if (news.has_changed[i] && config_is_first_value(config_name(i))) {
            runtime->logged.overridden_values = 0; /* nothing changes, and the log says why */
        } else if (news.has_changed[i]) {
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

static void log_reload(const struct runtime *runtime, const struct part *part, bool is_read,
                       const char *problem)
{
    struct log_fields fields = {0};
    log_fields_add_text(&fields, "what", part->what);
    if (!is_read) {
        log_fields_add_text(&fields, "reason", problem);
    }
    log_event(&runtime->log, is_read ? REPLICA_LOG_INFO : REPLICA_LOG_ERROR,
              is_read ? "reloaded" : "not-reloaded", fields.text);
}

static void reload(struct runtime *runtime, const struct part *part)
{
    char problem[CONFIG_TEXT_BYTES_MAX] = "";
    if (part->is_used(runtime->config)) {
        log_reload(runtime, part, part->read(runtime, problem, sizeof problem), problem);
    }
}

void runtime_reload_tls(struct runtime *runtime)
{
    reload(runtime, &parts[CERTIFICATES]);
}

void runtime_watch_tls(struct runtime *runtime)
{
    char problem[TLS_PROBLEM_BYTES_MAX];
    if (runtime->tls == NULL || runtime->loop.now_ms < runtime->tls_look_ms) {
        return;
    }
    runtime->tls_look_ms = runtime->loop.now_ms + TLS_RENEWAL_LOOK_MS;
    const enum tls_news news =
        config_uses_tls(runtime->config)
            ? tls_renewal_look(&runtime->tls_renewal, config_stamp_tls(runtime->config), false, problem)
            : TLS_NO_NEWS;
    if (news != TLS_NO_NEWS) {
        log_reload(runtime, &parts[CERTIFICATES], news == TLS_RENEWED, problem);
        runtime_put_in_force(runtime);
    }
    watch_ages(runtime);
}

void runtime_reload(struct runtime *runtime)
{
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        reload(runtime, &parts[i]);
    }
    runtime_put_in_force(runtime);
}
