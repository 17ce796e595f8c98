/* access.c: as whom clients are logged in, and what they may do.
 *
 * Users are replicated state: a row of changes in the map (MAP_ROW_USERS). Each node judges its clients by
 * the users of its own map, when a command begins, and again when it comes from a queue or runs after its
 * read index has arrived. So a read shows no data that is newer than the rights it was judged by. What this
 * means for writes is in server/replica/entries/users_mark.h.
 *
 * Most clients may do everything, and cost one test: client_access.is_limited.
 *
 * The administrator, who comes by a socket of his own, may do everything whatever the users say.
 */
#include "access.h"

#include "allocate.h"
#include "channels.h"
#include "database_rights.h"
#include "gateway_frames.h"
#include "lane_rights.h"
#include "minimum.h"
#include "replica.h"
#include "replica_state.h"
#include "sentinel_access.h"
#include "statistics.h"
#include "subscribers.h"
#include "transaction_walk.h"

#include <stdlib.h>
#include <string.h>

#define ADMINISTRATOR   "(administrator)"
#define ERROR_STRANGER  "NOAUTH Authentication required."
#define ERROR_REMOVED   "NOAUTH The user of this connection was removed."
#define ERROR_PROTECTED "DENIED kvd is in protected mode: "

/* ---- who a client is ----------------------------------------------------------------------------- */

bool access_is_open(const struct access *access)
{
    struct user_account *account = user_store_welcome(&access->store);
    user_account_release(account);
    return account != NULL;
}

bool access_is_administrator(const struct replica_client *client)
{
    return client->info.is_administrator && client->access->account == NULL &&
           client->access->provisional == NULL;
}

static void note_rights(struct replica_client *client)
{
    struct user_account *account = client->access->account;
    const struct user *user = account == NULL ? NULL : user_account_rights(account);
    const bool is_administrator = access_is_administrator(client);
    client->access->is_limited = !is_administrator && (user == NULL || !rights_are_full(user));
    client->access->is_confined = user != NULL && database_rights_confine(user);
    client->info.hidden_databases = user == NULL ? (struct database_set){0} : database_rights_hidden(user);
    client->info.hidden_events =
        user == NULL ? (struct database_set){0} : database_rights_hidden_events(user);
    uint32_t *versions = &client->replica->sessions->access->versions;
    *versions += *versions == UINT32_MAX ? 2 : 1; /* 0 is for requests that are not judged yet */
    client->access->version = *versions;
    client->info.is_stranger = account == NULL && !is_administrator;
    client->info.user = account != NULL ? account->name : is_administrator ? ADMINISTRATOR : NULL;
}

static void log_out(struct replica *replica, struct replica_client *client)
{
    (void)replica;
    user_account_release(client->access->account);
    client->access->account = NULL;
    client->info.user = NULL;
}

void access_look(struct replica_client *client)
{
    struct client_access *own = client->access;
    own->has_changed_users = false;
    if (client->kind == CLIENT_REMOTE && !own->has_logged_in &&
        !access_is_open(client->replica->sessions->access)) {
        log_out(client->replica, client);
    }
    note_rights(client);
}

bool access_needs_password(const struct replica *replica)
{
    return replica->options.default_password[0] != '\0';
}

/* The user of a certificate may be one that this node has yet to learn of. */
bool replica_client_is_stranger(const struct replica_client *client)
{
    return client->info.is_stranger &&
           (client->access->provisional == NULL || client->access->provisional->proof != PROOF_CERTIFICATE);
}

bool replica_wants_login(const struct replica *replica)
{
    return access_needs_password(replica) || !access_is_open(replica->sessions->access);
}

/* Such a node may only seem to have no password, so it must not advise to set one or to let everybody in. */
static bool lacks_users(const struct replica *replica)
{
    const uint64_t known_index =
        max_u64(replica->started_commit, replica->channels->relay.awaited_users_index);
    return replica->raft == NULL || map_get_meta(replica->map)->applied_index < max_u64(known_index, 1);
}

