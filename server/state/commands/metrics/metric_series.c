/* metric_series.c: see metric_series.h.
 *
 * Labels may have what others wrote: names of hosts, error codes of scripts. Prometheus refuses a whole page
 * for one wrong byte, or for two lines with the same labels. So only visible ASCII characters stay as they
 * are, and different texts stay different.
 */
#include "metric_series.h"

#include "command_counts.h"
#include "command_text.h"
#include "load_stage.h"
#include "minimum.h"
#include "queue_names.h"
#include "votes.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- labels ---- */

/* name="value" */
static void append_label_bytes(struct byte_buffer *text, const char *name, const char *value, size_t size)
{
    command_text_append(text, "%s=\"", name);
    for (const char *at = value; at < value + size; at++) {
        const bool is_visible = *at >= ' ' && *at <= '~' && *at != '\\';
        if (*at == '"') {
            command_text_append(text, "\\\"");
        } else if (is_visible) {
            byte_buffer_append(text, at, 1);
        } else {
            command_text_append(text, "\\\\x%02x", (unsigned char)*at);
        }
    }
    command_text_append(text, "\"");
}

static void append_label(struct byte_buffer *text, const char *name, const char *value)
{
    append_label_bytes(text, name, value, strlen(value));
}

static void write_number(struct byte_buffer *text, const char *name, const char *label, const char *value,
                         uint64_t number)
{
    command_text_append(text, "%s{", name);
    append_label(text, label, value);
    command_text_append(text, "} %" PRIu64 "\n", number);
}

/* ---- histograms ---- */

struct bucket {
    uint64_t nanoseconds;
    const char *seconds;
};

static const struct bucket BUCKETS[] = {
    {100000, "0.0001"},          {250000, "0.00025"},
    {500000, "0.0005"},          {1000000, "0.001"},
    {2500000, "0.0025"},         {5000000, "0.005"},
    {10000000, "0.01"},          {25000000, "0.025"},
    {50000000, "0.05"},          {100000000, "0.1"},
    {250000000, "0.25"},         {500000000, "0.5"},
    {UINT64_C(1000000000), "1"}, {UINT64_C(2500000000), "2.5"},
    {UINT64_C(5000000000), "5"}, {UINT64_C(10000000000), "10"},
};
enum { BUCKETS_COUNT = sizeof BUCKETS / sizeof BUCKETS[0] };

/* `label`: NULL, if there is one histogram only. */
static void write_histogram(struct byte_buffer *text, const char *name, const char *label, const char *value,
                            const struct time_histogram *times)
{
    uint64_t seen = 0;
    size_t class = 0;
    struct byte_buffer labels = {0};
    if (label != NULL) {
        append_label(&labels, label, value);
    }
    byte_buffer_append(&labels, "", 1);
    const char *common = (const char *)byte_buffer_front(&labels), *comma = label == NULL ? "" : ",";
    for (size_t i = 0; i < BUCKETS_COUNT; i++) {
        seen += time_histogram_next(times, &class, BUCKETS[i].nanoseconds);
        command_text_append(text, "%s_bucket{%s%sle=\"%s\"} %" PRIu64 "\n", name, common, comma,
                            BUCKETS[i].seconds, seen);
    }
    seen += time_histogram_next(times, &class, UINT64_MAX);
    command_text_append(text, "%s_bucket{%s%sle=\"+Inf\"} %" PRIu64 "\n", name, common, comma, seen);
    const char *open = label == NULL ? "" : "{", *close = label == NULL ? "" : "}";
    command_text_append(text, "%s_sum%s%s%s %" PRIu64 ".%09" PRIu64 "\n", name, open, common, close,
                        times->nanoseconds / 1000000000, times->nanoseconds % 1000000000);
    command_text_append(text, "%s_count%s%s%s %" PRIu64 "\n", name, open, common, close, seen);
    byte_buffer_deinit(&labels);
}

void metric_series_read_times(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    write_histogram(text, name, NULL, NULL, node->read_times);
}

void metric_series_write_times(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    write_histogram(text, name, NULL, NULL, node->write_times);
}

void metric_series_commit_times(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    write_histogram(text, name, NULL, NULL, node->commit_times);
}

void metric_series_stage_times(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    for (enum load_stage stage = 0; stage < STAGES_COUNT; stage++) {
        write_histogram(text, name, "stage", load_stage_name(stage), &node->stage_times[stage]);
    }
}

