/* shared_row.h: what clients have set for all nodes, by CLIENT PAUSE and by CONFIG SET of settings that each
 * node also has by itself. No command of the log depends on it: each node follows it
 * (server/replica/session/request/shared_state.c).
 *
 * It is the map's row MAP_ROW_SHARED, little-endian:
 *
 *   u64 changes so far
 *   | u64 number of the change that set the pause | u64 its end | u64 its cluster | u8 it holds all commands
 *   | u64 the least request-memory of any member, or 0 (server/replica/members/least_memory.h)
 *   | { u64 number of the change that set it | u32 size | name | u32 size | value }*
 *
 * After CONFIG UNSET the value is one zero byte, which no setting can have.
 *
 * From rules version 11 on, the least request-memory is stored among the settings of the cluster instead.
 * Most clusters have it, and the kvcli of 0.4.0 makes no backup of data that has this row.
 */
#ifndef SHARED_ROW_H
#define SHARED_ROW_H

#include "command.h"

struct shared_pause {
    uint64_t change;
    uint64_t until_ms; /* log time; 0: there is none */
    uint64_t cluster;  /* a part of its id: a backup does not bring its pause into another cluster */
    bool is_for_all;
};

struct shared_setting {
    uint64_t change;
    struct argument name, value;
};

static inline bool shared_setting_is_unset(const struct shared_setting *setting)
{
    return setting->value.size == 1 && setting->value.bytes[0] == 0;
}

/* `map` may be NULL: the node has none yet. */
uint64_t shared_row_changes(const struct map *map);
struct shared_pause shared_row_pause(const struct map *map);
uint64_t shared_row_least_memory(const struct map *map);
/* Begin with *at = 0. False: there are no more. */
bool shared_row_next_setting(const struct map *map, size_t *at, struct shared_setting *setting);

/* The name under which a setting is kept, for any of its names. NULL: it is about one machine, or unknown. */
const char *shared_setting_name(const struct argument *name);
/* Its change counts as one of users. */
bool shared_setting_is_about_logins(const struct argument *name);

/* For a command that the leader runs, with session.share: these give the change to the log. */
void shared_row_ask_pause(struct command_context *context, uint64_t ms, bool is_for_all); /* 0 ms: it ends */
void shared_row_ask_setting(struct command_context *context, struct argument name, struct argument value);
void shared_row_ask_unset(struct command_context *context, const char *name);

/* kvd.pause: u64 milliseconds | u64 cluster | u8 all. */
void command_share_pause(struct command_context *context);
/* kvd.setting name value. The name may also be one of cluster_settings.h. */
void command_share_setting(struct command_context *context);
/* kvd.unset name. */
void command_unshare_setting(struct command_context *context);
/* kvd.memory: u64 bytes. */
void command_share_memory(struct command_context *context);

#endif
