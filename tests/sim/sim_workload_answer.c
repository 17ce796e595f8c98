/* sim_workload_answer.c: what an answer says of its command; see sim_workload.h. */
#include "sim_workload.h"

#include "sim_gateway.h"

#include <string.h>

bool sim_workload_is_error(const struct answer *answer, const char *word)
{
    return answer->type == ANSWER_ERROR && strncmp(answer->text, word, strlen(word)) == 0;
}

static void leave_unknown(struct sim *sim, const struct sim_command *command)
{
    if (command->asked != 0) {
        sim_history_unknown(sim, command->asked);
    }
    sim_ledger_end(sim, command, SERIAL_UNKNOWN);
}

bool sim_workload_has_small_map(const struct sim *sim)
{
    return sim->knobs.map_kib != sim_knob_neutral(SIM_KNOB_map_kib);
}

bool sim_workload_may_lack_room(const struct sim *sim)
{
    return sim_workload_has_small_map(sim) || sim->knobs.disk_full_per_minute > 0 ||
           sim->knobs.cache_fillers > 0;
}

bool sim_workload_is_dropped(const struct answer *answer)
{
    return sim_workload_is_error(answer, "DONE ");
}

static void check_may_be_full(struct sim *sim, const struct sim_command *command)
{
    if (!command->grows || !sim_workload_may_lack_room(sim)) {
        sim_fail(sim, SIM_CORRECTNESS, "%s was refused for want of room", command->text);
    }
    sim->counts.refused++;
}

enum sim_told sim_workload_told(const struct answer *answer)
{
    const bool is_early = answer->type == ANSWER_ERROR &&
                          (strstr(answer->text, " needs rules version ") != NULL ||
                           sim_workload_is_error(answer, "ERR the command was refused by a node"));
    return sim_workload_is_error(answer, "MOVED ")         ? SIM_TOLD_MOVED
           : sim_workload_is_error(answer, "CLUSTERDOWN ") ? SIM_TOLD_DOWN
           : sim_workload_is_error(answer, "OOM ")         ? SIM_TOLD_FULL
           : sim_workload_is_error(answer, "UNKNOWN ")     ? SIM_TOLD_UNKNOWN
           : sim_workload_is_dropped(answer)               ? SIM_TOLD_UNKNOWN
           : is_early                                      ? SIM_TOLD_EARLY
                                                           : SIM_TOLD_DONE;
}

enum sim_told sim_workload_told_on(const struct sim_connection *connection, const struct answer *answer)
{
    const struct sim *sim = connection->sim;
    const bool may_be_full =
        sim->knobs.cache_fillers > 0 || (connection->gateway != NULL && sim_workload_may_lack_room(sim));
    return may_be_full && sim_workload_is_error(answer, "EXECABORT ") ? SIM_TOLD_EARLY
                                                                      : sim_workload_told(answer);
}

enum sim_told sim_workload_answer(struct sim *sim, const struct sim_command *command,
                                  const struct answer *answer, const struct sim_connection *connection)
{
    const enum sim_told told = sim_workload_told_on(connection, answer);
    if (told == SIM_TOLD_FULL) {
        check_may_be_full(sim, command);
    }
    if (told != SIM_TOLD_DONE && told != SIM_TOLD_UNKNOWN) {
        sim_ledger_end(sim, command, SERIAL_NOTHING);
        return told;
    }
    if (sim_workload_is_dropped(answer) && connection->gateway != NULL) {
        sim_gateway_note_done(connection);
        sim_workload_lost(sim, command);
        return SIM_TOLD_UNKNOWN;
    }
    if (told == SIM_TOLD_UNKNOWN) {
        if (!command->is_write) {
            sim_fail(sim, SIM_HISTORY, "%s was answered -UNKNOWN, but it only reads", command->text);
        }
        sim->counts.unknown++;
        leave_unknown(sim, command);
        return SIM_TOLD_UNKNOWN;
    }
    sim->counts.acknowledged++;
    if (command->transaction.operation != 0) {
        sim_ledger_answer(sim, command, answer);
    } else if (command->asked != 0) {
        sim_history_answer(sim, command->asked, answer, connection);
    }
    return SIM_TOLD_DONE;
}

void sim_workload_lost(struct sim *sim, const struct sim_command *command)
{
    if (command->is_write) {
        sim->counts.unknown++;
        leave_unknown(sim, command);
    } else {
        sim_ledger_end(sim, command, SERIAL_NOTHING);
    }
}
