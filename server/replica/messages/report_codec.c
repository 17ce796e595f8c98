/* report_codec.c: see report_codec.h. The body (little-endian, no padding) is
 *
 *   u32 flags (1 low on space, 2 cannot answer) | u32 repair | u64 digest index | u64 digest
 *   | with a repair: u64 wanted index
 */
#include "report_codec.h"

enum { FLAG_LOW_SPACE = 1, FLAG_CANNOT_ANSWER = 2 };

void report_codec_encode(struct byte_buffer *out, const struct bus_report *report)
{
    put_number(out,
               (report->low_space ? FLAG_LOW_SPACE : 0U) | (report->cannot_answer ? FLAG_CANNOT_ANSWER : 0U),
               4);
    put_number(out, report->repair, 4);
    put_number(out, report->digest_index, 8);
    put_number(out, report->digest, 8);
    if (report->repair != BUS_REPAIR_NONE) {
        put_number(out, report->wanted_index, 8);
    }
}

bool report_codec_decode(struct cursor *cursor, struct bus_report *report)
{
    uint64_t flags = take_number(cursor, 4);
    uint64_t repair = take_number(cursor, 4);

    report->low_space = (flags & FLAG_LOW_SPACE) != 0;
    report->cannot_answer = (flags & FLAG_CANNOT_ANSWER) != 0;
    report->digest_index = take_number(cursor, 8);
    report->digest = take_number(cursor, 8);
    report->repair = (enum bus_repair)repair;
    report->wanted_index = repair == BUS_REPAIR_NONE ? 0 : take_number(cursor, 8);
    return !cursor->failed && repair <= BUS_REPAIR_CHECKING &&
           (flags & ~(uint64_t)(FLAG_LOW_SPACE | FLAG_CANNOT_ANSWER)) == 0;
}
