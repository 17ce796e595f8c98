/* doubts.c: see doubts.h. */
#include "doubts.h"

#include "allocate.h"
#include "client.h"
#include "errands.h"
#include "minimum.h"
#include "replica_state.h"
#include "statistics.h"

#include <inttypes.h>
#include <stdlib.h>

enum {
    SETTLE_MS = 10,  /* for so long, the next ticket of any client may do it */
    DOUBT_TIMES = 2, /* of command-timeout: so long the leader waits */
};

/* A pop of another node. */
struct doubt {
    struct doubt *next;
    uint64_t process_id, index, since_ms;
    uint8_t database;
    struct blocking_pop pop; /* without its keys */
    struct byte_buffer reply;
};

struct doubts {
    struct doubt *first, *last; /* of other nodes, in the order of the log */
    size_t count;
    uint64_t leads_since_ms; /* and applies entries of its own; 0: this node does not */
    uint64_t moved_ms;       /* when an entry was applied last, or none was waiting */
    uint64_t own_index;      /* the last entry with an insured pop of this process */
    uint64_t answered_index; /* its replies have left up to here */
    uint64_t settled_index;  /* ... and the log says so up to here */
    uint64_t settle_ms;      /* when an errand says it */
};

void doubts_fill_ticket(struct replica *replica, struct ticket_news *news)
{
    news->answered_index = replica->sessions->doubts->answered_index;
    news->puts_back = replica->options.puts_doubts_back;
}

bool doubts_are_unsettled(const struct replica *replica)
{
    const struct doubts *doubts = replica->sessions->doubts;
    return doubts->settled_index < doubts->own_index;
}

/* Removes those of this process, or of all (0), up to this entry. */
static void drop(struct doubts *doubts, uint64_t process_id, uint64_t index)
{
    struct doubt **link = &doubts->first;
    struct doubt *kept = NULL;
    while (*link != NULL && (*link)->index <= index) { /* they are in the order of the log */
        struct doubt *doubt = *link;
        if (process_id == 0 || doubt->process_id == process_id) {
            *link = doubt->next;
            doubts->count--;
            byte_buffer_deinit(&doubt->reply);
            free(doubt);
        } else {
            kept = doubt;
            link = &doubt->next;
        }
    }
    doubts->last = *link == NULL ? kept : doubts->last;
}

static void doubts_forget(struct replica *replica)
{
    drop(replica->sessions->doubts, 0, UINT64_MAX);
}

void doubts_on_pop(struct replica *replica, const struct pop_content *content,
                   const struct byte_buffer *reply)
{
    struct doubts *doubts = replica->sessions->doubts;
    const struct ticket_news *news = &content->news;
    const uint64_t index = map_get_meta(replica->map)->applied_index + 1;
    const bool is_in_doubt = reply != NULL && news->puts_back;
    if (content->ticket.process_id == replica->process_id) {
        doubts->settled_index =
            news->answered_index > doubts->settled_index ? news->answered_index : doubts->settled_index;
        doubts->settle_ms = doubts_are_unsettled(replica) ? doubts->settle_ms : replica->now_ms + SETTLE_MS;
        doubts->own_index = is_in_doubt ? index : doubts->own_index;
        return;
    }
    drop(doubts, content->ticket.process_id, news->answered_index);
    if (is_in_doubt) {
        struct doubt *doubt = allocate(sizeof *doubt);
        *doubt = (struct doubt){.process_id = content->ticket.process_id,
                                .index = index,
                                .since_ms = replica->now_ms,
                                .database = content->database,
                                .pop = {.type = content->pop.type, .takes_last = content->pop.takes_last}};
        byte_buffer_append(&doubt->reply, byte_buffer_front(reply), byte_buffer_size(reply));
        *(doubts->first == NULL ? &doubts->first : &doubts->last->next) = doubt;
        doubts->last = doubt;
        doubts->count++;
    }
}

