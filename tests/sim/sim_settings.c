/* sim_settings.c: see sim_settings.h. */
#include "sim_settings.h"

#include "command_versions.h"
#include "node_view.h"
#include "sim_client.h"
#include "sim_node.h"
#include "sim_routine.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAME "acllog-max-len"

enum { BETWEEN_US = 100000, VALUES_MAX = 4096 };
enum asked { SET = 1, READ, GET };

struct setter {
    struct sim_routine routine;
    struct sim_random random;
    uint64_t sent, acknowledged;    /* the last such values */
    bool is_unanswered[VALUES_MAX]; /* so it may take effect at any time */
};

/* ---- the nodes ---- */

static bool get(void *context, uint32_t number, const char **name, const char **value)
{
    const struct sim_node *node = context;
    *name = NAME;
    *value = node->setting[0] == '\0' ? "0" : node->setting;
    return number == 0;
}

static bool check(void *context, const struct argument *pairs, uint32_t count, uint32_t *wrong, char *problem,
                  size_t problem_bytes)
{
    (void)context, (void)pairs;
    *wrong = 0;
    (void)snprintf(problem, problem_bytes, "there is only one setting");
    return count == 2;
}

void sim_settings_take(void *context, const struct argument *pair)
{
    struct sim_node *node = context;
    (void)snprintf(node->setting, sizeof node->setting, "%.*s", (int)pair[1].size,
                   (const char *)pair[1].bytes);
}

static bool change(void *context, const struct argument *pairs, uint32_t count, uint32_t *wrong,
                   char *problem, size_t problem_bytes)
{
    sim_settings_take(context, pairs);
    return check(context, pairs, count, wrong, problem, problem_bytes);
}

struct node_view_settings sim_settings_of(struct sim_node *node)
{
    return (struct node_view_settings){.context = node, .get = get, .change = change, .check = check};
}

/* ---- the client ---- */

static void step(void *owner)
{
    struct setter *setter = owner;
    if (sim_routine_draw(&setter->routine, 3) > 0 || setter->sent + 1 == VALUES_MAX) {
        sim_caller_send(&setter->routine.caller, READ,
                        "EXISTS nothing"); /* a node that is cut off fails here */
        sim_caller_send(&setter->routine.caller, GET, "CONFIG GET " NAME);
        return;
    }
    setter->is_unanswered[++setter->sent] = true;
    sim_caller_send(&setter->routine.caller, SET, "CONFIG SET " NAME " %" PRIu64, setter->sent);
}

static void on_answer(void *owner, uint32_t asked, const struct answer *answer)
{
    struct setter *setter = owner;
    if (answer->type == ANSWER_ERROR) {
        if (strstr(answer->text, "CONFIG SET failed") != NULL) {
            sim_routine_fail(&setter->routine, "a right value is refused: %s", answer->text);
        }
        sim_routine_leave(&setter->routine);
        return;
    }
    if (asked == SET && sim_has_rules(setter->routine.caller.sim, COMMAND_RULES_VERSION_OF_SHARED_STATE)) {
        setter->acknowledged = setter->sent;
        setter->is_unanswered[setter->sent] = false;
    } else if (asked == GET) {
        const uint64_t value = answer->count == 2 ? strtoull(answer->elements[1].text, NULL, 10) : UINT64_MAX;
        if (value > setter->sent || (value != setter->acknowledged && !setter->is_unanswered[value])) {
            sim_routine_fail(&setter->routine, "the setting is %" PRIu64 ", and %" PRIu64 " was acknowledged",
                             value, setter->acknowledged);
        }
    }
    if (asked != READ && sim_routine_draw(&setter->routine, 2) == 0) {
        sim_routine_leave(&setter->routine);
    }
}

void sim_settings_start(struct sim *sim)
{
    static const struct sim_routine_functions functions = {step, on_answer, NULL};
    if (sim->knobs.pausers == 0) {
        return;
    }
    struct setter *setter = sim_keep(sim, sizeof *setter);
    setter->random = sim_random_for(sim, 510);
    setter->routine = (struct sim_routine){
        &functions, setter, BETWEEN_US, sim_client_writers_wait,
        .caller = {.sim = sim, .random = &setter->random, .wishes = {.database = SIM_OWN_DATABASE}}};
    sim_routine_start(&setter->routine);
}
