/* acl_commands.c: see acl_commands.h. What holds for all commands (arities, unknown subcommands, HELP) is
 * left to the command table, which calls back for the rest. */
#include "acl_commands.h"

#include "command_categories.h"
#include "command_local.h"
#include "command_text.h"
#include "invitation.h"
#include "number_parse.h"
#include "user_change.h"

#include <assert.h>
#include <string.h>

enum { SHOWN_BYTES_MAX = 128 }; /* of a client's words in an error text */

struct request {
    const struct acl_commands *commands;
    const struct argument *arguments;
    uint32_t count;
    struct reply *reply;
    struct byte_buffer *change;
};

/* As many arguments at most; else the error is answered. */
static bool check_count(const struct request *request, uint32_t count_max)
{
    if (request->count <= count_max) {
        return true;
    }
    command_reply_wrong_options(request->reply, &request->arguments[1], "ACL");
    return false;
}

static int shown_size(const struct argument *word)
{
    return word->size < SHOWN_BYTES_MAX ? (int)word->size : SHOWN_BYTES_MAX;
}

static void reply_buffer(struct reply *reply, struct byte_buffer *text)
{
    reply_bulk(reply, byte_buffer_front(text), byte_buffer_size(text));
    byte_buffer_consume(text, byte_buffer_size(text));
}

/* Errors may hold any bytes of the client's. */
static void reply_error_buffer(struct reply *reply, struct byte_buffer *text)
{
    byte_buffer_append(text, "", 1);
    char *bytes = (char *)text->bytes + text->start;
    for (size_t i = 0; i + 1 < byte_buffer_size(text); i++) {
        bytes[i] = bytes[i] == '\0' ? ' ' : bytes[i];
    }
    reply_error(reply, bytes);
}

/* ---- users ---- */

static bool is_default(const void *name, size_t size)
{
    return size == strlen(USER_DEFAULT_NAME) && memcmp(name, USER_DEFAULT_NAME, size) == 0;
}

static void acl_setuser(const struct request *request)
{
    enum { FIRST_RULE = 3 };
    struct byte_buffer error = {0};
    if (user_store_set(request->commands->store, &request->arguments[2], request->arguments + FIRST_RULE,
                       request->count - FIRST_RULE, request->commands->growth_refusal, request->change,
                       &error)) {
        reply_simple(request->reply, "OK");
    } else {
        reply_error_buffer(request->reply, &error);
    }
    byte_buffer_deinit(&error);
}

/* It stands among the arguments before `position`, too. */
static bool is_named_before(const struct request *request, uint32_t position)
{
    const struct argument *name = &request->arguments[position];
    for (uint32_t i = 2; i < position; i++) {
        const struct argument *other = &request->arguments[i];
        if (other->size == name->size && memcmp(other->bytes, name->bytes, name->size) == 0) {
            return true;
        }
    }
    return false;
}

static void acl_deluser(const struct request *request)
{
    int64_t removed = 0;
    if (request->count - 2 > USER_RULES_MAX) {
        reply_error_format(request->reply, "ERR too many users at once: at most %d are possible",
                           USER_RULES_MAX);
        return;
    }
    for (uint32_t i = 2; i < request->count; i++) {
        const struct argument *name = &request->arguments[i];
        if (is_default(name->bytes, name->size)) {
            reply_error(request->reply, "ERR The 'default' user cannot be removed");
            return;
        }
    }
    for (uint32_t i = 2; i < request->count; i++) {
        const struct argument *name = &request->arguments[i];
        if (user_store_find(request->commands->store, name->bytes, name->size) != NULL &&
            !is_named_before(request, i)) {
            user_change_remove(request->change, name);
            removed++;
        }
    }
    reply_integer(request->reply, removed);
}

static void reply_selector(struct reply *reply, const struct user_selector *selector)
{
    struct byte_buffer text = {0};
    reply_bulk_text(reply, "commands");
    command_rights_write(&selector->commands, &text);
    reply_buffer(reply, &text);
    reply_bulk_text(reply, "keys");
    user_selector_write_keys(selector, &text);
    reply_buffer(reply, &text);
    reply_bulk_text(reply, "channels");
    user_selector_write_channels(selector, &text);
    reply_buffer(reply, &text);
    if (selector->is_confined) { /* others are told as Redis tells them */
        reply_bulk_text(reply, "databases");
        user_selector_write_databases(selector, &text);
        reply_buffer(reply, &text);
    }
    byte_buffer_deinit(&text);
}

