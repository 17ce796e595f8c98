/* sim_outage_rules.c: see sim_outage_rules.h. */
#include "sim_outage_rules.h"

#include "sim_gateway.h"
#include "sim_workload.h"

#include "minimum.h"
#include "pieces.h"

#include <inttypes.h>
#include <string.h>

/* The times of docs/gateway.md and docs/guarantees.md. */
enum {
    GIVES_UP_US = 50000,
    STALLED_US = 200000,
    EXACT_US = 250000,
    EXACT_TRIPS = 16,
    SLICE_US = 200000,
    SLICE_TRIPS = 4,
    PROOF_US = 250000,
    SUBSCRIBER_US_MIN = 10000000,
    SUBSCRIBER_US_MAX = 13000000,
    BLOCKED_US = 60000000,
};

enum {
    GRAIN_US = 2000, /* the gateway counts milliseconds, and looks at input in its next turn */
    TICK_US = 12000, /* it looks for stalled calls so often */
    NEWS_US = 30000, /* for a turn of the gateway, and the way to its node */
    LOOK_US = 100000 /* it looks for those who have waited too long only now and then */
};

#define FOR_EACH_OPEN_CALL(call, line)                                                                       \
    for (struct sim_call * (call) = (line)->first_open;                                                      \
         (call) != NULL && (call)->arrived_us < (line)->connection->sim->now_us; (call) = (call)->next)

void sim_outage_rules_fail(const struct sim_call *call, enum sim_failure kind, const char *what)
{
    const struct sim_connection *connection = call->line->connection;
    sim_fail(connection->sim, kind, "%s: %s, which connection %" PRIu64 " sent at %" PRIu64 " ms", what,
             call->text, connection->number, call->arrived_us / 1000);
}

static bool writes(const struct sim_call *call)
{
    return call->kind != CALL_CONTROL && call->kind != CALL_READ && !call->is_queued;
}

/* It has left for the node that the gateway has now, or had last. */
static bool is_in_flight(const struct sim_calls *calls, const struct sim_call *call)
{
    return call->left_us != 0 && call->left_us >= sim_gateway_attached_us(calls->gateway);
}

/* Since then at the latest, it has waited for its next reply. */
static uint64_t waiting_since_us(const struct sim_call_line *line)
{
    return max_u64(line->first_open->arrived_us, line->passed_us);
}

/* The same at the earliest. */
static uint64_t first_sent_us(const struct sim_call_line *line)
{
    return line->passed_count < line->connection->greetings_count ? line->opened_us
                                                                  : line->first_open->arrived_us;
}

static uint64_t round_trip_us(const struct sim_call_line *line)
{
    uint64_t longest_us = 0;
    for (uint32_t i = 0; i < SIM_CALL_TRIPS; i++) {
        longest_us = max_u64(longest_us, line->trips_us[i]);
    }
    return longest_us;
}

static void forbid(struct sim_call *call, const char *why)
{
    call->effect->fate = CALL_MUST_NOT_RUN;
    call->effect->why = why;
}

/* ---- calls that are given up ---- */

static struct sim_standing standing_of(const struct sim_node *node)
{
    const struct raft *raft = sim_node_raft(node);
    if (raft == NULL) {
        return (struct sim_standing){0};
    }
    return (struct sim_standing){node->incarnation, raft_get_term(raft), raft_leader_contact_ms(raft),
                                 node->state == SIM_NODE_PAUSED ? node->paused_at_us : 0,
                                 raft_leader(raft) == RAFT_NODE_NONE};
}

/* Its node cannot have begun it, and has the gateway's news in its socket. */
static bool is_stuck(const struct sim_calls *calls, const struct sim_call *call)
{
    const struct sim_connection *link = call->link;
    const struct sim_standing then = call->standing, now = standing_of(link->node);
    const bool is_frozen = then.frozen_at_us != 0 && now.frozen_at_us == then.frozen_at_us;
    const bool has_no_leader = then.has_no_leader && now.has_no_leader && now.term == then.term &&
                               now.contact_ms == then.contact_ms && byte_buffer_size(&link->input) == 0;
    return now.incarnation == then.incarnation && (is_frozen || has_no_leader) && !link->is_broken &&
           calls->sim->now_us >= max_u64(call->told_us, call->left_us) + NEWS_US &&
           (link == sim_gateway_link(calls->gateway) || link->fin_arrived);
}

