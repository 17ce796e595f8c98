/* control_group.c: see control_group.h. */
#include "control_group.h"

#include "kernel_file.h"
#include "minimum.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

struct search {
    const struct control_group_number *number;
    uint64_t least, sum;
};

/* In a container the path may be one of outside, which is not there: then it is the number at the root that
 * counts. */
static void find_upwards(struct search *search, const char *root, char *group, const char *file_name)
{
    char path[700], text[1024];
    if (strcmp(group, "/") == 0) {
        group[0] = '\0'; /* the root is read once */
    }
    for (char *end = group + strlen(group); end != NULL; end = strrchr(group, '/')) {
        *end = '\0';
        (void)snprintf(path, sizeof path, "%s%s/%s", root, group, file_name);
        const uint64_t value =
            kernel_file_read(path, text, sizeof text) ? search->number->parse(text) : UINT64_MAX;
        search->least = min_u64(search->least, value);
        search->sum += value == UINT64_MAX ? 0 : value;
    }
}

/* "cpu" is in "cpu,cpuacct", but not in "cpuset". */
static bool has_controller(char *controllers, const char *wanted)
{
    for (const char *name; (name = strsep(&controllers, ",")) != NULL;) {
        if (strcmp(name, wanted) == 0) {
            return true;
        }
    }
    return false;
}

/* `line` is one of /proc/self/cgroup: "0::PATH" in version 2, "NUMBER:CONTROLLERS:PATH" in version 1. */
static void find_in_line(struct search *search, char *line)
{
    const struct control_group_number *number = search->number;
    char root[100];
    char *controllers = strchr(line, ':');
    char *group = controllers == NULL ? NULL : strchr(++controllers, ':');
    if (group == NULL) {
        return;
    }
    *group++ = '\0';
    if (controllers[0] == '\0') {
        find_upwards(search, "/sys/fs/cgroup", group, number->file);
    } else if (number->old_controller != NULL && has_controller(controllers, number->old_controller)) {
        (void)snprintf(root, sizeof root, "/sys/fs/cgroup/%s", number->old_controller);
        find_upwards(search, root, group, number->old_file);
    }
}

static struct search find(const struct control_group_number *number)
{
    struct search search = {number, UINT64_MAX, 0};
    char text[8192];
    char *rest = kernel_file_read("/proc/self/cgroup", text, sizeof text) ? text : NULL;
    while (rest != NULL) {
        find_in_line(&search, strsep(&rest, "\n"));
    }
    return search;
}

uint64_t control_group_find_limit(const struct control_group_number *limit)
{
    return find(limit).least;
}

uint64_t control_group_add_up(const struct control_group_number *count)
{
    return find(count).sum;
}
