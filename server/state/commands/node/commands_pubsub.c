/* commands_pubsub.c: see commands_pubsub.h. */
#include "commands_pubsub.h"

#include "command_local.h"
#include "command_text.h"
#include "glob.h"
#include "key_events.h"
#include "number_parse.h"
#include "pubsub_rows.h"

#include <string.h>

enum channel_kind command_channel_kind(const struct command *command)
{
    return (enum channel_kind)command->variant;
}

bool command_unsubscribes(const struct command *command)
{
    return command != NULL &&
           (command->opcode == OPCODE_unsubscribe || command->opcode == OPCODE_punsubscribe ||
            command->opcode == OPCODE_sunsubscribe);
}

bool command_pattern_may_match(struct argument pattern, struct argument channel, uint64_t *steps)
{
    enum { STEPS_MAX = 20 * 1000 };
    *steps += 1 + pattern.size;
    return *steps > STEPS_MAX || channel.size == 0 ||
           glob_match_counted(pattern.bytes, pattern.size, channel.bytes, channel.size, false, steps);
}

uint32_t command_count_channels(const struct command *command, uint32_t arguments_count)
{
    if (arguments_count < 2) {
        return 0;
    }
    return command->run == command_subscribe ? arguments_count - 1 : command->run == command_publish ? 1 : 0;
}

/* False: the error is written. */
static bool check_names(struct command_context *context, enum channel_kind kind)
{
    const int bytes_max =
        kind == CHANNEL_PATTERN ? (int)COMMAND_PATTERN_BYTES_MAX : (int)CHANNEL_NAME_BYTES_MAX;
    const uint32_t count = command_count_channels(context->command, context->arguments_count);
    for (uint32_t i = 1; i <= count; i++) {
        if (context->arguments[i].size > (size_t)bytes_max) {
            reply_error_format(context->reply, "ERR %s is too long: %zu bytes, at most %d are possible",
                               kind == CHANNEL_PATTERN ? "pattern" : "channel name",
                               context->arguments[i].size, bytes_max);
            return false;
        }
    }
    return true;
}

void command_subscribe(struct command_context *context)
{
    const enum channel_kind kind = command_channel_kind(context->command);
    if (check_names(context, kind)) {
        context->local->pubsub->subscribe(context, kind);
    }
}

void command_unsubscribe(struct command_context *context)
{
    context->local->pubsub->unsubscribe(context, command_channel_kind(context->command));
}

/* Sentinel's clients connect to the addresses that they hear on these channels. */
static bool is_of_sentinel(const struct argument *channel)
{
    static const char *const names[] = {PUBSUB_SWITCH_MASTER, PUBSUB_NEW_SENTINEL, "+reboot"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (channel->size == strlen(names[i]) && memcmp(channel->bytes, names[i], channel->size) == 0) {
            return true;
        }
    }
    return false;
}

bool command_may_publish(const struct command_call *call)
{
    const struct argument *name = &call->arguments[1];
    return name->size <= CHANNEL_NAME_BYTES_MAX && !is_of_sentinel(name);
}

void command_publish(struct command_context *context)
{
    const enum channel_kind kind = command_channel_kind(context->command);
    if (!check_names(context, kind)) {
        return;
    }
    if (kind == CHANNEL_PLAIN && is_of_sentinel(&context->arguments[1])) {
        reply_error(context->reply, "ERR only kvd publishes on this channel: Sentinel's clients believe it");
        return;
    }
    if (key_events_take_messages(context)) {
        context->write.events->note_message(context->write.events->listener, context->command,
                                            context->arguments);
    }
    if (context->local != NULL && context->local->pubsub != NULL) { /* else its client is at another node */
        context->local->pubsub->publish(context, kind);
    }
}

/* ---- PUBSUB ---- */

static void list_channels(struct command_context *context, enum channel_kind kind)
{
    if (context->arguments_count > 3) {
        command_reply_wrong_options(context->reply, &context->arguments[1], "PUBSUB");
    } else if (context->arguments_count == 3 && context->arguments[2].size > COMMAND_PATTERN_BYTES_MAX) {
        reply_error(context->reply, ERROR_PATTERN_TOO_LONG);
    } else {
        context->local->pubsub->list_channels(context, kind);
    }
}

static void pubsub_channels(struct command_context *context)
{
    list_channels(context, CHANNEL_PLAIN);
}

static void pubsub_shardchannels(struct command_context *context)
{
    list_channels(context, CHANNEL_SHARD);
}

static void pubsub_numpat(struct command_context *context)
{
    context->local->pubsub->count_channels(context, CHANNEL_PATTERN);
}

static void pubsub_numsub(struct command_context *context)
{
    context->local->pubsub->count_subscribers(context, CHANNEL_PLAIN);
}

static void pubsub_shardnumsub(struct command_context *context)
{
    context->local->pubsub->count_subscribers(context, CHANNEL_SHARD);
}

enum { ASKS = COMMAND_PUBSUB | COMMAND_LOADING | COMMAND_STALE };

const struct command_subcommand COMMAND_PUBSUB_SUBCOMMANDS[] = {
    {"channels", -2, ASKS, pubsub_channels, "Lists the channels that have subscribers.", "[pattern]", NULL,
     "O(N) where N is the number of channels"},
    {"help", 2, COMMAND_LOADING | COMMAND_STALE, command_help, "Prints this help.", "", NULL, NULL},
    {"numpat", 2, ASKS, pubsub_numpat, "Counts the patterns that have subscribers.", "", NULL, NULL},
    {"numsub", -2, ASKS, pubsub_numsub,
     "Counts the subscribers of channels. Subscribers of patterns do not count.", "[channel [channel ...]]",
     NULL, "O(1) for each channel"},
    {"shardchannels", -2, ASKS, pubsub_shardchannels, "Lists the shard channels that have subscribers.",
     "[pattern]", NULL, "O(N) where N is the number of shard channels"},
    {"shardnumsub", -2, ASKS, pubsub_shardnumsub, "Counts the subscribers of shard channels.",
     "[shardchannel [shardchannel ...]]", NULL, "O(1) for each shard channel"},
    {NULL, 0, 0, NULL, NULL, NULL, NULL, NULL},
};

bool command_channel_database(struct argument channel, uint8_t *database)
{
    const size_t head = strlen("__keyspace@");
    if (channel.size <= head || (memcmp(channel.bytes, "__keyspace@", head) != 0 &&
                                 memcmp(channel.bytes, "__keyevent@", head) != 0)) {
        return false;
    }
    const uint8_t *digits = channel.bytes + head, *end = memchr(digits, '_', channel.size - head);
    uint64_t number;
    if (end == NULL || !number_parse_uint64(digits, (size_t)(end - digits), &number) ||
        number >= MAP_DATABASES) {
        return false;
    }
    *database = (uint8_t)number;
    return true;
}

bool command_channel_is_hidden(const struct client_info *client, struct argument channel)
{
    uint8_t database;
    return command_channel_database(channel, &database) && database_set_has(&client->hidden_events, database);
}