const char *replica_denial(const struct replica *replica, bool is_from_afar)
{
    if (!is_from_afar || replica->options.protected_mode == 0 || replica_wants_login(replica)) {
        return NULL;
    }
    return lacks_users(replica) ? ERROR_PROTECTED GATEWAY_USERS_UNKNOWN
               ", so only loopback is served. Try again, or ask another node"
                                : ERROR_PROTECTED
               "the user default has no password, so only loopback is served. Give it one on a "
               "node (kvcli -s DATA/admin.sock ACL SETUSER default '>PASSWORD'), or set protected-mode to no "
               "on each node to serve everybody. For upgrades, see docs/releases.md";
}

/* An empty hash stands for no password. */
bool replica_has_other_password(const struct replica *replica, const char *hash)
{
    const struct user_store *store = &replica->sessions->access->store;
    const struct user_account *account = user_store_find(store, USER_DEFAULT_NAME, strlen(USER_DEFAULT_NAME));
    const struct argument password = argument_of_text(hash);
    struct user *user = user_read(account->rules, account->rules_size);
    const bool is_closed = user->is_enabled && !user->needs_no_password;
    const bool has_passwords = is_closed && user->passwords_count > 0;
    user_destroy(user);
    return password.size == 0
               ? is_closed
               : has_passwords && !user_rules_accept(account->rules, account->rules_size, &password);
}

/* Who sees what others send may have lost the right to. */
static void judge_monitor(struct replica_client *client)
{
    const struct argument name = argument_of_text("monitor");
    client->info.is_monitor =
        client->info.is_monitor &&
        access_allows(client, &(struct command_call){command_find(name.bytes, name.size), &name, 1, 0});
}

static bool may_listen(const struct replica_client *client)
{
    struct user_account *account = client->access->account;
    const struct user *user = account == NULL ? NULL : user_account_rights(account);
    for (int kind = 0; kind < CHANNEL_KINDS; kind++) {
        const struct subscription *subscription =
            LIST_FIRST(&client->subscribers->subscriber.subscriptions[kind]);
        for (; subscription != NULL; subscription = LIST_NEXT(subscription, of_subscriber)) {
            const struct argument name = channel_name(subscription->channel);
            if (user == NULL || !rights_check_channel(user, &name, kind == CHANNEL_PATTERN) ||
                command_channel_is_hidden(&client->info, name)) {
                return false;
            }
        }
    }
    return true;
}

/* So may a subscriber. False: it has, and its connection ends, as in Redis. */
static bool judge_subscriber(struct replica_client *client)
{
    if (client->mail == NULL || !client->access->is_limited ||
        (client->info.is_sentinel ? sentinel_access_may_listen(client) : may_listen(client))) {
        return true;
    }
    subscribers_unsubscribe_all(client);
    client->closing = true;
    return false;
}

void access_set_account(struct replica_client *client, struct user_account *account)
{
    log_out(client->replica, client);
    client->access->account = account;
    note_rights(client);
}

struct users_question access_question(const struct replica *replica)
{
    return (struct users_question){replica->sessions->freshness.begun_round + 1, replica->now_ms};
}

struct provisional_login *access_make_provisional(struct replica_client *client, enum login_proof proof,
                                                  const char *names)
{
    const size_t size = strlen(names) + 1;
    struct provisional_login *login = allocate_zeroed(1, sizeof *login + size);
    access_end_provisional(client);
    login->client = client;
    login->question = access_question(client->replica);
    login->proof = proof;
    memcpy(login->names, names, size);
    TAILQ_INSERT_TAIL(&client->replica->sessions->access->provisional, login, of_all);
    client->access->provisional = login;
    client->access->has_logged_in = false;
    return login;
}

void access_end_provisional(struct replica_client *client)
{
    struct provisional_login *login = client->access->provisional;
    if (login != NULL) {
        TAILQ_REMOVE(&client->replica->sessions->access->provisional, login, of_all);
        free(login);
        client->access->provisional = NULL;
    }
}

void access_become(struct replica_client *client, struct user_account *account)
{
    access_end_provisional(client);
    client->access->has_logged_in = account != NULL;
    access_set_account(client, account);
    judge_monitor(client);
    (void)judge_subscriber(client);
}

bool access_judge_anew(struct replica_client *client)
{
    note_rights(client);
    judge_monitor(client);
    return judge_subscriber(client);
}

struct user_account *access_find_open(const struct replica *replica, const struct client_info *client)
{
    return access_needs_password(replica) || replica_denial(replica, client->is_from_afar) != NULL
               ? NULL
               : user_store_welcome(&replica->sessions->access->store);
}

