/* vitals.c: how each member is: its version, its room on disk, its clients, and what it answered.
 *
 * At the end of each second, each member tells all others. All this is for people, except for request-memory
 * and what priorities.c and disk_steps.c add.
 *
 * All remember when the last backup of any of them was begun, and what an archive has said last. So a node
 * that was restarted hears of these again.
 *
 * The seconds of two members do not begin at the same time. Each message is counted for the second of ours in
 * which more than half of its own lies; the next one for the next, even if it comes a little early or late.
 */
#include "vitals.h"

#include "gateway_story.h"
#include "history.h"
#include "minimum.h"
#include "peers.h"
#include "priorities.h"
#include "replica_state.h"
#include "shared_row.h"
#include "standby.h"
#include "statistics.h"
#include "told_times.h"

#include <stdio.h>

/* ---- telling ------------------------------------------------------------------------------------- */

/* Seconds that have ended since the start; it is also the number of the present one. */
static uint64_t seconds_ended(const struct replica *replica)
{
    return (replica->now_ms - replica->started_ms) / HISTORY_SECOND_MS;
}

static void fill_state(const struct replica *replica, struct bus_vitals *own)
{
    struct storage_space space;
    log_store_get_space(replica->options.log, &space);
    (void)snprintf(own->version, sizeof own->version, "%s", KVD_VERSION);
    own->http = replica->options.http;
    own->wall_clock_ms = replica->wall_clock_ms;
    own->last_backup_ms = replica->statistics->last_backup_ms;
    own->archive_heard_ms = replica->statistics->archive.heard_ms;
    own->archive_complete_ms = replica->statistics->archive.complete_ms;
    own->offsite_ms = replica->statistics->offsite.newest_ms;
    own->disk_free_bytes = space.disk_free_bytes;
    own->has_stale_reads = replica->options.follower_reads_stale || replica->options.standby_reads_stale;
    own->is_damaged = replica->is_damaged;
    if (replica->map != NULL) {
        struct map_usage usage;
        map_get_usage(replica->map, &usage);
        own->data_bytes = usage.stored_bytes;
        own->applied_index = map_get_meta(replica->map)->applied_index;
    }
}

_Static_assert((int)BUS_WARNINGS_BYTES_MAX < (int)NODE_VIEW_WARNINGS_BYTES_MAX, "all of them are shown");

/* As many names as there is room for, none in part. */
static void fill_warnings(const struct replica *replica, char warnings[BUS_WARNINGS_BYTES_MAX + 1])
{
    struct node_view view = {0};
    replica->io.fill_view(replica->io.context, &view);
    const char *names = view.warnings != NULL ? view.warnings : "";
    size_t size = strlen(names);
    while (size > BUS_WARNINGS_BYTES_MAX) {
        do {
            size--;
        } while (size > 0 && names[size] != ',');
    }
    memcpy(warnings, names, size);
    warnings[size] = '\0';
}

/* What came to the counts. `elapsed_ms`: in this time. */
static void fill_answers(struct bus_answers *answers, uint64_t total, uint64_t *total_before,
                         const struct time_histogram *times, struct time_histogram *times_before,
                         uint64_t elapsed_ms)
{
    answers->per_second = (total - *total_before) * HISTORY_SECOND_MS / elapsed_ms;
    told_times_fill(answers->times, times, times_before);
    *total_before = total;
    *times_before = *times;
}

static void find_out(struct replica *replica, uint64_t clients)
{
    struct vitals *vitals = replica->vitals;
    const struct statistics *counted = replica->statistics;
    uint64_t since_ms = vitals->told_ms == 0 ? replica->started_ms : vitals->told_ms;
    uint64_t elapsed_ms = replica->now_ms - since_ms; /* more than a second if this node was slow */
    if (elapsed_ms < HISTORY_SECOND_MS / 2) {
        elapsed_ms = HISTORY_SECOND_MS / 2; /* it was slow before; a few answers at once are no high rate */
    }
    vitals->own.second = seconds_ended(replica) - 1;
    vitals->own.clients = clients;
    vitals->own.standby_lag_ms =
        standby_is_here(replica) ? standby_lag_ms(replica, peers_find(replica, replica->options.node_id)) : 0;
    fill_state(replica, &vitals->own);
    vitals->own.maxmemory = (struct bus_maxmemory){
        replica->options.data_bytes_max, replica->map == NULL ? 0 : shared_row_changes(replica->map) + 1};
    fill_warnings(replica, vitals->own.warnings);
    fill_answers(&vitals->own.reads, counted->reads_total, &vitals->reads_total, &counted->read_times,
                 &vitals->read_times, elapsed_ms);
    fill_answers(&vitals->own.writes, counted->writes_total, &vitals->writes_total, &counted->write_times,
                 &vitals->write_times, elapsed_ms);
    vitals->told_ms = replica->now_ms;
}

