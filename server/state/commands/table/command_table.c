/* command_table.c: the rows of command_rows.h as a table, found by name and by opcode.
 *
 * Both ways are taken for every command on every node. Each is one look into an array, or nearly so.
 */
#include "cluster_settings.h"
#include "command_rows.h"
#include "command_text.h"
#include "commands_pubsub.h"
#include "evict.h"
#include "item_draw.h"
#include "shared_row.h"
#include "upload.h"

#include <assert.h>
#include <string.h>

#undef NAMED_ROW
#undef CONTAINER_ROW
#define CONTAINER_ROW(name_, opcode_, subcommands_, flags_, ...)                                             \
    COMMAND_ROW(name_, opcode_, NULL, flags_, .arity = -2, .subcommands = subcommands_,                      \
                .complexity = "Depends on the subcommand.", .syntax = "", __VA_ARGS__)

enum command_row {
#define NAMED_ROW(name, ...) COMMAND_ROW_##name,
#include "command_rows.h"
#undef NAMED_ROW
    COMMAND_ROWS_COUNT
};

static const struct command TABLE[] = {
#define NAMED_ROW(name_, text, opcode_, run_, flags_, ...)                                                   \
    {.name = text, .opcode = opcode_, .run = run_, .flags = flags_, __VA_ARGS__},
#include "command_rows.h"
#undef NAMED_ROW
};
_Static_assert(sizeof TABLE / sizeof TABLE[0] == COMMAND_ROWS_COUNT, "a row of each");
_Static_assert(COMMAND_ROWS_COUNT < 1024, "the index of names stays nearly empty");

/* It changes nothing: whoever applies the entry looks at it. */
static void command_note(struct command_context *context)
{
    (void)context;
}

#define INTERNAL_ROW(id, name_, run_, flags_, ...)                                                           \
    [COMMAND_OPCODE_##id - COMMAND_OPCODE_PURGE] = {.name = name_,                                           \
                                                    .opcode = COMMAND_OPCODE_##id,                           \
                                                    .run = run_,                                             \
                                                    .flags = COMMAND_INTERNAL | (flags_),                    \
                                                    __VA_ARGS__}

