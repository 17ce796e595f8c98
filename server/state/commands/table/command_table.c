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

#undef COMMAND_ROW
#undef CONTAINER_ROW
#define CONTAINER_ROW(name_, opcode_, subcommands_, flags_, ...)                                             \
    COMMAND_ROW(name_, opcode_, NULL, flags_, .arity = -2, .subcommands = subcommands_,                      \
                .complexity = "Depends on the subcommand.", .syntax = "", __VA_ARGS__)

enum command_row {
#define COMMAND_ROW(name, ...) COMMAND_ROW_##name,
#include "command_rows.h"
#undef COMMAND_ROW
    COMMAND_ROWS_COUNT
};

static const struct command TABLE[] = {
#define COMMAND_ROW(name_, opcode_, run_, flags_, ...)                                                       \
    {.name = (opcode_) == OPCODE_restore_asking ? "restore-asking" : #name_,                                 \
     .opcode = opcode_,                                                                                      \
     .run = run_,                                                                                            \
     .flags = flags_,                                                                                        \
     __VA_ARGS__},
#include "command_rows.h"
#undef COMMAND_ROW
};
_Static_assert(sizeof TABLE / sizeof TABLE[0] == COMMAND_ROWS_COUNT, "a row of each");
_Static_assert(COMMAND_ROWS_COUNT < 1024, "the index of names stays nearly empty");

static const struct command PURGE = {
    .name = "kvd.purge",
    .opcode = COMMAND_OPCODE_PURGE,
    .arity = 2,
    .flags = COMMAND_WRITE | COMMAND_INTERNAL,
    .run = command_purge,
    .check = command_check_purge,
    .group = GROUP_GENERIC,
    .since = "kvd 0.1",
    .complexity = "O(N) where N is the number of keys that are removed",
    .summary = "Removes keys that have expired.",
    .syntax = "until",
};

static const struct command EVICT = {
    .name = "kvd.evict",
    .opcode = COMMAND_OPCODE_EVICT,
    .arity = -3,
    .flags = COMMAND_WRITE | COMMAND_INTERNAL | COMMAND_LOOKS | COMMAND_REPLACES | COMMAND_ALLOW_FEED,
    .run = evict_run,
    KEYS(EVICT_FIRST_KEY, -1, 1, KEY_RM | KEY_DELETE),
    .group = GROUP_GENERIC,
};

static const struct command CLOCK = {
    .name = "kvd.clock",
    .opcode = COMMAND_OPCODE_CLOCK,
    .arity = 2,
    .flags = COMMAND_WRITE | COMMAND_INTERNAL,
    .run = command_clock,
    .check = command_check_clock,
    .group = GROUP_GENERIC,
    .since = "kvd 0.1.0",
    .complexity = "O(1)",
    .summary = "Tells how far the wall clock is ahead of log time.",
    .syntax = "offset",
};

/* Counted and shown as EXEC. */
static const struct command TRANSACTION = {
    .name = "exec",
    .opcode = COMMAND_OPCODE_TRANSACTION,
    .arity = -2,
    .flags = COMMAND_WRITE | COMMAND_INTERNAL | COMMAND_TELLS_VALUE | COMMAND_TRANSACTION,
    .run = command_transaction,
    .group = GROUP_TRANSACTIONS,
    .rules_of = command_rules_of_transaction,
};

static const struct command READ_TRANSACTION = {
    .name = "exec",
    .opcode = COMMAND_OPCODE_READ_TRANSACTION,
    .arity = -2,
    .flags = COMMAND_READ | COMMAND_INTERNAL | COMMAND_TRANSACTION,
    .run = command_read_transaction,
    .group = GROUP_TRANSACTIONS,
    .rules_of = command_rules_of_transaction,
};

