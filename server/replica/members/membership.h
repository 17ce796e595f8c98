/* membership.h: the members in effect, and how learners become voters. See membership.c. */
#ifndef MEMBERSHIP_H
#define MEMBERSHIP_H

#include "map.h"
#include "members.h"
#include "raft.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

struct membership {
    struct members configured; /* the initial members in the settings, this node included */
    uint64_t configured_hash;
    struct members members;  /* in effect, with the address book */
    bool known;              /* false until the Raft core has told the first one */
    struct raft_entry_id id; /* of the entry that has set `members`; {0, 0}: the formation */
    uint64_t committed_index;
    uint64_t first_set_index; /* of the first entry that ever set members; 0: not applied since the start */
    bool was_here;            /* a committed membership had this node with its present disk */
    bool left;                /* a committed membership has removed this node */
    bool asked_anew;          /* it has asked to be added again; it may have been removed before that */
    struct catching_up {
        uint64_t node_id;                                  /* RAFT_NODE_NONE: unused */
        uint64_t term, target_index, heartbeats, begun_ms; /* heartbeats: rounds sent before it began */
    } rounds[RAFT_NODES_MAX]; /* for the leader: learners that are to become voters */
};

/* The memberships for struct raft_restore. */
struct membership_list {
    const struct replica *replica;
    uint64_t commit;                       /* as far as the disk tells */
    struct raft_membership_entry *entries; /* each holds a reference to its payload */
    uint32_t count, capacity;
    uint64_t after_index;
    bool names_this_disk; /* a committed one has this node with its present disk */
};

/* Called before the Raft core exists. Takes the configured members, or those that formed the cluster. */
void membership_start(struct replica *replica);
/* For raft_config.incarnation_of: the disk id of the member. */
uint64_t membership_find_disk(const void *unused, const uint8_t *book, uint32_t size, raft_node_id id);
/* Reads all memberships from map and log. STORAGE_INCOMPATIBLE: one cannot be read. Others: see
 * log_store_memberships(). Call membership_list_deinit() in any case. */
enum storage_status membership_restore(const struct replica *replica, struct membership_list *list,
                                       struct storage_error *error) STORAGE_MUST_CHECK;
void membership_list_deinit(struct membership_list *list);
/* True: it is a voter in the membership in effect. While voters change, the new ones count. */
bool membership_is_voter(const struct replica *replica, uint64_t node_id);
/* The map on disk must have this entry before it can be sent as a snapshot: the receiver needs to know its
 * members. 0: any map will do. UINT64_MAX: this node has not applied such an entry yet. */
uint64_t membership_snapshot_index(const struct replica *replica);
/* The membership with which the cluster was formed; NULL: unknown. This and the next two return a reference
 * for the caller. */
struct raft_payload *membership_first(const struct replica *replica);
/* The membership in a map's meta, and the id of its entry. NULL: it cannot be read. */
struct raft_payload *membership_of_meta(const struct map_meta *meta, struct raft_entry_id *id);
struct raft_payload *membership_encode(const struct raft_membership *membership,
                                       const struct members *members);
/* Puts a committed membership into the map's meta, between map_begin_entry() and map_end_entry(). False: this
 * kvd does not know its form. */
bool membership_apply(struct replica *replica, const struct raft_entry *entry) STORAGE_MUST_CHECK;
/* Takes over the membership that is in effect in the Raft core. */
void membership_follow(struct replica *replica);
/* For the leader: makes voters of learners that have caught up. */
void membership_tick(struct replica *replica);
/* True: enough voters of this membership are alive, as far as the leader knows. `coming` counts as alive. */
bool membership_has_quorum(const struct replica *replica, const struct raft_membership *membership,
                           raft_node_id coming, uint32_t *alive);
/* True: this node heard of a majority of the voters lately. Nothing but what is shown depends on it. */
bool membership_is_in_touch(const struct replica *replica);
/* Notes in an address book that is about to be proposed that this member was removed, if all members know
 * such books. */
void membership_remember_removed(const struct replica *replica, struct members *members, uint64_t node_id);
enum raft_membership_result membership_propose(struct replica *replica,
                                               const struct raft_membership *membership,
                                               const struct members *members);
/* Index of the entry that set the members in effect; 0: they formed the cluster. */
uint64_t membership_index(const struct replica *replica);
/* ... and of the last such entry that is committed. */
uint64_t membership_committed_index(const struct replica *replica);
/* True: the membership in effect is committed, and no change of voters is under way. */
bool membership_is_settled(const struct replica *replica);

#endif
