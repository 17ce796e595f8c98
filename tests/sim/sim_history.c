/* sim_history.c: see sim_history.h. */
#include "sim_history.h"

#include "sim_check.h"
#include "sim_connection.h"
#include "sim_entries.h"

#include <stdlib.h>

enum { LATE_US = 1000000, EARLY_US = 1200000 };

/* Log time reached this value at this simulated time. */
struct moment {
    uint64_t log_time_ms, time_us;
};

/* A command of the history, as a request on its connection. */
struct answered {
    size_t command;
    const struct sim_connection *connection;
    uint64_t request;
};

struct sim_history {
    struct answered *answered;
    size_t answered_count, answered_capacity;
    struct client_history *history;
    struct moment *moments;
    size_t moments_count, moments_capacity;
    int64_t clock_offset_min_ms, clock_offset_max_ms;
};

/* ---- time ---------------------------------------------------------------------------------------- */

void sim_history_log_time(struct sim *sim, uint64_t log_time_ms)
{
    struct sim_history *history = sim->history;
    history->moments = sim_grow(history->moments, history->moments_count, &history->moments_capacity,
                                sizeof *history->moments);
    history->moments[history->moments_count++] = (struct moment){log_time_ms, sim->now_us};
}

void sim_history_clock_offset(struct sim *sim, int64_t offset_ms)
{
    struct sim_history *history = sim->history;
    if (offset_ms < history->clock_offset_min_ms) {
        history->clock_offset_min_ms = offset_ms;
    }
    if (offset_ms > history->clock_offset_max_ms) {
        history->clock_offset_max_ms = offset_ms;
    }
}

/* When log time was first seen to have reached this. */
static uint64_t time_of(const struct sim_history *history, uint64_t log_time_ms)
{
    size_t low = 0;
    size_t high = history->moments_count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (history->moments[middle].log_time_ms >= log_time_ms) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return low < history->moments_count ? history->moments[low].time_us : UINT64_MAX;
}

static uint64_t earlier(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t later_by(uint64_t time_us, uint64_t by_us)
{
    return time_us > UINT64_MAX - by_us ? UINT64_MAX : time_us + by_us;
}

/* By the clock of the world: a duration is at least as long as it says, whatever happens to wall clocks. That
 * it ends is looked at when the run does (sim_verdict). */
static struct data_window window_of_duration(const struct sim *sim, const struct data_expiry *expiry)
{
    const uint64_t fastest = 100 + sim->knobs.clock_rate_percent;
    const uint64_t least_us = (expiry->at_ms - expiry->log_time_ms) * 1000 * 100 / fastest;
    return (struct data_window){expiry->set_by.asked_us + (least_us > EARLY_US ? least_us - EARLY_US : 0),
                                UINT64_MAX};
}

/* Log time may stand still, as while nobody leads. The time of the world goes on, and when a key's time is
 * over by that one, no reader sees it any more. */
static struct data_window window_of(const void *context, const struct data_expiry *expiry)
{
    const struct sim *sim = context;
    const struct sim_history *history = sim->history;
    uint64_t earliest_ms = expiry->at_ms, latest_ms = expiry->at_ms;
    uint64_t earliest_us, latest_us;
    if (expiry->is_wall_clock) {
        earliest_ms -= (uint64_t)history->clock_offset_max_ms;
        latest_ms -= (uint64_t)history->clock_offset_min_ms;
        earliest_us = latest_us = (expiry->at_ms - SIM_WALL_START_MS) * 1000;
    } else if (sim_clocks_go_back(sim)) {
        return window_of_duration(sim, expiry);
    } else {
        const uint64_t duration_us = (expiry->at_ms - expiry->log_time_ms) * 1000;
        earliest_us = later_by(expiry->set_by.asked_us, duration_us);
        latest_us = later_by(expiry->set_by.answered_us, duration_us);
    }
    const struct data_window by_log = {time_of(history, earliest_ms), time_of(history, latest_ms)};
    return !sim_clocks_are_right(sim)
               ? by_log
               : (struct data_window){earlier(by_log.earliest_us, later_by(earliest_us, LATE_US)),
                                      earlier(by_log.latest_us, later_by(latest_us, LATE_US))};
}

/* ---- commands ------------------------------------------------------------------------------------ */

void sim_history_create(struct sim *sim)
{
    sim->history = sim_allocate(sizeof *sim->history);
    sim->history->history = client_history_create(window_of, sim);
}

void sim_history_destroy(struct sim *sim)
{
    client_history_destroy(sim->history->history);
    free(sim->history->answered);
    free(sim->history->moments);
    free(sim->history);
}

static struct client_history_moment now(const struct sim *sim)
{
    return (struct client_history_moment){sim->now_us, sim_check_known_committed(sim)};
}

size_t sim_history_ask(struct sim *sim, uint64_t client, uint64_t connection, uint8_t database,
                       const struct argument *arguments, uint32_t count)
{
    struct client_history *history = sim->history->history;
    const size_t command = client_history_ask(history, client, connection, arguments, count, now(sim));
    client_history_select(history, command, database);
    return command;
}

size_t sim_history_ask_steps(struct sim *sim, uint64_t client, uint64_t connection, uint8_t database,
                             bool is_script)
{
    struct client_history *history = sim->history->history;
    const size_t command = client_history_ask_steps(history, client, connection, is_script, now(sim));
    client_history_select(history, command, database);
    return command;
}

void sim_history_add_step(struct sim *sim, size_t command, const struct argument *arguments, uint32_t count)
{
    client_history_add_step(sim->history->history, command, arguments, count);
}

void sim_history_answer(struct sim *sim, size_t command, const struct answer *answer,
                        const struct sim_connection *connection)
{
    struct sim_history *history = sim->history;
    history->answered = sim_grow(history->answered, history->answered_count, &history->answered_capacity,
                                 sizeof *history->answered);
    history->answered[history->answered_count++] =
        (struct answered){command, connection, connection->answers_count - 1};
    client_history_answer(history->history, command, answer, now(sim));
}

void sim_history_unknown(struct sim *sim, size_t command)
{
    client_history_unknown(sim->history->history, command);
}

void sim_history_check(struct sim *sim, bool canary)
{
    struct client_history *history = sim->history->history;
    const uint64_t end = sim_check_committed(sim);
    for (size_t i = 0; i < sim->history->answered_count; i++) {
        const struct answered *answered = &sim->history->answered[i];
        client_history_place(history, answered->command,
                             sim_connection_place(answered->connection, answered->request));
    }
    if (canary) {
        client_history_alter(history);
    }
    const char *reason = client_history_begin(history);
    for (uint64_t index = 1; index <= end && reason == NULL; index++) {
        const struct raft_entry_id id = {sim_check_committed_term(sim, index), index};
        const struct raft_entry *entry = sim_entries_find(sim, id);
        const bool has_commands = entry != NULL && entry->type == RAFT_ENTRY_COMMANDS;
        reason = client_history_commit(history, index, has_commands ? entry->payload->bytes : NULL,
                                       has_commands ? entry->payload->size : 0);
    }
    reason = reason == NULL ? client_history_end(history) : reason;
    if (reason != NULL) {
        sim_fail(sim, SIM_HISTORY, "%s", reason);
    }
}