static void note_leaving(const struct sim_calls *calls, struct sim_call_line *line)
{
    const uint64_t left_us = line->connection->left_us;
    /* As in Redis, CLIENT PAUSE drops the commands of a client that has closed. */
    const bool may_drop = calls->sim->knobs.pausers > 0 || sim_workload_may_lack_room(calls->sim);
    line->has_left = true;
    line->may_have_given_up = left_us + GRAIN_US >= line->opened_us + GIVES_UP_US;
    FOR_EACH_OPEN_CALL(call, line)
    {
        if (left_us >= waiting_since_us(line) + GIVES_UP_US + GRAIN_US) {
            call->is_given_up = true;
        } else if (!line->may_have_given_up && call->kind == CALL_WRITE && !may_drop) {
            call->fate = CALL_MUST_RUN;
            call->why = "its client had only sent it and closed";
        }
    }
}

static uint64_t overdue_us(const struct sim_call *call)
{
    return call->arrived_us + max_u64(call->line->timeout_us * 9 / 10, call->blocks_us);
}

static bool may_be_refused(const struct sim_call *call)
{
    return call->kind == CALL_POP && !call->is_queued && call->line->timeout_us != 0;
}

static void look_for_proof(struct sim_call_line *line)
{
    FOR_EACH_OPEN_CALL(call, line)
    {
        line->may_be_proven |= call->arrived_us + GRAIN_US >= first_sent_us(line) + PROOF_US;
        line->is_proven |= call->arrived_us >= waiting_since_us(line) + PROOF_US + GRAIN_US;
    }
}

void sim_outage_rules_check_refusal(const struct sim_calls *calls, const struct sim_call *call)
{
    const struct sim_call_line *line = call->line;
    if (!may_be_refused(call) || (line->needs_proof && !line->may_be_proven)) {
        sim_outage_rules_fail(call, SIM_HISTORY, "a gateway refuses a call that has to wait");
    }
    if (calls->sim->now_us + GRAIN_US < overdue_us(call)) {
        sim_outage_rules_fail(call, SIM_HISTORY, "a gateway refuses a pop that is not overdue");
    }
}

/* A shorter silence is no outage, but a slow moment. A client that sends until it closes has not waited. */
static bool has_left_silent_node(const struct sim_calls *calls, const struct sim_call_line *line)
{
    return line->connection->left_us >= line->last->arrived_us + GIVES_UP_US + GRAIN_US &&
           calls->sim->now_us >= sim_gateway_heard_us(calls->gateway) + STALLED_US + TICK_US;
}

static void follow_call(const struct sim_calls *calls, struct sim_call *call, bool is_ready)
{
    const struct sim_call_line *line = call->line;
    const uint64_t now_us = calls->sim->now_us;
    call->keeps_place |= !is_ready;
    if (now_us + GRAIN_US >= max_u64(line->idle_us, calls->unready_us) + EXACT_US ||
        line->passed_count >= line->idle_count + EXACT_TRIPS) {
        call->slice_us = max_u64(max_u64(call->slice_us, SLICE_US), SLICE_TRIPS * round_trip_us(line));
    }
    call->is_given_up |= !is_ready && may_be_refused(call) && (line->is_proven || !line->needs_proof) &&
                         now_us >= overdue_us(call) + GRAIN_US;
    if (call->is_given_up && writes(call)) {
        call->must_stay |= calls->unready_us >= waiting_since_us(line);
        if (call->told_us == 0 && (call->must_stay || has_left_silent_node(calls, line))) {
            call->told_us = now_us;
        }
        if (call->told_us != 0 && call->link != NULL && is_stuck(calls, call)) {
            forbid(call, "it was given up before its node could begin it");
        }
    }
    /* Nobody sees whether the gateway closes a connection that its client has left. */
    if (line->has_left && !is_ready && call->fate == CALL_MUST_RUN &&
        now_us + GRAIN_US >= line->opened_us + calls->close_after_us + calls->error_after_us) {
        call->fate = CALL_MAY_RUN;
    }
}

/* ---- calls that leave ---- */

/* Of a line that waits. A gateway notices an outage only after some time, so a stall counts as one. */
static void look_for_stall(const struct sim_calls *calls, const struct sim_call_line *line)
{
    const struct sim_call *first = line->first_open;
    const uint64_t now_us = calls->sim->now_us;
    const uint64_t since_us = max_u64(max_u64(first->left_us, line->passed_us), calls->unready_us);
    if (first->keeps_place || !is_in_flight(calls, first) ||
        now_us < since_us + STALLED_US + round_trip_us(line) + TICK_US) {
        return;
    }
    for (struct sim_call *call = line->first_open;
         call != NULL && call->blocks_us == 0 && call->arrived_us + TICK_US < now_us; call = call->next) {
        call->keeps_place |= !is_in_flight(calls, call);
    }
}

