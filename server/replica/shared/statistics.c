/* statistics.c: counts commands, their times and their errors.
 *
 * A command is counted once, by the node that answers it; so is each that stands in a transaction or that a
 * script calls (counted_calls.h). Entries that followers apply, or that are applied again after a start, do
 * not count, but for the keys that expire or are evicted in them. Times come from replica_io.clock_ns;
 * without it they are 0. Only INFO and its like depend on any of this.
 */
#include "statistics.h"

#include "replica_state.h"
#include "slow_commands.h"

#include "allocate.h"
#include "command_local.h"
#include "large_replies.h"
#include "map_pages.h"
#include "minimum.h"
#include "transaction_walk.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    /* A command with more than this may be slow. */
    FEW_ARGUMENTS = 8,
    SHORT_ARGUMENT_BYTES = 4096,
};

uint64_t statistics_clock_ns(const struct replica *replica)
{
    return replica->io.clock_ns == NULL ? 0 : replica->io.clock_ns(replica->io.context);
}

inline struct command_count *statistics_count(struct replica *replica, const struct command *command,
                                              const struct command_subcommand *subcommand)
{
    struct command_count **count = &replica->statistics->commands.counts[command_number(command, subcommand)];
    if (*count == NULL) {
        *count = allocate_zeroed(1, sizeof **count);
    }
    return *count;
}

/* ---- errors -------------------------------------------------------------------------------------- */

static void count_errors(struct statistics *statistics, const char *text, size_t size, uint64_t count)
{
    struct command_statistics *commands = &statistics->commands;
    statistics->counts.error_replies_total += count;
    if (size >= COMMAND_ERROR_CODE_BYTES_MAX || count == 0) {
        return;
    }
    uint32_t i = 0;
    while (i < commands->errors_count &&
           (strncmp(commands->errors[i].code, text, size) != 0 || commands->errors[i].code[size] != '\0')) {
        i++;
    }
    if (i == commands->errors_count) {
        if (i == COMMAND_ERROR_CODES_MAX) {
            return; /* kvd has fewer codes than that */
        }
        commands->errors[i] = (struct command_error_count){0};
        memcpy(commands->errors[i].code, text, size);
        commands->errors_count++;
    }
    commands->errors[i].count += count;
}

/* `text` begins with the code of the error: "ERR syntax error". */
static void count_error(struct statistics *statistics, const char *text)
{
    count_errors(statistics, text, strcspn(text, " \r\n"), 1);
}

void statistics_note_errors(struct replica *replica, struct argument code, uint64_t count)
{
    count_errors(replica->statistics, (const char *)code.bytes, code.size, count);
}

void statistics_note_done(struct replica *replica, const struct command *command)
{
    struct command_count *count = statistics_count(replica, command, NULL);
    count->calls++;
    time_histogram_add(&count->times, 0, 1);
}

void statistics_note_reply(struct replica *replica, const struct command *command,
                           const struct byte_buffer *reply)
{
    statistics_note_done(replica, command);
    if (byte_buffer_front(reply)[0] == '-') {
        statistics_count(replica, command, NULL)->failed++;
        count_error(replica->statistics, (const char *)byte_buffer_front(reply) + 1);
    }
}

void statistics_note_refusal(struct replica *replica, const struct command *command, const char *error)
{
    count_error(replica->statistics, error);
    if (command != NULL && !command_is_internal_write(command)) {
        statistics_count(replica, command, NULL)->rejected++;
    }
}

/* ---- commands ------------------------------------------------------------------------------------ */

/* The command looks up keys to answer with them, not to change them. */
static bool answers_keys(const struct command_context *context)
{
    return (context->command->flags & (COMMAND_READ | COMMAND_TELLS_VALUE)) != 0 &&
           !transaction_watches(context->command);
}

/* A command may be slow because of its work, or because it may wait for the disk. */
static inline bool may_be_slow(const struct replica *replica, const struct command_context *context)
{
    const struct argument *last = &context->arguments[context->arguments_count - 1];
    const uint64_t flags = context->command->flags;
    bool walks = (flags & (COMMAND_FAST | COMMAND_REPLACES)) == 0;
    return walks || slow_commands_want_quick_ones(replica) || context->arguments_count > FEW_ARGUMENTS ||
           last->size > SHORT_ARGUMENT_BYTES || (replica->map != NULL && map_is_cold(replica->map));
}

static void note_time(struct replica *replica, const struct command_context *context,
                      const struct client_info *client, struct command_count *count, uint64_t nanoseconds,
                      uint64_t calls)
{
    time_histogram_add(&count->times, nanoseconds, calls);
    slow_commands_note(replica, &replica->statistics->commands, context, client, nanoseconds / 1000);
}

