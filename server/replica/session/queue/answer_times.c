/* answer_times.c: counts the reads and writes of clients, and measures the time from a request's arrival at
 * this node until its reply is complete.
 *
 * Each request counts once, at the node that its client asked, also when the leader carries it out for that
 * node. A transaction is one request, which begins with its EXEC. What was refused, redirected or lost is not
 * counted here: it has an error's code, and MOVED takes no time worth knowing.
 *
 * Looking at the clock costs more than counting. So only some requests are measured, and each stands for
 * those that were answered since the one before it.
 */
#include "answer_times.h"

#include "replica_state.h"
#include "statistics.h"

enum {
    /* At the same moment, one of 9 to 25 is measured: with a fixed step, some command of a regular pipeline
     * might never be. */
    SKIPPED_MIN = 8,
    SKIPPED_VARIES = 17, /* a prime: some clocks have only even readings */
};

uint64_t answer_times_begin(struct replica *replica)
{
    struct statistics *statistics = replica->statistics;
    if (statistics->arrivals_ms == replica->now_ms && statistics->arrivals_to_skip > 0) {
        statistics->arrivals_to_skip--;
        return 0;
    }
    const uint64_t now_ns = statistics_clock_ns(replica);
    statistics->arrivals_ms = replica->now_ms;
    statistics->arrivals_to_skip = SKIPPED_MIN + (uint32_t)(now_ns % SKIPPED_VARIES);
    return now_ns;
}

static bool is_counted(const struct client_info *client, const struct command *command)
{
    return (command->flags & COMMAND_LOCAL) == 0 && !command_is_internal_write(command) &&
           !load_meter_is_own(client, command);
}

void answer_times_note_begun(const struct replica *replica, const struct client_info *client,
                             const struct command *command, bool is_write, uint64_t arrived_ns)
{
    if (is_counted(client, command)) {
        statistics_note_stage(replica, is_write ? STAGE_WRITE_QUEUE : STAGE_READ_QUEUE,
                              statistics_clock_ns(replica) - arrived_ns);
    }
}

void answer_times_end(struct replica *replica, const struct client_info *client,
                      const struct command *command, bool was_proposed, uint64_t arrived_ns)
{
    if (!is_counted(client, command)) {
        return;
    }
    struct statistics *statistics = replica->statistics;
    const bool is_write =
        (command->flags & COMMAND_WRITE) != 0 || (was_proposed && command_runs_script(command));
    uint64_t *total = is_write ? &statistics->writes_total : &statistics->reads_total;
    uint64_t *measured = is_write ? &statistics->writes_measured : &statistics->reads_measured;
    struct command_count *count = statistics_count(replica, command, NULL);
    ++*total;
    ++count->answered;
    if (arrived_ns != 0) {
        const uint64_t ns = statistics_clock_ns(replica) - arrived_ns;
        time_histogram_add(is_write ? &statistics->write_times : &statistics->read_times, ns,
                           *total - *measured);
        *measured = *total;
        time_histogram_add(&count->answer_times, ns, count->answered - count->measured);
        count->measured = count->answered;
    }
}
