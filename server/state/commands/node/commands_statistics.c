/* commands_statistics.c: what is counted of commands (command_statistics.h): three sections of INFO,
 * and LATENCY.
 *
 * LATENCY knows one event, "command": one that took COMMAND_LATENCY_US. Its DOCTOR and GRAPH are not here.
 */
#include "command_counts.h"
#include "command_local.h"
#include "command_text.h"
#include "node_rows.h"
#include "node_view.h"
#include "request_memory.h"

#include <stdio.h>
#include <string.h>

typedef unsigned long long ull;

static const char EVENT[] = "command";

static void append_reply(struct reply *reply, const struct byte_buffer *ready)
{
    if (reply->out != NULL && byte_buffer_size(ready) > 0) {
        byte_buffer_append(reply->out, byte_buffer_front(ready), byte_buffer_size(ready));
    }
}

/* ---- INFO ---- */

static void write_count(void *text, const char *name, const struct command_count *count)
{
    double microseconds = (double)count->times.nanoseconds / 1000;
    uint64_t timed = count->calls - count->sampling.untimed;
    command_text_append(text, "cmdstat_%s:calls=%llu,usec=%.0f,usec_per_call=%.2f,", name, (ull)count->calls,
                        microseconds, timed == 0 ? 0 : microseconds / (double)timed);
    command_text_append(text, "rejected_calls=%llu,failed_calls=%llu\r\n", (ull)count->rejected,
                        (ull)count->failed);
}

void command_write_counts(struct byte_buffer *text, const struct node_view *node)
{
    command_counts_visit(node->statistics, COMMAND_COUNTS_FOR_INFO, NULL, write_count, text);
}

void command_write_errors(struct byte_buffer *text, const struct node_view *node)
{
    for (uint32_t i = 0; i < node->statistics->errors_count; i++) {
        const struct command_error_count *error = &node->statistics->errors[i];
        if (error->count > error->count_before) {
            command_text_append(text, "errorstat_%s:count=%llu\r\n", error->code,
                                (ull)(error->count - error->count_before));
        }
    }
}

static void write_percentiles(void *text, const char *name, const struct command_count *count)
{
    if (count->calls > 0) {
        command_text_append(text, "latency_percentiles_usec_%s:p50=%.3f,p99=%.3f,p99.9=%.3f\r\n", name,
                            (double)time_histogram_percentile(&count->times, 0.5) / 1000,
                            (double)time_histogram_percentile(&count->times, 0.99) / 1000,
                            (double)time_histogram_percentile(&count->times, 0.999) / 1000);
    }
}

void command_write_latencies(struct byte_buffer *text, const struct node_view *node)
{
    command_counts_visit(node->statistics, COMMAND_COUNTS_FOR_INFO, NULL, write_percentiles, text);
}

/* ---- LATENCY ---- */

/* The first that LATENCY still has. */
static uint64_t first_event(const struct command_statistics *statistics)
{
    uint64_t end = statistics->latency_end;
    uint64_t oldest = end > COMMAND_LATENCIES_MAX ? end - COMMAND_LATENCIES_MAX : 0;
    return statistics->latency_begin > oldest ? statistics->latency_begin : oldest;
}

static const struct command_latency *find_event(const struct command_statistics *statistics, uint64_t number)
{
    return &statistics->latencies[number % COMMAND_LATENCIES_MAX];
}

static void latency_latest(struct command_context *context)
{
    const struct command_statistics *statistics = context->local->node->statistics;
    bool any = first_event(statistics) < statistics->latency_end;
    reply_array(context->reply, any ? 1 : 0);
    if (any) {
        const struct command_latency *last = find_event(statistics, statistics->latency_end - 1);
        reply_array(context->reply, 4);
        reply_bulk_text(context->reply, EVENT);
        reply_integer(context->reply, (int64_t)(last->unix_ms / 1000));
        reply_integer(context->reply, (int64_t)(last->microseconds / 1000));
        reply_integer(context->reply, (int64_t)(statistics->latency_max_us / 1000));
    }
}

static void latency_history(struct command_context *context)
{
    const struct command_statistics *statistics = context->local->node->statistics;
    uint64_t begin = first_event(statistics);
    if (!command_word_is(&context->arguments[2], EVENT)) {
        begin = statistics->latency_end;
    }
    reply_array(context->reply, (size_t)(statistics->latency_end - begin));
    for (uint64_t i = begin; i < statistics->latency_end; i++) {
        const struct command_latency *event = find_event(statistics, i);
        reply_array(context->reply, 2);
        reply_integer(context->reply, (int64_t)(event->unix_ms / 1000));
        reply_integer(context->reply, (int64_t)(event->microseconds / 1000));
    }
}

