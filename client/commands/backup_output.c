/* backup_output.c: see backup_output.h. */
#include "backup_output.h"

#include "backup_file.h"
#include "deadline.h"
#include "minimum.h"
#include "options.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static int fail(struct backup_output *output, int exit_code, const char *why)
{
    (void)snprintf(output->error.text, sizeof output->error.text, "%s", why);
    return exit_code;
}

static int exit_code_of(struct backup_output *output, enum storage_status status)
{
    output->is_disk_full = status == STORAGE_FULL;
    return status == STORAGE_OK ? EXIT_CODE_OK : EXIT_CODE_SERVER_ERROR;
}

/* -1: standard output is no file, or does not stand at its end. */
static off_t find_end_of_file(void)
{
    struct stat file;

    return fstat(STDOUT_FILENO, &file) == 0 && S_ISREG(file.st_mode) &&
                   lseek(STDOUT_FILENO, 0, SEEK_CUR) == file.st_size
               ? file.st_size
               : -1;
}

/* The shell has made the file behind ">" by its umask. False: all can still read it. */
static bool try_make_private(void)
{
    struct stat file;

    if (fstat(STDOUT_FILENO, &file) != 0 || !S_ISREG(file.st_mode)) {
        return true;
    }
    (void)fchmod(STDOUT_FILENO, file.st_mode & S_IRWXU); /* some file systems only pretend to */
    return fstat(STDOUT_FILENO, &file) == 0 && (file.st_mode & S_IROTH) == 0;
}

int backup_output_open(struct backup_output *output, const char *path, int cancel_fd)
{
    *output = (struct backup_output){.path = path, .cancel_fd = cancel_fd, .start = -1};
    if (!backup_path_is_standard(path)) {
        return exit_code_of(output, backup_writer_create(path, &output->writer, &output->error));
    }
    if (isatty(STDOUT_FILENO) == 1) {
        return fail(output, EXIT_CODE_USAGE, "it is a terminal. Pipe it into a program, or name a file");
    }
    if (!try_make_private()) {
        return fail(output, EXIT_CODE_USAGE,
                    "every user can read that file, and kvcli cannot change its mode. Run chmod 600 on it, "
                    "or name a file");
    }
    (void)signal(SIGPIPE, SIG_IGN); /* a reader that has ended is reported */
    output->start = find_end_of_file();
    return EXIT_CODE_OK;
}

/* In writes that cannot block, so that a signal ends kvcli even while nobody reads. */
static int send_held(struct backup_output *output, size_t size)
{
    const struct deadline never = {.at_ms = UINT64_MAX, .cancel_fd = output->cancel_fd};

    while (size > 0) {
        if (deadline_wait(&never, STDOUT_FILENO, POLLOUT) == DEADLINE_CANCELLED) {
            return fail(output, EXIT_CODE_INTERRUPTED, "interrupted");
        }
        const ssize_t count =
            write(STDOUT_FILENO, byte_buffer_front(&output->held), (size_t)min_u64(size, PIPE_BUF));
        if (count < 0 && errno != EINTR && errno != EAGAIN) {
            return fail(output, EXIT_CODE_SERVER_ERROR, strerror(errno));
        }
        if (count > 0) {
            byte_buffer_consume(&output->held, (size_t)count);
            output->sent_bytes += (uint64_t)count;
            size -= (size_t)count;
        }
    }
    return EXIT_CODE_OK;
}

/* What was held leaves bit by bit: the node gives up if it has to wait long for a slow reader. */
int backup_output_add(struct backup_output *output, const uint8_t *bytes, size_t size)
{
    if (output->writer != NULL) {
        return exit_code_of(output, backup_writer_add(output->writer, bytes, size, &output->error));
    }
    byte_buffer_append(&output->held, bytes, size);
    const size_t held = byte_buffer_size(&output->held);
    const bool waits = output->start < 0 && output->sent_bytes == 0 && held <= BACKUP_OUTPUT_HELD_BYTES;

    return waits ? EXIT_CODE_OK : send_held(output, (size_t)min_u64(held, size + size / 2));
}

int backup_output_finish(struct backup_output *output)
{
    if (output->writer != NULL) {
        return exit_code_of(output, backup_writer_finish(output->writer, &output->error));
    }
    const int exit_code = send_held(output, byte_buffer_size(&output->held));

    /* A pipe cannot be synced, but a file behind ">" can. */
    return exit_code != EXIT_CODE_OK || fsync(STDOUT_FILENO) == 0 || errno == EINVAL || errno == EROFS
               ? exit_code
               : fail(output, EXIT_CODE_SERVER_ERROR, strerror(errno));
}

/* Only if all that follows the start is ours. */
static bool try_cut_file(const struct backup_output *output)
{
    return output->start >= 0 && find_end_of_file() == output->start + (off_t)output->sent_bytes &&
           ftruncate(STDOUT_FILENO, output->start) == 0 &&
           lseek(STDOUT_FILENO, output->start, SEEK_SET) == output->start;
}

int backup_output_restart(struct backup_output *output)
{
    if (output->writer != NULL) {
        backup_writer_destroy(output->writer);
        output->writer = NULL;
        return exit_code_of(output, backup_writer_create(output->path, &output->writer, &output->error));
    }
    if (output->sent_bytes > 0 && !try_cut_file(output)) {
        return fail(output, EXIT_CODE_SERVER_ERROR,
                    "a part of the backup has left already, so it cannot begin again. Discard that part, and "
                    "run the command again");
    }
    byte_buffer_consume(&output->held, byte_buffer_size(&output->held));
    output->sent_bytes = 0;
    return EXIT_CODE_OK;
}

void backup_output_deinit(struct backup_output *output)
{
    backup_writer_destroy(output->writer);
    byte_buffer_deinit(&output->held);
}
