/* status_json.c: see status_json.h. */
#include "status_json.h"

#include "json_text.h"
#include "load_json.h"
#include "queue_names.h"
#include "votes.h"

#include <stdio.h>
#include <string.h>

enum { VITALS_AGE_MS_MAX = 5000 }; /* members tell them every second */

/* "host:port", with brackets if the host has colons; "": not known yet. */
static void format_address(const char *host, uint16_t port, char to[NODE_HOST_BYTES_MAX + 16])
{
    to[0] = '\0';
    if (port != 0) {
        (void)snprintf(to, NODE_HOST_BYTES_MAX + 16, strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host,
                       port);
    }
}

static void write_problems(struct json_text *json, const struct judgement *judgement)
{
    json_text_open(json, "problems", '[');
    for (uint32_t i = 0; i < judgement->problems_count; i++) {
        const struct judgement_problem *problem = &judgement->problems[i];
        json_text_open(json, NULL, '{');
        json_text_add_text(json, "severity", problem->is_critical ? "critical" : "warning");
        judgement_write_problem(json, problem);
        json_text_close(json, '}');
    }
    json_text_close(json, ']');
}

static const char *name_role(const struct node_view *view, const struct node_view_member *member)
{
    const bool stays =
        !view->formed || (strcmp(member->kind, "outgoing") != 0 && strcmp(member->kind, "none") != 0);
    return member->is_leader                      ? "leader"
           : member->is_standby                   ? "standby"
           : strcmp(member->kind, "learner") == 0 ? "learner"
           : stays                                ? "follower"
                                                  : "leaving";
}

/* What it said last is true of this moment. */
static bool has_fresh_vitals(const struct node_view_member *member)
{
    return member->vitals.known && member->vitals.age_ms <= VITALS_AGE_MS_MAX && votes_reaches(member);
}

/* Committed entries that it has not applied, or not got: that is what the leader knows of others. */
static void write_lag(struct json_text *json, const struct node_view *view,
                      const struct node_view_member *member)
{
    const uint64_t has = member->is_self ? view->applied_index : node_view_known_index(member);
    const bool is_counted =
        member->is_self || (member->progress_known && (has != 0 || has_fresh_vitals(member)));
    const uint64_t counted = view->commit_index > has ? view->commit_index - has : 0;
    json_text_add_known(json, "lag_entries", is_counted || has_fresh_vitals(member),
                        is_counted ? counted : member->vitals.lag_entries);
}

static void write_snapshot(struct json_text *json, const struct node_view_member *member)
{
    if (member->snapshot_keys_total == 0 && member->snapshot_bytes == 0) {
        json_text_add_null(json, "snapshot");
        return;
    }
    json_text_open(json, "snapshot", '{');
    json_text_add_number(json, "keys", member->snapshot_keys);
    json_text_add_number(json, "keys_total", member->snapshot_keys_total);
    json_text_add_number(json, "bytes", member->snapshot_bytes);
    json_text_close(json, '}');
}

static void write_http(struct json_text *json, const struct node_view_vitals *vitals)
{
    char address[NODE_HOST_BYTES_MAX + 16], url[sizeof address + 8];
    if (vitals->known && vitals->http_port != 0) {
        format_address(vitals->http_host, vitals->http_port, address);
        (void)snprintf(url, sizeof url, "http%s://%s", vitals->is_http_tls ? "s" : "", address);
        json_text_add_text(json, "http", url);
    } else {
        json_text_add_null(json, "http");
    }
}

/* Version and address stay what they were. Numbers do not. */
static void write_vitals(struct json_text *json, const struct node_view_member *member)
{
    const struct node_view_vitals *vitals = &member->vitals;
    const bool is_fresh = has_fresh_vitals(member);
    if (vitals->known) {
        json_text_add_text(json, "version", vitals->version);
    } else {
        json_text_add_null(json, "version");
    }
    json_text_add_known(json, "disk_free_bytes", is_fresh, vitals->disk_free_bytes);
    json_text_add_known(json, "data_bytes", is_fresh, vitals->data_bytes);
    json_text_add_known(json, "clients", is_fresh, vitals->clients);
    json_text_add_known(json, "reads_per_second", is_fresh, vitals->reads_per_second);
    json_text_add_known(json, "writes_per_second", is_fresh, vitals->writes_per_second);
}

