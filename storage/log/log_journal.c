/* log_journal.c: see log_journal.h.
 *
 * Each of the two files is a part. A part has an image in memory: records are encoded there, written from
 * there, and read there until LMDB has them.
 *
 * One part is written until it is full. Then the other one is, if LMDB has all of its records.
 */
#include "log_journal.h"

#include "allocate.h"
#include "storage_bytes.h"
#include "storage_error.h"
#include "storage_file.h"
#include "storage_hash.h"

#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    RECORD_FORM = 1,
    RECORD_NAME_BYTES = 16, /* form, size and number */
    RECORD_HEAD_BYTES = 64,
    CHECKED_OFFSET = 32, /* the second checksum covers all from here on */
    ENTRY_HEAD_BYTES = 24,
    KEPT_ENTRY_BYTES_MIN = 256, /* a smaller one is copied: where it is takes 48 bytes as well */
    FLAG_HARD_STATE = 1,
};

struct part {
    struct journal_file file;
    uint8_t *memory; /* has the image, which is aligned to blocks */
    uint8_t *image;
    size_t end; /* of the records; 0: there are none */
    size_t entries_count;
    size_t entries_bytes;
    uint64_t last; /* number of its last record */
};

struct log_journal {
    char *directory;
    size_t part_bytes;
    uint64_t salt;
    uint64_t number; /* of the newest record, in LMDB or here */
    pthread_mutex_t mutex;
    struct part parts[2]; /* changed with the mutex; records do not change until they are forgotten */
    size_t active;        /* the part that is written */
};

/* A decoded record. Its entries are borrowed. */
struct record {
    uint64_t number;
    size_t size; /* in whole blocks */
    struct log_hard_state hard_state;
    uint64_t commit_hint;
    uint32_t flags;
    uint32_t entries_count;
    struct storage_reader entries;
};

static size_t whole_blocks(size_t size)
{
    return (size + JOURNAL_BLOCK_BYTES - 1) / JOURNAL_BLOCK_BYTES * JOURNAL_BLOCK_BYTES;
}

static bool is_empty(const struct part *part)
{
    return part->end == 0;
}

static void make_empty(struct part *part)
{
    part->end = part->entries_count = part->entries_bytes = 0;
    part->last = 0;
}

/* ---- records ---- */

static size_t record_size(const struct log_write *write)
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