static void reply_flags(struct reply *reply, const struct user *user)
{
    const struct {
        const char *name;
        bool is_set;
    } flags[] = {
        {"on", user->is_enabled},
        {"off", !user->is_enabled},
        {"nopass", user->needs_no_password},
        {"skip-sanitize-payload", user->skips_sanitizing},
        {"sanitize-payload", user->sanitizes},
    };
    enum { FLAGS_COUNT = sizeof flags / sizeof flags[0] };
    size_t count = 0;
    for (size_t i = 0; i < FLAGS_COUNT; i++) {
        count += flags[i].is_set;
    }
    reply_bulk_text(reply, "flags");
    reply_set(reply, count);
    for (size_t i = 0; i < FLAGS_COUNT; i++) {
        if (flags[i].is_set) {
            reply_bulk_text(reply, flags[i].name);
        }
    }
}

/* As he is on this node. */
static struct user *read_user(const struct request *request, const struct user_account *account)
{
    struct user *user = user_read(account->rules, account->rules_size);
    if (is_default(account->name, account->name_size) && request->commands->default_password != NULL) {
        char password[1 + PASSWORD_HASH_BYTES] = {'#'};
        const struct argument rule = {.bytes = (const uint8_t *)password, .size = sizeof password};
        struct byte_buffer error = {0};
        memcpy(password + 1, request->commands->default_password, PASSWORD_HASH_BYTES);
        const bool is_well = user_apply_rules(user, &rule, 1, &error);
        assert(is_well);
        (void)is_well;
        byte_buffer_deinit(&error);
    }
    return user;
}

static void acl_getuser(const struct request *request)
{
    struct reply *reply = request->reply;
    const struct argument *name = &request->arguments[2];
    const struct user_account *account = user_store_find(request->commands->store, name->bytes, name->size);
    if (account == NULL) {
        reply_null(reply);
        return;
    }
    struct user *user = read_user(request, account);
    reply_map(reply, 6u + user->selectors[0].is_confined);
    reply_flags(reply, user);
    reply_bulk_text(reply, "passwords");
    reply_array(reply, user->passwords_count);
    for (uint32_t i = 0; i < user->passwords_count; i++) {
        reply_bulk(reply, user->passwords[i], PASSWORD_HASH_BYTES);
    }
    reply_selector(reply, &user->selectors[0]);
    reply_bulk_text(reply, "selectors");
    reply_array(reply, user->selectors_count - 1);
    for (uint32_t i = 1; i < user->selectors_count; i++) {
        reply_map(reply, 3u + user->selectors[i].is_confined);
        reply_selector(reply, &user->selectors[i]);
    }
    user_destroy(user);
}

static void acl_list(const struct request *request)
{
    const struct user_store *store = request->commands->store;
    struct byte_buffer line = {0};
    reply_array(request->reply, store->count);
    for (uint32_t i = 0; i < store->count; i++) {
        const struct user_account *account = store->accounts[i];
        byte_buffer_append(&line, "user ", 5);
        byte_buffer_append(&line, account->name, account->name_size);
        byte_buffer_append(&line, " ", 1);
        if (is_default(account->name, account->name_size)) {
            struct user *user = read_user(request, account);
            user_write_rules(user, &line);
            user_destroy(user);
        } else {
            byte_buffer_append(&line, account->rules, account->rules_size);
        }
        reply_buffer(request->reply, &line);
    }
    byte_buffer_deinit(&line);
}

static void acl_users(const struct request *request)
{
    const struct user_store *store = request->commands->store;
    reply_array(request->reply, store->count);
    for (uint32_t i = 0; i < store->count; i++) {
        reply_bulk(request->reply, store->accounts[i]->name, store->accounts[i]->name_size);
    }
}

static void acl_whoami(const struct request *request)
{
    const struct user_account *account = request->commands->account;
    if (account == NULL) {
        reply_null(request->reply);
    } else {
        reply_bulk(request->reply, account->name, account->name_size);
    }
}

/* ---- what may be done ---- */

/* The command with all its subcommands. */
static size_t reply_if_in(struct reply *reply, const struct command *command, uint32_t category)
{
    size_t count = 0;
    const struct command_subcommand *subcommand = NULL;
    do {
        if ((command_categories(command, subcommand) & 1u << category) != 0) {
            char name[RIGHTS_NAME_BYTES_MAX];
            rights_write_name(command, subcommand, name);
            reply_bulk_text(reply, name);
            count++;
        }
        subcommand = subcommand == NULL ? command->subcommands : subcommand + 1;
    } while (subcommand != NULL && subcommand->name != NULL);
    return count;
}