static void write_node(struct json_text *json, const struct node_view *view,
                       const struct node_view_member *member)
{
    char address[NODE_HOST_BYTES_MAX + 16];
    json_text_open(json, NULL, '{');
    json_text_add_number(json, "id", member->node_id);
    format_address(member->host, member->port, address);
    json_text_add_text(json, "address", address);
    write_http(json, &member->vitals);
    json_text_add_text(json, "role", name_role(view, member));
    json_text_add_bool(json, "reachable", votes_reaches(member));
    json_text_add_number(json, "silent_ms", member->silent_ms);
    write_lag(json, view, member);
    if (member->is_standby) {
        json_text_add_known(json, "lag_ms", member->standby_lag_ms != 0, member->standby_lag_ms);
    }
    write_vitals(json, member);
    json_text_add_bool(json, "low_space", member->low_space);
    json_text_add_bool(json, "differs", member->differs);
    write_snapshot(json, member);
    json_text_close(json, '}');
}

static void write_nodes(struct json_text *json, const struct node_view *view)
{
    const struct node_view_member *member = node_view_next_member(view, 0);
    json_text_open(json, "nodes", '[');
    for (; member != NULL; member = node_view_next_member(view, member->node_id)) {
        write_node(json, view, member);
    }
    json_text_close(json, ']');
}

static uint64_t reads_of(const struct node_view_second *second)
{
    return second->reads;
}

static uint64_t writes_of(const struct node_view_second *second)
{
    return second->writes;
}

static uint64_t read_time_of(const struct node_view_second *second)
{
    return second->read_p99_us;
}

static uint64_t write_time_of(const struct node_view_second *second)
{
    return second->write_p99_us;
}

static const struct {
    const char *name;
    uint64_t (*get)(const struct node_view_second *second);
    bool is_time; /* 0: there was none */
} series[] = {
    {"reads_per_second", reads_of, false},
    {"writes_per_second", writes_of, false},
    {"read_p99_us", read_time_of, true},
    {"write_p99_us", write_time_of, true},
};

static void write_history(struct json_text *json, const struct node_view *view)
{
    const struct node_view_history *history = view->history;
    const bool is_there = history != NULL && history->count > 0;
    json_text_open(json, "history", '{');
    json_text_add_number(json, "end_ms", is_there ? history->end_ms : view->wall_clock_ms);
    json_text_add_number(json, "step_ms", 1000);
    for (size_t i = 0; i < sizeof series / sizeof *series; i++) {
        json_text_open(json, series[i].name, '[');
        for (uint32_t k = 0; history != NULL && k < history->count; k++) {
            const struct node_view_second *second = &history->seconds[k];
            const uint64_t value = series[i].get(second);
            json_text_add_known(json, NULL, second->known && (value > 0 || !series[i].is_time), value);
        }
        json_text_close(json, ']');
    }
    json_text_close(json, '}');
}

static void write_happening(struct json_text *json, const struct node_view_happening *happening)
{
    json_text_open(json, NULL, '{');
    json_text_add_number(json, "id", happening->id);
    json_text_add_number(json, "time_ms", happening->time_ms);
    json_text_add_text(json, "kind", happening->kind);
    if (happening->node != 0) {
        json_text_add_number(json, "node", happening->node);
    } else {
        json_text_add_known(json, "from", happening->from != 0, happening->from);
        json_text_add_known(json, "to", happening->to != 0, happening->to);
    }
    if (happening->gateway[0] != '\0') {
        json_text_add_text(json, "gateway", happening->gateway);
    }
    if (strcmp(happening->kind, "failover") == 0) {
        json_text_add_number(json, "without_writes_ms", happening->without_writes_ms);
    }
    json_text_close(json, '}');
}

static void write_story(struct json_text *json, const struct node_view_story *story)
{
    json_text_open(json, "story", '[');
    for (uint32_t i = 0; story != NULL && i < story->count; i++) {
        write_happening(json, &story->happenings[i]);
    }
    json_text_close(json, ']');
}