void access_welcome(struct replica *replica, struct replica_client *client)
{
    access_become(client, client->info.is_administrator ? NULL : access_find_open(replica, &client->info));
    if (client->access->account != NULL) {
        (void)access_make_provisional(client, PROOF_NONE, "");
    }
}

/* ---- what it may do ------------------------------------------------------------------------------ */

void access_log(struct replica_client *client, struct acl_log_event event)
{
    const uint64_t count = 1 + (uint64_t)event.repeats;
    const struct replica *replica = client->replica;
    struct acl_log *log = &replica->sessions->access->log;
    struct byte_buffer text = {0};
    command_describe_client(&text, client_describe(client), replica->now_ms);
    event.client = (struct argument){.bytes = byte_buffer_front(&text), .size = byte_buffer_size(&text) - 1};
    event.time_ms = replica->now_ms;
    event.wall_clock_ms = replica->wall_clock_ms;
    struct node_view_counts *counts = &replica->statistics->counts;
    counts->denied_logins_total += event.reason == ACL_LOG_AUTH ? count : 0;
    counts->denied_commands_total += event.reason == ACL_LOG_COMMAND ? count : 0;
    counts->denied_keys_total += event.reason == ACL_LOG_KEY ? count : 0;
    counts->denied_channels_total += event.reason == ACL_LOG_CHANNEL ? count : 0;
    counts->denied_databases_total += event.reason == ACL_LOG_DATABASE ? count : 0;
    counts->denied_certificates_total += event.reason == ACL_LOG_CERTIFICATE ? count : 0;
    log->entries_max = (uint32_t)replica->options.acl_log_entries_max;
    acl_log_add(log, &event);
    byte_buffer_deinit(&text);
}

static void log_denial(struct replica_client *client, const struct rights_denial *denial,
                       enum rights_place place)
{
    char name[RIGHTS_NAME_BYTES_MAX];
    struct acl_log_event event = acl_log_denial(denial, name);
    event.context = place == RIGHTS_IN_SCRIPT                                ? ACL_LOG_LUA
                    : place == RIGHTS_AT_EXEC || client->transaction.is_open ? ACL_LOG_MULTI
                                                                             : ACL_LOG_TOPLEVEL;
    event.user = (struct argument){.bytes = (const uint8_t *)client->access->account->name,
                                   .size = client->access->account->name_size};
    if (place == RIGHTS_IN_SCRIPT && client->access->log_script_denial != NULL) {
        client->access->log_script_denial(client, event);
    } else {
        access_log(client, event);
    }
}

/* False: `denial` says what. */
static bool may_run(const struct user *user, const struct command_call *call, struct rights_denial *denial)
{
    uint64_t steps = 0;
    FOR_EACH_COMMAND (walk, call) {
        if (!rights_check(user, &walk.call, &steps, denial)) {
            return false;
        }
    }
    return true;
}

const char *access_refuses(struct replica_client *client, const struct command_call *call,
                           enum rights_place place)
{
    struct byte_buffer *error = &client->replica->sessions->access->error;
    if (!client->access->is_limited ||
        sentinel_access_is_free(client, call->command, call->arguments, call->count)) {
        return NULL;
    }
    if (client->access->account == NULL) {
        /* It may have connected while there was a password. Now any AUTH would succeed. */
        const char *denial = replica_denial(client->replica, client->info.is_from_afar);
        return denial != NULL || (call->command->flags & COMMAND_NO_AUTH) != 0 ? denial : ERROR_STRANGER;
    }
    const struct user *user = user_account_rights(client->access->account);
    if (user == NULL) {
        return ERROR_REMOVED;
    }
    struct rights_denial denial;
    if (may_run(user, call, &denial) || lane_rights_allow(&client->lane, user, call)) {
        return NULL;
    }
    place = transaction_is(call->command) ? RIGHTS_AT_EXEC : place;
    log_denial(client, &denial, place);
    byte_buffer_consume(error, byte_buffer_size(error));
    rights_write_error(&denial, place, error);
    byte_buffer_append(error, "", 1);
    return (const char *)byte_buffer_front(error);
}

