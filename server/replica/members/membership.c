/* membership.c: the members in effect, and how learners become voters.
 *
 * The Raft core knows which node ids are in effect. The address book (members.h) tells for each id the disk
 * and the address. While the log has no membership entry, the members are those that formed the cluster, and
 * their addresses come from the settings.
 *
 * The address book also says which learners are to become voters. So any leader can do that: when a learner
 * has caught up (thesis 4.2.1) and enough of the new voters are alive, it proposes the change.
 *
 * The map's meta has the last applied membership: u64 term | u64 index of its entry | payload of the entry.
 */
#include "membership.h"

#include "peers.h"
#include "replica_state.h"
#include "rules.h"

#include "allocate.h"
#include "command.h"
#include "storage_bytes.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    META_HEAD_BYTES = 16,
    IN_TOUCH_MS = 2000, /* members send each other something every second */
};

/* ---- what is stored ------------------------------------------------------------------------------ */

/* The members that formed the cluster, whatever is configured now. Only the configuration has their
 * addresses. */
static void list_formed(const struct replica *replica, struct members *members)
{
    const struct log_identity *identity = &replica->identity;
    memset(members, 0, sizeof *members);
    for (uint32_t i = 0; i < identity->members_count; i++) {
        const struct replica_member *configured =
            members_find_const(&replica->membership->configured, identity->members[i].node_id);
        struct replica_member member = {0};
        if (configured != NULL) {
            member = *configured;
        }
        member.node_id = identity->members[i].node_id;
        member.disk_id = identity->members[i].disk_id;
        bool has_room = members_put(members, &member);
        assert(has_room);
    }
}

/* The setting `cluster` only counts until a cluster is formed. It is no error that it is still there. */
static void say_what_counts(struct replica *replica)
{
    bool same = replica->membership->configured.count == replica->membership->members.count;
    for (uint32_t i = 0; same && i < replica->membership->members.count; i++) {
        same =
            replica->membership->configured.list[i].node_id == replica->membership->members.list[i].node_id;
    }
    if (!same && replica->membership->configured.count > 1) {
        replica_log(replica, REPLICA_LOG_INFO, "cluster-setting-not-used",
                    "configured=%u members=%u reason=\"the setting forms a new cluster; this node belongs to "
                    "one, whose members change by RAFT ADD, REMOVE and REPLACE\"",
                    replica->membership->configured.count, replica->membership->members.count);
    }
}

struct raft_payload *membership_encode(const struct raft_membership *membership,
                                       const struct members *members)
{
    uint8_t book[MEMBERS_BYTES_MAX];
    size_t size = members_encode(members, book);
    return raft_membership_encode(membership, book, (uint32_t)size);
}

bool membership_is_voter(const struct replica *replica, uint64_t node_id)
{
    return raft_membership_find(raft_get_membership(replica->raft), node_id) == RAFT_MEMBER_VOTER;
}

struct raft_payload *membership_first(const struct replica *replica)
{
    struct raft_membership membership = {0};
    struct members members;
    if (replica->identity.members_count == 0) {
        return NULL;
    }
    list_formed(replica, &members);
    for (uint32_t i = 0; i < members.count; i++) {
        bool added = raft_membership_set(&membership, members.list[i].node_id, RAFT_MEMBER_VOTER);
        assert(added);
    }
    return membership_encode(&membership, &members);
}

/* A node that has joined does not know who formed the cluster. But an entry has added it, and from that entry
 * on the map names the members. */
uint64_t membership_snapshot_index(const struct replica *replica)
{
    if (replica->identity.members_count > 0) {
        return 0;
    }
    return map_get_meta(replica->map)->membership_size > 0 ? replica->membership->first_set_index
                                                           : UINT64_MAX;
}

