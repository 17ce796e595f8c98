/* planted_crash.c: a bug for build/kvd-crashing. The linker sends calls of command_run() and map_open() here.
 *
 * When a node applies a write to a key that begins with one of these words, it dies:
 *   crash:      by SIGSEGV
 *   assert:     by SIGABRT
 *   overflow:   of a stack that overflows
 *   memory:     by SIGKILL, as a node without memory does
 * At a key that begins with "draft:", it dies by SIGSEGV only when it looks ahead (look_ahead.h).
 * With PRETEND_COLD in the environment, it looks ahead as if the page cache were empty.
 */
#include "command.h"
#include "map.h"
#include "request_memory.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

void run_real(struct command_context *context) __asm__("__real_command_run");
void run_planted(struct command_context *context) __asm__("__wrap_command_run");
enum storage_status open_real(const struct map_options *options, struct map **map,
                              struct storage_error *error) __asm__("__real_map_open");
enum storage_status open_planted(const struct map_options *options, struct map **map,
                                 struct storage_error *error) __asm__("__wrap_map_open");

enum storage_status open_planted(const struct map_options *options, struct map **map,
                                 struct storage_error *error)
{
    struct map_options changed = *options;
    changed.checks = getenv("PRETEND_COLD") != NULL ? PAGE_CHECKS_SIMULATED : options->checks;
    return open_real(&changed, map, error);
}

static bool begins_with(const struct argument *key, const char *word)
{
    return key->size >= strlen(word) && memcmp(key->bytes, word, strlen(word)) == 0;
}

static uint64_t overflow(const volatile uint64_t *outer) /* NOLINT(misc-no-recursion) */
{
    const volatile uint64_t depth = *outer + 1;
    return depth == 0 ? 0 : overflow(&depth) + depth;
}

/* Dry runs and the drafts of scripts are spared, so the command gets into the log. */
void run_planted(struct command_context *context)
{
    const uint32_t at = command_first_key(context->command, context->arguments, context->arguments_count);
    if (at != 0 && context->memory != NULL && context->memory->is_in_log &&
        (context->command->flags & COMMAND_WRITE) != 0) {
        const struct argument *key = &context->arguments[at];
        if (begins_with(key, "crash:")) {
            (void)raise(SIGSEGV);
        } else if (begins_with(key, "assert:")) {
            abort();
        } else if (begins_with(key, "overflow:")) {
            context->items.looked_at = overflow(&context->items.looked_at);
        } else if (begins_with(key, "memory:")) {
            (void)raise(SIGKILL);
        }
    }
    if (at != 0 && context->mode == COMMAND_ON_DRAFT && context->session.replica == NULL &&
        begins_with(&context->arguments[at], "draft:")) {
        (void)raise(SIGSEGV);
    }
    run_real(context);
}
