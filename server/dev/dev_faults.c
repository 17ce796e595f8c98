/* dev_faults.c: see dev_faults.h. */
#include "dev_faults.h"

#include "minimum.h"

#include <inttypes.h>
#include <stdlib.h>

enum { PAUSE_MS_MIN = 200, PAUSE_MS_MAX = 1000 };

/* One of those that it has done least, so even a short run gets each kind. */
static enum dev_fault draw(struct dev_faults *faults)
{
    const unsigned *counts = faults->counts;
    const uint64_t least =
        min_u64(counts[DEV_FAULT_KILL], min_u64(counts[DEV_FAULT_FREEZE], counts[DEV_FAULT_RESTART]));
    enum dev_fault fault;
    do {
        fault = (enum dev_fault)raft_random_below(&faults->random, DEV_FAULTS_COUNT);
    } while (counts[fault] != least);
    return fault;
}

static void trouble(struct dev_faults *faults)
{
    static void (*const does[DEV_FAULTS_COUNT])(struct dev_process *) = {
        [DEV_FAULT_KILL] = dev_cluster_kill,
        [DEV_FAULT_FREEZE] = dev_cluster_freeze,
        [DEV_FAULT_RESTART] = dev_cluster_restart};
    const enum dev_fault fault = draw(faults);
    const unsigned leader = faults->story->leader;
    faults->counts[fault]++;
    faults->victim = fault != DEV_FAULT_RESTART ? leader : 0;
    does[fault](&faults->story->cluster->processes[leader]);
}

static void mend(struct dev_faults *faults)
{
    struct dev_process *victim = &faults->story->cluster->processes[faults->victim];
    faults->victim = 0;
    if (victim->state == DEV_DOWN) {
        dev_cluster_start(victim);
    } else if (victim->state == DEV_FROZEN) {
        dev_cluster_wake(victim);
    }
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
    if (!(faults->victim != 0 ? dev_story_has_settled(faults->story) : dev_story_is_healthy(faults->story))) {
        return;
    }
    if (faults->has_paused) {
        faults->has_paused = false;
        (faults->victim != 0 ? mend : trouble)(faults);
    } else if (!evtimer_pending(faults->pause, NULL)) {
        const uint64_t ms = PAUSE_MS_MIN + raft_random_below(&faults->random, PAUSE_MS_MAX - PAUSE_MS_MIN);
        (void)event_add(faults->pause, &(struct timeval){.tv_usec = (suseconds_t)ms * 1000});
    }
}

static const char *times(unsigned count)
{
    return count == 1 ? "time" : "times";
}

void dev_faults_sum_up(const struct dev_faults *faults)
{
    const struct dev_story *story = faults->story;
    const struct dev_output *output = story->cluster->output;
    const unsigned kills = faults->counts[DEV_FAULT_KILL], freezes = faults->counts[DEV_FAULT_FREEZE],
                   restarts = faults->counts[DEV_FAULT_RESTART];
    if (kills + freezes + restarts == 0) {
        dev_output_say(output,
                       "There was no fault: the command ended too soon, or the cluster was not healthy.");
        return;
    }
    dev_output_say(output, "The leader was killed %u %s, frozen %u %s, and restarted %u %s.", kills,
                   times(kills), freezes, times(freezes), restarts, times(restarts));
    const uint64_t open_ms = story->leader == 0 ? dev_output_now_ms() - story->outage_since_ms : 0;
    dev_output_say(output, "The longest time without writes was %s. --seed %" PRIu64 " repeats these faults.",
                   dev_output_duration(max_u64(story->longest_outage_ms, open_ms)).text, faults->seed);
}