struct raft_payload *membership_of_meta(const struct map_meta *meta, struct raft_entry_id *id)
{
    struct raft_membership membership;
    uint32_t offset;
    if (meta->membership_size < META_HEAD_BYTES ||
        !raft_membership_decode(meta->membership + META_HEAD_BYTES, meta->membership_size - META_HEAD_BYTES,
                                &membership, &offset)) {
        return NULL;
    }
    *id = (struct raft_entry_id){.term = storage_get_u64(meta->membership),
                                 .index = storage_get_u64(meta->membership + 8)};
    uint32_t size = meta->membership_size - META_HEAD_BYTES;
    return raft_payload_copy(meta->membership + META_HEAD_BYTES, size);
}

/* The membership that the map has. If no entry has set one: that of the formation, with the id {0, 0}. A node
 * that joins has no payload. False: it cannot be read. */
static bool read_first(const struct replica *replica, struct raft_membership_entry *entry)
{
    const struct map_meta *meta = map_get_meta(replica->map);
    *entry = (struct raft_membership_entry){0};
    if (meta->membership_size == 0) {
        entry->payload = membership_first(replica);
        return true;
    }
    entry->payload = membership_of_meta(meta, &entry->id);
    return entry->payload != NULL;
}

static bool names_this_disk(const struct replica *replica, const struct members *members)
{
    return members_name_disk(members, replica->options.node_id, replica->identity.disk_id);
}

uint64_t membership_find_disk(const void *unused, const uint8_t *book, uint32_t size, raft_node_id id)
{
    struct members members;
    (void)unused;
    const struct replica_member *member =
        members_decode(book, size, &members) ? members_find_const(&members, id) : NULL;
    return member == NULL ? 0 : member->disk_id;
}

static bool is_named_in(const struct replica *replica, const uint8_t *bytes, uint32_t size)
{
    struct raft_membership membership;
    uint32_t offset;
    return raft_membership_decode(bytes, size, &membership, &offset) &&
           membership_find_disk(NULL, bytes + offset, size - offset, replica->options.node_id) ==
               replica->identity.disk_id;
}

static void collect(void *context, const struct log_entry *read)
{
    struct membership_list *list = context;
    list->names_this_disk = list->names_this_disk || (read->id.index <= list->commit &&
                                                      is_named_in(list->replica, read->bytes, read->size));
    if (read->id.index <= list->after_index) {
        return;
    }
    list->entries = allocate_reserve(list->entries, &list->capacity, list->count + 1, sizeof *list->entries);
    struct raft_payload *payload = raft_payload_copy(read->bytes, read->size);
    list->entries[list->count++] =
        (struct raft_membership_entry){.id = {read->id.term, read->id.index}, .payload = payload};
}

enum storage_status membership_restore(const struct replica *replica, struct membership_list *list,
                                       struct storage_error *error)
{
    struct raft_membership_entry first;
    struct log_store_state state;
    log_store_get_state(replica->options.log, &state);
    *list = (struct membership_list){.replica = replica, .commit = state.commit_hint};
    if (!read_first(replica, &first)) {
        (void)snprintf(error->text, sizeof error->text,
                       "the map holds a membership of a form that this kvd does not know: upgrade this node");
        return STORAGE_INCOMPATIBLE;
    }
    list->after_index = map_get_meta(replica->map)->applied_index;
    list->commit = list->commit < list->after_index ? list->after_index : list->commit;
    if (first.payload != NULL) {
        list->entries = allocate_zeroed(4, sizeof *list->entries);
        list->capacity = 4;
        list->entries[list->count++] = first;
    }
    list->names_this_disk =
        replica->identity.members_count > 0 || /* it formed the cluster */
        (first.payload != NULL && is_named_in(replica, first.payload->bytes, first.payload->size));
    return log_store_memberships(replica->options.log, collect, list, error);
}

void membership_list_deinit(struct membership_list *list)
{
    for (uint32_t i = 0; i < list->count; i++) {
        raft_payload_unref(list->entries[i].payload);
    }
    free(list->entries);
    *list = (struct membership_list){0};
}

