/* control_group.c: see control_group.h. */
#include "control_group.h"

#include "minimum.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

static uint64_t read_limit(const struct control_group_limit *limit, const char *path)
{
    char text[64] = "";
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return UINT64_MAX;
    }
    const bool is_read = fgets(text, sizeof text, file) != NULL;
    (void)fclose(file);
    return is_read ? limit->parse(text) : UINT64_MAX;
}

/* In a container the path may be one of outside, which is not there: then it is the limit at the root that
 * counts. */
static uint64_t find_upwards(const struct control_group_limit *limit, const char *root, char *group,
                             const char *file_name)
{
    char path[700];
    uint64_t found = UINT64_MAX;
    for (char *end = group + strlen(group); end != NULL; end = strrchr(group, '/')) {
        *end = '\0';
        (void)snprintf(path, sizeof path, "%s%s/%s", root, group, file_name);
        found = min_u64(found, read_limit(limit, path));
    }
    return found;
}

/* `line` is one of /proc/self/cgroup: "0::PATH" in version 2, "NUMBER:CONTROLLERS:PATH" in version 1. */
static uint64_t find_in_line(const struct control_group_limit *limit, char *line)
{
    char root[100];
    char *controllers = strchr(line, ':');
    char *group = controllers == NULL ? NULL : strchr(controllers + 1, ':');
    if (group == NULL) {
        return UINT64_MAX;
    }
    *group++ = '\0';
    group[strcspn(group, "\n")] = '\0';
    if (strcmp(controllers, ":") == 0) {
        return find_upwards(limit, "/sys/fs/cgroup", group, limit->file);
    }
    if (limit->old_controller == NULL || strstr(controllers, limit->old_controller) == NULL) {
        return UINT64_MAX;
    }
    (void)snprintf(root, sizeof root, "/sys/fs/cgroup/%s", limit->old_controller);
    return find_upwards(limit, root, group, limit->old_file);
}

uint64_t control_group_find_limit(const struct control_group_limit *limit)
{
    char line[512];
    uint64_t found = UINT64_MAX;
    FILE *file = fopen("/proc/self/cgroup", "re");
    if (file == NULL) {
        return found;
    }
    while (fgets(line, sizeof line, file) != NULL) {
        found = min_u64(found, find_in_line(limit, line));
    }
    (void)fclose(file);
    return found;
}
