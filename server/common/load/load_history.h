/* load_history.h: the reports of all members for the last minute. They are added up only for those who
 * ask. */
#ifndef LOAD_HISTORY_H
#define LOAD_HISTORY_H

#include "load_report.h"
#include "node_view.h"

enum { LOAD_RECENT_SECONDS = 10, LOAD_MINUTE_SECONDS = 60 };

enum load_window {
    LOAD_RECENT, /* for times and causes */
    LOAD_MINUTE,
    LOAD_SINCE_RESET, /* the minute, without what came before HOTKEYS RESET */
    LOAD_WINDOWS_COUNT,
};

struct load_of_node {
    uint64_t node_id;
    struct load_times sum;
    /* For each stage, its means in the newest seconds that had one; the lowest first. */
    struct load_means {
        uint32_t count;
        uint64_t ns[LOAD_RECENT_SECONDS];
    } means[STAGES_COUNT];
};

struct load_of_gateway {
    uint64_t node_id; /* that has reported it last */
    struct load_gateway sum;
    struct load_means delays; /* see load_gateway_delay_ns() */
};

enum { LOAD_SUMMARY_GATEWAYS_MAX = NODE_VIEW_MEMBERS_MAX * LOAD_GATEWAYS_MAX };

struct load_summary {
    uint64_t span_ms;                           /* at least 1 */
    struct load_table tables[LOAD_KINDS_COUNT]; /* only their top rows */
    uint32_t nodes_count;
    struct load_of_node nodes[NODE_VIEW_MEMBERS_MAX];
    uint32_t gateways_count, gateways_capacity; /* only for LOAD_RECENT */
    struct load_of_gateway *gateways;           /* the worst first */
};

/* {0} is empty. */
struct load_history {
    struct load_heard *newest;
    uint64_t reset_ms;
    struct load_summary *summaries[LOAD_WINDOWS_COUNT]; /* NULL: not asked for since the last change */
};

void load_history_add(struct load_history *history, uint64_t node_id, uint64_t now_ms,
                      struct argument report);
void load_history_reset_keys(struct load_history *history, uint64_t now_ms);
/* Valid until the history changes. */
const struct load_summary *load_history_sum(struct load_history *history, enum load_window window);
/* The same. NULL: the node's last report has none of that gateway. */
const struct gateway_facts *load_history_find_facts(const struct load_history *history, uint64_t node_id,
                                                    uint32_t gateway_id);
void load_history_deinit(struct load_history *history);

/* NULL: it has sent no report. */
const struct load_of_node *load_summary_find(const struct load_summary *summary, uint64_t node_id);

#endif
