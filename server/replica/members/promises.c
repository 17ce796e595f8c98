/* promises.c: refuses nodes whose disk has lost something that it had confirmed.
 *
 * Votes and acknowledgements are promises of a disk. A disk that was put back to an older copy, or that lost
 * its last writes in a power cut, has forgotten some of them. Its node could vote twice in a term, and help
 * to elect a leader that lacks committed entries. So it is refused for good, like a node with an empty disk
 * (pitfall 28).
 *
 * Two numbers never go back on a sound disk: the term, and the last committed entry, because committed
 * entries are never cut off. Every node remembers the highest that each disk has confirmed. It learns them
 * from what nodes say every second (report.c), from votes and, as the leader, from acknowledgements. A hello
 * tells the term and the end of the log on the disk, and neither may be lower. All of this is said only when
 * it is on disk, so no crash makes a sound node look like a bad one. Therefore a single node that remembers
 * is enough to refuse another one.
 *
 * The numbers are stored on this node's disk every minute, and when the node is stopped.
 *
 * Some losses are not noticed in time:
 * - The node only meets nodes that do not remember its loss, and forms a majority with them. They were killed
 *   or put back, too, since they last stored the numbers.
 * - The loss is from the last second, of which only the leader of that time knows, and that leader cannot be
 *   reached.
 */
#include "promises.h"

#include "membership.h"
#include "peers.h"
#include "replica_state.h"

#include <inttypes.h>
#include <string.h>

static struct log_promise *find(struct log_promises *promises, uint64_t node_id, uint64_t disk_id)
{
    for (uint32_t i = 0; i < promises->count; i++) {
        if (promises->list[i].node_id == node_id && promises->list[i].disk_id == disk_id) {
            return &promises->list[i];
        }
    }
    return NULL;
}

/* There is room for all members. A disk that is no member gives way. NULL: there is no room, because the new
 * one is no member either. */
static struct log_promise *add(struct replica *replica, uint64_t node_id, uint64_t disk_id)
{
    struct log_promises *known = &replica->promises->known;
    struct log_promise *place = NULL;
    if (known->count < LOG_MEMBERS_MAX) {
        place = &known->list[known->count++];
    }
    for (uint32_t i = 0; place == NULL && i < known->count; i++) {
        if (!members_name_disk(&replica->membership->members, known->list[i].node_id,
                               known->list[i].disk_id)) {
            place = &known->list[i];
        }
    }
    if (place != NULL) {
        *place = (struct log_promise){.node_id = node_id, .disk_id = disk_id};
    }

    return place;
}

void promises_note(struct replica *replica, uint64_t node_id, uint64_t disk_id, uint64_t term, uint64_t index)
{
    struct log_promise *promise = find(&replica->promises->known, node_id, disk_id);
    if (disk_id == 0 || (term == 0 && index == 0)) {
        return;
    }
    promise = promise != NULL ? promise : add(replica, node_id, disk_id);
    if (promise != NULL) {
        promise->term = term > promise->term ? term : promise->term;
        promise->index = index > promise->index ? index : promise->index;
    }
}

/* A hello cannot show the loss of entries that were not committed yet, and old versions do not tell what
 * their disk has. The leader finds such a loss when the node refuses what it had acknowledged. */
static void say_denial(struct replica *replica, uint64_t node_id)
{
    struct peer *peer = peers_find(replica, node_id);
    if (peer != NULL && !peer->has_forgotten) {
        peer->has_forgotten = true;
        replica_log(replica, REPLICA_LOG_ERROR, "member-has-forgotten",
                    "node=%" PRIu64 " advice=\"its disk lacks what it had confirmed: replace this node\"",
                    node_id);
    }
}

void promises_note_acknowledged(struct replica *replica)
{
    struct raft_status status;
    raft_get_status(replica->raft, &status);
    for (uint32_t i = 0; i < status.peers_count; i++) {
        const struct raft_peer_status *peer = &status.peers[i];
        const struct replica_member *member = members_find_const(&replica->membership->members, peer->id);
        uint64_t index = peer->match_index < status.commit ? peer->match_index : status.commit;
        if (peer->denies) {
            say_denial(replica, peer->id);
        }
        if (member != NULL) {
            promises_note(replica, peer->id, member->disk_id, 0, index);
        }
    }
}

bool promises_check_hello(struct replica *replica, const struct bus_hello *hello, struct bus_message *refused)
{
    if (hello->process_id == 0 || replica->raft == NULL) {
        return true; /* it does not tell what its disk has */
    }
    promises_note_acknowledged(replica);
    const struct log_promise *promise = find(&replica->promises->known, hello->from, hello->disk_id);
    if (promise == NULL || (hello->state.term >= promise->term && hello->state.index >= promise->index)) {
        return true;
    }
    (void)bus_message_refuse(
        refused, BUS_REFUSAL_REMOVED,
        "node %" PRIu64 " came with an older copy of its data (term %" PRIu64 ", log up to entry %" PRIu64
        "; it had confirmed term %" PRIu64 ", entry %" PRIu64
        "), or its disk lost writes: it may have forgotten votes. Start it under a new id with "
        "--join and an empty data directory, then: kvcli replace %" PRIu64 " NEW-ID HOST:PORT",
        hello->from, hello->state.term, hello->state.index, promise->term, promise->index, hello->from);
    refused->refused.has_lost_writes = true;
    return false;
}

/* ---- on the own disk ----------------------------------------------------------------------------- */

enum storage_status promises_start(struct replica *replica, struct storage_error *error)
{
    struct promises *promises = replica->promises;
    enum storage_status status = log_store_read_promises(replica->options.log, &promises->known, error);
    promises->stored = promises->known;
    promises->store_next_ms = replica->now_ms + PROMISES_STORE_MS;
    return status;
}

void promises_store_soon(struct replica *replica)
{
    replica->promises->store_next_ms = replica->now_ms;
}

static bool are_stored(const struct promises *promises)
{
    return promises->known.count == promises->stored.count &&
           memcmp(promises->known.list, promises->stored.list, sizeof promises->known.list) == 0;
}

void promises_tick(struct replica *replica)
{
    struct promises *promises = replica->promises;
    if (replica->stopping || replica->now_ms < promises->store_next_ms || are_stored(promises)) {
        return;
    }
    struct disk_job *job = disk_job_create(DISK_JOB_IDENTITY, replica->options.log);
    job->promises = promises->stored = promises->known;
    promises->store_next_ms = replica->now_ms + PROMISES_STORE_MS;
    replica_submit(replica, job);
}
