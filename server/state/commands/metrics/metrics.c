/* metrics.c: see metrics.h. The format is https://prometheus.io/docs/instrumenting/exposition_formats/ */
#include "metrics.h"

#include "command_text.h"
#include "metric_series.h"
#include "votes.h"

#include <assert.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdlib.h>

enum metric_kind { GAUGE, COUNTER, HISTOGRAM };
static const char *const KINDS[] = {[GAUGE] = "gauge", [COUNTER] = "counter", [HISTOGRAM] = "histogram"};

enum metric_unit { PLAIN, MILLISECONDS, MICROSECONDS };

/* ---- the table ---- */

#define COUNTED(field) (node->counts.field - before->field)
#define METRIC_ROW(id, kind, unit, value, ...)                                                               \
    static int64_t get_##id(const struct node_view *node, const struct node_view_counts *before)             \
    {                                                                                                        \
        (void)before;                                                                                        \
        return (int64_t)(value);                                                                             \
    }
#define METRIC_SERIES(...)
#include "metric_rows.h"
#undef METRIC_ROW
#undef METRIC_SERIES

struct row {
    enum metric_kind kind;
    enum metric_unit unit;
    const char *name, *help;
    /* One of them: */
    int64_t (*get)(const struct node_view *node, const struct node_view_counts *before);
    metric_series *write;
};

static const struct row ROWS[] = {
#define METRIC_ROW(id, kind, unit, value, name, help) {kind, unit, "kvd_" name, help, get_##id, NULL},
#define METRIC_SERIES(kind, function, name, help)     {kind, PLAIN, "kvd_" name, help, NULL, function},
#include "metric_rows.h"
#undef METRIC_ROW
#undef METRIC_SERIES
};

/* ---- INFO ---- */

int64_t metric_for_info(enum metric metric, const struct node_view *node)
{
    switch (metric) {
#define METRIC_ROW(id, ...)                                                                                  \
    case METRIC_##id:                                                                                        \
        return get_##id(node, &node->counts_before);
#define METRIC_SERIES(...)
#include "metric_rows.h"
#undef METRIC_ROW
#undef METRIC_SERIES
    case METRICS_COUNT:
        break;
    }
    abort();
}

/* ---- Prometheus ---- */

static void append_value(struct byte_buffer *text, enum metric_unit unit, int64_t value)
{
    const char *sign = value < 0 ? "-" : "";
    const uint64_t size = value < 0 ? 0 - (uint64_t)value : (uint64_t)value;
    switch (unit) {
    case PLAIN:
        command_text_append(text, "%s%" PRIu64 "\n", sign, size);
        return;
    case MILLISECONDS:
        command_text_append(text, "%s%" PRIu64 ".%03" PRIu64 "\n", sign, size / 1000, size % 1000);
        return;
    case MICROSECONDS:
        command_text_append(text, "%s%" PRIu64 ".%06" PRIu64 "\n", sign, size / 1000000, size % 1000000);
        return;
    }
    abort();
}

void metrics_write(struct byte_buffer *text, const struct node_view *node)
{
    static const struct node_view_counts NOTHING;
    for (size_t i = 0; i < sizeof ROWS / sizeof ROWS[0]; i++) {
        const struct row *row = &ROWS[i];
        command_text_append(text, "# HELP %s %s.\n# TYPE %s %s\n", row->name, row->help, row->name,
                            KINDS[row->kind]);
        if (row->write != NULL) {
            row->write(text, row->name, node);
        } else {
            command_text_append(text, "%s ", row->name);
            append_value(text, row->unit, row->get(node, &NOTHING));
        }
    }
}