bool membership_apply(struct replica *replica, const struct raft_entry *entry)
{
    const struct raft_payload *payload = entry->payload;
    uint8_t meta[MAP_MEMBERSHIP_BYTES_MAX];
    struct raft_membership membership;
    struct members members;
    uint32_t offset;
    if (payload == NULL || payload->size > sizeof meta - META_HEAD_BYTES ||
        !raft_membership_decode(payload->bytes, payload->size, &membership, &offset) ||
        !members_decode(payload->bytes + offset, payload->size - offset, &members)) {
        return false;
    }
    storage_put_u64(meta, entry->id.term);
    storage_put_u64(meta + 8, entry->id.index);
    memcpy(meta + META_HEAD_BYTES, payload->bytes, payload->size);
    /* This counts even if the node was removed again meanwhile: after a restart it would find the same in the
     * log. */
    replica->membership->was_here = replica->membership->was_here || names_this_disk(replica, &members);
    if (map_get_meta(replica->map)->membership_size == 0) {
        replica->membership->first_set_index = entry->id.index;
    }
    map_set_membership(replica->map, meta, META_HEAD_BYTES + payload->size);
    return true;
}

/* ---- what is in effect --------------------------------------------------------------------------- */

static void share_members(struct replica *replica)
{
    const struct members *members = &replica->membership->members;
    /* A node that lacks its map may know only who formed the cluster. The others will call it. */
    replica->is_alone =
        members->count == 1 && members->list[0].node_id == replica->options.node_id && !replica->lacks_map;
    peers_set_members(replica, members);
}

void membership_start(struct replica *replica)
{
    if (replica->identity.formation == LOG_FORMATION_FORMED) {
        list_formed(replica, &replica->membership->members);
    } else {
        replica->membership->members = replica->membership->configured;
    }
    share_members(replica);
}

static void append_ids(char *text, size_t size, const char *name, const raft_node_id *ids, uint32_t count)
{
    size_t used = strlen(text);
    for (uint32_t i = 0; i < count && used < size; i++) {
        int more = snprintf(text + used, size - used, "%s%s%s%" PRIu64, i == 0 && used > 0 ? " " : "",
                            i == 0 ? name : ",", i == 0 ? "=" : "", ids[i]);
        used += more > 0 ? (size_t)more : 0;
    }
}

static void say_members(struct replica *replica, const struct raft_configuration *now)
{
    char text[700] = "";
    const struct raft_membership *membership = &now->membership;
    append_ids(text, sizeof text, "voters", membership->voters, membership->voters_count);
    append_ids(text, sizeof text, "outgoing", membership->outgoing, membership->outgoing_count);
    append_ids(text, sizeof text, "learners", membership->learners, membership->learners_count);
    replica_log(replica, REPLICA_LOG_INFO, "membership", "index=%" PRIu64 " %s", now->id.index, text);
}

/* The members of this configuration, with what the address book says of them. */
static bool list_members(const struct raft_configuration *now, struct members *members)
{
    raft_node_id ids[RAFT_NODES_MAX];
    uint32_t count = raft_membership_list(&now->membership, ids);
    struct members book;
    memset(members, 0, sizeof *members);
    if (now->payload == NULL) {
        return true; /* nothing is known yet */
    }
    if (!members_decode(now->payload->bytes + now->opaque_offset, now->payload->size - now->opaque_offset,
                        &book)) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct replica_member *known = members_find_const(&book, ids[i]);
        struct replica_member unknown = {.node_id = ids[i]};
        bool has_room = members_put(members, known != NULL ? known : &unknown);
        assert(has_room);
    }
    members_copy_memory(members, &book);
    return true;
}

