/* rclone.c: see rclone.h. Its output goes to files in memory, so no pipe can fill up. */
#include "rclone.h"

#include "allocate.h"
#include "child_process.h"
#include "minimum.h"
#include "rclone_config.h"
#include "storage_file.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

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

static void list_words(const struct rclone_call *call, const struct rclone_config *config, const char **words)
{
    memcpy(words, COMMON_WORDS, sizeof COMMON_WORDS);
    words += sizeof COMMON_WORDS / sizeof COMMON_WORDS[0];
    if (config->option != NULL) {
        *words++ = config->option;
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

static uint64_t size_of(int file)
{
    struct stat information;
    return fstat(file, &information) == 0 ? (uint64_t)information.st_size : 0;
}

static char *read_tail(int file, uint64_t bytes_max)
{
    const uint64_t size = size_of(file);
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
    const enum storage_status status =
        BUCKET_FAIL(work, "rclone has exited with %d: %s%s", exit_code, message,
                    strstr(message, "find section") == NULL ? ""
                                                            : ". Is it in " RCLONE_CONFIG_PATH
                                                              ", and may this user read that?");
    free(text);
    return status;
}

static enum storage_status await(struct bucket_work *work, pid_t child, int errors, int *exit_code)
{
    for (;;) {
        const struct deadline deadline = deadline_in(PROGRESS_LINE_MS, work->cancel_fd);
        const enum deadline_result result = child_process_wait(child, &deadline, exit_code);
        if (result == DEADLINE_READY) {
            return STORAGE_OK;
        }
        if (result == DEADLINE_CANCELLED) {
            child_process_stop(child);
            return BUCKET_FAIL(work, "interrupted");
        }
        show_progress(work, errors);
    }
}

/* STORAGE_OUTDATED: rclone reads no more, and its exit code says why. */
enum storage_status rclone_feed(struct bucket_work *work, int socket, const void *bytes, size_t size)
{
    const struct deadline never = {.at_ms = UINT64_MAX, .cancel_fd = work->cancel_fd};
    for (size_t done = 0; done < size;) {
        if (deadline_wait(&never, socket, POLLOUT) == DEADLINE_CANCELLED) {
            return BUCKET_FAIL(work, "interrupted");
        }
        const ssize_t count =
            send(socket, (const char *)bytes + done, size - done, MSG_NOSIGNAL | MSG_DONTWAIT);
        if (count < 0 && errno != EINTR && errno != EAGAIN) {
            return STORAGE_OUTDATED;
        }
        done += count < 0 ? 0 : (size_t)count;
    }
    return STORAGE_OK;
}

static enum storage_status take_listing(struct bucket_work *work, const struct rclone_call *call, int output)
{
    const uint64_t size = size_of(output);
    *call->listing = read_tail(output, size);
    if (call->listing_bytes != NULL) {
        *call->listing_bytes = size;
    } else if (size > 0 && (*call->listing)[size - 1] != '\n') {
        return BUCKET_FAIL(work, "the listing of %s is cut short", call->paths[0]);
    }
    return STORAGE_OK;
}

/* rclone's input is the other end of `socket`, and is closed here. */
static enum storage_status run_with(struct bucket_work *work, const struct rclone_call *call,
                                    const char *const *words, struct child_files files, int socket)
{
    int exit_code = 0;
    const pid_t child = child_process_start(words, files);
    enum storage_status status =
        child < 0 ? storage_fail_errno(&work->error, "rclone", "start it") : STORAGE_OK;
    storage_close_file(files.input);
    if (status != STORAGE_OK) {
        return status;
    }
    const enum storage_status fed =
        call->feeder == NULL ? STORAGE_OK : call->feeder(work, call->feeder_context, socket);
    if (fed != STORAGE_OK && fed != STORAGE_OUTDATED) {
        child_process_stop(child); /* before it sees the end, and stores what it has */
        return fed;
    }
    (void)shutdown(socket, SHUT_WR);
    status = await(work, child, files.errors, &exit_code);
    const bool is_missing = exit_code == NO_SUCH_FOLDER && size_of(files.output) == 0;
    if (status == STORAGE_OK && call->listing != NULL && (exit_code == 0 || is_missing)) {
        return take_listing(work, call, files.output);
    }
    return status != STORAGE_OK || (exit_code == 0 && fed == STORAGE_OK)
               ? status
               : explain(work, exit_code, files.errors);
}

static enum storage_status feed_text(struct bucket_work *work, const void *text, int socket)
{
    return rclone_feed(work, socket, text, strlen(text));
}

enum storage_status rclone_run(struct bucket_work *work, const struct rclone_call *call)
{
    const char *words[WORDS_MAX] = {NULL};
    struct rclone_call fed = *call;
    struct rclone_config config;
    int ends[2] = {-1, -1};
    const int output = memfd_create("output", MFD_CLOEXEC), errors = memfd_create("errors", MFD_CLOEXEC);
    enum storage_status status =
        output < 0 || errors < 0 || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0
            ? storage_fail_errno(&work->error, "rclone", "start it")
            : STORAGE_OK;
    if (call->names != NULL) {
        fed.feeder = feed_text;
        fed.feeder_context = call->names;
    }
    if (status == STORAGE_OK) {
        rclone_config_init(&config);
        list_words(call, &config, words);
        status = run_with(work, &fed, words, (struct child_files){ends[0], output, errors}, ends[1]);
        rclone_config_deinit(&config);
        storage_close_file(ends[1]);
    }
    storage_close_file(output);
    storage_close_file(errors);
    return status;
}

enum storage_status rclone_read(struct bucket_work *work, const char *path, uint64_t size, char **bytes)
{
    char count[32];
    uint64_t got = 0;
    (void)snprintf(count, sizeof count, "--count=%" PRIu64, size);
    *bytes = NULL;
    const enum storage_status status = rclone_run(
        work, &(struct rclone_call){{"cat", count}, {path}, .listing = bytes, .listing_bytes = &got});
    return status != STORAGE_OK || got >= size
               ? status
               : BUCKET_FAIL(work, "the store has given only %" PRIu64 " of %" PRIu64 " bytes", got, size);
}

enum storage_status rclone_write(struct bucket_work *work, const char *path, uint64_t size,
                                 rclone_feeder *feeder, const void *context)
{
    char option[32];
    (void)snprintf(option, sizeof option, "--size=%" PRIu64, size);
    return rclone_run(
        work, &(struct rclone_call){{"rcat", option}, {path}, .feeder = feeder, .feeder_context = context});
}

/* Without a size, rclone holds a small object in memory, so that it can try again and compare checksums. */
enum storage_status rclone_write_text(struct bucket_work *work, const char *path, const char *text)
{
    return rclone_run(work, &(struct rclone_call){{"rcat", "--streaming-upload-cutoff=16M"},
                                                  {path},
                                                  .feeder = feed_text,
                                                  .feeder_context = text});
}

/* rclone would take a local path too, or keys in place of the name. So the message does not repeat it. */
enum storage_status rclone_check(struct bucket_work *work, const char *bucket)
{
    const size_t size = strcspn(bucket, ":,=/\\");
    if (size == 0 || bucket[size] != ':' || strncmp(bucket + size, "://", 3) == 0) {
        return storage_fail(
            &work->error, STORAGE_INCOMPATIBLE,
            "name the bucket as REMOTE:BUCKET/PATH. REMOTE is a section of " RCLONE_CONFIG_PATH
            ", which has the address and the keys");
    }
    return rclone_run(work, &(struct rclone_call){.words = {"version"}});
}

char *rclone_join(const char *path, const char *name)
{
    return allocate_format("%s%s%s", path, strchr(":/", path[strlen(path) - 1]) != NULL ? "" : "/", name);
}
