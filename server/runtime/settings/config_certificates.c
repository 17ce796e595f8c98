/* config_certificates.c: see config_certificates.h. */
#include "config_certificates.h"

#include "config_internal.h"
#include "tls_check.h"
#include "tls_files.h"

#include <string.h>
#include <time.h>

#define NOT_VALID "certificate-is-not-valid"

/* ---- dates --------------------------------------------------------------------------------------- */

static const char *name_age(const struct config *config, const struct tls_span *span, enum tls_age age)
{
    const bool is_self_made =
        config_issues_certificate(config) && strcmp(span->setting, "tls-client-cert-file") != 0;

    if (age == TLS_AGE_TOO_EARLY) {
        return "certificate-is-not-valid-yet";
    }
    if (age == TLS_AGE_ENDS_SOON) {
        return span->is_ca    ? "ca-expires-soon"
               : is_self_made ? "own-certificate-is-not-renewed"
                              : "certificate-ends-soon";
    }
    return span->is_ca                                ? "ca-has-expired"
           : is_self_made                             ? "own-certificate-has-expired"
           : config->tls_replication != CONFIG_TLS_NO ? "bus-certificate-has-expired"
                                                      : "certificate-has-expired";
}

static void warn_of_span(const struct tls_span *span, const char *name, int64_t now_s, certificate_warn *warn,
                         void *context)
{
    char reason[TLS_PROBLEM_BYTES_MAX];
    const char *event =
        tls_span_age(span, now_s) == TLS_AGE_ENDS_SOON ? "certificate-expires-soon" : NOT_VALID;

    (void)tls_span_say(span, now_s, reason);
    warn(context, &(struct certificate_warning){event, name, span->setting, reason});
}

void config_certificates_check_dates(const struct config *config, const struct tls_spans *spans,
                                     int64_t now_s, certificate_warn *warn, void *context)
{
    for (int is_ca = 1; is_ca >= 0; is_ca--) {
        const struct tls_span *span = tls_span_find_worst(spans, is_ca != 0, now_s);
        const enum tls_age age = tls_span_age(span, now_s);
        if (age != TLS_AGE_GOOD) {
            warn_of_span(span, name_age(config, span, age), now_s, warn, context);
        }
    }
}

/* The node has refused these files, but it would take them at its next start. */
static void check_unused_dates(const struct tls_spans *used, const struct tls_spans *unused, int64_t now_s,
                               certificate_warn *warn, void *context)
{
    for (int is_ca = 1; is_ca >= 0; is_ca--) {
        const struct tls_span *span = tls_span_find_worst(unused, is_ca != 0, now_s);
        const enum tls_age age = tls_span_age(span, now_s);
        if (age >= TLS_AGE_TOO_EARLY &&
            age != tls_span_age(tls_span_find_worst(used, is_ca != 0, now_s), now_s)) {
            warn_of_span(span,
                         age == TLS_AGE_EXPIRED ? "certificate-has-expired" : "certificate-is-not-valid-yet",
                         now_s, warn, context);
        }
    }
}

/* ---- files --------------------------------------------------------------------------------------- */

/* `problem` begins with the name of a setting (tls_files.h). */
static void warn_of_files(const char *problem, certificate_warn *warn, void *context)
{
    struct certificate_warning warning = {.event = NOT_VALID, .reason = problem};

    for (uint32_t i = 0; config_name(i) != NULL; i++) {
        const size_t size = strlen(config_name(i));
        if (strncmp(problem, config_name(i), size) == 0 && problem[size] == ':') {
            warning.name = tls_files_is_other_key(problem) ? "key-does-not-match" : "tls-file-is-unreadable";
            warning.setting = config_name(i);
        }
    }
    warn(context, &warning);
}

static void check_acceptance(const struct config *config, const struct tls_context *tls,
                             certificate_warn *warn, void *context)
{
    char problem[TLS_PROBLEM_BYTES_MAX];

    if (config->tls_replication != CONFIG_TLS_NO &&
        !tls_check_for_members(tls, config->tls_member_name, problem)) {
        warn(context, &(struct certificate_warning){.event = "certificate-is-refused", .reason = problem});
    } else if (config_serves_tls(config) && !tls_check_for_clients(tls, problem)) {
        warn(context,
             &(struct certificate_warning){.event = "certificate-may-be-refused", .reason = problem});
    }
}

void config_certificates_check(const struct config *config, const struct tls_context *in_force,
                               certificate_warn *warn, void *context)
{
    char problem[TLS_PROBLEM_BYTES_MAX];
    struct tls_spans used = {0}, in_files;

    if (!config_uses_tls(config)) {
        return;
    }
    struct tls_context *tls = config_make_tls(config, problem);
    const int64_t now_s = time(NULL);
    if (in_force != NULL || tls != NULL) {
        tls_check_get_spans(in_force != NULL ? in_force : tls, now_s, &used);
    }
    config_certificates_check_dates(config, &used, now_s, warn, context);
    if (tls == NULL) {
        warn_of_files(problem, warn, context);
        return;
    }
    tls_check_get_spans(tls, now_s, &in_files);
    check_unused_dates(&used, &in_files, now_s, warn, context);
    check_acceptance(config, tls, warn, context);
    if (in_force != NULL && !config_issues_certificate(config) && !tls_check_same(tls, in_force)) {
        warn(context, &(struct certificate_warning){
                          .event = "certificate-is-not-loaded",
                          .reason = "the files have another certificate than the one that this node shows"});
    }
    tls_context_unref(tls);
}
