/* log_export.c: RAFT LOG index [behind-ms]. Any node answers it from its own log, with a map:
 *
 *   cluster_id      32 hex digits
 *   origin          16 hex digits, which a restore and force-new-cluster keep
 *   first_index     the oldest entry that this node's log still has
 *   applied_index   its last applied entry, which is committed
 *   digest          of its data at that entry, 16 hex digits
 *   entries         from `index` on, each [term, type, Unix time in ms or 0, bytes]. They may end early
 *
 * `behind-ms` is how far the archive's files were behind when it got the previous answer on this connection.
 * So a request that is delayed cannot make the archive look newer than it is. The highest number says that it
 * cannot be restored.
 *
 * A node remembers nothing about an archive but that, and keeps no entries for it. So one that stops or falls
 * behind never fills a disk.
 */
#include "log_export.h"

#include "allocate.h"
#include "backup_file.h"
#include "entry_codec.h"
#include "gateway_row.h"
#include "long_reads.h"
#include "minimum.h"
#include "replica_state.h"
#include "scrub.h"
#include "statistics.h"
#include "suspicion.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { REPLY_BYTES = 1 << 20, REPLY_ENTRIES_MAX = 8192 }; /* a larger entry comes alone */
enum { REPLY_HEAD_BYTES = 256, ENTRY_HEAD_BYTES = 64 };   /* estimates, to size the reply */

/* It belongs to its client. If that is gone first, it ends with its job. */
struct log_export_read {
    struct disk_job *job; /* NULL: there is nothing to read */
    bool is_done, is_abandoned;
    uint64_t applied_index, digest; /* when the client asked */
};

struct client_log_export {
    struct log_export_read *read;
    uint64_t answered_ms; /* Unix time of the previous answer; 0: none */
};

static void free_read(struct log_export_read *read)
{
    disk_job_destroy(read->job);
    free(read);
}

static void drop_read(struct replica *replica, struct replica_client *client)
{
    struct log_export_read *read = client->log_export->read;
    (void)replica;
    client->log_export->read = NULL;
    if (read != NULL && read->is_done) {
        free_read(read);
    } else if (read != NULL) {
        read->is_abandoned = true;
    }
}

static struct log_export_read *begin_read(struct replica *replica, uint64_t first)
{
    struct log_export_read *read = allocate_zeroed(1, sizeof *read);
    read->applied_index = map_get_meta(replica->map)->applied_index;
    read->digest = replica->shown_digest;
    /* Beyond the durable entry, the disk may still have entries that a new leader has replaced. */
    const uint64_t last = min_u64(read->applied_index, raft_get_durable(replica->raft));
    read->is_done = first < raft_first_index(replica->raft) || first > last || replica->stopping;
    if (!read->is_done) {
        read->job = disk_job_create(DISK_JOB_LOG_READ, replica->options.log);
        read->job->read = (struct raft_log_read){.first_index = first,
                                                 .last_index = min_u64(last, first + REPLY_ENTRIES_MAX - 1),
                                                 .bytes_max = REPLY_BYTES};
        read->job->export = read;
        replica_submit(replica, read->job);
    }
    return read;
}

bool log_export_is_ready(struct replica_client *client, uint64_t first)
{
    const struct log_export_read *read = client->log_export->read;
    if (read != NULL && read->job->read.first_index != first) { /* its request has timed out */
        drop_read(client->replica, client);
    }
    if (client->log_export->read == NULL) {
        client->log_export->read = begin_read(client->replica, first);
    }
    return client->log_export->read->is_done;
}

void log_export_on_read(struct replica *replica, struct disk_job *job)
{
    if (suspicion_is_raised_by(job->status) && !replica->stopping) {
        scrub_check_log(replica, job->error.text, job->read.first_index);
    }
    job->export->is_done = true;
    if (job->export->is_abandoned) {
        free_read(job->export);
    } else {
        replica_wake(replica);
    }
}

static uint64_t unix_time_of(const struct replica *replica, const struct raft_entry *entry)
{
    struct entry_header header;
    if (entry->type != RAFT_ENTRY_COMMANDS ||
        !entry_codec_read_header(entry->payload->bytes, entry->payload->size, &header)) {
        return 0;
    }
    const uint64_t offset_ms = (uint64_t)map_get_meta(replica->map)->clock_offset_ms;
    return (header.clock_ms & ENTRY_CLOCK_IS_LOG_TIME) == 0
               ? header.clock_ms
               : (header.clock_ms & ~ENTRY_CLOCK_IS_LOG_TIME) + offset_ms;
}

static bool erase_key(void *context, uint16_t opcode, const struct argument *arguments, uint32_t count)
{
    uint8_t *commands = context;
    if (opcode == COMMAND_OPCODE_GATEWAY && count == 1) {
        gateway_row_erase_logged_key(commands + (arguments[0].bytes - commands), arguments[0].size);
    }
    return true;
}

