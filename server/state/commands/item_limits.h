/* item_limits.h: commands report their work with elements here, before they change anything.
 *
 * Each call may pause (map_pace()). False: the command ends at once, and its reply becomes an error.
 *
 * Mostly only memory limits the work (request_memory.h). The fixed limits hold where the reply becomes a part
 * of the replicated state, as that of a blocking pop or of a read under ONCE. They also hold for writes with
 * COMMAND_REPEATS, unless there is more room. Under older rules they hold for all writes, and those of a
 * transaction share them. All nodes count alike.
 */
#ifndef ITEM_LIMITS_H
#define ITEM_LIMITS_H

#include "command.h"

enum {
    ITEMS_LOOKED_AT_MAX = 1000000,
    ITEM_LOOKUP_WEIGHT = 4, /* of one that is looked up by its name or position, and not passed in a walk */
    ITEMS_BYTES_MAX = COMMAND_REPLY_BYTES_MAX,
    ITEMS_LARGE_NODE_BYTES_MAX = 1 << 30,
    ITEMS_WRITTEN_MAX = 500000,
    ITEMS_REMOVED_MAX = 250000,
    ITEMS_REMOVED_BYTES_MAX = 512 << 20,
    ITEMS_OF_LIST_PER_REMOVED = 16, /* neighbours in a list go together */
};

/* The reply of a write may take a part of the members' least request-memory, as the map has it. Up to
 * ITEMS_MEMORY_BYTES_MIN, that is no more than the fixed limits allow. */
enum { ITEMS_MEMORY_PARTS = 8, ITEMS_MEMORY_BYTES_MIN = 256 << 20 };
/* 0: only the fixed limits count. */
uint64_t items_reply_room(const struct command_context *context);

bool items_are_limited(const struct command_context *context);
/* Any other work, as pace.h counts it. */
bool items_may_work(struct command_context *context, uint64_t work);
/* Elements that it walks over or answers. */
bool items_may_look_at(struct command_context *context, uint64_t count);
/* Elements that it looks up. It includes items_may_go_on(). */
bool items_may_look_up(struct command_context *context, uint64_t count);
/* Before one more lookup. Each reads whole nodes and checks them, also if a large element is only a
 * neighbour. */
bool items_may_go_on(struct command_context *context);
/* Bytes of elements that it walks over, answers or copies. */
bool items_may_read(struct command_context *context, uint64_t bytes);
/* Elements that it copies and keeps until it ends. This limit is a node's own (request_memory.h). */
bool items_may_keep(struct command_context *context, uint64_t count, uint64_t bytes);
/* Elements of a collection that it makes. */
bool items_may_write(struct command_context *context, uint64_t count);
/* Elements that it removes one by one, other than those in its arguments. */
bool items_may_remove(struct command_context *context, uint64_t count);
/* All bytes of the ranges that it removes, which it has to read. They are not added up. */
bool items_may_remove_bytes(struct command_context *context, uint64_t bytes);

#endif
