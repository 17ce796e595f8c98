/* sim_scripts.c: see sim_scripts.h. */
#include "sim_scripts.h"

#include "sim_client.h"
#include "sim_routine.h"
#include "sim_workload.h"

#include "sha1.h"

#include <inttypes.h>
#include <string.h>

enum { PAUSE_US = 60000, TEXT_BYTES = 100 };
enum request { LOAD = 1, EVAL, EVALSHA };

struct client {
    struct sim_routine routine;
    struct sim_random random;
    char sha1[SHA1_HEX_BYTES + 1];
};

/* The script returns the number of its connection. Half of them write. */
static void step(void *owner)
{
    struct client *client = owner;
    struct sim_caller *caller = &client->routine.caller;
    const uint64_t number = caller->connection->number;
    const bool is_new = client->routine.is_new, loads = is_new && sim_routine_draw(&client->routine, 4) == 0;
    const bool is_queued = !loads && sim_routine_draw(&client->routine, 2) == 0;
    const enum request request = loads ? LOAD : is_new ? EVAL : EVALSHA;
    const uint32_t of_script = is_queued ? SIM_CALLER_IGNORED : request;
    char text[TEXT_BYTES];
    (void)snprintf(text, sizeof text, "redis.call('%s', KEYS[1]) return %" PRIu64,
                   number % 2 == 0 ? "incr" : "get", number);
    sha1_hex(text, strlen(text), client->sha1);
    if (is_queued) {
        sim_caller_send(caller, SIM_CALLER_IGNORED, "MULTI");
        sim_caller_send(caller, SIM_CALLER_IGNORED, "INCR calls");
    }
    if (loads) {
        sim_caller_send(caller, of_script, "SCRIPT LOAD \"%s\"", text);
    } else if (is_new) {
        sim_caller_send(caller, of_script, "EVAL \"%s\" 1 runs", text);
    } else {
        sim_caller_send(caller, of_script, "EVALSHA %s 1 runs", client->sha1);
    }
    if (is_queued) {
        sim_caller_send(caller, request, "EXEC");
    }
}

static void on_answer(void *owner, uint32_t request, const struct answer *answer)
{
    struct client *client = owner;
    struct sim *sim = client->routine.caller.sim;
    const struct answer *last = answer->count > 0 ? &answer->elements[answer->count - 1] : answer;
    if (sim_workload_told(last) != SIM_TOLD_DONE || sim_workload_is_error(last, "EXECABORT ")) {
        if (request != EVALSHA) { /* the node may not have looked at the text */
            sim_routine_leave(&client->routine);
        }
        return;
    }
    if (request == LOAD ? !answer_is(last, client->sha1)
                        : last->integer != (int64_t)client->routine.caller.connection->number) {
        sim_routine_fail(&client->routine, "a client that has sent its script is told %s%s",
                         last->text == NULL ? "another one's reply" : last->text,
                         last == answer ? "" : ", in EXEC");
    }
    sim->counts.work[SIM_FEATURE_SCRIPTS] += request == EVALSHA;
}

void sim_scripts_start(struct sim *sim)
{
    static const struct sim_routine_functions functions = {step, on_answer, NULL};
    for (uint64_t i = 0; i < sim->knobs.script_clients; i++) {
        struct client *client = sim_keep(sim, sizeof *client);
        client->random = sim_random_for(sim, 100 + i);
        client->routine = (struct sim_routine){
            &functions, client, PAUSE_US, sim_client_writers_wait,
            .caller = {.sim = sim, .random = &client->random, .wishes.database = SIM_OWN_DATABASE}};
        sim_routine_start(&client->routine);
    }
}
