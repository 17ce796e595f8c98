/* feed_entries.c: see feed_entries.h. */
#include "feed_entries.h"

#include "minimum.h"

enum { STEP_MAX = 64, STEPS_PER_LENGTH = 4, TRIMMED_AT_ONCE_MAX = 1024 };

void feed_entries_begin(struct open_stream *open, struct stream_id id)
{
    open->it.head = (struct stream_head){.last_id = id, .trimmed_id = id, .is_feed = true};
    stream_save_head(&open->it);
}

/* It depends on the entries alone, and not on which of them share a command: a script's DELs may share one in
 * the log, and did not on the draft. */
static uint64_t count_due(struct stream *stream, const struct feed *feed, uint64_t now_ms,
                          uint64_t first_sequence)
{
    const uint64_t step = min_u64(max_u64(feed->length_max / STEPS_PER_LENGTH, 1), STEP_MAX);
    const uint64_t length = stream->head.length, age_ms = feed->seconds_max * 1000;
    uint64_t due = length >= feed->length_max + step ? length - feed->length_max : 0;
    if (age_ms > 0 && age_ms < now_ms && stream->head.last_id.sequence % STEP_MAX == first_sequence) {
        const struct stream_id newest_due = {now_ms - age_ms - 1, UINT64_MAX};
        due = max_u64(due, stream_entries_between(stream, STREAM_ID_MIN, newest_due).count);
    }
    return min_u64(due, TRIMMED_AT_ONCE_MAX);
}

static void add_field(struct byte_buffer *fields, const char *name, struct argument value)
{
    node_append_item(fields, &(struct item){argument_of_text(name), value});
}

struct stream_id feed_entries_add(struct open_stream *open, const struct feed *feed,
                                  const struct feed_entry *entry)
{
    const uint64_t now_ms = stream_wall_clock_ms(open->context, open->context->log_time_ms);
    const uint64_t first_sequence = stream_work_is_whole(open->context) ? 1 : 0;
    struct stream_id id = stream_next_id(&open->it, now_ms);
    id.sequence = max_u64(id.sequence, first_sequence); /* 0 names a time, and no entry: see README.md */
    struct byte_buffer fields = {0};
    char room[STREAM_ID_TEXT_BYTES_MAX];
    add_field(&fields, "op", argument_of_text(entry->op));
    if (entry->key != NULL) {
        add_field(&fields, "key", *entry->key);
    }
    if (entry->command != NULL) {
        add_field(&fields, "command", argument_of_text(entry->command));
    }
    if (entry->value != NULL) {
        add_field(&fields, "value", *entry->value);
    }
    if (entry->first != NULL) {
        add_field(&fields, "first", stream_id_write(*entry->first, room));
    }
    stream_append(&open->it,
                  &(struct stream_entry){id, {byte_buffer_front(&fields), byte_buffer_size(&fields)}});
    byte_buffer_deinit(&fields);
    open_stream_trim(open, 0, count_due(&open->it, feed, now_ms, first_sequence));
    return id;
}
