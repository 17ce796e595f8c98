/* report.c: what members tell one another beside Raft: whether they are low on space, and the digest of their
 * map at certain entries (pitfall 27).
 *
 * A report goes to all members when something in it changes, when a connection opens, and every second in
 * case one was lost.
 *
 * Digests: members that have applied the same entries have the same digest. It covers the map, and from rules
 * version 10 on the replicated tables too. Each member reports it at multiples of a fixed number of entries.
 * When more than half of the voters agree at an entry, a member with another digest differs from them: its
 * data is not what the log says, because of its memory, its disk, or a bug in kvd. The leader logs that and
 * shows it in RAFT STATUS. If it is the one that differs, it hands leadership over, because new nodes get
 * their data from the leader. Each node also compares its own digest, and repairs itself (repair.h).
 */
#include "report.h"

#include "clocks.h"
#include "command_versions.h"
#include "membership.h"
#include "peers.h"
#include "promises.h"
#include "replica_state.h"
#include "replicated_tables.h"
#include "rules.h"

#include <inttypes.h>
#include <string.h>

enum { REPEAT_INTERVAL_MS = 1000, DIGEST_INTERVAL = 4096 };

/* ---- telling ------------------------------------------------------------------------------------- */

static void fill_report(const struct replica *replica, struct bus_report *report)
{
    *report = (struct bus_report){
        .low_space = replica->is_low_on_space,
        .digest_index = replica->reports->own.index,
        .digest = replica->reports->own.digest,
    };
}

void report_fill_state(const struct replica *replica, struct bus_state *state)
{
    *state = (struct bus_state){0};
    if (replica->raft != NULL) {
        struct log_store_state on_disk;
        log_store_get_state(replica->options.log, &on_disk);
        uint64_t durable = raft_get_durable(replica->raft), commit = raft_get_commit(replica->raft);
        state->term = on_disk.hard_state.term;
        state->index = durable < commit ? durable : commit;
        state->log_time_ms = clocks_told_ms(replica);
    }
}

/* After a start, a node knows of fewer committed entries than before. But its log is as long as it was. */
void report_fill_hello_state(const struct replica *replica, struct bus_state *state)
{
    report_fill_state(replica, state);
    if (replica->raft != NULL) {
        struct log_store_state on_disk;
        log_store_get_state(replica->options.log, &on_disk);
        state->index = on_disk.last.index;
    }
}

static void send_state(struct replica *replica, const struct peer *peer)
{
    struct bus_message message = {.type = BUS_MESSAGE_STATE};
    report_fill_state(replica, &message.state);
    replica->io.send(replica->io.context, peer->member.node_id, &message);
}

void report_send(struct replica *replica, const struct peer *peer)
{
    if (replica->raft == NULL || peer->is_self || !peer->hello_known) {
        return;
    }
    struct bus_message message = {.type = BUS_MESSAGE_REPORT};
    fill_report(replica, &message.report);
    const struct report_of_repair *repair = &replica->reports->repair;
    const bool knows_all = peer->hello.protocol_version >= BUS_PROTOCOL_VERSION_OF_TURNS;

    message.report.repair =
        knows_all || repair->state <= BUS_REPAIR_IN_DOUBT ? repair->state : BUS_REPAIR_COPYING;
    message.report.cannot_answer = knows_all && repair->cannot_answer;
    message.report.wanted_index = repair->source == peer->member.node_id ? repair->wanted_index : 0;
    replica->io.send(replica->io.context, peer->member.node_id, &message);
    send_state(replica, peer);
}

void report_send_to_all(struct replica *replica)
{
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        report_send(replica, &replica->peers->list[i]);
    }
    replica->reports->repeat_ms = replica->now_ms + REPEAT_INTERVAL_MS;
}

void report_set_repair(struct replica *replica, struct report_of_repair repair)
{
    const struct report_of_repair before = replica->reports->repair;

    replica->reports->repair = repair;
    if (repair.state != before.state || repair.source != before.source ||
        repair.cannot_answer != before.cannot_answer) {
        replica->has_news = true;
        report_send_to_all(replica);
    }
}

static void forget_rivals(struct replica *replica);

void report_tick(struct replica *replica)
{
    if (replica->now_ms >= replica->reports->repeat_ms && replica->peers->count > 1) {
        report_send_to_all(replica);
        promises_note_acknowledged(replica);
        forget_rivals(replica);
    }
    promises_tick(replica);
}

uint64_t report_deadline_ms(const struct replica *replica)
{
    return replica->peers->count > 1 ? replica->reports->repeat_ms : UINT64_MAX;
}

/* ---- digests ------------------------------------------------------------------------------------- */

/* The row for this entry. It may take the place of the oldest one. NULL: the entry is older than all rows. */
static struct digest_row *find_row(struct replica *replica, uint64_t index)
{
    struct digest_row *oldest = &replica->reports->rows[0];
    for (size_t i = 0; i < REPORT_ROWS; i++) {
        struct digest_row *row = &replica->reports->rows[i];
        if (row->index == index) {
            return row;
        }
        oldest = row->index < oldest->index ? row : oldest;
    }
    if (oldest->index > index) {
        return NULL;
    }
    *oldest = (struct digest_row){.index = index};
    return oldest;
}

/* The digest on which more than half of the voters agree at this entry. */
static bool find_agreed(const struct replica *replica, const struct digest_row *row, uint64_t *agreed)
{
    for (uint32_t i = 0; i < row->count; i++) {
        uint32_t same = 0;
        for (uint32_t j = 0; j < row->count; j++) {
            same += row->said[j].digest == row->said[i].digest &&
                    membership_is_voter(replica, row->said[j].node_id);
        }
        if (same > raft_get_membership(replica->raft)->voters_count / 2) {
            *agreed = row->said[i].digest;
            return true;
        }
    }
    return false;
}

