/* waiters_row.c: see waiters_row.h. */
#include "waiters_row.h"

#include "storage_bytes.h"
#include "storage_hash.h"

#include <stdio.h>

enum { HEAD_BYTES = 12, PROCESS_BYTES = 32, IS_FLUSHED = 128 };
_Static_assert(WAITERS_BYTES_MAX + 4 * COMMAND_REPLY_BYTES_MAX < MAP_ROW_BYTES_MAX,
               "the last reply fits, too");

static uint32_t count_processes(const struct waiters *waiters)
{
    uint32_t count = 0;
    FOR_EACH_PROCESS (process, waiters) {
        count++;
    }
    return count;
}

size_t waiters_row_size(const struct waiters *waiters)
{
    return HEAD_BYTES + (size_t)count_processes(waiters) * PROCESS_BYTES + waiters->bytes;
}

void waiters_row_write(const struct waiters *waiters, uint8_t *bytes)
{
    uint8_t *at = bytes + HEAD_BYTES;
    storage_put_u64(bytes, waiters->sequence);
    storage_put_u32(bytes + 8, count_processes(waiters));
    FOR_EACH_PROCESS (process, waiters) {
        storage_put_u64(at, process->id);
        storage_put_u64(at + 8, process->node_id);
        storage_put_u64(at + 16, process->seen);
        storage_put_u64(at + 24, process->late);
        at += PROCESS_BYTES;
    }
    FOR_EACH_WAITER (waiter, waiters) {
        const size_t reply_size = byte_buffer_size(&waiter->reply);
        storage_put_u64(at, waiter->member.rank.order);
        storage_put_u64(at + 8, waiter->taken);
        at[16] = (uint8_t)(waiter->state + (waiter->is_flushed ? IS_FLUSHED : 0));
        storage_put_u32(at + 17, (uint32_t)reply_size);
        at += WAITER_HEAD_BYTES;
        if (reply_size > 0) {
            at = mempcpy(at, byte_buffer_front(&waiter->reply), reply_size);
        }
        at = mempcpy(at, waiter->encoded, command_codec_whole_size(waiter->encoded));
        if (waiter->has_rank) {
            storage_put_u64(at, waiter->member.rank.poll);
            storage_put_u64(at + 8, waiter->expiry_ms);
            at[16] = waiter->is_paused;
            at += WAITER_TAIL_BYTES;
        }
    }
    assert(at == bytes + waiters_row_size(waiters));
}

static bool read_process(struct waiters *waiters, struct storage_reader *reader)
{
    const uint8_t *bytes = storage_read_bytes(reader, PROCESS_BYTES);
    if (bytes == NULL || waiters_find_process(waiters, storage_get_u64(bytes)) != NULL) {
        return false;
    }
    struct pop_process *process =
        waiters_add_process(waiters, storage_get_u64(bytes), storage_get_u64(bytes + 8));
    process->seen = storage_get_u64(bytes + 16);
    process->late = storage_get_u64(bytes + 24);
    return true;
}

/* `head` is followed by the reply and the command. The reader stands behind these. */
static bool add_waiter(struct waiters *waiters, const uint8_t *head, const struct command_call *call,
                       struct storage_reader *reader)
{
    const uint32_t reply_size = storage_get_u32(head + 17);
    const uint8_t state = head[16] % IS_FLUSHED;
    struct pop_content content;
    bool is_sound = pop_ticket_read(&content, call) == NULL && !content.news.is_v8 && state < POP_STATES &&
                    (state == POP_WAITING) == (reply_size == 0) &&
                    waiters_find(waiters, content.ticket) == NULL &&
                    waiters_find_process(waiters, content.ticket.process_id) != NULL;
    const uint8_t *tail = content.news.has_rank ? storage_read_bytes(reader, WAITER_TAIL_BYTES) : NULL;
    is_sound = is_sound && !reader->failed && (tail == NULL || tail[16] <= 1);
    if (is_sound) {
        content.mark = command_codec_mark(head + WAITER_HEAD_BYTES + reply_size);
        struct pop_waiter *waiter = waiters_add(waiters, call, &content);
        struct byte_buffer reply = {0};
        waiter->member.rank.order = storage_get_u64(head);
        waiter->taken = storage_get_u64(head + 8);
        waiter->is_flushed = head[16] >= IS_FLUSHED;
        if (tail != NULL) {
            waiter->member.rank.poll = storage_get_u64(tail);
            waiter->expiry_ms = storage_get_u64(tail + 8);
            waiter->is_paused = tail[16] != 0;
        }
        byte_buffer_append(&reply, head + WAITER_HEAD_BYTES, reply_size);
        waiters_set_state(waiters, waiter, &content, state, &reply);
        byte_buffer_deinit(&reply);
    }
    pop_ticket_end(&content);
    return is_sound;
}