/* ---- the node and its members ---- */

/* Not the id of the cluster: pages of other sites can read metrics where nobody needs a password, and who
 * names the cluster may read more (server/runtime/http/http_port.c). */
void metric_series_node(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    char id[24];
    (void)snprintf(id, sizeof id, "%" PRIu64, node->node_id);
    command_text_append(text, "%s{", name);
    append_label(text, "node", id);
    command_text_append(text, ",");
    append_label(text, "version", node->version);
    command_text_append(text, ",");
    append_label(text, "build", node->build);
    command_text_append(text, "} 1\n");
}

/* Only of a node that has one: 0 would be one that ended long ago. */
void metric_series_certificate_end(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    if (node->certificate_end_s != 0) {
        command_text_append(text, "%s %" PRId64 "\n", name, node->certificate_end_s);
    }
}

void metric_series_ca_end(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    if (node->ca_end_s != 0) {
        command_text_append(text, "%s %" PRId64 "\n", name, node->ca_end_s);
    }
}

void metric_series_ca_whole(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    if (node->ca_end_s != 0) {
        command_text_append(text, "%s %" PRId64 "\n", name, node->ca_whole_s);
    }
}

void metric_series_certificate_whole(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    if (node->certificate_end_s != 0) {
        command_text_append(text, "%s %" PRId64 "\n", name, node->certificate_whole_s);
    }
}

static void write_member(struct byte_buffer *text, const char *name, const struct node_view_member *member,
                         uint64_t number)
{
    command_text_append(text, "%s{member=\"%" PRIu64 "\"} %" PRIu64 "\n", name, member->node_id, number);
}

void metric_series_reachable(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    for (uint32_t i = 0; i < node->members_count; i++) {
        const struct node_view_member *member = &node->members[i];
        if (!member->is_self) {
            write_member(text, name, member, votes_reaches(member));
        }
    }
}

void metric_series_lag(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    for (uint32_t i = 0; i < node->members_count; i++) {
        const struct node_view_member *member = &node->members[i];
        if (member->progress_known) {
            write_member(text, name, member,
                         node->last_index - min_u64(node_view_known_index(member), node->last_index));
        }
    }
}

void metric_series_standbys(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    for (uint32_t i = 0; i < node->members_count; i++) {
        if (node->members[i].is_standby) {
            const uint64_t lag_ms = node->members[i].standby_lag_ms;
            write_member(text, name, &node->members[i], (lag_ms != 0 ? lag_ms : node->uptime_ms) / 1000);
        }
    }
}

void metric_series_databases(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    for (unsigned i = 0; i < NODE_VIEW_DATABASES; i++) {
        if (node->databases[i].keys > 0) {
            command_text_append(text, "%s{database=\"%u\"} %" PRIu64 "\n", name, i, node->databases[i].keys);
        }
    }
}

enum queue_number { QUEUE_LENGTH, QUEUE_IS_SORTED, GROUP_LAG, GROUP_PENDING, GROUP_IDLE };

static void write_queue(struct byte_buffer *text, const char *name, const struct queue_name *queue,
                        const struct queue_group *group, uint64_t number)
{
    command_text_append(text, "%s{database=\"%u\",", name, queue->database);
    append_label(text, "key", queue->key);
    if (group != NULL) {
        append_label_bytes(text, ",group", group->name, group->name_size);
    }
    command_text_append(text, "} %" PRIu64 "\n", number);
}

static void write_queues(struct byte_buffer *text, const char *name, const struct node_view *node,
                         enum queue_number wanted)
{
    struct queue_name queue;
    struct queue_state state;
    for (const char *names = node->queues; queue_names_next(&names, &queue);) {
        node->read_queue(node->replica, &queue, &state);
        if (strcmp(state.type, QUEUE_TYPE_DAMAGED) == 0) {
            continue;
        }
        if (wanted == QUEUE_LENGTH || wanted == QUEUE_IS_SORTED) {
            write_queue(text, name, &queue, NULL,
                        wanted == QUEUE_LENGTH ? state.length : strcmp(state.type, "zset") == 0);
            continue;
        }
        for (size_t i = 0; i < state.groups_count; i++) {
            const struct queue_group *group = &state.groups[i];
            write_queue(text, name, &queue, group,
                        wanted == GROUP_LAG       ? group->lag
                        : wanted == GROUP_PENDING ? group->pending
                                                  : group->idle_ms / 1000);
        }
    }
}

