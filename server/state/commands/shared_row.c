/* shared_row.c: see shared_row.h. */
#include "shared_row.h"

#include "cluster_settings.h"
#include "command_call.h"
#include "command_local.h"
#include "command_text.h"
#include "key_events.h"
#include "minimum.h"
#include "renamed_settings.h"
#include "storage_bytes.h"

#include <string.h>

enum {
    CHANGES_BYTES = 8,
    PAUSE_CLUSTER_AT = 8,
    PAUSE_ALL_AT = 16,
    PAUSE_BYTES = 17,
    PAUSE_AT = 2 * CHANGES_BYTES,
    MEMORY_AT = PAUSE_AT + PAUSE_BYTES,
    HEAD_BYTES = MEMORY_AT + sizeof(uint64_t),
};

/* They decide who gets in, what a command does, or what a client is told. */
static const char *const NAMES[] = {
    "acllog-max-len",
    "busy-reply-threshold",
    "command-timeout",
    "follower-reads",
    "hash-max-listpack-entries",
    "hash-max-listpack-value",
    "latency-monitor-threshold",
    "leader-reads",
    "list-compress-depth",
    "list-max-listpack-size",
    "max-clients",
    "maxmemory",
    "maxmemory-policy",
    "parking-time",
    "plain-outage",
    "pops-in-doubt",
    "protected-mode",
    "queues",
    "requirepass",
    "script-timeout",
    "set-max-intset-entries",
    "set-max-listpack-entries",
    "set-max-listpack-value",
    "slowlog-log-slower-than",
    "slowlog-max-len",
    "timeout",
    "tracking-table-max-keys",
    "zset-max-listpack-entries",
    "zset-max-listpack-value",
};

const char *shared_setting_name(const struct argument *name)
{
    struct argument today = command_word_is(name, "maxclients") ? argument_of_text("max-clients") : *name;
    for (size_t i = 0; i < RENAMED_SETTINGS_COUNT; i++) {
        if (command_word_is(name, RENAMED_SETTINGS[i].old_name)) {
            today = argument_of_text(RENAMED_SETTINGS[i].name);
        }
    }
    for (size_t i = 0; i < sizeof NAMES / sizeof NAMES[0]; i++) {
        if (command_word_is(&today, NAMES[i])) {
            return NAMES[i];
        }
    }
    return NULL;
}

bool shared_setting_is_about_logins(const struct argument *name)
{
    return command_word_is(name, "requirepass") || command_word_is(name, "protected-mode");
}

/* ---- reading ------------------------------------------------------------------------------------- */

static struct map_row find_row(const struct map *map)
{
    static const uint8_t EMPTY[HEAD_BYTES];
    const struct map_row row = map == NULL ? (struct map_row){0} : map_get_row(map, MAP_ROW_SHARED);
    return row.size < HEAD_BYTES ? (struct map_row){.bytes = EMPTY, .size = HEAD_BYTES} : row;
}

static struct shared_pause read_pause(const uint8_t bytes[PAUSE_BYTES])
{
    return (struct shared_pause){.until_ms = storage_get_u64(bytes),
                                 .cluster = storage_get_u64(bytes + PAUSE_CLUSTER_AT),
                                 .is_for_all = bytes[PAUSE_ALL_AT] != 0};
}

uint64_t shared_row_changes(const struct map *map)
{
    return storage_get_u64(find_row(map).bytes);
}

struct shared_pause shared_row_pause(const struct map *map)
{
    const uint8_t *head = find_row(map).bytes;
    struct shared_pause pause = read_pause(head + PAUSE_AT);
    pause.change = storage_get_u64(head + CHANGES_BYTES);
    return pause;
}

uint64_t shared_row_least_memory(const struct map *map)
{
    const uint64_t bytes = cluster_setting(map, CLUSTER_SETTING_LEAST_MEMORY);
    return bytes != UINT64_MAX ? bytes : storage_get_u64(find_row(map).bytes + MEMORY_AT);
}

static bool read_text(struct argument all, size_t *at, struct argument *text)
{
    if (all.size < *at + sizeof(uint32_t)) {
        return false;
    }
    *text = (struct argument){all.bytes + *at + sizeof(uint32_t), storage_get_u32(all.bytes + *at)};
    *at += sizeof(uint32_t) + text->size;
    return *at <= all.size;
}

bool shared_row_next_setting(const struct map *map, size_t *at, struct shared_setting *setting)
{
    const struct map_row row = find_row(map);
    const struct argument all = {row.bytes + HEAD_BYTES, row.size - HEAD_BYTES};
    if (all.size < *at + CHANGES_BYTES) {
        return false;
    }
    setting->change = storage_get_u64(all.bytes + *at);
    *at += CHANGES_BYTES;
    return read_text(all, at, &setting->name) && read_text(all, at, &setting->value);
}

/* ---- writing ------------------------------------------------------------------------------------- */

static void write_pause(uint8_t bytes[PAUSE_BYTES], struct shared_pause pause)
{
    storage_put_u64(bytes, pause.until_ms);
    storage_put_u64(bytes + PAUSE_CLUSTER_AT, pause.cluster);
    bytes[PAUSE_ALL_AT] = pause.is_for_all;
}

static void append_text(struct byte_buffer *row, struct argument text)
{
    uint8_t size[sizeof(uint32_t)];
    storage_put_u32(size, (uint32_t)text.size);
    byte_buffer_append(row, size, sizeof size);
    byte_buffer_append(row, text.bytes, text.size);
}

