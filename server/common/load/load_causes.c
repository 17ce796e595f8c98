/* load_causes.c: see load_causes.h. */
#include "load_causes.h"

#include "judgement.h"
#include "load_history.h"
#include "load_names.h"
#include "minimum.h"
#include "votes.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* docs/troubleshooting.md has these limits. */
enum {
    MS_NS = 1000 * 1000,
    MIB = 1 << 20,
    SLOW_NS = 10 * MS_NS, /* a sync or a round trip, ... */
    SLOW_SECONDS_MIN = 4, /* ... in three of four seconds that had one */
    BUSY_PERCENT = 25,    /* of the time, for one script or command */
    WAITING_PERCENT = 10, /* of the time, for cold pages or checkpoints */
    SILENT_MS = 2000,     /* of a leader */
    LARGE_BYTES_PER_SECOND = 2 * MIB,
    HOT_PERCENT = 30,
    HOT_PER_SECOND = 500,
    FLOOD_PERCENT = 80,
    FLOOD_PER_SECOND = 2000,
    OTHERS_PER_SECOND = 10, /* an application that is alone floods nobody */
};

struct search {
    struct load_causes *causes;
    const struct node_view *view;
    const struct load_summary *recent;
};

__attribute__((format(printf, 3, 4))) static void tell(const struct search *search, const char *code,
                                                       const char *format, ...)
{
    va_list arguments;

    if (search->causes->count < LOAD_CAUSES_MAX) {
        struct load_cause *cause = &search->causes->list[search->causes->count++];

        cause->code = code;
        va_start(arguments, format);
        (void)vsnprintf(cause->text, sizeof cause->text, format, arguments);
        va_end(arguments);
    }
}

static uint64_t percent(uint64_t part, uint64_t whole)
{
    return min_u64(100, part * 100 / max_u64(whole, 1));
}

static uint64_t per_second(const struct load_summary *summary, uint64_t count)
{
    return count * 1000 / summary->span_ms;
}

static uint64_t per_call(const struct load_row *row, enum load_measure measure)
{
    return row->amount.of[measure] / max_u64(row->amount.of[LOAD_CALLS], 1);
}

/* ---- who ---- */

/* A row of zeros if there is none. */
static const struct load_row *find_first(const struct search *search, enum load_kind kind,
                                         enum load_measure measure)
{
    static const struct load_row NONE = {.name.text.bytes = (const uint8_t *)""};
    const struct load_top top = load_table_top(&search->recent->tables[kind], measure);

    return top.count > 0 ? top.rows[0] : &NONE;
}

static uint64_t percent_of_time(const struct search *search, const struct load_row *row)
{
    return percent(row->amount.of[LOAD_NS] / MS_NS, search->recent->span_ms);
}

static bool find_script(const struct search *search)
{
    const struct load_row *script = find_first(search, LOAD_SCRIPTS, LOAD_NS);
    const struct load_label label = load_names_label(search->view, LOAD_SCRIPTS, &script->name);
    const uint64_t share = percent_of_time(search, script);

    if (share >= BUSY_PERCENT) {
        tell(search, "script", "The script %s takes %" PRIu64 " %% of the leader's time.", label.text, share);
    }
    return share >= BUSY_PERCENT;
}

static bool find_long_command(const struct search *search)
{
    const struct load_row *command = find_first(search, LOAD_COMMANDS, LOAD_NS);
    const struct load_label label = load_names_label(search->view, LOAD_COMMANDS, &command->name);
    const bool is_long =
        percent_of_time(search, command) >= BUSY_PERCENT && per_call(command, LOAD_NS) >= MS_NS;

    if (is_long) {
        tell(search, "command",
             "The command %s takes %" PRIu64 " %% of a processor: a call takes %" PRIu64 " ms.", label.text,
             percent_of_time(search, command), per_call(command, LOAD_NS) / MS_NS);
    }
    return is_long;
}

