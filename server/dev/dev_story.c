/* dev_story.c: see dev_story.h. */
#include "dev_story.h"

#include "minimum.h"
#include "storage_hash.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* The time between two looks is a 50th of the news' age, within these limits. */
enum { LOOK_MS_MIN = 3, LOOK_MS_MAX = 250, LOOKS_PER_AGE = 50 };

#define SAY(story, ...) dev_output_say((story)->cluster->output, __VA_ARGS__)

static bool runs(const struct dev_story *story, unsigned number)
{
    return story->cluster->processes[number].state == DEV_RUNNING;
}

bool dev_story_takes_writes(const struct dev_story *story)
{
    return story->leader != 0 && runs(story, DEV_GATEWAY) && story->gateway_node != 0 &&
           runs(story, story->gateway_node);
}

bool dev_story_expects_leader(const struct dev_story *story)
{
    return story->has_majority || story->is_in_planned_outage;
}

bool dev_story_has_settled(const struct dev_story *story)
{
    const struct dev_process *gateway = &story->cluster->processes[DEV_GATEWAY];
    bool has_settled = story->leader != 0 && gateway->was_started && !gateway->is_ending &&
                       (!runs(story, DEV_GATEWAY) || dev_story_takes_writes(story));
    for (unsigned node = 1; node <= story->cluster->nodes_count; node++) {
        has_settled &=
            !runs(story, node) || (story->nodes[node].is_level && !story->cluster->processes[node].is_ending);
    }
    return has_settled;
}

bool dev_story_is_healthy(const struct dev_story *story)
{
    return dev_story_has_settled(story) && runs(story, DEV_GATEWAY) &&
           dev_cluster_count(story->cluster, DEV_RUNNING) == story->cluster->nodes_count;
}

/* ---- the status of the nodes ---- */

static void look_soon(struct dev_story *story, uint64_t ms)
{
    (void)event_add(story->timer, &(struct timeval){.tv_usec = (suseconds_t)ms * 1000});
}

static void on_timer(evutil_socket_t file, short what, void *context)
{
    (void)file, (void)what;
    struct dev_story *story = context;
    const struct dev_cluster *cluster = story->cluster;
    if (cluster->is_stopping || !story->has_majority || dev_story_has_settled(story)) {
        return;
    }
    for (unsigned node = 1; node <= cluster->nodes_count; node++) {
        if (runs(story, node) && !story->nodes[node].is_level) {
            dev_probe_ask(&story->nodes[node].probe, cluster->base, cluster->launch->folder->path);
        }
    }
    const uint64_t age_ms = dev_output_now_ms() - story->news_ms;
    look_soon(story, min_u64(LOOK_MS_MIN + age_ms / LOOKS_PER_AGE, LOOK_MS_MAX));
}

/* An answer that is on its way may be older than the news. */
static void note_news(struct dev_story *story)
{
    story->news_ms = dev_output_now_ms();
    for (unsigned node = 1; node <= story->cluster->nodes_count; node++) {
        dev_probe_cancel(&story->nodes[node].probe);
        story->nodes[node].is_level = false;
        story->nodes[node].goal_index = 0;
        story->nodes[node].status = (struct dev_status){0};
    }
    look_soon(story, 0);
}

static void lose_leader(struct dev_story *story, uint64_t since_ms)
{
    if (story->leader != 0) {
        story->leader = 0;
        story->outage_since_ms = since_ms;
    }
}

static void take_leader(struct dev_story *story, unsigned node, uint64_t term)
{
    note_news(story);
    SAY(story, "Node %u %s (term %" PRIu64 ").", node, term == story->term ? "still leads" : "leads", term);
    if (story->leader == 0 && story->term != 0) {
        const uint64_t outage_ms = dev_output_now_ms() - story->outage_since_ms;
        SAY(story, "Nothing could be written for %s.", dev_output_duration(outage_ms).text);
        story->longest_outage_ms = max_u64(story->longest_outage_ms, outage_ms);
    }
    story->leader = node;
    story->term = term;
}

/* A leader that has lost its majority takes a while to notice. */
static bool is_followed(const struct dev_story *story, unsigned node, uint64_t term)
{
    unsigned count = 0;
    for (unsigned other = 1; other <= story->cluster->nodes_count; other++) {
        count += story->nodes[other].status.leader == node && story->nodes[other].status.term == term;
    }
    return count > story->cluster->nodes_count / 2;
}

