/* offline.c: see offline.h. */
#include "offline.h"

#include "clock.h"
#include "config.h"
#include "replica.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { PROGRESS_LINE_MS = 5000 };

bool offline_read_settings(struct config *config, int arguments_count, char **arguments,
                           char *const *environment, const char *help, int *code)
{
    struct config_errors errors;
    enum config_request request;
    bool fine = config_read(config, arguments_count, arguments, environment, &request, &errors);
    if (!fine) {
        config_print_errors(&errors, stderr);
        *code = REPLICA_EXIT_USAGE;
    } else if (request != CONFIG_RUN) {
        *code = fputs(help, stdout) >= 0 && fflush(stdout) == 0 ? REPLICA_EXIT_OK : REPLICA_EXIT_START;
        fine = false;
    }
    config_errors_deinit(&errors);
    if (!fine) {
        config_deinit(config);
    }
    return fine;
}

const char *offline_take_option(const char *name, int *arguments_count, char **arguments)
{
    const size_t size = strlen(name);

    for (int i = 1; i < *arguments_count; i++) {
        const char *word = arguments[i];
        if (strncmp(word, name, size) == 0 && (word[size] == '\0' || word[size] == '=')) {
            const int taken = word[size] == '\0' && i + 1 < *arguments_count ? 2 : 1;
            const char *value = taken == 2 ? arguments[i + 1] : word + size + (word[size] == '=');

            *arguments_count -= taken;
            memmove(&arguments[i], &arguments[i + taken], (size_t)(*arguments_count - i) * sizeof *arguments);
            return value;
        }
    }
    return NULL;
}

const char *offline_take_file(int *arguments_count, char **arguments)
{
    const int last = *arguments_count - 1;
    int at = 1;
    if (last > 1 && strncmp(arguments[1], "--", 2) == 0) {
        const char *before = arguments[last - 1];
        at = strncmp(before, "--", 2) != 0 || strchr(before, '=') != NULL ? last : 1;
    }
    if (at > last || strncmp(arguments[at], "--", 2) == 0) {
        return NULL;
    }
    const char *source = arguments[at];
    memmove(&arguments[at], &arguments[at + 1], (size_t)(last - at) * sizeof *arguments);
    *arguments_count = last;
    return source;
}

void offline_show_progress(struct offline_progress *progress, const char *doing, uint64_t done,
                           uint64_t total)
{
    const uint64_t now_ms = clock_read_ms(CLOCK_MONOTONIC_COARSE);
    progress->shown_ms = progress->shown_ms == 0 ? now_ms : progress->shown_ms;
    if (now_ms - progress->shown_ms < PROGRESS_LINE_MS) {
        return;
    }
    progress->shown_ms = now_ms;
    if (total >= done) {
        (void)fprintf(stderr, "%s: %" PRIu64 " of %" PRIu64 "\n", doing, done, total);
    } else {
        (void)fprintf(stderr, "%s: %" PRIu64 "\n", doing, done);
    }
}
