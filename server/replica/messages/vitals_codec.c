/* vitals_codec.c: see vitals_codec.h. The body (little-endian, no padding) is
 *
 *   u64 second | u8 version bytes | version | u8 host bytes | host | u16 port | u8 TLS (0, 1)
 *   | u64 free room | u64 data | u64 clients | u64 applied index | u64 wall clock | u64 last backup
 *   | u8 damaged (0, 1) | answers to reads | answers to writes
 *   | u8 warnings bytes | warnings
 *   | u32 priority | u8 voters in touch | u64 fit | u64 chosen term
 *   | u64 request-memory | u64 maxmemory | u64 changes of shared settings
 *   | u64 when an archive was heard | u64 until when it is complete
 *   | u64 lag of a standby | u8 stale reads (0, 1) | u8 loading (0, 1) | u64 stalled
 *   | u64 offsite | u64 sent | u64 echo | u32 size | report of the load
 *   | u64 room for a checkpoint | u64 lacking room | what later versions add
 *
 * Answers are: u64 a second | u8 classes | { u8 class | u32 count }*, by class, without those that are 0.
 *
 * The body ends before request-memory if that is 0, or after the warnings if priority and chosen term
 * are 0, too. It ends after the load if both rooms are 0.
 *
 * What follows is skipped. So a field that is added at the end needs no other message.
 */
#include "vitals_codec.h"

#include "bus_fields.h"

_Static_assert(BUS_TIMES_CLASSES <= UINT8_MAX, "a class, and their number, are one byte");

/* ---- writing --------------------------------------------------------------------------------- */

static void put_answers(struct byte_buffer *out, const struct bus_answers *answers)
{
    uint32_t classes = 0;
    for (uint32_t i = 0; i < BUS_TIMES_CLASSES; i++) {
        classes += answers->times[i] > 0 ? 1 : 0;
    }
    put_number(out, answers->per_second, 8);
    put_number(out, classes, 1);
    for (uint32_t i = 0; i < BUS_TIMES_CLASSES; i++) {
        if (answers->times[i] > 0) {
            put_number(out, i, 1);
            put_number(out, answers->times[i], 4);
        }
    }
}

void vitals_codec_encode(struct byte_buffer *out, const struct bus_vitals *vitals)
{
    put_number(out, vitals->second, 8);
    put_text(out, vitals->version, BUS_VERSION_BYTES_MAX);
    put_text(out, vitals->http.host, BUS_HOST_BYTES_MAX);
    put_number(out, vitals->http.port, 2);
    put_number(out, vitals->http.has_tls ? 1 : 0, 1);
    put_number(out, vitals->disk_free_bytes, 8);
    put_number(out, vitals->data_bytes, 8);
    put_number(out, vitals->clients, 8);
    put_number(out, vitals->applied_index, 8);
    put_number(out, vitals->wall_clock_ms, 8);
    put_number(out, vitals->last_backup_ms, 8);
    put_number(out, vitals->is_damaged ? 1 : 0, 1);
    put_answers(out, &vitals->reads);
    put_answers(out, &vitals->writes);
    put_text(out, vitals->warnings, BUS_WARNINGS_BYTES_MAX);
    if (vitals->priority.priority != 0 || vitals->priority.chosen_term != 0 ||
        vitals->request_bytes_max != 0) {
        put_number(out, vitals->priority.priority, 4);
        put_number(out, vitals->priority.voters_in_touch, 1);
        put_number(out, vitals->priority.fit_ms, 8);
        put_number(out, vitals->priority.chosen_term, 8);
    }
    if (vitals->request_bytes_max != 0) {
        put_number(out, vitals->request_bytes_max, 8);
        put_number(out, vitals->maxmemory.bytes, 8);
        put_number(out, vitals->maxmemory.settings, 8);
        put_number(out, vitals->archive_heard_ms, 8);
        put_number(out, vitals->archive_complete_ms, 8);
        put_number(out, vitals->standby_lag_ms, 8);
        put_number(out, vitals->has_stale_reads ? 1 : 0, 1);
        put_number(out, vitals->is_loading ? 1 : 0, 1);
        put_number(out, vitals->stalled_ms, 8);
        put_number(out, vitals->offsite_ms, 8);
        put_number(out, vitals->sent_us, 8);
        put_number(out, vitals->echo_us, 8);
        put_number(out, vitals->load == NULL ? 0 : vitals->load->size, 4);
        if (vitals->load != NULL) {
            byte_buffer_append(out, vitals->load->bytes, vitals->load->size);
        }
        if (vitals->room_bytes != 0 || vitals->lacking_bytes != 0) {
            put_number(out, vitals->room_bytes, 8);
            put_number(out, vitals->lacking_bytes, 8);
        }
    }
}

