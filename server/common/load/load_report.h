/* load_report.h: what a node has measured in about one second, as bytes:
 *
 *   milliseconds | stages | { count | nanoseconds }* | for each kind: total | rows | row* |
 *   process | gateways | { id | size | name | size | gateway's report }* | size | facts* | later additions
 *
 * A node of 0.6.0 ends before the process. A gateway sends its node this:
 *
 *   process | times | { count | nanoseconds }* | facts | later additions
 *
 * Facts are: size, and then id | generation | lost | size | user | size | CAs | later additions.
 * A process is: milliseconds | used ns | waits | their ns | throttled ns | connections | bytes of memory.
 * An amount is: calls | nanoseconds | bytes | samples | large calls | their bytes.
 * A row is: u64 hash | u8 database | u8 cut | size | name | amount.
 * Numbers without a type are LEB128, so the report of an idle node is tiny.
 */
#ifndef LOAD_REPORT_H
#define LOAD_REPORT_H

#include "byte_buffer.h"
#include "gateway_facts.h"
#include "load_process.h"
#include "load_stage.h"
#include "load_table.h"

enum { LOAD_REPORT_BYTES_MAX = 64 * 1024 };

struct load_times {
    uint64_t span_ms;
    struct load_time stages[STAGES_COUNT];
    struct load_process process;
};

/* The tables have only their top rows. */
void load_report_write(struct byte_buffer *out, const struct load_times *times,
                       const struct load_table tables[LOAD_KINDS_COUNT],
                       const struct load_gateways *gateways);
/* Adds to the tables and the gateways, and returns the times. It stops at bytes that make no sense.
 * `tables` may be NULL. */
struct load_times load_report_read(struct argument report, struct load_table tables[LOAD_KINDS_COUNT],
                                   struct load_gateways *gateways);

/* Without its id and name. False: the report is broken. */
void load_report_write_gateway(struct byte_buffer *out, const struct load_gateway *gateway);
bool load_report_read_gateway(struct argument report, struct load_gateway *gateway);
/* What follows those figures. */
struct argument load_report_behind_gateway(struct argument report);

void load_report_write_facts(struct byte_buffer *out, const struct gateway_facts *facts);
/* From the front of `bytes`. False: there are no more, or they are broken. */
bool load_report_take_facts(struct argument *bytes, struct gateway_facts *facts);

#endif