static const struct command POP = {
    .name = "blocking pop",
    .opcode = COMMAND_OPCODE_POP,
    .arity = -2,
    .flags = COMMAND_WRITE | COMMAND_INTERNAL | COMMAND_TELLS_VALUE | COMMAND_TRANSACTION,
    .run = command_ticketed_pop,
    .group = GROUP_TRANSACTIONS,
    .rules_of = command_rules_of_transaction,
};

static const struct command SEED = {
    .name = "kvd.seed",
    .opcode = COMMAND_OPCODE_SEED,
    .arity = 2,
    .flags = COMMAND_WRITE | COMMAND_INTERNAL,
    .run = item_draw_take_seed,
    .group = GROUP_GENERIC,
};

/* It changes nothing: whoever applies the entry looks at it. */
static void command_note(struct command_context *context)
{
    (void)context;
}

static const struct command ORIGIN = {
    .name = "kvd.origin",
    .opcode = COMMAND_OPCODE_ORIGIN,
    .arity = 2,
    .flags = COMMAND_WRITE | COMMAND_INTERNAL,
    .run = command_note,
    .group = GROUP_GENERIC,
};

/* It names no rules: only a node that has seen them in force sends it, so they are earlier in the log. */
static const struct command SETTLE = {
    .name = "kvd.settle",
    .opcode = COMMAND_OPCODE_SETTLE,
    .arity = 2,
    .flags = COMMAND_WRITE | COMMAND_INTERNAL,
    .run = command_note,
    .group = GROUP_GENERIC,
};

static const struct command GATEWAY = {
    .name = "kvd.gateway",
    .opcode = COMMAND_OPCODE_GATEWAY,
    .arity = 2,
    .flags = COMMAND_WRITE | COMMAND_INTERNAL,
    .run = command_note,
    .group = GROUP_GENERIC,
};

static const struct command SKIP = {
    .name = "kvd.skip",
    .opcode = COMMAND_OPCODE_SKIP,
    .arity = 2,
    .flags = COMMAND_WRITE | COMMAND_INTERNAL,
    .run = command_note,
    .group = GROUP_GENERIC,
    .rules = COMMAND_RULES_VERSION_OF_SKIPS,
};

static const struct command PIECE = {
    .name = "kvd.piece",
    .opcode = COMMAND_OPCODE_PIECE,
    .arity = 3,
    .flags = COMMAND_WRITE | COMMAND_INTERNAL | COMMAND_GROWS,
    .run = upload_add_piece,
    .group = GROUP_GENERIC,
};

static const struct command UPLOADED = {
    .name = "kvd.uploaded",
    .opcode = COMMAND_OPCODE_UPLOADED,
    .arity = 3,
    .flags = COMMAND_WRITE | COMMAND_INTERNAL | COMMAND_TAKES_TURNS | COMMAND_COPIES,
    .run = upload_carry_out,
    .cost = COST_UPLOAD,
    .group = GROUP_GENERIC,
};

static const struct command DROP_UPLOAD = {
    .name = "kvd.drop-upload",
    .opcode = COMMAND_OPCODE_DROP_UPLOAD,
    .arity = 3,
    .flags = COMMAND_WRITE | COMMAND_INTERNAL,
    .run = upload_drop,
    .group = GROUP_GENERIC,
};

static const struct command EFFECTS = {
    .name = "eval",
    .opcode = COMMAND_OPCODE_EFFECTS,
    .arity = -2,
    .flags = COMMAND_WRITE | COMMAND_INTERNAL | COMMAND_TELLS_VALUE | COMMAND_TRANSACTION,
    .run = command_effects,
    .group = GROUP_SCRIPTING,
    .rules_of = command_rules_of_transaction,
};

static const struct command ADD_SCRIPTS = {
    .name = "kvd.add-scripts",
    .opcode = COMMAND_OPCODE_ADD_SCRIPTS,
    .arity = 2,
    .flags = COMMAND_WRITE | COMMAND_INTERNAL,
    .run = command_add_scripts,
    .group = GROUP_SCRIPTING,
};

