/* time_text.c: see time_text.h. */
#include "time_text.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <time.h>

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

/* timegm() and mktime() take February 30 for a day in March, and an hour that summer time skips for another.
 */
static bool try_count_seconds(const struct tm *given, bool is_local, time_t *seconds)
{
    struct tm parts = *given;
    parts.tm_isdst = -1;
    *seconds = is_local ? mktime(&parts) : timegm(&parts);
    return parts.tm_mday == given->tm_mday && parts.tm_hour == given->tm_hour;
}

bool time_text_read(const char *text, uint64_t *ms)
{
    struct tm parts = {0}, zone = {0};
    time_t seconds;
    const char *at = strptime(text, " %Y-%m-%d", &parts);
    if (at == NULL || at[0] == '\0' || strchr("Tt ", at[0]) == NULL ||
        (at = strptime(at + 1, "%H:%M", &parts)) == NULL) {
        return false;
    }
    *ms = 0;
    if (at[0] == ':') {
        if ((at = strptime(at, ":%S", &parts)) == NULL) {
            return false;
        }
        at = read_fraction(at, ms);
    }
    at = skip_blanks(at);
    const bool is_local = at[0] == '\0';
    if (at[0] == '+' || at[0] == '-') {
        at = strptime(at, "%z", &zone);
    } else {
        at += strncasecmp(at, "UTC", 3) == 0 ? 3 : strncasecmp(at, "Z", 1) == 0 ? 1 : 0;
    }
    if (at == NULL || *skip_blanks(at) != '\0' || !try_count_seconds(&parts, is_local, &seconds) ||
        seconds - zone.tm_gmtoff <= 0) {
        return false;
    }
    *ms += (uint64_t)(seconds - zone.tm_gmtoff) * 1000;
    return true;
}
