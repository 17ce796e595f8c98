/* old_rights.c: see old_rights.h.
 *
 * Whoever was given a right may use it at each node as soon as that was answered. So
 * nobody is refused something by users that may be old: the request waits for a read index. All who wait
 * share one, and this node asks for one in a millisecond at most, whatever it is sent.
 */
#include "old_rights.h"

#include "access.h"
#include "client.h"
#include "command_exposure.h"
#include "lost_files.h"
#include "minimum.h"
#include "replica_state.h"
#include "users_lease.h"
#include "vitals.h"

#include "command_rows.h"
#include "command_text.h"

enum {
    BRIEF_MS = 250,
    ASK_AGAIN_MS = 100, /* the answer may be lost */
};

/* Those who were refused wait until this node knows the newest users. */
struct old_rights {
    uint64_t awaited_ms;   /* it has to know all that was acknowledged until then */
    uint64_t asked_ms;     /* when it asked last */
    uint64_t due_ms;       /* when it asks next; 0: nobody waits */
    uint64_t stored_index; /* the disk knows that this change of users is committed */
    uint64_t wake_ms;      /* when the first brief wait ends; 0: there is none */
};

struct client_old_rights {
    uint64_t asked_end; /* the number behind the request that `question` is about */
    struct users_question question;
};

bool old_rights_matter(const struct replica *replica)
{
    return replica->channels->relay.has_users || access_needs_password(replica);
}

struct users_question old_rights_question_of(const struct replica_client *client)
{
    struct client_old_rights *own = client->old_rights;
    if (own->asked_end != client->first_slot + 1) {
        *own = (struct client_old_rights){client->first_slot + 1, access_question(client->replica)};
    }
    return own->question;
}

void old_rights_ask(struct replica *replica, struct users_question question)
{
    replica->sessions->freshness.wanted_round =
        max_u64(replica->sessions->freshness.wanted_round, question.round);
}

bool old_rights_is_answered(const struct replica *replica, struct users_question question)
{
    return replica->sessions->freshness.known_round >= question.round;
}

enum users_wait old_rights_wait(struct replica *replica, struct users_question question)
{
    return sessions_await_round(replica->sessions, question.round) ? USERS_WAIT : USERS_ARE_KNOWN;
}

/* It had applied more before its start, and so may have had newer users. */
static bool is_replaying(const struct replica *replica)
{
    return old_rights_matter(replica) && map_get_meta(replica->map)->applied_index < replica->started_commit;
}

enum users_wait old_rights_wait_briefly(struct replica *replica, struct users_question question)
{
    struct old_rights *old = replica->sessions->old_rights;
    if (replica->raft == NULL || old_rights_wait(replica, question) == USERS_ARE_KNOWN) {
        return USERS_ARE_KNOWN;
    }
    const uint64_t leaderless_ms =
        replica->leaderless_since_ms == 0 ? UINT64_MAX : replica->leaderless_since_ms;
    const uint64_t end_ms =
        BRIEF_MS + (is_replaying(replica) ? replica->now_ms : min_u64(question.since_ms, leaderless_ms));
    if (replica->now_ms >= end_ms) {
        return USERS_ARE_KNOWN;
    }
    old->wake_ms = old->wake_ms == 0 ? end_ms : min_u64(old->wake_ms, end_ms);
    return USERS_WAIT_BRIEFLY;
}

bool old_rights_are_outdated(const struct replica *replica)
{
    return replica->channels->relay.awaited_users_index > map_get_meta(replica->map)->applied_index ||
           is_replaying(replica);
}

bool old_rights_count(const struct replica_client *client)
{
    struct replica *replica = client->replica;
    const uint64_t known_ms = replica->sessions->freshness.known_ms;
    const uint64_t age_ms = known_ms == 0 ? UINT64_MAX : replica->now_ms - known_ms;
    if (access_is_administrator(client)) {
        return true;
    }
    return age_ms < USERS_LEASE_MS && replica->vitals->own.has_stale_reads &&
           !old_rights_are_outdated(replica);
}

void old_rights_hold_reply(struct replica_client *client, const struct command *command)
{
    if (command->opcode == COMMAND_OPCODE_LED_ACL || command->opcode == COMMAND_OPCODE_LED_CONFIG) {
        client_hold_replies(client->replica, client,
                            users_lease_await(client->replica, &client->replica->channels->relay));
    }
}

bool old_rights_hold_open_read(const struct replica_client *client)
{
    return !client->info.is_plain && !old_rights_count(client) &&
           old_rights_wait_briefly(client->replica, old_rights_question_of(client)) != USERS_ARE_KNOWN;
}

