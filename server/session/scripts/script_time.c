/* script_time.c: how long a job may run: in one turn, and in all. See script_turns.c. */
#include "scripting_internal.h"

#include "replica_state.h"
#include "statistics.h"

enum {
    PART_US = 5 * 1000, /* of a turn */
    TIMEOUT_MS = 5000,
};

uint64_t script_time_part_ns(const struct scripting *scripting)
{
    return statistics_clock_ns(scripting->replica) - scripting->job.resumed_ns;
}

bool script_time_is_left(const struct scripting *scripting)
{
    const struct script_job *job = &scripting->job;
    const uint64_t set_ms = scripting->replica->options.script_timeout_ms;
    const uint64_t limit_ns = (set_ms == 0 ? TIMEOUT_MS : set_ms) * 1000000;
    return !job->is_lost && !job->is_killed &&
           (job->has_no_timeout || job->used_ns + script_time_part_ns(scripting) <= limit_ns);
}

void script_time_maybe_pause(struct scripting *scripting)
{
    if (script_time_part_ns(scripting) > (uint64_t)PART_US * 1000 && script_time_is_left(scripting)) {
        page_wait_pause(&scripting->wait);
    }
}

void script_time_maybe_pause_command(void *context)
{
    struct scripting *scripting = context;
    if (!scripting->job.is_lost && script_time_part_ns(scripting) > (uint64_t)PART_US * 1000) {
        page_wait_pause(&scripting->wait);
    }
}
