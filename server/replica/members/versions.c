/* versions.c: which rules the cluster goes by, and how newer ones come into force (design section 5).
 *
 * One number covers everything that members must understand alike: the *rules* of the commands, and the forms
 * of entries and of the map. (The bus has a version for each pair of nodes. The files of a node concern only
 * that node.) Each node announces in its hello the newest and the oldest rules that it knows.
 *
 * Raising: a leader writes newer rules into an entry only when all members, learners included, are connected
 * and have announced them, and no change of members is under way. When that entry is applied, the rules are
 * in force, on every node at the same place. Code that depends on them asks rules_in_force(). They are stored
 * in the map's meta, and so in snapshots. They never go back: a new leader that has not applied the raise yet
 * may still write the older number, but the newer rules apply.
 *
 * When. A node applies entries of all rules, but serves clients only under those of 0.6.0 and later
 * (rules_served()). Older rules rise to these at once: see session/queue/old_rules.c. Newer ones wait for
 * an entry that needs them, and may be agreed but not in force for a long time. So whatever an older member
 * would refuse or do differently must say so: also a read within a transaction. A new cluster has no way back
 * to keep open, and takes the newest rules with its first entry, if all members have announced them by then.
 * Rules that change what an old command does (XREADGROUP, XTRIM) are needed by no command: applications would
 * close the way back without doing anything new. SWAPDB 0 0 asks for them.
 *
 * Commands. What older members do not know must not get into the log before: the command table says what a
 * command needs (command_rules_needed()). It is refused as long as that is not agreed, and an entry that has
 * it leaves only if it still is. But a member that has just joined has not said yet what it knows, so the
 * command waits a little for that (versions_are_awaited()).
 *
 * The way back. Until then each node may be started with an older kvd again. Afterwards one that is too old
 * is refused, by its own start if it looks (versions_check_start()), by everybody's hello, and by the first
 * entry that it cannot apply: it stops rather than guess.
 */
#include "versions.h"

#include "membership.h"
#include "minimum.h"
#include "peers.h"
#include "replica_state.h"
#include "rules.h"

#include "commands_databases.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Tests of upgrades build a server that pretends to be newer (kvd-newer in the Makefile). */
#ifndef KVD_TEST_BUS_VERSION
#define KVD_TEST_BUS_VERSION BUS_PROTOCOL_VERSION
#endif

uint16_t versions_bus(void)
{
    return KVD_TEST_BUS_VERSION;
}

/* The rules that a node must know here. An address book that remembers removed members or forced clusters
 * needs those that brought such books, even if older ones are in force: a forced cluster begins like that. */
static uint32_t needed(const struct replica *replica)
{
    uint32_t in_force = rules_in_force(replica);
    bool remembers =
        replica->membership->members.removed_count > 0 || replica->membership->members.forced_count > 0;
    return remembers && in_force < COMMAND_RULES_VERSION_OF_MEMORY ? COMMAND_RULES_VERSION_OF_MEMORY
                                                                   : in_force;
}

/* True: our connection to the member is open, so its hello is from the process that runs now. Who is away may
 * come back as an older kvd. But a cluster without keys does not wait for that. */
static bool has_announced(const struct replica *replica, const struct peer *peer)
{
    return peer != NULL && peer->hello_known &&
           (peer->dialled || (replica->map != NULL && map_all_keys(replica->map) == 0));
}

/* It was added to a new cluster, and has never run. It is treated like one that is added after the first
 * write: if it is too old, it cannot join. Only the leader can tell that the cluster is new. */
static bool has_no_say(const struct replica *replica, const struct peer *peer)
{
    return peer != NULL && !peer->hello_known && peer->member.disk_id == 0 &&
           rules_in_force(replica) == COMMAND_RULES_VERSION_MIN && replica_is_leader(replica);
}

