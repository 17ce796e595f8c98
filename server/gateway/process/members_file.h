/* members_file.h: keeps the members beside the state file (stored_members.h).
 *
 * A thread writes the file, so that no request waits for the disk.
 */
#ifndef MEMBERS_FILE_H
#define MEMBERS_FILE_H

#include "gateway.h"
#include "loop.h"

#include <pthread.h>
#include <stdatomic.h>

/* {0}: there is no file. */
struct members_file {
    const struct loop *loop;
    char *path;
    struct stored_members wanted;
    bool is_due; /* the file may differ from those */
    bool has_failed, is_writing;
    uint64_t retry_ms;
    pthread_t thread;
    atomic_bool is_done;
    /* The thread's, while it writes: */
    struct stored_members written;
    enum storage_status status;
    struct storage_error error;
};

/* Before a missing state file is created: whoever deletes that one wants the gateway to forget all. It sets
 * the members of the options. A file that cannot be used only gets a warning. */
void members_file_open(struct members_file *file, const struct loop *loop, const char *state_path,
                       struct gateway_options *options);
/* False: there is no file, or it cannot be written. */
bool members_file_keep(struct members_file *file, const struct stored_members *members);
/* Each turn. */
void members_file_tick(struct members_file *file);
/* It waits until the last members are written. */
void members_file_close(struct members_file *file);

#endif