bool access_allows(const struct replica_client *client, const struct command_call *call)
{
    struct user_account *account = client->access->account;
    const struct user *user = account == NULL ? NULL : user_account_rights(account);
    struct rights_denial denial;
    return !client->access->is_limited ||
           (user != NULL && (may_run(user, call, &denial) || lane_rights_allow(&client->lane, user, call))) ||
           sentinel_access_is_free(client, call->command, call->arguments, call->count);
}

uint8_t access_guess_database(const struct replica_client *client, struct command_call call)
{
    if (client->transaction.has_select) {
        return client->transaction.selection.database;
    }
    const uint8_t selected = client->info.selection.database;
    if (!client->access->is_confined || client->first_slot == client->end_slot) {
        return selected;
    }
    const struct user *user = user_account_rights(client->access->account);
    struct rights_denial denial;
    uint64_t steps = 0;
    for (unsigned i = 0; user != NULL && i < MAP_DATABASES; i++) {
        call.database = (uint8_t)(selected + i);
        if (!database_set_has(&client->info.hidden_databases, call.database) &&
            rights_check(user, &call, &steps, &denial)) {
            return call.database;
        }
    }
    return selected;
}

bool access_may_read(const struct replica_client *client, uint8_t database, const struct argument *key)
{
    struct user_account *account = client->access->account;
    const struct user *user = account == NULL ? NULL : user_account_rights(account);
    return !client->access->is_limited || (user != NULL && rights_check_reading(user, database, key));
}

struct ticket_login access_login(const struct replica_client *client)
{
    _Static_assert((int)USER_NAME_BYTES_MAX <= (int)POP_TICKET_NAME_BYTES_MAX, "every name fits");
    const struct user_account *account = client->access->account;
    if (account == NULL || !client->access->has_logged_in) {
        return (struct ticket_login){.kind = account == NULL ? TICKET_LOGIN_UNKNOWN : TICKET_LOGIN_NONE};
    }
    return (struct ticket_login){TICKET_LOGIN_USER, {(const uint8_t *)account->name, account->name_size}};
}

struct user_account *access_find_login(const struct access *access, struct ticket_login login)
{
    if (login.kind == TICKET_LOGIN_NONE && access_is_open(access)) {
        return user_store_find(&access->store, USER_DEFAULT_NAME, strlen(USER_DEFAULT_NAME));
    }
    return login.kind == TICKET_LOGIN_USER
               ? user_store_find(&access->store, login.name.bytes, login.name.size)
               : NULL;
}

bool access_allows_account(struct user_account *account, const struct command_call *call)
{
    struct rights_denial denial;
    return may_run(user_account_rights(account), call, &denial);
}

bool access_judge(struct replica_client *client, uint64_t number, const struct command_call *call)
{
    struct slot *slot = client_slot(client, number);
    if (slot->judged == client->access->version || client->kind == CLIENT_REMOTE) {
        return true; /* scripts of other nodes are judged when they run */
    }
    const char *refusal = access_refuses(client, call, RIGHTS_AT_COMMAND);
    slot->judged = client->access->version;
    if (refusal != NULL) {
        client_answer_error(client->replica, client, number, refusal);
    }
    return refusal == NULL;
}

/* ---- beginning and end --------------------------------------------------------------------------- */

void access_close(struct replica_client *client)
{
    struct replica *replica = client->replica;
    if (client->first_slot != client->end_slot) {
        client_cut_off(replica, client);
    } else {
        client->closing = true;
        client_mark_ready(replica, client);
    }
}

static void on_close(struct replica *replica, struct replica_client *client)
{
    access_end_provisional(client);
    log_out(replica, client);
}

static void start(struct replica *replica)
{
    user_store_init(&replica->sessions->access->store);
    TAILQ_INIT(&replica->sessions->access->provisional);
    acl_log_init(&replica->sessions->access->log);
}

static void destroy(struct replica *replica)
{
    struct access *access = replica->sessions->access;
    user_store_deinit(&access->store);
    acl_log_deinit(&access->log);
    byte_buffer_deinit(&access->error);
}

const struct feature access_feature = {
    .node_bytes = sizeof(struct access),
    .client_bytes = sizeof(struct client_access),
    .start = start,
    .destroy = destroy,
    .open = access_welcome,
    .close = on_close,
};
