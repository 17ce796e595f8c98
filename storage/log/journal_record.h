/* journal_record.h: one record of the journal as bytes. log_journal.h describes them. */
#ifndef JOURNAL_RECORD_H
#define JOURNAL_RECORD_H

#include "log_store.h"
#include "storage_bytes.h"

enum { JOURNAL_RECORD_HAS_HARD_STATE = 1 };

/* A decoded record. Its entries are borrowed. */
struct journal_record {
    uint64_t number;
    size_t size; /* in whole blocks */
    struct log_hard_state hard_state;
    uint64_t commit_hint;
    uint32_t flags;
    uint32_t entries_count;
    struct storage_reader entries;
};

size_t journal_record_size(const struct log_write *write);

void journal_record_encode(uint8_t *record, const struct log_write *write, uint64_t number, uint64_t salt);

/* For a record that is known to be sound. */
struct journal_record journal_record_decode(const uint8_t *bytes);

struct log_entry journal_record_next_entry(struct storage_reader *entries);

/* The number of the record that begins here; 0: none does. The rest of the record may be damaged. */
uint64_t journal_record_number_at(uint64_t salt, const uint8_t *record);

/* Is the record that begins here sound? `room` is what the part has from here on. */
bool journal_record_is_whole(uint64_t salt, const uint8_t *record, size_t room);

/* Was a record of this number begun here? One field of its head may be damaged. */
bool journal_record_has_trace(uint64_t salt, const uint8_t *record, size_t room, uint64_t number);

#endif