bool statistics_is_same_error(const char *text, const char *counted)
{
    return counted != NULL && counted[0] != '\0' && strncmp(text, counted, strlen(counted)) == 0;
}

static void note_answer(struct statistics *statistics, const struct command_context *context,
                        struct command_count *count, const char *reply, bool is_error)
{
    if (is_error) {
        count->failed++;
        if (context->local == NULL || !statistics_is_same_error(reply + 1, context->local->counted_error)) {
            count_error(statistics, reply + 1);
        }
    }
    if (answers_keys(context)) {
        statistics->counts.keys_found_total += context->counts.keys_found;
        statistics->counts.keys_missed_total += context->counts.keys_missed;
    }
}

static void note_removed_keys(struct replica *replica, const struct command_context *context)
{
    struct node_view_counts *counts = &replica->statistics->counts;
    const uint32_t all = context->counts.keys_removed, own = replica_leads(replica) ? all : 0;
    const bool evicts = context->command->opcode == COMMAND_OPCODE_EVICT;
    *(evicts ? &counts->cluster_keys_evicted_total : &counts->cluster_keys_expired_total) += all;
    *(evicts ? &counts->keys_evicted_total : &counts->keys_expired_total) += own;
}

struct timing {
    uint64_t nanoseconds;
    uint64_t calls; /* that it stands for; 0: the call was not timed */
};

/* `sampling`: NULL if the command is always timed. */
static inline struct timing run_timed(const struct replica *replica, struct command_context *context,
                                      const struct command_sampling *sampling)
{
    const uint64_t calls = sampling == NULL ? 1 : (uint64_t)sampling->untimed + 1;
    if (sampling != NULL && sampling->timed_ms == replica->now_ms && calls < COMMAND_TIMED_EVERY) {
        command_run(context);
        return (struct timing){0};
    }
    const uint64_t begun_ns = statistics_clock_ns(replica);
    command_run(context);
    return (struct timing){statistics_clock_ns(replica) - begun_ns, calls};
}

static void note_sample(const struct replica *replica, struct command_sampling *sampling,
                        struct timing timing)
{
    sampling->untimed = timing.calls > 0 ? 0 : sampling->untimed + 1;
    sampling->timed_ms = replica->now_ms;
    if (timing.calls > 0 && timing.nanoseconds < LOAD_METER_LONG_NS) {
        sampling->quick_ns = (uint32_t)timing.nanoseconds;
    }
}

/* `reply_begin`: the size of the output before it ran. */
static inline void note_load(struct replica *replica, const struct command_context *context,
                             const struct client_info *client, uint64_t ns, size_t reply_begin)
{
    struct load_meter *meter = &replica->statistics->load;
    struct reply_stream *stream = context->read.stream;
    struct load_sample sample = {load_meter_draw(meter), ns,
                                 byte_buffer_size(context->reply->out) - reply_begin};

    if (stream != NULL) {
        sample.reply_bytes += stream->uncounted_bytes;
        sample.ns -= min_u64(ns, stream->uncounted_wait_ns);
        stream->uncounted_bytes = stream->uncounted_wait_ns = 0;
    }
    if (ns >= LOAD_METER_LONG_NS || context->command->cost == COST_UPLOAD ||
        sample.reply_bytes + context->arguments[context->arguments_count - 1].size >=
            LOAD_METER_LARGE_BYTES) {
        sample.calls = 1;
    }
    if (sample.calls > 0) {
        load_meter_note_call(meter, context, client, sample);
    }
}

/* NULL: the command is always timed, and its count is looked up after it has run. Only then its subcommand is
 * known. */
static inline struct command_count *
find_sampled(struct replica *replica, const struct command_context *context, const struct command *command)
{
    return command->subcommands != NULL || may_be_slow(replica, context)
               ? NULL
               : statistics_count(replica, command, NULL);
}

uint64_t statistics_run_for_other_node(struct replica *replica, struct command_context *context,
                                       const struct client_info *client)
{
    struct command_count *count = find_sampled(replica, context, context->command);
    const size_t before = byte_buffer_size(context->reply->out);
    const struct timing timing =
        run_timed(replica, context, count == NULL ? NULL : &count->sampling_elsewhere);
    if (count != NULL) {
        note_sample(replica, &count->sampling_elsewhere, timing);
    }
    if (timing.calls > 0) {
        slow_commands_note(replica, &replica->statistics->commands, context, client,
                           timing.nanoseconds / 1000);
    }
    note_load(replica, context, client,
              count == NULL || timing.calls > 0 ? timing.nanoseconds : count->sampling_elsewhere.quick_ns,
              before);
    if (!answers_keys(context)) {
        context->counts.keys_found = context->counts.keys_missed = 0;
    }
    return timing.nanoseconds * timing.calls;
}