static const struct command REPLACE_SCRIPTS = {
    .name = "kvd.replace-scripts",
    .opcode = COMMAND_OPCODE_REPLACE_SCRIPTS,
    .arity = 2,
    .flags = COMMAND_WRITE | COMMAND_INTERNAL,
    .run = command_replace_scripts,
    .group = GROUP_SCRIPTING,
};

/* The session runs it, as it does EVAL. */
static const struct command LED_TRANSACTION = {
    .name = "exec",
    .opcode = COMMAND_OPCODE_LED_TRANSACTION,
    .arity = -2,
    .flags = COMMAND_READ | COMMAND_INTERNAL | COMMAND_TRANSACTION | COMMAND_RUNS_SCRIPT,
    .run = command_script_elsewhere,
    .group = GROUP_TRANSACTIONS,
    .rules_of = command_rules_of_transaction,
};

static const struct command ADD_USERS = {
    .name = "kvd.add-users",
    .opcode = COMMAND_OPCODE_ADD_USERS,
    .arity = 2,
    .flags = COMMAND_WRITE | COMMAND_INTERNAL,
    .run = command_add_users,
    .group = GROUP_SERVER,
};

static const struct command REPLACE_USERS = {
    .name = "kvd.replace-users",
    .opcode = COMMAND_OPCODE_REPLACE_USERS,
    .arity = 2,
    .flags = COMMAND_WRITE | COMMAND_INTERNAL,
    .run = command_replace_users,
    .group = GROUP_SERVER,
};

/* Counted and shown as ACL. */
static const struct command LED_ACL = {
    .name = "acl",
    .opcode = COMMAND_OPCODE_LED_ACL,
    .arity = -2,
    .flags = COMMAND_READ | COMMAND_INTERNAL | COMMAND_ADMIN | COMMAND_RUNS_SCRIPT,
    .secrets = SECRETS_OF_ACL,
    .group = GROUP_SERVER,
    .subcommands = COMMAND_ACL_SUBCOMMANDS,
};

/* Counted and shown as CONFIG. */
static const struct command CLUSTER_CONFIG = {
    .name = "config",
    .opcode = COMMAND_OPCODE_CLUSTER_CONFIG,
    .arity = -4,
    .flags = COMMAND_WRITE | COMMAND_INTERNAL,
    .group = GROUP_SERVER,
    .subcommands = COMMAND_CONFIG_SUBCOMMANDS,
};

/* Counted and shown as CLIENT. */
static const struct command LED_CLIENT = {
    .name = "client",
    .opcode = COMMAND_OPCODE_LED_CLIENT,
    .arity = -2,
    .flags = COMMAND_READ | COMMAND_INTERNAL | COMMAND_RUNS_SCRIPT,
    .group = GROUP_CONNECTION,
    .subcommands = COMMAND_CLIENT_SUBCOMMANDS,
    .rules = COMMAND_RULES_VERSION_OF_SHARED_STATE,
};

/* Counted and shown as CONFIG. */
static const struct command LED_CONFIG = {
    .name = "config",
    .opcode = COMMAND_OPCODE_LED_CONFIG,
    .arity = -4,
    .flags = COMMAND_READ | COMMAND_INTERNAL | COMMAND_RUNS_SCRIPT,
    .group = GROUP_SERVER,
    .subcommands = COMMAND_CONFIG_SUBCOMMANDS,
    .rules = COMMAND_RULES_VERSION_OF_SHARED_STATE,
};

static const struct command SHARE_PAUSE = {
    .name = "kvd.pause",
    .opcode = COMMAND_OPCODE_SHARE_PAUSE,
    .arity = 2,
    .flags = COMMAND_WRITE | COMMAND_INTERNAL,
    .run = command_share_pause,
    .group = GROUP_SERVER,
    .rules = COMMAND_RULES_VERSION_OF_SHARED_STATE,
};

