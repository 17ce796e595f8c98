/* lane_rights.c: see lane_rights.h. */
#include "lane_rights.h"

#include "command_text.h"
#include "commands_databases.h"
#include "node_rows.h"
#include "put_back.h"
#include "rights_check.h"
#include "transaction_rows.h"

static bool sets_client(const struct lane_grants *grants, const struct command_call *call)
{
    static const char *const HARMLESS[] = {"caching", "no-evict", "no-touch", "reply", "setinfo"};
    for (size_t i = 0; i < sizeof HARMLESS / sizeof *HARMLESS; i++) {
        if (command_word_is(&call->arguments[1], HARMLESS[i])) {
            return true;
        }
    }
    return grants->tracks && command_word_is(&call->arguments[1], "tracking");
}

/* Its channels are judged when it is over. */
static bool restores(const struct lane_grants *grants, const struct command_call *call)
{
    const uint16_t opcode = call->command->opcode;
    struct selection chosen;
    return opcode == OPCODE_multi ||
           (opcode == OPCODE_client && call->count > 1 && sets_client(grants, call)) ||
           (command_selects(call, &chosen) && chosen.database == grants->database) ||
           (grants->subscribes && (call->command->flags & COMMAND_SUBSCRIBES) != 0);
}

static bool may_pop(const struct user *user, uint8_t database, struct argument key)
{
    static const char *const POPS[] = {"blpop", "brpop", "bzpopmin", "bzpopmax", "blmpop", "bzmpop"};
    enum { FIRST_WITH_COUNT = 4 };
    struct rights_denial denial;
    uint64_t steps = 0;
    bool may = false;
    for (size_t i = 0; i < sizeof POPS / sizeof *POPS && !may; i++) {
        const struct argument name = argument_of_text(POPS[i]), one = argument_of_text("1");
        const struct command *command = command_find(name.bytes, name.size);
        const struct argument simple[] = {name, key, one}, with_count[] = {name, one, one, key, one};
        may = i < FIRST_WITH_COUNT
                  ? rights_check(user, &(struct command_call){command, simple, 3, database}, &steps, &denial)
                  : rights_check(user, &(struct command_call){command, with_count, 5, database}, &steps,
                                 &denial);
    }
    return may;
}

bool lane_rights_allow(const struct client_lane *lane, const struct user *user,
                       const struct command_call *call)
{
    return lane->receivers != NULL || (lane->grants.are_on && restores(&lane->grants, call)) ||
           (lane->puts_back && put_back_is_push(call) && may_pop(user, call->database, call->arguments[1]));
}
