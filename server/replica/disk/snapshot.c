/* snapshot.c: decides when a snapshot is sent, and puts one that has arrived in the place of the map. The
 * runtime moves the bytes (struct replica_io).
 *
 * Sending: the Raft core names a follower that needs entries which the log no longer has. The stream shows
 * the map as it is on disk. The map stays open until the stream ends, even if another map becomes the live
 * one. A node that has joined sends no map that lacks the members: it writes a checkpoint first.
 *
 * Receiving:
 * - SNAPSHOT_LOADING: the new map is loaded beside the live one, which goes on serving.
 * - SNAPSHOT_LOADED: it waits until no disk job is running and no entry is half applied.
 * - SNAPSHOT_INSTALLING: a transaction of the log names the new map. That is the commit point.
 * - Then the new map becomes the live one.
 *
 * A crash at any step leaves one of the two maps whole.
 */
#include "snapshot.h"

#include "map_readers.h"
#include "membership.h"
#include "notifications.h"
#include "page_reads.h"
#include "peers.h"
#include "replica_state.h"
#include "replicated_tables.h"
#include "rules.h"
#include "statistics.h"
#include "story.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* ---- sending ------------------------------------------------------------------------------------- */

static struct outgoing_snapshot *find_outgoing(struct replica *replica, uint64_t peer)
{
    for (uint32_t i = 0; i < replica->snapshots->outgoing_count; i++) {
        if (replica->snapshots->outgoing[i].peer == peer) {
            return &replica->snapshots->outgoing[i];
        }
    }
    return NULL;
}

static const char *begin_sending(struct replica *replica, uint64_t peer_id)
{
    struct snapshots *snapshots = replica->snapshots;
    const struct peer *peer = peers_find(replica, peer_id);
    struct snapshot_order order = {.peer = peer_id, .map = replica->map};
    if (replica->io.send_snapshot == NULL) {
        return "this node cannot send any";
    }
    if (peer == NULL || !peers_address(peer, &order.address)) {
        return "its address is not known";
    }
    if (replica_is_repairing(replica)) {
        return "the data of this node is damaged";
    }
    if (snapshots->outgoing_count == SNAPSHOTS_OUTGOING_MAX) {
        return "enough others are being sent";
    }
    const uint64_t members_index = membership_snapshot_index(replica);
    if (members_index == UINT64_MAX) {
        return "this node has not applied the entry that added it";
    }
    if (map_durable_index(replica->map) < members_index) {
        snapshots->wanted_index = members_index;
        return "a checkpoint must put the members on disk first";
    }
    if (map_durable_index(replica->map) == 0 || replica->shutting_down) {
        return "there is nothing to send yet";
    }
    replica_fill_hello(replica, peer_id, &order.hello);
    order.hello.snapshot = true;
    struct raft_payload *first = membership_first(replica);
    if (first != NULL) {
        order.first_membership_size = first->size;
        memcpy(order.first_membership, first->bytes, first->size);
        raft_payload_unref(first);
    }
    snapshots->outgoing[snapshots->outgoing_count++] = (struct outgoing_snapshot){peer_id, replica->map};
    map_readers_add(replica);
    replica->io.send_snapshot(replica->io.context, &order);
    return NULL;
}

void snapshot_send(struct replica *replica, uint64_t peer)
{
    if (find_outgoing(replica, peer) != NULL) {
        return; /* a stream from an earlier leadership of this node still runs; its end will count */
    }
    const char *problem = begin_sending(replica, peer);
    if (problem != NULL) {
        replica_log(replica, REPLICA_LOG_DEBUG, "snapshot-not-sent", "to=%" PRIu64 " reason=\"%s\"", peer,
                    problem);
        raft_snapshot_done(replica->raft, peer, (struct raft_entry_id){0}, false);
        return;
    }
    story_tell_snapshot_begun(replica, peer);
    replica_log(replica, REPLICA_LOG_INFO, "snapshot-begun", "to=%" PRIu64 " index=%" PRIu64 " keys=%" PRIu64,
                peer, map_durable_index(replica->map), map_get_meta(replica->map)->key_count);
}

void replica_on_snapshot_opened(struct replica *replica, uint64_t peer, struct raft_entry_id upto)
{
    if (find_outgoing(replica, peer) != NULL && !replica->stopping) {
        raft_snapshot_started(replica->raft, peer, upto);
    }
}