static void latency_reset(struct command_context *context)
{
    const struct command_statistics *statistics = context->local->node->statistics;
    bool is_meant = context->arguments_count == 2;
    for (uint32_t i = 2; i < context->arguments_count; i++) {
        is_meant = is_meant || command_word_is(&context->arguments[i], EVENT);
    }
    bool had_any = first_event(statistics) < statistics->latency_end;
    if (is_meant) {
        context->local->node->reset(context->local->node->replica, NODE_VIEW_RESET_LATENCY);
    }
    reply_integer(context->reply, is_meant && had_any ? 1 : 0);
}

/* Replies that are counted before they are sent. */
struct histograms {
    struct reply reply;
    size_t count;
};

/* {calls: n, histogram_usec: {1: up to a microsecond, 2: up to two ...}}, where something was added. Calls
 * whose time is not known yet count in the last class. */
static void write_histogram(void *histograms_pointer, const char *name, const struct command_count *count)
{
    struct histograms *histograms = histograms_pointer;
    struct reply *reply = &histograms->reply;
    uint64_t powers[32], seen[32], before = 0;
    uint64_t timed = count->calls - count->sampling.untimed;
    size_t used = 0;
    if (timed == 0) {
        return;
    }
    for (uint64_t power = 0; power < 32 && before < timed; power++) {
        uint64_t below = time_histogram_below(&count->times, UINT64_C(1024) << power);
        if (below > before) {
            powers[used] = UINT64_C(1) << power;
            seen[used++] = below;
        }
        before = below;
    }
    if (used > 0) {
        seen[used - 1] += count->sampling.untimed;
    }
    histograms->count++;
    reply_bulk_text(reply, name);
    reply_map(reply, 2);
    reply_field_integer(reply, "calls", (int64_t)count->calls);
    reply_bulk_text(reply, "histogram_usec");
    reply_map(reply, used);
    for (size_t i = 0; i < used; i++) {
        reply_integer(reply, (int64_t)powers[i]);
        reply_integer(reply, (int64_t)seen[i]);
    }
}

static void latency_histogram(struct command_context *context)
{
    const struct command_statistics *statistics = context->local->node->statistics;
    struct byte_buffer text = {0};
    struct histograms histograms = {.reply = {.out = &text, .protocol = context->reply->protocol}};
    if (context->arguments_count == 2) {
        command_counts_visit(statistics, COMMAND_COUNTS_FOR_INFO, NULL, write_histogram, &histograms);
    }
    for (uint32_t i = 2; i < context->arguments_count && context->refusal == NULL; i++) {
        const size_t before = byte_buffer_size(&text);
        const struct command_subcommand *subcommand;
        const struct command *command = command_find_full(&context->arguments[i], &subcommand);
        if (command != NULL && subcommand == NULL) {
            command_counts_visit(statistics, COMMAND_COUNTS_FOR_INFO, command, write_histogram, &histograms);
        } else if (command != NULL) {
            command_counts_visit_one(statistics, COMMAND_COUNTS_FOR_INFO, command, subcommand,
                                     write_histogram, &histograms);
        }
        (void)request_memory_take(context, 2 * (byte_buffer_size(&text) - before));
    }
    reply_map(context->reply, histograms.count);
    append_reply(context->reply, &text);
    byte_buffer_deinit(&text);
}

#define LATENCY_FLAGS (COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE)
#define LATENCY_TIPS  "nondeterministic_output request_policy:all_nodes response_policy:special"

const struct command_subcommand COMMAND_LATENCY_SUBCOMMANDS[] = {
    {"help", 2, COMMAND_LOADING | COMMAND_STALE, command_help, "Prints this help.", "", NULL, NULL},
    {"histogram", -2, LATENCY_FLAGS, latency_histogram,
     "Returns a histogram of the durations of each command.", "[command [command ...]]", LATENCY_TIPS,
     "O(N) where N is the number of commands"},
    {"history", 3, LATENCY_FLAGS, latency_history,
     "Lists the times and durations of slow commands. The only event is 'command'.", "event", LATENCY_TIPS,
     "O(N) where N is the number of samples"},
    {"latest", 2, LATENCY_FLAGS, latency_latest,
     "Returns the duration of the latest slow command, and of the slowest one.", "", LATENCY_TIPS, NULL},
    {"reset", -2, LATENCY_FLAGS, latency_reset, "Clears the samples of LATENCY HISTORY and LATENCY LATEST.",
     "[event [event ...]]", "request_policy:all_nodes response_policy:all_succeeded", NULL},
    {NULL, 0, 0, NULL, NULL, NULL, NULL, NULL},
};