uint32_t versions_announced(const struct replica *replica)
{
    uint32_t in_force = rules_in_force(replica), least = rules_known(replica);
    if (in_force >= least || !membership_is_settled(replica)) {
        return in_force;
    }
    for (uint32_t i = 0; i < replica->membership->members.count; i++) {
        uint64_t id = replica->membership->members.list[i].node_id;
        const struct peer *peer = peers_find(replica, id);
        if (id == replica->options.node_id || has_no_say(replica, peer)) {
            continue;
        }
        if (!has_announced(replica, peer)) {
            return in_force;
        }
        least = peer->hello.rules_version < least ? peer->hello.rules_version : least;
    }
    return least > in_force ? least : in_force;
}

/* A member that does not know the served rules is refused anyway. So they need not wait for who is away. */
uint32_t versions_agreed(const struct replica *replica)
{
    return (uint32_t)max_u64(versions_announced(replica), rules_served(replica));
}

uint32_t versions_of_entry(const struct replica *replica, const struct entry_rules *entry)
{
    const uint32_t in_force = rules_in_force(replica);
    const uint32_t unasked = (uint32_t)max_u64(in_force, rules_served(replica));
    const bool is_new = in_force == COMMAND_RULES_VERSION_MIN;
    const bool rises = is_new || entry->needed > unasked || entry->wants_newest;
    const uint32_t rules = rises ? versions_agreed(replica) : unasked;
    return rules < entry->needed ? 0 : rules;
}

/* Scripts draw before their entry has its rules. So the rules before the entry decide, unless it is the first
 * one that may have sets. For streams they always decide. */
struct command_draws versions_begin_draws(const struct replica *replica, uint32_t rules_of_entry)
{
    const uint32_t in_force = rules_in_force(replica);
    const uint32_t rules = in_force < COMMAND_RULES_VERSION_OF_COLLECTIONS ? rules_of_entry : in_force;
    return (struct command_draws){.are_counted = rules >= COMMAND_RULES_VERSION_OF_DRAWS,
                                  .has_whole_streams =
                                      in_force >= COMMAND_RULES_VERSION_OF_WHOLE_STREAM_REPLIES,
                                  .follows_memory = in_force >= COMMAND_RULES_VERSION_OF_LARGE_DELIVERIES,
                                  .has_newer_json = rules >= COMMAND_RULES_VERSION_OF_NEWER_JSON,
                                  .seed = map_digest(replica->map)};
}

void versions_note_command(const struct replica *replica, struct entry_rules *entry,
                           const struct command_call *call)
{
    const uint32_t rules = versions_needed(replica, call);
    uint8_t pair[2];
    entry->needed = rules > entry->needed ? rules : entry->needed;
    entry->wants_newest |= command_swaps(call, pair) && pair[0] == 0 && pair[1] == 0;
}

/* ---- commands ------------------------------------------------------------------------------------ */

/* Whoever keeps these rules from being agreed, as the end of a sentence. */
static void tell_obstacle(const struct replica *replica, uint32_t rules, char *buffer, size_t buffer_bytes)
{
    if (rules_known(replica) < rules) {
        (void)snprintf(buffer, buffer_bytes, "which member %" PRIu64 " does not know yet",
                       replica->options.node_id);
        return;
    }
    for (uint32_t i = 0; i < replica->membership->members.count; i++) {
        const uint64_t id = replica->membership->members.list[i].node_id;
        const struct peer *peer = peers_find(replica, id);
        if (id == replica->options.node_id ||
            (has_announced(replica, peer) && peer->hello.rules_version >= rules)) {
            continue;
        }
        (void)snprintf(buffer, buffer_bytes,
                       has_announced(replica, peer) ? "which member %" PRIu64 " does not know yet: upgrade it"
                                                    : "and member %" PRIu64
                                                      " is not connected to say that it knows them",
                       id);
        return;
    }
    (void)snprintf(buffer, buffer_bytes, "which begin when the change of members has ended");
}

uint32_t versions_needed(const struct replica *replica, const struct command_call *call)
{
    const uint32_t in_force = rules_in_force(replica);
#ifdef KVD_TEST_NEW_COMMAND /* kvd-newer pretends that its rules bring this one */
    if (strcmp(call->command->name, KVD_TEST_NEW_COMMAND) == 0 && in_force < rules_known(replica)) {
        return rules_known(replica);
    }
#endif
    if (in_force >= COMMAND_RULES_VERSION) {
        return 0;
    }
    const uint32_t rules = command_rules_needed(call->command, call->arguments, call->count);
    return rules > in_force ? rules : 0;
}

