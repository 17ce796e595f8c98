/* config_value.c: single values: numbers, durations, sizes, addresses, as text and back. Pure. */
#include "allocate.h"
#include "config_internal.h"
#include "typed_text.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

char *config_copy_text(const char *text)
{
    size_t bytes = strlen(text) + 1;

    return memcpy(allocate_zeroed(1, bytes), text, bytes);
}

struct unit {
    const char *name;
    uint64_t factor;
};

#define SECOND UINT64_C(1000)
static const struct unit duration_units[] = {
    {"ms", 1},
    {"msec", 1},
    {"milliseconds", 1},
    {"s", SECOND},
    {"sec", SECOND},
    {"second", SECOND},
    {"seconds", SECOND},
    {"m", 60 * SECOND},
    {"min", 60 * SECOND},
    {"minute", 60 * SECOND},
    {"minutes", 60 * SECOND},
    {"h", 3600 * SECOND},
    {"hour", 3600 * SECOND},
    {"hours", 3600 * SECOND},
    {"d", 24 * 3600 * SECOND},
    {"day", 24 * 3600 * SECOND},
    {"days", 24 * 3600 * SECOND},
    {NULL, 0},
};

#define KIB UINT64_C(1024)
static const struct unit size_units[] = {
    {"b", 1},
    {"bytes", 1},
    {"k", KIB},
    {"ki", KIB},
    {"kb", KIB},
    {"kib", KIB},
    {"m", KIB *KIB},
    {"mi", KIB *KIB},
    {"mb", KIB *KIB},
    {"mib", KIB *KIB},
    {"g", KIB *KIB *KIB},
    {"gi", KIB *KIB *KIB},
    {"gb", KIB *KIB *KIB},
    {"gib", KIB *KIB *KIB},
    {"t", KIB *KIB *KIB *KIB},
    {"ti", KIB *KIB *KIB *KIB},
    {"tb", KIB *KIB *KIB *KIB},
    {"tib", KIB *KIB *KIB *KIB},
    {NULL, 0},
};

static const struct unit short_units_of_redis[] = {
    {"k", 1000},
    {"m", 1000 * 1000},
    {"g", 1000 * 1000 * 1000},
    {NULL, 0},
};

/* Digits at the front; *rest is what follows. */
static bool parse_digits(const char *text, uint64_t *number, const char **rest)
{
    uint64_t value = 0;
    const char *at = text;

    while (*at >= '0' && *at <= '9') {
        if (__builtin_mul_overflow(value, UINT64_C(10), &value) ||
            __builtin_add_overflow(value, (uint64_t)(*at - '0'), &value)) {
            return false;
        }
        at++;
    }
    *number = value;
    *rest = at;
    return at != text;
}

/* The ".5" of "1.5", or the ",25" of "1,25", in hundredths. One or two digits: with three of them nobody can
 * tell 1,024 from a thousand. */
static bool parse_fraction(const char **at, uint64_t *hundredths)
{
    const char *digits = *at + 1;
    uint64_t value;

    *hundredths = 0;
    if (**at != '.' && **at != ',') {
        return true;
    }
    if (!parse_digits(digits, &value, at) || *at - digits > 2) {
        return false;
    }
    *hundredths = *at - digits == 1 ? value * 10 : value;
    return true;
}

static bool parse_with_unit(const char *text, const struct unit *units, uint64_t *result)
{
    uint64_t number, hundredths;
    const char *rest;
    size_t blank;

    if (!parse_digits(text, &number, &rest) || !parse_fraction(&rest, &hundredths)) {
        return false;
    }
    while ((blank = typed_text_blank_size(rest)) > 0) {
        rest += blank;
    }
    if (*rest == '\0') {
        *result = number;
        return hundredths == 0;
    }
    for (const struct unit *unit = units; unit->name != NULL; unit++) {
        if (strcasecmp(unit->name, rest) == 0) {
            return (hundredths == 0 || unit->factor > 1) &&
                   !__builtin_mul_overflow(number, unit->factor, result) &&
                   !__builtin_add_overflow(*result, unit->factor * hundredths / 100, result);
        }
    }
    return false;
}

bool config_parse_duration(const char *text, uint64_t *ms)
{
    return parse_with_unit(text, duration_units, ms);
}

bool config_parse_size(const char *text, uint64_t *bytes)
{
    return parse_with_unit(text, size_units, bytes);
}