static void acl_cat(const struct request *request)
{
    struct reply *reply = request->reply;
    if (!check_count(request, 3)) {
        return;
    }
    if (request->count == 2) {
        reply_array(reply, COMMAND_CATEGORIES_COUNT);
        for (uint32_t i = 0; i < COMMAND_CATEGORIES_COUNT; i++) {
            reply_bulk_text(reply, command_category_name((enum command_category)i));
        }
        return;
    }
    const struct argument *name = &request->arguments[2];
    const enum command_category category = command_category_find(name);
    if (category == COMMAND_CATEGORIES_COUNT) {
        reply_error_format(reply, "ERR Unknown category '%.*s'", shown_size(name), (const char *)name->bytes);
        return;
    }
    struct byte_buffer names = {0};
    struct reply inner = {.out = &names, .protocol = reply->protocol};
    uint32_t commands_count;
    const struct command *table = command_table(&commands_count);
    size_t count = 0;
    for (uint32_t i = 0; i < commands_count; i++) {
        count += reply_if_in(&inner, &table[i], category);
    }
    reply_array(reply, count);
    if (reply->out != NULL && count > 0) {
        byte_buffer_append(reply->out, byte_buffer_front(&names), byte_buffer_size(&names));
    }
    byte_buffer_deinit(&names);
}

static void reply_denial(struct reply *reply, const struct rights_denial *denial)
{
    struct byte_buffer text = {0};
    char name[RIGHTS_NAME_BYTES_MAX];
    command_text_append(&text, "This user has no permissions to ");
    if (denial->reason == RIGHTS_COMMAND) {
        rights_write_name(denial->command, denial->subcommand, name);
        command_text_append(&text, "run the '%s' command", name);
    } else if (denial->reason == RIGHTS_DATABASE) {
        command_text_append(&text, "access database ");
        byte_buffer_append(&text, denial->object.bytes, denial->object.size);
    } else {
        command_text_append(&text, "access the '");
        byte_buffer_append(&text, denial->object.bytes, denial->object.size);
        command_text_append(&text, denial->reason == RIGHTS_KEY ? "' key" : "' channel");
    }
    reply_buffer(reply, &text);
    byte_buffer_deinit(&text);
}

/* NULL: the error was answered. */
static const struct command *find_dry_command(const struct argument *arguments, uint32_t count,
                                              struct reply *reply)
{
    const struct command *command = command_find(arguments[0].bytes, arguments[0].size);
    const struct command_subcommand *subcommand =
        command == NULL || count < 2 ? NULL : command_find_subcommand(command, &arguments[1]);
    if (command == NULL || (command->subcommands != NULL && count > 1 && subcommand == NULL)) {
        reply_error_format(reply, "ERR Command '%.*s' not found", shown_size(&arguments[0]),
                           (const char *)arguments[0].bytes);
        return NULL;
    }
    if (!command_arity_fits(subcommand == NULL ? command->arity : subcommand->arity, count)) {
        char name[RIGHTS_NAME_BYTES_MAX];
        rights_write_name(command, subcommand, name);
        reply_error_format(reply, "ERR wrong number of arguments for '%s' command", name);
        return NULL;
    }
    return command;
}

static void acl_dryrun(const struct request *request)
{
    enum { COMMAND_AT = 3 };
    const struct argument *name = &request->arguments[2];
    const struct argument *arguments = request->arguments + COMMAND_AT;
    const uint32_t count = request->count - COMMAND_AT;
    const struct user_account *account = user_store_find(request->commands->store, name->bytes, name->size);
    if (account == NULL) {
        reply_error_format(request->reply, "ERR User '%.*s' not found", shown_size(name),
                           (const char *)name->bytes);
        return;
    }
    const struct command *command = find_dry_command(arguments, count, request->reply);
    if (command == NULL) {
        return;
    }
    struct user *user = user_read(account->rules, account->rules_size);
    struct rights_denial denial;
    uint64_t steps = 0;
    if (rights_check(user, &(struct command_call){command, arguments, count, request->commands->database},
                     &steps, &denial)) {
        reply_simple(request->reply, "OK");
    } else {
        reply_denial(request->reply, &denial);
    }
    user_destroy(user);
}

/* ---- the rest ---- */

