/* salvaged_log.c: see salvaged_log.h. The log is what its tables have, and then the journal's records. */
#include "salvaged_log.h"

#include "allocate.h"
#include "journal_file.h"
#include "journal_record.h"
#include "lmdb_raw.h"
#include "log_record.h"
#include "log_store_internal.h"
#include "minimum.h"
#include "storage_error.h"
#include "storage_file.h"
#include "storage_record.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>

enum { JOURNAL_FILE_BYTES_MAX = 64 << 20, STATE_NUMBERS = 5 };

struct journal_image {
    uint8_t *bytes;
    size_t size;
    uint64_t first_number; /* of the records that the tables lack; UINT64_MAX: it has none */
};

struct salvaged_log {
    char *directory;
    struct lmdb_raw *file;
    struct lmdb_raw_table entries;
    struct salvaged_log_facts facts;
    uint64_t salt, moved_number; /* of the journal; the last record that is in the tables */
    struct journal_image images[2];
};

/* ---- the table `state` ---- */

struct state_search {
    const char *name;
    uint64_t numbers[STATE_NUMBERS]; /* with which its body begins */
    bool is_found;
};

/* The checksum covers the name, so the key may be damaged. */
static void search_state(void *context, const struct lmdb_raw_leaf *leaf)
{
    struct state_search *search = context;
    for (size_t i = 0; i < leaf->count && !search->is_found; i++) {
        struct storage_error ignored;
        const uint8_t *body = NULL;
        size_t size = 0;
        MDB_val key, value;
        search->is_found = lmdb_raw_get(leaf, i, &key, &value) &&
                           storage_record_open(value.mv_data, value.mv_size, "", search->name, LOG_STATE_FORM,
                                               &body, &size, &ignored) == STORAGE_OK;
        if (search->is_found) {
            memcpy(search->numbers, body, min_u64(size, sizeof search->numbers));
        }
    }
}

static struct state_search read_state(const struct salvaged_log *log, const char *name)
{
    struct state_search search = {.name = name};
    const struct lmdb_raw_table table = lmdb_raw_find_table(log->file, "state", false);
    lmdb_raw_walk(log->file, &table, &(struct lmdb_raw_walk){.visit = search_state, .context = &search});
    return search;
}

/* ---- the journal ---- */

/* A block that cannot be read stays zeros. False: there is such a block, or the file is not whole. */
static bool read_image(const struct salvaged_log *log, uint32_t number, struct journal_image *image)
{
    char *path = journal_file_path(log->directory, number);
    const int file = open(path, O_RDONLY | O_CLOEXEC);
    struct stat information;
    struct storage_error ignored;
    size_t room;
    bool is_whole = journal_file_measure(log->directory, number, log->salt, &room, &ignored) == STORAGE_OK;
    if (file >= 0 && fstat(file, &information) == 0) {
        image->size = min_u64((uint64_t)information.st_size, JOURNAL_FILE_BYTES_MAX) / JOURNAL_BLOCK_BYTES *
                      JOURNAL_BLOCK_BYTES;
        image->bytes = allocate_zeroed(1, image->size);
    }
    image->first_number = UINT64_MAX;
    for (size_t at = 0; at < image->size; at += JOURNAL_BLOCK_BYTES) {
        is_whole = storage_read_all(file, image->bytes + at, JOURNAL_BLOCK_BYTES, at) == 0 && is_whole;
        const uint64_t found = journal_record_number_at(log->salt, image->bytes + at);
        image->first_number =
            found > log->moved_number ? min_u64(found, image->first_number) : image->first_number;
    }
    storage_close_file(file);
    free(path);
    return is_whole;
}

/* A log that has never had a journal has no record of it. */
static void open_journal(struct salvaged_log *log)
{
    const struct state_search mark = read_state(log, LOG_STATE_JOURNAL);
    log->salt = mark.numbers[0];
    log->moved_number = mark.numbers[1];
    log->facts.may_lack_end |= !mark.is_found && read_state(log, LOG_STATE_FORMAT).numbers[0] != LOG_FORMAT;
    for (size_t i = 0; i < 2 && log->salt != 0; i++) {
        log->facts.may_lack_end |= !read_image(log, (uint32_t)mark.numbers[2 + i], &log->images[i]);
    }
    if (log->images[1].first_number < log->images[0].first_number) {
        const struct journal_image older = log->images[1];
        log->images[1] = log->images[0];
        log->images[0] = older;
    }
}

/* ---- entries ---- */

struct reading {
    struct salvaged_log *log;
    uint64_t next;            /* no entry before it is wanted */
    struct log_entry_id last; /* that was visited */
    uint64_t commit;
    bool has_broken_end; /* something that cannot be read follows `last` */
    struct kept_reader kept;
    void (*visit)(void *context, const struct log_entry *entry);
    void *context;
};

static void take_entry(struct reading *reading, const struct log_entry *entry)
{
    if (entry->id.index >= reading->next && entry->id.term >= reading->last.term) {
        reading->next = entry->id.index + 1;
        reading->last = entry->id;
        reading->has_broken_end = false;
        if (reading->visit != NULL) {
            reading->visit(reading->context, entry);
        }
    }
}

static bool decode_entry(struct reading *reading, const MDB_val *key, const MDB_val *value,
                         struct log_entry *entry)
{
    const uint64_t index = key->mv_size == sizeof index ? storage_get_u64(key->mv_data) : 0;
    struct kept_place place;
    if (!log_record_get_place(value->mv_data, value->mv_size, index, &place)) {
        return log_record_decode(value->mv_data, value->mv_size, index, entry);
    }
    return kept_reader_read(&reading->kept, reading->log->directory, &place) == 0 &&
           log_record_decode_kept(value->mv_data, index, reading->kept.bytes, place.size, entry);
}

