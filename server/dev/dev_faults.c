/* dev_faults.c: see dev_faults.h. */
#include "dev_faults.h"

#include "minimum.h"

#include <inttypes.h>
#include <stdlib.h>

/* An outage outlasts the 5 s after which many libraries give up. It ends before a gateway closes its
 * subscribers, and before the image's health check has failed five times. */
enum { PAUSE_MS_MIN = 200, PAUSE_MS_MAX = 1000, OUTAGE_S = 7 };

/* One of those that it has done least, so even a short run gets each kind. Two outages in a row would be
 * one long outage for a library that pauses between its tries. */
static enum dev_fault draw(struct dev_faults *faults)
{
    uint64_t least = UINT64_MAX;
    for (size_t i = 0; i < DEV_FAULTS_COUNT; i++) {
        least = min_u64(least, faults->counts[i]);
    }
    enum dev_fault fault;
    do {
        fault = (enum dev_fault)raft_random_below(&faults->random, DEV_FAULTS_COUNT);
    } while (faults->counts[fault] != least || (fault == DEV_FAULT_OUTAGE && faults->last == fault));
    faults->last = fault;
    return fault;
}

static struct dev_process *victim(const struct dev_faults *faults, unsigned i)
{
    struct dev_cluster *cluster = faults->story->cluster;
    return &cluster->processes[(faults->first_victim + i - 1) % cluster->nodes_count + 1];
}

/* The fewest nodes that leave no majority, with or without the leader. */
static void begin_outage(struct dev_faults *faults)
{
    struct dev_story *story = faults->story;
    const bool kills = raft_random_below(&faults->random, 2) == 0;
    faults->first_victim = story->leader + (unsigned)raft_random_below(&faults->random, 2);
    faults->victims_count = (story->cluster->nodes_count + 1) / 2;
    story->is_in_planned_outage = true;
    dev_output_say(story->cluster->output, "An outage of %d s begins.", OUTAGE_S);
    for (unsigned i = 0; i < faults->victims_count; i++) {
        (kills ? dev_cluster_kill : dev_cluster_freeze)(victim(faults, i));
    }
    (void)event_add(faults->pause, &(struct timeval){.tv_sec = OUTAGE_S});
}

static void trouble(struct dev_faults *faults)
{
    static void (*const does[DEV_FAULT_OUTAGE])(struct dev_process *) = {
        [DEV_FAULT_KILL] = dev_cluster_kill,
        [DEV_FAULT_FREEZE] = dev_cluster_freeze,
        [DEV_FAULT_RESTART] = dev_cluster_restart};
    const enum dev_fault fault = draw(faults);
    if (fault == DEV_FAULT_OUTAGE) {
        begin_outage(faults);
        return;
    }
    faults->counts[fault]++;
    faults->first_victim = faults->story->leader;
    faults->victims_count = fault != DEV_FAULT_RESTART;
    does[fault](victim(faults, 0));
}

static void mend(struct dev_faults *faults)
{
    for (unsigned i = 0; i < faults->victims_count; i++) {
        struct dev_process *process = victim(faults, i);
        if (process->state == DEV_DOWN) {
            dev_cluster_start(process);
        } else if (process->state == DEV_FROZEN) {
            dev_cluster_wake(process);
        }
    }
    faults->victims_count = 0;
    faults->counts[DEV_FAULT_OUTAGE] += faults->story->is_in_planned_outage;
    faults->story->is_in_planned_outage = false;
}

static void on_pause_over(evutil_socket_t file, short what, void *context)
{
    (void)file, (void)what;
    ((struct dev_faults *)context)->has_paused = true;
}

void dev_faults_init(struct dev_faults *faults, struct dev_story *story, uint64_t seed)
{
    *faults = (struct dev_faults){.story = story,
                                  .pause = evtimer_new(story->cluster->base, on_pause_over, faults),
                                  .seed = seed,
                                  .random = {seed}};
    if (faults->pause == NULL) {
        abort();
    }
}

void dev_faults_deinit(struct dev_faults *faults)
{
    event_free(faults->pause);
}

/* Each step draws one pause, so the same seed gives the same faults on a slower machine. */
void dev_faults_follow(struct dev_faults *faults)
{
    const struct dev_story *story = faults->story;
    const bool has_victims = faults->victims_count != 0;
    if (!story->is_in_planned_outage &&
        !(has_victims ? dev_story_has_settled(story) : dev_story_is_healthy(story))) {
        return;
    }
    if (faults->has_paused) {
        faults->has_paused = false;
        (has_victims ? mend : trouble)(faults);
    } else if (!evtimer_pending(faults->pause, NULL)) {
        const uint64_t ms = PAUSE_MS_MIN + raft_random_below(&faults->random, PAUSE_MS_MAX - PAUSE_MS_MIN);
        (void)event_add(faults->pause, &(struct timeval){.tv_usec = (suseconds_t)ms * 1000});
    }
}

static const char *times(unsigned count)
{
    return count == 1 ? "time" : "times";
}

static void tell_of_untried(const struct dev_faults *faults)
{
    const unsigned *counts = faults->counts;
    dev_output_say(faults->story->cluster->output,
                   "Not tried: %s%s%s%s %d s, a gateway that dies, a network that fails, and a disk that "
                   "is slow or full.",
                   counts[DEV_FAULT_KILL] == 0 ? "a killed leader, " : "",
                   counts[DEV_FAULT_FREEZE] == 0 ? "a frozen leader, " : "",
                   counts[DEV_FAULT_RESTART] == 0 ? "a restarted leader, " : "",
                   counts[DEV_FAULT_OUTAGE] == 0 ? "a whole outage of" : "an outage of over", OUTAGE_S);
}

void dev_faults_sum_up(const struct dev_faults *faults, uint64_t stopped_ms)
{
    const struct dev_story *story = faults->story;
    const struct dev_output *output = story->cluster->output;
    const unsigned kills = faults->counts[DEV_FAULT_KILL], freezes = faults->counts[DEV_FAULT_FREEZE],
                   restarts = faults->counts[DEV_FAULT_RESTART], outages = faults->counts[DEV_FAULT_OUTAGE];
    const uint64_t open_ms = story->leader == 0 ? stopped_ms - story->outage_since_ms : 0;
    if (faults->first_victim == 0) {
        dev_output_say(output,
                       "There was no fault: the command ended too soon, or the cluster was not healthy.");
    } else {
        dev_output_say(
            output, "The leader was killed %u %s, frozen %u %s, and restarted %u %s. There %s %u %s.", kills,
            times(kills), freezes, times(freezes), restarts, times(restarts), outages == 1 ? "was" : "were",
            outages, outages == 1 ? "whole outage" : "whole outages");
        dev_output_say(output,
                       "The longest time without writes was %s. --seed %" PRIu64 " repeats these faults.",
                       dev_output_duration(max_u64(story->longest_outage_ms, open_ms)).text, faults->seed);
    }
    tell_of_untried(faults);
}
