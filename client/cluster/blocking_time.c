/* blocking_time.c: see blocking_time.h. */
#include "blocking_time.h"

#include <stdlib.h>
#include <strings.h>

static const struct {
    const char *name;
    bool is_first; /* its time-out, or else the last argument */
    double unit_ms;
} COMMANDS[] = {
    {"blmove", false, 1000},     {"blmpop", true, 1000}, {"blpop", false, 1000},    {"brpop", false, 1000},
    {"brpoplpush", false, 1000}, {"bzmpop", true, 1000}, {"bzpopmax", false, 1000}, {"bzpopmin", false, 1000},
    {"wait", false, 1},          {"waitaof", false, 1},
};

static uint64_t parse_ms(const struct command_argument *timeout, double unit_ms)
{
    const double for_ever_ms = 1e13, ms = strtod(timeout->bytes, NULL) * unit_ms;
    return (uint64_t)(ms > 0 && ms < for_ever_ms ? ms + 1 : for_ever_ms);
}

/* A group, a consumer or a key may be called "block" too. */
static uint64_t stream_read_ms(const struct command_argument *arguments, size_t count)
{
    uint64_t ms = 0;
    for (size_t i = 1; i + 1 < count && strcasecmp(arguments[i].bytes, "streams") != 0; i++) {
        if (strcasecmp(arguments[i].bytes, "group") == 0) {
            i += 2;
        } else if (strcasecmp(arguments[i].bytes, "block") == 0) {
            ms = parse_ms(&arguments[i + 1], 1);
        }
    }
    return ms;
}

uint64_t blocking_time_ms(const struct command_argument *arguments, size_t count)
{
    enum { ONCE_WORDS = 3 };
    if (count > ONCE_WORDS && strcasecmp(arguments[0].bytes, "once") == 0) {
        arguments += ONCE_WORDS;
        count -= ONCE_WORDS;
    }
    if (strcasecmp(arguments[0].bytes, "xread") == 0 || strcasecmp(arguments[0].bytes, "xreadgroup") == 0) {
        return stream_read_ms(arguments, count);
    }
    for (size_t i = 0; i < sizeof COMMANDS / sizeof COMMANDS[0] && count > 1; i++) {
        if (strcasecmp(arguments[0].bytes, COMMANDS[i].name) == 0) {
            return parse_ms(&arguments[COMMANDS[i].is_first ? 1 : count - 1], COMMANDS[i].unit_ms);
        }
    }
    return 0;
}
