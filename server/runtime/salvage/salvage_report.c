/* salvage_report.c: see salvage_report.h. */
#include "salvage_report.h"

#include "allocate.h"
#include "data_directory.h"
#include "map_record.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

void salvage_report_progress(void *context, const char *doing, uint64_t done, uint64_t total)
{
    struct salvage_report *report = context;
    offline_show_progress(&report->progress, doing, done, total);
}

static void print_key(const uint8_t *bytes, size_t size)
{
    (void)fputs(" \"", stdout);
    for (size_t i = 0; i < size; i++) {
        const bool is_plain = bytes[i] >= ' ' && bytes[i] <= '~' && bytes[i] != '"' && bytes[i] != '\\';
        (void)printf(is_plain ? "%c" : "\\x%02x", bytes[i]);
    }
    (void)putchar('"');
}

void salvage_report_write(void *context, uint64_t index, const struct command_call *call,
                          enum salvage_mark mark)
{
    struct salvage_report *report = context;
    report->lost_writes += mark == SALVAGE_LOST ? 1 : 0;
    (void)printf("%s  write in entry %" PRIu64 ", database %u: ",
                 mark == SALVAGE_LOST      ? "left out"
                 : mark == SALVAGE_DOUBTED ? "in doubt"
                                           : "replaced",
                 index, call->database);
    for (const char *letter = call->command->name; *letter != '\0'; letter++) {
        (void)putchar(toupper(*letter));
    }
    for (uint32_t i = 0; (i = command_next_key(call->command, call->arguments, call->count, i)) != 0;) {
        print_key(call->arguments[i].bytes, call->arguments[i].size);
    }
    (void)puts(mark == SALVAGE_SOUND ? " has replaced or removed a lost key" : "");
}

void salvage_report_source(const struct salvage_source *source)
{
    const struct salvaged_log_facts *facts = source->log == NULL ? NULL : salvaged_log_get_facts(source->log);
    (void)printf("source    %s", source->folder);
    if (facts != NULL && facts->node_id != 0) {
        (void)printf(", node %" PRIu64 " of cluster %016" PRIx64 "%016" PRIx64, facts->node_id,
                     facts->cluster_id[0], facts->cluster_id[1]);
    }
    if (source->map != NULL) {
        const struct map_meta *meta = salvaged_map_get_meta(source->map);
        (void)printf("\ndata      had %" PRIu64 " keys at entry %" PRIu64 "\n", meta->key_count,
                     meta->applied_index);
    } else {
        (void)printf("\ndata      %s%s\n", source->map_problem.text,
                     source->is_scattered ? "" : ". The log has all writes");
    }
    if (facts != NULL) {
        (void)printf("log       ends at entry %" PRIu64 " of term %" PRIu64 "\n", facts->last.index,
                     facts->last.term);
    }
}

/* ---- what is lost ---- */

