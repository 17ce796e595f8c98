/* primary_watch.c: see primary_watch.h. */
#include "primary_watch.h"

enum { REPLY_MS_MAX = 1000 };

bool primary_watch_look(struct primary_watch *state, const struct redis *redis,
                        const struct endpoint *primary)
{
    struct wire *watch = &state->wire;
    watch->timeout_ms = REPLY_MS_MAX;
    if (watch->is_broken || !endpoint_equal(&watch->connection.peer, primary)) {
        (void)wire_open(watch, &redis->access, primary);
    }
    const struct answer *info = wire_ask(watch, "INFO replication");
    const bool waits_in_vain = info_after(info, "master_failover_state:waiting-for-sync")[0] != '\0' &&
                               !info_next_replica(info, &(size_t){0}, &(struct endpoint){0});
    /* At offset 0 there is no byte to hold back. */
    const bool has_chosen_kvcli = info_after(info, "master_failover_state:failover-in-progress")[0] != '\0' &&
                                  info_after(info, "master_port:0\r")[0] != '\0';
    state->has_tried &= waits_in_vain || has_chosen_kvcli;
    if ((waits_in_vain || has_chosen_kvcli) && !state->has_tried) {
        const bool has_failed = answer_failed(wire_ask(watch, "FAILOVER ABORT"));
        state->has_tried = has_failed && !watch->is_broken;
        move_say(redis->move, "warning", "%s cannot fail over to kvcli. %s", watch->name,
                 has_failed ? "It takes no writes until you send FAILOVER ABORT." : "It was aborted.");
    }
    return info_after(wire_ask(watch, "INFO server"), "shutdown_in_milliseconds:")[0] != '\0';
}
