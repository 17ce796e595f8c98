/* script_flags.c: see script_flags.h. */
#include "script_flags.h"

#include <assert.h>
#include <string.h>
#include <strings.h>

static const char *const NAMES[SCRIPT_FLAGS_COUNT] = {"no-writes", "allow-oom", "allow-stale", "no-cluster",
                                                      "allow-cross-slot-keys"};

const char *script_flag_name(uint32_t number)
{
    assert(number < SCRIPT_FLAGS_COUNT);
    return NAMES[number];
}

uint32_t script_flag_find(const void *name, size_t size, bool ignore_case)
{
    for (uint32_t i = 0; i < SCRIPT_FLAGS_COUNT; i++) {
        if (strlen(NAMES[i]) == size &&
            (ignore_case ? strncasecmp(NAMES[i], name, size) : strncmp(NAMES[i], name, size)) == 0) {
            return 1u << i;
        }
    }
    return 0;
}
