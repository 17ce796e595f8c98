/* command_rights.c: see command_rights.h.
 *
 * Each rule decides for a set of commands, and the last one that names a command counts. So a rule can be
 * left out when a later one names all that it names; and when all before it say the same as it does.
 */
#include "command_rights.h"

#include "allocate.h"
#include "command_categories.h"
#include "command_text.h"
#include "known_commands.h"

#include <assert.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static void free_rules(struct command_rights *rights)
{
    for (uint32_t i = 0; i < rights->rules_count; i++) {
        free(rights->rules[i].name);
    }
    free(rights->rules);
    rights->rules = NULL;
    rights->rules_count = 0;
}

void command_rights_deinit(struct command_rights *rights)
{
    free_rules(rights);
}

/* ---- bits ---- */

static void set_bit(struct command_rights *rights, const struct command *command,
                    const struct command_subcommand *subcommand, bool is_allowed)
{
    const uint32_t number = command_number(command, subcommand);
    const uint64_t bit = UINT64_C(1) << number % 64;
    rights->allowed[number / 64] =
        is_allowed ? rights->allowed[number / 64] | bit : rights->allowed[number / 64] & ~bit;
}

/* With its subcommands. */
static void set_command(struct command_rights *rights, const struct command *command, bool is_allowed)
{
    set_bit(rights, command, NULL, is_allowed);
    const struct command_subcommand *row = command->subcommands;
    for (; row != NULL && row->name != NULL; row++) {
        set_bit(rights, command, row, is_allowed);
    }
}

static void set_category(struct command_rights *rights, uint32_t categories, bool is_allowed)
{
    uint32_t count;
    const struct command *table = command_table(&count);
    for (uint32_t i = 0; i < count; i++) {
        if ((command_categories(&table[i], NULL) & categories) != 0) {
            set_command(rights, &table[i], is_allowed);
        }
        const struct command_subcommand *row = table[i].subcommands;
        for (; row != NULL && row->name != NULL; row++) {
            if ((command_categories(&table[i], row) & categories) != 0) {
                set_bit(rights, &table[i], row, is_allowed);
            }
        }
    }
}

/* ---- the list ---- */

/* `inner` is a subcommand of `outer`, or its first argument. */
static bool is_inside(const char *inner, const char *outer)
{
    const size_t size = strlen(outer);
    return strncmp(inner, outer, size) == 0 && inner[size] == '|';
}

/* A later `rule` names all that `before` names. */
static bool replaces(const struct command_rule *rule, const struct command_rule *before)
{
    return strcasecmp(rule->name, before->name) == 0 ||
           (rule->kind == COMMAND_RULE_COMMAND && is_inside(before->name, rule->name));
}

/* Takes the name of the rule. */
static void add_rule(struct command_rights *rights, const struct command_rule *rule)
{
    uint32_t kept = 0;
    bool has_effect = false;
    for (uint32_t i = 0; i < rights->rules_count; i++) {
        struct command_rule *before = &rights->rules[i];
        if (replaces(rule, before)) {
            free(before->name);
            continue;
        }
        /* What stood behind a rule that is gone may have no effect any more. */
        if (!has_effect && before->allows == rights->begins_with_all) {
            free(before->name);
            continue;
        }
        has_effect = true;
        rights->rules[kept++] = *before;
    }
    rights->rules_count = kept;
    if (!has_effect && rule->allows == rights->begins_with_all) {
        free(rule->name);
        return;
    }
    struct command_rule *rules = allocate_resized(rights->rules, kept + 1u, sizeof *rules);
    rules[kept] = *rule;
    rights->rules = rules;
    rights->rules_count = kept + 1;
}

/* ---- words ---- */

static char *copy_name(const uint8_t *bytes, size_t size, size_t lower_size)
{
    char *name = allocate(size + 1);
    for (size_t i = 0; i < size; i++) {
        name[i] = (char)(i < lower_size ? tolower(bytes[i]) : bytes[i]);
    }
    name[size] = '\0';
    return name;
}

static void apply_all(struct command_rights *rights, bool allows)
{
    free_rules(rights);
    rights->begins_with_all = allows;
    memset(rights->allowed, allows ? 0xff : 0, sizeof rights->allowed);
}

static enum command_rights_result apply_category(struct command_rights *rights, const struct argument *name,
                                                 bool allows)
{
    const struct argument category = {.bytes = name->bytes + 1, .size = name->size - 1};
    if (command_word_is(&category, "all")) {
        apply_all(rights, allows);
        return COMMAND_RIGHTS_OK;
    }
    const enum command_category found = command_category_find(&category);
    if (found == COMMAND_CATEGORIES_COUNT) {
        return COMMAND_RIGHTS_UNKNOWN;
    }
    set_category(rights, 1u << found, allows);
    add_rule(rights, &(struct command_rule){.name = copy_name(name->bytes, name->size, name->size),
                                            .kind = COMMAND_RULE_CATEGORY,
                                            .allows = allows});
    return COMMAND_RIGHTS_OK;
}

