/* tls_span.c: see tls_span.h. */
#include "tls_span.h"

#include <assert.h>
#include <stdio.h>
#include <time.h>

enum { CA_NOTICE_S_MIN = 9 * 86400 };

static int64_t last_good_s(const struct tls_span *span)
{
    const int64_t tenth_s = span->whole_s / 10;
    return span->last_s - (span->is_ca && tenth_s < CA_NOTICE_S_MIN ? CA_NOTICE_S_MIN : tenth_s);
}

enum tls_age tls_span_age(const struct tls_span *span, int64_t now_s)
{
    return span == NULL                ? TLS_AGE_GOOD
           : now_s > span->last_s      ? TLS_AGE_EXPIRED
           : now_s < span->first_s     ? TLS_AGE_TOO_EARLY
           : now_s > last_good_s(span) ? TLS_AGE_ENDS_SOON
                                       : TLS_AGE_GOOD;
}

const struct tls_span *tls_span_find_worst(const struct tls_spans *spans, bool is_ca, int64_t now_s)
{
    const struct tls_span *worst = NULL;
    for (uint32_t i = 0; i < spans->count; i++) {
        const struct tls_span *span = &spans->list[i];
        const enum tls_age age = tls_span_age(span, now_s), worst_age = tls_span_age(worst, now_s);
        if (span->is_ca == is_ca && (worst == NULL || age > worst_age ||
                                     (age == worst_age && last_good_s(span) < last_good_s(worst)))) {
            worst = span;
        }
    }
    return worst;
}

int64_t tls_span_first_end_s(const struct tls_spans *spans)
{
    int64_t end_s = 0;
    for (uint32_t i = 0; i < spans->count; i++) {
        end_s = i == 0 || spans->list[i].last_s < end_s ? spans->list[i].last_s : end_s;
    }
    return end_s;
}

bool tls_span_say(const struct tls_span *span, int64_t now_s, char problem[TLS_PROBLEM_BYTES_MAX])
{
    const enum tls_age age = tls_span_age(span, now_s);
    const time_t time = (time_t)(age == TLS_AGE_TOO_EARLY ? span->first_s : span->last_s);
    struct tm parts = {0};
    char date[40], who[TLS_SPAN_NAME_BYTES_MAX + 16] = "the certificate";

    assert(age != TLS_AGE_GOOD);
    (void)strftime(date, sizeof date, "%Y-%m-%d %H:%M UTC", gmtime_r(&time, &parts));
    if (span->is_ca) {
        (void)snprintf(who, sizeof who, "the CA \"%s\"", span->name);
    }
    return tls_problem_say(problem,
                           age == TLS_AGE_EXPIRED ? "%s: %s has expired: it was good until %s"
                           : age == TLS_AGE_ENDS_SOON
                               ? "%s: %s expires soon: it is good until %s"
                               : "%s: %s is good from %s on (is the clock of this machine right?)",
                           span->setting, who, date);
}