static struct raft_payload *report_load(struct replica *replica)
{
    struct load_meter *meter = &replica->statistics->load;
    struct byte_buffer report = {0};

    if (replica->io.measure_process != NULL) {
        replica->io.measure_process(replica->io.context, &meter->times.process);
    }
    load_meter_end_second(meter, replica->now_ms - max_u64(replica->vitals->told_ms, replica->started_ms),
                          &report);
    load_history_add(&meter->history, replica->options.node_id, replica->now_ms, argument_of_buffer(&report));
    struct raft_payload *load =
        raft_payload_copy(byte_buffer_front(&report), (uint32_t)byte_buffer_size(&report));
    byte_buffer_deinit(&report);
    return load;
}

static void tell(struct replica *replica, struct raft_payload *load)
{
    struct bus_message message = {.type = BUS_MESSAGE_VITALS, .vitals = replica->vitals->own};
    priorities_tell_own(replica, &message.vitals.priority);
    message.vitals.load = load;
    message.vitals.sent_us = replica_now_us(replica);
    message.vitals.request_bytes_max = replica_request_bytes_max(replica);
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (!peer->is_self && peer->hello_known) {
            message.vitals.echo_us =
                peer->vitals.sent_us == 0
                    ? 0
                    : peer->vitals.sent_us + (message.vitals.sent_us - peer->vitals.heard_us);
            replica->io.send(replica->io.context, peer->member.node_id, &message);
        }
    }
}

uint64_t vitals_deadline_ms(const struct replica *replica)
{
    uint64_t next = replica->vitals->own.second + (replica->vitals->told_ms == 0 ? 1 : 2);
    return replica->started_ms + next * HISTORY_SECOND_MS;
}

void vitals_tick(struct replica *replica, uint64_t clients)
{
    if (replica->now_ms < vitals_deadline_ms(replica)) {
        return;
    }
    struct raft_payload *load = report_load(replica);
    find_out(replica, clients);
    tell(replica, load);
    raft_payload_unref(load);
    gateway_story_follow(replica);
    uint64_t second = replica->vitals->own.second;
    uint64_t late_ms = (replica->now_ms - replica->started_ms) % HISTORY_SECOND_MS;
    history_add(replica->history, second, replica->options.node_id, &replica->vitals->own);
    history_show(replica, second, replica->wall_clock_ms - late_ms - HISTORY_SECOND_MS);
}

/* ---- hearing ------------------------------------------------------------------------------------- */

/* The second of ours for which this message counts. False: it has one from this member already. */
static bool find_second(const struct replica *replica, struct peer_vitals *heard, uint64_t second_there,
                        uint64_t *second)
{
    uint64_t present = seconds_ended(replica), before = heard->second_here;
    uint64_t half_ms = HISTORY_SECOND_MS / 2;
    *second = heard->second_here + (second_there - heard->second_there);
    if (heard->heard_ms == 0 || *second > present || *second + 1 < present) {
        /* The first one, or one of us has stood still, or our clocks do not go at the same speed. */
        *second = (replica->now_ms - replica->started_ms + half_ms) / HISTORY_SECOND_MS;
        *second -= *second > 0 ? 1 : 0;
    }
    heard->second_here = *second;
    heard->second_there = second_there;
    return heard->heard_ms == 0 || *second != before;
}

static void show(const struct bus_vitals *vitals, struct node_view_vitals *shown)
{
    struct time_histogram times[2] = {0};
    told_times_add(&times[0], vitals->reads.times);
    told_times_add(&times[1], vitals->writes.times);
    *shown = (struct node_view_vitals){
        .known = true,
        .http_port = vitals->http.port,
        .is_http_tls = vitals->http.has_tls,
        .is_damaged = vitals->is_damaged,
        .is_loading = vitals->is_loading,
        .stalled_ms = vitals->stalled_ms,
        .disk_free_bytes = vitals->disk_free_bytes,
        .lacking_bytes = vitals->lacking_bytes,
        .data_bytes = vitals->data_bytes,
        .clients = vitals->clients,
        .applied_index = vitals->applied_index,
        .reads_per_second = vitals->reads.per_second,
        .writes_per_second = vitals->writes.per_second,
        .read_p99_us = told_times_p99_us(&times[0]),
        .write_p99_us = told_times_p99_us(&times[1]),
    };
    (void)snprintf(shown->version, sizeof shown->version, "%s", vitals->version);
    (void)snprintf(shown->http_host, sizeof shown->http_host, "%s", vitals->http.host);
    (void)snprintf(shown->warnings, sizeof shown->warnings, "%s", vitals->warnings);
}

