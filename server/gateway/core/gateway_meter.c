/* gateway_meter.c: measures the time that applications see, and tells the node once a second.
 *
 * A request is timed from its arrival at this machine until its flight's replies leave. A gateway without a
 * processor does not see requests arrive, so the kernel is asked. That costs a system call, so only some
 * inputs are timed: the more have come in this second, the fewer. Each stands for those that were skipped.
 *
 * Only reads and writes of data count. Blocking commands do not, nor what has waited behind them.
 */
#include "gateway_internal.h"
#include "load_report.h"

enum {
    REPORT_MS = 1000,
    INPUTS_PER_SKIP = 4, /* so 1,000 inputs give about 40 samples, and 100,000 about 80 */
};

/* The number varies, or some request of a regular series might never be timed. */
static uint64_t draw_weight(struct gateway_meter *meter, uint64_t now_ns)
{
    const uint64_t weight = meter->skips + 1;
    const uint64_t random = now_ns * UINT64_C(0x9e3779b97f4a7c15) >> 32;
    meter->inputs_count += weight;
    meter->skips_left = meter->skips = random % (meter->inputs_count / INPUTS_PER_SKIP + 1);
    return weight;
}

static void note_time(struct gateway *gateway, enum load_gateway_time kind, uint64_t weight, uint64_t ns)
{
    load_time_add(&gateway->meter.load.times[kind], (struct load_time){weight, weight * ns});
}

void meter_time_input(struct gateway_lane *lane)
{
    struct gateway *gateway = lane->gateway;
    const bool is_timed = lane->timing.arrived_ns != 0, is_idle = !flight_is_on(&lane->flight);
    if (gateway->io.clock_ns == NULL || (is_timed && !is_idle)) {
        return;
    }
    /* If it is timed already, this is the rest of a request. The application's own pause does not count. */
    const uint64_t now_ns = gateway->io.clock_ns(gateway->io.context);
    const uint64_t age_ns = gateway->io.input_age_ns(lane->connection);
    const uint64_t weight = is_timed ? lane->timing.weight : draw_weight(&gateway->meter, now_ns);
    lane->timing = (struct lane_timing){
        .arrived_ns = now_ns - age_ns, .offset = lane->order.received_bytes, .weight = weight};
    if (is_idle) { /* otherwise the gateway may have chosen not to read */
        note_time(gateway, LOAD_GATEWAY_QUEUE, lane->timing.weight, age_ns);
    }
}

void meter_note_flight(struct gateway_lane *lane)
{
    const struct flight *flight = &lane->flight;
    const unsigned traits = flight->requests[flight->head.count - 1].traits;
    if ((traits & REQUEST_BLOCKS) == 0 &&
        lane->order.received_bytes - byte_buffer_size(&lane->input) <= lane->timing.offset) {
        return; /* it is in a later flight */
    }
    if ((traits & (REQUEST_BLOCKS | REQUEST_IS_SILENT)) == 0 &&
        (flight->has_write || (traits & (REQUEST_MAY_BE_LOGGED | REQUEST_IS_EXEC)) != 0)) {
        lane->timing.is_answered = true;
        lane->timing.is_write = flight->has_write;
    } else {
        lane->timing = (struct lane_timing){0};
    }
}

void meter_note_sent(struct gateway_lane *lane)
{
    struct gateway *gateway = lane->gateway;
    note_time(gateway, lane->timing.is_write ? LOAD_GATEWAY_WRITE : LOAD_GATEWAY_READ, lane->timing.weight,
              gateway->io.clock_ns(gateway->io.context) - lane->timing.arrived_ns);
    lane->timing = (struct lane_timing){0};
}

static void write_facts(const struct gateway *gateway, struct byte_buffer *ping)
{
    struct gateway_facts facts = {.is_lost_at_restart = probe_is_lost_at_restart(gateway)};
    if (gateway->io.list_cas != NULL) {
        gateway_facts_set_user(&facts, gateway->options.user[0] == '\0' ? "default" : gateway->options.user);
        gateway->io.list_cas(gateway->io.context, &facts);
        load_report_write_facts(ping, &facts);
    }
}

void meter_write_ping(struct gateway *gateway, struct byte_buffer *ping)
{
    struct gateway_meter *meter = &gateway->meter;
    if (gateway->io.clock_ns == NULL) {
        return;
    }
    byte_buffer_append(ping, &(uint64_t){gateway->io.clock_ns(gateway->io.context)}, sizeof(uint64_t));
    if (gateway->now_ms >= meter->report_ms) {
        gateway->io.measure_process(gateway->io.context, &meter->load.process);
        load_report_write_gateway(ping, &meter->load);
        write_facts(gateway, ping);
        meter->skips -= meter->skips_left; /* the next input is timed, for the load may have fallen */
        *meter = (struct gateway_meter){.skips = meter->skips, .report_ms = gateway->now_ms + REPORT_MS};
    }
}

void meter_take_echo(struct gateway *gateway, struct argument rest)
{
    uint64_t echo_ns;
    if (gateway->io.clock_ns != NULL && frame_take_fixed(&rest, &echo_ns, sizeof echo_ns)) {
        const uint64_t now_ns = gateway->io.clock_ns(gateway->io.context);
        note_time(gateway, LOAD_GATEWAY_NETWORK, 1, now_ns > echo_ns ? now_ns - echo_ns : 0);
    }
}