static void settle(struct replica *replica, uint64_t process_id, uint64_t index)
{
    const struct ticket_news news = {.is_v8 = true, .answered_index = index};
    struct ticketed_pop settlement;
    pop_ticket_write(&settlement, (struct ticket){.process_id = process_id}, &news, NULL, NULL);
    errands_add(replica, &settlement.call);
}

/* The errand may fail at once, as it does on a node that was removed. So the next one waits. */
static void settle_own(struct replica *replica)
{
    struct doubts *doubts = replica->sessions->doubts;
    settle(replica, replica->process_id, doubts->answered_index);
    doubts->settle_ms = replica->now_ms + SETTLE_MS;
}

/* All of the first one's process. What was taken last goes back first. */
static void put_back(struct replica *replica)
{
    struct doubts *doubts = replica->sessions->doubts;
    const struct doubt **found = allocate(doubts->count * sizeof(struct doubt *));
    const uint64_t process_id = doubts->first->process_id;
    uint64_t index = 0;
    size_t count = 0;
    for (const struct doubt *doubt = doubts->first; doubt != NULL; doubt = doubt->next) {
        if (doubt->process_id == process_id) {
            found[count++] = doubt;
            index = doubt->index;
        }
    }
    replica_log(replica, REPLICA_LOG_WARNING, "pops-in-doubt", "count=%zu index=%" PRIu64, count, index);
    while (count-- > 0) {
        errands_put_back(replica, found[count]->database, &found[count]->pop, &found[count]->reply);
    }
    free(found);
    settle(replica, process_id, index);
    drop(doubts, process_id, index);
}

/* A leader that is new has to hear of the others first. */
static uint64_t put_back_ms(const struct replica *replica)
{
    const struct doubts *doubts = replica->sessions->doubts;
    if (doubts->first == NULL || doubts->leads_since_ms == 0) {
        return UINT64_MAX;
    }
    const uint64_t since_ms = doubts->first->since_ms;
    return (since_ms > doubts->leads_since_ms ? since_ms : doubts->leads_since_ms) +
           (uint64_t)DOUBT_TIMES * replica->options.command_timeout_ms;
}

static uint64_t settle_ms(const struct replica *replica)
{
    const bool is_needed = doubts_are_unsettled(replica) && !errands_are_left(replica);
    return is_needed ? replica->sessions->doubts->settle_ms : UINT64_MAX;
}

/* Of the leader. What a node has settled may wait in it. */
static bool log_stands_still(const struct replica *replica)
{
    struct doubts *doubts = replica->sessions->doubts;
    const uint64_t applied_index = map_get_meta(replica->map)->applied_index;
    if (applied_index != doubts->answered_index || applied_index == raft_last_index(replica->raft)) {
        doubts->moved_ms = replica->now_ms;
    }
    return replica->now_ms - doubts->moved_ms > replica->options.command_timeout_ms;
}

static void end_turn(struct replica *replica)
{
    struct doubts *doubts = replica->sessions->doubts;
    if (replica->map == NULL) {
        return;
    }
    const struct map_meta *meta = map_get_meta(replica->map);
    const bool leads = replica_leads(replica) && meta->applied_term == raft_get_term(replica->raft) &&
                       !log_stands_still(replica);
    doubts->leads_since_ms = !leads                        ? 0
                             : doubts->leads_since_ms == 0 ? replica->now_ms
                                                           : doubts->leads_since_ms;
    if (replica->now_ms >= settle_ms(replica)) {
        settle_own(replica);
    }
    while (doubts->first != NULL && replica->now_ms >= put_back_ms(replica)) {
        put_back(replica);
    }
    doubts->answered_index = meta->applied_index;
}

static uint64_t deadline_ms(const struct replica *replica)
{
    return min_u64(settle_ms(replica), put_back_ms(replica));
}

const struct feature doubts_feature = {.node_bytes = sizeof(struct doubts),
                                       .destroy = doubts_forget,
                                       .end_turn = end_turn,
                                       .deadline_ms = deadline_ms,
                                       .note_snapshot = doubts_forget};
