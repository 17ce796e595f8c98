/* metric_series.h: metrics that have several values, told apart by labels. For metrics.c. */
#ifndef METRIC_SERIES_H
#define METRIC_SERIES_H

#include "byte_buffer.h"
#include "node_view.h"

/* Each writes all lines of the metric `name`, but HELP and TYPE; none, if there is nothing to tell. */
typedef void metric_series(struct byte_buffer *text, const char *name, const struct node_view *node);

#define METRIC_ROW(...)
#define METRIC_SERIES(kind, function, ...) metric_series function;
#include "metric_rows.h"
#undef METRIC_ROW
#undef METRIC_SERIES

#endif
