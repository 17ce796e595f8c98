/* sim_silence.c: see sim_silence.h. */
#include "sim_silence.h"

#include "sim_client.h"
#include "sim_routine.h"
#include "sim_workload.h"

#include <inttypes.h>
#include <stdlib.h>

enum { PAUSE_US = 100000, WRITES_MAX = 4 };
enum request { SWITCH_ON = 1, COUNT };

struct client {
    struct sim_routine routine;
    struct sim_random random;
    uint32_t number, round; /* they name the key */
    int64_t writes_count;
    uint64_t sent_us;
};

static void step(void *owner)
{
    struct client *client = owner;
    struct sim_caller *caller = &client->routine.caller;
    const bool skips = sim_routine_draw(&client->routine, 2) == 0;
    client->round++;
    client->writes_count = 1 + (int64_t)sim_routine_draw(&client->routine, WRITES_MAX);
    client->sent_us = caller->sim->now_us;
    for (int64_t i = 0; i < client->writes_count; i++) {
        if (skips || i == 0) {
            sim_caller_send(caller, SIM_CALLER_UNASKED, "CLIENT REPLY %s", skips ? "SKIP" : "OFF");
        }
        sim_caller_send(caller, SIM_CALLER_UNASKED, "%s silent%u:%u",
                        sim_routine_draw(&client->routine, 4) == 0
                            ? "EVAL \"return redis.call('incr', KEYS[1])\" 1"
                            : "INCR",
                        client->number, client->round);
    }
    if (!skips) {
        sim_caller_send(caller, SWITCH_ON, "CLIENT REPLY ON");
    }
    sim_caller_send(caller, COUNT, "GETDEL silent%u:%u", client->number, client->round);
}

static bool may_be_refused(const struct client *client)
{
    const struct sim_connection *connection = client->routine.caller.connection;
    return sim_workload_may_lack_room(connection->sim) ||
           (connection->gateway == NULL &&
            (connection->met_outage || sim_client_has_waited(connection->sim, client->sent_us)));
}

static void on_answer(void *owner, uint32_t request, const struct answer *answer)
{
    struct client *client = owner;
    const int64_t count = answer->type == ANSWER_STRING ? strtoll(answer->text, NULL, 10) : 0;
    if (request == COUNT && sim_workload_told(answer) != SIM_TOLD_DONE) {
        return;
    }
    if (request == SWITCH_ON
            ? answer->type != ANSWER_STATUS
            : request != COUNT || (answer->type != ANSWER_STRING && answer->type != ANSWER_NIL)) {
        sim_routine_fail(&client->routine, "a client gets a reply that it has switched off, %s",
                         answer->text == NULL ? "a number" : answer->text);
    }
    if (request == COUNT &&
        (count > client->writes_count || (count < client->writes_count && !may_be_refused(client)))) {
        sim_routine_fail(&client->routine, "%" PRId64 " writes without a reply count as %" PRId64,
                         client->writes_count, count);
    }
    client->routine.caller.sim->counts.work[SIM_FEATURE_SILENCE] += count > 0;
}

void sim_silence_start(struct sim *sim)
{
    static const struct sim_routine_functions functions = {step, on_answer, NULL};
    for (uint32_t i = 0; i < sim->knobs.silent_clients; i++) {
        struct client *client = sim_keep(sim, sizeof *client);
        client->number = i;
        client->random = sim_random_for(sim, 400 + i);
        client->routine = (struct sim_routine){
            &functions, client, PAUSE_US, sim_client_writers_wait,
            .caller = {.sim = sim, .random = &client->random, .wishes.database = SIM_OWN_DATABASE}};
        sim_routine_start(&client->routine);
    }
}
