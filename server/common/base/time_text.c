/* time_text.c: see time_text.h. */
#include "time_text.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

enum { ZONE_BYTES = 8 };

static size_t write_without_zone(uint64_t ms, char text[TIME_TEXT_BYTES])
{
    const time_t seconds = (time_t)(ms / 1000);
    struct tm parts;
    return gmtime_r(&seconds, &parts) == NULL ? 0
                                              : strftime(text, TIME_TEXT_BYTES, "%Y-%m-%dT%H:%M:%S", &parts);
}

const char *time_text_seconds(uint64_t ms, char text[TIME_TEXT_BYTES])
{
    const size_t size = write_without_zone(ms, text);
    (void)snprintf(text + size, TIME_TEXT_BYTES - size, "Z");
    return text;
}

const char *time_text_milliseconds(uint64_t ms, char text[TIME_TEXT_BYTES])
{
    const size_t size = write_without_zone(ms, text);
    (void)snprintf(text + size, TIME_TEXT_BYTES - size, ".%03uZ", (unsigned)(ms % 1000));
    return text;
}

static const char *skip_blanks(const char *at)
{
    return at + strspn(at, " \t\r\n");
}

/* Digits beyond the third are dropped. */
static const char *read_fraction(const char *at, uint64_t *ms)
{
    if ((at[0] == '.' || at[0] == ',') && isdigit((unsigned char)at[1])) {
        at++;
        for (uint64_t unit = 100; isdigit((unsigned char)*at); unit /= 10) {
            *ms += unit * (uint64_t)(*at++ - '0');
        }
    }
    return at;
}

/* timegm() and mktime() take February 30 for a day in March, and an hour that summer time skips for
 * another. */
static bool try_count_seconds(const struct tm *given, time_t (*count)(struct tm *), int is_summer,
                              time_t *seconds)
{
    struct tm parts = *given;
    parts.tm_isdst = is_summer;
    *seconds = count(&parts);
    return parts.tm_mday == given->tm_mday && parts.tm_hour == given->tm_hour &&
           parts.tm_min == given->tm_min && (parts.tm_isdst > 0) == (is_summer > 0);
}

/* `zone` is an offset, a name, or empty for local time. Names other than those of UTC and of the local zone
 * mean different things in different countries. */
static bool try_count_in_zone(const struct tm *parts, const char *zone, time_t *seconds)
{
    struct tm offset = {0};
    const bool is_utc =
        strcasecmp(zone, "UTC") == 0 || strcasecmp(zone, "GMT") == 0 || strcasecmp(zone, "Z") == 0;
    const char *end = zone[0] == '+' || zone[0] == '-' ? strptime(zone, "%z", &offset) : NULL;
    if (is_utc || (end != NULL && end[0] == '\0')) {
        const bool is_valid = try_count_seconds(parts, timegm, 0, seconds);
        *seconds -= offset.tm_gmtoff;
        return is_valid;
    }
    int count = 0;
    tzset();
    for (int is_summer = 0; is_summer < 2; is_summer++) {
        time_t local;
        if ((zone[0] == '\0' || strcasecmp(zone, tzname[is_summer]) == 0) &&
            try_count_seconds(parts, mktime, is_summer, &local)) {
            *seconds = local;
            count++;
        }
    }
    return count == 1; /* the hour that summer time repeats is there twice */
}

/* A word of letters, or an offset. */
static const char *read_zone(const char *at, char zone[ZONE_BYTES])
{
    at = skip_blanks(at);
    const size_t size = isalpha((unsigned char)*at) || *at == '+' || *at == '-' ? strcspn(at, " \t\r\n") : 0;
    (void)snprintf(zone, ZONE_BYTES, "%.*s", (int)size, at);
    return size < ZONE_BYTES ? skip_blanks(at + size) : at;
}

/* "17:42", "17:42:38.250", "05:42:38 PM". NULL: it is none. */
static const char *read_clock(const char *at, struct tm *parts, uint64_t *ms)
{
    at = strptime(at, "%H:%M", parts);
    if (at != NULL && at[0] == ':' && (at = strptime(at, ":%S", parts)) != NULL) {
        at = read_fraction(at, ms);
    }
    const char *half = at == NULL ? "" : skip_blanks(at);
    if (strncasecmp(half, "AM", 2) == 0 || strncasecmp(half, "PM", 2) == 0) {
        const bool is_valid = parts->tm_hour >= 1 && parts->tm_hour <= 12;
        parts->tm_hour = parts->tm_hour % 12 + (tolower((unsigned char)half[0]) == 'p' ? 12 : 0);
        return is_valid ? half + 2 : NULL;
    }
    return at;
}

/* As `date +%s` gives it. With 13 digits it is milliseconds. */
static bool try_read_unix_time(const char *at, uint64_t *ms)
{
    at += at[0] == '@';
    const size_t digits = strspn(at, "0123456789");
    if (digits != 10 && digits != 13) {
        return false;
    }
    *ms = strtoull(at, NULL, 10) * (digits == 10 ? 1000 : 1);
    return *skip_blanks(digits == 10 ? read_fraction(at + digits, ms) : at + digits) == '\0';
}

/* `form` is that of the day. If it has no year, the year comes last. */
static bool try_read_form(const char *text, const char *form, uint64_t *ms)
{
    struct tm parts = {0};
    char zone[ZONE_BYTES];
    time_t seconds = 0;
    *ms = 0;
    const char *at = strptime(text, form, &parts);
    if (at == NULL || at[0] == '\0' || strchr("Tt ", at[0]) == NULL ||
        (at = read_clock(at + 1, &parts, ms)) == NULL) {
        return false;
    }
    at = read_zone(at, zone);
    at = strstr(form, "%Y") == NULL ? strptime(at, "%Y", &parts) : at;
    if (at == NULL || *skip_blanks(at) != '\0' || !try_count_in_zone(&parts, zone, &seconds) ||
        seconds <= 0) {
        return false;
    }
    *ms += (uint64_t)seconds * 1000;
    return true;
}

bool time_text_read(const char *text, uint64_t *ms)
{
    static const char *const FORMS[] = {"%Y-%m-%d", "%a %b %d", "%a %d %b %Y", "%a %d %b", "%a, %d %b %Y"};
    text = skip_blanks(text);
    bool is_read = try_read_unix_time(text, ms);
    for (size_t i = 0; !is_read && i < sizeof FORMS / sizeof *FORMS; i++) {
        is_read = try_read_form(text, FORMS[i], ms);
    }
    return is_read;
}