static bool shows_modules(const struct command_call *call)
{
    const uint16_t opcode = call->command->opcode;
    return opcode == OPCODE_info
               ? command_info_shows_modules(call->arguments, call->count)
               : opcode == OPCODE_hello || opcode == OPCODE_command || opcode == OPCODE_module;
}

/* Clients connect with several such commands. After one has waited in vain, the others do not wait. Where
 * a follower calls itself a replica, it may lag as one of Redis does. */
static bool may_show_old_modules(const struct replica_client *client, const struct command_call *call)
{
    const struct replica *replica = client->replica;
    const struct users_question last = client->old_rights->question;
    return shows_modules(call) && client->info.is_plain && !client->info.is_sentinel &&
           !client->info.expects_replica && !client->info.expects_role && replica->raft != NULL &&
           !(replica_is_leader(replica) &&
             map_get_meta(replica->map)->applied_term == raft_get_term(replica->raft)) &&
           (old_rights_is_answered(replica, last) || replica->now_ms < last.since_ms + BRIEF_MS);
}

enum users_wait old_rights_hold_local(const struct replica_client *client, const struct command_call *call)
{
    const bool administers = old_rights_matter(client->replica) && command_exposure_is_administrative(call);
    return !client->info.is_administrator && (administers || may_show_old_modules(client, call))
               ? old_rights_wait_briefly(client->replica, old_rights_question_of(client))
               : USERS_ARE_KNOWN;
}

/* A node whose files were deleted has no admin socket, and may have the last copy of the data. */
enum users_wait old_rights_hold_export(const struct replica_client *client)
{
    struct replica *replica = client->replica;
    if (replica->raft == NULL) {
        return USERS_WAIT;
    }
    if (client->info.is_administrator ||
        (!old_rights_matter(replica) && client->access->provisional == NULL)) {
        return USERS_ARE_KNOWN;
    }
    return old_rights_matter(replica) && !lost_files_are_lost(replica)
               ? old_rights_wait(replica, old_rights_question_of(client))
               : old_rights_wait_briefly(replica, old_rights_question_of(client));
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
    const struct provisional_login *login = client->access->provisional;
    if (account == NULL && (login == NULL || login->proof == PROOF_NONE) && !replica_leads(replica) &&
        !replica_has_fresh_leader(replica)) {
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

/* With the commit index on disk, a node that restarts without a leader still has its newest users. */
static void maybe_store_commit(struct replica *replica, struct old_rights *old)
{
    const uint64_t index = replica->sessions->access->changed_index;
    if (index > max_u64(old->stored_index, replica->started_commit) &&
        raft_get_durable(replica->raft) >= index) {
        old->stored_index = index;
        replica->wants_commit_hint = true;
    }
}

/* While all is well it asks in time, and no stale read waits. A standby asks anyway. */
static void maybe_renew_lease(struct replica *replica)
{
    const struct sessions *sessions = replica->sessions;
    if (replica->options.follower_reads_stale != 0 &&
        sessions->freshness.known_round >= sessions->freshness.wanted_round &&
        replica->now_ms >= sessions->freshness.known_ms + USERS_LEASE_MS / 2) {
        old_rights_ask(replica, access_question(replica));
    }
}

static void tick(struct replica *replica)
{
    struct old_rights *old = replica->sessions->old_rights;
    maybe_store_commit(replica, old);
    maybe_renew_lease(replica);
    if (old->wake_ms != 0 && replica->now_ms >= old->wake_ms) {
        old->wake_ms = 0;
        replica_wake(replica);
    }
    if (old->due_ms == 0 || replica->now_ms < old->due_ms) {
        return;
    }
    old->due_ms = 0;
    if (replica->sessions->freshness.known_ms <= old->awaited_ms) {
        old->asked_ms = replica->now_ms;
        replica->sessions->freshness.wants_to_know = replica->sessions->freshness.is_awaited = true;
    }
}

static uint64_t deadline_ms(const struct replica *replica)
{
    const struct old_rights *old = replica->sessions->old_rights;
    return min_u64(old->due_ms == 0 ? UINT64_MAX : old->due_ms,
                   old->wake_ms == 0 ? UINT64_MAX : old->wake_ms);
}

const struct feature old_rights_feature = {.node_bytes = sizeof(struct old_rights),
                                           .client_bytes = sizeof(struct client_old_rights),
                                           .tick = tick,
                                           .deadline_ms = deadline_ms};