/* The later word counts, unless a wrong clock has put it far in the future. */
static void hear_of_archive(struct replica *replica, const struct bus_vitals *vitals)
{
    struct archive_state *archive = &replica->statistics->archive;
    const uint64_t latest_ms = replica->wall_clock_ms + ARCHIVE_BEHIND_MS;
    if (vitals->archive_heard_ms != 0 && vitals->archive_heard_ms <= latest_ms &&
        (vitals->archive_heard_ms > archive->heard_ms || archive->heard_ms > latest_ms)) {
        *archive = (struct archive_state){vitals->archive_heard_ms, vitals->archive_complete_ms};
    }
}

static void hear_of_load(struct replica *replica, struct peer *peer, const struct bus_vitals *vitals)
{
    const uint64_t now_us = replica_now_us(replica), id = peer->member.node_id;

    /* Its first message may answer an earlier process of this node. */
    const bool has_echo = peer->vitals.sent_us != 0 && vitals->echo_us > replica->started_ms * 1000 &&
                          vitals->echo_us <= now_us;

    peer->vitals.sent_here_ms =
        has_echo ? replica->now_ms - min_u64(replica->now_ms, (now_us - vitals->echo_us) / 1000) : 0;
    if (has_echo && id == raft_leader(replica->raft)) {
        statistics_note_stage(replica, STAGE_NETWORK, (now_us - vitals->echo_us) * 1000);
    }
    peer->vitals.sent_us = vitals->sent_us;
    peer->vitals.heard_us = now_us;
    if (vitals->load != NULL) {
        load_history_add(&replica->statistics->load.history, id, replica->now_ms,
                         (struct argument){vitals->load->bytes, vitals->load->size});
    }
}

void vitals_on_message(struct replica *replica, uint64_t node_id, const struct bus_vitals *vitals)
{
    struct peer *peer = peers_find(replica, node_id);
    if (peer == NULL || peer->is_self || replica->raft == NULL) {
        return;
    }
    uint64_t second;
    if (find_second(replica, &peer->vitals, vitals->second, &second) && peer->standing == PEER_MEMBER) {
        history_add(replica->history, second, node_id, vitals);
    }
    uint64_t *last_backup_ms = &replica->statistics->last_backup_ms;
    if (vitals->last_backup_ms > *last_backup_ms && vitals->last_backup_ms <= replica->wall_clock_ms) {
        *last_backup_ms = vitals->last_backup_ms; /* a wrong clock may say that it was in the future */
    }
    hear_of_archive(replica, vitals);
    offsite_hear(&replica->statistics->offsite, vitals->offsite_ms, replica->wall_clock_ms);
    hear_of_load(replica, peer, vitals);
    const uint64_t commit = raft_get_commit(replica->raft);
    show(vitals, &peer->vitals.said);
    peer->vitals.said.lag_entries = commit > vitals->applied_index ? commit - vitals->applied_index : 0;
    peer->hello.request_bytes_max = vitals->request_bytes_max; /* it may be set at run time */
    peer->vitals.maxmemory = vitals->maxmemory;
    peer->vitals.room_bytes = vitals->room_bytes;
    peer->vitals.standby_lag_ms = vitals->standby_lag_ms;
    peer->vitals.has_stale_reads = vitals->has_stale_reads;
    peer->vitals.heard_ms = replica->now_ms;
    peer->vitals.clock_ahead_ms = (int64_t)(vitals->wall_clock_ms - replica->now_ms);
}

/* ---- showing ------------------------------------------------------------------------------------- */

void vitals_fill_view(const struct replica *replica, const struct peer *peer, uint64_t clients,
                      struct node_view_vitals *shown)
{
    if (!peer->is_self) {
        *shown = peer->vitals.said;
        shown->age_ms = shown->known ? replica->now_ms - peer->vitals.heard_ms : 0;
        return;
    }
    struct bus_vitals own = replica->vitals->own;
    fill_state(replica, &own);
    own.clients = clients;
    show(&own, shown);
}
