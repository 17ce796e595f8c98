/* command_exposure.c: see command_exposure.h. */
#include "command_exposure.h"

#include "command_categories.h"
#include "command_rows.h"
#include "command_text.h"
#include "transaction_walk.h"

#define SUBCOMMANDS(...) ((const char *const[]){__VA_ARGS__, "help", NULL})

/* Any other local command waits. */
static const struct harmless {
    uint16_t opcode;
    const char *const *subcommands; /* NULL: all */
} HARMLESS[] = {
    {OPCODE_acl, SUBCOMMANDS("cat", "genpass", "whoami")},
    {OPCODE_asking, NULL},
    {OPCODE_auth, NULL},
    {OPCODE_client,
     SUBCOMMANDS("getname", "id", "info", "list", "no-evict", "no-touch", "reply", "setinfo", "setname")},
    {OPCODE_cluster, NULL},
    {OPCODE_command, NULL},
    {OPCODE_config, SUBCOMMANDS("get")},
    {OPCODE_discard, NULL},
    {OPCODE_echo, NULL},
    {OPCODE_exec, NULL},
    {OPCODE_gateway, SUBCOMMANDS("nodes")},
    {OPCODE_hello, NULL},
    {OPCODE_info, NULL},
    {OPCODE_lastsave, NULL},
    {OPCODE_latency, SUBCOMMANDS("histogram", "history", "latest")},
    {OPCODE_memory, SUBCOMMANDS("stats")},
    {OPCODE_module, NULL},
    {OPCODE_ping, NULL},
    {OPCODE_quit, NULL},
    {OPCODE_raft, SUBCOMMANDS("backup", "log", "status", "top")}, /* see old_rights_hold_export() */
    {OPCODE_readonly, NULL},
    {OPCODE_readwrite, NULL},
    {OPCODE_reset, NULL},
    {OPCODE_role, NULL},
    {OPCODE_select, NULL},
    {OPCODE_sentinel, NULL},
    {OPCODE_slowlog, SUBCOMMANDS("len")},
    {OPCODE_time, NULL},
    {OPCODE_unwatch, NULL},
};

static bool is_harmless(const struct command_call *call)
{
    for (size_t i = 0; i < sizeof HARMLESS / sizeof *HARMLESS; i++) {
        const char *const *name = HARMLESS[i].subcommands;
        if (HARMLESS[i].opcode != call->command->opcode) {
            continue;
        }
        while (name != NULL && *name != NULL && call->count > 1 &&
               !command_word_is(&call->arguments[1], *name)) {
            name++;
        }
        return name == NULL || *name != NULL;
    }
    return false;
}

static unsigned exposure_alone(const struct command_call *call)
{
    if ((call->command->flags & (COMMAND_PUBLISHES | COMMAND_SUBSCRIBES)) != 0) {
        return EXPOSES_MESSAGES;
    }
    return command_is_local(call->command, call->arguments, call->count) && !is_harmless(call) ? EXPOSES_NODE
                                                                                               : 0;
}

unsigned command_exposure(const struct command_call *call)
{
    unsigned exposure = (call->command->flags & (COMMAND_WRITE | COMMAND_RUNS_SCRIPT)) != 0 ? EXPOSES_LOG : 0;
    FOR_EACH_COMMAND (walk, call) {
        exposure |= exposure_alone(&walk.call);
    }
    return exposure;
}

bool command_exposure_is_administrative(const struct command_call *call)
{
    const struct command_subcommand *subcommand =
        call->count > 1 ? command_find_subcommand(call->command, &call->arguments[1]) : NULL;
    return (command_categories(call->command, subcommand) >> COMMAND_CATEGORY_ADMIN & 1) != 0 &&
           !is_harmless(call);
}