/* Logs that the cluster was made by force: at each start, and when this node hears of it. */
static void say_forced(struct replica *replica, uint32_t said)
{
    for (uint32_t i = said; i < replica->membership->members.forced_count; i++) {
        const struct members_forced *forced = &replica->membership->members.forced[i];
        replica_log(replica, REPLICA_LOG_WARNING, "cluster-was-forced",
                    "by=%" PRIu64 " time_ms=%" PRIu64 " former=%016" PRIx64 "%016" PRIx64
                    " last_term=%" PRIu64 " last_index=%" PRIu64 " commit=%" PRIu64
                    " reason=\"the majority of the former cluster was given up: what it wrote after that "
                    "entry is not here\"",
                    forced->node_id, forced->time_ms, forced->cluster_id[0], forced->cluster_id[1],
                    forced->last.term, forced->last.index, forced->commit);
    }
}

static void take(struct replica *replica, const struct raft_configuration *now)
{
    bool was_known = replica->membership->known;
    uint32_t said = was_known ? replica->membership->members.forced_count : 0;
    if (!list_members(now, &replica->membership->members)) {
        replica_stop(
            replica, REPLICA_EXIT_CORRUPT,
            "the log holds an address book of a form that this kvd does not know: upgrade this node");
        return;
    }
    replica->membership->known = true;
    replica->membership->id = now->id;
    share_members(replica);
    if (!was_known) {
        say_what_counts(replica);
    }
    if (was_known || now->id.index > 0) {
        say_members(replica, now);
    }
    say_forced(replica, said);
}

/* The Raft core has seen the removal, or the address book remembers it. It only counts for a node that was a
 * member with its present disk. A node that comes back with an empty disk first reads how its former disk was
 * removed. And if its joining was undone and it was added again, it first reads how that was undone. */
static bool was_removed(const struct replica *replica, const struct raft_status *status)
{
    return replica->membership->was_here &&
           (status->removed || members_was_removed(&replica->membership->members, replica->options.node_id,
                                                   replica->identity.disk_id));
}

static void leave(struct replica *replica)
{
    struct membership *membership = replica->membership;
    struct raft_status status;
    raft_get_status(replica->raft, &status);
    if (!was_removed(replica, &status) || membership->left) {
        return;
    }
    membership->left = true;
    replica_log(replica, REPLICA_LOG_WARNING, "removed", "index=%" PRIu64, status.membership_id.index);
    replica->wants_commit_hint = true; /* after a restart it must still know this */
}

/* True: a peer has said that it knows a newer membership. */
static bool knows_of_newer(const struct replica *replica)
{
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (peer->hello_known && peer->hello.membership_index > membership_index(replica)) {
            return true;
        }
    }
    return false;
}

/* A node that was away may read of its removal long after it was added again with the same disk. So it reads
 * on. If the address book remembers the removal, that cannot be, because nobody adds such a disk again. A
 * node that was really removed hears so from the others. */
static bool may_be_back(const struct replica *replica)
{
    return !members_was_removed(&replica->membership->members, replica->options.node_id,
                                replica->identity.disk_id) &&
           (replica->membership->asked_anew || knows_of_newer(replica));
}

void membership_follow(struct replica *replica)
{
    struct membership *membership = replica->membership;
    const struct raft_configuration *now = raft_get_configuration(replica->raft);
    if (!membership->known || now->id.index != membership->id.index || now->id.term != membership->id.term) {
        take(replica, now);
    }
    if (now->id.index <= raft_get_commit(replica->raft) && membership->committed_index != now->id.index) {
        membership->committed_index = now->id.index;
        replica_wake(replica); /* they may agree on newer rules now */
        membership->was_here =
            membership->was_here || names_this_disk(replica, &replica->membership->members);
    }
    if (!membership->left && now->payload != NULL &&
        members_find_const(&replica->membership->members, replica->options.node_id) == NULL &&
        membership_is_settled(replica) && !may_be_back(replica)) {
        leave(replica);
    }
    if (membership->left) {
        replica_wake(replica);
    }
}

uint64_t membership_index(const struct replica *replica)
{
    return replica->membership->id.index;
}

uint64_t membership_committed_index(const struct replica *replica)
{
    return replica->membership->committed_index;
}