static bool find_large_values(const struct search *search, enum load_kind kind, const char *words)
{
    const struct load_table *table = &search->recent->tables[kind];
    const struct load_top top = load_table_top(table, LOAD_BYTES);
    const uint64_t rate = per_second(search->recent, table->total.large_bytes);

    for (uint32_t i = 0; i < top.count && rate >= LARGE_BYTES_PER_SECOND; i++) {
        const struct load_amount *amount = &top.rows[i]->amount;

        if (amount->large_calls > 0) {
            const struct load_label label = load_names_label(search->view, kind, &top.rows[i]->name);

            tell(search, "large-values", "%s %s moves %.1f MiB, and such calls %" PRIu64 " MiB a second.",
                 words, label.text, (double)amount->large_bytes / (double)amount->large_calls / (double)MIB,
                 rate / MIB);
            return true;
        }
    }
    return false;
}

static void find_hot_key(const struct search *search)
{
    const struct load_row *key = find_first(search, LOAD_KEYS, LOAD_CALLS);
    const struct load_label label = load_names_label(search->view, LOAD_KEYS, &key->name);
    const uint64_t calls = key->amount.of[LOAD_CALLS], rate = per_second(search->recent, calls);
    const uint64_t share = percent(calls, search->recent->tables[LOAD_KEYS].total.of[LOAD_CALLS]);

    if (share >= HOT_PERCENT && rate >= HOT_PER_SECOND) {
        tell(search, "hot-key",
             "The key %s is hot: it gets %" PRIu64 " %% of all accesses, %" PRIu64 " a second.", label.text,
             share, rate);
    }
}

/* A flood leaves few samples of the others, so the whole minute counts. */
static bool has_other_clients(const struct search *search)
{
    const struct load_summary *minute = load_history_sum(search->view->load, LOAD_MINUTE);
    const struct load_table *clients = &minute->tables[LOAD_CLIENTS];
    const struct load_top top = load_table_top(clients, LOAD_CALLS);

    return top.count > 0 && per_second(minute, clients->total.of[LOAD_CALLS] -
                                                   top.rows[0]->amount.of[LOAD_CALLS]) >= OTHERS_PER_SECOND;
}

static void find_flood(const struct search *search)
{
    const struct load_row *client = find_first(search, LOAD_CLIENTS, LOAD_CALLS);
    const struct load_label label = load_names_label(search->view, LOAD_CLIENTS, &client->name);
    const uint64_t calls = client->amount.of[LOAD_CALLS], rate = per_second(search->recent, calls);
    const uint64_t share = percent(calls, search->recent->tables[LOAD_CLIENTS].total.of[LOAD_CALLS]);

    if (share >= FLOOD_PERCENT && rate >= FLOOD_PER_SECOND && has_other_clients(search)) {
        tell(search, "client", "The client %s sends %" PRIu64 " %% of all commands, %" PRIu64 " a second.",
             label.text, share, rate);
    }
}

/* ---- processors, connections and gateways ---- */

struct words {
    char text[160];
};

/* What such a node has measured says nothing about its disk or its network. */
static bool is_starved(const struct search *search, uint64_t node_id)
{
    const struct load_of_node *node = load_summary_find(search->recent, node_id);

    return node != NULL && load_process_is_starved(&node->sum.process);
}

static bool is_slow(const struct load_means *means)
{
    return means->count >= SLOW_SECONDS_MIN && means->ns[means->count / 4] >= SLOW_NS;
}

static double mean_ms(struct load_time time)
{
    return (double)load_time_mean_ns(time) / (double)MS_NS;
}

static struct words say_waiting(const struct load_process *process)
{
    const uint64_t share = percent(process->waits.ns / MS_NS, process->span_ms);
    struct words words;

    if (load_process_is_throttled(process)) {
        (void)snprintf(words.text, sizeof words.text,
                       "waits for a processor %" PRIu64 " %% of the time: it has reached its CPU limit",
                       share);
    } else {
        (void)snprintf(words.text, sizeof words.text,
                       "waits for a processor %" PRIu64
                       " %% of the time, %.1f ms at a time: its machine is busy",
                       share, mean_ms(process->waits));
    }
    return words;
}

static struct words say_others(uint32_t count, const char *kind)
{
    struct words words = {""};