/* command.h says what each is for. One that has the name of a client's command is counted and shown as it. */
static const struct command INTERNAL[] = {
    INTERNAL_ROW(PURGE, "kvd.purge", command_purge, COMMAND_WRITE, .arity = 2, .group = GROUP_GENERIC),
    INTERNAL_ROW(EVICT, "kvd.evict", evict_run,
                 COMMAND_WRITE | COMMAND_LOOKS | COMMAND_REPLACES | COMMAND_ALLOW_FEED, .arity = -3,
                 KEYS(EVICT_FIRST_KEY, -1, 1, KEY_RM | KEY_DELETE), .group = GROUP_GENERIC),
    INTERNAL_ROW(CLOCK, "kvd.clock", command_clock, COMMAND_WRITE, .arity = 2, .group = GROUP_GENERIC),
    INTERNAL_ROW(TRANSACTION, "exec", command_transaction,
                 COMMAND_WRITE | COMMAND_TELLS_VALUE | COMMAND_TRANSACTION, .arity = -2,
                 .group = GROUP_TRANSACTIONS, .rules_of = command_rules_of_transaction),
    INTERNAL_ROW(READ_TRANSACTION, "exec", command_read_transaction, COMMAND_READ | COMMAND_TRANSACTION,
                 .arity = -2, .group = GROUP_TRANSACTIONS, .rules_of = command_rules_of_transaction),
    INTERNAL_ROW(POP, "blocking pop", command_ticketed_pop,
                 COMMAND_WRITE | COMMAND_TELLS_VALUE | COMMAND_TRANSACTION, .arity = -2,
                 .group = GROUP_TRANSACTIONS, .rules_of = command_rules_of_transaction),
    INTERNAL_ROW(SEED, "kvd.seed", item_draw_take_seed, COMMAND_WRITE, .arity = 2, .group = GROUP_GENERIC),
    INTERNAL_ROW(ORIGIN, "kvd.origin", command_note, COMMAND_WRITE, .arity = 2, .group = GROUP_GENERIC),
    /* It names no rules: only a node that has seen them in force sends it, so they are earlier in the log. */
    INTERNAL_ROW(SETTLE, "kvd.settle", command_note, COMMAND_WRITE, .arity = 2, .group = GROUP_GENERIC),
    INTERNAL_ROW(GATEWAY, "kvd.gateway", command_note, COMMAND_WRITE, .arity = 2, .group = GROUP_GENERIC),
    INTERNAL_ROW(END_SESSION, "kvd.end-session", command_note, COMMAND_WRITE, .arity = 2,
                 .group = GROUP_GENERIC),
    INTERNAL_ROW(NOTE, "kvd.note", command_note, COMMAND_READ, .arity = 3, .group = GROUP_SCRIPTING),
    INTERNAL_ROW(PLACE, "kvd.place", command_note, COMMAND_WRITE, .arity = 2, .group = GROUP_GENERIC),
    INTERNAL_ROW(SKIP, "kvd.skip", command_note, COMMAND_WRITE, .arity = 2, .group = GROUP_GENERIC,
                 .rules = COMMAND_RULES_VERSION_OF_SKIPS),
    INTERNAL_ROW(PIECE, "kvd.piece", upload_add_piece, COMMAND_WRITE | COMMAND_GROWS, .arity = 3,
                 .group = GROUP_GENERIC),
    INTERNAL_ROW(UPLOADED, "kvd.uploaded", upload_carry_out,
                 COMMAND_WRITE | COMMAND_TAKES_TURNS | COMMAND_COPIES, .arity = 3, .cost = COST_UPLOAD,
                 .group = GROUP_GENERIC),
    INTERNAL_ROW(DROP_UPLOAD, "kvd.drop-upload", upload_drop, COMMAND_WRITE, .arity = 3,
                 .group = GROUP_GENERIC),
    INTERNAL_ROW(EFFECTS, "eval", command_effects, COMMAND_WRITE | COMMAND_TELLS_VALUE | COMMAND_TRANSACTION,
                 .arity = -2, .group = GROUP_SCRIPTING, .rules_of = command_rules_of_transaction),
    INTERNAL_ROW(ADD_SCRIPTS, "kvd.add-scripts", command_add_scripts, COMMAND_WRITE, .arity = 2,
                 .group = GROUP_SCRIPTING),
    INTERNAL_ROW(REPLACE_SCRIPTS, "kvd.replace-scripts", command_replace_scripts, COMMAND_WRITE, .arity = 2,
                 .group = GROUP_SCRIPTING),
    /* The session runs it, as it does EVAL. */
    INTERNAL_ROW(LED_TRANSACTION, "exec", command_script_elsewhere,
                 COMMAND_READ | COMMAND_TRANSACTION | COMMAND_RUNS_SCRIPT, .arity = -2,
                 .group = GROUP_TRANSACTIONS, .rules_of = command_rules_of_transaction),
    INTERNAL_ROW(ADD_USERS, "kvd.add-users", command_add_users, COMMAND_WRITE, .arity = 2,
                 .rules_of = command_rules_of_users, .group = GROUP_SERVER),
    INTERNAL_ROW(REPLACE_USERS, "kvd.replace-users", command_replace_users, COMMAND_WRITE, .arity = 2,
                 .rules_of = command_rules_of_users, .group = GROUP_SERVER),
    INTERNAL_ROW(LED_ACL, "acl", NULL, COMMAND_READ | COMMAND_ADMIN | COMMAND_RUNS_SCRIPT, .arity = -2,
                 .secrets = SECRETS_OF_ACL, .group = GROUP_SERVER, .subcommands = COMMAND_ACL_SUBCOMMANDS),
    INTERNAL_ROW(CLUSTER_CONFIG, "config", NULL, COMMAND_WRITE, .arity = -4, .rules_of = command_config_rules,
                 .secrets = SECRETS_OF_CONFIG, .group = GROUP_SERVER,
                 .subcommands = COMMAND_CONFIG_SUBCOMMANDS),
    INTERNAL_ROW(LED_CLIENT, "client", NULL, COMMAND_READ | COMMAND_RUNS_SCRIPT, .arity = -2,
                 .group = GROUP_CONNECTION, .subcommands = COMMAND_CLIENT_SUBCOMMANDS,
                 .rules = COMMAND_RULES_VERSION_OF_SHARED_STATE),
    INTERNAL_ROW(LED_CONFIG, "config", NULL, COMMAND_READ | COMMAND_RUNS_SCRIPT, .arity = -3,
                 .rules_of = command_config_rules, .secrets = SECRETS_OF_CONFIG, .group = GROUP_SERVER,
                 .subcommands = COMMAND_CONFIG_SUBCOMMANDS, .rules = COMMAND_RULES_VERSION_OF_SHARED_STATE),
    INTERNAL_ROW(SHARE_PAUSE, "kvd.pause", command_share_pause, COMMAND_WRITE, .arity = 2,
                 .group = GROUP_SERVER, .rules = COMMAND_RULES_VERSION_OF_SHARED_STATE),
    INTERNAL_ROW(SHARE_SETTING, "kvd.setting", command_share_setting, COMMAND_WRITE, .arity = 3,
                 .rules_of = command_shared_setting_rules, .secrets = SECRETS_OF_AUTH, .group = GROUP_SERVER,
                 .rules = COMMAND_RULES_VERSION_OF_SHARED_STATE),
    INTERNAL_ROW(UNSHARE_SETTING, "kvd.unset", command_unshare_setting, COMMAND_WRITE, .arity = 2,
                 .group = GROUP_SERVER, .rules = COMMAND_RULES_VERSION_OF_UNSET),
    INTERNAL_ROW(SHARE_MEMORY, "kvd.memory", command_share_memory, COMMAND_WRITE, .arity = 2,
                 .group = GROUP_SERVER, .rules = COMMAND_RULES_VERSION_OF_BUDGETS),
};

