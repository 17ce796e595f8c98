/* acl_log.c: see acl_log.h. */
#include "acl_log.h"

#include "allocate.h"
#include "command_text.h"

#include <stdlib.h>
#include <string.h>

enum {
    GROUPING_MS = 60 * 1000,
    GROUPING_ENTRIES = 10, /* so many are looked through for the same event */
};

struct text {
    uint8_t *bytes;
    size_t size;
};

struct acl_log_entry {
    enum acl_log_reason reason;
    enum acl_log_context context;
    uint64_t id, count;
    uint64_t time_ms;
    uint64_t created_ms, updated_ms; /* by the wall clock */
    struct text object, user, client;
};

static size_t kept_size(const struct argument *text)
{
    return text->size < ACL_LOG_TEXT_BYTES_MAX ? text->size : ACL_LOG_TEXT_BYTES_MAX;
}

static struct text keep(const struct argument *text)
{
    struct text kept = {.size = kept_size(text)};
    kept.bytes = allocate_copy(text->bytes, kept.size);
    return kept;
}

static bool is_same(const struct text *kept, const struct argument *text)
{
    return kept->size == kept_size(text) &&
           (kept->size == 0 || memcmp(kept->bytes, text->bytes, kept->size) == 0);
}

static void free_texts(struct acl_log_entry *entry)
{
    free(entry->object.bytes);
    free(entry->user.bytes);
    free(entry->client.bytes);
}

void acl_log_init(struct acl_log *log)
{
    *log = (struct acl_log){.entries_max = ACL_LOG_ENTRIES_MAX};
    log->entries = allocate_zeroed(ACL_LOG_ENTRIES_MAX, sizeof *log->entries);
}

void acl_log_clear(struct acl_log *log)
{
    while (log->count > 0) {
        free_texts(&log->entries[--log->count]);
    }
}

void acl_log_deinit(struct acl_log *log)
{
    acl_log_clear(log);
    free(log->entries);
}

static bool is_like(const struct acl_log_entry *entry, const struct acl_log_event *event)
{
    const uint64_t apart =
        entry->time_ms > event->time_ms ? entry->time_ms - event->time_ms : event->time_ms - entry->time_ms;
    return entry->reason == event->reason && entry->context == event->context && apart <= GROUPING_MS &&
           is_same(&entry->object, &event->object) && is_same(&entry->user, &event->user);
}

void acl_log_add(struct acl_log *log, const struct acl_log_event *event)
{
    const uint32_t entries_max =
        log->entries_max < ACL_LOG_ENTRIES_MAX ? log->entries_max : ACL_LOG_ENTRIES_MAX;
    struct acl_log_entry newest;
    uint32_t position = 0;
    while (position < log->count && position < GROUPING_ENTRIES && !is_like(&log->entries[position], event)) {
        position++;
    }
    if (position < log->count && position < GROUPING_ENTRIES) {
        newest = log->entries[position];
        free(newest.client.bytes);
    } else {
        while (log->count > 0 && log->count >= entries_max) {
            free_texts(&log->entries[--log->count]);
        }
        if (entries_max == 0) {
            return;
        }
        position = log->count++;
        newest = (struct acl_log_entry){.reason = event->reason,
                                        .context = event->context,
                                        .id = log->next_id++,
                                        .created_ms = event->wall_clock_ms,
                                        .object = keep(&event->object),
                                        .user = keep(&event->user)};
    }
    newest.count += 1 + (uint64_t)event->repeats;
    newest.time_ms = event->time_ms;
    newest.updated_ms = event->wall_clock_ms;
    newest.client = keep(&event->client);
    memmove(&log->entries[1], &log->entries[0], position * sizeof *log->entries);
    log->entries[0] = newest;
}

struct acl_log_event acl_log_denial(const struct rights_denial *denial, char name[RIGHTS_NAME_BYTES_MAX])
{
    struct acl_log_event event = {.object = denial->object};
    switch (denial->reason) {
    case RIGHTS_COMMAND:
        rights_write_name(denial->command, denial->subcommand, name);
        event.reason = ACL_LOG_COMMAND;
        event.object = argument_of_text(name);
        break;
    case RIGHTS_KEY:
        event.reason = ACL_LOG_KEY;
        break;
    case RIGHTS_CHANNEL:
        event.reason = ACL_LOG_CHANNEL;
        break;
    case RIGHTS_DATABASE:
        event.reason = ACL_LOG_DATABASE;
        break;
    }
    return event;
}

static void reply_text(struct reply *reply, const char *field, const struct text *text)
{
    reply_bulk_text(reply, field);
    reply_bulk(reply, text->bytes, text->size);
}

void acl_log_reply(const struct acl_log *log, uint64_t count_max, uint64_t now_ms,
                   const struct client_info *reader, struct reply *reply)
{
    static const char *const REASONS[] = {
        [ACL_LOG_COMMAND] = "command",   [ACL_LOG_KEY] = "key",   [ACL_LOG_CHANNEL] = "channel",
        [ACL_LOG_DATABASE] = "database", [ACL_LOG_AUTH] = "auth", [ACL_LOG_CERTIFICATE] = "tls-cert"};
    static const char *const CONTEXTS[] = {
        [ACL_LOG_TOPLEVEL] = "toplevel", [ACL_LOG_MULTI] = "multi", [ACL_LOG_LUA] = "lua"};
    const uint32_t count = log->count < count_max ? log->count : (uint32_t)count_max;
    reply_array(reply, count);
    for (uint32_t i = 0; i < count; i++) {
        const struct acl_log_entry *entry = &log->entries[i];
        const uint64_t age_ms = now_ms > entry->time_ms ? now_ms - entry->time_ms : 0;
        reply_map(reply, 10);
        reply_field_integer(reply, "count", (int64_t)entry->count);
        reply_field_text(reply, "reason", REASONS[entry->reason]);
        reply_field_text(reply, "context", CONTEXTS[entry->context]);
        reply_text(reply, "object", &entry->object);
        reply_text(reply, "username", &entry->user);
        reply_bulk_text(reply, "age-seconds");
        reply_double_of_17_digits(reply, (double)age_ms / 1000);
        reply_bulk_text(reply, "client-info");
        reply_bulk(reply, entry->client.bytes,
                   client_info_shown_size(reader, entry->client.bytes, entry->client.size));
        reply_field_integer(reply, "entry-id", (int64_t)entry->id);
        reply_field_integer(reply, "timestamp-created", (int64_t)entry->created_ms);
        reply_field_integer(reply, "timestamp-last-updated", (int64_t)entry->updated_ms);
    }
}