static void read_leaf(void *context, const struct lmdb_raw_leaf *leaf)
{
    struct reading *reading = context;
    for (size_t i = 0; i < leaf->count; i++) {
        struct log_entry entry;
        MDB_val key, value;
        if (lmdb_raw_get(leaf, i, &key, &value) && lmdb_raw_is_in_bounds(leaf, &key) &&
            decode_entry(reading, &key, &value, &entry)) {
            take_entry(reading, &entry);
        }
    }
}

/* *number: the last record that was seen. */
static void read_records(struct reading *reading, const struct journal_image *image, uint64_t *number)
{
    const uint64_t salt = reading->log->salt;
    for (size_t at = 0; at < image->size; at += JOURNAL_BLOCK_BYTES) {
        const uint8_t *bytes = image->bytes + at;
        const uint64_t found = journal_record_number_at(salt, bytes);
        if (found <= *number || !journal_record_is_whole(salt, bytes, image->size - at)) {
            reading->has_broken_end |=
                found > *number || journal_record_has_trace(salt, bytes, image->size - at, *number + 1);
            continue;
        }
        struct journal_record record = journal_record_decode(bytes);
        reading->has_broken_end |= found != *number + 1;
        reading->commit = max_u64(reading->commit, record.commit_hint);
        *number = found;
        for (uint32_t i = 0; i < record.entries_count; i++) {
            const struct log_entry entry = journal_record_next_entry(&record.entries);
            take_entry(reading, &entry);
        }
    }
}

static void read_all(struct reading *reading)
{
    struct salvaged_log *log = reading->log;
    uint64_t first = reading->next, number = log->moved_number;
    lmdb_raw_walk(
        log->file, &log->entries,
        &(struct lmdb_raw_walk){.first = {sizeof first, &first}, .visit = read_leaf, .context = reading});
    kept_reader_deinit(&reading->kept);
    read_records(reading, &log->images[0], &number);
    read_records(reading, &log->images[1], &number);
}

void salvaged_log_read(struct salvaged_log *log, uint64_t first,
                       void (*visit)(void *context, const struct log_entry *entry), void *context)
{
    read_all(&(struct reading){.log = log, .next = first, .visit = visit, .context = context});
}

/* ---- opening ---- */

/* The tables say how many entries they have, so a lost last one shows. */
static void find_end(struct salvaged_log *log)
{
    struct salvaged_log_facts *facts = &log->facts;
    const struct state_search base = read_state(log, LOG_STATE_BASE);
    const uint64_t left_over = read_state(log, LOG_STATE_LEFT_OVER).numbers[0];
    const uint64_t before = left_over != 0 ? left_over - 1 : base.numbers[1];
    struct reading reading = {.log = log,
                              .next = base.numbers[1] + 1,
                              .last = {.term = base.numbers[0], .index = base.numbers[1]},
                              .commit = read_state(log, LOG_STATE_COMMIT_HINT).numbers[0]};
    facts->first_index = base.is_found ? reading.next : 0;
    read_all(&reading);
    facts->last = reading.last;
    facts->commit = reading.commit;
    facts->may_lack_end |=
        !base.is_found || log->entries.root == 0 || reading.has_broken_end ||
        reading.last.index < max_u64(before + log->entries.records_count, reading.commit) ||
        read_state(log, LOG_STATE_DOUBT).numbers[0] != 0;
}

enum storage_status salvaged_log_open(const char *directory, struct salvaged_log **log,
                                      struct storage_error *error)
{
    struct salvaged_log *opened = allocate_zeroed(1, sizeof *opened);
    opened->directory = allocate_format("%s", directory);
    const enum storage_status status = lmdb_raw_open(directory, false, &opened->file, error);
    if (status != STORAGE_OK) {
        salvaged_log_close(opened);
        return status;
    }
    const struct state_search identity = read_state(opened, LOG_STATE_IDENTITY);
    opened->facts =
        (struct salvaged_log_facts){.node_id = identity.numbers[0],
                                    .cluster_id = {identity.numbers[3], identity.numbers[4]},
                                    .map_generation = read_state(opened, LOG_STATE_MAP_GENERATION).numbers[0],
                                    .may_lack_end = !lmdb_raw_has_both_heads(opened->file)};
    opened->entries = lmdb_raw_find_table(opened->file, "entries", true);
    open_journal(opened);
    find_end(opened);
    *log = opened;
    return STORAGE_OK;
}

bool salvaged_log_find_cluster(const char *directory, uint64_t cluster_id[2])
{
    struct state_search identity = {0};
    for (int is_older = 0; is_older < 2 && !identity.is_found; is_older++) {
        struct salvaged_log log = {0};
        struct storage_error ignored;
        if (lmdb_raw_open(directory, is_older, &log.file, &ignored) == STORAGE_OK) {
            identity = read_state(&log, LOG_STATE_IDENTITY);
            lmdb_raw_close(log.file);
        }
    }
    memcpy(cluster_id, &identity.numbers[3], 2 * sizeof *cluster_id);
    return (cluster_id[0] | cluster_id[1]) != 0;
}

void salvaged_log_close(struct salvaged_log *log)
{
    if (log != NULL) {
        lmdb_raw_close(log->file);
        free(log->images[0].bytes);
        free(log->images[1].bytes);
        free(log->directory);
        free(log);
    }
}

const struct salvaged_log_facts *salvaged_log_get_facts(const struct salvaged_log *log)
{
    return &log->facts;
}