/* Nobody waits long for a call that is paused, or slow though the cluster serves. */
static bool is_slow(const struct sim_calls *calls, const struct sim_call_line *line)
{
    const uint64_t since_us = max_u64(waiting_since_us(line), calls->unready_us);
    return calls->sim->now_us + GRAIN_US >= since_us + 2 * sim_gateway_timeout_ms(calls->gateway) * 1000;
}

static void note_passed(const struct sim_calls *calls, const struct sim_call *later)
{
    for (const struct sim_call_line *line = calls->lines; line != NULL; line = line->next) {
        FOR_EACH_OPEN_CALL(call, line)
        {
            if (call->blocks_us != 0 || call->arrived_us >= later->arrived_us) {
                break;
            }
            const bool is_in_slice =
                call->slice_us != 0 && later->arrived_us < call->arrived_us + call->slice_us + GRAIN_US;
            if (call->kind == CALL_WRITE && !call->is_queued && call->key == later->key && !is_in_slice &&
                call->keeps_place && !is_in_flight(calls, call) && !is_slow(calls, line)) {
                call->passed_by = later;
            }
        }
    }
}

static void note_left(const struct sim_calls *calls, struct sim_call *call, const struct sim_connection *link)
{
    sim_trace(calls->sim, NULL, SIM_TRACE_COMMANDS, "gateway 3 sends node %" PRIu64 ": %s", link->node->id,
              call->text);
    if (call->must_stay) {
        sim_outage_rules_fail(call, SIM_HISTORY,
                              call->line->has_left ? "a gateway sends a write that was given up in an outage"
                                                   : "a gateway sends an overdue pop");
    }
    if (call->passed_by != NULL) {
        char what[2 * SIM_CALL_TEXT_BYTES];
        (void)snprintf(what, sizeof what, "in an outage, %s has passed an earlier write",
                       call->passed_by->text);
        sim_outage_rules_fail(call, SIM_HISTORY, what);
    }
    call->left_us = calls->sim->now_us;
    call->link = link;
    call->standing = standing_of(link->node);
    if (call->kind == CALL_WRITE && !call->is_queued) {
        note_passed(calls, call);
    }
}

/* Moves behind the next tag. NULL: there is none. */
static struct sim_call *next_tagged(struct sim_calls *calls, struct argument bytes, size_t *at)
{
    while (*at < bytes.size) {
        uint64_t id = 0;
        size_t end = *at + 1;
        const bool begins = bytes.bytes[(*at)++] == '~';
        for (; begins && end < bytes.size && bytes.bytes[end] >= '0' && bytes.bytes[end] <= '9'; end++) {
            id = id * 10 + (uint64_t)(bytes.bytes[end] - '0');
        }
        if (id > 0 && id <= calls->last_id && end < bytes.size && bytes.bytes[end] == '~') {
            *at = end + 1;
            return &calls->list[id];
        }
    }
    return NULL;
}

void sim_outage_rules_on_output(void *calls, const struct sim_connection *link, struct argument bytes)
{
    size_t at = 0;
    for (struct sim_call *call; (call = next_tagged(calls, bytes, &at)) != NULL;) {
        call = call->taker != NULL ? call->taker : call;
        if (memmem(bytes.bytes, bytes.size, call->text, strlen(call->text)) != NULL) {
            note_left(calls, call, link);
        }
    }
}

/* ---- connections that are closed ---- */

/* What waits on a connection. */
struct waiting {
    bool has_write_in_flight, has_transaction, has_only_reads;
    uint64_t first_write_us; /* 0: there is none, or all may be refused */
};

static struct waiting find_waiting(const struct sim_calls *calls, const struct sim_call_line *line)
{
    struct waiting found = {.has_only_reads = line->passed_count >= line->connection->greetings_count};
    FOR_EACH_OPEN_CALL(call, line)
    {
        found.has_write_in_flight |= writes(call) && !call->can_go_back && is_in_flight(calls, call);
        if (found.first_write_us == 0 && writes(call) && !may_be_refused(call)) {
            found.first_write_us = call->arrived_us + call->blocks_us;
        }
        found.has_transaction |= call->is_in_transaction;
        found.has_only_reads &= call->kind == CALL_READ;
    }
    return found;
}

static bool waits(const struct sim_call_line *line)
{
    return line->first_open != NULL && line->first_open->arrived_us < line->connection->sim->now_us;
}

