/* leftovers.c: see leftovers.h. The names of invitations and of gateways' users are those of
 * server/state/rights/invitation.h. */
#include "leftovers.h"

#include "confinement.h"
#include "listed_user.h"
#include "request.h"
#include "text.h"

#include <inttypes.h>
#include <regex.h>
#include <stdlib.h>
#include <string.h>

enum {
    FINDINGS_OF_A_KIND_MAX = 8,
    CONFINED_USERS_MAX = 1000, /* each costs a round trip */
    ID_DIGITS = 8,
};

struct search {
    struct judgement *findings;
    const struct node_status *told;
    bool knows_gateways; /* the user of each one that is attached */
    uint64_t now_s;      /* by the node's clock; 0: not known */
    uint64_t timeout_ms;
    struct node_connection connection;
    regex_t invitation, gateway;
};

static bool has_room(const struct search *search, const char *code)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < search->findings->problems_count; i++) {
        count += strcmp(search->findings->problems[i].code, code) == 0;
    }
    return count < FINDINGS_OF_A_KIND_MAX && search->findings->problems_count < JUDGEMENT_PROBLEMS_MAX;
}

static void advise(struct judgement_problem *problem, enum advice advice, const struct listed_user *user)
{
    (void)advice_format(advice, (struct advice_places){.user = user->quoted}, problem->advice);
}

/* ---- one user ------------------------------------------------------------------------------------ */

static void judge_passwords(struct search *search, const struct listed_user *user)
{
    if (strcmp(user->name, "default") == 0 && user->passwords_count > 1) {
        judgement_note(search->findings, "second-password", 0, ADVICE_KEEP_ONE_PASSWORD,
                       "The user default has %" PRIu32 " passwords.", user->passwords_count);
    }
}

/* One that has expired, or was made by the cluster before a restore, lets nobody join. */
static void judge_invitation(struct search *search, const struct listed_user *user)
{
    enum { ROLE = 2, END, CLUSTER, PARTS_COUNT };
    regmatch_t parts[PARTS_COUNT];

    if (search->now_s == 0 || regexec(&search->invitation, user->name, PARTS_COUNT, parts, 0) != 0 ||
        strncmp(user->name + parts[CLUSTER].rm_so, search->told->cluster_id + ID_DIGITS, ID_DIGITS) != 0) {
        return;
    }
    const uint64_t end_s = strtoull(user->name + parts[END].rm_so, NULL, 10);

    if (end_s > search->now_s && has_room(search, "open-invitation")) {
        advise(problem_add(search->findings, false, "open-invitation", 0,
                           "%s %.*s %s for another %" PRIu64 " min.",
                           user->name[0] == 'j' ? "A joining" : "An invitation for a",
                           (int)(parts[ROLE].rm_eo - parts[ROLE].rm_so), user->name + parts[ROLE].rm_so,
                           user->name[0] == 'j' ? "may fetch the cluster's keys" : "is open",
                           (end_s - search->now_s + 59) / 60),
               ADVICE_WITHDRAW_INVITATION, user);
    }
}

static bool encodes(const char *encoded, const char *name)
{
    for (; *name != '\0'; name++) {
        char escape[sizeof "%FF"];

        (void)snprintf(escape, sizeof escape, "%%%02X", (unsigned char)*name);
        if (strncmp(encoded, escape, strlen(escape)) == 0) {
            encoded += strlen(escape);
        } else if (*encoded++ != *name) {
            return false;
        }
    }
    return *encoded == '\0';
}

static void judge_gateway(struct search *search, const struct listed_user *user)
{
    bool is_unused = search->knows_gateways && regexec(&search->gateway, user->name, 0, NULL, 0) == 0;

    for (size_t i = 0; is_unused && i < search->told->named_gateways_count; i++) {
        is_unused = !encodes(search->told->gateways[i].user, user->name);
    }
    if (is_unused && has_room(search, "unused-gateway-user")) {
        advise(problem_add(search->findings, false, "unused-gateway-user", 0,
                           "No gateway is attached as the user %s.", user->name),
               ADVICE_DELETE_GATEWAY_USER, user);
    }
}

/* ---- all users ----------------------------------------------------------------------------------- */

