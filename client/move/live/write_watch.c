/* write_watch.c: see write_watch.h. */
#include "write_watch.h"

static const char CHANGES[] = "rdb_changes_since_last_save:";

static const struct answer *ask_for_changes(const struct write_watch *watch)
{
    const struct answer *info = wire_ask(watch->primary, "INFO persistence");
    wire_require(watch->primary);
    return info;
}

static bool listen_on(struct change_listener *listener)
{
    change_listener_begin(listener);
    listener->has_gap = false;
    return change_listener_hears_all(listener);
}

void write_watch_begin(struct write_watch *watch, const struct redis *redis)
{
    struct move *move = redis->move;
    struct wire *primary = watch->primary, *wire = &watch->listener.wire;
    const bool counts = info_after(ask_for_changes(watch), CHANGES)[0] != '\0' && !watch->is_shared;
    watch->changes_count = info_number(&primary->answer, CHANGES);
    wire_init(wire, move);
    if (watch->is_shared ? watch->is_scanned : watch->changes_count == 0) {
        watch->listens =
            wire_open(wire, &redis->access, &primary->connection.peer) && listen_on(&watch->listener);
    }
    if (watch->is_shared && ((watch->listens && !watch->listener.misses_filters) || !watch->is_scanned)) {
        wire_break(wire, "it listens to kvd");
        wire_reach_kvd(wire);
        watch->listens = listen_on(&watch->listener);
    }
    if (counts || (watch->listens && !watch->listener.misses_filters)) {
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

void write_watch_look(struct write_watch *watch)
{
    struct move *move = watch->primary->move;
    struct change_listener *listener = &watch->listener;
    if (!watch->listens) {
        return;
    }
    change_listener_catch_up(listener);
    wire_require(&listener->wire);
    if (listener->has_gap || listener->changed.first != NULL) {
        move_say(move, "warning", "%s has changed.",
                 listener->changed.first != NULL ? QUOTED(listener->changed.first->name) : "A database");
        if (!move_has(move, OPTION_ANYWAY)) {
            MOVE_FAIL(move, "someone still writes to Redis. If keys only expire, add --anyway.");
        }
    }
    name_set_clear(&listener->changed);
    listener->has_gap = false;
}

void write_watch_end(struct write_watch *watch)
{
    if (!watch->is_shared) {
        if (info_number(ask_for_changes(watch), CHANGES) != watch->changes_count) {
            MOVE_FAIL(watch->primary->move, "someone still writes to Redis, or it has just saved");
        }
        write_watch_look(watch);
    }
    wire_deinit(&watch->listener.wire);
}