bool config_has_short_unit(const struct setting *setting, const char *text, struct config_readings *readings)
{
    return (setting->type == SETTING_SIZE || setting->type == SETTING_BYTES) &&
           parse_with_unit(text, short_units_of_redis, &readings->in_thousands) &&
           config_parse_size(text, &readings->in_1024s) && readings->in_thousands != readings->in_1024s;
}

bool config_parse_number(const char *text, uint64_t *number)
{
    const char *rest;

    return parse_digits(text, number, &rest) && *rest == '\0';
}

void config_format_duration(uint64_t ms, char to[CONFIG_VALUE_BYTES_MAX])
{
    if (ms >= 1000 && ms % 1000 == 0) {
        (void)snprintf(to, CONFIG_VALUE_BYTES_MAX, "%" PRIu64 "s", ms / 1000);
    } else {
        (void)snprintf(to, CONFIG_VALUE_BYTES_MAX, "%" PRIu64 "ms", ms);
    }
}

void config_format_size(uint64_t bytes, char to[CONFIG_VALUE_BYTES_MAX])
{
    static const char *const names[] = {"", "KiB", "MiB", "GiB", "TiB"};
    size_t unit = 0;

    while (unit < 4 && bytes != 0 && bytes % 1024 == 0) {
        bytes /= 1024;
        unit++;
    }
    (void)snprintf(to, CONFIG_VALUE_BYTES_MAX, "%" PRIu64 "%s", bytes, names[unit]);
}

void config_format_value(const struct setting *setting, uint64_t value, char to[CONFIG_VALUE_BYTES_MAX])
{
    if (value == 0 && setting->choices != NULL) {
        (void)snprintf(to, CONFIG_VALUE_BYTES_MAX, "%s", setting->choices[0]);
        return;
    }
    switch (setting->type) {
    case SETTING_NUMBER:
    case SETTING_LIMIT:
    case SETTING_SIGNED:
    case SETTING_BYTES:
        (void)snprintf(to, CONFIG_VALUE_BYTES_MAX, "%" PRId64, (int64_t)value); /* CONFIG_NO_LIMIT: -1 */
        return;
    case SETTING_DURATION:
        config_format_duration(value, to);
        return;
    case SETTING_SIZE:
        config_format_size(value, to);
        return;
    case SETTING_CHOICE:
        (void)snprintf(to, CONFIG_VALUE_BYTES_MAX, "%s", setting->choices[value]);
        return;
    case SETTING_TEXT:
    case SETTING_LIST:
    case SETTING_PATH:
    case SETTING_SECRET:
        break;
    }
    abort();
}

void config_write_value(const struct config *config, uint32_t place, char to[CONFIG_TEXT_BYTES_MAX])
{
    const struct setting *setting = &config_settings[place];
    const void *field = (const char *)config + setting->offset;
    if (!config_is_text(setting)) {
        config_format_value(setting, *(const uint64_t *)field, to);
        return;
    }
    const char *text = *(char *const *)field;
    const bool is_hidden = setting->type == SETTING_SECRET && text[0] != '\0';
    (void)snprintf(to, CONFIG_TEXT_BYTES_MAX, "%s", is_hidden ? "(is set, and not shown)" : text);
}

static void set_text(char **field, const char *text)
{
    free(*field);
    *field = config_copy_text(text);
}

static bool set_choice(struct config *config, const struct setting *setting, const char *text, char *problem,
                       size_t problem_bytes)
{
    assert(setting->choices != NULL);
    for (uint64_t i = 0; setting->choices[i] != NULL; i++) {
        if (strcasecmp(setting->choices[i], text) == 0) {
            *config_number(config, setting) = i;
            return true;
        }
    }
    size_t size = 0;
    for (uint64_t i = 0; setting->choices[i] != NULL && size < problem_bytes; i++) {
        size += (size_t)snprintf(problem + size, problem_bytes - size, "%s%s",
                                 i == 0 ? "is not one of " : "|", setting->choices[i]);
    }
    return false;
}

static bool set_signed(struct config *config, const struct setting *setting, const char *text, char *problem,
                       size_t problem_bytes)
{
    const bool is_negative = text[0] == '-';
    uint64_t value;

    if (!config_parse_number(text + (is_negative ? 1 : 0), &value) || value > setting->max) {
        (void)snprintf(problem, problem_bytes, "is not a whole number from -%" PRIu64 " to %" PRIu64,
                       setting->max, setting->max);
        return false;
    }
    *config_number(config, setting) = is_negative ? 0 - value : value;
    return true;
}

