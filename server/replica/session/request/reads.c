/* reads.c: reads that wait for a read index (thesis 6.4).
 *
 * The reads that arrive in a turn share one *round*: at the end of the turn, one read index is asked for.
 * Each has an id that is never used again (pitfall 2), and answers only the reads that arrived before it.
 * When the round is confirmed and its index is applied, its reads are served. If it fails, because the leader
 * changed or did not answer, its reads go back to their clients' queues. Reads may be tried again until their
 * time is over.
 *
 * The reads of a connection see the data in the order in which they were sent, even if one has to be tried
 * again. So a read waits until all earlier requests are answered.
 *
 * Copying large values takes time. So reads have a budget for each turn, counted in work of the map. A single
 * command may exceed it by far. Then the next turns have less. Reads that are not O(1) or O(log n), as SCAN
 * and HGETALL, have a budget of their own. So a GET passes them, however many of them wait.
 */
#include "reads.h"

#include "allocate.h"
#include "blocked_reads.h"
#include "client.h"
#include "cold_reads.h"
#include "page_reads.h"
#include "replica_state.h"
#include "scripting.h"

#include <stdlib.h>
#include <string.h>

struct reader_list {
    struct reader *readers;
    uint32_t first, count, capacity; /* those before `first` were served */
    uint64_t work;                   /* of `waiting_turn`: the work beyond the budgets of the turns so far */
};

/* Reads that share a read index. */
struct read_round {
    uint64_t read_id;
    uint64_t asked_ms;
    bool confirmed;
    uint64_t index;
    struct reader_list list;
};

struct reads {
    uint64_t slow_work;              /* that counts against READS_SLOW_WORK_PER_TURN */
    struct reader_list gathering;    /* for the next round */
    struct reader_list waiting_turn; /* for earlier requests, the budget, the disk or the log; no round */
    struct read_round rounds[READ_ROUNDS_MAX * 2]; /* waiting for an answer or for entries; read_id 0: free */
};

static void list_append(struct reader_list *list, struct reader reader)
{
    list->readers = allocate_reserve(list->readers, &list->capacity, list->count + 1, sizeof *list->readers);
    list->readers[list->count++] = reader;
}

void reads_add(struct replica *replica, struct replica_client *client, uint64_t slot)
{
    list_append(&replica->sessions->reads->gathering, (struct reader){.client = client, .slot = slot});
}

/* Ends the slot of a client that is gone. True: there is nothing more to do for it. */
static bool drop_if_closed(struct replica *replica, struct replica_client *client, uint64_t slot)
{
    if (client_takes_replies(client)) {
        return false;
    }
    client_finish_slot(replica, client, slot);
    client_maybe_free(replica, client);
    return true;
}

static void give_back(struct replica *replica, struct reader_list *list)
{
    for (uint32_t i = list->first; i < list->count; i++) {
        struct reader reader = list->readers[i];
        if (drop_if_closed(replica, reader.client, reader.slot)) {
            continue;
        }
        uint64_t begun_ms = client_slot(reader.client, reader.slot)->read_begun_ms;
        if (replica->now_ms - begun_ms >= replica->options.command_timeout_ms) {
            client_answer_error(replica, reader.client, reader.slot, REPLICA_CLUSTERDOWN_ERROR);
        } else {
            client_requeue_slot(replica, reader.client, reader.slot, NULL);
        }
    }
    list->first = list->count = 0;
}

static void requeue(struct replica *replica, struct reader_list *list)
{
    for (uint32_t i = list->first; i < list->count; i++) {
        struct reader reader = list->readers[i];
        if (!drop_if_closed(replica, reader.client, reader.slot)) {
            client_requeue_slot(replica, reader.client, reader.slot, NULL);
        }
        cold_reads_forget(replica, &reader);
    }
    list->first = list->count = 0;
}

