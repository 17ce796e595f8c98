/* item_limits.c: see item_limits.h. */
#include "item_limits.h"

#include "command_text.h"
#include "map_pace.h"
#include "minimum.h"
#include "request_memory.h"
#include "shared_row.h"

uint64_t items_reply_room(const struct command_context *context)
{
    const bool follows_memory = context->write.draws != NULL ? context->write.draws->follows_memory
                                                             : map_get_meta(context->map)->rules_version >=
                                                                   COMMAND_RULES_VERSION_OF_LARGE_DELIVERIES;
    if (!follows_memory || context->write.keeps_reply || context->mode == COMMAND_AS_ESTIMATE) {
        return 0;
    }
    const uint64_t bytes = shared_row_least_memory(context->map) / ITEMS_MEMORY_PARTS;
    /* The row of blocked clients has to hold the reply. */
    return context->write.may_block ? min_u64(bytes, 2 * COMMAND_REPLY_BYTES_MAX) : bytes;
}

bool items_are_limited(const struct command_context *context)
{
    if ((context->command->flags & COMMAND_WRITE) == 0) {
        return context->write.keeps_reply;
    }
    return command_is_dry_run(context)
               ? context->mode == COMMAND_AS_ESTIMATE
               : context->write.may_block || (context->command->flags & COMMAND_REPEATS) != 0 ||
                     !command_may_be_large(context->map);
}

bool items_may_work(struct command_context *context, uint64_t work)
{
    if (!pace_note(map_pace(context->map), work) && context->refusal == NULL) {
        context->refusal = ERROR_ABANDONED;
    }
    return context->refusal == NULL;
}

static bool may_add(struct command_context *context, uint64_t *done, uint64_t more, uint64_t most,
                    const char *refusal)
{
    if (context->refusal == NULL && more > most - *done && items_are_limited(context)) {
        context->refusal = refusal;
        context->write.met_limit = true;
    }
    *done += context->refusal == NULL ? min_u64(more, most - *done) : 0;
    return context->refusal == NULL;
}

bool items_may_look_at(struct command_context *context, uint64_t count)
{
    _Static_assert(ITEMS_LOOKED_AT_MAX == 1000000, "as the text says");
    return may_add(context, &context->items.looked_at, count, ITEMS_LOOKED_AT_MAX,
                   "ERR the command would look at more than 1000000 elements: "
                   "use a smaller range, or HSCAN, SSCAN or ZSCAN") &&
           items_may_work(context, min_u64(count, UINT32_MAX) * PACE_STEP);
}

bool items_may_go_on(struct command_context *context)
{
    _Static_assert(ITEMS_LARGE_NODE_BYTES_MAX == 1 << 30, "as the text says");
    return may_add(context, &(uint64_t){0}, context->items.large_node_bytes, ITEMS_LARGE_NODE_BYTES_MAX,
                   "ERR the command would pass more than 1 GiB of large elements: look up fewer at a time");
}

bool items_may_look_up(struct command_context *context, uint64_t count)
{
    return items_may_go_on(context) &&
           items_may_look_at(context, count > ITEMS_LOOKED_AT_MAX ? count : count * ITEM_LOOKUP_WEIGHT);
}

bool items_may_read(struct command_context *context, uint64_t bytes)
{
    _Static_assert(ITEMS_BYTES_MAX == 64 << 20, "as the text says");
    const uint64_t room = (context->command->flags & COMMAND_REPEATS) != 0 ? items_reply_room(context) : 0;
    return may_add(context, &context->items.bytes, bytes, max_u64(room, ITEMS_BYTES_MAX),
                   "ERR the command would read more than 64 MiB of elements: "
                   "use a smaller range, or HSCAN, SSCAN or ZSCAN") &&
           items_may_work(context, PACE_STEP + bytes) &&
           (context->memory == NULL || request_memory_take(context, 0));
}

bool items_may_keep(struct command_context *context, uint64_t count, uint64_t bytes)
{
    return request_memory_take(context, count * REQUEST_MEMORY_PER_ITEM + bytes);
}

bool items_may_write(struct command_context *context, uint64_t count)
{
    _Static_assert(ITEMS_WRITTEN_MAX == 500000, "as the text says");
    return may_add(context, &context->items.written, count, ITEMS_WRITTEN_MAX,
                   "ERR the result would have more than 500000 elements: write it in parts");
}

bool items_may_remove(struct command_context *context, uint64_t count)
{
    _Static_assert(ITEMS_REMOVED_MAX == 250000 && ITEMS_OF_LIST_PER_REMOVED == 16, "as the text says");
    return may_add(context, &context->items.removed, count, ITEMS_REMOVED_MAX,
                   "ERR the command would remove more than 250000 elements, or 4000000 of a list: "
                   "remove them in parts");
}

bool items_may_remove_bytes(struct command_context *context, uint64_t bytes)
{
    _Static_assert(ITEMS_REMOVED_BYTES_MAX == 512 << 20, "as the text says");
    return may_add(context, &(uint64_t){0}, bytes, ITEMS_REMOVED_BYTES_MAX,
                   "ERR the command would remove more than 512 MiB of elements: remove them in parts");
}
