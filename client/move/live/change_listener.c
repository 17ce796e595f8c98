/* change_listener.c: see change_listener.h. */
#include "change_listener.h"

#include "redis_modules.h"

enum { CHANGED_BYTES_MAX = 128 << 20 };

static enum listening subscribe(struct wire *wire)
{
    const struct answer *setting = wire_ask(wire, "CONFIG GET notify-keyspace-events");
    const char *classes = answer_text(answer_at(setting, 1));
    const enum listening way = strchr(classes, 'A') != NULL && strchr(classes, 'E') != NULL
                                   ? LISTENS_BY_NOTIFICATIONS
                               : setting->count > 0 ? LISTENS_WITHOUT_SETTING
                                                    : LISTENS_IN_DOUBT;
    return answer_failed(wire_ask(wire, "PSUBSCRIBE __keyevent@*__:*")) ? LISTENS_IN_VAIN : way;
}

void change_listener_begin(struct change_listener *listener)
{
    struct wire *wire = &listener->wire;
    wire->connection.keeps_pushes = true;
    listener->has_gap = true;
    const bool tracks = !answer_failed(wire_ask(wire, "HELLO 3")) &&
                        !answer_failed(wire_ask(wire, "CLIENT TRACKING ON BCAST"));
    listener->misses_filters = !tracks && redis_modules_knows(wire, "BF.SCANDUMP"); /* not Valkey's */
    listener->way = tracks ? LISTENS_BY_TRACKING : subscribe(wire);
}

const char *change_listener_advice(const struct change_listener *listener)
{
    return listener->way == LISTENS_IN_DOUBT
               ? "It refuses CLIENT TRACKING, so it needs the setting notify-keyspace-events EA. kvcli "
                 "cannot read that setting. Once it is set, add --anyway."
           : listener->way == LISTENS_WITHOUT_SETTING
               ? "It refuses CLIENT TRACKING, so it needs the setting notify-keyspace-events EA."
               : "It refuses CLIENT TRACKING and PSUBSCRIBE. With --by-scan --anyway, the switch copies all "
                 "keys again while the writers wait.";
}

static void note(struct change_listener *listener, const struct answer *name)
{
    listener->has_gap |= listener->changed.bytes > CHANGED_BYTES_MAX;
    if (!listener->has_gap && !move_skips(listener->wire.move, answer_bytes(name))) {
        (void)name_set_add(&listener->changed, 0, answer_bytes(name));
    }
}

/* False: it is a reply. */
static bool take_message(struct change_listener *listener, const struct answer *message)
{
    const struct answer *kind = answer_at(message, 0), *names = answer_at(message, 1);
    if (answer_is(kind, "pmessage")) {
        const char *event = strrchr(answer_text(answer_at(message, 2)), ':');
        if (listener->way == LISTENS_IN_DOUBT && event != NULL &&
            !word_is_among(argument_of_text(event), ":expired :evicted :expire :del")) {
            listener->way = LISTENS_BY_NOTIFICATIONS;
        }
        note(listener, answer_at(message, 3));
        return true;
    }
    if (answer_is(kind, "invalidate")) {
        listener->has_gap |= names->type == ANSWER_NIL;
        for (size_t i = 0; i < names->count; i++) {
            note(listener, &names->elements[i]);
        }
    }
    return message->type == ANSWER_PUSH;
}

/* Invalidations leave at the end of a server's turn, so perhaps after the first reply. In kvd, DBSIZE waits
 * until the node is up to date. */
void change_listener_catch_up(struct change_listener *listener)
{
    for (int round = 0; round < 2; round++) {
        wire_add(&listener->wire, listener->way == LISTENS_BY_TRACKING && round == 0 ? "DBSIZE" : "PING");
        while (take_message(listener, wire_take(&listener->wire))) {
        }
    }
}
