/* disk_job.c: see disk_job.h. disk_job_run() is the only code of a replica that runs on other threads. */
#include "disk_job.h"

#include "allocate.h"
#include "storage_error.h"

#include <assert.h>
#include <malloc.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* raft/ and storage/log/ know nothing of each other. Here their numbers are compared. */
_Static_assert((int)RAFT_ENTRY_MEMBERSHIP == (int)LOG_ENTRY_MEMBERSHIP,
               "the log finds memberships by their type");
_Static_assert((int)RAFT_NODES_MAX == (int)LOG_MEMBERS_MAX, "an identity holds all that may form a cluster");

struct disk_job *disk_job_create(enum disk_job_kind kind, struct log_store *log)
{
    struct disk_job *job = allocate_zeroed(1, sizeof *job);
    job->kind = kind;
    job->log = log;
    job->file = -1;
    switch (kind) {
    case DISK_JOB_LOG_WRITE:
    case DISK_JOB_IDENTITY:
    case DISK_JOB_LOG_SETTLE:
        job->queue = DISK_QUEUE_LOG;
        break;
    case DISK_JOB_CHECKPOINT:
    case DISK_JOB_MAP_ROOM:
    case DISK_JOB_MAP_SCRUB:
    case DISK_JOB_MAP_COUNT:
    case DISK_JOB_SPARE_MEMORY:
    case DISK_JOB_COMPACTION_STEP:
    case DISK_JOB_COMPACTION_END:
        job->queue = DISK_QUEUE_MAP;
        break;
    case DISK_JOB_LOG_READ:
    case DISK_JOB_LOG_SCRUB:
    case DISK_JOB_LOG_MOVE:
    case DISK_JOB_PLACES:
        job->queue = DISK_QUEUE_READ;
        break;
    case DISK_JOB_PAGES:
        job->queue = DISK_QUEUE_PAGES;
        break;
    }
    return job;
}

void disk_job_destroy(struct disk_job *job)
{
    if (job == NULL) {
        return;
    }
    for (uint32_t i = 0; i < job->entries_count; i++) {
        raft_payload_unref(job->entries[i].payload);
    }
    if (job->file >= 0) {
        (void)close(job->file);
    }
    page_list_deinit(&job->pages);
    free(job->entries);
    free(job->log_entries);
    free(job);
}

static void run_log_write(struct disk_job *job)
{
    free(job->log_entries); /* of an earlier try */
    job->log_entries = NULL;
    if (job->entries_count > 0) {
        job->log_entries = allocate_zeroed(job->entries_count, sizeof *job->log_entries);
    }
    for (uint32_t i = 0; i < job->entries_count; i++) {
        const struct raft_entry *entry = &job->entries[i];
        job->log_entries[i] = (struct log_entry){
            .id = {.term = entry->id.term, .index = entry->id.index},
            .type = (uint32_t)entry->type,
            .bytes = entry->payload == NULL ? NULL : entry->payload->bytes,
            .size = raft_entry_bytes(entry),
        };
    }
    job->write.entries = job->log_entries;
    job->write.entries_count = job->entries_count;
    if (job->installs && !job->installed) {
        job->install.hard_state = job->write.hard_state;
        job->status = log_store_install(job->log, &job->install, &job->error);
        job->installed = job->status == STORAGE_OK;
    }
    if (!job->installs || job->installed) {
        job->status = log_store_write(job->log, &job->write, &job->error);
    }
    if (job->status == STORAGE_OK) {
        log_store_get_state(job->log, &job->log_state);
    }
    log_store_get_space(job->log, &job->space);
}

static void collect_entry(void *context, const struct log_entry *read)
{
    struct disk_job *job = context;
    job->entries =
        allocate_reserve(job->entries, &job->entries_capacity, job->entries_count + 1, sizeof *job->entries);
    struct raft_entry *entry = &job->entries[job->entries_count++];
    *entry = (struct raft_entry){
        .id = {.term = read->id.term, .index = read->id.index},
        .type = (enum raft_entry_type)read->type,
    };
    if (entry->type != RAFT_ENTRY_NOOP) {
        entry->payload = raft_payload_copy(read->bytes, read->size);
    }
}

static void run_log_scrub(struct disk_job *job)
{
    if (job->scrub.reads_disk) {
        log_scrub_drop_cached_pages(job->log);
    }
    log_scrub_run(job->log, job->scrub_from, job->scrub.work_bytes_max, &job->log_slice);
}

void disk_job_run(struct disk_job *job)
{
    storage_set_part_in_use(job->queue == DISK_QUEUE_LOG || job->queue == DISK_QUEUE_READ ? STORAGE_PART_LOG
                                                                                          : STORAGE_PART_MAP);
    switch (job->kind) {
    case DISK_JOB_LOG_WRITE:
        run_log_write(job);
        break;
    case DISK_JOB_IDENTITY:
        job->status = job->promises.count > 0
                          ? log_store_write_promises(job->log, &job->promises, &job->error)
                          : log_store_write_identity(job->log, &job->identity, &job->error);
        break;
    case DISK_JOB_CHECKPOINT:
        job->status = map_checkpoint_write(job->checkpoint, &job->error);
        map_get_space(job->map, &job->space);
        break;
    case DISK_JOB_MAP_ROOM:
        job->status = map_reserve_room(job->map, &job->room, &job->error);
        map_get_space(job->map, &job->space);
        break;
    case DISK_JOB_LOG_SCRUB:
        run_log_scrub(job);
        break;
    case DISK_JOB_LOG_MOVE:
        job->status = log_store_move_journal(job->log, &job->write, &job->error);
        log_store_get_state(job->log, &job->log_state);
        break;
    case DISK_JOB_LOG_SETTLE:
        job->status = log_store_settle(job->log, &job->error);
        break;
    case DISK_JOB_MAP_SCRUB:
        job->status = map_scrub_check(job->map, &job->scrub, &job->map_slice, &job->error);
        break;
    case DISK_JOB_MAP_COUNT:
        job->status = map_count_some(job->map, job->room.pages, &job->error);
        break;
    case DISK_JOB_SPARE_MEMORY:
        map_free_spare_pages(job->map);
        log_store_free_spare_pages(job->log);
        (void)malloc_trim(0);
        break;
    case DISK_JOB_COMPACTION_STEP:
        job->status = map_compaction_step(job->compaction, job->step_bytes, &job->progress, &job->error);
        break;
    case DISK_JOB_COMPACTION_END:
        job->status = map_compaction_end(job->compaction, &job->error);
        break;
    case DISK_JOB_PLACES:
        job->status = data_directory_check_places(job->directory, job->log, job->map, &job->error);
        break;
    case DISK_JOB_PAGES:
        page_list_read(&job->pages, job->file);
        break;
    case DISK_JOB_LOG_READ:
        assert(job->entries_count == 0);
        job->status = log_store_read(job->log, job->read.first_index, job->read.last_index,
                                     job->read.bytes_max, collect_entry, job, &job->error);
        break;
    }
}
