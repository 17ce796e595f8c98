/* serving_writes.c: see serving_writes.h. */
#include "serving_writes.h"

#include "feeds.h"
#include "map_pace.h"

#include <string.h>

static bool may_name_database(const struct command_call *call)
{
    enum { COPY_WITH_DB_WORDS = 5 };
    return strcmp(call->command->name, "move") == 0 ||
           (strcmp(call->command->name, "copy") == 0 && call->count >= COPY_WITH_DB_WORDS);
}

/* A move serves the waiters of its destination only after its own key has changed. So one step is enough. */
static bool may_write_awaited_key(const struct waiters *waiters, const struct command_call *call)
{
    const struct command *command = call->command;
    uint32_t at = command_next_key(command, call->arguments, call->count, 0);
    if (at == 0 || command->subcommands != NULL || (command->flags & COMMAND_INTERNAL) != 0 ||
        may_name_database(call)) {
        return true;
    }
    while (at != 0 && waiting_lines_of_key(&waiters->lines, call->database, &call->arguments[at]) == NULL) {
        at = command_next_key(command, call->arguments, call->count, at);
    }
    return at != 0;
}

static bool awaited_stream_may_expire(const struct waiters *waiters, struct map *map)
{
    struct map_task nobody_waits = {0}, *before = map_set_task(map, &nobody_waits);
    bool may = false;
    FOR_EACH_WAITER (waiter, waiters) {
        for (uint32_t i = 0; i < waiter->member.places_count && !may; i++) {
            const struct waiting_line *line = waiter->member.places[i].line;
            struct map_value value;
            may = line->streams_count > 0 && TAILQ_FIRST(&line->places) == &waiter->member.places[i] &&
                  (!map_look(map, line->database, line->key.bytes, line->key.size, &value) ||
                   value.expiry_ms != 0);
        }
    }
    (void)map_set_task(map, before);
    return may || nobody_waits.stop != TASK_GOES_ON;
}

static bool may_serve(const struct waiters *waiters, struct map *map, const struct command_call *call)
{
    switch (call->command->opcode) {
    case COMMAND_OPCODE_CLOCK:
    case COMMAND_OPCODE_NOTE:
    case COMMAND_OPCODE_ORIGIN:
    case COMMAND_OPCODE_PLACE:
    case COMMAND_OPCODE_SEED:
        return false;
    case COMMAND_OPCODE_PURGE: /* who waits for a stream hears that it is gone */
        return waiters->lines.streams_count > 0 && awaited_stream_may_expire(waiters, map);
    case COMMAND_OPCODE_EVICT:
        return waiters->lines.streams_count > 0;
    case COMMAND_OPCODE_GATEWAY:
        return call->count < 2 || call->arguments[1].size == 0 ||
               call->arguments[1].bytes[0] != GATEWAY_RELEASES;
    case COMMAND_OPCODE_TRANSACTION:
    case COMMAND_OPCODE_EFFECTS:
        break;
    default:
        return (call->command->flags & (COMMAND_WRITE | COMMAND_INTERNAL)) != 0 &&
               may_write_awaited_key(waiters, call);
    }
    FOR_EACH_COMMAND (walk, call) {
        if (may_serve(waiters, map, &walk.call)) {
            return true;
        }
    }
    return false;
}

bool serving_writes_are_among(const struct waiters *waiters, struct map *map, struct argument commands)
{
    FOR_EACH_FEED (walk, map) { /* a write adds to a feed without naming it */
        if (waiting_lines_of_key(&waiters->lines, walk.feed.database, &walk.feed.key) != NULL) {
            return true;
        }
    }
    struct argument_list arguments = {0};
    bool are = false;
    for (size_t at = 0, size; at < commands.size && !are; at += size) {
        struct command_call call;
        size = command_call_read(commands.bytes + at, commands.size - at, &arguments, &call);
        are = size == 0 || may_serve(waiters, map, &call);
    }
    argument_list_deinit(&arguments);
    return are;
}