static void follow_leader(struct dev_story *story, unsigned node, const struct dev_status *status)
{
    if (node != story->leader || status->term != story->term) {
        if (!is_followed(story, node, status->term)) {
            return;
        }
        take_leader(story, node, status->term);
    }
    for (unsigned other = 1; other <= story->cluster->nodes_count; other++) {
        struct dev_story_node *seen = &story->nodes[other];
        seen->goal_index = seen->goal_index != 0 ? seen->goal_index : status->commit_index;
    }
    story->nodes[node].was_away = story->nodes[node].was_behind = false;
    story->nodes[node].is_level = status->applied_index >= story->nodes[node].goal_index &&
                                  status->up_count >= dev_cluster_count(story->cluster, DEV_RUNNING);
}

static void follow_follower(struct dev_story *story, unsigned node, const struct dev_status *status)
{
    struct dev_story_node *seen = &story->nodes[node];
    if (story->leader == 0 || seen->goal_index == 0) {
        return;
    }
    const bool is_behind = status->applied_index < seen->goal_index;
    seen->is_level = !is_behind && status->leader == story->leader && status->term == story->term;
    if (seen->was_away && seen->is_level) {
        SAY(story, "Node %u has caught up, and follows node %u.", node, story->leader);
        seen->was_away = seen->was_behind = false;
    } else if (seen->was_away && is_behind && !seen->was_behind) {
        SAY(story, "Node %u catches up: it is at entry %" PRIu64 " of %" PRIu64 ".", node,
            status->applied_index, seen->goal_index);
        seen->was_behind = true;
    }
}

/* The gateway may find a new leader before the story does. It is told of after that leader. */
static void tell_of_rest(struct dev_story *story)
{
    if (story->leader != 0 && story->gateway_node != 0 && story->gateway_node != story->told_gateway_node) {
        if (story->told_gateway_node != 0) {
            SAY(story, "The gateway has moved to node %u.", story->gateway_node);
        }
        story->told_gateway_node = story->gateway_node;
    }
    if (!story->is_whole && dev_story_is_healthy(story)) {
        SAY(story, "The cluster is healthy again.");
        story->is_whole = true;
    }
}

/* A leader that wakes up may not know yet that it has been replaced. */
static void on_status(void *context, unsigned node, const struct dev_status *status)
{
    struct dev_story *story = context;
    if (story->cluster->is_stopping) {
        return;
    }
    story->nodes[node].status = *status;
    if (status->can_commit && status->term >= story->term) {
        follow_leader(story, node, status);
    } else if (node == story->leader) {
        lose_leader(story, dev_output_now_ms());
        note_news(story);
    } else {
        follow_follower(story, node, status);
    }
    tell_of_rest(story);
}

/* ---- processes ---- */

static void on_change(void *context, const struct dev_process *process)
{
    struct dev_story *story = context;
    const struct dev_cluster *cluster = story->cluster;
    const unsigned number = process->number;
    const bool had_majority = story->has_majority;
    if (cluster->is_stopping) {
        return;
    }
    story->has_majority = dev_cluster_has_majority(cluster);
    if (process->state != DEV_RUNNING) {
        story->nodes[number].was_away = true;
        story->is_whole = false;
    }
    if (process->state == DEV_DOWN && (number == DEV_GATEWAY || number == story->gateway_node)) {
        story->gateway_node = 0;
    }
    if (!story->has_majority || (number == story->leader && process->state != DEV_RUNNING)) {
        lose_leader(story, process->changed_ms);
    }
    if (had_majority && !story->has_majority && story->term != 0) {
        SAY(story, "Nothing can be written until most nodes run again.");
    }
    note_news(story);
}

/* ---- logs ---- */

static bool is_event(const char *event, const char *start)
{
    return strncmp(event, start, strlen(start)) == 0;
}

static uint64_t find_number(const char *event, const char *key)
{
    const char *field = strstr(event, key);
    return field != NULL ? strtoull(field + strlen(key), NULL, 10) : 0;
}

