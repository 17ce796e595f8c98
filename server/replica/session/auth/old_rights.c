/* old_rights.c: see old_rights.h.
 *
 * Stale reads and backups ask nobody. So a follower that is cut off could go on to give data to somebody who
 * was removed. It does so for OLD_MS_MAX at most, since it last knew all that was acknowledged (a read
 * index). While all is well it asks in time, and nobody waits.
 *
 * This begins with the first change of users: a cluster without users has nobody to keep out.
 *
 * The other way round, whoever was given a right may use it at each node as soon as that was answered. So
 * nobody is refused something by users that may be old: the request waits for a read index. All who wait
 * share one, and this node asks for one in a millisecond at most, whatever it is sent. What is allowed never
 * waits.
 */
#include "old_rights.h"

#include "access.h"
#include "client.h"
#include "replica_state.h"

#include "command_text.h"
#include "node_rows.h"

enum {
    OLD_MS_MAX = 5000,
    ASK_AGAIN_MS = 100, /* the answer may be lost */
};

/* Those who were refused wait until this node knows the newest users. */
struct old_rights {
    uint64_t awaited_ms; /* it has to know all that was acknowledged until then */
    uint64_t asked_ms;   /* when it asked last */
    uint64_t due_ms;     /* when it asks next; 0: nobody waits */
};

static void ask(struct replica *replica, bool is_awaited)
{
    replica->sessions->freshness.wants_to_know = true;
    replica->sessions->freshness.is_awaited |= is_awaited;
}

bool old_rights_count(const struct replica_client *client)
{
    struct replica *replica = client->replica;
    const struct bus_users_mark *mark = &replica->sessions->access->mark;
    const uint64_t known_ms = replica->sessions->freshness.known_ms;
    const uint64_t age_ms = known_ms == 0 ? UINT64_MAX : replica->now_ms - known_ms;
    const bool count = age_ms <= OLD_MS_MAX;
    if (access_is_administrator(client) || (mark->begun_index == 0 && mark->size == 0)) {
        return true;
    }
    if (age_ms > OLD_MS_MAX / 2) {
        ask(replica, !count);
    }
    return count;
}

bool old_rights_may_mislead(const struct replica_client *client, const struct command_call *call)
{
    const struct replica *replica = client->replica;
    return replica->sessions->freshness.known_ms == 0 && replica->raft != NULL && call->count > 1 &&
           call->command->opcode == OPCODE_config && command_word_is(&call->arguments[1], "set") &&
           !access_is_administrator(client);
}

bool old_rights_may_lack_some(const struct replica_client *client, uint64_t since_ms)
{
    struct replica *replica = client->replica;
    struct old_rights *old = replica->sessions->old_rights;
    struct user_account *account = client->access->account;
    const bool is_removed = account != NULL && user_account_rights(account) == NULL;
    if (is_removed || replica->raft == NULL || replica->sessions->freshness.known_ms > since_ms) {
        return false;
    }
    /* The default user may be open to all by now. But who asks whether a node wants a password hears it also
     * when there is no leader. */
    if (account == NULL && !replica_leads(replica) && !replica_has_fresh_leader(replica)) {
        return false;
    }
    /* Not within the same millisecond: what was acknowledged in it may not be covered. */
    const uint64_t due_ms = old->asked_ms > since_ms ? old->asked_ms + ASK_AGAIN_MS : since_ms + 1;
    replica->sessions->freshness.is_awaited = true; /* the round that counts may be on its way already */
    old->awaited_ms = since_ms > old->awaited_ms ? since_ms : old->awaited_ms;
    old->due_ms = old->due_ms == 0 || due_ms < old->due_ms ? due_ms : old->due_ms;
    return true;
}

bool old_rights_hold(struct replica_client *client, uint64_t number, const struct command_call *call)
{
    struct slot *slot = client_slot(client, number);
    if (slot->judged == client->access->version || client->kind == CLIENT_REMOTE) {
        return false;
    }
    if (access_allows(client, call)) {
        slot->judged = client->access->version;
        return false;
    }
    return old_rights_may_lack_some(client, slot->waiting_since_ms);
}

static void tick(struct replica *replica)
{
    struct old_rights *old = replica->sessions->old_rights;
    if (old->due_ms == 0 || replica->now_ms < old->due_ms) {
        return;
    }
    old->due_ms = 0;
    if (replica->sessions->freshness.known_ms <= old->awaited_ms) {
        old->asked_ms = replica->now_ms;
        ask(replica, true);
    }
}

static uint64_t deadline_ms(const struct replica *replica)
{
    return replica->sessions->old_rights->due_ms == 0 ? UINT64_MAX : replica->sessions->old_rights->due_ms;
}

const struct feature old_rights_feature = {
    .node_bytes = sizeof(struct old_rights), .tick = tick, .deadline_ms = deadline_ms};