static void warn(struct salvage_report *report, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static void warn(struct salvage_report *report, const char *format, ...)
{
    va_list arguments;
    report->warnings++;
    va_start(arguments, format);
    (void)fputs("warning   ", stdout);
    (void)vprintf(format, arguments);
    (void)putchar('\n');
    va_end(arguments);
}

struct key_list {
    const char *title;
    uint64_t count;
};

static void list_key(void *context, unsigned database, struct map_key key, bool is_whole)
{
    struct key_list *list = context;
    list->count++;
    (void)printf("%s  key in database %u:", list->title, database);
    print_key(key.bytes, key.size);
    (void)puts(is_whole ? "" : " (only the beginning of its name is known)");
}

static uint64_t list_keys(struct salvage_marks *marks, enum salvage_mark mark, const char *title)
{
    struct key_list list = {.title = title};
    salvage_marks_walk(marks, mark, list_key, &list);
    return list.count;
}

static void warn_of_databases(struct salvage_report *report, const struct salvage_marks *marks)
{
    for (unsigned i = 0; i < MAP_DATABASES; i++) {
        const struct salvage_database *database = &marks->databases[i];
        if (database->unnamed_count > 0) {
            report->lost_keys += database->unnamed_count;
            warn(report, "database %u has lost %" PRIu64 " keys whose names are lost too", i,
                 database->unnamed_count);
        }
        if (database->is_doubted) {
            warn(report,
                 "database %u is in doubt as a whole: some values may be old, and deleted keys may be back",
                 i);
        } else if (database->is_unchecked) {
            warn(report,
                 "the sum over database %u cannot be checked, so a page with old values would not show", i);
        }
    }
}

static void warn_of_rows(struct salvage_report *report, uint32_t lost_rows)
{
    static const char *const EFFECTS[MAP_ROWS_COUNT] = {
        [MAP_ROW_SCRIPTS] = ": load scripts and functions again",
        [MAP_ROW_USERS] = ": THE RESTORED NODE MAY NEED NO PASSWORD until you create the users again",
        [MAP_ROW_DATABASES] = ": after a SWAPDB, databases may have other numbers",
        [MAP_ROW_SETTINGS] = ": set the settings of the cluster again",
        [MAP_ROW_WAITERS] = ": items that were on their way to blocked clients are lost",
        [MAP_ROW_FEEDS] = ": create the change feeds again"};
    for (int kind = 0; kind < MAP_ROWS_COUNT; kind++) {
        if ((lost_rows & 1U << kind) != 0) {
            warn(report, "the record \"%s\" is left out, if there was one%s",
                 map_row_name((enum map_row_kind)kind), EFFECTS[kind] == NULL ? "" : EFFECTS[kind]);
        }
    }
}

static void warn_of_log(struct salvage_report *report, const struct salvage_source *source,
                        const struct log_salvage *salvage)
{
    const struct salvaged_log_facts *facts = source->log == NULL ? NULL : salvaged_log_get_facts(source->log);
    const uint64_t last = salvage->applied.index;
    if (source->is_scattered) {
        warn(report, "the data file has lost its tables, so its pages were searched for keys. Any number of "
                     "keys and writes "
                     "may be missing, and THE KEYS OF ALL DATABASES ARE IN DATABASE 0. Prefer any other "
                     "node, or a backup");
    } else if (facts == NULL) {
        warn(report, "the log cannot be read (%s): all writes after entry %" PRIu64 " are missing",
             source->log_problem.text, last);
    } else if (salvage->obstacle != NULL) {
        warn(report,
             "entry %" PRIu64 " cannot be applied, because %s: all writes after entry %" PRIu64
             " are missing. Those that can be read are listed",
             last + 1, salvage->obstacle, last);
    } else if (facts->may_lack_end || facts->last.index < last) {
        warn(report,
             "the log is damaged, or its last write was not finished: writes after entry %" PRIu64
             " may be missing",
             last);
    }
}

void salvage_report_losses(struct salvage_report *report, const struct salvage_source *source,
                           const struct log_salvage *salvage)
{
    report->lost_keys = list_keys(salvage->marks, SALVAGE_LOST, "left out");
    report->doubted_keys = list_keys(salvage->marks, SALVAGE_DOUBTED, "in doubt");
    warn_of_databases(report, salvage->marks);
    warn_of_rows(report, salvage->lost_rows);
    warn_of_log(report, source, salvage);
    if (source->may_differ) {
        warn(report, "the node has marked this data as unfit to serve. If its digest differed from the "
                     "others', any value may be wrong");
    }
    if (source->has_lost_writes) {
        warn(report, "other members have told this node that it has lost writes which it had acknowledged");
    }
    if (source->is_old) {
        (void)puts("note      the node has given these files up: the cluster may have had later writes");
    }
}

bool salvage_report_is_complete(const struct salvage_report *report)
{
    return report->lost_keys + report->doubted_keys + report->lost_writes + report->warnings == 0;
}

void salvage_report_end(const struct salvage_report *report, const struct salvage_source *source,
                        const struct log_salvage *salvage, const char *file)
{
    (void)printf("saved     %" PRIu64 " keys in %s\n", map_all_keys(salvage->map), file);
    if (source->is_scattered) {
        (void)puts("position  unknown");
    } else {
        (void)printf("position  entry %" PRIu64 " of term %" PRIu64 "\n", salvage->applied.index,
                     salvage->applied.term);
    }
    if (salvage_report_is_complete(report)) {
        (void)puts("result    nothing is left out");
    } else {
        (void)printf("result    keys left out: %" PRIu64 ", writes left out: %" PRIu64
                     ", keys in doubt: %" PRIu64 ", warnings: %" PRIu64 "\n",
                     report->lost_keys, report->lost_writes, report->doubted_keys, report->warnings);
    }
    if (report->doubted_keys > 0) {
        (void)puts("          Keys in doubt are in the backup, but may be outdated or wrong.");
    }
}

void salvage_report_advice(const char *data, const char *file)
{
    char *fence = allocate_format("%s/" DATA_DIRECTORY_FENCE, data);
    (void)printf("\nThe node's files were not changed. Keep them. In a cluster, salvage each node, and take "
                 "the backup\nwith the highest term, then the highest entry. ");
    if (access(fence, F_OK) == 0) { /* a restore would bring the old cluster back */
        (void)printf("Copy the missing keys into the cluster that has taken over:\n  kvcli pull %s\n", file);
    } else {
        (void)printf("Restore it into an empty directory:\n  kvd restore %s --data DIRECTORY [settings]\n",
                     file);
    }
    free(fence);
}
