/* sim_marks.c: see sim_marks.h. */
#include "sim_marks.h"

#include "sim_client.h"
#include "sim_damage.h"
#include "sim_routine.h"
#include "sim_workload.h"
#include "sim_wrong_data.h"

#include <stdio.h>
#include <string.h>

enum { CLIENTS = 3, PAUSE_US = 40000, SETS_MAX = 1000000 / CLIENTS };
enum request { WRITE = 1, READ, READ_FIXED };

struct client {
    struct sim_routine routine;
    struct sim_random random;
    unsigned number, sets_count, key;
    unsigned written_keys; /* a bit for each */
    uint64_t sent_us;
};

static void step(void *owner)
{
    struct client *client = owner;
    struct sim_caller *caller = &client->routine.caller;
    const uint64_t drawn = sim_routine_draw(&client->routine, 100);
    client->key = (unsigned)sim_routine_draw(&client->routine, SIM_MARKS_KEYS);
    client->sent_us = caller->sim->now_us;
    const bool is_hot = client->key % 2 == 0;
    struct sim_node *wrong = client->number == 0 ? sim_wrong_data_find(caller->sim) : NULL;
    if (wrong != NULL) { /* one client stays with that node */
        if (caller->connection->node != wrong) {
            sim_caller_hang_up(caller);
            sim_caller_connect_to(caller, wrong, true);
        }
        sim_caller_send(caller, READ_FIXED, "GET " SIM_MARKS_FIXED_KEY);
    } else if (drawn < 30) {
        if (client->routine.is_new) {
            sim_caller_send(caller, SIM_CALLER_IGNORED, "SETNX " SIM_MARKS_FIXED_KEY " " SIM_MARKS_RIGHT);
        }
        sim_caller_send(caller, READ_FIXED, "GET " SIM_MARKS_FIXED_KEY);
    } else if (drawn < 55 || (!is_hot && (client->written_keys >> client->key & 1) != 0)) {
        sim_caller_send(caller, READ, "GET target:%u", client->key);
    } else if (drawn < 70 && is_hot) {
        sim_caller_send(caller, WRITE, "APPEND target:%u +", client->key);
    } else {
        sim_caller_send(caller, WRITE, "SET target:%u " SIM_MARKS_OF_KEY "%06u>%s", client->key, client->key,
                        client->sets_count++ % SETS_MAX * CLIENTS + client->number, is_hot ? "" : " NX");
    }
}

/* APPEND may have made the key. */
static bool is_sound(const struct client *client, const struct answer *answer)
{
    char begin[SIM_MARKS_TEXT_BYTES];
    const int size = snprintf(begin, sizeof begin, SIM_MARKS_OF_KEY, client->key);
    return !answer_has_text(answer) || answer->text[0] == '+' ||
           strncmp(answer->text, begin, (size_t)size) == 0;
}

static void on_answer(void *owner, uint32_t request, const struct answer *answer)
{
    struct client *client = owner;
    struct sim *sim = client->routine.caller.sim;
    if (request == SIM_CALLER_IGNORED || sim_workload_told(answer) != SIM_TOLD_DONE) {
        return;
    }
    client->written_keys |= request == WRITE ? 1U << client->key : 0;
    if (answer->type == ANSWER_ERROR) {
        if (request == READ_FIXED ? !sim_wrong_data_was_made(sim)
                                  : !sim_damage_has_hit_key(sim, client->key)) {
            sim_routine_fail(&client->routine, "a key that no damage has hit gets the reply %s",
                             answer->text);
        }
    } else if (request == READ && !is_sound(client, answer)) {
        sim_routine_fail(&client->routine, "the value of target:%u is said to be %s", client->key,
                         answer->text);
    } else if (request == READ_FIXED && answer_has_text(answer) && !answer_is(answer, SIM_MARKS_RIGHT) &&
               !sim_wrong_data_may_be_served(sim, client->sent_us)) {
        sim_routine_fail(&client->routine, "data whose digest is known to be wrong is served: %s",
                         answer->text);
    }
}

void sim_marks_start(struct sim *sim)
{
    static const struct sim_routine_functions functions = {step, on_answer, NULL};
    for (unsigned i = 0; i < CLIENTS && sim->knobs.damage != 0; i++) {
        struct client *client = sim_keep(sim, sizeof *client);
        client->random = sim_random_for(sim, 2200 + i);
        client->number = i;
        client->routine =
            (struct sim_routine){&functions, client, PAUSE_US, sim_client_writers_wait,
                                 .caller = {.sim = sim,
                                            .random = &client->random,
                                            .wishes = {.way = SIM_WAY_DIRECT, .database = SIM_OWN_DATABASE}}};
        sim_routine_start(&client->routine);
    }
}