void replica_on_snapshot_sent(struct replica *replica, uint64_t peer, struct raft_entry_id upto, bool ok,
                              const char *reason)
{
    struct snapshots *snapshots = replica->snapshots;
    struct outgoing_snapshot *outgoing = find_outgoing(replica, peer);
    assert(outgoing != NULL);
    const struct map *map = outgoing->map;
    *outgoing = snapshots->outgoing[--snapshots->outgoing_count];
    map_readers_remove(replica, map);
    replica->statistics->snapshots_sent_total += ok ? 1 : 0;
    replica->statistics->snapshots_failed_total += ok ? 0 : 1;
    if (replica->stopping) {
        return;
    }
    if (ok) {
        story_tell_snapshot_ended(replica, peer);
    }
    replica_log(replica, ok ? REPLICA_LOG_INFO : REPLICA_LOG_WARNING,
                ok ? "snapshot-sent" : "snapshot-failed", "to=%" PRIu64 " index=%" PRIu64 "%s%s%s", peer,
                upto.index, ok ? "" : " reason=\"", ok ? "" : reason, ok ? "" : "\"");
    raft_snapshot_done(replica->raft, peer, upto, ok);
}

/* ---- receiving ----------------------------------------------------------------------------------- */

static void forget_incoming(struct replica *replica)
{
    raft_payload_unref(replica->snapshots->membership);
    replica->snapshots->membership = NULL;
    replica->snapshots->state = SNAPSHOT_NONE;
}

bool replica_accept_snapshot(struct replica *replica, uint64_t peer, const struct bus_snapshot_begin *begin,
                             uint64_t *generation, const char **reason)
{
    struct snapshots *snapshots = replica->snapshots;
    if (replica->raft == NULL || replica->stopping || replica->shutting_down) {
        *reason = "this node does not take part";
        return false;
    }
    if (snapshots->state != SNAPSHOT_NONE || !map_readers_can_retire(replica)) {
        *reason = "another snapshot is being loaded";
        return false;
    }
    if (replica->now_ms < snapshots->retry_ms) {
        *reason = "the last one failed a moment ago";
        return false;
    }
    if (!raft_wants_snapshot(replica->raft, begin->upto)) {
        *reason = "it is older than what this node has";
        return false;
    }
    snapshots->state = SNAPSHOT_LOADING;
    snapshots->from = peer;
    snapshots->upto = begin->upto;
    snapshots->membership = begin->membership != NULL && begin->membership->size > 0
                                ? raft_payload_ref(begin->membership)
                                : membership_first(replica); /* a sender that has joined cannot tell it */
    snapshots->lacked_room = false;
    snapshots->generation = log_store_map_generation(replica->options.log) + 1;
    snapshots->begun_ms = replica->now_ms;
    *generation = snapshots->generation;
    story_tell_snapshot_begun(replica, replica->options.node_id);
    replica_log(replica, REPLICA_LOG_INFO, "snapshot-loading",
                "from=%" PRIu64 " index=%" PRIu64 " keys=%" PRIu64, peer, begin->upto.index,
                begin->keys_count);
    return true;
}

bool replica_wants_snapshot_still(const struct replica *replica)
{
    return replica->snapshots->state == SNAPSHOT_LOADING && !replica->stopping &&
           raft_wants_snapshot(replica->raft, replica->snapshots->upto);
}

static void put_next_off(struct replica *replica)
{
    struct snapshots *snapshots = replica->snapshots;
    uint64_t wait_ms = snapshots->retry_wait_ms * 2;
    wait_ms = wait_ms < SNAPSHOT_RETRY_MS_MIN ? SNAPSHOT_RETRY_MS_MIN : wait_ms;
    snapshots->retry_wait_ms = wait_ms > SNAPSHOT_RETRY_MS_MAX ? SNAPSHOT_RETRY_MS_MAX : wait_ms;
    snapshots->retry_ms = replica->now_ms + snapshots->retry_wait_ms;
}

void replica_on_snapshot_failed(struct replica *replica, const char *reason)
{
    assert(replica->snapshots->state == SNAPSHOT_LOADING);
    replica_log(replica, REPLICA_LOG_WARNING, "snapshot-not-loaded",
                "from=%" PRIu64 " index=%" PRIu64 " reason=\"%s\"", replica->snapshots->from,
                replica->snapshots->upto.index, reason);
    replica->snapshots->failed_loads_total++;
    (void)snprintf(replica->snapshots->failure.text, sizeof replica->snapshots->failure.text, "%s", reason);
    put_next_off(replica);
    forget_incoming(replica);
}

void replica_on_snapshot_too_large(struct replica *replica, const char *reason)
{
    replica->snapshots->lacked_room = true;
    replica_on_snapshot_failed(replica, reason);
}

/* Finds the membership that belongs to the state at `upto`. It is in the new map. If no entry ever changed
 * the members, it is the one with which the cluster was formed, and the sender has told it. */
static bool take_membership(struct snapshots *snapshots, const struct map_meta *meta)
{
    if (meta->membership_size == 0) {
        return snapshots->membership != NULL && snapshots->membership->size > 0;
    }
    struct raft_entry_id id;
    struct raft_payload *payload = membership_of_meta(meta, &id);
    if (payload == NULL || id.index > snapshots->upto.index) {
        raft_payload_unref(payload);
        return false;
    }
    raft_payload_unref(snapshots->membership);
    snapshots->membership = payload;
    return true;
}

