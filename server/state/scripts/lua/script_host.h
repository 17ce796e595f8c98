/* script_host.h: what a script needs of the world: functions of whoever runs it. */
#ifndef SCRIPT_HOST_H
#define SCRIPT_HOST_H

#include "reply.h"
#include "resp_parser.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { SCRIPT_STEPS_BETWEEN_QUESTIONS = 1000 }; /* see may_go_on */

enum script_log_level { SCRIPT_LOG_DEBUG, SCRIPT_LOG_VERBOSE, SCRIPT_LOG_NOTICE, SCRIPT_LOG_WARNING };

enum script_verdict {
    SCRIPT_GOES_ON,
    SCRIPT_TIMED_OUT, /* it ran for too long */
    SCRIPT_KILLED,    /* by SCRIPT KILL or FUNCTION KILL */
};

/* redis.call() or redis.pcall(). */
struct script_call {
    const struct argument *arguments; /* [0] is the command's name; they live as long as the call */
    uint32_t arguments_count;
    bool read_only;      /* EVAL_RO and the like, or the flag no-writes */
    struct reply *reply; /* where the answer goes, an error too: exactly one */
};

struct script_host {
    void *context; /* handed to each function */
    /* Asked before a script or a function runs, with its flags (script_flags.h). An error that is answered in
     * its place, or NULL. May be NULL. */
    const char *(*refuses)(void *context, uint32_t flags);
    void (*call)(void *context, const struct script_call *call);
    /* Asked at least every SCRIPT_STEPS_BETWEEN_QUESTIONS steps, with the number of steps since the run
     * began. A step takes some nanoseconds. On values of many megabytes it may take milliseconds, so the host
     * is asked sooner then. */
    enum script_verdict (*may_go_on)(void *context, uint64_t steps);
    /* Of one run: its tables, strings and code. The process can need four times as much for it, with what is
     * free between them, the reply, and what is being encoded. */
    uint64_t memory_bytes_max;
    uint64_t reply_bytes_max; /* of the value that a script returns */
    const char *time_over;    /* told of a run that took too long; NULL: that it did */
    /* os.clock(): nanoseconds since some moment; NULL: there is no clock */
    uint64_t (*clock_ns)(void *context);
    /* Processor time since some moment, which limits the loading of a library; NULL: it is not counted */
    uint64_t (*used_ns)(void *context);
    /* redis.acl_check_cmd(): whether the client may run a command that there is; NULL: it may. */
    bool (*allows)(void *context, const struct argument *arguments, uint32_t count);
    /* redis.log(); NULL: nobody listens */
    void (*log)(void *context, enum script_log_level level, const char *text, size_t size);
};

#endif