void reads_judge_anew(struct replica *replica)
{
    struct reads *reads = replica->sessions->reads;
    requeue(replica, &reads->waiting_turn);
    for (uint32_t i = 0; i < READ_ROUNDS_MAX * 2; i++) {
        requeue(replica, &reads->rounds[i].list);
    }
    requeue(replica, &reads->gathering);
}

/* ---- asking -------------------------------------------------------------------------------------- */

static struct read_round *find_free_round(struct replica *replica)
{
    uint32_t unanswered = 0;
    struct read_round *free_round = NULL;
    for (uint32_t i = 0; i < READ_ROUNDS_MAX * 2; i++) {
        struct read_round *round = &replica->sessions->reads->rounds[i];
        if (round->read_id == 0) {
            free_round = round;
        } else if (!round->confirmed) {
            unanswered++;
        }
    }
    return unanswered < READ_ROUNDS_MAX ? free_round : NULL;
}

void reads_ask(struct replica *replica)
{
    if (replica->sessions->reads->gathering.count == 0 && !replica->sessions->freshness.wants_to_know) {
        return;
    }
    struct read_round *round = find_free_round(replica);
    if (round == NULL) {
        return; /* they wait for the next round */
    }
    replica->sessions->freshness.wants_to_know = false;
    uint64_t read_id = raft_read_index(replica->raft);
    if (read_id == 0) {
        give_back(replica, &replica->sessions->reads->gathering);
        return;
    }
    struct reader_list empty = round->list;
    assert(empty.count == 0);
    *round = (struct read_round){
        .read_id = read_id, .asked_ms = replica->now_ms, .list = replica->sessions->reads->gathering};
    replica->sessions->reads->gathering = empty;
}

void reads_on_result(struct replica *replica, const struct raft_read_result *result)
{
    for (uint32_t i = 0; i < READ_ROUNDS_MAX * 2; i++) {
        struct read_round *round = &replica->sessions->reads->rounds[i];
        if (round->read_id != result->read_id) {
            continue;
        }
        assert(!round->confirmed);
        if (result->ok) {
            round->confirmed = true;
            round->index = result->index;
        } else {
            round->read_id = 0;
            give_back(replica, &round->list);
        }
        return;
    }
}

/* The round is confirmed, but entries up to its index are missing. */
static bool waits_for_entries(const struct replica *replica, const struct read_round *round)
{
    return round->read_id != 0 && round->confirmed &&
           round->index > map_get_meta(replica->map)->applied_index;
}

/* The time in which entries cannot be applied because the disk is read does not count. */
static uint64_t round_due_ms(const struct replica *replica, const struct read_round *round)
{
    const uint64_t held_up_ms = replica->page_reads->held_up_ms;
    return (round->asked_ms > held_up_ms ? round->asked_ms : held_up_ms) +
           replica->options.command_timeout_ms;
}

/* Ends rounds whose entries do not arrive. The Raft core ends those that are not confirmed. */
void reads_expire(struct replica *replica)
{
    uint64_t *work = &replica->sessions->reads->waiting_turn.work;
    uint64_t *slow_work = &replica->sessions->reads->slow_work;
    *work -= *work < READS_WORK_PER_TURN ? *work : READS_WORK_PER_TURN;
    *slow_work -= *slow_work < READS_SLOW_WORK_PER_TURN ? *slow_work : READS_SLOW_WORK_PER_TURN;
    for (uint32_t i = 0; i < READ_ROUNDS_MAX * 2; i++) {
        struct read_round *round = &replica->sessions->reads->rounds[i];
        if (waits_for_entries(replica, round) && replica->now_ms >= round_due_ms(replica, round)) {
            round->read_id = 0;
            round->confirmed = false;
            give_back(replica, &round->list);
        }
    }
}