/* NULL: it may be closed. */
static const char *find_objection(const struct sim_calls *calls, const struct sim_call_line *line)
{
    const struct sim_connection *connection = line->connection;
    const struct waiting waiting = find_waiting(calls, line);
    const bool greets = line->passed_count < connection->greetings_count;
    if (calls->close_after_us == 0 || line->is_subscriber ||
        (line->subscriber != NULL && line->subscriber->connection->closed_us == connection->closed_us)) {
        return NULL;
    }
    if (line->first_open != NULL
            ? line->first_open->is_in_transaction
            : line->last != NULL && line->last->is_in_transaction && line->last->kind != CALL_EXEC) {
        return "in a transaction";
    }
    if (!greets && !waits(line)) {
        return "on which nothing waits";
    }
    if (waiting.has_write_in_flight || waiting.has_only_reads) {
        return waiting.has_only_reads ? "on which only reads wait" : "with a write in flight";
    }
    const uint64_t limit_us =
        !greets && line->first_open->blocks_us != 0 ? BLOCKED_US : calls->close_after_us;
    return connection->closed_us + GRAIN_US < first_sent_us(line) + limit_us ? "before its time" : NULL;
}

static void check_close(const struct sim_calls *calls, struct sim_call_line *line)
{
    const char *objection = find_objection(calls, line);
    if (objection != NULL) {
        sim_fail(calls->sim, SIM_HISTORY, "a gateway closes connection %" PRIu64 ", %s",
                 line->connection->number, objection);
    }
    for (struct sim_call *call = line->first_open; call != NULL; call = call->next) {
        if (calls->close_after_us != 0 || call->effect->left_us == 0) {
            forbid(call, "the gateway had closed its connection");
        }
    }
}

/* These two are of an open connection, in an outage. */
static void check_subscriber(const struct sim_calls *calls, const struct sim_call_line *line)
{
    const uint64_t outage_us = calls->sim->now_us - calls->ready_us;
    const struct sim_call_line *subscriber = line->is_subscriber ? line : line->subscriber;
    if (subscriber == NULL || subscriber->has_left || !subscriber->has_subscribed) {
        return;
    }
    if (line->is_subscriber && outage_us > SUBSCRIBER_US_MAX + calls->error_after_us) {
        sim_fail(calls->sim, SIM_LIVENESS, "connection %" PRIu64 " still subscribes after 13 s of outage",
                 line->connection->number);
    }
    if (subscriber->connection->closed_us == calls->sim->now_us && calls->close_after_us != 0 &&
        outage_us > SUBSCRIBER_US_MIN - LOOK_US && line->passed_count >= line->connection->greetings_count &&
        waits(line) && line->first_open->arrived_us + LOOK_US < calls->sim->now_us) {
        sim_outage_rules_fail(line->first_open, SIM_HISTORY,
                              "a gateway closes a subscriber without its worker");
    }
}

static void check_time(const struct sim_calls *calls, const struct sim_call_line *line)
{
    const struct sim_call *first = line->first_open;
    const struct waiting waiting = find_waiting(calls, line);
    const bool gets_error = calls->close_after_us == 0 && first->blocks_us == 0;
    const bool is_closed =
        waiting.first_write_us != 0 && !waiting.has_write_in_flight && !waiting.has_transaction;
    const uint64_t outage_began_us = max_u64(calls->ready_us, sim_gateway_attached_us(calls->gateway));
    const uint64_t since_us =
        max_u64(max_u64(waiting_since_us(line), outage_began_us), gets_error ? 0 : waiting.first_write_us);
    const uint64_t limit_us =
        first->blocks_us != 0 ? BLOCKED_US : calls->close_after_us + calls->error_after_us;
    if ((gets_error || is_closed) && calls->sim->now_us > since_us + limit_us + LOOK_US) {
        sim_outage_rules_fail(first, SIM_LIVENESS, "a gateway lets a call wait beyond its time");
    }
}

/* ---- each turn ---- */

/* With outage-timeout, the calls behind the first one get their errors together with it. That may be a MULTI
 * which has had its OK. */
static void follow_replies(const struct sim_calls *calls, struct sim_call_line *line, bool is_ready)
{
    const bool has_timed_out = calls->error_after_us != 0 && !is_ready && line->first_open != NULL &&
                               (line->first_open->is_in_transaction ||
                                calls->sim->now_us + GRAIN_US >= first_sent_us(line) + calls->error_after_us);
    if (line->needs_proof && line->first_open != NULL) {
        look_for_proof(line);
    }
    if (line->passed_count < line->connection->passed_count) {
        if (line->passed_count < line->connection->greetings_count) {
            line->trips_us[line->passed_count % SIM_CALL_TRIPS] = calls->sim->now_us - line->opened_us;
        }
        line->passed_count = line->connection->passed_count;
        line->passed_us = line->connection->sim->now_us;
    }
    while (line->first_open != NULL && line->first_open->number < line->passed_count) {
        struct sim_call *call = line->first_open;
        call->has_timed_out = has_timed_out;
        line->trips_us[call->number % SIM_CALL_TRIPS] =
            calls->sim->now_us - max_u64(call->left_us, call->arrived_us);
        line->first_open = call->next;
    }
}

