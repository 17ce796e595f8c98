/* script_flags.h: what is known of a script before it runs: its SHA-1, and what it says about itself
 * ("#!lua flags=no-writes,allow-oom", or the field `flags` of redis.register_function()). */
#ifndef SCRIPT_FLAGS_H
#define SCRIPT_FLAGS_H

#include "sha1.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum script_flag {
    SCRIPT_NO_WRITES = 1 << 0,        /* it only reads; implies allow-oom */
    SCRIPT_ALLOW_OOM = 1 << 1,        /* it may run when room is short */
    SCRIPT_ALLOW_STALE = 1 << 2,      /* it may run on a node that is behind */
    SCRIPT_NO_CLUSTER = 1 << 3,       /* it must not run in a cluster */
    SCRIPT_ALLOW_CROSS_SLOT = 1 << 4, /* its keys may be in several slots: always so in kvd */
    SCRIPT_SAYS_NOTHING = 1 << 8,     /* a script without such a line: it may do everything */
};

enum { SCRIPT_FLAGS_COUNT = 5 };

struct script {
    char sha1[SHA1_HEX_BYTES + 1]; /* of its text, in lower case */
    uint32_t flags;                /* enum script_flag */
};

/* The name of the flag 1 << number. */
const char *script_flag_name(uint32_t number);
/* 0: there is no such flag. */
uint32_t script_flag_find(const void *name, size_t size, bool ignore_case);

#endif
