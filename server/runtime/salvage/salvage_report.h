/* salvage_report.h: what `kvd salvage` prints: a line for each thing that its backup lacks, or may have
 * wrong. Keys are in double quotes, as kvcli reads them. Values are never shown. */
#ifndef SALVAGE_REPORT_H
#define SALVAGE_REPORT_H

#include "log_salvage.h"
#include "offline.h"
#include "salvage_source.h"

struct salvage_report {
    struct offline_progress progress;
    uint64_t lost_keys, doubted_keys, lost_writes, warnings;
};

/* The callbacks of a salvage. `context` is the report. */
void salvage_report_progress(void *context, const char *doing, uint64_t done, uint64_t total);
void salvage_report_write(void *context, uint64_t index, const struct command_call *call,
                          enum salvage_mark mark);

void salvage_report_source(const struct salvage_source *source);
/* After the last entry. */
void salvage_report_losses(struct salvage_report *report, const struct salvage_source *source,
                           const struct log_salvage *salvage);
/* When the backup is written. */
void salvage_report_end(const struct salvage_report *report, const struct salvage_source *source,
                        const struct log_salvage *salvage, const char *file);
/* Then: what to do with it. `data` is the node's directory. */
void salvage_report_advice(const char *data, const char *file);

bool salvage_report_is_complete(const struct salvage_report *report);

#endif
