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

/* ---- the file in the working directory ---- */

/* Others may be able to write to the directory. So no link is followed, and no pipe is waited for. */
static int open_shared(int flags)
{
    return open(GATEWAY_TAKEOVERS_FILE, flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0644);
}

/* The newest ids are at the end. What is no id, as after a crash, does not spoil the rest. */
static bool read_end(int shared, char text[TEXT_BYTES])
{
    const off_t end = lseek(shared, 0, SEEK_END);
    const ssize_t size =
        end < 0 ? -1 : pread(shared, text, TEXT_BYTES - 1, end < TEXT_BYTES ? 0 : end - (TEXT_BYTES - 1));
    for (ssize_t i = 0; i < size; i++) {
        text[i] = text[i] == '\0' ? (char)' ' : text[i];
    }
    text[size < 0 ? 0 : size] = '\0';
    return size >= 0;
}

/* True: it has added an id. A gateway with a state file does not depend on this one, and does not warn. */
static bool load_shared(const struct takeovers_file *file, struct replaced_clusters *replaced)
{
    char text[TEXT_BYTES] = "";
    struct storage_error error;
    const bool is_needed = file->state_path[0] == '\0';
    const int shared = open_shared(O_RDONLY);
    if ((shared < 0 || !read_end(shared, text)) && errno != ENOENT && is_needed) {
        (void)storage_fail_errno(&error, GATEWAY_TAKEOVERS_FILE, "read it");
        warn(file, "state-not-loaded", error.text);
    }
    if (is_needed && access(shared >= 0 ? GATEWAY_TAKEOVERS_FILE : ".", W_OK) != 0) {
        warn(file, "state-not-stored", GATEWAY_TAKEOVERS_FILE " cannot be written in the working directory");
    }
    storage_close_file(shared);
    return replaced_clusters_learn(replaced, text, "");
}

/* Each id is one write, which those of other gateways cannot split. */
static bool append_missing(int shared, const char *ids)
{
    char text[TEXT_BYTES], line[1 + ID_LINE_BYTES + 1];
    struct replaced_clusters stored = {{0}};
    bool is_sound = read_end(shared, text);
    const bool is_torn = text[0] != '\0' && text[strlen(text) - 1] != '\n';
    (void)replaced_clusters_learn(&stored, text, "");
    for (const char *id = ids; *id != '\0' && is_sound; id += ID_LINE_BYTES) {
        const int size = snprintf(line, sizeof line, "%s%.*s", is_torn ? "\n" : "", ID_LINE_BYTES, id);
        is_sound = replaced_clusters_have(&stored, id) || write(shared, line, (size_t)size) == size;
    }
    return is_sound;
}

static enum storage_status store_shared(const char *ids, struct storage_error *error)
{
    const int shared = open_shared(O_RDWR | O_APPEND | O_CREAT);
    const enum storage_status status = shared >= 0 && append_missing(shared, ids) && fsync(shared) == 0
                                           ? storage_sync_directory(".", error)
                                           : storage_fail_errno(error, GATEWAY_TAKEOVERS_FILE, "write it");
    storage_close_file(shared);
    return status;
}

/* ---- the state file ---- */

/* A missing file is created, so that a wrong path shows now, and not at a takeover. */
static bool load_state(const char *path, struct replaced_clusters *replaced)
{
    char text[TEXT_BYTES];
    struct storage_error error;
    struct stat file;
    enum storage_status status = storage_read_text(path, text, sizeof text, &error);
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

/* ---- either ---- */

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

static void store(struct takeovers_file *file)
{
    struct storage_error error;
    const enum storage_status status = file->state_path[0] != '\0'
                                           ? storage_replace_text(file->state_path, file->wanted.ids, &error)
                                           : store_shared(file->wanted.ids, &error);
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