bool config_set(struct config *config, const struct setting *setting, const char *text, char *problem,
                size_t problem_bytes)
{
    uint64_t value = 0;
    bool understood = false;
    const char *form = "";

    if (setting->choices != NULL && strcasecmp(setting->choices[0], text) == 0) {
        *config_number(config, setting) = 0;
        return true;
    }
    switch (setting->type) {
    case SETTING_TEXT:
    case SETTING_LIST:
    case SETTING_PATH:
    case SETTING_SECRET:
        set_text(config_text(config, setting), text);
        return true;
    case SETTING_CHOICE:
        return set_choice(config, setting, text, problem, problem_bytes);
    case SETTING_SIGNED:
        return set_signed(config, setting, text, problem, problem_bytes);
    case SETTING_NUMBER:
        understood = config_parse_number(text, &value);
        form = "a whole number, in digits only";
        break;
    case SETTING_LIMIT:
        if (strcmp(text, "-1") == 0) {
            *config_number(config, setting) = CONFIG_NO_LIMIT;
            return true;
        }
        understood = config_parse_number(text, &value);
        form = "a whole number, in digits only, or -1";
        break;
    case SETTING_DURATION:
        understood = config_parse_duration(text, &value);
        form = "a time such as 500ms or 1.5s";
        break;
    case SETTING_SIZE:
    case SETTING_BYTES:
        understood = config_parse_size(text, &value);
        form = "a size such as 64MiB or 1.5GiB";
        break;
    }
    if (!understood) {
        (void)snprintf(problem, problem_bytes, "is not %s", form);
        return false;
    }
    if (value < setting->min || value > setting->max) {
        char low[CONFIG_VALUE_BYTES_MAX], high[CONFIG_VALUE_BYTES_MAX];

        config_format_value(setting, setting->min, low);
        config_format_value(setting, setting->max, high);
        (void)snprintf(problem, problem_bytes, "is outside the range %s to %s", low, high);
        return false;
    }
    *config_number(config, setting) = value;
    return true;
}

static bool host_is_plausible(const char *host, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        char c = host[i];

        if (c <= ' ' || c >= 0x7f || c == ',' || c == '@' || c == '=' || c == '[' || c == ']' || c == '/') {
            return false;
        }
    }
    return true;
}

bool config_parse_address(const char *text, size_t size, char *host, uint16_t *port, uint16_t port_min)
{
    const char *host_start = text, *port_start;
    size_t host_size;
    char digits[6] = "";
    uint64_t number;

    if (size > 0 && text[0] == '[') {
        const char *end = memchr(text, ']', size);

        if (end == NULL || end + 1 >= text + size || end[1] != ':') {
            return false;
        }
        host_start = text + 1;
        host_size = (size_t)(end - host_start);
        port_start = end + 2;
        if (host_size == 0) {
            return false;
        }
    } else {
        const char *colon = memchr(text, ':', size);

        /* A second colon: an IPv6 address without its brackets, where host and port cannot be told apart. */
        if (colon == NULL || memchr(colon + 1, ':', size - (size_t)(colon + 1 - text)) != NULL) {
            return false;
        }
        host_size = (size_t)(colon - text);
        port_start = colon + 1;
    }
    size_t port_size = size - (size_t)(port_start - text);

    if (port_size == 0 || port_size >= sizeof digits || host_size > BUS_HOST_BYTES_MAX ||
        !host_is_plausible(host_start, host_size)) {
        return false;
    }
    memcpy(digits, port_start, port_size);
    if (!config_parse_number(digits, &number) || number > UINT16_MAX || number < port_min) {
        return false;
    }
    if (host_size == 1 && *host_start == '*') {
        host_size = 0;
    }
    memcpy(host, host_start, host_size);
    host[host_size] = '\0';
    *port = (uint16_t)number;
    return true;
}

#define BETWEEN_PARTS ", "

bool config_next_part(const char **list, const char **part, size_t *size)
{
    *list += strspn(*list, BETWEEN_PARTS);
    *part = *list;
    *size = strcspn(*list, ",");
    *list += *size;
    while (*size > 0 && strchr(BETWEEN_PARTS, (*part)[*size - 1]) != NULL) {
        (*size)--;
    }
    return *size > 0;
}

bool config_host_is_any(const char *host)
{
    return host[0] == '\0' || strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0;
}

bool config_host_is_loopback(const char *host)
{
    const bool is_number = host[strspn(host, "0123456789.")] == '\0'; /* 127.example.org is a name */
    return (is_number && strncmp(host, "127.", 4) == 0) || strcmp(host, "::1") == 0 ||
           strcmp(host, "[::1]") == 0 || strcmp(host, "localhost") == 0;
}
