/* cluster_status.c: the state of a whole cluster. */
#include "cluster_status.h"

#include "allocate.h"
#include "gateway_facts.h"
#include "told_verdicts.h"
#include "votes.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const struct cluster_status_node *cluster_status_find(const struct cluster_status *status, uint64_t id)
{
    for (size_t i = 0; i < status->count; i++) {
        if (status->nodes[i].id == id && id != 0) {
            return &status->nodes[i];
        }
    }
    return NULL;
}

const struct cluster_status_node *cluster_status_authority(const struct cluster_status_node *nodes,
                                                           size_t count)
{
    const struct cluster_status_node *best = NULL;
    bool best_leads = false;
    for (size_t i = 0; i < count; i++) {
        bool leads = nodes[i].reachable && strcmp(nodes[i].status.role, "leader") == 0;
        bool better = best == NULL || (leads && !best_leads) ||
                      (leads == best_leads && nodes[i].status.term > best->status.term);
        if (nodes[i].reachable && better) {
            best = &nodes[i];
            best_leads = leads;
        }
    }
    return best;
}

const char *cluster_health_name(enum cluster_health health)
{
    switch (health) {
    case CLUSTER_HEALTHY:
        return "healthy";
    case CLUSTER_DEGRADED:
        return "degraded";
    case CLUSTER_NO_LEADER:
        return "no_leader";
    case CLUSTER_UNREACHABLE:
        return "unreachable";
    }
    return "";
}

const char *cluster_digests_name(enum cluster_digests digests)
{
    switch (digests) {
    case CLUSTER_DIGESTS_NOT_COMPARABLE:
        return "not_comparable";
    case CLUSTER_DIGESTS_EQUAL:
        return "equal";
    case CLUSTER_DIGESTS_DIFFER:
        return "differ";
    }
    return "";
}

const struct cluster_status_node *cluster_status_closed_leader(const struct cluster_status *status)
{
    for (size_t i = 0; i < status->count; i++) {
        for (size_t k = 0; status->nodes[i].denied && k < status->count; k++) {
            const struct cluster_status_node *other = &status->nodes[k];
            if (other->reachable && other->status.leader_id == status->nodes[i].id) {
                return &status->nodes[i];
            }
        }
    }
    return NULL;
}

bool cluster_status_is_denied(const struct cluster_status *status)
{
    bool denied = false;
    for (size_t i = 0; i < status->count; i++) {
        denied = denied || status->nodes[i].denied;
    }
    return denied && status->health == CLUSTER_UNREACHABLE;
}

static bool nodes_same_cluster(const struct cluster_status_node *a, const struct cluster_status_node *b)
{
    return strcmp(a->status.cluster_id, b->status.cluster_id) == 0;
}

static void status_judge_digests(struct cluster_status *status)
{
    status->digests = CLUSTER_DIGESTS_NOT_COMPARABLE;
    status->digest_index = 0;
    for (size_t i = 0; i < status->count; i++) {
        for (size_t k = i + 1; k < status->count; k++) {
            const struct cluster_status_node *a = &status->nodes[i];
            const struct cluster_status_node *b = &status->nodes[k];
            bool comparable = a->reachable && b->reachable && nodes_same_cluster(a, b) &&
                              a->status.applied_index == b->status.applied_index &&
                              a->status.digest[0] != '\0' && !cluster_status_waits_to_rejoin(a);
            if (!comparable) {
                continue;
            }
            if (strcmp(a->status.digest, b->status.digest) != 0) {
                status->digests = CLUSTER_DIGESTS_DIFFER;
                status->digest_index = a->status.applied_index;
                return;
            }
            if (a->status.applied_index >= status->digest_index) {
                status->digests = CLUSTER_DIGESTS_EQUAL;
                status->digest_index = a->status.applied_index;
            }
        }
    }
}

bool cluster_status_waits_to_rejoin(const struct cluster_status_node *node)
{
    return node != NULL && node->reachable && strcmp(node->status.role, "forming") == 0 &&
           (node->status.repair == NODE_VIEW_WAITING || node->status.repair == NODE_VIEW_REJOINING);
}

