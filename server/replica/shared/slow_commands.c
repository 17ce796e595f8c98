/* slow_commands.c: see slow_commands.h. */
#include "slow_commands.h"

#include "replica_state.h"

#include "allocate.h"
#include "command_local.h"
#include "command_secrets.h"
#include "command_text.h"
#include "minimum.h"
#include "number_parse.h"
#include "transaction_walk.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    /* What is kept of a slow command, as in Redis. */
    SLOW_ARGUMENTS_MAX = 32,
    SLOW_ARGUMENT_BYTES_MAX = 128,
};

/* Of an EXEC: how many commands it had. */
static void keep_transaction(struct reply *reply, const struct command_context *context,
                             const struct argument *name)
{
    char text[64];
    (void)snprintf(text, sizeof text, "(%u commands)",
                   (unsigned)(context->arguments_count - TRANSACTION_FIRST_COMMAND));
    reply_array(reply, 2);
    reply_bulk(reply, name->bytes, name->size);
    reply_bulk_text(reply, text);
}

static void keep_arguments(struct byte_buffer *to, const struct command_context *context)
{
    struct reply reply = {.out = to, .protocol = 2};
    const struct command *command = context->counts.sent == NULL ? context->command : context->counts.sent;
    char spelled[COMMAND_SPELLED_BYTES_MAX];
    const struct argument name = command_spell(command->name, context->counts.capitals, spelled);
    if (transaction_is(context->command)) {
        keep_transaction(&reply, context, &name);
        return;
    }
    uint32_t count = context->arguments_count, shown = count;
    char text[SLOW_ARGUMENT_BYTES_MAX + 64];
    if (count > SLOW_ARGUMENTS_MAX) {
        shown = SLOW_ARGUMENTS_MAX - 1;
    }
    reply_array(&reply, shown < count ? shown + 1 : count);
    for (uint32_t i = 0; i < shown; i++) {
        const struct argument *argument = i == 0 ? &name : &context->arguments[i];
        if (command_argument_is_secret(context->command, context->arguments, i)) {
            reply_bulk_text(&reply, COMMAND_SECRET_SHOWN);
            continue;
        }
        if (argument->size <= SLOW_ARGUMENT_BYTES_MAX) {
            reply_bulk(&reply, argument->bytes, argument->size);
            continue;
        }
        memcpy(text, argument->bytes, SLOW_ARGUMENT_BYTES_MAX);
        int more = snprintf(text + SLOW_ARGUMENT_BYTES_MAX, sizeof text - SLOW_ARGUMENT_BYTES_MAX,
                            "... (%zu more bytes)", argument->size - SLOW_ARGUMENT_BYTES_MAX);
        reply_bulk(&reply, text, SLOW_ARGUMENT_BYTES_MAX + (size_t)more);
    }
    if (shown < count) {
        (void)snprintf(text, sizeof text, "... (%u more arguments)", (unsigned)(count - shown));
        reply_bulk_text(&reply, text);
    }
}

/* Gives the log this much room; the newest ones stay. */
static void resize(struct command_slow_log *log, uint32_t room)
{
    struct command_slow *items = room == 0 ? NULL : allocate_zeroed(room, sizeof *items);
    const uint64_t begin = log->end - log->begin > room ? log->end - room : log->begin;
    for (uint64_t i = begin; i < log->end && room > 0; i++) {
        struct command_slow *item = &log->items[i % log->room];
        items[i % room] = *item;
        *item = (struct command_slow){0};
    }
    slow_commands_deinit(log);
    log->items = items;
    log->room = room;
    log->begin = begin;
}

/* The leader's slow log has it too, and a gateway shows only that entry. */
static bool has_run_at_leader(const struct command_context *context)
{
    return context->command->opcode == COMMAND_OPCODE_EFFECTS ||
           (context->mode == COMMAND_IN_ENTRY && command_runs_script(context->command));
}

static void keep(const struct replica *replica, struct command_slow_log *log,
                 const struct command_context *context, const struct client_info *client,
                 uint64_t microseconds)
{
    if (log->room != replica->options.slow_commands_max) {
        resize(log, (uint32_t)replica->options.slow_commands_max);
    }
    if (log->room == 0) {
        return;
    }
    struct command_slow *slow = &log->items[log->end % log->room];
    byte_buffer_deinit(&slow->arguments);
    *slow = (struct command_slow){
        .id = log->end, .unix_ms = replica->wall_clock_ms, .microseconds = microseconds};
    if (!has_run_at_leader(context)) {
        slow->cluster_id = log->last_cluster_id =
            max_u64(log->last_cluster_id + 1, replica->io.wall_clock_us(replica->io.context));
    }
    keep_arguments(&slow->arguments, context);
    if (client != NULL) {
        memcpy(slow->address, client->address, sizeof slow->address);
        memcpy(slow->client_name, client->name, sizeof slow->client_name);
    }
    log->end++;
    log->begin += log->end - log->begin > log->room;
}

static void note_latency(const struct replica *replica, struct command_statistics *commands,
                         uint64_t microseconds)
{
    commands->latencies[commands->latency_end++ % COMMAND_LATENCIES_MAX] =
        (struct command_latency){.unix_ms = replica->wall_clock_ms, .microseconds = microseconds};
    if (microseconds > commands->latency_max_us) {
        commands->latency_max_us = microseconds;
    }
}

/* A CONFIG SET for all nodes runs before its entry is applied, but is judged by what it sets. */
static uint64_t find_threshold_us(const struct replica *replica, const struct command_context *context)
{
    const bool sets = context->local != NULL && context->local->has_shared;

    for (uint32_t i = 2; sets && i + 1 < context->arguments_count; i += 2) {
        const struct argument *value = &context->arguments[i + 1];
        int64_t us;

        if (command_word_is(&context->arguments[i], "slowlog-log-slower-than") &&
            number_parse_int64(value->bytes, value->size, &us)) {
            return us < 0 ? UINT64_MAX : (uint64_t)us;
        }
    }
    return replica->options.slow_command_us;
}

void slow_commands_note(const struct replica *replica, struct command_statistics *commands,
                        const struct command_context *context, const struct client_info *client,
                        uint64_t microseconds)
{
    if (microseconds >= find_threshold_us(replica, context)) {
        keep(replica, &commands->slow_log, context, client, microseconds);
    }
    if (replica->options.latency_event_us != 0 && microseconds >= replica->options.latency_event_us) {
        note_latency(replica, commands, microseconds);
    }
}

bool slow_commands_want_quick_ones(const struct replica *replica)
{
    const struct replica_options *options = &replica->options;
    return (options->slow_command_us < COMMAND_LATENCY_US && options->slow_commands_max > 0) ||
           (options->latency_event_us != 0 && options->latency_event_us < COMMAND_LATENCY_US);
}

void slow_commands_deinit(struct command_slow_log *log)
{
    for (uint32_t i = 0; i < log->room; i++) {
        byte_buffer_deinit(&log->items[i].arguments);
    }
    free(log->items);
    log->items = NULL;
    log->room = 0;
}
