/* rate_meter.c: see rate_meter.h. */
#include "rate_meter.h"

#include <stddef.h>

void rate_meter_add(struct rate_meter *meter, uint64_t now_ms, uint64_t amount)
{
    const uint64_t part = now_ms / RATE_METER_PART_MS;
    if (meter->parts[part % RATE_METER_PARTS].part != part) {
        meter->parts[part % RATE_METER_PARTS].part = part;
        meter->parts[part % RATE_METER_PARTS].amount = 0;
    }
    meter->parts[part % RATE_METER_PARTS].amount += amount;
}

/* The present part is left out: it has only begun. */
uint64_t rate_meter_per_second(const struct rate_meter *meter, uint64_t now_ms)
{
    const uint64_t now = now_ms / RATE_METER_PART_MS;
    uint64_t amount = 0;
    for (size_t i = 0; i < RATE_METER_PARTS; i++) {
        const uint64_t part = meter->parts[i].part;
        if (part < now && now - part < RATE_METER_PARTS) {
            amount += meter->parts[i].amount;
        }
    }
    return amount * 1000 / ((RATE_METER_PARTS - 1) * RATE_METER_PART_MS);
}
