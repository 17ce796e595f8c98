/* dev_output.c: see dev_output.h. */
#include "dev_output.h"

#include "clock.h"

#include <event2/buffer.h>

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

enum { LINE_BYTES_MAX = 8192, BACKLOG_BYTES_MAX = 1 << 20, WRITE_MS_MAX = 10, LAST_WAIT_MS = 2000 };

/* ---- writes that do not wait ---- */

static void on_interruption(int number)
{
    (void)number;
}

/* A write may wait though poll() has seen room: a terminal takes only a part, or the command fills the pipe
 * first. O_NONBLOCK would hit the shell and the command too, which share the file. So a timer ends the wait.
 * Its signal is one that programs ignore. */
static int write_briefly(int file, struct evbuffer *lines, size_t size)
{
    const struct timespec limit = {.tv_nsec = WRITE_MS_MAX * 1000000L};
    sigset_t interruption;
    timer_t timer;
    (void)sigemptyset(&interruption);
    (void)sigaddset(&interruption, SIGURG);
    (void)sigaction(SIGURG, &(struct sigaction){.sa_handler = on_interruption}, NULL);
    (void)sigprocmask(SIG_UNBLOCK, &interruption, NULL);
    const bool has_timer =
        timer_create(CLOCK_MONOTONIC, &(struct sigevent){.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGURG},
                     &timer) == 0;
    if (has_timer) {
        (void)timer_settime(timer, 0, &(struct itimerspec){.it_interval = limit, .it_value = limit}, NULL);
    }
    const int written = evbuffer_write_atmost(lines, file, (ev_ssize_t)size);
    const int reason = errno;
    if (has_timer) {
        (void)timer_delete(timer);
    }
    errno = reason;
    return written;
}

static size_t first_line_size(struct evbuffer *lines)
{
    const ev_ssize_t end = evbuffer_search(lines, "\n", 1, NULL).pos;
    return end >= 0 ? (size_t)end + 1 : evbuffer_get_length(lines);
}

/* Line by line, so that those of a command fall between them. Lines that can never be written are dropped. */
static void write_lines(int file, struct evbuffer *lines, uint64_t wait_ms)
{
    const uint64_t until_ms = dev_output_now_ms() + wait_ms;
    for (size_t size; (size = first_line_size(lines)) > 0;) {
        const bool has_room =
            poll(&(struct pollfd){file, POLLOUT, 0}, 1, wait_ms > 0 ? WRITE_MS_MAX : 0) == 1;
        const int written = has_room ? write_briefly(file, lines, size) : 0;
        if (written < 0 && errno != EINTR && errno != EAGAIN) {
            (void)evbuffer_drain(lines, evbuffer_get_length(lines));
        } else if (written < (int)size && dev_output_now_ms() >= until_ms) {
            return;
        }
    }
}

/* ---- the backlog ---- */

static void on_room(evutil_socket_t file, short what, void *context)
{
    (void)what;
    struct dev_output *output = context;
    write_lines(file, output->backlog, 0);
    /* epoll refuses a regular file, but that always has room. */
    if (evbuffer_get_length(output->backlog) > 0 && event_add(output->room, NULL) != 0) {
        event_active(output->room, EV_WRITE, 0);
    }
}

/* The newest lines stay, since the last ones sum up the run. A part of the first one may be out already. */
static void make_room(struct dev_output *output)
{
    struct evbuffer *first = evbuffer_new();
    if (first == NULL) {
        abort();
    }
    (void)evbuffer_remove_buffer(output->backlog, first, first_line_size(output->backlog));
    while (evbuffer_get_length(output->backlog) > BACKLOG_BYTES_MAX / 2) {
        (void)evbuffer_drain(output->backlog, first_line_size(output->backlog));
    }
    (void)evbuffer_add_printf(first, "%sLines are missing here, because nobody read them.\n", output->prefix);
    (void)evbuffer_prepend_buffer(output->backlog, first);
    evbuffer_free(first);
}

static ssize_t on_printed(void *context, const char *text, size_t size)
{
    struct dev_output *output = context;
    if (evbuffer_add(output->backlog, text, size) != 0) {
        abort();
    }
    if (evbuffer_get_length(output->backlog) > BACKLOG_BYTES_MAX) {
        make_room(output);
    }
    if (!event_pending(output->room, EV_WRITE, NULL)) {
        on_room(event_get_fd(output->room), EV_WRITE, output);
    }
    return (ssize_t)size;
}

void dev_output_init(struct dev_output *output, struct event_base *base, bool has_command)
{
    *output = (struct dev_output){
        .file = fopencookie(output, "w", (cookie_io_functions_t){.write = on_printed}),
        .prefix = has_command ? "kvd dev " : "",
        .start_ms = dev_output_now_ms(),
        .backlog = evbuffer_new(),
        .room = event_new(base, has_command ? STDERR_FILENO : STDOUT_FILENO, EV_WRITE, on_room, output)};
    if (output->file == NULL || output->backlog == NULL || output->room == NULL) {
        abort();
    }
}

void dev_output_deinit(struct dev_output *output)
{
    (void)fclose(output->file);
    write_lines(event_get_fd(output->room), output->backlog, LAST_WAIT_MS);
    event_free(output->room);
    evbuffer_free(output->backlog);
}

/* ---- lines ---- */

void dev_output_say(const struct dev_output *output, const char *format, ...)
{
    char line[LINE_BYTES_MAX];
    va_list values;
    va_start(values, format);
    (void)vsnprintf(line, sizeof line, format, values);
    va_end(values);
    (void)fprintf(output->file, "%s%7.3f s  %s\n", output->prefix,
                  (double)(dev_output_now_ms() - output->start_ms) / 1000, line);
    (void)fflush(output->file);
}

bool dev_output_fail(const char *format, ...)
{
    char line[LINE_BYTES_MAX];
    va_list values;
    va_start(values, format);
    (void)vsnprintf(line, sizeof line, format, values);
    va_end(values);
    struct evbuffer *lines = evbuffer_new();
    if (lines == NULL || evbuffer_add_printf(lines, "kvd dev: %s\n", line) < 0) {
        abort();
    }
    write_lines(STDERR_FILENO, lines, LAST_WAIT_MS);
    evbuffer_free(lines);
    return false;
}

uint64_t dev_output_now_ms(void)
{
    return clock_read_ms(CLOCK_MONOTONIC);
}

struct dev_duration dev_output_duration(uint64_t ms)
{
    struct dev_duration duration;
    if (ms < 1000) {
        (void)snprintf(duration.text, sizeof duration.text, "%" PRIu64 " ms", ms);
    } else {
        (void)snprintf(duration.text, sizeof duration.text, "%.1f s", (double)ms / 1000);
    }
    return duration;
}
