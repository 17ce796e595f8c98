/* read_rounds.c: see read_rounds.h. */
#include "read_rounds.h"

#include "allocate.h"
#include "client.h"
#include "cold_reads.h"
#include "leases.h"
#include "link_time.h"
#include "minimum.h"
#include "page_reads.h"
#include "patience.h"
#include "replica_state.h"

#include <stdlib.h>
#include <string.h>

enum {
    UNANSWERED_MAX = 4, /* but on a long link */
    ROUNDS_MAX = 2 * UNANSWERED_MAX * LINK_TIME_FACTOR,
    RETRY_MS = 2, /* a leader that hands over refuses every round until it is done */
};

/* Reads that share a read index. */
struct read_round {
    uint64_t read_id, number;
    uint64_t asked_ms;
    uint64_t since_ms;      /* when the time of its oldest read began, which may have been tried before */
    uint64_t applied_index; /* of this node, when the round began */
    uint64_t excused_ms;    /* the wait before this time does not count */
    bool confirmed;
    uint64_t index;
    struct reader_list list;
};

struct read_rounds {
    struct reader_list gathering; /* for the next round */
    uint64_t asked_us;            /* for the last one */
    uint64_t retry_ms;            /* after a refusal, no round begins before then */
    uint32_t count;
    struct read_round all[ROUNDS_MAX]; /* the oldest first. Behind `count` they keep only their memory */
};

/* ---- lists --------------------------------------------------------------------------------------- */

void reader_list_append(struct reader_list *list, struct reader reader)
{
    list->readers = allocate_reserve(list->readers, &list->capacity, list->count + 1, sizeof *list->readers);
    list->readers[list->count++] = reader;
}

bool reader_drop_if_closed(struct replica *replica, struct reader reader)
{
    if (client_takes_replies(reader.client)) {
        return false;
    }
    client_finish_slot(replica, reader.client, reader.slot);
    client_maybe_free(replica, reader.client);
    return true;
}

void reader_list_requeue(struct replica *replica, struct reader_list *list)
{
    for (uint32_t i = list->first; i < list->count; i++) {
        struct reader reader = list->readers[i];
        if (reader.client != NULL && !reader_drop_if_closed(replica, reader)) {
            client_requeue_slot(replica, reader.client, reader.slot, NULL);
        }
        cold_reads_forget(replica, &reader);
    }
    list->first = list->count = 0;
}

/* Their round has failed. */
static void give_back(struct replica *replica, struct reader_list *list)
{
    for (uint32_t i = list->first; i < list->count; i++) {
        struct reader *reader = &list->readers[i];
        if (reader->client != NULL && client_takes_replies(reader->client) &&
            replica->now_ms - client_slot(reader->client, reader->slot)->read_begun_ms >=
                replica->options.command_timeout_ms) {
            client_answer_error(replica, reader->client, reader->slot, REPLICA_CLUSTERDOWN_ERROR);
            reader->client = NULL;
        }
    }
    reader_list_requeue(replica, list);
}

/* ---- rounds -------------------------------------------------------------------------------------- */

void read_rounds_add(struct replica *replica, struct replica_client *client, uint64_t number)
{
    struct reader_list *list = &replica->sessions->read_rounds->gathering;
    client_slot(client, number)->round_place = list->count;
    reader_list_append(list, (struct reader){.client = client, .slot = number});
}

struct reader *read_rounds_find(struct replica *replica, const struct replica_client *client, uint64_t number)
{
    struct read_rounds *rounds = replica->sessions->read_rounds;
    const uint32_t at = client_slot(client, number)->round_place;
    for (uint32_t i = 0; i <= rounds->count; i++) {
        const struct reader_list *list = i == 0 ? &rounds->gathering : &rounds->all[i - 1].list;
        if (at >= list->first && at < list->count && list->readers[at].client == client &&
            list->readers[at].slot == number) {
            return &list->readers[at];
        }
    }
    return NULL;
}

