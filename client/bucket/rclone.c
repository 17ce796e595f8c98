/* rclone.c: see rclone.h. Its input and output are files in memory, so no pipe can fill up. */
#include "rclone.h"

#include "allocate.h"
#include "child_process.h"
#include "minimum.h"
#include "storage_file.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define CONFIG_PATH "/etc/kvd/rclone.conf"

enum { WORDS_MAX = 32, TAIL_BYTES = 2000, NO_SUCH_FOLDER = 3 };

/* Callers try again themselves, and should soon know that the store is down. */
static const char *const COMMON_WORDS[] = {"rclone",
                                           "--ask-password=false",
                                           "--retries=1",
                                           "--low-level-retries=4",
                                           "--contimeout=15s",
                                           "--transfers=8",
                                           "--stats=5s",
                                           "--stats-one-line",
                                           "--stats-log-level=NOTICE",
                                           "--log-format="};

static void list_words(const struct rclone_call *call, const char **words)
{
    memcpy(words, COMMON_WORDS, sizeof COMMON_WORDS);
    words += sizeof COMMON_WORDS / sizeof COMMON_WORDS[0];
    if (getenv("RCLONE_CONFIG") == NULL && access(CONFIG_PATH, R_OK) == 0) {
        *words++ = "--config=" CONFIG_PATH;
    }
    for (const char *const *word = call->words; *word != NULL; word++) {
        *words++ = *word;
    }
    if (call->names != NULL) {
        *words++ = "--files-from-raw=-";
        *words++ = "--no-traverse";
    }
    *words++ = "--";
    memcpy(words, call->paths, sizeof call->paths);
}

static char *read_tail(int file, uint64_t bytes_max)
{
    struct stat information;
    const uint64_t size = fstat(file, &information) == 0 ? (uint64_t)information.st_size : 0;
    const size_t count = (size_t)min_u64(size, bytes_max);
    char *text = allocate_zeroed(count + 1, 1);
    (void)storage_read_all(file, (uint8_t *)text, count, size - count);
    return text;
}

/* From the last `mark` on, as one line. The query of a URL is left out, because it may hold a signature. */
static const char *last_message(char *text, const char *mark)
{
    char *begin = text, *to = text;
    for (char *at = text; (at = strstr(at, mark)) != NULL; at++) {
        begin = at;
    }
    for (const char *from = begin; *from != '\0'; from += *from == '?' ? strcspn(from, "\" \n") : 1) {
        *to++ = (char)((uint8_t)*from < ' ' ? ' ' : *from);
    }
    while (to > text && to[-1] == ' ') {
        to--;
    }
    *to = '\0';
    return text;
}

static void show_progress(struct bucket_work *work, int errors)
{
    static const char mark[] = "NOTICE:";
    char *text = read_tail(errors, TAIL_BYTES);
    const char *line = last_message(text, mark);
    if (strncmp(line, mark, strlen(mark)) == 0 && strstr(line, "%, ") != NULL) {
        line += strlen(mark);
        progress_show(&work->progress, deadline_clock_ms(), "transferring", "transferring: %s",
                      line + strspn(line, " "));
    }
    free(text);
}

static enum storage_status explain(struct bucket_work *work, int exit_code, int errors)
{
    if (exit_code == CHILD_PROCESS_NOT_FOUND) {
        return BUCKET_FAIL(
            work, "object storage needs rclone, which is not in PATH. On Debian: apt install rclone");
    }
    char *text = read_tail(errors, TAIL_BYTES);
    const char *message = last_message(text, "Failed to");
    const enum storage_status status = BUCKET_FAIL(
        work, "rclone has exited with %d: %s%s", exit_code, message,
        strstr(message, "find section") == NULL ? ""
                                                : ". Is it in " CONFIG_PATH ", and may this user read that?");
    free(text);
    return status;
}

static enum storage_status run_with(struct bucket_work *work, const struct rclone_call *call,
                                    struct child_files files)
{
    const char *words[WORDS_MAX] = {NULL};
    int exit_code = 0;
    list_words(call, words);
    const pid_t child = child_process_start(words, files);
    if (child < 0) {
        return storage_fail_errno(&work->error, "rclone", "start it");
    }
    for (enum deadline_result result = DEADLINE_PASSED; result != DEADLINE_READY;) {
        const struct deadline deadline = deadline_in(PROGRESS_LINE_MS, work->cancel_fd);
        result = child_process_wait(child, &deadline, &exit_code);
        if (result == DEADLINE_CANCELLED) {
            child_process_stop(child);
            return BUCKET_FAIL(work, "interrupted");
        }
        if (result == DEADLINE_PASSED) {
            show_progress(work, files.errors);
        }
    }
    if (call->listing != NULL && (exit_code == 0 || exit_code == NO_SUCH_FOLDER)) {
        *call->listing = read_tail(files.output, UINT64_MAX);
        return STORAGE_OK;
    }
    return exit_code == 0 ? STORAGE_OK : explain(work, exit_code, files.errors);
}

enum storage_status rclone_run(struct bucket_work *work, const struct rclone_call *call)
{
    const struct child_files files = {memfd_create("input", MFD_CLOEXEC), memfd_create("output", MFD_CLOEXEC),
                                      memfd_create("errors", MFD_CLOEXEC)};
    enum storage_status status = files.input < 0 || files.output < 0 || files.errors < 0
                                     ? storage_fail_errno(&work->error, "rclone", "start it")
                                     : STORAGE_OK;
    if (status == STORAGE_OK && call->names != NULL) {
        status = storage_write_at(files.input, (const uint8_t *)call->names, strlen(call->names), 0, "rclone",
                                  &work->error);
    }
    if (status == STORAGE_OK) {
        status = run_with(work, call, files);
    }
    storage_close_file(files.input);
    storage_close_file(files.output);
    storage_close_file(files.errors);
    return status;
}

/* rclone would take a local path too, or keys in place of the name. So the message does not repeat it. */
enum storage_status rclone_check(struct bucket_work *work, const char *bucket)
{
    const size_t size = strcspn(bucket, ":,=/\\");
    if (size == 0 || bucket[size] != ':' || strncmp(bucket + size, "://", 3) == 0) {
        return storage_fail(&work->error, STORAGE_INCOMPATIBLE,
                            "name the bucket as REMOTE:BUCKET/PATH. REMOTE is a section of " CONFIG_PATH
                            ", which has the address and the keys");
    }
    return rclone_run(work, &(struct rclone_call){.words = {"version"}});
}

char *rclone_join(const char *path, const char *name)
{
    return allocate_format("%s%s%s", path, strchr(":/", path[strlen(path) - 1]) != NULL ? "" : "/", name);
}
