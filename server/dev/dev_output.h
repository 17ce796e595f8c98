/* dev_output.h: where `kvd dev` tells what happens. */
#ifndef DEV_OUTPUT_H
#define DEV_OUTPUT_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

struct dev_output {
    FILE *file;
    const char *prefix; /* it tells these lines from those of a command */
    uint64_t start_ms;
};

/* With a command, standard output belongs to that. */
void dev_output_init(struct dev_output *output, bool has_command);
/* One line, behind the seconds since the start. */
void dev_output_say(const struct dev_output *output, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Why kvd dev cannot go on. It always returns false. */
bool dev_output_fail(const char *format, ...) __attribute__((format(printf, 1, 2)));

uint64_t dev_output_now_ms(void);

struct dev_duration {
    char text[32];
};
/* "43 ms", "1.2 s" */
struct dev_duration dev_output_duration(uint64_t ms);

#endif
