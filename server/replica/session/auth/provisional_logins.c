/* provisional_logins.c: see provisional_logins.h. */
#include "provisional_logins.h"

#include "access.h"
#include "audit.h"
#include "command_exposure.h"
#include "command_text.h"
#include "login.h"
#include "node_rows.h"
#include "replica.h"
#include "replica_state.h"

#include <string.h>

/* ---- checking ------------------------------------------------------------------------------------ */

/* Held for the caller. */
static struct user_account *find_certified(const struct user_store *store, const char *names)
{
    for (const char *at = names; *at != '\0'; at += strcspn(at, " ") + 1) {
        struct user_account *account = user_store_find(store, at, strcspn(at, " "));
        if (account == NULL) {
            continue;
        }
        user_account_hold(account);
        if (user_account_rights(account)->is_enabled) {
            return account;
        }
        user_account_release(account);
    }
    return NULL;
}

static void check(struct provisional_login *login)
{
    struct replica_client *client = login->client;
    struct replica *replica = client->replica;
    struct argument name = argument_of_text(login->names);
    struct user_account *account =
        login->proof == PROOF_PASSWORD
            ? login_find_account(replica, &name, &(struct argument){login->hash, sizeof login->hash})
            : find_certified(&replica->sessions->access->store, login->names);
    if (account != NULL && !login->is_accepted) {
        name = argument_of_text(account->name);
        audit_login(replica, &client->info, &name, false);
    }
    login->is_accepted = account != NULL;
    access_set_account(client, account != NULL || login->proof == PROOF_PASSWORD
                                   ? account
                                   : access_find_open(replica, &client->info));
}

void replica_client_certify(struct replica *replica, struct replica_client *client, const char *users)
{
    assert(client->replica == replica);
    check(access_make_provisional(client, PROOF_CERTIFICATE, users));
}

/* A client with a password was told OK, so its connection ends. One with a certificate may still send
 * AUTH. */
static void refuse(const struct provisional_login *login)
{
    const struct argument name = {(const uint8_t *)login->names, strcspn(login->names, " ")};
    if (login->proof == PROOF_PASSWORD) {
        login_note_failure(login->client, ACL_LOG_AUTH, "AUTH", &name);
        access_close(login->client);
    } else {
        login_note_failure(login->client, ACL_LOG_CERTIFICATE, "", &name);
    }
}

static void settle(struct replica *replica)
{
    struct provisional_list *all = &replica->sessions->access->provisional;
    for (struct provisional_login *login = TAILQ_FIRST(all), *next;
         login != NULL && old_rights_is_answered(replica, login->question); login = next) {
        struct replica_client *client = login->client;
        next = TAILQ_NEXT(login, of_all);
        if (login->proof != PROOF_NONE && !login->is_accepted) {
            refuse(login);
        }
        access_end_provisional(client);
        client->access->has_logged_in = client->access->account != NULL;
        if (client_is_lane(client)) {
            client_mark_ready(replica, client); /* its gateway gets a token */
        }
    }
}

void provisional_logins_check_again(struct replica *replica)
{
    settle(replica);
    for (struct provisional_login *login = TAILQ_FIRST(&replica->sessions->access->provisional), *next;
         login != NULL; login = next) {
        struct replica_client *client = login->client;
        next = TAILQ_NEXT(login, of_all);
        if (client->access->has_changed_users) { /* the log shows that it came before */
            access_end_provisional(client);
            client->access->has_logged_in = true;
        } else {
            check(login);
        }
    }
}

/* ---- requests ------------------------------------------------------------------------------------ */

/* It also works without a majority, but then without names: see shown_names.c. */
static bool asks_for_top(const struct command_call *call)
{
    return call->command->opcode == OPCODE_raft && call->count > 1 &&
           command_word_is(&call->arguments[1], "top");
}

/* The leader cannot check a password or a certificate, and it runs scripts that old users have allowed. So
 * those wait here. Other writes are checked again anyway (users_mark.h). */
enum users_wait provisional_logins_hold(struct replica_client *client, const struct command_call *call)
{
    struct replica *replica = client->replica;
    const struct provisional_login *login = client->access->provisional;
    const unsigned exposure = command_exposure(call) & (client->info.is_sentinel ? EXPOSES_NODE : ~0U);
    const bool has_proof = login->proof != PROOF_NONE;
    if (!client_is_connected(client) || (client->info.is_administrator && exposure == EXPOSES_NODE) ||
        (client->info.is_sentinel && exposure == 0)) {
        return USERS_ARE_KNOWN; /* it asks for the status, or would need no login */
    }
    if ((has_proof && (client->info.is_stranger || (exposure & (EXPOSES_LOG | EXPOSES_MESSAGES)) != 0) &&
         !login_has_password(call)) ||
        (command_runs_script(call->command) && !replica_leads(replica)) ||
        (old_rights_matter(replica) && (exposure & (EXPOSES_NODE | EXPOSES_MESSAGES)) != 0)) {
        return old_rights_wait(replica, login->question);
    }
    return login->proof == PROOF_CERTIFICATE || (exposure & EXPOSES_NODE) != 0 || asks_for_top(call)
               ? old_rights_wait_briefly(replica, login->question)
               : USERS_ARE_KNOWN;
}

/* ---- the turn ------------------------------------------------------------------------------------ */

static void tick(struct replica *replica)
{
    const struct provisional_login *last =
        TAILQ_LAST(&replica->sessions->access->provisional, provisional_list);
    if (last != NULL) {
        old_rights_ask(replica, last->question);
        settle(replica);
    }
}

const struct feature provisional_logins_feature = {.tick = tick, .end_turn = settle};
