/* runtime_administrator.c: listens at the administrator's socket, and makes it again if it was deleted. */
#include "runtime_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { LOOK_INTERVAL_MS = 4000 };

#define PLAIN_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-+@:,="

static bool can_be_quoted(const char *path)
{
    while ((unsigned char)*path >= ' ' && (unsigned char)*path <= '~' && *path != '\'') {
        path++;
    }
    return *path == '\0';
}

/* The path is absolute, because whoever types it is in another directory. */
void runtime_name_admin_socket(const struct runtime *runtime, struct replica_options *options)
{
    options->lacks_admin_socket = runtime->startup.admin.path == NULL;
    char *path = options->lacks_admin_socket ? NULL : realpath(runtime->startup.admin.path, NULL);
    if (path != NULL && strlen(path) + sizeof "''" <= sizeof options->admin_socket && can_be_quoted(path)) {
        const char *quote = path[strspn(path, PLAIN_CHARACTERS)] == '\0' ? "" : "'";
        (void)snprintf(options->admin_socket, sizeof options->admin_socket, "%s%s%s", quote, path, quote);
    }
    free(path);
}

static void on_accepted(void *context, int file, uint32_t number)
{
    (void)number;
    connections_open_administrator(&((struct runtime *)context)->connections, file);
}

static void start(struct runtime *runtime, int file)
{
    listener_start(&runtime->listeners[CONFIG_LISTENERS_MAX], &runtime->loop, file, CONFIG_LISTENERS_MAX,
                   on_accepted, runtime);
}

void runtime_open_to_administrator(struct runtime *runtime)
{
    if (runtime->startup.admin.file >= 0) {
        start(runtime, runtime->startup.admin.file);
        runtime->startup.admin.file = -1;
    }
}

void runtime_stay_open_to_administrator(struct runtime *runtime)
{
    if (runtime->loop.now_ms - runtime->administrator_looked_ms < LOOK_INTERVAL_MS) {
        return;
    }
    runtime->administrator_looked_ms = runtime->loop.now_ms;
    const int file = admin_socket_renew(&runtime->startup.admin);
    if (file >= 0) {
        listener_stop(&runtime->listeners[CONFIG_LISTENERS_MAX]);
        start(runtime, file);
    }
}