static void read_of_node(struct dev_story *story, unsigned node, const char *event)
{
    if (is_event(event, "role-changed ")) {
        const uint64_t term = find_number(event, " term=");
        if (strstr(event, " role=candidate") != NULL) {
            SAY(story, "Node %u stands for election (term %" PRIu64 ").", node, term);
        }
        /* The line may be older than the status by which it leads. */
        if (node == story->leader && term > story->term) {
            lose_leader(story, dev_output_now_ms());
        }
        note_news(story);
    } else if (is_event(event, "leader-") || is_event(event, "peer-")) {
        note_news(story);
    }
}

static void read_of_gateway(struct dev_story *story, const char *event)
{
    if (is_event(event, "attached ")) {
        const uint64_t node = (find_number(event, " port=") - story->cluster->launch->ports->first) % 10 + 1;
        story->gateway_node = (unsigned)min_u64(node, story->cluster->nodes_count);
        tell_of_rest(story);
    } else if (is_event(event, "node-lost ")) {
        story->gateway_node = 0;
    }
}

/* The sentences already say that a node is gone. But a gateway that has never found one must say why. This
 * cluster has no takeovers, so the gateway needs no working directory that it can write. */
static void maybe_show_warning(struct dev_story *story, const struct dev_process *process, const char *event)
{
    if (is_event(event, "peer-") || is_event(event, "node-lost ") || is_event(event, "state-not-") ||
        (is_event(event, "node-unavailable ") && story->told_gateway_node != 0)) {
        return;
    }
    const int name_size = (int)strcspn(event, " ");
    const char *fields = event + name_size;
    fields += is_event(fields, " node=") ? 1 + strcspn(fields + 1, " ") : 0;
    const uint64_t hash = storage_hash_chain((uint64_t)name_size, fields, strlen(fields));
    for (size_t i = 0; i < DEV_STORY_WARNINGS_KEPT; i++) {
        if (story->warnings[i] == hash) {
            return;
        }
    }
    story->warnings[story->warnings_count++ % DEV_STORY_WARNINGS_KEPT] = hash;
    SAY(story, "%s warns: %.*s%s", process->name, name_size, event, fields);
}

static enum replica_log_level level_of(const char *field)
{
    return is_event(field, "Z level=error")     ? REPLICA_LOG_ERROR
           : is_event(field, "Z level=warning") ? REPLICA_LOG_WARNING
           : is_event(field, "Z level=info")    ? REPLICA_LOG_INFO
                                                : REPLICA_LOG_DEBUG;
}

static void on_line(void *context, const struct dev_process *process, const char *line)
{
    struct dev_story *story = context;
    const char *level = strstr(line, "Z level="), *event = level != NULL ? strstr(level, " event=") : NULL;
    const struct dev_launch *launch = story->cluster->launch;
    const bool is_verbose = launch->options->is_verbose;
    const bool is_wanted =
        event == NULL || level_of(level) >= (process->number == DEV_GATEWAY ? launch->gateway_log_level
                                                                            : launch->node_log_level);
    if (is_wanted && (is_verbose || event == NULL)) {
        SAY(story, "%s: %s", process->name, event != NULL ? level + 2 : line);
    }
    if (event == NULL || story->cluster->is_stopping) {
        return;
    }
    event += strlen(" event=");
    if (is_wanted && !is_verbose && level_of(level) >= REPLICA_LOG_WARNING) {
        maybe_show_warning(story, process, event);
    }
    if (process->number == DEV_GATEWAY) {
        read_of_gateway(story, event);
    } else {
        read_of_node(story, process->number, event);
    }
}

void dev_story_init(struct dev_story *story, struct dev_cluster *cluster)
{
    *story = (struct dev_story){
        .cluster = cluster, .timer = evtimer_new(cluster->base, on_timer, story), .is_whole = true};
    if (story->timer == NULL) {
        abort();
    }
    for (unsigned node = 1; node <= cluster->nodes_count; node++) {
        story->nodes[node].probe = (struct dev_probe){.node = node, .context = story, .on_status = on_status};
    }
    cluster->context = story;
    cluster->on_change = on_change;
    cluster->on_line = on_line;
}

void dev_story_deinit(struct dev_story *story)
{
    for (unsigned node = 1; node <= story->cluster->nodes_count; node++) {
        dev_probe_cancel(&story->nodes[node].probe);
    }
    event_free(story->timer);
}
