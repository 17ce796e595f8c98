/* admission.c: which commands of clients may go into the log: those that all members know, and for which
 * there is room.
 */
#include "admission.h"

#include "disk_space.h"
#include "disk_steps.h"
#include "feeds.h"
#include "map_pace.h"
#include "once.h"
#include "replica_state.h"
#include "transaction_walk.h"
#include "versions.h"

#include <string.h>

bool admission_grows(const struct command_call *call)
{
    bool grows = command_grows(call->command, call->arguments, call->count);
    if (transaction_is(call->command)) {
        struct transaction_walk walk = transaction_begin_walk(call->arguments, call->count);
        while (transaction_walk_next(&walk)) {
            grows = grows || command_grows(walk.call.command, walk.call.arguments, walk.call.count);
        }
    }
    return grows;
}

/* A repeated ONCE adds nothing, and its client has to learn that it was carried out. */
static const char *refuse_for_maxmemory(const struct replica *replica, const struct command_call *call)
{
    if (!transaction_is(call->command)) {
        return ERROR_MAXMEMORY;
    }
    struct transaction_walk walk = transaction_begin_walk(call->arguments, call->count);
    struct once once = {0};
    struct map_value kept;
    struct map_task task = {.blocks = true}, *before = map_set_task(replica->map, &task);
    const bool is_repeated =
        transaction_walk_next(&walk) && once_is(walk.call.command) &&
        once_read(&once, walk.call.arguments, walk.call.count) == NULL &&
        map_look(replica->map, walk.call.database, once.token.bytes, once.token.size, &kept);
    (void)map_set_task(replica->map, before);
    transaction_end_walk(&walk);
    if (task.has_met_damage) {
        return replica_task_error(replica, &task);
    }
    const bool is_alone = once.is_alone || call->command->opcode == COMMAND_OPCODE_POP; /* without MULTI */
    return is_repeated ? NULL : is_alone ? ERROR_MAXMEMORY : ERROR_EXEC_MAXMEMORY;
}

/* EXPIRE needs no room by itself, but may copy its value into a feed. */
static bool copies_value(const struct command_call *call)
{
    return (call->command->key_use & KEY_UPDATE) != 0 && (call->command->flags & COMMAND_COLLECTION) == 0;
}

const char *admission_refuses(const struct replica *replica, const struct command_call *call,
                              char buffer[COMMAND_ERROR_BYTES_MAX])
{
    const char *refusal = versions_refuse_command(replica, call, buffer);
    if (refusal == NULL && admission_grows(call)) {
        refusal = disk_space_refuses_growth(replica);
        if (refusal == NULL && disk_space_is_over_maxmemory(replica)) {
            refusal = refuse_for_maxmemory(replica, call);
        }
    } else if (refusal == NULL && copies_value(call) &&
               feeds_added_bytes(replica->map, call) > FEED_VALUE_BYTES_MAX) {
        refusal = disk_space_refuses_growth(replica);
    }
    return refusal != NULL ? refusal : disk_steps_refuse_gaps(replica, call);
}

const char *admission_word_refusal(const char *refusal, bool is_alone)
{
    return is_alone && strcmp(refusal, ERROR_EXEC_MAXMEMORY) == 0 ? ERROR_MAXMEMORY : refusal;
}