/* While a member is away, its gateways are looking for another one. A standby may be behind. */
static bool knows_gateways(const struct cluster_status *status, const struct node_status *told)
{
    bool knows = status->health == CLUSTER_HEALTHY && !status->witness->is_standby &&
                 !judgement_has(&status->judgement, "no-link", 0) &&
                 told->named_gateways_count == told->gateways_count;

    for (size_t i = 0; i < told->named_gateways_count; i++) {
        knows = knows && told->gateways[i].user[0] != '\0';
    }
    return knows;
}

static void say_not_checked(FILE *errors, const char *what, const char *reason)
{
    struct byte_buffer text = {0};

    text_append_format(&text, "kvcli: not checked: %s: ", what);
    text_append_escaped(&text, reason, strlen(reason), false);
    text_append(&text, "\n");
    text_write(&text, errors);
    byte_buffer_deinit(&text);
}

/* False: connection.error says why there is no list. The caller deinits the answer. */
static bool ask_for_list(struct search *search, const char *const *words, size_t count, struct answer *answer)
{
    const struct deadline deadline = deadline_in(search->timeout_ms, -1);

    if (request_ask(&search->connection, words, count, answer, &deadline) != NODE_CONNECTION_OK) {
        return false;
    }
    (void)snprintf(search->connection.error, sizeof search->connection.error, "%s",
                   answer->type == ANSWER_ERROR ? answer->text : "the reply cannot be understood");
    return answer->type == ANSWER_ARRAY;
}

static void read_clock(struct search *search, FILE *errors)
{
    struct answer time = {0};

    if (ask_for_list(search, (const char *[]){"TIME"}, 1, &time) && time.count > 0 &&
        answer_has_text(&time.elements[0])) {
        search->now_s = strtoull(time.elements[0].text, NULL, 10);
    } else {
        say_not_checked(errors, "the invitations", search->connection.error);
    }
    answer_deinit(&time);
}

static void judge_users(struct search *search, const struct answer *list, FILE *errors)
{
    bool can_ask = search->connection.fd >= 0;
    uint32_t asked_count = 0;

    for (size_t i = 0; i < list->count; i++) {
        struct listed_user user;

        if (!answer_has_text(&list->elements[i]) || !listed_user_parse(&user, list->elements[i].text) ||
            !user.is_enabled) {
            continue;
        }
        judge_passwords(search, &user);
        judge_invitation(search, &user);
        judge_gateway(search, &user);
        if (!can_ask || !user.has_prefix || !has_room(search, "user-not-confined")) {
            continue;
        }
        const struct deadline deadline = deadline_in(search->timeout_ms, -1);

        if (asked_count++ == CONFINED_USERS_MAX) {
            can_ask = false;
            say_not_checked(errors, "the rights of some users", "there are too many");
        } else if (!confinement_judge(search->findings, &user, &search->connection, &deadline)) {
            can_ask = false;
            say_not_checked(errors, "the rights of the users", search->connection.error);
        }
    }
}

static void compile(regex_t *expression, const char *text)
{
    if (regcomp(expression, text, REG_EXTENDED) != 0) {
        abort(); /* out of memory */
    }
}

void leftovers_find(struct judgement *findings, const struct cluster_status *status,
                    const struct node_access *access, uint64_t timeout_ms, FILE *errors)
{
    const struct cluster_status_node *node = status->witness;

    if (node == NULL) {
        return; /* there is no leader, and that is a finding */
    }
    struct search search = {.findings = findings,
                            .told = &node->status,
                            .knows_gateways = knows_gateways(status, &node->status),
                            .timeout_ms = timeout_ms};
    const struct deadline deadline = deadline_in(timeout_ms, -1);
    struct answer denial = {0}, list = {0};

    compile(&search.invitation,
            "^(invitation|joining):(voter|standby|gateway):([0-9]{1,18}):([0-9a-f]{8}):[0-9a-f]{8}$");
    compile(&search.gateway, "^gateway:[^:]+:[0-9a-f]{8}$");
    node_connection_init(&search.connection);
    if (node_access_open(access, &search.connection, &node->address, &deadline, &denial) ==
            NODE_CONNECTION_OK &&
        ask_for_list(&search, (const char *[]){"ACL", "LIST"}, 2, &list)) {
        read_clock(&search, errors);
        judge_users(&search, &list, errors);
    } else {
        say_not_checked(errors, "the users", search.connection.error);
    }
    answer_deinit(&list);
    answer_deinit(&denial);
    node_connection_deinit(&search.connection);
    regfree(&search.gateway);
    regfree(&search.invitation);
}
