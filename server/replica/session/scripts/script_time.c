/* script_time.c: how long a job may run: in one turn, and in all. See script_turns.c. */
#include "scripting_internal.h"

#include "map_pace.h"
#include "minimum.h"
#include "replica_state.h"
#include "statistics.h"

enum { PART_NS = 5 * 1000 * 1000 }; /* of a turn */

static uint64_t read_processor_ns(const struct replica *replica)
{
    const struct replica_io *io = &replica->io;
    return io->processor_ns == NULL ? statistics_clock_ns(replica) : io->processor_ns(io->context);
}

/* Processor time counts, for the process may stand still at any moment. It is slow to read, though, and most
 * jobs end in their first part. So that one counts as a usual part at most. */
void script_time_begin_part(struct scripting *scripting, bool is_first)
{
    scripting->job.processor_ns = is_first ? 0 : read_processor_ns(scripting->replica);
    scripting->job.resumed_ns = statistics_clock_ns(scripting->replica);
}

uint64_t script_time_end_part(struct scripting *scripting, bool is_first)
{
    struct script_job *job = &scripting->job;
    const uint64_t ns = script_time_part_ns(scripting);
    job->counted_ns +=
        is_first ? min_u64(ns, PART_NS) : read_processor_ns(scripting->replica) - job->processor_ns;
    return ns;
}

uint64_t script_time_part_ns(const struct scripting *scripting)
{
    return statistics_clock_ns(scripting->replica) - scripting->job.resumed_ns;
}

bool script_time_is_left(const struct scripting *scripting)
{
    const struct script_job *job = &scripting->job;
    return !job->is_lost && !job->is_killed &&
           (job->has_no_timeout ||
            job->counted_ns <= scripting->replica->options.script_timeout_ms * 1000000);
}

bool script_time_is_turn_over(void *scripting)
{
    return script_time_part_ns(scripting) > PART_NS;
}

void script_time_maybe_pause(struct scripting *scripting)
{
    if (script_time_is_left(scripting)) {
        (void)map_yield(scripting->replica->map);
    }
}