static uint64_t next_due_ms(const struct replica *replica)
{
    uint64_t deadline_ms = UINT64_MAX;
    for (uint32_t i = 0; i < READ_ROUNDS_MAX * 2; i++) {
        const struct read_round *round = &replica->sessions->reads->rounds[i];
        if (waits_for_entries(replica, round) && round_due_ms(replica, round) < deadline_ms) {
            deadline_ms = round_due_ms(replica, round);
        }
    }
    return deadline_ms;
}

/* ---- serving ------------------------------------------------------------------------------------- */

/* The disk hangs, or others' scripts take too long. */
static bool has_waited_too_long(const struct replica *replica, struct reader reader)
{
    const struct slot *slot = client_slot(reader.client, reader.slot);
    return (command_runs_script(slot->command) || page_reads_hang(replica)) &&
           reader.client->kind != CLIENT_REMOTE && reader.slot == reader.client->first_slot &&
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
        replica->sessions->reads->waiting_turn.work += map_work_bytes(replica->map) - work_before;
    } else {
        client_requeue_slot(replica, client, number, NULL);
    }
}

/* False: it waits for the disk, and runs again. */
static bool run(struct replica *replica, struct reader *reader)
{
    struct replica_client *client = reader->client;
    const uint64_t number = reader->slot;
    if (drop_if_closed(replica, client, number)) {
        return true;
    }
    if (has_waited_too_long(replica, *reader)) {
        client_answer_error(replica, client, number, REPLICA_CLUSTERDOWN_ERROR);
        return true;
    }
    const struct slot *slot = client_slot(client, number);
    assert(slot->state == SLOT_READING && slot->encoded != NULL);
    if (command_runs_script(slot->command)) {
        run_script(replica, client, number);
        return true;
    }
    if (client_output_is_full(replica, client, true)) {
        client_requeue_slot(replica, client, number, NULL); /* until the client has taken its replies */
        return true;
    }
    const uint64_t work_before = map_work_bytes(replica->map);
    uint64_t *work =
        is_slow(slot) ? &replica->sessions->reads->slow_work : &replica->sessions->reads->waiting_turn.work;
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
static bool waits_for_turn(struct replica *replica, struct reader reader)
{
    if (!client_takes_replies(reader.client)) {
        return false;
    }
    const struct slot *slot = client_slot(reader.client, reader.slot);
    if (!command_runs_script(slot->command)) {
        return reader.slot != reader.client->first_slot ||
               (reader.cold != NULL && cold_reads_wait(replica, &reader)) ||
               (is_slow(slot) && slow_share_is_used_up(replica));
    }
    if (!replica_leads(replica)) { /* a busy follower's log is never quiet */
        return reader.client->kind == CLIENT_REMOTE || reader.slot != reader.client->first_slot;
    }
    return !scripting_can_run(replica, reader.client, reader.slot) ||
           (reader.slot != reader.client->first_slot &&
            !scripting_may_join(replica, reader.client, reader.slot));
}

/* Or the map is in the middle of a command. */
static bool share_is_used_up(const struct replica *replica)
{
    return replica->is_within_command || replica->sessions->reads->waiting_turn.work >= READS_WORK_PER_TURN;
}

static void run_or_wait(struct replica *replica, struct reader reader)
{
    if (share_is_used_up(replica) || waits_for_turn(replica, reader) || !serve(replica, &reader)) {
        list_append(&replica->sessions->reads->waiting_turn, reader);
    }
}

void reads_add_stale(struct replica *replica, struct replica_client *client, uint64_t slot)
{
    const struct reader reader = {.client = client, .slot = slot, .is_stale = true};
    assert(slot == client->first_slot);
    run_or_wait(replica, reader);
}

void reads_add_unconfirmed(struct replica *replica, struct replica_client *client, uint64_t slot)
{
    list_append(&replica->sessions->reads->waiting_turn, (struct reader){.client = client, .slot = slot});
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

/* The oldest round that can be served; -1: none. */
static int find_served_round(const struct replica *replica)
{
    int oldest = -1;
    for (int i = 0; i < READ_ROUNDS_MAX * 2; i++) {
        const struct read_round *round = &replica->sessions->reads->rounds[i];
        if (round->read_id != 0 && round->confirmed && !waits_for_entries(replica, round) &&
            (oldest < 0 || round->read_id < replica->sessions->reads->rounds[oldest].read_id)) {
            oldest = i;
        }
    }
    return oldest;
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
        const struct slot *slot = client_slot(list->readers[i].client, list->readers[i].slot);
        if (slot->encoded != NULL && slot->command->first_key == 1) {
            const struct argument key = command_codec_first_argument(slot->encoded);
            keys[count++] = (struct map_next_key){key.bytes, key.size, command_codec_database(slot->encoded)};
        }
    }
    map_prefetch_keys(replica->map, keys, count);
}

/* All that had been acknowledged when the round began is applied. */
static void note_known(struct replica *replica, const struct read_round *round)
{
    if (round->asked_ms > replica->sessions->freshness.known_ms) {
        replica->sessions->freshness.known_ms = round->asked_ms;
    }
    if (replica->sessions->freshness.is_awaited) {
        replica_wake(replica);
    }
    replica->sessions->freshness.is_awaited = false;
}

/* False: some are left, for which there is no time now. */
static bool serve_list(struct replica *replica, struct reader_list *list)
{
    while (list->first < list->count && !share_is_used_up(replica)) {
        maybe_prefetch_keys(replica, list);
        run_or_wait(replica, list->readers[list->first++]);
    }
    if (list->first < list->count) {
        return false;
    }
    list->first = list->count = 0;
    return true;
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
    int number;
    while (!share_is_used_up(replica) && (number = find_served_round(replica)) >= 0) {
        struct read_round *round = &replica->sessions->reads->rounds[number];
        note_known(replica, round);
        if (!serve_list(replica, &round->list)) {
            return;
        }
        round->read_id = 0;
        round->confirmed = false;
    }
    serve_waiting(replica);
}

void reads_serve(struct replica *replica)
{
    serve_blocked(replica);
    serve_all(replica);
    reads_ask(replica); /* there may be room for another round */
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
           (replica->sessions->reads->waiting_turn.count > 0 || find_served_round(replica) >= 0);
}

bool reads_scripts_are_left(const struct replica *replica)
{
    const struct reader_list *list = &replica->sessions->reads->waiting_turn;
    for (uint32_t i = 0; i < list->count && share_is_used_up(replica); i++) {
        const struct reader *reader = &list->readers[i];
        if (command_runs_script(client_slot(reader->client, reader->slot)->command) &&
            scripting_fits_round(replica, reader->client, reader->slot)) {
            return true;
        }
    }
    return false;
}

static void destroy(struct replica *replica)
{
    struct reader_list *lists[READ_ROUNDS_MAX * 2 + 2];
    for (uint32_t i = 0; i < READ_ROUNDS_MAX * 2; i++) {
        lists[i] = &replica->sessions->reads->rounds[i].list;
    }
    lists[READ_ROUNDS_MAX * 2] = &replica->sessions->reads->gathering;
    lists[READ_ROUNDS_MAX * 2 + 1] = &replica->sessions->reads->waiting_turn;
    for (uint32_t i = 0; i < READ_ROUNDS_MAX * 2 + 2; i++) {
        for (uint32_t r = lists[i]->first; r < lists[i]->count; r++) {
            struct reader reader = lists[i]->readers[r];
            cold_reads_forget(replica, &reader);
            client_finish_slot(replica, reader.client, reader.slot);
            client_maybe_free(replica, reader.client);
        }
        free(lists[i]->readers);
        *lists[i] = (struct reader_list){0};
    }
}

const struct feature reads_feature = {.node_bytes = sizeof(struct reads),
                                      .destroy = destroy,
                                      .deadline_ms = next_due_ms,
                                      .is_busy = reads_are_left};