/* ---- reading --------------------------------------------------------------------------------- */

static bool take_answers(struct cursor *cursor, struct bus_answers *answers)
{
    answers->per_second = take_number(cursor, 8);
    uint64_t classes = take_number(cursor, 1), next = 0;
    for (uint64_t i = 0; i < classes; i++) {
        uint64_t class = take_number(cursor, 1), count = take_number(cursor, 4);
        if (cursor->failed || class < next || class >= BUS_TIMES_CLASSES || count == 0) {
            return false;
        }
        answers->times[class] = (uint32_t)count;
        next = class + 1;
    }
    return !cursor->failed;
}

static bool take_state_of_node(struct cursor *cursor, struct bus_vitals *vitals)
{
    const uint64_t has_stale_reads = take_number(cursor, 1), is_loading = take_number(cursor, 1);

    vitals->has_stale_reads = has_stale_reads == 1;
    vitals->is_loading = is_loading == 1;
    vitals->stalled_ms = take_number(cursor, 8);
    vitals->offsite_ms = take_number(cursor, 8);
    vitals->sent_us = take_number(cursor, 8);
    vitals->echo_us = take_number(cursor, 8);
    const uint32_t size = (uint32_t)take_number(cursor, 4);
    const uint8_t *load = take_bytes(cursor, size);
    if (cursor->left >= 2 * sizeof(uint64_t)) {
        vitals->room_bytes = take_number(cursor, 8);
        vitals->lacking_bytes = take_number(cursor, 8);
    }
    vitals->load = cursor->failed || size == 0 ? NULL : raft_payload_copy(load, size);
    return has_stale_reads <= 1 && is_loading <= 1;
}

bool vitals_codec_decode(struct cursor *cursor, struct bus_vitals *vitals)
{
    vitals->second = take_number(cursor, 8);
    if (!take_text(cursor, vitals->version, BUS_VERSION_BYTES_MAX) ||
        !take_address(cursor, vitals->http.host, &vitals->http.port)) {
        return false;
    }
    uint64_t has_tls = take_number(cursor, 1);
    vitals->http.has_tls = has_tls == 1;
    vitals->disk_free_bytes = take_number(cursor, 8);
    vitals->data_bytes = take_number(cursor, 8);
    vitals->clients = take_number(cursor, 8);
    vitals->applied_index = take_number(cursor, 8);
    vitals->wall_clock_ms = take_number(cursor, 8);
    vitals->last_backup_ms = take_number(cursor, 8);
    uint64_t is_damaged = take_number(cursor, 1);
    vitals->is_damaged = is_damaged == 1;
    if (has_tls > 1 || is_damaged > 1 || !take_answers(cursor, &vitals->reads) ||
        !take_answers(cursor, &vitals->writes)) {
        return false;
    }
    if (cursor->left > 0 && !take_text(cursor, vitals->warnings, BUS_WARNINGS_BYTES_MAX)) {
        return false;
    }
    if (cursor->left > 0) {
        vitals->priority.priority = (uint32_t)take_number(cursor, 4);
        vitals->priority.voters_in_touch = (uint8_t)take_number(cursor, 1);
        vitals->priority.fit_ms = take_number(cursor, 8);
        vitals->priority.chosen_term = take_number(cursor, 8);
    }
    if (cursor->left > 0) {
        vitals->request_bytes_max = take_number(cursor, 8);
        vitals->maxmemory.bytes = take_number(cursor, 8);
        vitals->maxmemory.settings = take_number(cursor, 8);
        vitals->archive_heard_ms = take_number(cursor, 8);
        vitals->archive_complete_ms = take_number(cursor, 8);
        vitals->standby_lag_ms = take_number(cursor, 8);
        if (!take_state_of_node(cursor, vitals)) {
            return false;
        }
    }
    cursor->left = 0; /* words of a later version */
    return !cursor->failed;
}