    if (count > 0) {
        (void)snprintf(words.text, sizeof words.text, " So %s %" PRIu32 " more %s%s.",
                       count == 1 ? "does" : "do", count, kind, count == 1 ? "" : "s");
    }
    return words;
}

static struct words say_gateway_time(const struct load_gateway *gateway)
{
    const bool has_writes = gateway->times[LOAD_GATEWAY_WRITE].count > 0;
    const struct load_time time = gateway->times[has_writes ? LOAD_GATEWAY_WRITE : LOAD_GATEWAY_READ];
    struct words words = {""};

    if (time.count > 0) {
        (void)snprintf(words.text, sizeof words.text, " Its applications wait %.0f ms for a %s.",
                       mean_ms(time), has_writes ? "write" : "read");
    }
    return words;
}

/* `needed`: only if requests wait for one of them; else only if none does. */
static void find_starved_nodes(const struct search *search, bool needed)
{
    const struct votes votes = votes_count(search->view);
    const struct load_of_node *worst = NULL;
    uint32_t count = 0, voters_count = 0;
    bool has_leader = false, has_requests = false;

    for (uint32_t i = 0; i < search->view->members_count; i++) {
        const struct node_view_member *member = &search->view->members[i];
        const struct load_of_node *node = load_summary_find(search->recent, member->node_id);

        if (node == NULL || !votes_reaches(member) || !load_process_is_starved(&node->sum.process)) {
            continue;
        }
        if (worst == NULL || member->is_leader ||
            (!has_leader && node->sum.process.waits.ns > worst->sum.process.waits.ns)) {
            worst = node;
        }
        count++;
        voters_count += strcmp(member->kind, "voter") == 0;
        has_leader |= member->is_leader;
        has_requests |=
            node->sum.stages[STAGE_WRITE_QUEUE].count + node->sum.stages[STAGE_READ_QUEUE].count > 0;
    }
    if (worst != NULL && needed == (has_leader || has_requests || votes_margin(&votes) < (int)voters_count)) {
        tell(search, "processor", "Node %" PRIu64 "%s %s.%s", worst->node_id,
             has_leader ? ", the leader," : "", say_waiting(&worst->sum.process).text,
             say_others(count - 1, "node").text);
    }
}

/* `needed`: only if the worst one has requests; else only if it has none. */
static void find_starved_gateways(const struct search *search, bool needed)
{
    const struct load_gateway *worst = NULL;
    uint32_t count = 0;

    for (uint32_t i = 0; i < search->recent->gateways_count; i++) {
        const struct load_gateway *gateway = &search->recent->gateways[i].sum;

        if (load_process_is_starved(&gateway->process) && count++ == 0) {
            worst = gateway;
        }
    }
    if (worst != NULL && needed == (load_gateway_delay_ns(worst) > 0)) {
        tell(search, "processor", "The gateway %s %s.%s%s", worst->name, say_waiting(&worst->process).text,
             say_others(count - 1, "gateway").text, say_gateway_time(worst).text);
    }
}

static void find_slow_gateway(const struct search *search)
{
    for (uint32_t i = 0; i < search->recent->gateways_count; i++) {
        const struct load_of_gateway *gateway = &search->recent->gateways[i];

        if (is_slow(&gateway->delays) && !load_process_is_starved(&gateway->sum.process) &&
            !is_starved(search, gateway->node_id)) {
            tell(search, "gateway",
                 "The gateway %s is slow: a request waits %.0f ms to be read, and a round trip to node "
                 "%" PRIu64 " takes %.0f ms.%s",
                 gateway->sum.name, mean_ms(gateway->sum.times[LOAD_GATEWAY_QUEUE]), gateway->node_id,
                 mean_ms(gateway->sum.times[LOAD_GATEWAY_NETWORK]), say_gateway_time(&gateway->sum).text);
            return;
        }
    }
}

