/* poll_changes.c: see poll_changes.h. */
#include "poll_changes.h"

#include <string.h>

void poll_changes_write(struct byte_buffer *to, const struct poll_change *change, const uint8_t *command)
{
    byte_buffer_append(to, change, sizeof *change);
    byte_buffer_append(to, command, change->command_bytes);
}

bool poll_changes_take(struct argument *bytes, struct poll_change *change, const uint8_t **command)
{
    if (!frame_take_fixed(bytes, change, sizeof *change) || change->command_bytes > bytes->size) {
        return false;
    }
    *command = bytes->bytes;
    *bytes = (struct argument){bytes->bytes + change->command_bytes, bytes->size - change->command_bytes};
    return true;
}

/* False: it cannot take the place of the old one. */
static bool replace_command(struct pop_waiter *waiter, struct argument command)
{
    struct argument_list arguments = {0};
    const struct command_call call = command_call_read_own(waiter->encoded, &arguments);
    const struct argument old = call.arguments[call.count - 1];
    struct pop_content content;
    arguments.items[call.count - 1] = command;
    const bool fits = pop_ticket_read(&content, &call) == NULL && command.size == old.size;
    if (fits) {
        memcpy(waiter->encoded + (old.bytes - waiter->encoded), command.bytes, command.size);
    }
    pop_ticket_end(&content);
    argument_list_deinit(&arguments);
    return fits;
}

static void resume(struct waiters *waiters, struct pop_waiter *waiter, const struct poll_change *change,
                   const uint8_t *command)
{
    if (change->command_bytes > 0 &&
        !replace_command(waiter, (struct argument){command, change->command_bytes})) {
        waiter->is_paused = true;
    }
    command_codec_raise_flight(waiter->encoded, change->flight);
    waiters_set_rank(waiters, waiter, change->rank);
}

void poll_changes_apply(struct waiters *waiters, struct argument bytes)
{
    struct poll_change change;
    const uint8_t *command;
    while (poll_changes_take(&bytes, &change, &command)) {
        struct pop_waiter *waiter = waiters_find(waiters, change.ticket);
        if (waiter == NULL || !waiter->has_rank) {
            continue;
        }
        waiters->has_changed = true;
        waiter->is_paused = change.is_paused != 0; /* also of an offer, which may wait again */
        if (!waiter->is_paused && waiter->state == POP_WAITING) {
            resume(waiters, waiter, &change, command);
        }
    }
}
