/* invitation.c: see invitation.h. */
#include "invitation.h"

#include "command_text.h"
#include "number_parse.h"
#include "password.h"
#include "user_change.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    SECONDS_MAX = 30 * 86400,
    JOINING_SECONDS = 300,
    HOST_BYTES_MAX = 64,
    NAME_BYTES_MAX = 128,
    ID_DIGITS = 8,
    RULES_MAX = 8
};
enum role { ROLE_VOTER, ROLE_STANDBY, ROLE_GATEWAY, ROLES_COUNT };

static const char *const ROLES[ROLES_COUNT] = {"voter", "standby", "gateway"};
static const char INVITED[] = "invitation", JOINING[] = "joining";

/* kvcli sends COMMAND and CLUSTER SLOTS by itself. */
static const char *const INVITED_RULES[] = {"+command", "+cluster|slots", "+acl|credential", "+acl|redeem",
                                            NULL};
static const char *const JOINING_RULES[] = {"+command", "+cluster|slots", "+acl|credential", NULL};
static const char *const GATEWAY_RULES[] = {"+gateway", NULL};

struct invitation {
    enum role role;
    uint64_t end_s;
    uint32_t cluster, id;
};

static void write_name(const char *kind, const struct invitation *invitation, char name[NAME_BYTES_MAX])
{
    (void)snprintf(name, NAME_BYTES_MAX, "%s:%s:%" PRIu64 ":%08" PRIx32 ":%08" PRIx32, kind,
                   ROLES[invitation->role], invitation->end_s, invitation->cluster, invitation->id);
}