static const struct command SHARE_SETTING = {
    .name = "kvd.setting",
    .opcode = COMMAND_OPCODE_SHARE_SETTING,
    .arity = 3,
    .flags = COMMAND_WRITE | COMMAND_INTERNAL,
    .run = command_share_setting,
    .group = GROUP_SERVER,
    .rules = COMMAND_RULES_VERSION_OF_SHARED_STATE,
};

static const struct command SHARE_MEMORY = {
    .name = "kvd.memory",
    .opcode = COMMAND_OPCODE_SHARE_MEMORY,
    .arity = 2,
    .flags = COMMAND_WRITE | COMMAND_INTERNAL,
    .run = command_share_memory,
    .group = GROUP_SERVER,
    .rules = COMMAND_RULES_VERSION_OF_BUDGETS,
};

static const struct command *const INTERNAL[] = {
    &PURGE,           &CLOCK,         &TRANSACTION,   &READ_TRANSACTION,
    &ORIGIN,          &EFFECTS,       &ADD_SCRIPTS,   &REPLACE_SCRIPTS,
    &LED_TRANSACTION, &ADD_USERS,     &REPLACE_USERS, &LED_ACL,
    &CLUSTER_CONFIG,  &POP,           &SEED,          &SETTLE,
    &PIECE,           &UPLOADED,      &DROP_UPLOAD,   &GATEWAY,
    &EVICT,           &SKIP,          &LED_CLIENT,    &LED_CONFIG,
    &SHARE_PAUSE,     &SHARE_SETTING, &SHARE_MEMORY};

enum { OPCODES_END = COMMAND_OPCODE_PURGE };

/* Row + 1; 0: no such opcode. */
static const uint16_t OPCODE_INDEX[OPCODES_END] = {
#define COMMAND_ROW(name, opcode, ...) [opcode] = COMMAND_ROW_##name + 1,
#include "command_rows.h"
#undef COMMAND_ROW
};

enum { NAME_PLACES_BITS = 12, NAME_PLACES = 1 << NAME_PLACES_BITS };

/* Row + 1, at the first free place from place_of() on; 0: free. It does not change once main() runs. */
static uint16_t name_index[NAME_PLACES];

static uint8_t lower(uint8_t byte)
{
    return byte >= 'A' && byte <= 'Z' ? byte | 0x20 : byte;
}

/* By the first eight letters, in any case, and the length. */
static uint32_t place_of(const uint8_t *name, size_t size)
{
    uint64_t word = 0;
    for (size_t i = 0; i < size && i < sizeof word; i++) {
        word |= (uint64_t)lower(name[i]) << (8 * i);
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

uint32_t command_number(const struct command *command, const struct command_subcommand *subcommand)
{
    const bool is_transaction = (command->flags & COMMAND_TRANSACTION) != 0;
    const uint32_t row = command == &LED_ACL                                    ? COMMAND_ROW_acl
                         : command == &LED_CLIENT                               ? COMMAND_ROW_client
                         : command == &CLUSTER_CONFIG || command == &LED_CONFIG ? COMMAND_ROW_config
                         : !is_transaction                                      ? (uint32_t)(command - TABLE)
                         : command->run == command_effects                      ? COMMAND_ROW_eval
                                                                                : COMMAND_ROW_exec;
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
    return internal < sizeof INTERNAL / sizeof INTERNAL[0] ? INTERNAL[internal] : NULL;
}

/* `name`: in any case. */
static bool is_name_of(const struct command *command, const uint8_t *name, size_t size)
{
    size_t i = 0;
    while (i < size && command->name[i] != '\0' && (uint8_t)command->name[i] == lower(name[i])) {
        i++;
    }
    return i == size && command->name[i] == '\0';
}

const struct command *command_find(const uint8_t *name, size_t size)
{
    for (uint32_t place = place_of(name, size); name_index[place] != 0; place = (place + 1) % NAME_PLACES) {
        const struct command *command = &TABLE[name_index[place] - 1];
        if (is_name_of(command, name, size)) {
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
