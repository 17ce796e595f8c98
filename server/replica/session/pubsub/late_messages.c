/* late_messages.c: see late_messages.h. */
#include "late_messages.h"

#include "internal_writes.h"
#include "replica_state.h"
#include "transaction_walk.h"

struct late_messages {
    uint64_t writes_end; /* internal_writes_done_count() once the log has all ends; 0: it has */
};

static bool may_publish_by_log(const struct command *command)
{
    return command_runs_script(command) || (transaction_is(command) && (command->flags & COMMAND_WRITE) != 0);
}

bool late_messages_hold(struct replica *replica, const struct command *command, bool needs_log)
{
    struct late_messages *late = replica->sessions->late_messages;
    if (!needs_log && !may_publish_by_log(command)) {
        return false;
    }
    for (struct relay_session_id id; relay_take_abandoned(replica, &replica->channels->relay, &id);) {
        const struct command *end = command_by_opcode(COMMAND_OPCODE_END_SESSION);
        const struct argument arguments[] = {command_name_argument(end), {(const uint8_t *)&id, sizeof id}};
        late->writes_end = internal_writes_add(replica, &(struct command_call){end, arguments, 2, 0});
    }
    return late->writes_end != 0;
}

static void tick(struct replica *replica)
{
    struct late_messages *late = replica->sessions->late_messages;
    if (late->writes_end != 0 && internal_writes_done_count(replica) >= late->writes_end) {
        late->writes_end = 0;
        replica_wake(replica);
    }
}

const struct feature late_messages_feature = {.node_bytes = sizeof(struct late_messages), .tick = tick};
