/* dev_output.c: see dev_output.h. */
#include "dev_output.h"

#include "clock.h"

#include <inttypes.h>
#include <stdarg.h>

enum { LINE_BYTES_MAX = 8192 };

void dev_output_init(struct dev_output *output, bool has_command)
{
    *output = (struct dev_output){.file = has_command ? stderr : stdout,
                                  .prefix = has_command ? "kvd dev " : "",
                                  .start_ms = dev_output_now_ms()};
}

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
    (void)fprintf(stderr, "kvd dev: %s\n", line);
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
