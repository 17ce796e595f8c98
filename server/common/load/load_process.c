/* load_process.c: see load_process.h. */
#include "load_process.h"

#include "minimum.h"

/* docs/troubleshooting.md has these limits. */
enum {
    MS_NS = 1000 * 1000,
    /* On any busy machine, a process waits often and briefly. A write wakes the leader about four times, so
     * such waits make it as slow as a disk that is named. */
    STARVED_PERCENT = 25,
    STARVED_WAIT_NS = 2500 * 1000,
    /* A limit stops the process for the rest of a period of 100 ms. The mean hides these few long waits. */
    THROTTLED_PERCENT = 10,
    STORM_PER_SECOND = 500,
};

uint64_t load_time_mean_ns(struct load_time time)
{
    return time.count == 0 ? 0 : time.ns / time.count;
}

void load_time_add(struct load_time *sum, struct load_time time)
{
    sum->count += time.count;
    sum->ns += time.ns;
}

/* ---- a process ---- */

void load_process_add(struct load_process *sum, const struct load_process *process)
{
    sum->memory_bytes = sum->span_ms == 0 ? process->memory_bytes : sum->memory_bytes;
    sum->span_ms += process->span_ms;
    sum->used_ns += process->used_ns;
    load_time_add(&sum->waits, process->waits);
    sum->throttled_ns += process->throttled_ns;
    sum->connections += process->connections;
}

uint64_t load_process_percent(const struct load_process *process, uint64_t ns)
{
    return ns / (MS_NS / 100) / max_u64(process->span_ms, 1);
}

uint64_t load_process_connections_per_second(const struct load_process *process)
{
    return process->connections * 1000 / max_u64(process->span_ms, 1);
}

/* A group may be throttled while this process has nothing to do. */
bool load_process_is_throttled(const struct load_process *process)
{
    return load_process_percent(process, min_u64(process->throttled_ns, process->waits.ns)) >=
           THROTTLED_PERCENT;
}

bool load_process_is_starved(const struct load_process *process)
{
    return load_process_is_throttled(process) ||
           (load_process_percent(process, process->waits.ns) >= STARVED_PERCENT &&
            load_time_mean_ns(process->waits) >= STARVED_WAIT_NS);
}

bool load_process_has_storm(const struct load_process *process)
{
    return load_process_connections_per_second(process) >= STORM_PER_SECOND;
}

/* ---- gateways ---- */

void load_gateway_add(struct load_gateway *sum, const struct load_gateway *gateway)
{
    load_process_add(&sum->process, &gateway->process);
    for (int i = 0; i < LOAD_GATEWAY_TIMES; i++) {
        load_time_add(&sum->times[i], gateway->times[i]);
    }
}

uint64_t load_gateway_delay_ns(const struct load_gateway *gateway)
{
    const struct load_time *times = gateway->times;

    return times[LOAD_GATEWAY_READ].count == 0 && times[LOAD_GATEWAY_WRITE].count == 0
               ? 0
               : load_time_mean_ns(times[LOAD_GATEWAY_QUEUE]) +
                     load_time_mean_ns(times[LOAD_GATEWAY_NETWORK]);
}

static int count_troubles(const struct load_gateway *gateway)
{
    return load_process_is_starved(&gateway->process) + load_process_has_storm(&gateway->process);
}

bool load_gateway_is_worse(const struct load_gateway *one, const struct load_gateway *other)
{
    return count_troubles(one) != count_troubles(other)
               ? count_troubles(one) > count_troubles(other)
               : load_gateway_delay_ns(one) > load_gateway_delay_ns(other);
}

void load_gateways_add(struct load_gateways *gateways, const struct load_gateway *gateway)
{
    struct load_gateway *best = &gateways->list[0];

    for (uint32_t i = 0; i < gateways->count; i++) {
        if (gateways->list[i].id == gateway->id) {
            load_gateway_add(&gateways->list[i], gateway);
            return;
        }
        best = load_gateway_is_worse(best, &gateways->list[i]) ? &gateways->list[i] : best;
    }
    if (gateways->count < LOAD_GATEWAYS_MAX) {
        gateways->list[gateways->count++] = *gateway;
    } else if (load_gateway_is_worse(gateway, best)) {
        *best = *gateway;
    }
}