/* What another voter reported; NULL: nothing yet. */
static const struct digest_said *find_other_voter(const struct replica *replica, const struct digest_row *row,
                                                  uint64_t node_id)
{
    for (uint32_t i = 0; i < row->count; i++) {
        if (row->said[i].node_id != node_id && membership_is_voter(replica, row->said[i].node_id)) {
            return &row->said[i];
        }
    }
    return NULL;
}

/* If two voters differ, nobody can say which is right, so both are named. */
static bool is_split(const struct replica *replica, const struct digest_row *row)
{
    const struct digest_said *one = find_other_voter(replica, row, RAFT_NODE_NONE);
    return raft_get_membership(replica->raft)->voters_count == 2 && one != NULL &&
           find_other_voter(replica, row, one->node_id) != NULL;
}

static void judge_self(struct replica *replica, const struct digest_row *row, uint64_t agreed)
{
    if (row->index == replica->reports->own.index) {
        replica->differs = replica->reports->own.digest != agreed;
    }
}

static void judge(struct replica *replica, struct digest_row *row)
{
    uint64_t agreed = 0;
    bool has_agreed = find_agreed(replica, row, &agreed);
    if (has_agreed) {
        judge_self(replica, row, agreed);
    }
    if (raft_get_role(replica->raft) != RAFT_LEADER || (!has_agreed && !is_split(replica, row))) {
        return;
    }
    for (uint32_t i = 0; i < row->count; i++) {
        struct digest_said *said = &row->said[i];
        struct peer *peer = peers_find(replica, said->node_id);
        bool may_be_judged = has_agreed || membership_is_voter(replica, said->node_id);
        if (peer == NULL || said->judged || !may_be_judged) {
            continue;
        }
        said->judged = true;
        bool differs = !has_agreed || said->digest != agreed;
        if (differs) {
            replica_log(replica, REPLICA_LOG_ERROR, "digest-differs",
                        "node=%" PRIu64 " index=%" PRIu64 " digest=%016" PRIx64 " others=%016" PRIx64
                        " advice=\"the data of this node is not what the log says: replace it, unless it "
                        "repairs itself\"",
                        said->node_id, row->index, said->digest,
                        has_agreed ? agreed : find_other_voter(replica, row, said->node_id)->digest);
        } else if (peer->differs) {
            replica_log(replica, REPLICA_LOG_INFO, "digest-agrees", "node=%" PRIu64 " index=%" PRIu64,
                        said->node_id, row->index);
        }
        peer->differs = differs;
        peer->rival_id = has_agreed ? RAFT_NODE_NONE : find_other_voter(replica, row, said->node_id)->node_id;
        if (differs && has_agreed && peer->is_self) {
            replica_hand_over(replica, "digest-differs");
        }
    }
}

/* Of two voters that differed, one has left. The other may well be right, so it is judged anew. */
static void forget_rivals(struct replica *replica)
{
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        struct peer *peer = &replica->peers->list[i];
        if (peer->rival_id == RAFT_NODE_NONE || membership_is_voter(replica, peer->rival_id)) {
            continue;
        }
        peer->rival_id = RAFT_NODE_NONE;
        peer->differs = false;
        struct digest_row *row = find_row(replica, replica->reports->own.index);
        for (uint32_t k = 0; row != NULL && k < row->count; k++) {
            row->said[k].judged = false;
        }
        if (row != NULL) {
            judge(replica, row);
        }
    }
}

static void note_digest(struct replica *replica, uint64_t node_id, uint64_t index, uint64_t digest)
{
    struct digest_row *row = find_row(replica, index);
    if (row == NULL) {
        return;
    }
    for (uint32_t i = 0; i < row->count; i++) {
        if (row->said[i].node_id == node_id) {
            judge(replica, row); /* a repeated report; this node may lead since */
            return;
        }
    }
    if (row->count < RAFT_NODES_MAX) {
        row->said[row->count++] = (struct digest_said){.node_id = node_id, .digest = digest};
        judge(replica, row);
    }
}

void report_note_applied(struct replica *replica, uint64_t index, uint64_t digest)
{
    uint64_t interval =
        replica->options.digest_interval == 0 ? DIGEST_INTERVAL : replica->options.digest_interval;
    if (index % interval != 0) {
        return;
    }
    if (rules_in_force(replica) >= COMMAND_RULES_VERSION_OF_TABLE_DIGESTS) {
        digest ^= replicated_tables_digest(replica);
    }
    replica->reports->own.index = index;
    replica->reports->own.digest = digest;
    note_digest(replica, replica->options.node_id, index, digest);
    report_send_to_all(replica);
}

/* ---- hearing ------------------------------------------------------------------------------------- */

void report_on_message(struct replica *replica, uint64_t node_id, const struct bus_report *report)
{
    struct peer *peer = peers_find(replica, node_id);
    if (peer == NULL || peer->is_self || replica->raft == NULL) {
        return;
    }
    if (peer->report.low_space != report->low_space) {
        replica_wake(replica);
    }
    if (peer->report.repair == BUS_REPAIR_COPYING && report->repair == BUS_REPAIR_NONE) {
        peer->differs = peer->vitals.said.is_damaged = false;
    }
    peer->report = *report;
    if (report->digest_index > 0) {
        note_digest(replica, node_id, report->digest_index, report->digest);
    }
}

void report_on_state(struct replica *replica, uint64_t node_id, const struct bus_state *state)
{
    struct peer *peer = peers_find(replica, node_id);
    if (peer != NULL && !peer->is_self) {
        peer->state = *state;
        promises_note(replica, node_id, peer->hello.disk_id, state->term, state->index);
    }
}
