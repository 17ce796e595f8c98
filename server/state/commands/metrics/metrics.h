/* metrics.h: the numbers of a node, from one table (metric_rows.h), for INFO and for Prometheus. */
#ifndef METRICS_H
#define METRICS_H

#include "byte_buffer.h"
#include "node_view.h"

#include <stdint.h>

enum metric {
#define METRIC_ROW(id, ...) METRIC_##id,
#define METRIC_SERIES(...)
#include "metric_rows.h"
#undef METRIC_ROW
#undef METRIC_SERIES
    METRICS_COUNT
};

/* As INFO shows it, in the unit of its row: CONFIG RESETSTAT sets some counters back. */
int64_t metric_for_info(enum metric metric, const struct node_view *node);

/* Adds all of them, in Prometheus' text format, version 0.0.4. Counters go on over CONFIG RESETSTAT. */
void metrics_write(struct byte_buffer *text, const struct node_view *node);

#endif