/* It takes the reads of `list`. */
static void begin_round(struct replica *replica, struct read_round round, struct reader_list *list)
{
    struct read_rounds *rounds = replica->sessions->read_rounds;
    struct read_round *place = &rounds->all[rounds->count++];
    assert(rounds->count <= ROUNDS_MAX && place->list.count == 0);
    round.number = ++replica->sessions->freshness.begun_round;
    round.since_ms = replica->now_ms;
    round.applied_index = map_get_meta(replica->map)->applied_index;
    for (uint32_t i = 0; i < list->count; i++) {
        const struct reader *reader = &list->readers[i];
        if (reader->client != NULL) {
            round.since_ms =
                min_u64(round.since_ms, client_slot(reader->client, reader->slot)->read_begun_ms);
        }
    }
    round.list = *list;
    *list = place->list;
    *place = round;
}

static void end_round(struct read_rounds *rounds, uint32_t at)
{
    const struct reader_list memory = {rounds->all[at].list.readers,
                                       .capacity = rounds->all[at].list.capacity};
    rounds->count--;
    memmove(&rounds->all[at], &rounds->all[at + 1], (rounds->count - at) * sizeof rounds->all[0]);
    rounds->all[rounds->count].list = memory;
}

/* The reads that have gathered behind it may be out of time too. A round of their own would take as long. */
static void fail_round(struct replica *replica, uint32_t at)
{
    struct read_rounds *rounds = replica->sessions->read_rounds;
    give_back(replica, &rounds->all[at].list);
    end_round(rounds, at);
    give_back(replica, &rounds->gathering);
}

static bool may_ask(struct replica *replica)
{
    const struct read_rounds *rounds = replica->sessions->read_rounds;
    uint32_t unanswered = 0;
    for (uint32_t i = 0; i < rounds->count; i++) {
        unanswered += !rounds->all[i].confirmed;
    }
    return (unanswered < UNANSWERED_MAX && rounds->count < 2 * UNANSWERED_MAX) ||
           (rounds->count < ROUNDS_MAX && link_time_allows_next(replica, rounds->asked_us));
}

static bool is_wanted(const struct sessions *sessions)
{
    const struct read_rounds *rounds = sessions->read_rounds;
    const uint64_t last = rounds->count == 0 ? 0 : rounds->all[rounds->count - 1].number;
    return rounds->gathering.count > 0 || sessions->freshness.wants_to_know ||
           sessions->freshness.wanted_round > max_u64(last, sessions->freshness.known_round);
}

void read_rounds_ask(struct replica *replica)
{
    struct read_rounds *rounds = replica->sessions->read_rounds;
    if (rounds->gathering.count > 0 && rounds->count < ROUNDS_MAX && leases_cover_reads(replica)) {
        const struct read_round round = {
            .asked_ms = replica->now_ms, .confirmed = true, .index = raft_get_commit(replica->raft)};
        begin_round(replica, round, &rounds->gathering);
    }
    if (!is_wanted(replica->sessions) || replica->now_ms < rounds->retry_ms || !may_ask(replica)) {
        return;
    }
    replica->sessions->freshness.wants_to_know = false;
    const uint64_t read_id = raft_read_index(replica->raft);
    if (read_id == 0) {
        give_back(replica, &rounds->gathering);
        return;
    }
    rounds->asked_us = replica_now_us(replica);
    begin_round(replica, (struct read_round){.read_id = read_id, .asked_ms = replica->now_ms},
                &rounds->gathering);
}

void read_rounds_on_result(struct replica *replica, const struct raft_read_result *result)
{
    struct read_rounds *rounds = replica->sessions->read_rounds;
    for (uint32_t i = 0; i < rounds->count; i++) {
        struct read_round *round = &rounds->all[i];
        if (round->read_id != result->read_id) {
            continue;
        }
        assert(!round->confirmed);
        if (result->ok) {
            round->confirmed = true;
            round->index = result->index;
        } else {
            rounds->retry_ms = replica->now_ms + RETRY_MS;
            fail_round(replica, i);
        }
        return;
    }
}

