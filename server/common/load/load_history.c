/* load_history.c: see load_history.h. */
#include "load_history.h"

#include "allocate.h"
#include "minimum.h"

#include <stdlib.h>
#include <string.h>

enum { SECOND_MS = 1000, REPORTS_MAX = LOAD_MINUTE_SECONDS * NODE_VIEW_MEMBERS_MAX };

struct load_heard {
    struct load_heard *older;
    uint64_t node_id, heard_ms;
    uint32_t facts_count; /* only the newest report of a node has any */
    struct gateway_facts *facts;
    size_t size;
    uint8_t bytes[];
};

static void drop_summaries(struct load_history *history)
{
    for (int window = 0; window < LOAD_WINDOWS_COUNT; window++) {
        for (int kind = 0; history->summaries[window] != NULL && kind < LOAD_KINDS_COUNT; kind++) {
            load_table_clear(&history->summaries[window]->tables[kind]);
        }
        if (history->summaries[window] != NULL) {
            free(history->summaries[window]->gateways);
        }
        free(history->summaries[window]);
        history->summaries[window] = NULL;
    }
}

static void drop_from(struct load_heard **link)
{
    while (*link != NULL) {
        struct load_heard *heard = *link;

        *link = heard->older;
        free(heard->facts);
        free(heard);
    }
}

static struct load_heard *find_newest(struct load_heard *heard, uint64_t node_id)
{
    while (heard != NULL && heard->node_id != node_id) {
        heard = heard->older;
    }
    return heard;
}

static void read_facts(struct load_heard *heard)
{
    struct load_heard *before = find_newest(heard->older, heard->node_id);
    struct load_gateways gateways = {0};
    struct gateway_facts facts;
    uint32_t capacity = 0;

    if (before != NULL) {
        free(before->facts);
        before->facts = NULL;
        before->facts_count = 0;
    }
    (void)load_report_read((struct argument){heard->bytes, heard->size}, NULL, &gateways);
    while (heard->facts_count < NODE_VIEW_GATEWAYS_MAX && load_report_take_facts(&gateways.facts, &facts)) {
        heard->facts = allocate_reserve(heard->facts, &capacity, heard->facts_count + 1, sizeof facts);
        heard->facts[heard->facts_count++] = facts;
    }
}

const struct gateway_facts *load_history_find_facts(const struct load_history *history, uint64_t node_id,
                                                    uint32_t gateway_id)
{
    const struct load_heard *heard = find_newest(history->newest, node_id);

    for (uint32_t i = 0; heard != NULL && i < heard->facts_count; i++) {
        if (heard->facts[i].id == gateway_id) {
            return &heard->facts[i];
        }
    }
    return NULL;
}

void load_history_add(struct load_history *history, uint64_t node_id, uint64_t now_ms, struct argument report)
{
    if (report.size == 0 || report.size > LOAD_REPORT_BYTES_MAX) {
        return;
    }
    struct load_heard *heard = allocate(sizeof *heard + report.size), **link = &heard->older;
    *heard = (struct load_heard){
        .older = history->newest, .node_id = node_id, .heard_ms = now_ms, .size = report.size};
    memcpy(heard->bytes, report.bytes, report.size);
    history->newest = heard;
    read_facts(heard);
    for (int count = 1; *link != NULL && count < REPORTS_MAX &&
                        (now_ms - (*link)->heard_ms) / SECOND_MS < LOAD_MINUTE_SECONDS;
         count++) {
        link = &(*link)->older;
    }
    drop_from(link);
    drop_summaries(history);
}

/* The reports of the next second still have calls from before. */
void load_history_reset_keys(struct load_history *history, uint64_t now_ms)
{
    history->reset_ms = now_ms + SECOND_MS;
    drop_summaries(history);
}

void load_history_deinit(struct load_history *history)
{
    drop_from(&history->newest);
    drop_summaries(history);
}

/* ---- sums ---- */

static uint32_t find_place(const struct load_summary *summary, uint64_t node_id)
{
    uint32_t place = 0;

    while (place < summary->nodes_count && summary->nodes[place].node_id != node_id) {
        place++;
    }
    return place;
}

const struct load_of_node *load_summary_find(const struct load_summary *summary, uint64_t node_id)
{
    const uint32_t place = find_place(summary, node_id);

    return place < summary->nodes_count ? &summary->nodes[place] : NULL;
}

