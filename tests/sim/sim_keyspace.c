/* sim_keyspace.c: see sim_keyspace.h. */
#include "sim_keyspace.h"

#include "sim_client.h"
#include "sim_entries.h"
#include "sim_routine.h"

#include "storage_hash.h"
#include "transaction_walk.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define MARK "mark:"

enum { LISTENERS_MAX = 3, MARKS_MAX = 1000, PAUSE_US = 80000 };
enum request { SWITCH_ON = 1, WRITE };

/* The events up to a mark, from the one before. */
struct stretch {
    uint32_t from; /* 0: there is none */
    uint64_t hash;
};

struct listener {
    struct sim_routine routine;
    struct stretch stretch;
    bool listens;
};

struct sim_keyspace {
    struct sim_random random;
    struct sim_routine writer;
    struct listener listeners[LISTENERS_MAX];
    bool is_on;
    uint32_t marks_count, last_logged;
    struct stretch seen[MARKS_MAX + 1];
};

/* 0: it is no mark. */
static uint32_t mark_of(const void *key, size_t size)
{
    char text[32];
    (void)snprintf(text, sizeof text, "%.*s", (int)size, (const char *)key);
    return strncmp(text, MARK, strlen(MARK)) == 0 ? (uint32_t)strtoul(text + strlen(MARK), NULL, 10) : 0;
}

/* ---- the writer ---- */

static void write_mark(void *owner)
{
    struct sim_keyspace *all = owner;
    struct sim_caller *caller = &all->writer.caller;
    if (!all->is_on) {
        sim_caller_send(caller, SWITCH_ON, "CONFIG SET notify-keyspace-events KEAn");
    } else if (all->marks_count < MARKS_MAX) {
        all->marks_count++;
        sim_caller_send(caller, SIM_CALLER_IGNORED, "MULTI");
        sim_caller_send(caller, SIM_CALLER_IGNORED, "SET " MARK "%u 1", all->marks_count);
        sim_caller_send(caller, SIM_CALLER_IGNORED, "DEL " MARK "%u", all->marks_count);
        sim_caller_send(caller, WRITE, "EXEC");
    }
}

static void on_written(void *owner, uint32_t request, const struct answer *answer)
{
    struct sim_keyspace *all = owner;
    all->is_on |= request == SWITCH_ON && answer->type == ANSWER_STATUS;
}

/* ---- listeners ---- */

static void listen(void *owner)
{
    struct listener *listener = owner;
    if (!listener->listens) {
        listener->listens = true;
        sim_caller_send(&listener->routine.caller, SIM_CALLER_UNASKED, "PSUBSCRIBE __key*");
    }
}

static void on_leave(void *owner)
{
    struct listener *listener = owner;
    listener->listens = false;
    listener->stretch = (struct stretch){0};
}

static void on_event(void *owner, uint32_t request, const struct answer *answer)
{
    struct listener *listener = owner;
    struct sim *sim = listener->routine.caller.sim;
    struct stretch *stretch = &listener->stretch;
    (void)request;
    if (answer->count != 4) {
        return;
    }
    const struct answer *channel = &answer->elements[2], *text = &answer->elements[3];
    const uint32_t mark = answer_is(channel, "__keyevent@6__:set") ? mark_of(text->text, text->size) : 0;
    stretch->hash = storage_hash_chain(storage_hash_chain(stretch->hash, channel->text, channel->size),
                                       text->text, text->size);
    if (mark == 0) {
        return;
    }
    struct stretch *seen = &sim->keyspace->seen[mark];
    if (stretch->from != 0 && seen->from != 0 &&
        (seen->from != stretch->from || seen->hash != stretch->hash)) {
        sim_routine_fail(&listener->routine, "another listener has got other events from mark %u to mark %u",
                         stretch->from, mark);
    }
    if (stretch->from != 0) {
        *seen = *stretch;
        sim->counts.work[SIM_FEATURE_KEYSPACE]++;
    }
    *stretch = (struct stretch){.from = mark};
}

/* ---- all of them ---- */

void sim_keyspace_start(struct sim *sim)
{
    _Static_assert(SIM_OWN_DATABASE == 6, "it is in the name of a channel");
    static const struct sim_routine_functions of_writer = {write_mark, on_written, NULL};
    static const struct sim_routine_functions of_listener = {listen, on_event, on_leave};
    if (sim->knobs.key_listeners == 0) {
        return;
    }
    struct sim_keyspace *all = sim->keyspace = sim_keep(sim, sizeof *all);
    all->random = sim_random_for(sim, 53);
    all->writer = (struct sim_routine){
        &of_writer, all, PAUSE_US, sim_client_writers_wait,
        .caller = {.sim = sim, .random = &all->random, .wishes.database = SIM_OWN_DATABASE}};
    sim_routine_start(&all->writer);
    for (struct listener *one = all->listeners; one < all->listeners + sim->knobs.key_listeners; one++) {
        one->routine =
            (struct sim_routine){&of_listener, one, .caller = {.sim = sim, .random = &all->random}};
        sim_routine_start(&one->routine);
    }
}

static void check_mark(void *context, const struct sim_logged *logged)
{
    struct sim *sim = context;
    struct sim_keyspace *all = sim->keyspace;
    FOR_EACH_COMMAND (walk, &logged->call) {
        const struct argument *key = &walk.call.arguments[1];
        const uint32_t mark =
            strcmp(walk.call.command->name, "set") == 0 ? mark_of(key->bytes, key->size) : 0;
        if (mark != 0 && all->seen[mark].from != 0 && all->seen[mark].from != all->last_logged) {
            sim_fail(
                sim, SIM_HISTORY,
                "a listener gets mark %u behind mark %u, and the log has it behind %u, in entry %" PRIu64,
                mark, all->seen[mark].from, all->last_logged, logged->place.index);
        }
        all->seen[mark].from = 0;
        all->last_logged = mark != 0 ? mark : all->last_logged;
    }
}

void sim_keyspace_check(struct sim *sim)
{
    if (sim->keyspace == NULL) {
        return;
    }
    sim_entries_walk(sim, check_mark, sim);
    for (uint32_t mark = 1; mark <= MARKS_MAX; mark++) {
        if (sim->keyspace->seen[mark].from != 0) {
            sim_fail(sim, SIM_HISTORY, "a listener gets mark %u, which is not in the log", mark);
        }
    }
}
