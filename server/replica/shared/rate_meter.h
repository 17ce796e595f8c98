/* rate_meter.h: how much there was a second lately: requests, bytes. */
#ifndef RATE_METER_H
#define RATE_METER_H

#include <stdint.h>

enum { RATE_METER_PARTS = 16, RATE_METER_PART_MS = 100 };

/* All 0 is a new one. Each part of the time has its place by its number modulo RATE_METER_PARTS. */
struct rate_meter {
    struct {
        uint64_t part, amount;
    } parts[RATE_METER_PARTS];
};

void rate_meter_add(struct rate_meter *meter, uint64_t now_ms, uint64_t amount);
uint64_t rate_meter_per_second(const struct rate_meter *meter, uint64_t now_ms);

#endif
