/* log_journal.c: see log_journal.h.
 *
 * Each of the two files is a part. A part has an image in memory: records are encoded there, written from
 * there, and read there until LMDB has them.
 *
 * One part is written until it is full. Then the other one is, if LMDB has all of its records.
 */
#include "log_journal.h"

#include "allocate.h"
#include "journal_record.h"
#include "storage_error.h"
#include "storage_file.h"

#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

enum { KEPT_ENTRY_BYTES_MIN = 256 }; /* a smaller one is copied: where it is takes 48 bytes as well */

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

static bool is_empty(const struct part *part)
{
    return part->end == 0;
}

static void make_empty(struct part *part)
{
    part->end = part->entries_count = part->entries_bytes = 0;
    part->last = 0;
}

/* Adds a record that stands behind the others of the part. */
static void count_record(struct part *part, const struct journal_record *record)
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
        if (journal_record_number_at(journal->salt, at) != journal->number + 1 ||
            !journal_record_is_whole(journal->salt, at, journal->part_bytes - part->end)) {
            break;
        }
        const struct journal_record record = journal_record_decode(at);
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
            if (journal_record_number_at(journal->salt, journal->parts[i].image + at) > journal->number + 1) {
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

bool log_journal_is_in_doubt(const struct log_journal *journal)
{
    for (size_t i = 0; i < 2; i++) {
        const struct part *part = &journal->parts[i];
        const size_t room = journal->part_bytes - part->end;

        if (room > 0 &&
            journal_record_has_trace(journal->salt, part->image + part->end, room, journal->number + 1)) {
            return true;
        }
    }
    return false;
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

static enum storage_status append_to(struct log_journal *journal, struct part *part,
                                     const struct log_write *write, struct storage_error *error)
{
    const size_t size = journal_record_size(write);
    uint8_t *at = part->image + part->end;
    const struct journal_file *file = &part->file;
    journal_record_encode(at, write, journal->number + 1, journal->salt);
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
    const struct journal_record record = journal_record_decode(at);
    pthread_mutex_lock(&journal->mutex);
    journal->number++;
    count_record(part, &record);
    pthread_mutex_unlock(&journal->mutex);
    return STORAGE_OK;
}

/* Nobody can tell whether a last record that cannot be read was ever whole. The other members can settle
 * that for entries, but not for a vote. So a hard state is written twice before it counts. */
enum storage_status log_journal_append(struct log_journal *journal, const struct log_write *write,
                                       struct storage_error *error)
{
    const struct log_write again = {.hard_state = write->hard_state};
    struct part *part = choose_part(
        journal, journal_record_size(write) + (again.hard_state == NULL ? 0 : journal_record_size(&again)));

    if (part == NULL) {
        return storage_fail(error, STORAGE_FULL, "%s: the journal has no room for another record",
                            journal->directory);
    }
    const enum storage_status status = append_to(journal, part, write, error);
    return status != STORAGE_OK || again.hard_state == NULL ? status
                                                            : append_to(journal, part, &again, error);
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
static void merge_record(struct journal_record *record, const struct log_write *write,
                         struct log_write *merged, struct log_entry *entries,
                         struct log_hard_state *hard_state)
{
    for (uint32_t i = 0; i < record->entries_count; i++) {
        const struct log_entry entry = journal_record_next_entry(&record->entries);
        if (write->entries_count == 0 || entry.id.index < write->entries[0].id.index) {
            entries[merged->entries_count++] = entry;
        }
    }
    if ((record->flags & JOURNAL_RECORD_HAS_HARD_STATE) != 0 && write->hard_state == NULL) {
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
            struct journal_record record = journal_record_decode(parts[i].image + at);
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
        struct journal_record record = journal_record_decode(parts[0].image + at);
        at += record.size;
        for (uint32_t i = 0; i < record.entries_count; i++) {
            const struct log_entry entry = journal_record_next_entry(&record.entries);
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
        struct journal_record record = journal_record_decode(part->image + at);
        const uint64_t begin =
            record.entries_count > 0 ? journal_record_next_entry(&record.entries).id.index : 0;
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
            end += journal_record_decode(part->image + end).size;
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
        struct journal_record record = journal_record_decode(copy->records + at);
        at += record.size;
        for (uint32_t i = 0; i < record.entries_count && record.number > number; i++) {
            const struct log_entry entry = journal_record_next_entry(&record.entries);
            if (entry.id.index >= first && !visit(context, &entry)) {
                return;
            }
        }
    }
}