/* "get", "config|get" */
static enum command_rights_result apply_command(struct command_rights *rights, const struct argument *name,
                                                bool allows)
{
    const struct command_subcommand *subcommand;
    const struct command *command = command_find_full(name, &subcommand);
    if (command == NULL && !known_command_is(name)) {
        return COMMAND_RIGHTS_UNKNOWN;
    }
    if (subcommand != NULL) {
        set_bit(rights, command, subcommand, allows);
    } else if (command != NULL) {
        set_command(rights, command, allows);
    }
    add_rule(rights, &(struct command_rule){.name = copy_name(name->bytes, name->size, name->size),
                                            .kind = COMMAND_RULE_COMMAND,
                                            .allows = allows});
    return COMMAND_RIGHTS_OK;
}

/* A first argument counts only while the rules behind it do not name its command: those would have taken it
 * off the list, but for categories. */
static bool allows_first_argument(const struct command_rights *rights, const struct command *command,
                                  const struct argument *argument)
{
    bool is_allowed = false;
    for (uint32_t i = 0; i < rights->rules_count; i++) {
        const struct command_rule *rule = &rights->rules[i];
        if (rule->kind == COMMAND_RULE_FIRST_ARGUMENT && rule->command == command) {
            const char *wanted = strchr(rule->name, '|') + 1;
            is_allowed =
                is_allowed || (strlen(wanted) == argument->size &&
                               strncasecmp(wanted, (const char *)argument->bytes, argument->size) == 0);
        } else if (rule->kind == COMMAND_RULE_CATEGORY) {
            const struct argument name = {.bytes = (const uint8_t *)rule->name + 1,
                                          .size = strlen(rule->name) - 1};
            const uint32_t categories = command_categories(command, NULL);
            is_allowed = is_allowed && (categories & 1u << command_category_find(&name)) == 0;
        }
    }
    return is_allowed;
}

/* "select|0"; `bar` is the position of the last bar. */
static enum command_rights_result apply_first_argument(struct command_rights *rights,
                                                       const struct argument *name, size_t bar)
{
    const struct argument before = {.bytes = name->bytes, .size = bar};
    const struct command_subcommand *subcommand;
    const struct command *command = command_find_full(&before, &subcommand);
    if (command == NULL && !known_command_is(&before)) {
        return COMMAND_RIGHTS_UNKNOWN;
    }
    if (memchr(before.bytes, '|', before.size) != NULL) {
        return COMMAND_RIGHTS_SUBCOMMAND;
    }
    if (bar + 1 == name->size) {
        return COMMAND_RIGHTS_SYNTAX;
    }
    if (command != NULL ? command->subcommands != NULL : known_command_has_subcommands(&before)) {
        return apply_command(rights, name, true);
    }
    const struct argument argument = {.bytes = name->bytes + bar + 1, .size = name->size - bar - 1};
    if (command != NULL && allows_first_argument(rights, command, &argument)) {
        return COMMAND_RIGHTS_OK; /* as it was said first, as in Redis */
    }
    add_rule(rights, &(struct command_rule){.name = copy_name(name->bytes, name->size, bar),
                                            .kind = COMMAND_RULE_FIRST_ARGUMENT,
                                            .allows = true,
                                            .command = command});
    return COMMAND_RIGHTS_OK;
}

enum command_rights_result command_rights_apply(struct command_rights *rights, const struct argument *rule)
{
    const bool allows = rule->bytes[0] == '+';
    const struct argument name = {.bytes = rule->bytes + 1, .size = rule->size - 1};
    assert(allows || rule->bytes[0] == '-');
    if (name.size > 0 && name.bytes[0] == '@') {
        return apply_category(rights, &name, allows);
    }
    const uint8_t *bar = name.size == 0 ? NULL : memrchr(name.bytes, '|', name.size);
    return allows && bar != NULL ? apply_first_argument(rights, &name, (size_t)(bar - name.bytes))
                                 : apply_command(rights, &name, allows);
}

bool command_rights_keep(struct command_rights *rights, const struct argument *rule)
{
    if (rule->size < 2 || rule->bytes[1] == '@') {
        return false;
    }
    add_rule(rights, &(struct command_rule){.name = copy_name(rule->bytes + 1, rule->size - 1, 0),
                                            .kind = COMMAND_RULE_COMMAND,
                                            .allows = rule->bytes[0] == '+'});
    return true;
}

void command_rights_write(const struct command_rights *rights, struct byte_buffer *to)
{
    const char *begin = rights->begins_with_all ? "+@all" : "-@all";
    byte_buffer_append(to, begin, strlen(begin));
    for (uint32_t i = 0; i < rights->rules_count; i++) {
        const struct command_rule *rule = &rights->rules[i];
        byte_buffer_append(to, rule->allows ? " +" : " -", 2);
        byte_buffer_append(to, rule->name, strlen(rule->name));
    }
}

/* ---- the check ---- */

bool command_rights_allow(const struct command_rights *rights, const struct command *command,
                          const struct command_subcommand *subcommand, const struct argument *arguments,
                          uint32_t count)
{
    const uint32_t number = command_number(command, subcommand);
    return (rights->allowed[number / 64] >> number % 64 & 1) != 0 ||
           (count > 1 && subcommand == NULL && allows_first_argument(rights, command, &arguments[1]));
}
