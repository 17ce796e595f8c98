/* members_file.c: see members_file.h. */
#include "members_file.h"

#include "allocate.h"
#include "log_line.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

enum { RETRY_MS = 5000 };

static void warn(const struct members_file *file, const char *event)
{
    struct log_fields fields = {0};
    log_fields_add_text(&fields, "reason", file->error.text);
    log_event(file->loop->log, REPLICA_LOG_WARNING, event, fields.text);
}

void members_file_open(struct members_file *file, const struct loop *loop, const char *state_path,
                       struct gateway_options *options)
{
    uint64_t given_hash = 0;
    for (uint32_t i = 0; i < options->nodes_count; i++) {
        given_hash += stored_members_hash_address(options->nodes[i].host, options->nodes[i].port);
    }
    file->loop = loop;
    file->path = allocate_format("%s.members", state_path);
    if (access(state_path, F_OK) != 0 && errno == ENOENT) {
        (void)unlink(file->path);
    }
    if (stored_members_load(&file->wanted, file->path, given_hash, &file->error) != STORAGE_OK) {
        warn(file, "members-not-loaded");
    }
    options->members = file->wanted;
}

bool members_file_keep(struct members_file *file, const struct stored_members *members)
{
    if (file->path == NULL) {
        return false;
    }
    struct stored_members wanted = *members;
    wanted.given_hash = file->wanted.given_hash;
    file->is_due |= !stored_members_are_equal(&wanted, &file->wanted);
    file->wanted = wanted;
    return !file->has_failed;
}

static void *write_file(void *context)
{
    struct members_file *file = context;
    file->status = stored_members_save(&file->written, file->path, &file->error);
    atomic_store(&file->is_done, true);
    return NULL;
}

static void begin_write(struct members_file *file)
{
    sigset_t all, before;
    file->written = file->wanted;
    atomic_store(&file->is_done, false);
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_BLOCK, &all, &before); /* signals are for the loop */
    file->is_writing = pthread_create(&file->thread, NULL, write_file, file) == 0;
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    file->is_due = false;
}

static void end_write(struct members_file *file)
{
    if (file->is_writing) {
        (void)pthread_join(file->thread, NULL);
    } else {
        (void)write_file(file); /* the system had no thread for it */
    }
    if (file->status != STORAGE_OK && !file->has_failed) {
        warn(file, "members-not-stored");
    }
    file->is_writing = false;
    file->has_failed = file->status != STORAGE_OK;
    file->is_due |= file->has_failed;
    file->retry_ms = file->has_failed ? file->loop->now_ms + RETRY_MS : 0;
}

void members_file_tick(struct members_file *file)
{
    if (file->is_writing && atomic_load(&file->is_done)) {
        end_write(file);
    } else if (!file->is_writing && file->is_due && file->loop->now_ms >= file->retry_ms) {
        begin_write(file);
        if (!file->is_writing) {
            end_write(file);
        }
    }
}

void members_file_close(struct members_file *file)
{
    if (file->is_writing) {
        end_write(file);
    }
    if (file->is_due) {
        begin_write(file);
        end_write(file);
    }
    free(file->path);
}
