/* load_report.h: what a node has measured in about one second, as bytes:
 *
 *   milliseconds | stages | { count | nanoseconds }* | for each kind: total | rows | row* | later additions
 *
 * An amount is: calls | nanoseconds | bytes | samples | large calls | their bytes.
 * A row is: u64 hash | u8 database | u8 cut | size | name | amount.
 * Numbers without a type are LEB128, so the report of an idle node is tiny.
 */
#ifndef LOAD_REPORT_H
#define LOAD_REPORT_H

#include "byte_buffer.h"
#include "load_stage.h"
#include "load_table.h"

enum { LOAD_REPORT_BYTES_MAX = 64 * 1024 };

struct load_times {
    uint64_t span_ms;
    struct load_time {
        uint64_t count, ns;
    } stages[STAGES_COUNT];
};

/* The tables have only their top rows. */
void load_report_write(struct byte_buffer *out, const struct load_times *times,
                       const struct load_table tables[LOAD_KINDS_COUNT]);
/* Adds to the tables, and returns the times. It stops where it does not understand the bytes. */
struct load_times load_report_read(struct argument report, struct load_table tables[LOAD_KINDS_COUNT]);

#endif
