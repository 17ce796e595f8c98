/* command_preload.c: see command_preload.h. */
#include "command_preload.h"

#include "map_pages.h"
#include "transaction_walk.h"

static bool add_keys(struct map *map, const struct command_call *call)
{
    const bool replaces = command_only_replaces(call->command, call->count);
    bool takes_more = true;
    uint32_t key = 0;
    while (takes_more && (key = command_next_key(call->command, call->arguments, call->count, key)) != 0) {
        const struct argument *name = &call->arguments[key];
        takes_more = map_preload(map, call->database, name->bytes, name->size, replaces);
    }
    return takes_more;
}

bool command_preload(struct map *map, const struct command_call *call)
{
    FOR_EACH_COMMAND (walk, call) {
        if (!add_keys(map, &walk.call)) {
            return false;
        }
    }
    return true;
}
