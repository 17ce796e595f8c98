/* dev_output.h: where `kvd dev` tells what happens.
 *
 * Nobody may be reading: a pipe is full, or a terminal was stopped with Ctrl-S. kvd dev must still take
 * commands and signals. So lines wait in a backlog, and the oldest go when that is full. While it holds back
 * signals, kvd dev prints only through these functions and `file`.
 */
#ifndef DEV_OUTPUT_H
#define DEV_OUTPUT_H

#include <event2/event.h>

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

struct dev_output {
    FILE *file;         /* it writes into the backlog */
    const char *prefix; /* it tells these lines from those of a command */
    uint64_t start_ms;
    struct evbuffer *backlog;
    struct event *room; /* of the real output. It is pending while there is a backlog */
};

/* With a command, standard output belongs to that. */
void dev_output_init(struct dev_output *output, struct event_base *base, bool has_command);
/* It gives a slow reader two seconds for the backlog. */
void dev_output_deinit(struct dev_output *output);
/* One line, behind the seconds since the start. */
void dev_output_say(const struct dev_output *output, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Why kvd dev cannot go on. It waits for a reader as long. It always returns false. */
bool dev_output_fail(const char *format, ...) __attribute__((format(printf, 1, 2)));

uint64_t dev_output_now_ms(void);

struct dev_duration {
    char text[32];
};
/* "43 ms", "1.2 s" */
struct dev_duration dev_output_duration(uint64_t ms);

#endif