/* The round is confirmed, but entries up to its index are missing. */
static bool waits_for_entries(const struct replica *replica, const struct read_round *round)
{
    return round->confirmed && round->index > map_get_meta(replica->map)->applied_index;
}

static uint64_t due_ms(const struct replica *replica, const struct read_round *round)
{
    return !waits_for_entries(replica, round)
               ? UINT64_MAX
               : max_u64(round->since_ms, round->excused_ms) + replica->options.command_timeout_ms;
}

/* The time of long commands and of a slow disk does not count. But a follower that applies entry after entry,
 * and still lacks many, lags. That may take minutes, and other nodes can answer. */
static void excuse(const struct replica *replica, struct read_round *round)
{
    const uint64_t applied = map_get_meta(replica->map)->applied_index;
    if (replica_leads(replica) || applied <= round->applied_index + LAG_ENTRIES_MAX ||
        round->index <= applied + LAG_ENTRIES_MAX) {
        round->excused_ms = replica->page_reads->held_up_ms;
    }
}

void read_rounds_expire(struct replica *replica)
{
    struct read_rounds *rounds = replica->sessions->read_rounds;
    for (uint32_t i = 0; i < rounds->count;) {
        excuse(replica, &rounds->all[i]);
        if (replica->now_ms >= due_ms(replica, &rounds->all[i])) {
            fail_round(replica, i);
        } else {
            i++;
        }
    }
}

void read_rounds_requeue(struct replica *replica)
{
    struct read_rounds *rounds = replica->sessions->read_rounds;
    for (uint32_t i = 0; i < rounds->count; i++) {
        reader_list_requeue(replica, &rounds->all[i].list);
    }
    reader_list_requeue(replica, &rounds->gathering);
}

/* The count of rounds if there is none. */
static uint32_t find_next(const struct replica *replica)
{
    const struct read_rounds *rounds = replica->sessions->read_rounds;
    uint32_t at = 0;
    while (at < rounds->count &&
           (!rounds->all[at].confirmed || waits_for_entries(replica, &rounds->all[at]))) {
        at++;
    }
    return at;
}

/* All that had been acknowledged when the round began is applied. */
static void note_known(struct replica *replica, const struct read_round *round)
{
    replica->sessions->freshness.known_ms = max_u64(replica->sessions->freshness.known_ms, round->asked_ms);
    replica->sessions->freshness.known_round =
        max_u64(replica->sessions->freshness.known_round, round->number);
    if (replica->sessions->freshness.is_awaited) {
        replica_wake(replica);
    }
    replica->sessions->freshness.is_awaited = false;
}

struct reader_list *read_rounds_next(struct replica *replica)
{
    struct read_rounds *rounds = replica->sessions->read_rounds;
    for (uint32_t at; (at = find_next(replica)) < rounds->count; end_round(rounds, at)) {
        struct read_round *round = &rounds->all[at];
        note_known(replica, round);
        if (round->list.first < round->list.count) {
            return &round->list;
        }
    }
    return NULL;
}

bool read_rounds_have_next(const struct replica *replica)
{
    return find_next(replica) < replica->sessions->read_rounds->count;
}

static uint64_t deadline_ms(const struct replica *replica)
{
    const struct read_rounds *rounds = replica->sessions->read_rounds;
    uint64_t first_ms = replica->now_ms < rounds->retry_ms ? rounds->retry_ms : UINT64_MAX;
    for (uint32_t i = 0; i < rounds->count; i++) {
        first_ms = min_u64(first_ms, due_ms(replica, &rounds->all[i]));
    }
    return first_ms;
}

static void destroy(struct replica *replica)
{
    struct read_rounds *rounds = replica->sessions->read_rounds;
    read_rounds_requeue(replica);
    for (uint32_t i = 0; i < ROUNDS_MAX; i++) {
        free(rounds->all[i].list.readers);
    }
    free(rounds->gathering.readers);
}

const struct feature read_rounds_feature = {
    .node_bytes = sizeof(struct read_rounds), .destroy = destroy, .deadline_ms = deadline_ms};
