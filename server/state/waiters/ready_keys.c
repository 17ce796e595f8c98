/* ready_keys.c: see ready_keys.h. */
#include "ready_keys.h"

#include "node_bytes.h"
#include "storage_bytes.h"

enum { HEAD_BYTES = 5, KEPT_BYTES = 16 * 1024 };

static struct ready_key read_key(const uint8_t *bytes)
{
    return (struct ready_key){bytes[0], {.bytes = bytes + HEAD_BYTES, .size = storage_get_u32(bytes + 1)}};
}

static bool is_last(const struct ready_keys *ready, const struct waiting_line *line)
{
    const size_t size = byte_buffer_size(&ready->list);
    if (size == 0) {
        return false;
    }
    const struct ready_key last = read_key(byte_buffer_front(&ready->list) + size - ready->last_bytes);
    return last.database == line->database && argument_compare(last.key, line->key) == 0;
}

void ready_keys_add(struct ready_keys *ready, const struct waiting_line *line)
{
    if (is_last(ready, line)) {
        return;
    }
    uint8_t head[HEAD_BYTES] = {line->database};
    storage_put_u32(head + 1, (uint32_t)line->key.size);
    byte_buffer_append(&ready->list, head, sizeof head);
    byte_buffer_append(&ready->list, line->key.bytes, line->key.size);
    ready->last_bytes = sizeof head + line->key.size;
}

/* Who waits for a stream also hears that it is gone. */
void ready_keys_note(struct ready_keys *ready, const struct waiting_lines *lines,
                     const struct key_change *change)
{
    const struct waiting_line *line = change->kind == KEY_STORED || change->kind == KEY_REMOVED
                                          ? waiting_lines_of_key(lines, change->database, change->key)
                                          : NULL;
    if (line != NULL && (change->kind == KEY_STORED || line->streams_count > 0)) {
        ready_keys_add(ready, line);
    }
    ready->are_all |= change->kind == KEYS_SWAPPED || (change->key == NULL && lines->streams_count > 0);
}

/* The key with the oldest waiter comes first. */
static void add_all(struct ready_keys *ready, const struct waiting_lines *lines)
{
    for (const struct line_member *member = TAILQ_FIRST(&lines->all); member != NULL;
         member = TAILQ_NEXT(member, of_all)) {
        for (uint32_t i = 0; i < member->places_count; i++) {
            if (TAILQ_FIRST(&member->places[i].line->places) == &member->places[i]) {
                ready_keys_add(ready, member->places[i].line);
            }
        }
    }
}

bool ready_keys_take(struct ready_keys *ready, const struct waiting_lines *lines, struct ready_key *next)
{
    if (byte_buffer_size(&ready->list) == 0 && ready->are_all) {
        ready->are_all = false;
        add_all(ready, lines);
    }
    if (byte_buffer_size(&ready->list) == 0) {
        byte_buffer_trim(&ready->list, KEPT_BYTES);
        return false;
    }
    const size_t size = HEAD_BYTES + read_key(byte_buffer_front(&ready->list)).key.size;
    byte_buffer_consume(&ready->taken, byte_buffer_size(&ready->taken));
    byte_buffer_append(&ready->taken, byte_buffer_front(&ready->list), size);
    byte_buffer_consume(&ready->list, size);
    *next = read_key(byte_buffer_front(&ready->taken));
    return true;
}

void ready_keys_deinit(struct ready_keys *ready)
{
    byte_buffer_deinit(&ready->list);
    byte_buffer_deinit(&ready->taken);
    ready->are_all = false;
}