static bool read_waiter(struct waiters *waiters, struct storage_reader *reader)
{
    const uint8_t *head = storage_read_bytes(reader, WAITER_HEAD_BYTES);
    if (head == NULL || storage_read_bytes(reader, storage_get_u32(head + 17)) == NULL) {
        return false;
    }
    struct argument_list arguments = {0};
    struct command_call call;
    const size_t size =
        command_call_read(reader->bytes + reader->offset, reader->size - reader->offset, &arguments, &call);
    reader->offset += size;
    const bool is_sound =
        size > 0 && call.command->opcode == COMMAND_OPCODE_POP && add_waiter(waiters, head, &call, reader);
    argument_list_deinit(&arguments);
    return is_sound;
}

bool waiters_row_read(struct waiters *waiters, const uint8_t *bytes, size_t size)
{
    struct storage_reader reader = storage_reader_init(bytes, size);
    const uint64_t sequence = storage_read_u64(&reader);
    const uint32_t processes_count = storage_read_u32(&reader);
    bool is_sound = size == 0 || !reader.failed;
    waiters_clear(waiters);
    for (uint32_t i = 0; is_sound && i < processes_count; i++) {
        is_sound = read_process(waiters, &reader);
    }
    while (is_sound && reader.offset < size) {
        is_sound = read_waiter(waiters, &reader);
    }
    waiters->sequence = sequence;
    if (!is_sound) {
        waiters_clear(waiters);
    }
    waiters->has_changed = false;
    return is_sound;
}

void waiters_row_store(struct waiters *waiters, struct map *map)
{
    if (waiters->has_changed) {
        waiters->has_changed = false;
        waiters_row_write(waiters, map_renew_row(map, MAP_ROW_WAITERS, waiters_row_size(waiters)));
    }
}

enum storage_status waiters_row_load(struct waiters *waiters, const struct map *map,
                                     struct storage_error *error)
{
    const struct map_row row = map_get_row(map, MAP_ROW_WAITERS);
    if (waiters_row_read(waiters, row.bytes, row.size)) {
        return STORAGE_OK;
    }
    (void)snprintf(error->text, sizeof error->text,
                   "the map's record of blocked clients is corrupt; replace this node");
    return STORAGE_CORRUPT;
}

uint64_t waiters_row_digest(const struct waiters *waiters)
{
    uint64_t digest = waiters->sequence;
    FOR_EACH_PROCESS (process, waiters) {
        const uint64_t facts[] = {process->id, process->node_id, process->seen, process->late};
        digest = storage_hash_chain(digest, facts, sizeof facts);
    }
    FOR_EACH_WAITER (waiter, waiters) {
        const uint64_t facts[] = {waiter->process->id, waiter->member.rank.order,
                                  waiter->taken,       waiter->state,
                                  waiter->is_flushed,  byte_buffer_size(&waiter->reply)};
        digest = storage_hash_chain(digest, facts, sizeof facts);
        if (waiter->has_rank) {
            const uint64_t more[] = {waiter->member.rank.poll, waiter->expiry_ms, waiter->is_paused};
            digest = storage_hash_chain(digest, more, sizeof more);
        }
    }
    return digest;
}
