/* journal_record.c: see journal_record.h. */
#include "journal_record.h"

#include "journal_file.h"
#include "storage_hash.h"

#include <assert.h>
#include <string.h>

enum {
    RECORD_FORM = 1,
    RECORD_NAME_BYTES = 16, /* form, size and number */
    RECORD_HEAD_BYTES = 64,
    CHECKED_OFFSET = 32, /* the second checksum covers all from here on */
    ENTRY_HEAD_BYTES = 24,
};

static size_t whole_blocks(size_t size)
{
    return (size + JOURNAL_BLOCK_BYTES - 1) / JOURNAL_BLOCK_BYTES * JOURNAL_BLOCK_BYTES;
}

size_t journal_record_size(const struct log_write *write)
{
    size_t size = RECORD_HEAD_BYTES;
    for (size_t i = 0; i < write->entries_count; i++) {
        size += (size_t)ENTRY_HEAD_BYTES + write->entries[i].size;
    }
    return whole_blocks(size);
}

static uint64_t checksum_of_name(const uint8_t *record, uint64_t salt)
{
    return storage_hash_chain(salt, record, RECORD_NAME_BYTES);
}

static uint64_t checksum_of_all(const uint8_t *record, size_t size, uint64_t salt)
{
    return storage_hash_chain(checksum_of_name(record, salt), record + CHECKED_OFFSET, size - CHECKED_OFFSET);
}

void journal_record_encode(uint8_t *record, const struct log_write *write, uint64_t number, uint64_t salt)
{
    const struct log_hard_state *hard_state = write->hard_state;
    storage_put_u32(record, RECORD_FORM);
    storage_put_u64(record + 8, number);
    storage_put_u64(record + 32, hard_state == NULL ? 0 : hard_state->term);
    storage_put_u64(record + 40, hard_state == NULL ? 0 : hard_state->vote);
    storage_put_u64(record + 48, write->commit_hint);
    storage_put_u32(record + 56, hard_state == NULL ? 0 : JOURNAL_RECORD_HAS_HARD_STATE);
    storage_put_u32(record + 60, (uint32_t)write->entries_count);
    uint8_t *at = record + RECORD_HEAD_BYTES;
    for (size_t i = 0; i < write->entries_count; i++) {
        const struct log_entry *entry = &write->entries[i];
        storage_put_u64(at, entry->id.index);
        storage_put_u64(at + 8, entry->id.term);
        storage_put_u32(at + 16, entry->type);
        storage_put_u32(at + 20, entry->size);
        if (entry->size > 0) {
            memcpy(at + ENTRY_HEAD_BYTES, entry->bytes, entry->size);
        }
        at += ENTRY_HEAD_BYTES + entry->size;
    }
    size_t size = (size_t)(at - record);
    memset(at, 0, whole_blocks(size) - size);
    storage_put_u32(record + 4, (uint32_t)size);
    storage_put_u64(record + 16, checksum_of_name(record, salt));
    storage_put_u64(record + 24, checksum_of_all(record, size, salt));
}

struct journal_record journal_record_decode(const uint8_t *bytes)
{
    const size_t size = storage_get_u32(bytes + 4);
    return (struct journal_record){
        .number = storage_get_u64(bytes + 8),
        .size = whole_blocks(size),
        .hard_state = {.term = storage_get_u64(bytes + 32), .vote = storage_get_u64(bytes + 40)},
        .commit_hint = storage_get_u64(bytes + 48),
        .flags = storage_get_u32(bytes + 56),
        .entries_count = storage_get_u32(bytes + 60),
        .entries = storage_reader_init(bytes + RECORD_HEAD_BYTES, size - RECORD_HEAD_BYTES),
    };
}

struct log_entry journal_record_next_entry(struct storage_reader *entries)
{
    struct log_entry entry;
    entry.id.index = storage_read_u64(entries);
    entry.id.term = storage_read_u64(entries);
    entry.type = storage_read_u32(entries);
    entry.size = storage_read_u32(entries);
    entry.bytes = storage_read_bytes(entries, entry.size);
    assert(!entries->failed);
    return entry;
}

uint64_t journal_record_number_at(uint64_t salt, const uint8_t *record)
{
    return storage_get_u32(record) == RECORD_FORM &&
                   storage_get_u64(record + 16) == checksum_of_name(record, salt)
               ? storage_get_u64(record + 8)
               : 0;
}

bool journal_record_is_whole(uint64_t salt, const uint8_t *record, size_t room)
{
    const size_t size = storage_get_u32(record + 4);
    return size >= RECORD_HEAD_BYTES && size <= room &&
           storage_get_u64(record + 24) == checksum_of_all(record, size, salt);
}

/* It agrees with its own first checksum, whatever salt that was made with. */
static bool is_of_any_journal(const uint8_t *record, size_t room)
{
    const size_t size = storage_get_u32(record + 4);

    return size >= RECORD_HEAD_BYTES && size <= room &&
           storage_get_u64(record + 24) == storage_hash_chain(storage_get_u64(record + 16),
                                                              record + CHECKED_OFFSET, size - CHECKED_OFFSET);
}

bool journal_record_has_trace(uint64_t salt, const uint8_t *record, size_t room, uint64_t number)
{
    uint8_t name[RECORD_NAME_BYTES];

    storage_put_u32(name, RECORD_FORM);
    storage_put_u32(name + 4, storage_get_u32(record + 4));
    storage_put_u64(name + 8, number);
    return storage_get_u64(record + 16) == checksum_of_name(name, salt) ||
           (memcmp(name, record, sizeof name) == 0 && !is_of_any_journal(record, room));
}