static void acl_genpass(const struct request *request)
{
    enum { BITS = 256, BITS_MAX = 4096 };
    static const char DIGITS[] = "0123456789abcdef";
    int64_t bits = BITS;
    if (!check_count(request, 3)) {
        return;
    }
    if (request->count == 3 &&
        !number_parse_int64(request->arguments[2].bytes, request->arguments[2].size, &bits)) {
        reply_error(request->reply, ERROR_NOT_AN_INTEGER);
        return;
    }
    if (bits <= 0 || bits > BITS_MAX) {
        reply_error_format(request->reply,
                           "ERR ACL GENPASS argument must be the number of bits for the output password, a "
                           "positive number up to %d",
                           BITS_MAX);
        return;
    }
    uint8_t random[BITS_MAX / 8];
    char digits[BITS_MAX / 4];
    const size_t size = (size_t)(bits + 3) / 4;
    request->commands->fill_random(request->commands->context, random, (size + 1) / 2);
    for (size_t i = 0; i < size; i++) {
        digits[i] = DIGITS[random[i / 2] >> 4 * (i % 2) & 15];
    }
    reply_bulk(request->reply, digits, size);
}

static void acl_log(const struct request *request)
{
    enum { SHOWN_ENTRIES = 10 };
    int64_t count = SHOWN_ENTRIES;
    if (!check_count(request, 3)) {
        return;
    }
    if (request->count == 3 && command_word_is(&request->arguments[2], "reset")) {
        acl_log_clear(request->commands->log);
        reply_simple(request->reply, "OK");
        return;
    }
    if (request->count == 3 &&
        !number_parse_int64(request->arguments[2].bytes, request->arguments[2].size, &count)) {
        reply_error(request->reply, ERROR_NOT_AN_INTEGER);
        return;
    }
    acl_log_reply(request->commands->log, count < 0 ? 0 : (uint64_t)count, request->commands->now_ms,
                  request->commands->client, request->reply);
}

static void acl_invite(const struct request *request)
{
    invitation_create(request->commands, request->arguments + 2, request->reply, request->change);
}

static void acl_redeem(const struct request *request)
{
    invitation_redeem(request->commands, request->arguments + 2, request->count - 2, request->reply,
                      request->change);
}

static void acl_credential(const struct request *request)
{
    invitation_give_credential(request->commands, &request->arguments[2], request->reply);
}

/* LOAD and SAVE */
static void acl_file(const struct request *request)
{
    reply_error(
        request->reply,
        "ERR This Redis instance is not configured to use an ACL file. You may want to specify users via "
        "the ACL SETUSER command and then issue a CONFIG REWRITE (assuming you have a Redis configuration "
        "file set) in order to store users in the Redis configuration.");
}

static const struct {
    const char *name;
    void (*run)(const struct request *request);
    bool changes;
} SUBCOMMANDS[] = {
    {"cat", acl_cat, false},         {"deluser", acl_deluser, true},  {"dryrun", acl_dryrun, false},
    {"genpass", acl_genpass, false}, {"getuser", acl_getuser, false}, {"list", acl_list, false},
    {"load", acl_file, false},       {"log", acl_log, false},         {"save", acl_file, false},
    {"setuser", acl_setuser, true},  {"users", acl_users, false},     {"whoami", acl_whoami, false},
    {"invite", acl_invite, true},    {"redeem", acl_redeem, true},    {"credential", acl_credential, false},
};
enum { SUBCOMMANDS_COUNT = sizeof SUBCOMMANDS / sizeof SUBCOMMANDS[0] };

static size_t find(const struct argument *name)
{
    size_t i = 0;
    while (i < SUBCOMMANDS_COUNT && !command_word_is(name, SUBCOMMANDS[i].name)) {
        i++;
    }
    return i;
}

bool acl_commands_changes(const struct argument *arguments, uint32_t count)
{
    const size_t found = count < 2 ? SUBCOMMANDS_COUNT : find(&arguments[1]);
    return found < SUBCOMMANDS_COUNT && SUBCOMMANDS[found].changes;
}

/* command_run() checks the subcommand's name and arity, answers HELP, and comes back for the rest. */
struct checked_request {
    struct command_context context; /* first, so that it leads to the request */
    struct request request;
};

static void run_subcommand(struct command_context *context)
{
    SUBCOMMANDS[find(&context->arguments[1])].run(&((struct checked_request *)context)->request);
}

void acl_commands_run(const struct acl_commands *commands, const struct argument *arguments, uint32_t count,
                      struct reply *reply, struct byte_buffer *change)
{
    struct checked_request checked = {
        .context = {.command = command_find(arguments[0].bytes, arguments[0].size),
                    .arguments = arguments,
                    .arguments_count = count,
                    .reply = reply,
                    .local = &(struct command_local){.run_acl = run_subcommand}},
        .request = {commands, arguments, count, reply, change},
    };
    command_run(&checked.context);
}
