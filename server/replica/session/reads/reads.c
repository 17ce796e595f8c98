/* reads.c: serves the reads whose round is confirmed (read_rounds.h), and lets scripts run.
 *
 * The reads of a connection see the data in the order in which they were sent, even if one has to be tried
 * again. So a read waits until all earlier requests are answered.
 *
 * Copying large values takes time. So reads have a budget for each turn, counted in work of the map. A single
 * command may exceed it by far. Then the next turns have less. Reads that are not O(1) or O(log n), as SCAN
 * and HGETALL, have a budget of their own. So a GET passes them, however many of them wait.
 */
#include "reads.h"

#include "blocked_reads.h"
#include "client.h"
#include "cold_reads.h"
#include "late_writes.h"
#include "minimum.h"
#include "old_rights.h"
#include "page_reads.h"
#include "read_rounds.h"
#include "replica_state.h"
#include "scripting.h"
#include "standby_reads.h"
#include "writes_in_flight.h"

#include <stdlib.h>

struct reads {
    uint64_t work;                   /* beyond the budgets of the turns so far */
    uint64_t slow_work;              /* that counts against READS_SLOW_WORK_PER_TURN */
    struct reader_list waiting_turn; /* for earlier requests, the budget, the disk or the log; no round */
};

void reads_judge_anew(struct replica *replica)
{
    reader_list_requeue(replica, &replica->sessions->reads->waiting_turn);
    read_rounds_requeue(replica);
}

void reads_begin_turn(struct replica *replica)
{
    struct reads *reads = replica->sessions->reads;
    reads->work -= min_u64(reads->work, READS_WORK_PER_TURN);
    reads->slow_work -= min_u64(reads->slow_work, READS_SLOW_WORK_PER_TURN);
    if (replica_is_repairing(replica)) {
        reads_judge_anew(replica); /* they wait with all other requests */
    }
    read_rounds_expire(replica);
}

/* The disk hangs, or others' scripts take too long. */
static inline bool has_waited_too_long(const struct replica *replica, struct reader reader)
{
    if (reader.slot != reader.client->first_slot || reader.client->kind == CLIENT_REMOTE) {
        return false;
    }
    const struct slot *slot = client_slot(reader.client, reader.slot);
    return (slot->state == SLOT_SCRIPT || page_reads_hang(replica)) &&
           replica->now_ms - slot->waiting_since_ms >= replica->options.command_timeout_ms;
}

/* What copies comes as a dry run, and answers what it would store: SORT. An HMGET may name very many
 * fields. */
static bool is_slow(const struct slot *slot)
{
    enum { QUICK_REQUEST_BYTES_MAX = 16 * 1024 };
    const uint64_t flags = slot->command->flags;
    return (flags & (COMMAND_READ | COMMAND_FAST)) == COMMAND_READ || (flags & COMMAND_COPIES) != 0 ||
           ((flags & COMMAND_COLLECTION) != 0 && slot->bytes > QUICK_REQUEST_BYTES_MAX);
}

static bool slow_share_is_used_up(const struct replica *replica)
{
    return replica->sessions->reads->slow_work >= READS_SLOW_WORK_PER_TURN;
}

static void run_script(struct replica *replica, struct replica_client *client, uint64_t number)
{
    if (replica_leads(replica)) {
        const uint64_t work_before = map_work_bytes(replica->map);
        scripting_run(replica, client, number);
        replica->sessions->reads->work += map_work_bytes(replica->map) - work_before;
    } else {
        client_requeue_slot(replica, client, number, NULL);
    }
}