/* False: it is some other user. */
static bool read_name(const char *kind, const struct user_account *account, struct invitation *invitation)
{
    char name[NAME_BYTES_MAX];

    if (account == NULL || strncmp(account->name, kind, strlen(kind)) != 0) {
        return false;
    }
    char *at = NULL;

    invitation->end_s = strtoull(account->name + strcspn(account->name, "0123456789"), &at, 10);
    invitation->cluster = (uint32_t)strtoul(at + (*at == ':'), &at, 16);
    invitation->id = (uint32_t)strtoul(at + (*at == ':'), &at, 16);
    for (invitation->role = 0; invitation->role < ROLES_COUNT; invitation->role++) {
        write_name(kind, invitation, name);
        if (strcmp(name, account->name) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_valid(const struct acl_commands *commands, const struct invitation *invitation)
{
    return commands->unix_time_s < invitation->end_s && invitation->cluster == commands->cluster;
}

/* It replies in any case. */
static bool add_user(const struct acl_commands *commands, const char *name, struct argument hash,
                     const char *const *rights, struct reply *reply, struct byte_buffer *change)
{
    struct argument rules[RULES_MAX] = {argument_of_text("reset"), argument_of_text("on"), hash};
    const struct argument user = argument_of_text(name);
    struct byte_buffer error = {0};
    uint32_t count = 3;

    if (hash.size == 0 || hash.bytes[0] != '#' || !password_hash_is_valid(hash.bytes + 1, hash.size - 1)) {
        reply_error(reply, "ERR the last argument must be # and the SHA-256 of a password");
        return false;
    }
    while (*rights != NULL) {
        rules[count++] = argument_of_text(*rights++);
    }
    const bool is_added =
        user_store_set(commands->store, &user, rules, count, commands->growth_refusal, change, &error);

    if (is_added) {
        reply_bulk_text(reply, name);
    } else {
        reply_error_format(reply, "%.*s", (int)byte_buffer_size(&error),
                           (const char *)byte_buffer_front(&error));
    }
    byte_buffer_deinit(&error);
    return is_added;
}

static void remove_expired(const struct acl_commands *commands, struct byte_buffer *change)
{
    for (uint32_t i = 0, removed = 0; i < commands->store->count && removed < USER_RULES_MAX; i++) {
        const struct user_account *account = commands->store->accounts[i];
        struct invitation old;

        if ((read_name(INVITED, account, &old) || read_name(JOINING, account, &old)) &&
            !is_valid(commands, &old)) {
            user_change_remove(change,
                               &(struct argument){(const uint8_t *)account->name, account->name_size});
            removed++;
        }
    }
}

void invitation_create(const struct acl_commands *commands, const struct argument *arguments,
                       struct reply *reply, struct byte_buffer *change)
{
    struct invitation invitation = {.cluster = commands->cluster};
    char name[NAME_BYTES_MAX];
    int64_t seconds;

    while (invitation.role < ROLES_COUNT && !command_word_is(&arguments[0], ROLES[invitation.role])) {
        invitation.role++;
    }
    if (invitation.role == ROLES_COUNT) {
        reply_error(reply, "ERR the role must be voter, standby or gateway");
        return;
    }
    if (!number_parse_int64(arguments[1].bytes, arguments[1].size, &seconds) || seconds < 1 ||
        seconds > SECONDS_MAX) {
        reply_error(reply, "ERR an invitation can last from 1 second to 30 days");
        return;
    }
    invitation.end_s = commands->unix_time_s + (uint64_t)seconds;
    commands->fill_random(commands->context, (uint8_t *)&invitation.id, sizeof invitation.id);
    write_name(INVITED, &invitation, name);
    if (add_user(commands, name, arguments[2], INVITED_RULES, reply, change)) {
        remove_expired(commands, change);
    }
}

static bool is_host_name(struct argument host)
{
    static const char ALLOWED[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    size_t i = 0;

    while (i < host.size && memchr(ALLOWED, host.bytes[i], sizeof ALLOWED - 1) != NULL) {
        i++;
    }
    return i == host.size && i > 0 && i <= HOST_BYTES_MAX;
}

/* The name of a user is no secret to its machine, but an invitation cannot list the users. */
static bool is_former_user(const struct acl_commands *commands, struct argument user, const char *name)
{
    const size_t size = strlen(name), host_end = size - ID_DIGITS;

    return user.size == size && memcmp(user.bytes, name, host_end) == 0 &&
           memcmp(user.bytes, name, size) != 0 &&
           user_store_find(commands->store, user.bytes, user.size) != NULL;
}

static void let_in(const struct acl_commands *commands, struct invitation invitation,
                   const struct argument *arguments, uint32_t count, struct reply *reply,
                   struct byte_buffer *change)
{
    const struct argument host = arguments[1];
    const bool is_gateway = invitation.role == ROLE_GATEWAY;
    char name[NAME_BYTES_MAX];

    if (is_gateway) {
        (void)snprintf(name, sizeof name, "gateway:%.*s:%08" PRIx32, (int)host.size, (const char *)host.bytes,
                       invitation.id);
    } else {
        invitation.end_s = commands->unix_time_s + JOINING_SECONDS;
        write_name(JOINING, &invitation, name);
    }
    if (add_user(commands, name, arguments[2], is_gateway ? GATEWAY_RULES : JOINING_RULES, reply, change)) {
        user_change_remove(change, &arguments[0]);
        if (is_gateway && count == 4 && is_former_user(commands, arguments[3], name)) {
            user_change_remove(change, &arguments[3]);
        }
    }
}

void invitation_redeem(const struct acl_commands *commands, const struct argument *arguments, uint32_t count,
                       struct reply *reply, struct byte_buffer *change)
{
    const struct user_account *account =
        user_store_find(commands->store, arguments[0].bytes, arguments[0].size);
    struct invitation invitation;

    if (count == 2 || count > 4) {
        reply_error(reply, ERROR_SYNTAX);
    } else if (!read_name(INVITED, account, &invitation) || commands->account == NULL ||
               commands->account->number != account->number) {
        reply_error(reply, "ERR this is not the invitation that you have logged in with");
    } else if (count == 1) {
        user_change_remove(change, &arguments[0]);
        reply_simple(reply, "OK");
    } else if (!is_host_name(arguments[1])) {
        reply_error(reply, "ERR that is no host name");
    } else if (!is_valid(commands, &invitation)) {
        reply_error(reply, "ERR this invitation has expired");
    } else {
        let_in(commands, invitation, arguments, count, reply, change);
    }
}

void invitation_give_credential(const struct acl_commands *commands, const struct argument *name,
                                struct reply *reply)
{
    static const char *const NAMES[] = {"ca-fingerprint", "ca-cert", "ca-key", "secret"};
    enum credential what = CREDENTIAL_CA_FINGERPRINT;
    struct byte_buffer text = {0};
    struct invitation own;

    while (what < CREDENTIAL_SECRET && !command_word_is(name, NAMES[what])) {
        what++;
    }
    if (!command_word_is(name, NAMES[what])) {
        reply_error(reply, ERROR_SYNTAX);
    } else if (what > CREDENTIAL_CA_CERT &&
               !(read_name(JOINING, commands->account, &own) && is_valid(commands, &own))) {
        reply_error(reply, "NOPERM only a member that has just redeemed its invitation gets this");
    } else if (commands->read_credential == NULL) {
        reply_error(reply, "ERR ask for this at a node, outside of a transaction");
    } else if (commands->read_credential(commands->context, what, &text)) {
        reply_bulk(reply, byte_buffer_front(&text), byte_buffer_size(&text));
    } else {
        reply_error(reply, "ERR this node lacks the CA's key (tls-ca-key-file), or the cluster secret");
    }
    byte_buffer_deinit(&text);
}
