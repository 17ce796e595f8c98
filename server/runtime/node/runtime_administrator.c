/* runtime_administrator.c: listens at the administrator's socket, and makes it again if it was deleted. */
#include "runtime_internal.h"

enum { LOOK_INTERVAL_MS = 4000 };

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
