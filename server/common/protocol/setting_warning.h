/* setting_warning.h: what to do about settings that a node warns of. */
#ifndef SETTING_WARNING_H
#define SETTING_WARNING_H

#include <stddef.h>

struct setting_warning {
    const char *name;   /* as in `warnings` of RAFT STATUS */
    const char *advice; /* the end of a sentence: "node 1: ..." */
};

extern const struct setting_warning setting_warnings[];
extern const size_t setting_warnings_count;

#endif
