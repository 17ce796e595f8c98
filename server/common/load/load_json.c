/* load_json.c: see load_json.h. */
#include "load_json.h"

#include "allocate.h"
#include "load_causes.h"
#include "load_history.h"
#include "load_names.h"
#include "minimum.h"

#include <stdlib.h>

static void write_causes(struct json_text *json, const struct node_view *view)
{
    struct load_causes *causes = allocate(sizeof *causes);

    load_causes_find(causes, view);
    json_text_add_text(json, "summary", causes->list[0].text);
    json_text_open(json, "causes", '[');
    for (uint32_t i = 0; i < causes->count; i++) {
        json_text_open(json, NULL, '{');
        json_text_add_text(json, "code", causes->list[i].code);
        json_text_add_text(json, "text", causes->list[i].text);
        json_text_close(json, '}');
    }
    json_text_close(json, ']');
    free(causes);
}

static void write_time(struct json_text *json, const char *name, struct load_time time)
{
    json_text_add_known(json, name, time.count > 0, load_time_mean_ns(time) / 1000);
}

static void write_process(struct json_text *json, const struct load_process *process)
{
    const bool is_known = process->span_ms > 0;

    json_text_add_known(json, "cpu_percent", is_known, load_process_percent(process, process->used_ns));
    json_text_add_known(json, "cpu_wait_percent", is_known && process->waits.count > 0,
                        min_u64(100, load_process_percent(process, process->waits.ns)));
    json_text_add_known(json, "memory_bytes", is_known, process->memory_bytes);
    json_text_add_known(json, "connections_per_second", is_known,
                        load_process_connections_per_second(process));
}

static void write_gateways(struct json_text *json, const struct node_view *view)
{
    static const char *const TIMES[LOAD_GATEWAY_TIMES] = {"read", "write", "queue", "network"};
    const struct load_summary *recent = load_history_sum(view->load, LOAD_RECENT);

    json_text_open(json, "gateways", '[');
    for (uint32_t i = 0; i < recent->gateways_count && i < LOAD_TOP; i++) {
        const struct load_of_gateway *gateway = &recent->gateways[i];

        json_text_open(json, NULL, '{');
        json_text_add_text(json, "name", gateway->sum.name);
        json_text_add_number(json, "node", gateway->node_id);
        json_text_open(json, "times_us", '{');
        for (int time = 0; time < LOAD_GATEWAY_TIMES; time++) {
            write_time(json, TIMES[time], gateway->sum.times[time]);
        }
        json_text_close(json, '}');
        write_process(json, &gateway->sum.process);
        json_text_close(json, '}');
    }
    json_text_close(json, ']');
}

static void write_nodes(struct json_text *json, const struct node_view *view)
{
    const struct load_summary *recent = load_history_sum(view->load, LOAD_RECENT);

    json_text_open(json, "nodes", '[');
    for (const struct node_view_member *member = node_view_next_member(view, 0); member != NULL;
         member = node_view_next_member(view, member->node_id)) {
        const struct load_of_node *node = load_summary_find(recent, member->node_id);

        json_text_open(json, NULL, '{');
        json_text_add_number(json, "id", member->node_id);
        json_text_add_bool(json, "is_leader", member->is_leader);
        json_text_add_bool(json, "reports", node != NULL);
        json_text_open(json, "stages_us", '{');
        for (enum load_stage stage = 0; stage < STAGES_COUNT; stage++) {
            write_time(json, load_stage_name(stage),
                       node == NULL ? (struct load_time){0} : node->sum.stages[stage]);
        }
        json_text_close(json, '}');
        write_process(json, node == NULL ? &(struct load_process){0} : &node->sum.process);
        json_text_close(json, '}');
    }
    json_text_close(json, ']');
}

static void write_part(struct json_text *json, const char *name, struct argument part)
{
    if (part.bytes == NULL) {
        json_text_add_null(json, name);
    } else {
        json_text_add_bytes(json, name, (const char *)part.bytes, part.size);
    }
}

static void write_row(struct json_text *json, const struct node_view *view, enum load_kind kind,
                      const struct load_row *row)
{
    const struct load_parts parts = load_names_split(view, kind, &row->name);
    const struct load_label label = load_names_label(view, kind, &row->name);

    json_text_open(json, NULL, '{');
    json_text_add_text(json, "label", label.text);
    write_part(json, "name", parts.name);
    if (kind == LOAD_KEYS) {
        json_text_add_known(json, "database", parts.name.bytes != NULL, row->name.database);
    } else if (kind != LOAD_COMMANDS) {
        write_part(json, "user", parts.user);
    }
    if (kind == LOAD_CLIENTS) {
        write_part(json, "host", parts.host);
    }
    json_text_add_number(json, "calls", row->amount.of[LOAD_CALLS]);
    json_text_add_number(json, "time_us", row->amount.of[LOAD_NS] / 1000);
    json_text_add_number(json, "bytes", row->amount.of[LOAD_BYTES]);
    json_text_close(json, '}');
}

void load_json_write(struct json_text *json, const char *name, const struct node_view *view)
{
    static const char *const KINDS[LOAD_KINDS_COUNT] = {"commands", "scripts", "keys", "clients"};
    static const char *const ORDERS[LOAD_MEASURES_COUNT] = {"by_calls", "by_time", "by_bytes"};
    const struct load_summary *minute = load_history_sum(view->load, LOAD_MINUTE);

    json_text_open(json, name, '{');
    write_causes(json, view);
    write_nodes(json, view);
    write_gateways(json, view);
    json_text_add_number(json, "span_ms", minute->span_ms);
    for (enum load_kind kind = 0; kind < LOAD_KINDS_COUNT; kind++) {
        json_text_open(json, KINDS[kind], '{');
        for (enum load_measure measure = 0; measure < LOAD_MEASURES_COUNT; measure++) {
            const struct load_top top = load_table_top(&minute->tables[kind], measure);

            json_text_open(json, ORDERS[measure], '[');
            for (uint32_t i = 0; i < top.count; i++) {
                write_row(json, view, kind, top.rows[i]);
            }
            json_text_close(json, ']');
        }
        json_text_close(json, '}');
    }
    json_text_close(json, '}');
}