const char *versions_refuse_command(const struct replica *replica, const struct command_call *call,
                                    char buffer[COMMAND_ERROR_BYTES_MAX])
{
    const uint32_t rules = versions_needed(replica, call);
    if (rules == 0 || rules <= versions_agreed(replica)) {
        return NULL;
    }
    char obstacle[128];
    tell_obstacle(replica, rules, obstacle, sizeof obstacle);
    (void)snprintf(buffer, COMMAND_ERROR_BYTES_MAX, "ERR '%s'%s needs rules version %" PRIu32 ", %s",
                   call->command->name, call->command->rules >= rules ? "" : " with these options", rules,
                   obstacle);
    return buffer;
}

bool versions_are_awaited(const struct replica *replica, const struct command_call *call)
{
    const uint32_t rules = versions_needed(replica, call);
    bool are_awaited = replica->raft == NULL || !membership_is_settled(replica);
    if (rules == 0 || rules > rules_known(replica)) {
        return false;
    }
    for (uint32_t i = 0; i < replica->membership->members.count; i++) {
        const uint64_t id = replica->membership->members.list[i].node_id;
        const struct peer *peer = peers_find(replica, id);
        if (id == replica->options.node_id) {
            continue;
        }
        if (!has_announced(replica, peer)) {
            are_awaited = true;
        } else if (peer->hello.rules_version < rules) {
            return false; /* it has to be upgraded first */
        }
    }
    return are_awaited;
}

/* ---- saying and judging -------------------------------------------------------------------------- */

void versions_fill_hello(const struct replica *replica, struct bus_hello *hello)
{
    hello->protocol_version = versions_bus();
    hello->protocol_version_min = BUS_PROTOCOL_VERSION_MIN;
    hello->rules_version = rules_known(replica);
    hello->rules_version_min = COMMAND_RULES_VERSION_MIN;
}

bool versions_check_bus(const struct bus_hello *hello, struct bus_message *refused)
{
    if (hello->protocol_version >= BUS_PROTOCOL_VERSION_MIN &&
        hello->protocol_version_min <= versions_bus()) {
        return true;
    }
    return bus_message_refuse(
        refused, BUS_REFUSAL_VERSION, "node %" PRIu64 " speaks bus versions %u to %u, this node %d to %u. %s",
        hello->from, (unsigned)hello->protocol_version_min, (unsigned)hello->protocol_version,
        BUS_PROTOCOL_VERSION_MIN, (unsigned)versions_bus(), VERSIONS_TOO_FAR_APART);
}

bool versions_check_rules(const struct replica *replica, const struct bus_hello *hello,
                          struct bus_message *refused)
{
    uint32_t here = replica->map == NULL ? 0 : needed(replica);
    if (hello->rules_version < here) {
        return bus_message_refuse(refused, BUS_REFUSAL_VERSION,
                                  "node %" PRIu64 " knows rules up to version %" PRIu32
                                  ", and this cluster goes by version %" PRIu32 ": start it with a newer kvd",
                                  hello->from, hello->rules_version, here);
    }
    if (here != 0 && hello->rules_version_min > here) {
        return bus_message_refuse(refused, BUS_REFUSAL_VERSION,
                                  "node %" PRIu64 " knows rules from version %" PRIu32
                                  " on, and this cluster goes by version %" PRIu32
                                  ": upgrade all members to a kvd between the two first",
                                  hello->from, hello->rules_version_min, here);
    }
    return true;
}

enum storage_status versions_check_start(const struct replica *replica, struct storage_error *error)
{
    uint32_t used = map_get_meta(replica->map)->rules_version;
    if (used <= rules_known(replica)) {
        return STORAGE_OK;
    }
    (void)snprintf(
        error->text, sizeof error->text,
        "the data goes by rules of version %" PRIu32 ", and this kvd knows them up to version %" PRIu32
        ": start this node with a newer kvd. The newer rules are in use; from there no way leads back",
        used, rules_known(replica));
    return STORAGE_INCOMPATIBLE;
}