/* Removes all maps but the live one from the disk: the former map, or a loaded one that is not needed. */
static void remove_other_maps(struct replica *replica)
{
    if (replica->io.map_replaced != NULL) {
        replica->io.map_replaced(replica->io.context);
    }
}

void replica_on_snapshot_loaded(struct replica *replica, const struct map_meta *meta)
{
    struct snapshots *snapshots = replica->snapshots;
    assert(snapshots->state == SNAPSHOT_LOADING);
    if (meta->applied_index != snapshots->upto.index || meta->applied_term != snapshots->upto.term) {
        replica_on_snapshot_failed(replica, "it is not the one that was announced");
    } else if (meta->rules_version > rules_known(replica)) {
        replica_on_snapshot_failed(replica, "it was made by newer rules: upgrade this node");
    } else if (!take_membership(snapshots, meta)) {
        replica_on_snapshot_failed(replica, "its membership is of a form that this kvd does not know");
    } else {
        snapshots->state = SNAPSHOT_LOADED;
        snapshots->retry_wait_ms = 0;
        replica_log(replica, REPLICA_LOG_INFO, "snapshot-loaded",
                    "index=%" PRIu64 " keys=%" PRIu64 " ms=%" PRIu64, snapshots->upto.index, meta->key_count,
                    replica->now_ms - snapshots->begun_ms);
        return;
    }
    remove_other_maps(replica);
}

/* Waits until nothing is on its way to the log. Otherwise the install could wait behind a write that finds no
 * room, and that write for a checkpoint to make room, but none begins before an install. */
void snapshot_tick(struct replica *replica, bool is_log_idle)
{
    struct snapshots *snapshots = replica->snapshots;
    if (snapshots->state != SNAPSHOT_LOADED || !is_log_idle || replica->jobs_out > 0 ||
        replica_is_applying(replica) || replica->page_reads->locks_count > 0 || replica->is_compacting) {
        return;
    }
    if (!raft_install_snapshot(replica->raft, snapshots->upto, snapshots->membership)) {
        replica_log(replica, REPLICA_LOG_INFO, "snapshot-not-needed", "index=%" PRIu64,
                    snapshots->upto.index);
        forget_incoming(replica);
        remove_other_maps(replica);
        return;
    }
    snapshots->state = SNAPSHOT_INSTALLING;
}

void snapshot_fill_install(const struct replica *replica, struct disk_job *job)
{
    const struct map_meta *meta = map_get_meta(replica->map);
    assert(replica->snapshots->state == SNAPSHOT_INSTALLING);
    job->install = (struct log_install){
        .map_generation = replica->snapshots->generation,
        .base = {.term = replica->snapshots->upto.term, .index = replica->snapshots->upto.index},
        .live_applied = {.term = meta->applied_term, .index = meta->applied_index},
    };
}

bool snapshot_take_over(struct replica *replica)
{
    struct snapshots *snapshots = replica->snapshots;
    struct storage_error error = {{0}};
    assert(snapshots->state == SNAPSHOT_INSTALLING && replica->map_write == NULL &&
           !replica_is_applying(replica));
    struct map *opened = NULL;
    enum storage_status status =
        replica->options.open_map(replica->io.context, replica->identity.cluster_id[0], &opened, &error);
    if (status == STORAGE_OK) {
        status = replicated_tables_load(replica, opened, &error);
    }
    if (status != STORAGE_OK) { /* the old map stays until the end of the turn */
        map_close(opened);
        replica_stop_for_storage(replica, STORAGE_PART_MAP, status, error.text);
        return false;
    }
    notifications_note_snapshot(replica, opened);
    map_readers_retire(replica);
    replica->map = opened;
    const struct map_meta *meta = map_get_meta(replica->map);
    assert(meta->applied_index == snapshots->upto.index);
    remove_other_maps(replica);
    replica->shown_digest = map_digest(replica->map);
    replica_wake(replica);
    replica->statistics->snapshots_installed_total++;
    story_tell_snapshot_ended(replica, replica->options.node_id);
    replica_log(replica, REPLICA_LOG_INFO, "snapshot-installed",
                "index=%" PRIu64 " keys=%" PRIu64 " ms=%" PRIu64, meta->applied_index, meta->key_count,
                replica->now_ms - snapshots->begun_ms);
    forget_incoming(replica);
    return true;
}

/* The live map is about to be replaced, so a checkpoint would be useless, unless the log is full and needs
 * one to make room. */
bool snapshot_is_taking_over(const struct replica *replica)
{
    return replica->snapshots->state == SNAPSHOT_INSTALLING ||
           (replica->snapshots->state == SNAPSHOT_LOADED && !replica->log_is_full);
}

bool snapshot_will_replace_map(const struct replica *replica)
{
    return snapshot_is_taking_over(replica) || replica_is_repairing(replica);
}

void snapshot_destroy(struct replica *replica)
{
    assert(replica->snapshots->outgoing_count == 0);
    raft_payload_unref(replica->snapshots->membership);
    replica->snapshots->membership = NULL;
}