void sim_outage_rules_on_turn(void *owner, bool is_ready)
{
    struct sim_calls *calls = owner;
    *(is_ready ? &calls->ready_us : &calls->unready_us) = calls->sim->now_us;
    for (struct sim_call_line **at = &calls->lines, *line; (line = *at) != NULL;) {
        const struct sim_connection *connection = line->connection;
        follow_replies(calls, line, is_ready);
        if (connection->left_us != 0 && !line->has_left) {
            note_leaving(calls, line);
        }
        FOR_EACH_OPEN_CALL(call, line)
        {
            follow_call(calls, call, is_ready);
        }
        if (!waits(line)) {
            line->idle_us = calls->sim->now_us;
            line->idle_count = line->passed_count;
        } else if (connection->lane != NULL) {
            look_for_stall(calls, line);
        }
        if (!line->has_left && connection->closed_us != 0) {
            check_close(calls, line);
        } else if (!line->has_left && !is_ready) {
            check_subscriber(calls, line);
            if (waits(line)) {
                check_time(calls, line);
            }
        }
        const bool is_over = line->has_left ? line->first_open == NULL : connection->closed_us != 0;
        *at = is_over ? line->next : line;
        at = is_over ? at : &line->next;
    }
    if (sim_gateway_holds_for_blocked(calls->gateway)) {
        sim_fail(calls->sim, SIM_LIVENESS, "a gateway holds a request back, though all others are blocked");
    }
}

/* ---- the end ---- */

static bool find_key(struct map *map, const char *key, struct map_value *value)
{
    return map_get(map, SIM_OWN_DATABASE, (const uint8_t *)key, strlen(key), value);
}

static void count_tags(struct sim_calls *calls, struct map *map, const struct map_value *value)
{
    const struct tree_home home = {.calls = &MAP_NODE_CALLS, .map = map, .database = SIM_OWN_DATABASE};
    const struct pieces text = value->has_nodes
                                   ? pieces_read_root(&home, value->bytes)
                                   : pieces_of_bytes((struct argument){value->bytes, value->size});
    struct byte_buffer room = {0};
    const struct argument tags = pieces_join(&text, &room);
    size_t at = 0;
    for (struct sim_call *call; (call = next_tagged(calls, tags, &at)) != NULL;) {
        call->runs_count++;
    }
    byte_buffer_deinit(&room);
}

static void count_runs(struct sim_calls *calls)
{
    struct map *map = replica_map(sim_find_leader(calls->sim)->replica);
    char key[SIM_CALL_TEXT_BYTES];
    struct map_value value;
    for (uint32_t i = 0; i < SIM_CALL_KEYS; i++) {
        (void)snprintf(key, sizeof key, "written%u", i);
        if (find_key(map, key, &value)) {
            count_tags(calls, map, &value);
        }
    }
    for (struct sim_call *call = calls->list + 1; call <= calls->list + calls->last_id; call++) {
        if (call->job != NULL) {
            (void)snprintf(key, sizeof key, "q~%u~", call->job->id);
            call->runs_count = !find_key(map, key, &value);
        }
    }
}

void sim_outage_rules_check_fates(struct sim_calls *calls)
{
    char what[200];
    count_runs(calls);
    for (const struct sim_call *call = calls->list + 1; call <= calls->list + calls->last_id; call++) {
        /* The push that returns a job may find no room. */
        const bool may_lose_job = call->can_go_back && call->line->connection->closed_us != 0 &&
                                  sim_workload_may_lack_room(calls->sim);
        if (call->runs_count > 1) {
            sim_outage_rules_fail(call, SIM_HISTORY, "a write has run twice");
        }
        if ((call->kind == CALL_WRITE || call->job != NULL) && !may_lose_job &&
            call->fate == (call->runs_count == 0 ? CALL_MUST_RUN : CALL_MUST_NOT_RUN)) {
            (void)snprintf(what, sizeof what, "a call has %srun, though %s",
                           call->runs_count == 0 ? "not " : "", call->why);
            sim_outage_rules_fail(call, SIM_HISTORY, what);
        }
    }
}