static void node_set_state(struct cluster_status_node *node, bool troubled, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static void node_set_state(struct cluster_status_node *node, bool troubled, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(node->state, sizeof node->state, format, arguments);
    va_end(arguments);
    node->troubled = troubled;
}

static void node_add_trouble(struct cluster_status_node *node, const char *words)
{
    size_t size = node->troubled ? strlen(node->state) : 0;
    snprintf(node->state + size, sizeof node->state - size, "%s%s", size > 0 ? ", " : "", words);
    node->troubled = true;
}

/* `verdict` may be NULL. */
static bool says_of(const struct verdict *verdict, const struct cluster_status_node *node, const char *code)
{
    return verdict != NULL && judgement_has(&verdict->judgement, code, node->id);
}

/* What a member may suffer from whatever its part in the cluster is. */
static void node_judge_data(struct cluster_status_node *node, const struct cluster_status_node *leader,
                            const struct verdict *verdict)
{
    node->damaged = node->reachable ? node->status.damage[0] != '\0' : says_of(verdict, node, "damaged");
    node->low_on_space = node->reachable ? node->status.low_space : says_of(verdict, node, "low-space");
    node->differs = (leader != NULL && node_status_names_differing(&leader->status, node->id)) ||
                    says_of(verdict, node, "data-differs");
    if (node->damaged) {
        node_add_trouble(node, "damaged");
    }
    if (node->differs) {
        node_add_trouble(node, "data differs");
    }
    if (node->is_forgetful) {
        node_add_trouble(node, "has lost writes");
    }
    if (node->reachable || node->is_up) {
        if (node->is_loading) {
            node_add_trouble(node, "loading");
        } else if (node->stalled_ms >= JUDGEMENT_STALLED_MS) {
            node_add_trouble(node, "stalled");
        }
    }
    if (node->low_on_space) {
        node_add_trouble(node, "low on space");
    }
}

/* It knows its lag best, if it answers. But a node that is still loading does not know that it is a
 * standby. */
static void node_note_progress(struct cluster_status_node *node, const struct cluster_status_node *authority)
{
    static const struct node_status_member NOBODY;
    const struct node_status_member *told =
        authority == NULL ? NULL : node_status_find_member(&authority->status, node->id);
    const struct node_status_member *own =
        node->reachable ? node_status_find_member(&node->status, node->id) : NULL;

    told = told == NULL ? &NOBODY : told;
    own = own == NULL ? told : own;
    node->is_standby = own->is_standby || told->is_standby;
    node->standby_lag_ms = own->lag_ms;
    node->is_loading = own->is_loading || told->is_loading || (told->is_standby && !own->is_standby);
    node->stalled_ms = own->stalled_ms;
    node->is_behind_firewall = !node->answered && told->is_standby && told->connected && told->active;
}

static void node_judge(struct cluster_status_node *node, const struct cluster_status *status,
                       const struct cluster_status_node *authority, const struct verdict *verdict)
{
    const struct cluster_status_node *leader = status->leader;
    bool leads = node->reachable && strcmp(node->status.role, "leader") == 0;
    node->is_leader = node == leader || (!node->reachable && node->id != 0 && node->id == status->leader_id);
    node->lag = 0;
    if (leader != NULL && node->reachable && leader->status.commit_index > node->status.applied_index) {
        node->lag = leader->status.commit_index - node->status.applied_index;
    }
    if (node->is_up && !node->reachable) {
        node_set_state(node, false,
                       status->leader_id != 0 ? "ok, as the leader hears" : "up, as others hear");
    } else if (!node->reachable) {
        node_set_state(node, true, node->answered ? "gives no status: %s" : "unreachable: %s", node->error);
    } else if (cluster_status_waits_to_rejoin(node)) {
        node_set_state(node, true, "waits to be added again");
    } else if (!nodes_same_cluster(node, authority)) {
        node_set_state(node, true,
                       strcmp(node->status.role, "forming") == 0 ? "is no member"
                                                                 : "belongs to another cluster");
        node->damaged = node->low_on_space = node->differs = node->is_forgetful = false;
        return;
    } else if (leads && !node->is_leader) {
        node_set_state(node, true, "leads an older term");
    } else if (strcmp(node->status.role, "forming") == 0) {
        node_set_state(node, true, "waits for all members to form the cluster");
    } else if (node->status.leader_id == 0) {
        node_set_state(node, true, "knows no leader");
    } else if (status->leader_id != 0 && node->status.leader_id != status->leader_id) {
        node_set_state(node, true, "follows node %llu", (unsigned long long)node->status.leader_id);
    } else {
        node_set_state(node, false, "ok");
    }
    node_judge_data(node, leader, verdict);
}

/* Each member judges for itself who comes to it. */
static bool status_names_forgetful(const struct cluster_status *status,
                                   const struct cluster_status_node *authority, uint64_t id)
{
    for (size_t i = 0; i < status->count; i++) {
        const struct cluster_status_node *node = &status->nodes[i];
        if (node->reachable && nodes_same_cluster(node, authority) &&
            node_status_names_forgetful(&node->status, id)) {
            return true;
        }
    }
    return false;
}

/* A leader leads as long as nobody is known to be in a later term. */
static bool status_leads(const struct cluster_status *status, const struct cluster_status_node *authority)
{
    bool leads = authority != NULL && strcmp(authority->status.role, "leader") == 0;
    for (size_t i = 0; leads && i < status->count; i++) {
        const struct cluster_status_node *node = &status->nodes[i];
        leads = !(node->reachable && nodes_same_cluster(node, authority) &&
                  node->status.term > authority->status.term);
    }
    return leads;
}

/* A member that does not answer us may answer the others. */
static bool status_has_heard_of(const struct cluster_status *status,
                                const struct cluster_status_node *authority, uint64_t id)
{
    for (size_t i = 0; i < status->count; i++) {
        const struct cluster_status_node *node = &status->nodes[i];
        const struct node_status_member *member = node_status_find_member(&node->status, id);
        if (node->reachable && nodes_same_cluster(node, authority) && member != NULL && member->connected) {
            return true;
        }
    }
    return false;
}

/* "voter" and its like. Nodes that tell no members are taken for voters. */
static const char *member_kind(const struct cluster_status_node *authority,
                               const struct node_status_member *member)
{
    static const char *const kinds[] = {"voter", "learner", "outgoing", "none"};
    for (size_t i = 0; member != NULL && i < sizeof kinds / sizeof *kinds; i++) {
        if (strcmp(member->kind, kinds[i]) == 0) {
            return kinds[i];
        }
    }
    return member == NULL && authority->status.members_count > 0 ? "none" : "voter";
}

static void view_add(struct node_view *view, const struct cluster_status *status,
                     const struct cluster_status_node *node, const struct cluster_status_node *authority)
{
    const struct node_status_member *member = node_status_find_member(&authority->status, node->id);
    struct node_view_member *seen = &view->members[view->members_count++];
    seen->node_id = node->id;
    /* Without a leader, a node that only refuses kvcli may be cut off too. Newer nodes say whom they hear. */
    const bool is_there = view->leader_id == 0 && view->formed && authority->status.verdict_size > 0
                              ? node->is_up
                              : node->answered || status_has_heard_of(status, authority, node->id);
    seen->connected = !cluster_status_waits_to_rejoin(node) && (node->reachable || is_there);
    seen->is_leader = node->id == view->leader_id;
    seen->is_older = status->leader != NULL; /* some are, or else the leader's verdict counts */
    seen->kind = member_kind(authority, member);
    seen->is_incoming = member != NULL && member->is_incoming;
    seen->disk_known = member == NULL || strcmp(member->goal, "join") != 0;
    seen->is_standby = node->is_standby;
    seen->standby_lag_ms = node->standby_lag_ms;
    seen->vitals.is_loading = node->is_loading;
    seen->vitals.stalled_ms = node->stalled_ms;
    seen->rules_known = member == NULL ? 0 : (uint32_t)member->rules;
    seen->low_space = node->low_on_space;
    seen->differs = node->differs;
    seen->is_forgetful = node->is_forgetful;
    if (!view->formed && member != NULL && strstr(member->problem, JUDGEMENT_NO_MEMBER) != NULL) {
        seen->bus_problem = member->problem;
        seen->bus_port = member->bus.port;
        snprintf(seen->bus_host, sizeof seen->bus_host, "%s", member->bus.host);
    }
    if (node->reachable) {
        seen->clock_skew_ms = node->status.clock_skew_ms;
        seen->damage = node->status.damage;
        seen->repair = node->status.repair;
        snprintf(seen->vitals.version, sizeof seen->vitals.version, "%.*s",
                 (int)sizeof seen->vitals.version - 1, node->status.version);
        snprintf(seen->vitals.warnings, sizeof seen->vitals.warnings, "%.*s",
                 (int)sizeof seen->vitals.warnings - 1, node->status.warnings);
    }
}

/* A node that was restarted has forgotten them. So the one that knows most counts. */
static void view_add_lost_gateways(struct node_view *view, const struct cluster_status_node *node)
{
    if (node->reachable && node->status.lost_gateways_count > view->lost_gateways_count) {
        view->lost_gateways_count = node->status.lost_gateways_count;
        for (uint32_t i = 0; i < view->lost_gateways_count; i++) {
            view->lost_gateways[i] = node->status.lost_gateways[i];
        }
    }
}

/* The judgement looks at no other fact of theirs. */
static void view_add_gateways(struct node_view *view, const struct node_status *told)
{
    static const struct gateway_facts LOST_AT_RESTART = {.is_lost_at_restart = true};

    for (size_t i = 0; i < told->named_gateways_count && i < NODE_VIEW_GATEWAYS_MAX; i++) {
        view->gateways[i] = (struct node_view_gateway){told->gateways[i].name, told->gateways[i].node_id};
        view->gateway_facts[i] = told->gateways[i].is_lost_at_restart ? &LOST_AT_RESTART : NULL;
        view->gateways_count++;
    }
}

/* What all have told, as one node would know it. */
static void status_fill_view(const struct cluster_status *status, const struct cluster_status_node *authority,
                             struct node_view *view)
{
    const struct cluster_status_node *closed = cluster_status_closed_leader(status);
    view->formed = strcmp(authority->status.role, "forming") != 0;
    view->import_state = (enum import_state)authority->status.import_state;
    view->leader_id = status->leader_id == 0 && closed != NULL ? closed->id : status->leader_id;
    view->write_obstacles = authority->status.write_obstacles;
    view->archive = authority->status.archive;
    view->rules_version = (uint32_t)authority->status.rules_version;
    view->read_error = status->read_error[0] == '\0' ? NULL : status->read_error;
    view->wall_clock_ms = authority->status.wall_clock_ms;
    view_add_gateways(view, &authority->status);
    for (size_t i = 0; i < status->count && view->members_count < NODE_VIEW_MEMBERS_MAX; i++) {
        const struct cluster_status_node *node = &status->nodes[i];
        if (node->id != 0 && (!node->reachable || cluster_status_waits_to_rejoin(node) ||
                              nodes_same_cluster(node, authority))) {
            view_add(view, status, node, authority);
            view_add_lost_gateways(view, node);
        }
    }
}

static void status_compare_setting(struct cluster_status *status, const struct cluster_status_node *authority,
                                   const struct node_status_setting *setting)
{
    char values[JUDGEMENT_TEXT_BYTES_MAX / 2] = "";
    bool differs = false;
    for (size_t i = 0; i < status->count; i++) {
        const struct cluster_status_node *node = &status->nodes[i];
        const char *value = node->reachable && nodes_same_cluster(node, authority)
                                ? node_status_find_setting(&node->status, setting->name)
                                : NULL;
        const size_t used = strlen(values);
        if (value != NULL) {
            differs = differs || strcmp(value, setting->value) != 0;
            snprintf(values + used, sizeof values - used, "%snode %llu: %s", used > 0 ? "; " : "",
                     (unsigned long long)node->id, value[0] != '\0' ? value : "not set");
        }
    }
    if (differs) {
        judgement_note_setting(&status->judgement, setting->name, values);
    }
}

static void status_judge_whole(struct cluster_status *status, const struct cluster_status_node *authority)
{
    struct node_view *view = allocate_zeroed(1, sizeof *view);
    if (authority != NULL) {
        status_fill_view(status, authority, view);
    }
    judgement_make(&status->judgement, view);
    for (size_t i = 0; authority != NULL && i < authority->status.settings_count; i++) {
        status_compare_setting(status, authority, &authority->status.settings[i]);
    }
    const struct votes votes = votes_count(view);
    status->has_majority = votes_margin(&votes) >= 0;
    status->voters_are_changing = authority != NULL && strcmp(authority->status.membership, "joint") == 0;
    status->quorum = votes.old.count > 0 && !cluster_status_waits_to_rejoin(authority)
                         ? votes.old.quorum
                         : status->members_count / 2 + 1;
    free(view);
}

/* Who runs, by the verdict that counts. Without one, by any node that answers. */
static void status_find_up(struct cluster_status *status, const struct cluster_status_node *authority,
                           const struct told_verdicts *told)
{
    status->members_up = 0;
    for (struct cluster_status_node *node = status->nodes; node < status->nodes + status->count; node++) {
        const bool is_stranger = node->reachable && !nodes_same_cluster(node, authority);

        node_note_progress(node, authority);
        if (told->best != NULL) {
            node->is_up = !is_stranger && verdict_says_up(told->best, node->id);
            node->is_behind_firewall = node->is_up && node->is_standby && !node->answered;
        } else if (node->reachable) {
            node->is_up = !is_stranger && !cluster_status_waits_to_rejoin(node);
        } else {
            node->is_up =
                node->is_behind_firewall || (status->leader == NULL && told_verdicts_say_up(told, node->id));
        }
        status->members_up += node->is_up;
    }
}

/* What kvcli cannot reach is no trouble if the cluster has judged itself. What it has seen is. */
static bool status_is_well(const struct cluster_status *status)
{
    for (const struct cluster_status_node *node = status->nodes; node < status->nodes + status->count;
         node++) {
        if (node->troubled && (node->reachable || !status->has_verdict)) {
            return false;
        }
    }
    return status->judgement.state == JUDGEMENT_OK && status->members_up >= status->members_count &&
           status->digests != CLUSTER_DIGESTS_DIFFER && status->read_error[0] == '\0';
}

static void status_find_leader(struct cluster_status *status, const struct cluster_status_node *authority,
                               const struct told_verdicts *told)
{
    status->leader = status_leads(status, authority) ? authority : NULL;
    status->has_verdict = told->best != NULL;
    status->witness = status->has_verdict ? told->witness : status->leader;
    if (status->has_verdict) {
        status->leader_id = told->best->leader_id;
        status->term = told->best->term;
    } else {
        status->leader_id = status->leader == NULL ? 0 : authority->id;
        status->term = status->leader == NULL ? 0 : authority->status.term;
    }
}

void cluster_status_judge(struct cluster_status *status)
{
    const struct cluster_status_node *authority = cluster_status_authority(status->nodes, status->count);
    struct told_verdicts told;

    told_verdicts_init(&told, status->nodes, status->count, authority);
    status_find_leader(status, authority, &told);
    status_find_up(status, authority, &told);
    for (struct cluster_status_node *node = status->nodes; node < status->nodes + status->count; node++) {
        node->is_forgetful = says_of(told.best, node, "lost-writes") ||
                             (authority != NULL && status_names_forgetful(status, authority, node->id));
        node_judge(node, status, authority, told.best);
    }
    status->members_count =
        authority != NULL && authority->status.members_count > 0 && !cluster_status_waits_to_rejoin(authority)
            ? authority->status.members_count
            : status->count;
    status_judge_whole(status, authority);
    told_verdicts_merge(&told, &status->judgement);
    told_verdicts_deinit(&told);
    status_judge_digests(status);
    if (status->leader_id != 0) {
        status->health = status_is_well(status) ? CLUSTER_HEALTHY : CLUSTER_DEGRADED;
    } else if (authority == NULL || cluster_status_closed_leader(status) != NULL) {
        status->health = CLUSTER_UNREACHABLE;
    } else {
        status->health = CLUSTER_NO_LEADER;
    }
}
