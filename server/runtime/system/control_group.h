/* control_group.h: the control groups that this process is in: a container's, a service's. */
#ifndef CONTROL_GROUP_H
#define CONTROL_GROUP_H

#include <stdint.h>

/* Where a number stands, and how it reads. */
struct control_group_number {
    const char *file; /* in a group of version 2 */
    /* In one of version 1, which has a folder for each controller. NULL: not looked for. */
    const char *old_controller, *old_file;
    uint64_t (*parse)(const char *text); /* UINT64_MAX: there is none */
};

/* The least of the group and all that it is in; UINT64_MAX: there is none. Reads files of /proc and /sys. */
uint64_t control_group_find_limit(const struct control_group_number *limit);
/* Their sum. */
uint64_t control_group_add_up(const struct control_group_number *count);

#endif