static void write_groups(struct json_text *json, const struct queue_state *state)
{
    json_text_open(json, "groups", '[');
    for (size_t i = 0; i < state->groups_count; i++) {
        const struct queue_group *group = &state->groups[i];
        json_text_open(json, NULL, '{');
        json_text_add_bytes(json, "name", group->name, group->name_size);
        json_text_add_number(json, "lag", group->lag);
        json_text_add_number(json, "pending", group->pending);
        json_text_add_number(json, "idle_ms", group->idle_ms);
        json_text_close(json, '}');
    }
    json_text_close(json, ']');
}

static void write_queues(struct json_text *json, const struct node_view *view)
{
    struct queue_name queue;
    struct queue_state state;
    json_text_open(json, "queues", '[');
    for (const char *names = view->queues; queue_names_next(&names, &queue);) {
        view->read_queue(view->replica, &queue, &state);
        json_text_open(json, NULL, '{');
        json_text_add_number(json, "database", queue.database);
        json_text_add_bytes(json, "key", queue.key, strlen(queue.key));
        json_text_add_text(json, "type", state.type);
        json_text_add_number(json, "length", state.length);
        write_groups(json, &state);
        json_text_close(json, '}');
    }
    json_text_close(json, ']');
}

static void write_gateways(struct json_text *json, const struct node_view *view)
{
    json_text_add_number(json, "gateways_count", view->gateways_count);
    json_text_open(json, "gateways", '[');
    for (uint32_t i = 0; i < view->gateways_count && i < NODE_VIEW_GATEWAYS_MAX; i++) {
        json_text_open(json, NULL, '{');
        json_text_add_text(json, "name", view->gateways[i].name);
        json_text_add_number(json, "node", view->gateways[i].node_id);
        json_text_close(json, '}');
    }
    json_text_close(json, ']');
}

static void write_archive(struct json_text *json, const struct node_view *view)
{
    const struct archive_state archive = view->archive;
    if (!archive_is_known(archive, view->wall_clock_ms)) {
        json_text_add_known(json, "archive", false, 0);
        return;
    }
    json_text_open(json, "archive", '{');
    json_text_add_text(json, "state", archive_state_name(archive, view->wall_clock_ms));
    json_text_add_known(json, "behind_ms", archive.complete_ms != 0,
                        archive_age_ms(archive.complete_ms, view->wall_clock_ms));
    json_text_close(json, '}');
}

void status_json_write(struct byte_buffer *text, const struct node_view *view, const struct verdict *verdict)
{
    const struct judgement *judgement = &verdict->judgement;
    struct json_text json = {.to = text};
    json_text_open(&json, NULL, '{');
    json_text_add_number(&json, "time_ms", view->wall_clock_ms);
    json_text_add_number(&json, "node", view->node_id);
    json_text_add_text(&json, "cluster", view->cluster_id);
    json_text_add_text(&json, "version", view->version);
    json_text_add_text(&json, "state", judgement_state_name(judgement->state));
    json_text_add_text(&json, "summary", judgement->summary);
    json_text_add_text(&json, "advice", judgement_advice(judgement));
    json_text_add_number(&json, "judged_by", verdict->judge_id);
    write_problems(&json, judgement);
    json_text_add_number(&json, "can_lose", judgement->can_lose);
    json_text_add_known(&json, "leader", view->leader_id != 0, view->leader_id);
    json_text_add_number(&json, "leaderless_ms", view->election_age_ms);
    json_text_add_text(&json, "membership", view->membership);
    json_text_add_number(&json, "keys", view->key_count);
    json_text_add_number(&json, "data_bytes", view->data_bytes + view->buffer_bytes);
    write_nodes(&json, view);
    write_queues(&json, view);
    write_gateways(&json, view);
    write_archive(&json, view);
    json_text_add_known(&json, "offsite_behind_ms", offsite_moment_ms(view->offsite) != 0,
                        archive_age_ms(view->offsite.newest_ms, view->wall_clock_ms));
    json_text_add_bool(&json, "offsite_unconfirmed", offsite_is_unconfirmed(view->offsite));
    write_history(&json, view);
    write_story(&json, view->story);
    if (view->load != NULL) {
        load_json_write(&json, "top", view);
    }
    json_text_close(&json, '}');
    byte_buffer_append(text, "\n", 1);
}
