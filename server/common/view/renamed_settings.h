/* renamed_settings.h: Redis still knows the old names of some settings, and so does kvd. */
#ifndef RENAMED_SETTINGS_H
#define RENAMED_SETTINGS_H

static const struct renamed_setting {
    const char *old_name, *name;
} RENAMED_SETTINGS[] = {
    {"hash-max-ziplist-entries", "hash-max-listpack-entries"},
    {"hash-max-ziplist-value", "hash-max-listpack-value"},
    {"list-max-ziplist-size", "list-max-listpack-size"},
    {"lua-time-limit", "busy-reply-threshold"},
    {"zset-max-ziplist-entries", "zset-max-listpack-entries"},
    {"zset-max-ziplist-value", "zset-max-listpack-value"},
};
enum { RENAMED_SETTINGS_COUNT = sizeof RENAMED_SETTINGS / sizeof RENAMED_SETTINGS[0] };

#endif