/* False: it waits for the disk, and runs again. */
static bool run(struct replica *replica, struct reader *reader)
{
    struct replica_client *client = reader->client;
    const uint64_t number = reader->slot;
    if (reader_drop_if_closed(replica, *reader)) {
        return true;
    }
    const struct slot *slot = client_slot(client, number);
    if (has_waited_too_long(replica, *reader) ||
        (slot->state == SLOT_SCRIPT && late_writes_are_dropped(client))) {
        client_answer_error(replica, client, number, REPLICA_CLUSTERDOWN_ERROR);
        return true;
    }
    assert((slot->state == SLOT_READING || slot->state == SLOT_SCRIPT) && slot->encoded != NULL);
    if (slot->state == SLOT_SCRIPT) {
        run_script(replica, client, number);
        return true;
    }
    if (client_output_is_full(replica, client, true)) {
        client_requeue_slot(replica, client, number, NULL); /* until the client has taken its replies */
        return true;
    }
    if ((slot->command->flags & COMMAND_WRITE) != 0 && writes_in_flight_are_ahead(replica, slot)) {
        client_slot(client, number)->needs_entry = true; /* the dry run before it has met a change */
        client_requeue_slot(replica, client, number, NULL);
        return true;
    }
    const uint64_t work_before = map_work_bytes(replica->map);
    uint64_t *work = is_slow(slot) ? &replica->sessions->reads->slow_work : &replica->sessions->reads->work;
    const bool has_run = cold_reads_try(replica, reader);
    *work += map_work_bytes(replica->map) - work_before;
    return has_run;
}

/* False: as above. */
static bool serve(struct replica *replica, struct reader *reader)
{
    const bool is_served = run(replica, reader);
    if (is_served && reader->cold != NULL) {
        cold_reads_forget(replica, reader);
    }
    return is_served;
}

/* An earlier request of its client is unanswered, clients that waited for its key pop first, slow reads have
 * had their share, it waits for the disk, or its script waits for the log. Scripts of other nodes run in
 * the order in which they came, so they also wait until this node leads again or is known not to. */
static inline bool waits_for_turn(struct replica *replica, struct reader reader)
{
    if (!client_takes_replies(reader.client)) {
        return false;
    }
    const struct slot *slot = client_slot(reader.client, reader.slot);

    if (replica_is_repairing(replica) && (slot->command->flags & COMMAND_LOCAL) == 0) {
        return true; /* see reads_begin_turn() */
    }
    if (slot->state != SLOT_SCRIPT) {
        return reader.slot != reader.client->first_slot ||
               (reader.cold != NULL && cold_reads_wait(replica, &reader)) ||
               (is_slow(slot) && slow_share_is_used_up(replica));
    }
    if (!replica_leads(replica)) { /* a busy follower's log is never quiet */
        return reader.client->kind == CLIENT_REMOTE || reader.slot != reader.client->first_slot;
    }
    return !scripting_is_its_turn(replica, reader.client, reader.slot) ||
           !scripting_can_run(replica, reader.client, reader.slot);
}

/* Or the map is in the middle of a command. */
static bool share_is_used_up(const struct replica *replica)
{
    return replica->is_within_command || replica->sessions->reads->work >= READS_WORK_PER_TURN;
}

static void run_or_wait(struct replica *replica, struct reader reader)
{
    if (share_is_used_up(replica) || waits_for_turn(replica, reader) || !serve(replica, &reader)) {
        reader_list_append(&replica->sessions->reads->waiting_turn, reader);
    }
}

bool reads_may_be_stale(const struct replica_client *client, const struct command *command)
{
    if (client->info.is_plain) {
        return standby_reads_may_be_stale(client, command);
    }
    return client->replica->options.follower_reads_stale && client->info.readonly &&
           (old_rights_count(client) || !old_rights_matter(client->replica));
}

void reads_add_stale(struct replica *replica, struct replica_client *client, uint64_t slot)
{
    const struct reader reader = {.client = client, .slot = slot, .is_stale = true};
    assert(slot == client->first_slot);
    run_or_wait(replica, reader);
}

void reads_add_unconfirmed(struct replica *replica, struct replica_client *client, uint64_t slot)
{
    reader_list_append(&replica->sessions->reads->waiting_turn,
                       (struct reader){.client = client, .slot = slot});
}

