/* open_stream.h: the stream that a key holds, while a command works on it. It adds to open_key.h, whose rules
 * hold: a command checks its limits before its first change, and saves what it has changed.
 */
#ifndef OPEN_STREAM_H
#define OPEN_STREAM_H

#include "open_key.h"
#include "stream_groups.h"

#define ERROR_NO_SUCH_KEY "ERR no such key"

struct open_stream {
    struct stream it;
    struct command_context *context;
    bool is_open, exists;
    struct map_version version; /* of the key, if it exists */
    uint64_t mark;              /* what is read while it is open is borrowed only until it is closed */
    struct open_key key;
};

/* Declares one that is closed at the end of its block. One of the next two calls follows at once. */
#define OPEN_STREAM(name) struct open_stream name __attribute__((cleanup(open_stream_end)))

/* A key that is not there is a new stream. False: it holds another type, and the command is refused. */
bool open_stream_begin(struct open_stream *open, struct command_context *context, const struct argument *key);
/* The same, but a key that is not there is refused with this error. */
bool open_stream_begin_existing(struct open_stream *open, struct command_context *context,
                                const struct argument *key, const char *error);
void open_stream_end(struct open_stream *open);

/* Each kind is heard by those who hear the one before it, and by more. */
enum stream_change {
    STREAM_TOUCHED,         /* by nobody: a consumer was seen, or a duplicate was counted */
    STREAM_PENDING_CHANGED, /* by feeds */
    STREAM_GROUPS_CHANGED,  /* by blocked clients, who may have a reply now */
    STREAM_ENTRIES_CHANGED, /* by WATCH and by caches */
};
/* `event` may be NULL. */
void open_stream_save(struct open_stream *open, enum stream_change change, const char *event);

/* Before a command adds anything. False: it is refused. */
bool open_stream_has_room(struct open_stream *open);
/* Removes entries from this index on, with pauses and without limits. */
void open_stream_trim(struct open_stream *open, uint64_t index, uint64_t count);

/* Redis words -NOGROUP in three ways. */
enum no_group { NO_GROUP, NO_KEY_OR_GROUP, NO_KEY_OR_GROUP_TO_READ };
/* False: the reply is the error. */
bool open_stream_find_group(struct open_stream *open, struct argument name, enum no_group wording,
                            struct stream_group *group);
/* Finds or adds a consumer, which is seen now. The caller puts it. True: it is new. */
bool open_stream_see_consumer(struct open_stream *open, const struct stream_group *group,
                              struct argument name, struct stream_consumer *consumer);

/* False: older rules hold, by which reads and trims may end early without saying so. */
bool stream_work_is_whole(const struct command_context *context);

/* Log time. */
uint64_t stream_now_ms(struct command_context *context);
/* From log time to the wall clock, and back. 0 stays 0. */
uint64_t stream_wall_clock_ms(const struct command_context *context, uint64_t log_time_ms);
uint64_t stream_log_time_ms(const struct command_context *context, uint64_t wall_clock_ms);

#endif