static void find_storm(const struct search *search)
{
    struct words place;
    uint64_t most = 0;

    for (uint32_t i = 0; i < search->recent->nodes_count; i++) {
        const struct load_of_node *node = &search->recent->nodes[i];
        const uint64_t rate = load_process_connections_per_second(&node->sum.process);

        if (load_process_has_storm(&node->sum.process) && rate > most) {
            most = rate;
            (void)snprintf(place.text, sizeof place.text, "node %" PRIu64, node->node_id);
        }
    }
    for (uint32_t i = 0; i < search->recent->gateways_count; i++) {
        const struct load_gateway *gateway = &search->recent->gateways[i].sum;
        const uint64_t rate = load_process_connections_per_second(&gateway->process);

        if (load_process_has_storm(&gateway->process) && rate > most) {
            most = rate;
            (void)snprintf(place.text, sizeof place.text, "the gateway %s", gateway->name);
        }
    }
    if (most > 0) {
        tell(search, "connections", "Clients open %" PRIu64 " connections a second at %s.", most, place.text);
    }
}

/* ---- where ---- */

static void find_waiting(const struct search *search, enum load_stage stage, const char *code,
                         const char *what)
{
    const struct load_of_node *worst = &search->recent->nodes[0];

    for (uint32_t i = 1; i < search->recent->nodes_count; i++) {
        const struct load_of_node *node = &search->recent->nodes[i];

        worst = node->sum.stages[stage].ns > worst->sum.stages[stage].ns ? node : worst;
    }
    const struct load_time time = worst->sum.stages[stage];
    const uint64_t share = percent(time.ns / MS_NS, search->recent->span_ms);
    if (share >= WAITING_PERCENT && !is_starved(search, worst->node_id)) {
        tell(search, code,
             "%s: node %" PRIu64 " waits for its disk %" PRIu64 " %% of the time, %.1f ms at a time.", what,
             worst->node_id, share, (double)time.ns / (double)MS_NS / (double)max_u64(time.count, 1));
    }
}

struct slow_voters {
    uint32_t count;
    uint64_t ms; /* the median of the fastest one */
    bool has_leader;
    bool are_needed;                        /* the others are no majority */
    char names[NODE_VIEW_MEMBERS_MAX * 26]; /* "nodes 2 and 3" */
};

static struct slow_voters find_slow_voters(const struct search *search, enum load_stage stage)
{
    const struct votes votes = votes_count(search->view);
    struct slow_voters slow = {.ms = UINT64_MAX};
    uint64_t ids[NODE_VIEW_MEMBERS_MAX] = {0};

    for (const struct node_view_member *member = node_view_next_member(search->view, 0); member != NULL;
         member = node_view_next_member(search->view, member->node_id)) {
        const struct load_of_node *node = load_summary_find(search->recent, member->node_id);

        if (node == NULL || !votes_reaches(member) || strcmp(member->kind, "voter") != 0 ||
            is_starved(search, member->node_id) ||
            (stage == STAGE_NETWORK && (member->is_leader || is_starved(search, search->view->leader_id)))) {
            continue;
        }
        const struct load_means *means = &node->means[stage];
        if (is_slow(means)) {
            ids[slow.count++] = member->node_id;
            slow.ms = min_u64(slow.ms, means->ns[means->count / 2] / MS_NS);
            slow.has_leader |= member->is_leader;
        }
    }
    for (size_t i = 0, used = 0; i < slow.count; i++) {
        const char *before = slow.count == 1      ? "node "
                             : i == 0             ? "nodes "
                             : i + 1 < slow.count ? ", "
                                                  : " and ";

        used += (size_t)snprintf(slow.names + used, sizeof slow.names - used, "%s%" PRIu64, before, ids[i]);
    }
    slow.are_needed = votes_margin(&votes) < (int)slow.count;
    return slow;
}