static void write_reply(const struct replica *replica, const struct log_export_read *read,
                        struct reply *reply)
{
    char text[40];
    const uint32_t count = read->job == NULL ? 0 : read->job->entries_count;
    size_t bytes = REPLY_HEAD_BYTES;
    for (uint32_t i = 0; i < count; i++) {
        bytes += ENTRY_HEAD_BYTES + raft_entry_bytes(&read->job->entries[i]);
    }
    (void)byte_buffer_reserve(reply->out, bytes); /* growing would copy it several times */
    reply_map(reply, 6);
    reply_bulk_text(reply, "cluster_id");
    (void)snprintf(text, sizeof text, "%016" PRIx64 "%016" PRIx64, replica->identity.cluster_id[0],
                   replica->identity.cluster_id[1]);
    reply_bulk_text(reply, text);
    reply_bulk_text(reply, "origin");
    (void)snprintf(text, sizeof text, "%016" PRIx64, backup_origin_of(map_get_meta(replica->map)));
    reply_bulk_text(reply, text);
    reply_field_integer(reply, "first_index", (int64_t)raft_first_index(replica->raft));
    reply_field_integer(reply, "applied_index", (int64_t)read->applied_index);
    reply_bulk_text(reply, "digest");
    (void)snprintf(text, sizeof text, "%016" PRIx64, read->digest);
    reply_bulk_text(reply, text);
    reply_bulk_text(reply, "entries");
    reply_array(reply, count);
    for (uint32_t i = 0; i < count; i++) {
        const struct raft_entry *entry = &read->job->entries[i];
        reply_array(reply, 4);
        reply_integer(reply, (int64_t)entry->id.term);
        reply_integer(reply, entry->type);
        reply_integer(reply, (int64_t)unix_time_of(replica, entry));
        reply_bulk(reply, entry->payload == NULL ? (const uint8_t *)"" : entry->payload->bytes,
                   raft_entry_bytes(entry));
        if (entry->type == RAFT_ENTRY_COMMANDS && raft_entry_bytes(entry) > ENTRY_HEADER_BYTES) {
            const size_t size = raft_entry_bytes(entry) - ENTRY_HEADER_BYTES;
            uint8_t *commands = reply->out->bytes + reply->out->end - strlen("\r\n") - size;
            (void)command_codec_visit_all(commands, size, erase_key, commands);
        }
    }
}

static void note_archive(const struct replica_client *client, int64_t behind_ms)
{
    struct statistics *statistics = client->replica->statistics;
    const uint64_t answered_ms = client->log_export->answered_ms, now_ms = client->replica->wall_clock_ms;
    if (behind_ms == ARCHIVE_CANNOT_BE_RESTORED) {
        statistics->archived_ms = min_u64(statistics->archived_ms, ARCHIVE_LOST_MS);
        statistics->archive = (struct archive_state){now_ms, 0};
    } else if (behind_ms >= 0 && (uint64_t)behind_ms < answered_ms) {
        statistics->archived_ms = answered_ms - (uint64_t)behind_ms;
        statistics->archive = (struct archive_state){now_ms, statistics->archived_ms};
    }
}

void log_export_note_offsite(const struct replica_client *client, bool is_archive, uint64_t ms)
{
    struct offsite_state *offsite = &client->replica->statistics->offsite;
    const uint64_t now_ms = client->replica->wall_clock_ms;
    const uint64_t told_ms = is_archive ? archive_age_ms(ms, client->log_export->answered_ms) : ms;
    const uint64_t moment_ms = max_u64(told_ms, ARCHIVE_LOST_MS);
    offsite_hear(offsite, moment_ms, now_ms);
    offsite->archive_ms = is_archive ? moment_ms : offsite->archive_ms;
}

void log_export_answer(struct replica_client *client, uint64_t number, int64_t behind_ms)
{
    struct replica *replica = client->replica;
    const struct log_export_read *read = client->log_export->read;
    struct byte_buffer bytes = {0};
    struct reply reply = {&bytes, client->info.protocol};
    note_archive(client, behind_ms);
    client->log_export->answered_ms = replica->wall_clock_ms;
    if (replica->lacks_map || (read->job != NULL && read->job->status != STORAGE_OK)) {
        reply_error(&reply, "ERR this node cannot read its log: ask another one");
    } else {
        write_reply(replica, read, &reply);
    }
    drop_read(replica, client);
    struct byte_buffer *target = client_reply_target(client, number);
    if (target != NULL && byte_buffer_size(&bytes) > REQUESTER_REPLY_BYTES_MAX) {
        long_reads_take_reply(client, number, &bytes, &(struct byte_buffer){0});
    } else {
        if (target != NULL) {
            byte_buffer_move(target, &bytes);
        }
        client_finish_slot(replica, client, number);
    }
    byte_buffer_deinit(&bytes);
}

const struct feature log_export_feature = {.client_bytes = sizeof(struct client_log_export),
                                           .close = drop_read};
