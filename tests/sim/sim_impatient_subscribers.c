/* sim_impatient_subscribers.c: see sim_impatient_subscribers.h. */
#include "sim_impatient_subscribers.h"

#include "sim_client.h"
#include "sim_routine.h"

enum { CHANNELS_MAX = 3, TURN_US = 150, ROUNDS_ONE_IN = 4, ROUNDS_MAX = 60 };
enum request { FIRST = 1, SECOND };

struct subscriber {
    struct sim_routine routine;
    struct sim_caller companion;
    struct sim_random random;
    uint32_t number, round;
    char channel[32]; /* the last one */
    enum { IDLE, SUBSCRIBING, PUBLISHING, PUBLISHED, AWAITING_SECOND } stage;
    bool is_confirmed, has_first;
};

static void publish(struct subscriber *it, enum request request)
{
    const struct argument words[] = {argument_of_text("PUBLISH"), argument_of_text(it->channel),
                                     argument_of_text(request == FIRST ? "first" : "second")};
    const bool is_queued = sim_routine_draw(&it->routine, 3) == 0;
    it->stage = request == FIRST ? PUBLISHING : AWAITING_SECOND;
    if (is_queued) {
        sim_caller_send(&it->companion, SIM_CALLER_IGNORED, "MULTI");
    }
    sim_caller_send_words(&it->companion, is_queued ? SIM_CALLER_IGNORED : request, words,
                          sizeof words / sizeof *words);
    if (is_queued) {
        sim_caller_send(&it->companion, request, "EXEC");
    }
}

static void maybe_publish_first(void *target, uint64_t number)
{
    struct subscriber *it = target;
    (void)number;
    if (it->stage == SUBSCRIBING && sim_caller_was_read(&it->routine.caller)) {
        publish(it, FIRST);
    }
}

static void subscribe(struct subscriber *it)
{
    struct sim_caller *caller = &it->routine.caller;
    it->stage = SUBSCRIBING;
    it->is_confirmed = it->has_first = false;
    it->round++;
    for (uint32_t left = 1 + (uint32_t)sim_routine_draw(&it->routine, CHANNELS_MAX); left > 0; left--) {
        (void)snprintf(it->channel, sizeof it->channel, "result:%u:%u:%u", it->number, it->round, left);
        sim_caller_send(caller, SIM_CALLER_UNASKED, "%sSUBSCRIBE %s",
                        sim_routine_draw(&it->routine, 4) == 0 ? "P" : "", it->channel);
    }
    sim_after(caller->sim, caller->connection->to_node_us - caller->sim->now_us + TURN_US,
              maybe_publish_first, it, 0);
}

static void step(void *owner)
{
    struct subscriber *it = owner;
    if (it->companion.connection == NULL) {
        sim_caller_connect_beside(&it->companion, it->routine.caller.connection);
    }
    maybe_publish_first(it, 0);
    if (it->stage == PUBLISHED && it->is_confirmed) {
        publish(it, SECOND);
    } else if (it->stage == IDLE && it->round < ROUNDS_MAX &&
               sim_routine_draw(&it->routine, ROUNDS_ONE_IN) == 0) {
        subscribe(it);
    }
}

static void on_leave(void *owner)
{
    struct subscriber *it = owner;
    it->stage = IDLE;
    it->channel[0] = '\0';
    sim_caller_hang_up(&it->companion);
}

static void on_push(void *owner, uint32_t request, const struct answer *answer)
{
    struct subscriber *it = owner;
    (void)request;
    if (answer->count < 3 || !answer_is(&answer->elements[1], it->channel)) {
        return;
    }
    const struct answer *last = &answer->elements[answer->count - 1];
    if (last->type == ANSWER_INTEGER) {
        it->is_confirmed = true;
    } else if (answer_is(last, "first")) {
        it->has_first = true;
    } else if (it->has_first) {
        it->stage = IDLE;
    } else {
        sim_routine_fail(&it->routine, "a message on %s has passed the subscription before it", it->channel);
    }
}

static void on_companion_end(void *owner)
{
    sim_routine_leave(&((struct subscriber *)owner)->routine);
}

static void on_published(void *owner, uint32_t request, const struct answer *answer, bool is_heard)
{
    struct subscriber *it = owner;
    if (is_heard && answer->type == ANSWER_ERROR) {
        sim_routine_leave(&it->routine);
    } else if (is_heard && request == FIRST) {
        it->stage = PUBLISHED;
    }
}

void sim_impatient_subscribers_start(struct sim *sim)
{
    static const struct sim_routine_functions functions = {step, on_push, on_leave};
    static const struct sim_caller_functions of_companion = {on_published, on_companion_end};
    for (uint32_t i = 0; i < sim->knobs.impatient_clients / 2; i++) {
        struct subscriber *it = sim_keep(sim, sizeof *it);
        const struct sim_wishes wishes = {.way = i % 2 == 0 ? SIM_WAY_GATEWAY : SIM_WAY_DIRECT,
                                          .takes_any_gateway = true};
        it->number = i;
        it->random = sim_random_for(sim, 1200 + i);
        it->routine = (struct sim_routine){&functions, it, .has_to_wait = sim_client_writers_wait,
                                           .caller = {.sim = sim, .random = &it->random, .wishes = wishes}};
        it->companion = (struct sim_caller){.sim = sim, .functions = &of_companion, .owner = it};
        sim_routine_start(&it->routine);
    }
}