static void encode(uint8_t *record, const struct log_write *write, uint64_t number, uint64_t salt)
{
    const struct log_hard_state *hard_state = write->hard_state;
    storage_put_u32(record, RECORD_FORM);
    storage_put_u64(record + 8, number);
    storage_put_u64(record + 32, hard_state == NULL ? 0 : hard_state->term);
    storage_put_u64(record + 40, hard_state == NULL ? 0 : hard_state->vote);
    storage_put_u64(record + 48, write->commit_hint);
    storage_put_u32(record + 56, hard_state == NULL ? 0 : FLAG_HARD_STATE);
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

/* For a record that is known to be sound. */
static struct record decode(const uint8_t *bytes)
{
    const size_t size = storage_get_u32(bytes + 4);
    return (struct record){
        .number = storage_get_u64(bytes + 8),
        .size = whole_blocks(size),
        .hard_state = {.term = storage_get_u64(bytes + 32), .vote = storage_get_u64(bytes + 40)},
        .commit_hint = storage_get_u64(bytes + 48),
        .flags = storage_get_u32(bytes + 56),
        .entries_count = storage_get_u32(bytes + 60),
        .entries = storage_reader_init(bytes + RECORD_HEAD_BYTES, size - RECORD_HEAD_BYTES),
    };
}

static struct log_entry next_entry(struct storage_reader *entries)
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

/* The number of the record that begins here; 0: none does. The rest of the record may be damaged. */
static uint64_t number_at(const struct log_journal *journal, const uint8_t *record)
{
    return storage_get_u32(record) == RECORD_FORM &&
                   storage_get_u64(record + 16) == checksum_of_name(record, journal->salt)
               ? storage_get_u64(record + 8)
               : 0;
}

/* Is the record that begins here sound? `room` is what the part has from here on. */
static bool is_whole(const struct log_journal *journal, const uint8_t *record, size_t room)
{
    const size_t size = storage_get_u32(record + 4);
    return size >= RECORD_HEAD_BYTES && size <= room &&
           storage_get_u64(record + 24) == checksum_of_all(record, size, journal->salt);
}

/* Adds a record that stands behind the others of the part. */
static void count_record(struct part *part, const struct record *record)
{
    part->last = record->number;
    part->end += record->size;
    part->entries_count += record->entries_count;
    part->entries_bytes += record->entries.size;
}

/* ---- opening ---- */

static struct log_journal *make_journal(const char *directory, uint64_t salt, size_t part_bytes)
{
    struct log_journal *journal = allocate_zeroed(1, sizeof *journal);
    int result = pthread_mutex_init(&journal->mutex, NULL);
    assert(result == 0);
    journal->directory = allocate_format("%s", directory);
    journal->salt = salt;
    journal->part_bytes = part_bytes;
    for (size_t i = 0; i < 2; i++) {
        struct part *part = &journal->parts[i];
        part->image = journal_file_make_blocks(part_bytes, &part->memory);
    }
    return journal;
}

enum storage_status log_journal_create(const char *directory, const struct log_journal_mark *mark,
                                       size_t bytes_max, struct log_journal **journal,
                                       struct storage_error *error)
{
    const size_t part_bytes = bytes_max / 2 / JOURNAL_BLOCK_BYTES * JOURNAL_BLOCK_BYTES;
    struct log_journal *created = make_journal(directory, mark->salt, part_bytes);
    enum storage_status status = STORAGE_OK;
    for (size_t i = 0; i < 2 && status == STORAGE_OK; i++) {
        status = journal_file_prepare(directory, mark->files[i], part_bytes, mark->salt,
                                      &created->parts[i].file, error);
    }
    if (status == STORAGE_OK) { /* their names may not be durable, if a kvd was killed that created them */
        status = storage_sync_directory(directory, error);
    }
    if (status != STORAGE_OK) {
        for (size_t i = 0; i < 2; i++) { /* the log needs their room on the disk */
            if (created->parts[i].file.path != NULL) {
                (void)unlink(created->parts[i].file.path);
            }
        }
        log_journal_close(created);
        return status;
    }
    created->number = mark->number;
    *journal = created;
    return STORAGE_OK;
}

void log_journal_close(struct log_journal *journal)
{
    if (journal == NULL) {
        return;
    }
    for (size_t i = 0; i < 2; i++) {
        journal_file_close(&journal->parts[i].file);
        free(journal->parts[i].memory);
    }
    pthread_mutex_destroy(&journal->mutex);
    free(journal->directory);
    free(journal);
}

/* ---- after a crash ---- */

/* Takes those records of a part that follow journal->number. */
static void take_records(struct log_journal *journal, size_t number_of_part)
{
    struct part *part = &journal->parts[number_of_part];
    while (part->end < journal->part_bytes) {
        const uint8_t *at = part->image + part->end;
        if (number_at(journal, at) != journal->number + 1 ||
            !is_whole(journal, at, journal->part_bytes - part->end)) {
            break;
        }
        const struct record record = decode(at);
        count_record(part, &record);
        journal->number = record.number;
        journal->active = number_of_part;
    }
}

/* Only the very last record can be torn. If there is a later one, this one was durable once, and
 * acknowledged. */
static enum storage_status check_rest(const struct log_journal *journal, const uint32_t files[2],
                                      struct storage_error *error)
{
    for (size_t i = 0; i < 2; i++) {
        for (size_t at = 0; at < journal->part_bytes; at += JOURNAL_BLOCK_BYTES) {
            if (number_at(journal, journal->parts[i].image + at) > journal->number + 1) {
                return storage_fail(error, STORAGE_CORRUPT,
                                    "%s, files journal-%u and journal-%u: record %llu is missing or damaged, "
                                    "and others follow it. " STORAGE_DAMAGED_ADVICE,
                                    journal->directory, files[0], files[1],
                                    (unsigned long long)journal->number + 1);
            }
        }
    }
    return STORAGE_OK;
}

enum storage_status log_journal_recover(const char *directory, const struct log_journal_mark *mark,
                                        struct log_journal **journal, struct storage_error *error)
{
    size_t bytes[2] = {0, 0};
    enum storage_status status = STORAGE_OK;
    for (size_t i = 0; i < 2 && status == STORAGE_OK; i++) {
        status = journal_file_measure(directory, mark->files[i], mark->salt, &bytes[i], error);
    }
    if (status == STORAGE_OK && bytes[0] != bytes[1]) {
        status = storage_fail(
            error, STORAGE_CORRUPT,
            "%s: the two files of the journal do not belong together. " STORAGE_DAMAGED_ADVICE, directory);
    }
    if (status != STORAGE_OK) {
        return status;
    }
    struct log_journal *opened = make_journal(directory, mark->salt, bytes[0]);
    for (size_t i = 0; i < 2 && status == STORAGE_OK; i++) {
        status = journal_file_read(directory, mark->files[i], opened->parts[i].image, bytes[i], error);
    }
    if (status == STORAGE_OK) {
        opened->number = mark->number;
        take_records(opened, 0); /* either part may be the older one */
        take_records(opened, 1);
        if (is_empty(&opened->parts[0])) {
            take_records(opened, 0);
        }
        status = check_rest(opened, mark->files, error);
    }
    if (status != STORAGE_OK) {
        log_journal_close(opened);
        return status;
    }
    *journal = opened;
    return STORAGE_OK;
}

/* ---- writing ---- */

/* The part that has room for a record of this size, or NULL. */
static struct part *choose_part(struct log_journal *journal, size_t size)
{
    struct part *active = &journal->parts[journal->active];
    const size_t other = 1 - journal->active;
    pthread_mutex_lock(&journal->mutex);
    bool has_room = size <= journal->part_bytes - active->end;
    if (!has_room && is_empty(&journal->parts[other]) && size <= journal->part_bytes) {
        journal->active = other;
        active = &journal->parts[other];
        has_room = true;
    }
    pthread_mutex_unlock(&journal->mutex);
    return has_room ? active : NULL;
}

enum storage_status log_journal_append(struct log_journal *journal, const struct log_write *write,
                                       struct storage_error *error)
{
    const size_t size = record_size(write);
    struct part *part = choose_part(journal, size);
    if (part == NULL) {
        return storage_fail(error, STORAGE_FULL, "%s: the journal has no room for another record",
                            journal->directory);
    }
    uint8_t *at = part->image + part->end;
    const struct journal_file *file = &part->file;
    encode(at, write, journal->number + 1, journal->salt);
    enum storage_status status =
        storage_write_at(file->descriptor, at, size, JOURNAL_BLOCK_BYTES + part->end, file->path, error);
    if (status == STORAGE_FULL) { /* some filesystems take new blocks even to write over old ones */
        return storage_fail(error, STORAGE_FAILED,
                            "%s: the disk is full, and nobody knows how much of a record was written",
                            file->path);
    }
    if (status != STORAGE_OK) {
        return status;
    }
    const struct record record = decode(at);
    pthread_mutex_lock(&journal->mutex);
    journal->number++;
    count_record(part, &record);
    pthread_mutex_unlock(&journal->mutex);
    return STORAGE_OK;
}

struct log_journal_mark log_journal_get_mark(const struct log_journal *journal, uint64_t number)
{
    return (struct log_journal_mark){
        .salt = journal->salt,
        .number = number,
        .files = {journal->parts[0].file.number, journal->parts[1].file.number},
    };
}

enum storage_status log_journal_check_places(const struct log_journal *journal, struct storage_error *error)
{
    enum storage_status status = STORAGE_OK;
    for (size_t i = 0; i < 2 && status == STORAGE_OK; i++) {
        const struct journal_file *file = &journal->parts[i].file;
        status = storage_check_place(file->descriptor, file->path, error);
    }
    return status;
}

size_t log_journal_bytes_max(const struct log_journal *journal)
{
    return 2 * journal->part_bytes;
}

uint32_t log_journal_filled(const struct log_journal *journal, uint32_t parts)
{
    return (uint32_t)(journal->parts[journal->active].end * parts / journal->part_bytes);
}

/* ---- moving ---- */

uint64_t log_journal_last(struct log_journal *journal, bool only_full)
{
    pthread_mutex_lock(&journal->mutex);
    const struct part *active = &journal->parts[journal->active];
    const struct part *full = &journal->parts[1 - journal->active];
    uint64_t last = !only_full && !is_empty(active) ? active->last : is_empty(full) ? 0 : full->last;
    pthread_mutex_unlock(&journal->mutex);
    return last;
}

/* Copies of both parts, the older one first. Their records stay until they are forgotten. */
static void get_parts(struct log_journal *journal, struct part parts[2])
{
    pthread_mutex_lock(&journal->mutex);
    parts[0] = journal->parts[1 - journal->active];
    parts[1] = journal->parts[journal->active];
    pthread_mutex_unlock(&journal->mutex);
}

/* Adds a record to `merged`. Where `write` has the same entries, or a hard state, that of `write` counts. */
static void merge_record(struct record *record, const struct log_write *write, struct log_write *merged,
                         struct log_entry *entries, struct log_hard_state *hard_state)
{
    for (uint32_t i = 0; i < record->entries_count; i++) {
        const struct log_entry entry = next_entry(&record->entries);
        if (write->entries_count == 0 || entry.id.index < write->entries[0].id.index) {
            entries[merged->entries_count++] = entry;
        }
    }
    if ((record->flags & FLAG_HARD_STATE) != 0 && write->hard_state == NULL) {
        *hard_state = record->hard_state;
        merged->hard_state = hard_state;
    }
    if (record->commit_hint > merged->commit_hint) {
        merged->commit_hint = record->commit_hint;
    }
}

struct log_entry *log_journal_merge(struct log_journal *journal, uint64_t last, const struct log_write *write,
                                    struct log_write *merged, struct log_hard_state *hard_state)
{
    struct part parts[2];
    get_parts(journal, parts);
    size_t count = parts[0].entries_count + parts[1].entries_count + write->entries_count + 1;
    struct log_entry *entries = allocate(count * sizeof *entries);
    *merged = *write;
    merged->entries = entries;
    merged->entries_count = 0;
    for (size_t i = 0; i < 2; i++) {
        for (size_t at = 0; at < parts[i].end;) {
            struct record record = decode(parts[i].image + at);
            at += record.size;
            if (record.number <= last) {
                merge_record(&record, write, merged, entries, hard_state);
            }
        }
    }
    if (write->entries_count > 0) {
        memcpy(entries + merged->entries_count, write->entries, write->entries_count * sizeof *entries);
        merged->entries_count += write->entries_count;
    }
    return entries;
}

void log_journal_forget(struct log_journal *journal, uint64_t last)
{
    pthread_mutex_lock(&journal->mutex);
    for (size_t i = 0; i < 2; i++) {
        struct part *part = &journal->parts[i];
        if (!is_empty(part) && part->last <= last) {
            make_empty(part);
        }
    }
    pthread_mutex_unlock(&journal->mutex);
}

/* ---- keeping the full file ---- */

static bool may_stay(const struct log_entry *entry)
{
    return entry->size >= KEPT_ENTRY_BYTES_MIN && entry->type != LOG_ENTRY_MEMBERSHIP;
}

struct kept_file log_journal_get_full(struct log_journal *journal)
{
    struct part parts[2];
    get_parts(journal, parts);
    struct kept_file full = {.number = parts[0].file.number};
    for (size_t at = 0; at < parts[0].end;) {
        struct record record = decode(parts[0].image + at);
        at += record.size;
        for (uint32_t i = 0; i < record.entries_count; i++) {
            const struct log_entry entry = next_entry(&record.entries);
            full.entries_bytes += may_stay(&entry) ? entry.size : 0;
            full.last_index = entry.id.index;
        }
    }
    return full;
}

bool log_journal_get_place(struct log_journal *journal, const struct log_entry *entry,
                           struct kept_place *place)
{
    struct part parts[2];
    get_parts(journal, parts);
    const size_t offset = (size_t)(entry->bytes - parts[0].image);
    *place = (struct kept_place){.file = parts[0].file.number,
                                 .offset = (uint32_t)(JOURNAL_BLOCK_BYTES + offset),
                                 .size = entry->size};
    return may_stay(entry);
}

void log_journal_replace_full(struct log_journal *journal, const struct journal_file *file)
{
    pthread_mutex_lock(&journal->mutex);
    struct part *full = &journal->parts[1 - journal->active];
    struct journal_file before = full->file;
    full->file = *file;
    make_empty(full);
    pthread_mutex_unlock(&journal->mutex);
    journal_file_close(&before);
}

/* ---- reading ---- */

void log_journal_count_entries(struct log_journal *journal, uint64_t *count, uint64_t *bytes)
{
    struct part parts[2];
    get_parts(journal, parts);
    *count = parts[0].entries_count + parts[1].entries_count;
    *bytes = parts[0].entries_bytes + parts[1].entries_bytes;
}

/* Where the record begins that has entry `first`, or the next one up to `last`. The end of the part: none
 * has. */
static size_t find_entry(const struct part *part, uint64_t first, uint64_t last)
{
    size_t at = 0;
    while (at < part->end) {
        struct record record = decode(part->image + at);
        const uint64_t begin = record.entries_count > 0 ? next_entry(&record.entries).id.index : 0;
        if (begin + record.entries_count > first) {
            return begin <= last ? at : part->end;
        }
        at += record.size;
    }
    return at;
}

void log_journal_copy(struct log_journal *journal, uint64_t first, uint64_t last, size_t bytes_max,
                      struct log_journal_copy *copy)
{
    *copy = (struct log_journal_copy){0};
    pthread_mutex_lock(&journal->mutex); /* so that no part is forgotten and written anew meanwhile */
    for (size_t i = 0; i < 2 && copy->size < bytes_max; i++) {
        const struct part *part = &journal->parts[i == 0 ? 1 - journal->active : journal->active];
        size_t begin = copy->size > 0 ? 0 : find_entry(part, first, last);
        size_t end = begin;
        while (end < part->end && copy->size + (end - begin) < bytes_max) {
            end += decode(part->image + end).size;
        }
        if (begin < end) {
            copy->records = allocate_resized(copy->records, copy->size + (end - begin), 1);
            memcpy(copy->records + copy->size, part->image + begin, end - begin);
            copy->size += end - begin;
        }
    }
    pthread_mutex_unlock(&journal->mutex);
}

void log_journal_copy_visit(const struct log_journal_copy *copy, uint64_t number, uint64_t first,
                            bool (*visit)(void *context, const struct log_entry *entry), void *context)
{
    for (size_t at = 0; at < copy->size;) {
        struct record record = decode(copy->records + at);
        at += record.size;
        for (uint32_t i = 0; i < record.entries_count && record.number > number; i++) {
            const struct log_entry entry = next_entry(&record.entries);
            if (entry.id.index >= first && !visit(context, &entry)) {
                return;
            }
        }
    }
}
