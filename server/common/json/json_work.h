/* json_work.h: the limits of JSON, and what one command has used of them.
 *
 * Every call in this folder counts its work and memory here, and so keeps to the pace. The first error stays.
 * After it, calls end soon and their results mean nothing, so a caller may check once, at its end.
 *
 * The limits, and what counts towards them, are part of the rules: all nodes must refuse the same writes.
 */
#ifndef JSON_WORK_H
#define JSON_WORK_H

#include "pace.h"

enum {
    JSON_DEPTH_MAX = 127,
    JSON_BYTES_MAX = 64 << 20,
    JSON_PATH_BYTES_MAX = 64 << 10,
    JSON_MATCHES_MAX = 1000000,
    JSON_WORK_MAX = 1 << 30,
    JSON_STEP_WORK = 32, /* of coming to a value, beside the bytes that are scanned */
};

#define JSON_ERROR_TOO_DEEP  "ERR the document would have more than 127 levels"
#define JSON_ERROR_TOO_LARGE "ERR the document would have more than 64 MiB"

/* Callers tell these two by their addresses. */
extern const char JSON_ERROR_STOPPED[], JSON_ERROR_MEMORY[];

struct json_work {
    const struct pace *pace;
    const char *error;    /* a static text with its code; NULL: all is well */
    uint64_t memory_left; /* this limit is a node's own */
    uint64_t *kept_bytes; /* follows the memory that is taken; may be NULL */
    uint64_t done, unreported;
    uint64_t saved; /* the part of `unreported` that json_cache.h has made needless */
    uint64_t spent; /* all reported work that was not saved. Unlike `done`, it never begins anew */
    /* Rules version 12: a path has all escapes of JSON, an error names the encoding, and searches cost
     * less. */
    bool has_newer_rules;
    const uint8_t *fault;  /* where in a value or path the error is; NULL: it is no error of syntax */
    uint32_t line, column; /* of `fault`, from 1. A column is a character */
};

/* `pace` may be NULL, and `memory_bytes` UINT64_MAX. */
static inline struct json_work json_work_begin(const struct pace *pace, uint64_t memory_bytes)
{
    return (struct json_work){.pace = pace, .memory_left = memory_bytes};
}

/* All these return false once there is an error. */

static inline bool json_work_fail(struct json_work *work, const char *error)
{
    work->error = work->error != NULL ? work->error : error;
    return false;
}

/* For an error of syntax. Whoever has the whole text calls json_work_locate() afterwards. */
static inline bool json_work_fail_at(struct json_work *work, const char *error, const uint8_t *fault)
{
    work->fault = work->error != NULL ? work->fault : fault;
    return json_work_fail(work, error);
}

/* Finds line and column of the fault, if there is one. It must be in the text that begins here. */
void json_work_locate(struct json_work *work, const uint8_t *text);

bool json_work_report(struct json_work *work);

static inline bool json_work_add(struct json_work *work, uint64_t bytes)
{
    work->unreported += bytes;
    return work->unreported < PACE_SLICE ? work->error == NULL : json_work_report(work);
}

/* Before so much memory is taken; after it is freed. */
bool json_work_take(struct json_work *work, uint64_t bytes);
void json_work_give_back(struct json_work *work, uint64_t bytes);

/* As pace_sort(). */
bool json_work_sort(struct json_work *work, void *items, size_t count, size_t size,
                    int (*compare)(const void *, const void *));

#endif
