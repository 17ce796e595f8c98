/* json_call.h: what the JSON commands share.
 *
 * A command begins, opens its key, finds the matches of its path, replies, and lists its edits. At its end
 * the edits are applied. Any error in `work` takes the place of the reply, and then nothing has changed.
 *
 * A write must count the same work whether or not anybody listens to its reply.
 */
#ifndef JSON_CALL_H
#define JSON_CALL_H

#include "json_edits.h"
#include "json_find.h"
#include "open_key.h"

/* Applications match these texts. */
#define JSON_ERROR_NO_KEY         "ERR could not perform this operation on a key that doesn't exist"
#define JSON_ERROR_NO_PATH        "ERR Path does not exist"
#define JSON_ERROR_NOT(type)      JSON_ERROR_NO_PATH " or not " type
#define JSON_ERROR_EXPECTED(type) "WRONGTYPE wrong type of path value - expected " type

struct json_call {
    struct command_context *context;
    struct reply *reply;
    struct json_work work;
    struct json_matches matches;
    struct json_edits edits;
    struct argument path; /* the argument behind the key, or the legacy root */
    bool is_legacy, is_open;
    bool is_sending; /* its reply leaves in parts */
    struct json_arguments {
        int64_t numbers[2];
        struct json_span values;
        uint32_t values_depth, added; /* elements, or bytes of a string */
    } given;
    uint64_t popped_bytes;
    uint64_t mark; /* map_mark() before the key was looked up */
    struct json_document document;
    struct open_key key;
};

void json_call_begin(struct json_call *call, struct command_context *context);
void json_call_end(struct json_call *call);

static inline void json_call_fail(struct json_call *call, const char *error)
{
    (void)json_work_fail(&call->work, error);
}

static inline void json_call_set_path(struct json_call *call, struct argument path)
{
    call->path = path;
    call->is_legacy = json_path_is_legacy(path);
}

/* Fails if there is an argument at this position. */
void json_call_refuse_from(struct json_call *call, uint32_t position);
/* Reads the argument at this position, if there is one. */
int64_t json_call_integer(struct json_call *call, uint32_t position, int64_t absent);

/* Closes the key before. False: it is not there, and open as an empty one; or there is an error. */
bool json_call_open(struct json_call *call, const struct argument *key);
/* Adds to `matches`. A read takes only the first one of a legacy path. */
void json_call_find(struct json_call *call);
/* For edits that were checked. The key is closed afterwards. */
void json_call_store(struct json_call *call, const struct json_edits *edits);

/* The reply of a long read leaves in parts, and half of one cannot become an error. So there `write` runs
 * twice: first for nobody, to meet the limits. */
void json_call_reply(struct json_call *call, void (*write)(struct json_call *call, const void *what),
                     const void *what);
void json_call_reply_bytes(struct json_call *call, struct argument bytes);
/* Before so many bytes are added to the reply. */
bool json_call_may_reply(struct json_call *call, uint64_t bytes);
/* As an integer or a double. It counts the work of finding the digits. */
void json_call_reply_number(struct json_call *call, struct reply *reply, struct json_number number);

/* A command that has an answer for each match. In place of an error, NULL means that it answers null. */
struct json_for_each {
    enum json_type type; /* other matches give null */
    void (*answer)(struct json_call *call, struct json_value *value);
    const char *no_key;
    const char *legacy_no_key, *legacy_no_match, *legacy_wrong_type;
};

#define JSON_WRITE_ERRORS(type)                                                                              \
    JSON_ERROR_NO_KEY, JSON_ERROR_NO_KEY, JSON_ERROR_NOT(type), JSON_ERROR_NOT(type)

/* Opens the key unless it is open, replies, and ends the call. */
void json_call_for_each(struct json_call *call, const struct json_for_each *each);
/* All of a command that takes only a key and a path. */
void json_call_run(struct command_context *context, const struct json_for_each *each);

#endif