void metric_series_queue_lengths(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    write_queues(text, name, node, QUEUE_LENGTH);
}

void metric_series_sorted_queues(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    write_queues(text, name, node, QUEUE_IS_SORTED);
}

void metric_series_group_lags(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    write_queues(text, name, node, GROUP_LAG);
}

void metric_series_group_pending(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    write_queues(text, name, node, GROUP_PENDING);
}

void metric_series_group_idle_times(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    write_queues(text, name, node, GROUP_IDLE);
}

void metric_series_differs(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    for (uint32_t i = 0; i < node->members_count; i++) {
        if (node->members[i].progress_known) {
            write_member(text, name, &node->members[i], node->members[i].differs);
        }
    }
}

void metric_series_clock_skew(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    for (uint32_t i = 0; i < node->members_count; i++) {
        const struct node_view_member *member = &node->members[i];
        if (member->progress_known) {
            const uint64_t ms = (uint64_t)llabs(member->clock_skew_ms);
            command_text_append(text, "%s{member=\"%" PRIu64 "\"} %s%" PRIu64 ".%03" PRIu64 "\n", name,
                                member->node_id, member->clock_skew_ms < 0 ? "-" : "", ms / 1000, ms % 1000);
        }
    }
}

/* ---- commands and errors ---- */

struct lines {
    struct byte_buffer *text;
    const char *name;
};

static void write_calls(void *context, const char *command, const struct command_count *count)
{
    const struct lines *lines = context;
    write_number(lines->text, lines->name, "command", command, count->calls);
}

void metric_series_calls(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    struct lines lines = {text, name};
    command_counts_visit(node->statistics, COMMAND_COUNTS_ALL, NULL, write_calls, &lines);
}

static void write_processing(void *context, const char *command, const struct command_count *count)
{
    const struct lines *lines = context;
    command_text_append(lines->text, "%s{", lines->name);
    append_label(lines->text, "command", command);
    command_text_append(lines->text, "} %" PRIu64 ".%09" PRIu64 "\n", count->times.nanoseconds / 1000000000,
                        count->times.nanoseconds % 1000000000);
}

void metric_series_processing(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    struct lines lines = {text, name};
    command_counts_visit(node->statistics, COMMAND_COUNTS_ALL, NULL, write_processing, &lines);
}

static void write_command_times(void *context, const char *command, const struct command_count *count)
{
    const struct lines *lines = context;
    if (count->measured > 0) {
        write_histogram(lines->text, lines->name, "command", command, &count->answer_times);
    }
}

void metric_series_command_times(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    struct lines lines = {text, name};
    command_counts_visit(node->statistics, COMMAND_COUNTS_ALL, NULL, write_command_times, &lines);
}

/* What kvd answers, from its start on: PromQL's rates never see the first ones of a series that begins
 * with them. Scripts may have others. */
static const char *const ERROR_CODES[] = {
    "BUSY",       "BUSYKEY",  "CLUSTERDOWN", "DENIED",    "DONE",      "ERR",      "EXECABORT",
    "INVALIDOBJ", "MOVED",    "NOAUTH",      "NOPERM",    "NOPROTO",   "NOSCRIPT", "NOTBUSY",
    "OOM",        "TRYAGAIN", "UNKNOWN",     "WRONGPASS", "WRONGTYPE",
};

static bool is_counted(const struct command_statistics *statistics, const char *code)
{
    for (uint32_t i = 0; i < statistics->errors_count; i++) {
        if (strcmp(statistics->errors[i].code, code) == 0) {
            return true;
        }
    }
    return false;
}

/* Those whose codes had no place are the last line. No code has a blank in it. */
void metric_series_errors(struct byte_buffer *text, const char *name, const struct node_view *node)
{
    uint64_t others = node->counts.error_replies_total;
    for (uint32_t i = 0; i < node->statistics->errors_count; i++) {
        const struct command_error_count *error = &node->statistics->errors[i];
        write_number(text, name, "code", error->code, error->count);
        others -= error->count;
    }
    for (size_t i = 0; i < sizeof ERROR_CODES / sizeof *ERROR_CODES; i++) {
        if (!is_counted(node->statistics, ERROR_CODES[i])) {
            write_number(text, name, "code", ERROR_CODES[i], 0);
        }
    }
    write_number(text, name, "code", "all others", others);
}
