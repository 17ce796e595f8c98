/* skip_rule.c: see skip_rule.h. */
#include "skip_rule.h"

#include "number_parse.h"
#include "storage_hash.h"
#include "transaction_walk.h"
#include "upload.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { FINGERPRINT_DIGITS = 16 };

/* Of the last command of an upload, the client's request without its value, if it has that. */
static struct command_call find_request(const struct command_call *call, struct argument_list *arguments)
{
    struct command_call inner;
    const bool has_inner =
        call->command->opcode == COMMAND_OPCODE_UPLOADED && call->arguments[2].size > 0 &&
        command_call_read(call->arguments[2].bytes, call->arguments[2].size, arguments, &inner) > 0;
    return has_inner ? inner : *call;
}

/* Beside its writes, a script leaves notes for the node of its client: reads and local commands. */
static void visit_writes(const struct command_call *script, skip_rule_visitor visit, void *context)
{
    FOR_EACH_COMMAND (walk, script) {
        const uint64_t flags = walk.call.command->flags;
        if ((flags & (COMMAND_READ | COMMAND_LOCAL)) == 0 || (flags & COMMAND_PUBLISHES) != 0) {
            visit(context, &walk.call);
        }
    }
}

void skip_rule_visit(const struct command_call *call, skip_rule_visitor visit, void *context)
{
    struct argument_list arguments = {0};
    const struct command_call request = find_request(call, &arguments);
    if (request.command->opcode == COMMAND_OPCODE_EFFECTS) {
        visit_writes(&request, visit, context);
    } else {
        FOR_EACH_COMMAND (walk, &request) {
            visit(context, &walk.call);
            if (walk.call.command->opcode == COMMAND_OPCODE_EFFECTS) {
                visit_writes(&walk.call, visit, context);
            }
        }
    }
    argument_list_deinit(&arguments);
}

/* What a retry does not share is left out: a script's reply, and an upload's label. */
static void add_to_hash(void *context, const struct command_call *call)
{
    uint64_t *hash = context;
    const bool has_arguments =
        !transaction_is(call->command) && call->command->opcode != COMMAND_OPCODE_UPLOADED;
    *hash += (uint64_t)call->command->opcode << 8 | call->database;
    for (uint32_t i = 1; has_arguments && i < call->count; i++) {
        *hash = storage_hash_key(*hash, call->arguments[i].bytes, call->arguments[i].size);
    }
}

struct skip_rule skip_rule_of(struct skip_place place, const struct command_call *call)
{
    struct skip_rule rule = {.place = place};
    uint64_t hash = 0;
    if (call->command->opcode == COMMAND_OPCODE_UPLOADED &&
        call->arguments[1].size == sizeof(struct upload_label)) {
        hash = storage_hash_key(hash, call->arguments[1].bytes + offsetof(struct upload_label, size),
                                sizeof(uint64_t));
    }
    skip_rule_visit(call, add_to_hash, &hash);
    (void)snprintf(rule.what, sizeof rule.what, "%016" PRIx64, hash);
    return rule;
}

void skip_rule_write(const struct skip_rule *rule, char text[SKIP_RULE_BYTES_MAX])
{
    (void)snprintf(text, SKIP_RULE_BYTES_MAX, "%" PRIu64 ".%" PRIu32 ":%s", rule->place.index,
                   rule->place.number, rule->what);
}

/* Takes what stands before `separator`, or all, without the blanks around it. */
static struct argument take_until(struct argument *text, char separator)
{
    const uint8_t *end = text->size == 0 ? NULL : memchr(text->bytes, separator, text->size);
    struct argument part = {.bytes = text->bytes,
                            .size = end == NULL ? text->size : (size_t)(end - text->bytes)};
    *text = end == NULL ? (struct argument){0}
                        : (struct argument){.bytes = end + 1, .size = text->size - part.size - 1};
    while (part.size > 0 && part.bytes[0] == ' ') {
        part.bytes++;
        part.size--;
    }
    while (part.size > 0 && part.bytes[part.size - 1] == ' ') {
        part.size--;
    }
    return part;
}

bool skip_rule_take(struct argument *list, struct skip_rule *rule)
{
    struct argument text = take_until(list, ',');
    const struct argument index = take_until(&text, '.');
    const struct argument number = take_until(&text, ':');
    const struct argument what = take_until(&text, ',');
    uint64_t within;
    *rule = (struct skip_rule){0};
    if (!number_parse_uint64(index.bytes, index.size, &rule->place.index) || rule->place.index == 0 ||
        !number_parse_uint64(number.bytes, number.size, &within) || within > UINT32_MAX || what.size == 0 ||
        what.size > SKIP_RULE_WHAT_BYTES_MAX) {
        return false;
    }
    rule->place.number = (uint32_t)within;
    for (size_t i = 0; i < what.size; i++) {
        rule->what[i] = (char)tolower(what.bytes[i]);
    }
    return true;
}

static bool has_fingerprint(const struct skip_rule *rule)
{
    return strlen(rule->what) == FINGERPRINT_DIGITS &&
           strspn(rule->what, "0123456789abcdef") == FINGERPRINT_DIGITS;
}

static bool is_name(const char *what)
{
    for (uint16_t opcode = COMMAND_OPCODE_PURGE; command_by_opcode(opcode) != NULL; opcode++) {
        if (opcode != COMMAND_OPCODE_SKIP && strcmp(command_by_opcode(opcode)->name, what) == 0) {
            return true;
        }
    }
    return command_find((const uint8_t *)what, strlen(what)) != NULL;
}

bool skip_rule_check_list(const char *list, char *problem, size_t problem_bytes)
{
    struct skip_rule rule;
    for (struct argument left = argument_of_text(list); left.size > 0;) {
        if (!skip_rule_take(&left, &rule)) {
            (void)snprintf(
                problem, problem_bytes,
                "must look like 1234.0:9f3a17c25be04d86. Copy it from the log line died-at-command.");
            return false;
        }
        if (!has_fingerprint(&rule) && !is_name(rule.what)) {
            (void)snprintf(problem, problem_bytes,
                           "needs 16 hexadecimal digits or the name of a command behind the colon.");
            return false;
        }
    }
    return true;
}

struct search {
    const char *name;
    bool is_found;
};

static void compare_name(void *context, const struct command_call *call)
{
    struct search *search = context;
    search->is_found = search->is_found || strcmp(search->name, call->command->name) == 0;
}

static bool has_command(const struct command_call *call, const char *name)
{
    struct search search = {.name = name};
    compare_name(&search, call);
    skip_rule_visit(call, compare_name, &search);
    return search.is_found;
}

bool skip_rule_covers(const struct skip_rule *rule, struct skip_place place, const struct command_call *call)
{
    if (place.index < rule->place.index ||
        (place.index == rule->place.index && place.number < rule->place.number) ||
        call->command->opcode == COMMAND_OPCODE_SKIP) {
        return false;
    }
    if (has_fingerprint(rule)) {
        return strcmp(rule->what, skip_rule_of(place, call).what) == 0;
    }
    if (strcmp(rule->what, SKIP_RULE_ROUND) == 0) {
        return place.index - rule->place.index < SKIP_RULE_ROUND_ENTRIES &&
               has_command(call, command_by_opcode(COMMAND_OPCODE_EFFECTS)->name);
    }
    return has_command(call, rule->what);
}

bool skip_rule_list_covers(struct argument list, struct skip_place place, const struct command_call *call)
{
    for (struct skip_rule rule; skip_rule_take(&list, &rule);) {
        if (skip_rule_covers(&rule, place, call)) {
            return true;
        }
    }
    return false;
}
