/* listed_user.h: what `kvcli check` needs to know of a user, from its line in ACL LIST. Pure. */
#ifndef LISTED_USER_H
#define LISTED_USER_H

#include <stdbool.h>
#include <stdint.h>

enum { LISTED_USER_NAME_BYTES_MAX = 160 };

struct listed_user {
    char name[LISTED_USER_NAME_BYTES_MAX];
    char quoted[LISTED_USER_NAME_BYTES_MAX]; /* as a shell needs it */
    bool is_enabled, has_selectors;
    bool has_prefix; /* one of its patterns is not for all keys */
    uint32_t passwords_count;
    unsigned long database; /* the first one that its rules name; else 0 */
};

/* False: it is no such line, or the name is too long or too odd to be printed in a command. */
bool listed_user_parse(struct listed_user *user, const char *line) __attribute__((warn_unused_result));

#endif
