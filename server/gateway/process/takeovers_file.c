/* takeovers_file.c: see takeovers_file.h. */
#include "takeovers_file.h"

#include "log_line.h"
#include "storage_error.h"
#include "storage_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    RETRY_MS = 5000,
    ID_LINE_BYTES = CLUSTER_ID_DIGITS + 1,
    TEXT_BYTES = 2 * sizeof(struct replaced_clusters),
};

static void warn(const struct takeovers_file *file, const char *event, const char *reason)
{
    struct log_fields fields = {0};
    log_fields_add_text(&fields, "reason", reason);
    log_fields_add_text(&fields, "advice",
                        "after a restart, the gateway may return to a cluster that was taken over. Set "
                        "state-file to a file that it can write");
    log_event(file->loop->log, REPLICA_LOG_WARNING, event, fields.text);
}

/* ---- a list of ids in a file ---- */

struct list_file {
    const char *path;
    int flags; /* of open() */
};

/* Others may be able to write to the working directory. So no link is followed there. */
static const struct list_file SHARED = {GATEWAY_TAKEOVERS_FILE, O_NOFOLLOW};

/* It does not wait for a pipe. */
static int open_list(struct list_file list, int flags)
{
    return open(list.path, list.flags | flags | O_NONBLOCK | O_CLOEXEC, 0644);
}

/* The newest ids are at the end. What is no id, as after a crash, does not spoil the rest. */
static bool read_end(int opened, char text[TEXT_BYTES])
{
    const off_t end = lseek(opened, 0, SEEK_END);
    const ssize_t size =
        end < 0 ? -1 : pread(opened, text, TEXT_BYTES - 1, end < TEXT_BYTES ? 0 : end - (TEXT_BYTES - 1));
    for (ssize_t i = 0; i < size; i++) {
        text[i] = text[i] == '\0' ? (char)' ' : text[i];
    }
    text[size < 0 ? 0 : size] = '\0';
    return size >= 0;
}

/* A missing file has no text. */
static enum storage_status load_list(struct list_file list, char text[TEXT_BYTES],
                                     struct storage_error *error)
{
    text[0] = '\0';
    const int opened = open_list(list, O_RDONLY);
    const enum storage_status status = (opened >= 0 ? read_end(opened, text) : errno == ENOENT)
                                           ? STORAGE_OK
                                           : storage_fail_errno(error, list.path, "read it");
    storage_close_file(opened);
    return status;
}

/* Each id is one write, which those of other gateways cannot split. */
static bool append_missing(int opened, const char *ids)
{
    char text[TEXT_BYTES], line[1 + ID_LINE_BYTES + 1];
    struct replaced_clusters stored = {{0}};
    bool is_sound = read_end(opened, text);
    const bool is_torn = text[0] != '\0' && text[strlen(text) - 1] != '\n';
    (void)replaced_clusters_learn(&stored, text, "");
    for (const char *id = ids; *id != '\0' && is_sound; id += ID_LINE_BYTES) {
        const int size = snprintf(line, sizeof line, "%s%.*s", is_torn ? "\n" : "", ID_LINE_BYTES, id);
        is_sound = replaced_clusters_have(&stored, id) || write(opened, line, (size_t)size) == size;
    }
    return is_sound;
}

static enum storage_status store_list(struct list_file list, const char *ids, struct storage_error *error)
{
    const int opened = open_list(list, O_RDWR | O_APPEND | O_CREAT);
    const enum storage_status status = opened >= 0 && append_missing(opened, ids) && fsync(opened) == 0
                                           ? storage_sync_parent(list.path, error)
                                           : storage_fail_errno(error, list.path, "write it");
    storage_close_file(opened);
    return status;
}

/* ---- the start ---- */

/* True: it has added an id. A gateway with a state file does not depend on this one, and does not warn. */
static bool load_shared(const struct takeovers_file *file, struct replaced_clusters *replaced)
{
    char text[TEXT_BYTES];
    struct storage_error error;
    const bool is_needed = file->state_path[0] == '\0';
    if (load_list(SHARED, text, &error) != STORAGE_OK && is_needed) {
        warn(file, "state-not-loaded", error.text);
    }
    if (is_needed && access(access(SHARED.path, F_OK) == 0 ? SHARED.path : ".", W_OK) != 0) {
        warn(file, "state-not-stored", GATEWAY_TAKEOVERS_FILE " cannot be written in the working directory");
    }
    return replaced_clusters_learn(replaced, text, "");
}

/* A missing file is created, so that a wrong path shows now, and not at a takeover. */
static bool load_state(const char *path, struct replaced_clusters *replaced)
{
    char text[TEXT_BYTES];
    struct storage_error error;
    struct stat file;
    enum storage_status status = load_list((struct list_file){.path = path}, text, &error);
    if (status == STORAGE_OK && !replaced_clusters_is_list(text)) {
        status = storage_fail(&error, STORAGE_INCOMPATIBLE,
                              "%s is not a list of cluster ids, of 32 digits each", path);
    } else if (status == STORAGE_OK && lstat(path, &file) != 0) {
        status = storage_replace_text(path, "", &error);
    } else if (status == STORAGE_OK &&
               (stat(path, &file) != 0 || !S_ISREG(file.st_mode) || access(path, W_OK) != 0)) {
        status = storage_fail(&error, STORAGE_FAILED, "%s is not a file that can be written", path);
    }
    (void)replaced_clusters_learn(replaced, text, "");
    if (status != STORAGE_OK) {
        (void)fprintf(stderr, "kvd gateway: state-file: %s\n", error.text);
    }
    return status == STORAGE_OK;
}

bool takeovers_file_open(struct takeovers_file *file, const struct loop *loop, const char *state_path,
                         struct replaced_clusters *replaced)
{
    *file = (struct takeovers_file){.loop = loop, .state_path = state_path};
    if (state_path[0] == '\0') {
        (void)load_shared(file, replaced);
    } else if (!load_state(state_path, replaced)) {
        return false;
    } else if (load_shared(file, replaced)) {
        takeovers_file_keep(file, replaced);
    }
    return true;
}

/* ---- a takeover ---- */

static void store(struct takeovers_file *file)
{
    struct storage_error error;
    const struct list_file list =
        file->state_path[0] != '\0' ? (struct list_file){.path = file->state_path} : SHARED;
    const enum storage_status status = store_list(list, file->wanted.ids, &error);
    if (status != STORAGE_OK && file->retry_ms == 0) {
        warn(file, "state-not-stored", error.text);
    }
    file->retry_ms = status == STORAGE_OK ? 0 : file->loop->now_ms + RETRY_MS;
}

void takeovers_file_keep(struct takeovers_file *file, const struct replaced_clusters *replaced)
{
    file->wanted = *replaced;
    store(file);
}

void takeovers_file_tick(struct takeovers_file *file)
{
    if (file->retry_ms != 0 && file->loop->now_ms >= file->retry_ms) {
        store(file);
    }
}