bool membership_is_settled(const struct replica *replica)
{
    return replica->raft == NULL || (!raft_membership_is_joint(raft_get_membership(replica->raft)) &&
                                     replica->membership->id.index <= raft_get_commit(replica->raft));
}

/* ---- changes ------------------------------------------------------------------------------------- */

/* True: the leader is connected to the peer, and has heard from it within an election timeout before this
 * turn. A leader that stood still handles old messages in its first turns, so the time of the turn counts. */
static bool is_there(const struct replica *replica, const struct raft_peer_status *peer)
{
    const struct peer *known = peers_find(replica, peer->id);

    return known != NULL && known->dialled && peer->there_ms != 0 &&
           replica->now_ms - peer->there_ms < replica->options.election_timeout_ms;
}

static bool is_alive(const struct replica *replica, const struct raft_status *status, raft_node_id id)
{
    if (id == replica->options.node_id) {
        return true;
    }
    for (uint32_t i = 0; i < status->peers_count; i++) {
        if (status->peers[i].id == id) {
            return is_there(replica, &status->peers[i]);
        }
    }
    return false;
}

bool membership_has_quorum(const struct replica *replica, const struct raft_membership *membership,
                           raft_node_id coming, uint32_t *alive)
{
    struct raft_status status;
    raft_get_status(replica->raft, &status);
    *alive = 0;
    for (uint32_t i = 0; i < membership->voters_count; i++) {
        raft_node_id id = membership->voters[i];
        *alive += id == coming || is_alive(replica, &status, id) ? 1 : 0;
    }
    return *alive > membership->voters_count / 2;
}

bool membership_is_in_touch(const struct replica *replica)
{
    const struct raft_membership *membership = raft_get_membership(replica->raft);
    uint32_t heard = 0;
    for (uint32_t i = 0; i < membership->voters_count; i++) {
        const struct peer *peer = peers_find(replica, membership->voters[i]);
        heard += peer != NULL && (peer->is_self || replica->now_ms - peer->heard_ms < IN_TOUCH_MS) ? 1 : 0;
    }
    return heard > membership->voters_count / 2;
}

enum raft_membership_result membership_propose(struct replica *replica,
                                               const struct raft_membership *membership,
                                               const struct members *members)
{
    uint8_t book[MEMBERS_BYTES_MAX];
    size_t size = members_encode(members, book);
    struct raft_entry_id id;
    enum raft_membership_result result =
        raft_propose_membership(replica->raft, membership, book, (uint32_t)size, &id);
    if (result == RAFT_MEMBERSHIP_OK) {
        membership_follow(replica);
    }
    return result;
}

void membership_remember_removed(const struct replica *replica, struct members *members, uint64_t node_id)
{
    const struct replica_member *member = members_find_const(members, node_id);
    if (rules_in_force(replica) >= COMMAND_RULES_VERSION_OF_MEMORY && member != NULL &&
        member->disk_id != 0) {
        members_remember_removed(members, node_id, member->disk_id);
    }
}

/* A node without an id took the place of the member that had its address, because that was gone
 * (membership_change.c). True: it is back all the same. Then nothing happens to it. */
static bool is_replaced_one_back(const struct replica *replica, const struct replica_member *learner)
{
    const struct peer *peer = peers_find(replica, learner->replaces);
    return peer != NULL && peer->member.bus_port == learner->bus_port && learner->bus_port != 0 &&
           strcmp(peer->member.bus_host, learner->bus_host) == 0 && !peers_has_failed(replica, peer);
}

/* Proposes to make the learner a voter, perhaps in the place of another one. False: that is not possible
 * now. */
