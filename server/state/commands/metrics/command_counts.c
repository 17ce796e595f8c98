/* command_counts.c: see command_counts.h. */
#include "command_counts.h"

#include <stdio.h>

static void take_away(struct command_count *count, const struct command_count *before)
{
    count->calls -= before->calls;
    count->rejected -= before->rejected;
    count->failed -= before->failed;
    time_histogram_subtract(&count->times, &before->times);
}

void command_counts_visit_one(const struct command_statistics *statistics, enum command_counts which,
                              const struct command *command, const struct command_subcommand *subcommand,
                              command_counts_visitor *visit, void *context)
{
    static const struct command_count none;
    const uint32_t number = command_number(command, subcommand);
    const struct command_count *count = statistics->counts[number];
    const struct command_count *before = statistics->counts_before[number];
    struct command_count since;
    char name[64];
    if (count == NULL) {
        count = &none;
    }
    if (which == COMMAND_COUNTS_FOR_INFO && before != NULL) {
        since = *count;
        take_away(&since, before);
        count = &since;
    }
    if (which == COMMAND_COUNTS_ALL || count->calls > 0 || count->rejected > 0) {
        (void)snprintf(name, sizeof name, "%s%s%s", command->name, subcommand == NULL ? "" : "|",
                       subcommand == NULL ? "" : subcommand->name);
        visit(context, name, count);
    }
}

void command_counts_visit(const struct command_statistics *statistics, enum command_counts which,
                          const struct command *only, command_counts_visitor *visit, void *context)
{
    uint32_t commands_count;
    const struct command *table = command_table(&commands_count);
    for (uint32_t i = 0; i < commands_count; i++) {
        if (only != NULL && only != &table[i]) {
            continue;
        }
        command_counts_visit_one(statistics, which, &table[i], NULL, visit, context);
        for (const struct command_subcommand *row = table[i].subcommands; row != NULL && row->name != NULL;
             row++) {
            command_counts_visit_one(statistics, which, &table[i], row, visit, context);
        }
    }
}