static void append_setting(struct byte_buffer *row, const struct shared_setting *setting)
{
    uint8_t change[CHANGES_BYTES];
    storage_put_u64(change, setting->change);
    byte_buffer_append(row, change, sizeof change);
    append_text(row, setting->name);
    append_text(row, setting->value);
}

/* `name` is empty if only the pause changes. */
static void change_row(struct map *map, struct shared_pause pause, struct argument name,
                       struct argument value)
{
    const uint64_t change = shared_row_changes(map) + 1;
    struct byte_buffer row = {0};
    struct shared_setting old;
    uint8_t head[HEAD_BYTES];
    storage_put_u64(head, change);
    storage_put_u64(head + CHANGES_BYTES, name.size == 0 ? change : pause.change);
    write_pause(head + PAUSE_AT, pause);
    storage_put_u64(head + MEMORY_AT, shared_row_least_memory(map));
    byte_buffer_append(&row, head, sizeof head);
    for (size_t at = 0; shared_row_next_setting(map, &at, &old);) {
        if (old.name.size != name.size || memcmp(old.name.bytes, name.bytes, name.size) != 0) {
            append_setting(&row, &old);
        }
    }
    if (name.size > 0) {
        append_setting(&row, &(struct shared_setting){change, name, value});
    }
    map_replace_row(map, MAP_ROW_SHARED, byte_buffer_front(&row), byte_buffer_size(&row));
    byte_buffer_deinit(&row);
}

/* As in Redis, a pause that is under way gets no shorter, and holds no less than before. */
void command_share_pause(struct command_context *context)
{
    if (context->arguments[1].size != PAUSE_BYTES) {
        return;
    }
    const struct shared_pause old = shared_row_pause(context->map);
    struct shared_pause pause = read_pause(context->arguments[1].bytes);
    if (pause.until_ms != 0) {
        pause.until_ms += context->log_time_ms;
    }
    if (pause.until_ms != 0 && old.cluster == pause.cluster && old.until_ms > context->log_time_ms) {
        pause.until_ms = max_u64(pause.until_ms, old.until_ms);
        pause.is_for_all = pause.is_for_all || old.is_for_all;
    }
    change_row(context->map, pause, argument_of_text(""), argument_of_text(""));
}

static void change_setting(struct command_context *context, const struct argument *text)
{
    const struct argument *name = &context->arguments[1];
    const enum cluster_setting setting = cluster_setting_find(name);
    uint64_t value;
    if (shared_setting_is_about_logins(name) && context->session.has_changed_users != NULL) {
        *context->session.has_changed_users = true;
    }
    if (setting == CLUSTER_SETTINGS_COUNT) {
        change_row(context->map, shared_row_pause(context->map), *name, *text);
    } else if (CLUSTER_SETTING_FORMS[setting].read(text, &value) == NULL) {
        cluster_setting_change(context->map, setting, value);
        if (context->write.events != NULL) {
            key_events_follow(context->write.events, context->map);
        }
    }
}

void command_share_setting(struct command_context *context)
{
    change_setting(context, &context->arguments[2]);
}

void command_unshare_setting(struct command_context *context)
{
    change_setting(context, &(struct argument){(const uint8_t *)"", 1});
}

/* It counts as no change: writes in flight were admitted under the old limit, and go on. */
void command_share_memory(struct command_context *context)
{
    const struct map_row old = find_row(context->map);
    struct byte_buffer row = {0};
    if (context->arguments[1].size != sizeof(uint64_t)) {
        return;
    }
    if (map_get_meta(context->map)->rules_version >= COMMAND_RULES_VERSION_OF_LARGE_DELIVERIES) {
        cluster_setting_change(context->map, CLUSTER_SETTING_LEAST_MEMORY,
                               storage_get_u64(context->arguments[1].bytes));
    } else {
        byte_buffer_append(&row, old.bytes, old.size);
        memcpy(row.bytes + MEMORY_AT, context->arguments[1].bytes, sizeof(uint64_t));
        map_replace_row(context->map, MAP_ROW_SHARED, byte_buffer_front(&row), byte_buffer_size(&row));
        byte_buffer_deinit(&row);
    }
}

/* ---- at the leader ------------------------------------------------------------------------------- */

void shared_row_ask_pause(struct command_context *context, uint64_t ms, bool is_for_all)
{
    const struct command *command = command_by_opcode(COMMAND_OPCODE_SHARE_PAUSE);
    uint8_t bytes[PAUSE_BYTES];
    write_pause(bytes, (struct shared_pause){
                           .until_ms = ms, .cluster = context->local->cluster, .is_for_all = is_for_all});
    const struct argument arguments[] = {command_name_argument(command), {bytes, sizeof bytes}};
    context->local->share(context, &(struct command_call){command, arguments, 2, 0});
}

void shared_row_ask_setting(struct command_context *context, struct argument name, struct argument value)
{
    const struct command *command = command_by_opcode(COMMAND_OPCODE_SHARE_SETTING);
    const char *today = shared_setting_name(&name);
    const struct argument arguments[] = {command_name_argument(command),
                                         today != NULL ? argument_of_text(today) : name, value};
    context->local->share(context, &(struct command_call){command, arguments, 3, 0});
}

void shared_row_ask_unset(struct command_context *context, const char *name)
{
    const struct command *command = command_by_opcode(COMMAND_OPCODE_UNSHARE_SETTING);
    const struct argument arguments[] = {command_name_argument(command), argument_of_text(name)};
    context->local->share(context, &(struct command_call){command, arguments, 2, 0});
}