static bool promote(struct replica *replica, const struct replica_member *learner)
{
    struct raft_membership target = *raft_get_membership(replica->raft);
    struct members members = replica->membership->members;
    raft_node_id replaced = learner->replaces;
    uint32_t alive;
    if (is_replaced_one_back(replica, learner)) {
        return false;
    }
    bool fits = raft_membership_set(&target, learner->node_id, RAFT_MEMBER_VOTER);
    if (replaced != RAFT_NODE_NONE && members_find(&members, replaced) != NULL) {
        fits = raft_membership_set(&target, replaced, RAFT_MEMBER_NONE) && fits;
    }
    struct replica_member *member = members_find(&members, learner->node_id);
    member->goal = MEMBER_GOAL_NONE;
    member->replaces = RAFT_NODE_NONE;
    membership_remember_removed(replica, &members, replaced);
    if (!fits || !membership_has_quorum(replica, &target, RAFT_NODE_NONE, &alive)) {
        return false; /* more of the voters must be alive */
    }
    if (membership_propose(replica, &target, &members) != RAFT_MEMBERSHIP_OK) {
        return false;
    }
    replica_log(replica, REPLICA_LOG_INFO, "learner-promoted", "member=%" PRIu64 " replaces=%" PRIu64,
                member->node_id, replaced);
    return true;
}

/* The round of this learner. It may take over the place of a node that is no such learner any more. */
static struct catching_up *find_round(struct replica *replica, raft_node_id id)
{
    struct catching_up *unused = NULL;
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        struct catching_up *round = &replica->membership->rounds[i];
        const struct replica_member *member =
            members_find_const(&replica->membership->members, round->node_id);
        if (round->node_id == id) {
            return round;
        }
        if (member == NULL || member->goal != MEMBER_GOAL_VOTER) {
            unused = round;
        }
    }
    assert(unused != NULL); /* there are as many rounds as members */
    *unused = (struct catching_up){0};
    return unused;
}

/* A learner catches up in rounds (thesis 4.2.1). A round is over when the learner has everything that the
 * leader's log had when the round began. If that took less than an election timeout, the learner has caught
 * up. Otherwise the next round begins.
 *
 * The learner must also have answered a heartbeat that was sent after the beginning. A leader that stood
 * still reads old answers first, and the learner may be gone since. */
static bool has_caught_up(struct replica *replica, const struct raft_status *status,
                          const struct raft_peer_status *peer)
{
    struct catching_up *round = find_round(replica, peer->id);
    /* The target of a former leader's round may never have been committed. */
    bool is_under_way = round->node_id == peer->id && round->term == status->term;
    if (is_under_way && (peer->match_index < round->target_index || peer->round_acked <= round->heartbeats)) {
        return false;
    }
    bool is_over = is_under_way && replica->now_ms - round->begun_ms <= replica->options.election_timeout_ms;
    *round =
        (struct catching_up){peer->id, status->term, status->last.index, status->last_round, replica->now_ms};
    return is_over;
}

static bool is_candidate(const struct replica *replica, const struct raft_peer_status *peer)
{
    const struct replica_member *member = members_find_const(&replica->membership->members, peer->id);
    return member != NULL && peer->kind == RAFT_MEMBER_LEARNER && member->goal == MEMBER_GOAL_VOTER &&
           member->disk_id != 0 && peer->state == RAFT_PROGRESS_REPLICATE && is_there(replica, peer);
}

/* Makes one change at a time. A slow learner does not hold up the others. */
void membership_tick(struct replica *replica)
{
    bool any = false;
    for (uint32_t i = 0; i < replica->membership->members.count; i++) {
        any = any || replica->membership->members.list[i].goal == MEMBER_GOAL_VOTER;
    }
    if (!any || !replica_leads(replica) || !membership_is_settled(replica)) {
        return;
    }
    struct raft_status status;
    raft_get_status(replica->raft, &status);
    for (uint32_t i = 0; status.leader_ready && i < status.peers_count; i++) {
        const struct raft_peer_status *peer = &status.peers[i];
        if (is_candidate(replica, peer) && has_caught_up(replica, &status, peer) &&
            promote(replica, members_find_const(&replica->membership->members, peer->id))) {
            return;
        }
    }
}