static void add_mean(struct load_means *means, struct load_time time)
{
    if (time.count > 0 && means->count < LOAD_RECENT_SECONDS) {
        uint32_t at = means->count++;

        for (; at > 0 && means->ns[at - 1] > time.ns / time.count; at--) {
            means->ns[at] = means->ns[at - 1];
        }
        means->ns[at] = time.ns / time.count;
    }
}

static void add_gateway(struct load_summary *summary, uint64_t node_id, const struct load_gateway *gateway)
{
    const uint64_t delay_ns = load_gateway_delay_ns(gateway);
    uint32_t place = 0;

    while (place < summary->gateways_count && summary->gateways[place].sum.id != gateway->id) {
        place++;
    }
    if (place == LOAD_SUMMARY_GATEWAYS_MAX) {
        return;
    }
    if (place < summary->gateways_count) {
        load_gateway_add(&summary->gateways[place].sum, gateway);
    } else {
        summary->gateways = allocate_reserve(summary->gateways, &summary->gateways_capacity, place + 1,
                                             sizeof *summary->gateways);
        summary->gateways[summary->gateways_count++] =
            (struct load_of_gateway){.node_id = node_id, .sum = *gateway};
    }
    add_mean(&summary->gateways[place].delays, (struct load_time){delay_ns > 0, delay_ns});
}

static void sort_gateways(struct load_summary *summary)
{
    for (uint32_t i = 1; i < summary->gateways_count; i++) {
        const struct load_of_gateway next = summary->gateways[i];
        uint32_t at = i;

        for (; at > 0 && load_gateway_is_worse(&next.sum, &summary->gateways[at - 1].sum); at--) {
            summary->gateways[at] = summary->gateways[at - 1];
        }
        summary->gateways[at] = next;
    }
}

static uint64_t length_ms(enum load_window window)
{
    return (uint64_t)SECOND_MS * (window == LOAD_RECENT ? LOAD_RECENT_SECONDS : LOAD_MINUTE_SECONDS);
}

/* Reports that were held up arrive together. So each node's own count of time limits them too. */
static void add_report(struct load_summary *summary, const struct load_heard *heard, enum load_window window)
{
    const uint32_t place = find_place(summary, heard->node_id);

    if (place == NODE_VIEW_MEMBERS_MAX ||
        summary->nodes[place].sum.span_ms + SECOND_MS / 2 >= length_ms(window)) {
        return;
    }
    struct load_of_node *node = &summary->nodes[place];
    struct load_gateways gateways = {0};
    const struct load_times times =
        load_report_read((struct argument){heard->bytes, heard->size}, summary->tables, &gateways);
    summary->nodes_count += place == summary->nodes_count;
    node->node_id = heard->node_id;
    node->sum.span_ms += times.span_ms;
    summary->span_ms = max_u64(summary->span_ms, node->sum.span_ms);
    for (int i = 0; i < STAGES_COUNT; i++) {
        load_time_add(&node->sum.stages[i], times.stages[i]);
        add_mean(&node->means[i], times.stages[i]);
    }
    load_process_add(&node->sum.process, &times.process);
    for (uint32_t i = 0; i < gateways.count && window == LOAD_RECENT; i++) {
        add_gateway(summary, heard->node_id, &gateways.list[i]);
    }
}

const struct load_summary *load_history_sum(struct load_history *history, enum load_window window)
{
    const uint64_t since_ms = window == LOAD_SINCE_RESET ? history->reset_ms : 0;

    if (history->summaries[window] != NULL) {
        return history->summaries[window];
    }
    struct load_summary *summary = history->summaries[window] = allocate_zeroed(1, sizeof *summary);
    summary->span_ms = 1;
    for (const struct load_heard *heard = history->newest;
         heard != NULL && heard->heard_ms > since_ms &&
         history->newest->heard_ms - heard->heard_ms < length_ms(window);
         heard = heard->older) {
        add_report(summary, heard, window);
    }
    sort_gateways(summary);
    for (int kind = 0; kind < LOAD_KINDS_COUNT; kind++) {
        load_table_drop_uncertain(&summary->tables[kind]);
        load_table_keep_top(&summary->tables[kind]);
    }
    return summary;
}