/* `needed`: only those without which there is no majority; else only the others. */
static void find_slow_parts(const struct search *search, bool needed)
{
    const struct slow_voters disks = find_slow_voters(search, STAGE_SYNC),
                             links = find_slow_voters(search, STAGE_NETWORK);

    if (disks.count > 0 && disks.are_needed && needed) {
        tell(search, "disk", "Writes wait for the disk%s of %s: a sync takes %" PRIu64 " ms.",
             disks.count > 1 ? "s" : "", disks.names, disks.ms);
    } else if (disks.count > 0 && !disks.are_needed && !needed) {
        tell(search, "disk", "The disk%s of %s%s slow: a sync takes %" PRIu64 " ms.",
             disks.count > 1 ? "s" : "", disks.names,
             disks.count > 1    ? " are"
             : disks.has_leader ? ", the leader, is"
                                : " is",
             disks.ms);
    }
    if (links.count > 0 && links.are_needed == needed) {
        tell(search, "network", "%s network between the leader and %s%s: a round trip takes %" PRIu64 " ms.",
             needed ? "Requests wait for the" : "The", links.names, needed ? "" : " is slow", links.ms);
    }
}

/* Stages are timed when they end, so a write that hangs shows in none of them. */
static void find_stalls(const struct search *search)
{
    for (uint32_t i = 0; i < search->view->members_count; i++) {
        const struct node_view_member *member = &search->view->members[i];

        if (votes_reaches(member) && member->vitals.stalled_ms >= JUDGEMENT_STALLED_MS) {
            tell(search, "stalled", "Writes have been waiting at node %" PRIu64 " for %" PRIu64 " s.",
                 member->node_id, member->vitals.stalled_ms / 1000);
            return;
        }
    }
}

static void find_leader_trouble(const struct search *search)
{
    const struct node_view *view = search->view;
    const struct node_view_member *leader = node_view_leader(view);

    if (leader == NULL) {
        tell(search, "no-leader", "Requests wait for a leader: node %" PRIu64 " knows none.", view->node_id);
    } else if (leader->silent_ms >= SILENT_MS &&
               (!votes_reaches(leader) || !is_starved(search, leader->node_id))) {
        tell(search, "no-leader",
             "Requests wait for the leader: node %" PRIu64 " has been silent for %" PRIu64 " s.",
             leader->node_id, leader->silent_ms / 1000);
    }
    for (uint32_t i = view->story == NULL ? 0 : view->story->count; i-- > 0;) {
        const struct node_view_happening *event = &view->story->happenings[i];

        if (strcmp(event->kind, "failover") == 0 &&
            (view->wall_clock_ms - event->time_ms) / 1000 < LOAD_RECENT_SECONDS) {
            tell(search, "failover", "A failover has just held up writes for %" PRIu64 " ms.",
                 event->without_writes_ms);
            return;
        }
    }
}

void load_causes_find(struct load_causes *causes, const struct node_view *view)
{
    const struct search search = {causes, view, load_history_sum(view->load, LOAD_RECENT)};

    causes->count = 0;
    find_leader_trouble(&search);
    if ((view->write_obstacles & WRITES_PAUSED) != 0) {
        tell(&search, "paused", "Writes are held by CLIENT PAUSE.");
    }
    find_starved_nodes(&search, true);
    find_starved_gateways(&search, true);
    const bool has_script = find_script(&search);
    if (!find_large_values(&search, LOAD_KEYS, "Values are very large: a call on the key")) {
        (void)find_large_values(&search, LOAD_COMMANDS, "Requests or replies are very large: a call of");
    }
    find_waiting(&search, STAGE_COLD_READ, "cold-data", "Commands read data that is not in memory");
    find_waiting(&search, STAGE_CHECKPOINT, "checkpoint", "Writes wait for checkpoints");
    const bool has_long_command = !has_script && find_long_command(&search);
    find_storm(&search);
    find_slow_parts(&search, true);
    find_stalls(&search);
    find_hot_key(&search);
    find_flood(&search);
    if (!has_long_command) { /* a node that runs one answers its gateways late */
        find_slow_gateway(&search);
    }
    find_starved_nodes(&search, false);
    find_starved_gateways(&search, false);
    find_slow_parts(&search, false);
    if (causes->count == 0) {
        (void)snprintf(causes->list[0].text, sizeof causes->list[0].text,
                       "Nothing stands out: %" PRIu64 " commands a second.",
                       per_second(search.recent, search.recent->tables[LOAD_COMMANDS].total.of[LOAD_CALLS]));
    }
}
