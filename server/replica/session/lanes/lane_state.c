/* lane_state.c: see lane_state.h. */
#include "lane_state.h"

#include "broadcasts.h"
#include "gateway_frames.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

struct commands {
    struct byte_buffer bytes;
    uint32_t count;
};

#define ADD(commands, ...) add(commands, (const char *const[]){__VA_ARGS__, NULL})

static void add(struct commands *commands, const char *const *words)
{
    struct reply reply = {&commands->bytes, 2};
    const size_t begin = reply_mark(&reply);
    size_t count = 0;
    for (; words[count] != NULL; count++) {
        reply_bulk_text(&reply, words[count]);
    }
    reply_insert(&reply, begin, reply_array, count);
    commands->count++;
}

static void add_tracking(struct commands *commands, const struct replica_client *client)
{
    const struct tracking_options *options = &client->info.tracking;
    const char *const words[] = {"client",
                                 "tracking",
                                 "on",
                                 options->is_bcast ? "bcast" : NULL,
                                 options->is_optin ? "optin" : NULL,
                                 options->is_optout ? "optout" : NULL,
                                 options->is_noloop ? "noloop" : NULL};
    struct reply reply = {&commands->bytes, 2};
    const size_t begin = reply_mark(&reply);
    struct prefix_list prefixes;
    size_t count = 0;
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        if (words[i] != NULL) {
            reply_bulk_text(&reply, words[i]);
            count++;
        }
    }
    if (options->redirect_id != 0) {
        reply_bulk_text(&reply, "redirect");
        reply_unsigned_text(&reply, options->redirect_id);
        count += 2;
    }
    broadcasts_list(client, &prefixes);
    for (uint32_t i = 0; i < prefixes.count; i++, count += 2) {
        reply_bulk_text(&reply, "prefix");
        reply_bulk(&reply, prefixes.items[i].bytes, prefixes.items[i].size);
    }
    reply_insert(&reply, begin, reply_array, count);
    commands->count++;
}

static void add_all(struct commands *commands, const struct replica_client *client)
{
    const struct client_info *info = &client->info;
    char database[sizeof "255"];
    if (info->protocol == 3 || info->name[0] != '\0') {
        ADD(commands, "hello", info->protocol == 3 ? "3" : "2", "setname", info->name);
    }
    if (info->selection.database != 0) {
        (void)snprintf(database, sizeof database, "%" PRIu8, info->selection.database);
        ADD(commands, "select", database);
    }
    if (info->library_name[0] != '\0') {
        ADD(commands, "client", "setinfo", "lib-name", info->library_name);
    }
    if (info->library_version[0] != '\0') {
        ADD(commands, "client", "setinfo", "lib-ver", info->library_version);
    }
    if (info->no_evict) {
        ADD(commands, "client", "no-evict", "on");
    }
    if (info->no_touch) {
        ADD(commands, "client", "no-touch", "on");
    }
    if (info->tracking.is_on) {
        add_tracking(commands, client);
    }
    if (client->silence.has_said_on) {
        ADD(commands, "multi");
        ADD(commands, "client", "reply", "off");
        ADD(commands, "exec");
    } else if (client->silence.off) {
        ADD(commands, "client", "reply", "off");
    }
}

void lane_state_send(struct replica_client *client, size_t known_bytes)
{
    const struct client_info *info = &client->info;
    const struct byte_buffer *watched = &client->transaction.watched;
    struct commands note = {0};
    struct lane_state state = {.redirect_id = info->tracking.redirect_id,
                               .watched_bytes = (uint32_t)(byte_buffer_size(watched) - known_bytes),
                               .subscriptions_count = info->channels + info->patterns + info->shard_channels,
                               .protocol = (uint8_t)info->protocol,
                               .is_tracking = info->tracking.is_on,
                               .is_monitor = info->is_monitor,
                               .is_silent = client->silence.off};
    byte_buffer_append(&note.bytes, &state, sizeof state);
    byte_buffer_append(&note.bytes, byte_buffer_front(watched) + known_bytes, state.watched_bytes);
    add_all(&note, client);
    state.commands_count = note.count;
    memcpy(note.bytes.bytes, &state, sizeof state);
    frame_write_note(&client->output, known_bytes > 0 ? NOTE_MORE_STATE : NOTE_STATE, &note.bytes);
    client_count_output(client->replica, client);
    byte_buffer_deinit(&note.bytes);
}