/* Serves the reads whose turn has come now. */
static void serve_waiting(struct replica *replica)
{
    struct reader_list *list = &replica->sessions->reads->waiting_turn;
    bool served = true;
    while (served && list->count > 0 && (!share_is_used_up(replica) || page_reads_hang(replica))) {
        uint32_t kept = 0;
        served = false;
        for (uint32_t i = 0; i < list->count; i++) {
            struct reader reader = list->readers[i];
            const bool waits = !has_waited_too_long(replica, reader) &&
                               (share_is_used_up(replica) || waits_for_turn(replica, reader));
            if (!waits && serve(replica, &reader)) {
                served = true;
            } else {
                list->readers[kept++] = reader;
            }
        }
        list->count = kept;
    }
}

/* Keys are spread all over the memory, and waiting for it would be much of the work. */
static void maybe_prefetch_keys(const struct replica *replica, const struct reader_list *list)
{
    enum { STEP = 16 };
    struct map_next_key keys[STEP];
    size_t count = 0;
    if (list->first % STEP != 0 || list->count - list->first < 2) {
        return;
    }
    for (uint32_t i = list->first; i < list->count && i < list->first + STEP; i++) {
        const struct reader *reader = &list->readers[i];
        const struct slot *slot = reader->client == NULL ? NULL : client_slot(reader->client, reader->slot);
        if (slot != NULL && slot->encoded != NULL && slot->command->first_key == 1) {
            const struct argument key = command_codec_first_argument(slot->encoded);
            keys[count++] = (struct map_next_key){key.bytes, key.size, command_codec_database(slot->encoded)};
        }
    }
    map_prefetch_keys(replica->map, keys, count);
}

static void serve_rounds(struct replica *replica)
{
    struct reader_list *list;
    while (!share_is_used_up(replica) && (list = read_rounds_next(replica)) != NULL) {
        while (list->first < list->count && !share_is_used_up(replica)) {
            maybe_prefetch_keys(replica, list);
            const struct reader reader = list->readers[list->first++];
            if (reader.client != NULL) {
                run_or_wait(replica, reader);
            }
        }
    }
}

static void serve_blocked(struct replica *replica)
{
    struct replica_client *client;
    while (replica->has_ready_readers && !replica->is_within_command &&
           (client = blocked_reads_take_ready(replica)) != NULL) {
        run_or_wait(replica, (struct reader){.client = client, .slot = client->first_slot});
    }
}

static void serve_all(struct replica *replica)
{
    /* A script that still waits says so again, if it is asked. */
    replica->scripts_wait &= share_is_used_up(replica) && replica->sessions->reads->waiting_turn.count > 0;
    serve_waiting(replica); /* first: they have waited longest */
    serve_rounds(replica);
    serve_waiting(replica);
}

void reads_serve(struct replica *replica)
{
    serve_blocked(replica);
    serve_all(replica);
    read_rounds_ask(replica); /* there may be room for another round */
}

bool reads_are_left(const struct replica *replica)
{
    if (replica->is_within_command) {
        return false; /* they go on when it does */
    }
    if (slow_share_is_used_up(replica) && replica->sessions->reads->waiting_turn.count > 0) {
        return true;
    }
    return share_is_used_up(replica) &&
           (replica->sessions->reads->waiting_turn.count > 0 || read_rounds_have_next(replica));
}

bool reads_scripts_are_left(const struct replica *replica)
{
    const struct reader_list *list = &replica->sessions->reads->waiting_turn;
    for (uint32_t i = 0; i < list->count && share_is_used_up(replica); i++) {
        const struct reader *reader = &list->readers[i];
        if (client_slot(reader->client, reader->slot)->state == SLOT_SCRIPT &&
            scripting_fits_round(replica, reader->client, reader->slot)) {
            return true;
        }
    }
    return false;
}

static void destroy(struct replica *replica)
{
    reader_list_requeue(replica, &replica->sessions->reads->waiting_turn);
    free(replica->sessions->reads->waiting_turn.readers);
}

const struct feature reads_feature = {
    .node_bytes = sizeof(struct reads), .destroy = destroy, .is_busy = reads_are_left};
