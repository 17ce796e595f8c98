/* load_process.h: what a node or a gateway has got of the machine in some time, and how fast a gateway
 * was. */
#ifndef LOAD_PROCESS_H
#define LOAD_PROCESS_H

#include "gateway_frames.h"

#include <stdbool.h>
#include <stdint.h>

struct load_time {
    uint64_t count, ns;
};

struct load_process {
    uint64_t span_ms;       /* 0: nothing is known */
    uint64_t used_ns;       /* of processors, by all threads */
    struct load_time waits; /* the loop's thread was ready to run, and had no processor */
    uint64_t throttled_ns;  /* by the limits of its control groups */
    uint64_t connections;   /* that clients have opened, refused ones included */
    uint64_t memory_bytes;  /* resident, at the end */
};

/* Reports have them in this order. */
enum load_gateway_time {
    LOAD_GATEWAY_READ, /* from a request's arrival at the gateway's machine until its reply leaves */
    LOAD_GATEWAY_WRITE,
    LOAD_GATEWAY_QUEUE,   /* the part of that before the gateway reads it */
    LOAD_GATEWAY_NETWORK, /* a round trip to its node */
    LOAD_GATEWAY_TIMES,
};

struct load_gateway {
    struct load_process process;
    struct load_time times[LOAD_GATEWAY_TIMES];
    /* Its node adds these: */
    uint32_t id;
    char name[GATEWAY_NAME_BYTES_MAX];
};

/* A node reports so many. */
enum { LOAD_GATEWAYS_MAX = 16 };

struct load_gateways {
    uint32_t count;
    struct load_gateway list[LOAD_GATEWAYS_MAX];
    struct argument facts; /* borrowed: of these and other gateways, as load_report_write_facts() has them */
};

/* 0: there was none. */
uint64_t load_time_mean_ns(struct load_time time);
void load_time_add(struct load_time *sum, struct load_time time);

/* The sum keeps its own `memory_bytes`, unless it is empty. */
void load_process_add(struct load_process *sum, const struct load_process *process);
/* Of its time. 100 is one processor. */
uint64_t load_process_percent(const struct load_process *process, uint64_t ns);
uint64_t load_process_connections_per_second(const struct load_process *process);
/* It waits for a processor so often and so long that requests are slow. */
bool load_process_is_starved(const struct load_process *process);
/* ... and the limit of a control group is why. */
bool load_process_is_throttled(const struct load_process *process);
bool load_process_has_storm(const struct load_process *process);

void load_gateway_add(struct load_gateway *sum, const struct load_gateway *gateway);
/* What it adds to each request. 0: there were none. */
uint64_t load_gateway_delay_ns(const struct load_gateway *gateway);
/* It is of more interest to somebody who looks for the cause of slow requests. */
bool load_gateway_is_worse(const struct load_gateway *one, const struct load_gateway *other);
/* A list that is full keeps the worst ones. */
void load_gateways_add(struct load_gateways *gateways, const struct load_gateway *gateway);

#endif