enum { OPCODES_END = COMMAND_OPCODE_PURGE };

/* Row + 1; 0: no such opcode. */
static const uint16_t OPCODE_INDEX[OPCODES_END] = {
#define NAMED_ROW(name, text, opcode, ...) [opcode] = COMMAND_ROW_##name + 1,
#include "command_rows.h"
#undef NAMED_ROW
};

enum { NAME_PLACES_BITS = 12, NAME_PLACES = 1 << NAME_PLACES_BITS };

/* Row + 1, at the first free place from place_of() on; 0: free. It does not change once main() runs. */
static uint16_t name_index[NAME_PLACES];

/* By the first eight letters, in any case, and the length. */
static uint32_t place_of(const uint8_t *name, size_t size)
{
    uint64_t word = 0;
    for (size_t i = 0; i < size && i < sizeof word; i++) {
        word = word << 8 | name[i] | ('a' - 'A');
    }
    return (uint32_t)((word + size) * UINT64_C(0xd784df9c4fc54ced) >> (64 - NAME_PLACES_BITS));
}

__attribute__((constructor)) static void index_names(void)
{
    for (uint32_t row = 0; row < COMMAND_ROWS_COUNT; row++) {
        uint32_t place = place_of((const uint8_t *)TABLE[row].name, strlen(TABLE[row].name));
        while (name_index[place] != 0) {
            place = (place + 1) % NAME_PLACES;
        }
        name_index[place] = (uint16_t)(row + 1);
    }
}

const struct command *command_table(uint32_t *count)
{
    *count = COMMAND_ROWS_COUNT;
    return TABLE;
}

_Static_assert(COMMAND_ROWS_COUNT *(COMMAND_SUBCOMMANDS_MAX + 1) <= COMMAND_NUMBERS_MAX, "room for all");

/* The client's command that an internal one counts as. */
static uint32_t counted_row(const struct command *command)
{
    switch (command->opcode) {
    case COMMAND_OPCODE_LED_ACL:
        return COMMAND_ROW_acl;
    case COMMAND_OPCODE_LED_CLIENT:
        return COMMAND_ROW_client;
    case COMMAND_OPCODE_CLUSTER_CONFIG:
    case COMMAND_OPCODE_LED_CONFIG:
        return COMMAND_ROW_config;
    case COMMAND_OPCODE_EFFECTS:
        return COMMAND_ROW_eval;
    default:
        assert((command->flags & COMMAND_TRANSACTION) != 0);
        return COMMAND_ROW_exec;
    }
}

inline uint32_t command_number(const struct command *command, const struct command_subcommand *subcommand)
{
    const uint32_t row =
        (command->flags & COMMAND_INTERNAL) != 0 ? counted_row(command) : (uint32_t)(command - TABLE);
    uint32_t place = subcommand == NULL ? 0 : (uint32_t)(subcommand - command->subcommands) + 1;
    assert(row < COMMAND_ROWS_COUNT && place <= COMMAND_SUBCOMMANDS_MAX);
    return row * (COMMAND_SUBCOMMANDS_MAX + 1) + place;
}

const struct command *command_by_opcode(uint16_t opcode)
{
    if (opcode < OPCODES_END) {
        return OPCODE_INDEX[opcode] == 0 ? NULL : &TABLE[OPCODE_INDEX[opcode] - 1];
    }
    const uint32_t internal = (uint32_t)opcode - COMMAND_OPCODE_PURGE;
    return internal < sizeof INTERNAL / sizeof INTERNAL[0] ? &INTERNAL[internal] : NULL;
}

const struct command *command_find(const uint8_t *name, size_t size)
{
    for (uint32_t place = place_of(name, size); name_index[place] != 0; place = (place + 1) % NAME_PLACES) {
        const struct command *command = &TABLE[name_index[place] - 1];
        if (command_word_is(&(struct argument){name, size}, command->name)) {
            return command;
        }
    }
    return NULL;
}

const struct command_subcommand *command_find_subcommand(const struct command *command,
                                                         const struct argument *name)
{
    const struct command_subcommand *row = command->subcommands;
    while (row != NULL && row->name != NULL && !command_word_is(name, row->name)) {
        row++;
    }
    return row == NULL || row->name == NULL ? NULL : row;
}

const struct command *command_find_full(const struct argument *name,
                                        const struct command_subcommand **subcommand)
{
    const uint8_t *bar = name->size == 0 ? NULL : memchr(name->bytes, '|', name->size);
    size_t size = bar == NULL ? name->size : (size_t)(bar - name->bytes);
    const struct command *command = command_find(name->bytes, size);
    *subcommand = NULL;
    if (command == NULL || bar == NULL) {
        return command;
    }
    const struct argument rest = {.bytes = bar + 1, .size = name->size - size - 1};
    *subcommand = command_find_subcommand(command, &rest);
    return *subcommand == NULL ? NULL : command;
}

struct argument command_name_argument(const struct command *command)
{
    return argument_of_text(command->name);
}
