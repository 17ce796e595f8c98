/* command_statistics.h: what a node has counted of its commands, for INFO, LATENCY and SLOWLOG. Plain
 * data, filled by the replica.
 *
 * Counted are the commands that this node answered. Their time is what they themselves took of its
 * loop: to be run on the map, and to write the reply. A write's way through the log and over the
 * network, and the wait of a read until it may be answered, are not in it.
 *
 * Looking at the clock would take longer than some commands. Of calls in quick succession only every
 * sixteenth is timed, and stands for those before it. Whatever may take COMMAND_LATENCY_US is always timed;
 * and so is every call while the slow log or LATENCY wants quicker ones.
 */
#ifndef COMMAND_STATISTICS_H
#define COMMAND_STATISTICS_H

#include "byte_buffer.h"
#include "client_info.h"
#include "command.h"
#include "time_histogram.h"

enum {
    COMMAND_ERROR_CODES_MAX = 64,
    COMMAND_ERROR_CODE_BYTES_MAX = 32,
    COMMAND_LATENCY_US = 10000, /* the default of latency-monitor-threshold */
    COMMAND_LATENCIES_MAX = 128,
};

enum { COMMAND_TIMED_EVERY = 16 };

/* Quick calls are sampled: one that is timed stands for the untimed ones before it. */
struct command_sampling {
    uint64_t timed_ms; /* when one was timed last */
    uint32_t untimed;
    uint32_t quick_ns; /* of the last one that was timed, and not long */
};

struct command_count {
    uint64_t calls;
    struct command_sampling sampling;
    struct command_sampling sampling_elsewhere; /* of calls that count at another node */
    uint64_t rejected;           /* refused before they ran: wrong arguments, sent to another node ... */
    uint64_t failed;             /* ran, and answered an error */
    struct time_histogram times; /* of all calls but the `untimed` last ones */
    /* Reads and writes that were carried out for clients, and how long these waited for their answers. The
     * histogram has the first `measured` ones: see server/replica/session/queue/answer_times.c. */
    uint64_t answered, measured;
    struct time_histogram answer_times;
};

struct command_error_count {
    char code[COMMAND_ERROR_CODE_BYTES_MAX]; /* "ERR", "MOVED"; scripts may have others, of any bytes */
    uint64_t count, count_before;
};

struct command_slow {
    uint64_t id; /* from 0 on, never used again */
    /* Its id behind a gateway: its Unix time in microseconds. 0: it is what a script did at another node,
     * which has the script itself. */
    uint64_t cluster_id;
    uint64_t unix_ms, microseconds;
    struct byte_buffer arguments; /* shortened, as the array of a reply */
    char address[CLIENT_ADDRESS_BYTES_MAX];
    char client_name[CLIENT_NAME_BYTES_MAX];
};

struct command_slow_log {
    uint64_t end;   /* the next one's id; number n is at items[n % room] */
    uint64_t begin; /* those before were forgotten by SLOWLOG RESET, or for want of room */
    uint64_t last_cluster_id;
    uint32_t room;
    struct command_slow *items;
};

struct command_latency {
    uint64_t unix_ms, microseconds;
};

/* All is counted since the start. `before` is the part of it from before the last CONFIG RESETSTAT, which
 * INFO and LATENCY do not show. */
struct command_statistics {
    struct command_count *counts[COMMAND_NUMBERS_MAX]; /* by command_number(); NULL: none yet */
    struct command_count *counts_before[COMMAND_NUMBERS_MAX];
    uint32_t errors_count;
    struct command_error_count errors[COMMAND_ERROR_CODES_MAX];
    struct command_slow_log slow_log;
    uint64_t latency_end;    /* number n is at latencies[n % COMMAND_LATENCIES_MAX] */
    uint64_t latency_begin;  /* those before were forgotten by LATENCY RESET */
    uint64_t latency_max_us; /* of all since then */
    struct command_latency latencies[COMMAND_LATENCIES_MAX];
};

#endif