void statistics_run(struct replica *replica, struct command_context *context,
                    const struct client_info *client)
{
    struct statistics *statistics = replica->statistics;
    struct byte_buffer *out = context->reply->out;
    if (out == NULL) { /* nobody waits for the reply here */
        command_run(context);
        note_removed_keys(replica, context);
        return;
    }
    const struct command *command = context->counts.sent == NULL ? context->command : context->counts.sent;
    size_t before = byte_buffer_size(out);
    const uint64_t parts_count = large_reply_parts_count(context);
    struct command_count *count = find_sampled(replica, context, command);
    const struct timing timing = run_timed(replica, context, count == NULL ? NULL : &count->sampling);
    if (context->outcome >= COMMAND_MUST_BLOCK ||
        (context->map != NULL && map_task_is_stopped(context->map))) {
        return; /* it will be run again */
    }
    if (count == NULL) {
        count = statistics_count(replica, command, context->counts.subcommand);
    } else {
        note_sample(replica, &count->sampling, timing);
    }
    count->calls++;
    if (timing.calls > 0) {
        note_time(replica, context, client, count, timing.nanoseconds, timing.calls);
    }
    note_load(replica, context, client, timing.calls > 0 ? timing.nanoseconds : count->sampling.quick_ns,
              before);
    if (byte_buffer_size(out) > before) {
        const char *reply = (const char *)byte_buffer_front(out) + before;
        note_answer(statistics, context, count, reply,
                    reply[0] == '-' && large_reply_parts_count(context) == parts_count);
    }
}

void statistics_note_served(struct replica *replica, const struct client_info *client, const uint8_t *encoded,
                            uint32_t capitals, size_t reply_bytes)
{
    struct load_meter *meter = &replica->statistics->load;
    const uint64_t calls = reply_bytes >= LOAD_METER_LARGE_BYTES ? 1 : load_meter_draw(meter);
    struct argument_list arguments = {0};
    struct command_call call;

    if ((calls > 0 || replica->options.slow_command_us == 0) &&
        command_call_read(encoded, command_codec_whole_size(encoded), &arguments, &call) > 0) {
        struct command_context context = command_call_context(COMMAND_IN_ENTRY, &call, NULL, NULL, 0);

        context.database = client->selection.database;
        context.counts.capitals = capitals;
        slow_commands_note(replica, &replica->statistics->commands, &context, client, 0);
        if (calls > 0) {
            load_meter_note_call(meter, &context, client, (struct load_sample){calls, 0, reply_bytes});
        }
    }
    argument_list_deinit(&arguments);
}

void statistics_note_stage(const struct replica *replica, enum load_stage stage, uint64_t ns)
{
    load_meter_note_stage(&replica->statistics->load, stage, ns);
}

void statistics_note_request(struct replica *replica)
{
    replica->statistics->counts.commands_total++;
    rate_meter_add(&replica->statistics->requests, replica->now_ms, 1);
}

/* ---- beginning anew ------------------------------------------------------------------------------ */

static void reset_commands(struct command_statistics *commands)
{
    for (size_t i = 0; i < COMMAND_NUMBERS_MAX; i++) {
        if (commands->counts[i] == NULL) {
            continue;
        }
        if (commands->counts_before[i] == NULL) {
            commands->counts_before[i] = allocate(sizeof *commands->counts_before[i]);
        }
        commands->counts[i]->sampling.untimed = 0; /* no later call stands for them */
        *commands->counts_before[i] = *commands->counts[i];
    }
    for (uint32_t i = 0; i < commands->errors_count; i++) {
        commands->errors[i].count_before = commands->errors[i].count;
    }
}

static void reset_counts(struct replica *replica)
{
    struct statistics *statistics = replica->statistics;
    struct node_view view = {.counts = statistics->counts};
    reset_commands(&statistics->commands);
    replica->io.fill_view(replica->io.context, &view);
    statistics->counts_before = view.counts;
}

void statistics_reset(struct replica *replica, enum node_view_reset what)
{
    struct command_statistics *commands = &replica->statistics->commands;
    switch (what) {
    case NODE_VIEW_RESET_COUNTS:
        reset_counts(replica);
        return;
    case NODE_VIEW_RESET_SLOW_LOG:
        commands->slow_log.begin = commands->slow_log.end;
        return;
    case NODE_VIEW_RESET_LATENCY:
        commands->latency_begin = commands->latency_end;
        commands->latency_max_us = 0;
        return;
    }
}

void statistics_deinit(struct replica *replica)
{
    struct statistics *statistics = replica->statistics;
    for (size_t i = 0; i < COMMAND_NUMBERS_MAX; i++) {
        free(statistics->commands.counts[i]);
        free(statistics->commands.counts_before[i]);
    }
    slow_commands_deinit(&statistics->commands.slow_log);
    load_meter_deinit(&statistics->load);
}
