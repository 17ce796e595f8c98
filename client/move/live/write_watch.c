/* write_watch.c: see write_watch.h. */
#include "write_watch.h"

static const char CHANGES[] = "rdb_changes_since_last_save:";

static const struct answer *ask_for_changes(const struct write_watch *watch)
{
    const struct answer *info = wire_ask(watch->primary, "INFO persistence");
    wire_require(watch->primary);
    return info;
}

void write_watch_begin(struct write_watch *watch, const struct redis *redis, struct wire *primary)
{
    struct move *move = redis->move;
    *watch = (struct write_watch){.primary = primary};
    const bool counts = info_after(ask_for_changes(watch), CHANGES)[0] != '\0';
    watch->changes_count = info_number(&primary->answer, CHANGES);
    wire_init(&watch->listener.wire, move);
    if (watch->changes_count == 0 &&
        wire_open(&watch->listener.wire, &redis->access, &primary->connection.peer)) {
        change_listener_begin(&watch->listener);
        watch->listener.has_gap = false;
        watch->listens = change_listener_hears_all(&watch->listener);
    }
    if (counts || watch->listens) {
        return;
    }
    if (!move_has(move, OPTION_ANYWAY)) {
        MOVE_FAIL(
            move,
            "%s neither counts its writes nor tells of them, so kvcli cannot see whether all writers have "
            "stopped. If you are sure, add --anyway.",
            primary->name);
    }
    move_say(move, "warning",
             "kvcli cannot see writes to %s. After the switch, look for some with kvcli diff.",
             primary->name);
}

void write_watch_end(struct write_watch *watch, bool is_shared)
{
    struct move *move = watch->primary->move;
    struct change_listener *listener = &watch->listener;
    const bool insists = move_has(move, OPTION_ANYWAY);
    if (info_number(ask_for_changes(watch), CHANGES) != watch->changes_count && !(is_shared && insists)) {
        MOVE_FAIL(move, "someone still writes to Redis, or it has just saved%s",
                  is_shared ? ". If that is only in other databases, add --anyway." : "");
    }
    if (watch->listens) {
        change_listener_catch_up(listener);
        wire_require(&listener->wire);
    }
    if (watch->listens && (listener->has_gap || listener->changed.first != NULL) && !insists) {
        MOVE_FAIL(move, "someone still writes to Redis: %s has changed. If keys only expire, add --anyway.",
                  listener->changed.first != NULL ? QUOTED(listener->changed.first->name) : "a database");
    }
    name_set_clear(&listener->changed);
    wire_deinit(&listener->wire);
}
