/* judgement.c: see judgement.h. */
#include "judgement.h"

#include "gateway_facts.h"
#include "judge_connections.h"
#include "member_links.h"
#include "repair_words.h"
#include "votes.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- problems ------------------------------------------------------------------------------------ */

static bool is_kind(const struct node_view_member *member, const char *kind)
{
    return strcmp(member->kind, kind) == 0;
}

/* It takes a majority to change the members. */
static void advise_to_replace(struct judgement_problem *problem, const struct node_view *view)
{
    problem_advise(problem, votes_have_majority(view) ? ADVICE_REPLACE : ADVICE_REPLACE_LATER);
}

/* Digests are compared at every 4,096th entry (report.c). An idle cluster gets to none, but there the members
 * stand at the same entry. */
static bool holds_other_data(const struct node_view *view, const struct node_view_member *member)
{
    const struct member_condition *own = member->condition;
    const struct votes votes = votes_count(view);
    uint32_t same = 0, others = 0;

    if (member->differs || own == NULL || own->applied_index == 0 || !votes_reaches(member)) {
        return member->differs;
    }
    for (const struct node_view_member *voter = view->members; voter < view->members + view->members_count;
         voter++) {
        if (is_kind(voter, "voter") && voter->condition != NULL &&
            voter->condition->applied_index == own->applied_index) {
            same += voter->condition->digest == own->digest;
            others += voter->condition->digest != own->digest;
        }
    }
    return others > 0 && others * 2 >= votes.new.count &&
           (others * 2 > votes.new.count || same + others == votes.new.count);
}

/* The leader names all voters when there are two: nobody can say which is right. */
static bool majority_differs(const struct node_view *view)
{
    uint32_t voters = 0, differing = 0;
    for (uint32_t i = 0; i < view->members_count; i++) {
        voters += is_kind(&view->members[i], "voter");
        differing += is_kind(&view->members[i], "voter") && holds_other_data(view, &view->members[i]);
    }
    return differing * 2 > voters;
}

/* "": the member tells only that it is damaged. */
static const char *damage_of(const struct node_view *view, const struct node_view_member *member)
{
    const char *found = member->is_self ? view->damage : member->damage;
    return found != NULL ? found : "";
}

static void judge_repair(struct judgement *judgement, const struct node_view *view,
                         const struct node_view_member *member)
{
    const struct repair_words *words = &REPAIR_WORDS[member->repair];
    const char *found = words->tells_damage ? damage_of(view, member) : "";
    char name[32] = "A node";

    if (member->repair == NODE_VIEW_REPAIR_NONE) {
        return;
    }
    if (member->node_id != NODE_VIEW_NO_ID) {
        (void)snprintf(name, sizeof name, "Node %" PRIu64, member->node_id);
    }
    problem_advise(problem_add(judgement, words->is_critical, words->code, member->node_id, "%s %s%s%s.",
                               name, words->what, found[0] == '\0' ? "" : ". Found: ", found),
                   words->advice);
}

static void judge_damage(struct judgement *judgement, const struct node_view *view,
                         const struct node_view_member *member)
{
    const uint64_t id = member->node_id;
    const char *found = damage_of(view, member);
    struct judgement_problem *problem;
    if (REPAIR_WORDS[member->repair].tells_damage) {
        return;
    }
    if (found[0] != '\0') {
        problem =
            problem_add(judgement, true, "damaged", id, "Node %" PRIu64 " is damaged. Found: %s.", id, found);
    } else if (member->vitals.is_damaged && !member->is_self) {
        problem =
            problem_add(judgement, true, "damaged", id, "Node %" PRIu64 " has found damage on its disk.", id);
    } else {
        return;
    }
    if (view->members_count == 1) {
        problem_advise(problem, ADVICE_SALVAGE_ONLY_NODE);
    } else {
        advise_to_replace(problem, view);
    }
}

static void judge_data(struct judgement *judgement, const struct node_view *view,
                       const struct node_view_member *member)
{
    const uint64_t id = member->node_id;
    const bool differs = holds_other_data(view, member);
    if (differs && majority_differs(view)) {
        problem_advise(
            problem_add(judgement, true, "data-differs", id,
                        "Node %" PRIu64 " and others hold different data, and none of them is outvoted.", id),
            ADVICE_REPLACE_WRONG_ONE);
    } else if (differs) {
        advise_to_replace(problem_add(judgement, true, "data-differs", id,
                                      "Node %" PRIu64 " holds other data than the others.", id),
                          view);
    }
    if (member_links_is_forgetful(view, member)) {
        advise_to_replace(problem_add(judgement, true, "lost-writes", id,
                                      "Node %" PRIu64
                                      " came back with an older copy of its data, or its disk "
                                      "lost writes that it had confirmed.",
                                      id),
                          view);
    }
    if (member->low_space && member->vitals.lacking_bytes > 0) {
        problem_advise(problem_add(judgement, member->is_leader, "low-space", id,
                                   "Node %" PRIu64
                                   " is low on space, and cannot save its changes until %" PRIu64
                                   " bytes are freed on its disk.",
                                   id, member->vitals.lacking_bytes),
                       ADVICE_FREE_SPACE_FOR_CHECKPOINT);
    } else if (member->low_space) { /* leadership goes to a node that has room, if there is one */
        problem_advise(
            problem_add(judgement, member->is_leader, "low-space", id, "Node %" PRIu64 " is low on space%s.",
                        id,
                        member->is_leader ? ", and leads: commands that make the data grow are refused" : ""),
            ADVICE_FREE_SPACE);
    }
}

/* A node tells it of itself; the leader knows it of all. */
static void judge_clock(struct judgement *judgement, const struct node_view *view,
                        const struct node_view_member *member)
{
    const int64_t skew_ms = member->is_self ? view->clock_skew_ms : member->clock_skew_ms;
    if (votes_reaches(member) && llabs(skew_ms) > JUDGEMENT_CLOCK_SKEW_MS_MAX) {
        problem_advise(problem_add(judgement, false, "clock-skew", member->node_id,
                                   "The clock of node %" PRIu64 " is %lld ms away from those of the others.",
                                   member->node_id, llabs(skew_ms)),
                       ADVICE_SET_CLOCK);
    }
}

static void judge_standby(struct judgement *judgement, const struct node_view_member *member)
{
    if (member->is_standby && member->disk_known && member->standby_lag_ms > JUDGEMENT_STANDBY_LAG_MS_MAX) {
        problem_advise(problem_add(judgement, false, "standby-behind", member->node_id,
                                   "The standby, node %" PRIu64 ", is %" PRIu64 " s behind.", member->node_id,
                                   member->standby_lag_ms / 1000),
                       ADVICE_CHECK_STANDBY);
    }
}

static void judge_progress(struct judgement *judgement, const struct node_view *view,
                           const struct node_view_member *member)
{
    const uint64_t id = member->node_id;

    if (!view->formed || view->leader_id == 0 || !votes_reaches(member) ||
        member->repair != NODE_VIEW_REPAIR_NONE) {
        return;
    }
    if (node_view_is_loading(member) ||
        (member->is_self && view->members_count == 1 && is_kind(member, "none"))) {
        (void)problem_add(judgement, false, "loading", id, "Node %" PRIu64 " is still loading the data.", id);
    } else if (member->vitals.stalled_ms >= JUDGEMENT_STALLED_MS) {
        problem_advise(problem_add(judgement, member->is_leader, "stalled", id,
                                   "Writes have been waiting at node %" PRIu64 " for %d s or more.", id,
                                   JUDGEMENT_STALLED_MS / 1000),
                       ADVICE_LOOK_FOR_CAUSE);
    }
}

static void judge_import(struct judgement *judgement, const struct node_view *view)
{
    if (view->import_state == IMPORT_FOLLOWING) {
        problem_advise(problem_add(judgement, false, "import-open", 0,
                                   "An import is open: clients cannot write, and nothing expires."),
                       ADVICE_FINISH_SWITCH);
    } else if (view->import_state == IMPORT_OPEN) {
        problem_advise(problem_add(judgement, false, "import-open", 0,
                                   "An import is open: keys may be missing or incomplete."),
                       ADVICE_FINISH_IMPORT);
    }
}

/* The same data may take more pages at another member, and its data-map-size may be smaller. */
static void judge_room_of_others(struct judgement *judgement, const struct node_view *view)
{
    for (uint32_t i = 0; i < view->members_count; i++) {
        if (view->members[i].low_space) {
            return; /* that is named already, and may be why others refuse */
        }
    }
    for (const struct node_view_member *member = node_view_next_member(view, 0); member != NULL;
         member = node_view_next_member(view, member->node_id)) {
        if (member->condition != NULL && member->condition->lacks_room) {
            problem_advise(problem_add(judgement, false, "no-room", member->node_id,
                                       "Node %" PRIu64
                                       " has no room: it refuses commands that make the data grow.",
                                       member->node_id),
                           ADVICE_READ_ERROR);
        }
    }
}

static void judge_maxmemory_of_others(struct judgement *judgement, const struct node_view *view)
{
    for (const struct node_view_member *member = node_view_next_member(view, 0); member != NULL;
         member = node_view_next_member(view, member->node_id)) {
        if (member->condition != NULL && member->condition->is_above_maxmemory && votes_has_vote(member)) {
            problem_advise(problem_add(judgement, false, "low-maxmemory", member->node_id,
                                       "The data is above the maxmemory of node %" PRIu64
                                       ": if it leads, commands that make the data grow get -OOM.",
                                       member->node_id),
                           ADVICE_LOWER_MEMORY);
        }
    }
}

static void judge_writes(struct judgement *judgement, const struct node_view *view)
{
    if ((view->write_obstacles & WRITES_OVER_MAXMEMORY) != 0) {
        problem_advise(problem_add(judgement, true, "over-maxmemory", 0,
                                   "The data is above maxmemory: commands that make it grow get -OOM."),
                       ADVICE_LOWER_MEMORY);
    } else {
        judge_maxmemory_of_others(judgement, view);
    }
    if ((view->write_obstacles & WRITES_LACK_ROOM) != 0) {
        problem_advise(problem_add(judgement, true, "no-room", 0,
                                   "There is no room: commands that make the data grow are refused."),
                       ADVICE_READ_ERROR);
    } else {
        judge_room_of_others(judgement, view);
    }
}

/* It may have been stopped for good, so it changes nothing of the state. */
static void judge_archive(struct judgement *judgement, const struct node_view *view)
{
    const struct archive_state archive = view->archive;
    const uint64_t now_ms = view->wall_clock_ms;
    struct judgement_problem *problem = NULL;
    if (!archive_is_known(archive, now_ms)) {
        return;
    }
    if (archive_has_stopped(archive, now_ms)) {
        problem = problem_add(judgement, false, "archive-stopped", 0,
                              "The archive has stopped: new writes cannot be restored.");
    } else if (archive.complete_ms == 0) {
        problem = problem_add(judgement, false, "archive-incomplete", 0,
                              "The archive cannot be restored now. It may be making a backup.");
    } else if (archive_age_ms(archive.complete_ms, now_ms) >= ARCHIVE_BEHIND_MS) {
        problem = problem_add(judgement, false, "archive-behind", 0,
                              "The archive is more than five minutes behind.");
    }
    if (problem != NULL) {
        problem_advise(problem,
                       archive_has_stopped(archive, now_ms) ? ADVICE_START_ARCHIVE : ADVICE_CHECK_ARCHIVE);
    }
}

/* An upgrade is under way, so scripts for rolling restarts must go on. */
static void judge_releases(struct judgement *judgement, const struct node_view *view)
{
    const struct node_view_member *first = NULL;
    bool may_finalize = view->rules_version > 1; /* a new cluster gets its version with its first write */

    for (const struct node_view_member *member = node_view_next_member(view, 0); member != NULL;
         member = node_view_next_member(view, member->node_id)) {
        may_finalize = may_finalize && votes_reaches(member) && member->rules_known > view->rules_version;
        if (member->vitals.version[0] == '\0') {
            continue;
        }
        first = first == NULL ? member : first;
        if (strcmp(first->vitals.version, member->vitals.version) != 0) {
            problem_advise(problem_add(judgement, false, "mixed-releases", 0,
                                       "Node %" PRIu64 " runs kvd %s, and node %" PRIu64 " runs %s.",
                                       first->node_id, first->vitals.version, member->node_id,
                                       member->vitals.version),
                           ADVICE_FINISH_UPGRADE);
            return;
        }
    }
    if (may_finalize) {
        problem_advise(problem_add(judgement, false, "finalize-due", 0, "The upgrade is not finalized."),
                       ADVICE_FINALIZE);
    }
}

static void judge_gateways(struct judgement *judgement, const struct node_view *view)
{
    for (uint32_t i = 0; i < view->lost_gateways_count; i++) {
        problem_advise(problem_add(judgement, false, "gateway-lost", 0,
                                   "The gateway %s is gone, and was not stopped.", view->lost_gateways[i]),
                       ADVICE_CHECK_GATEWAY);
    }
    for (uint32_t i = 0, named = 0;
         i < view->gateways_count && i < NODE_VIEW_GATEWAYS_MAX && named < NODE_VIEW_LOST_GATEWAYS_MAX; i++) {
        if (view->gateway_facts[i] != NULL && view->gateway_facts[i]->is_lost_at_restart) {
            judgement_note(judgement, "gateway-outdated", 0, ADVICE_CORRECT_GATEWAY,
                           "The gateway %s would not find the cluster after a restart: none of its addresses "
                           "leads to a member.",
                           view->gateways[i].name);
            named++;
        }
    }
}

/* Each member knows only of those that have dialled it. */
static void judge_old_nodes(struct judgement *judgement, const struct node_view *view)
{
    for (const struct node_view_member *member = node_view_next_member(view, 0); member != NULL;
         member = node_view_next_member(view, member->node_id)) {
        for (uint32_t i = 0; member->condition != NULL && i < member->condition->old_nodes_count; i++) {
            const struct member_old_node *old = &member->condition->old_nodes[i];
            char text[JUDGEMENT_TEXT_BYTES_MAX];
            bool is_named = false;

            (void)snprintf(text, sizeof text,
                           "Old node %" PRIu64 ", at %s:%u, has run since force-new-cluster, and was told to "
                           "stop. It may hold writes that this cluster lacks.",
                           old->node_id, old->bus_host, (unsigned)old->bus_port);
            for (uint32_t k = 0; k < judgement->problems_count; k++) {
                is_named = is_named || strcmp(judgement->problems[k].text, text) == 0;
            }
            if (!is_named) { /* its id may be that of a member by now, so the problem has none */
                judgement_note(judgement, "old-node", 0, ADVICE_SALVAGE_OLD_NODE, "%s", text);
            }
        }
    }
}

static bool warns_of(const struct node_view *view, const struct node_view_member *member,
                     const struct advice_row *warning, char setting[ADVICE_SETTING_BYTES_MAX])
{
    const char *names = member->is_self             ? view->warnings
                        : member->condition != NULL ? member->condition->warnings
                                                    : member->vitals.warnings;
    return names != NULL && advice_is_warned_of(warning, names, setting);
}

/* Nodes that warn of the same share a line: "Nodes 1, 2: ...". It is written for the first of them. */
static void judge_warning(struct judgement *judgement, const struct node_view *view, enum advice advice,
                          uint64_t node_id, const char *setting)
{
    const struct advice_row *warning = &advice_rows[advice];
    char ids[NODE_VIEW_MEMBERS_MAX * 22] = "", other[ADVICE_SETTING_BYTES_MAX], text[ADVICE_BYTES_MAX];
    size_t used = 0, count = 0;
    const struct node_view_member *member = node_view_next_member(view, 0);
    for (; member != NULL; member = node_view_next_member(view, member->node_id)) {
        if (warns_of(view, member, warning, other) && strcmp(other, setting) == 0) {
            used += (size_t)snprintf(ids + used, sizeof ids - used, "%s%" PRIu64, count++ == 0 ? "" : ", ",
                                     member->node_id);
        }
    }
    if (strtoull(ids, NULL, 10) == node_id) {
        (void)problem_add(judgement, false, warning->case_of != NULL ? warning->case_of : warning->name,
                          count == 1 ? node_id : 0, "Node%s %s: %s.", count == 1 ? "" : "s", ids,
                          advice_format(advice, (struct advice_places){.setting = setting}, text));
    }
}

/* Most warnings change nothing of the state: a node that is lost is to be noticed also where ports are left
 * open. */
static void judge_settings(struct judgement *judgement, const struct node_view *view, bool are_unhealthy)
{
    char setting[ADVICE_SETTING_BYTES_MAX];
    for (size_t i = ADVICE_FIRST_WARNING; i < advice_rows_count; i++) {
        const struct node_view_member *member = node_view_next_member(view, 0);
        for (; member != NULL; member = node_view_next_member(view, member->node_id)) {
            if (advice_rows[i].is_unhealthy == are_unhealthy &&
                warns_of(view, member, &advice_rows[i], setting)) {
                judge_warning(judgement, view, (enum advice)i, member->node_id, setting);
            }
        }
    }
}

/* ---- the whole ----------------------------------------------------------------------------------- */

/* Then it is the first problem. */
static bool needs_to_join(const struct judgement *judgement)
{
    return judgement->problems_count > 0 && strcmp(judgement->problems[0].code, "join-needed") == 0;
}

static void summarize(struct judgement *judgement, const struct node_view *view)
{
    uint32_t members = 0, reached = 0;
    for (uint32_t i = 0; i < view->members_count; i++) {
        const bool belongs = !view->formed || !is_kind(&view->members[i], "none");
        members += belongs;
        reached += belongs && votes_is_up(view, &view->members[i]);
    }
    char *to = judgement->summary;
    const size_t room = sizeof judgement->summary;
    const struct judgement_problem *worst = &judgement->problems[0];
    if (judgement->state == JUDGEMENT_FORMING && members > 1 && !needs_to_join(judgement)) {
        (void)snprintf(to, room, "The cluster is being formed: %" PRIu32 " of %" PRIu32 " nodes are there.",
                       reached, members);
    } else if (judgement->state == JUDGEMENT_FORMING) {
        (void)snprintf(to, room, "This node waits for the cluster to take it in.");
    } else if (judgement->problems_count == 0) {
        (void)snprintf(to, room, members == 1 ? "The only node is well." : "All %" PRIu32 " nodes are well.",
                       members);
    } else if (!worst->is_critical && reached < members) {
        (void)snprintf(to, room, "%" PRIu32 " of %" PRIu32 " nodes answer. %s", reached, members,
                       judgement->can_lose == 0 ? "If one more fails, nothing can be written."
                                                : "All clients are served.");
    } else {
        (void)snprintf(to, room, "%s", worst->text);
    }
}

void judgement_make(struct judgement *judgement, const struct node_view *view)
{
    judgement->problems_count = 0;
    judgement->can_lose = votes_can_lose(view);
    judge_leader(judgement, view);
    for (uint32_t i = 0; i < view->members_count; i++) {
        judge_presence(judgement, view, &view->members[i]);
        judge_repair(judgement, view, &view->members[i]);
        judge_damage(judgement, view, &view->members[i]);
        judge_data(judgement, view, &view->members[i]);
        judge_clock(judgement, view, &view->members[i]);
        judge_standby(judgement, &view->members[i]);
        judge_progress(judgement, view, &view->members[i]);
    }
    judge_links(judgement, view, true);
    judge_import(judgement, view);
    judge_writes(judgement, view);
    judge_settings(judgement, view, true);
    judgement->state = !view->formed                        ? JUDGEMENT_FORMING
                       : judgement->problems_count == 0     ? JUDGEMENT_OK
                       : judgement->problems[0].is_critical ? JUDGEMENT_CRITICAL
                                                            : JUDGEMENT_WARNING;
    judgement->troubles_count = judgement->problems_count;
    summarize(judgement, view);
    judge_links(judgement, view, false);
    judge_archive(judgement, view);
    judge_gateways(judgement, view);
    judge_old_nodes(judgement, view);
    judge_releases(judgement, view);
    judge_settings(judgement, view, false);
    if ((view->write_obstacles & WRITES_PAUSED) != 0) { /* somebody wants that, so it is no trouble */
        (void)problem_add(judgement, false, "paused", 0, "Writes are held by CLIENT PAUSE: %s.",
                          advice_rows[ADVICE_UNPAUSE].text);
    }
}

void judgement_note_setting(struct judgement *judgement, const char *name, const char *values)
{
    (void)problem_add(judgement, false, "setting-differs", 0, "%s differs between the nodes (%s): %s.", name,
                      values, advice_rows[ADVICE_SET_FOR_ALL].text);
}

const char *judgement_advice(const struct judgement *judgement)
{
    return judgement->state == JUDGEMENT_OK || judgement->problems_count == 0 ? ""
                                                                              : judgement->problems[0].advice;
}

const char *judgement_state_name(enum judgement_state state)
{
    switch (state) {
    case JUDGEMENT_OK:
        return "ok";
    case JUDGEMENT_WARNING:
        return "warning";
    case JUDGEMENT_CRITICAL:
        return "critical";
    case JUDGEMENT_FORMING:
        return "forming";
    }
    abort();
}

const char *judgement_obstacle(const struct node_view *view)
{
    const struct node_view_member *leader = node_view_leader(view);
    if (!view->formed) {
        return "the cluster is not formed yet, or has not taken this node in";
    }
    if (view->cannot_answer) {
        return "this node checks or repairs its data";
    }
    if (view->serves_stale_reads) {
        return NULL;
    }
    if (leader == NULL) {
        return "this node knows no leader";
    }
    return votes_reaches(leader) ? NULL : "this node does not reach the leader";
}

bool judgement_find_lag(const struct node_view *view, uint64_t *entries)
{
    const struct node_view_member *leader = node_view_leader(view);
    if (leader == NULL || !leader->vitals.known) {
        return false;
    }
    const uint64_t applied = leader->vitals.applied_index;
    *entries = applied > view->applied_index ? applied - view->applied_index : 0;
    return true;
}

void judgement_write_problem(struct json_text *json, const struct judgement_problem *problem)
{
    json_text_add_text(json, "code", problem->code);
    json_text_add_known(json, "node", problem->node_id != 0, problem->node_id);
    json_text_add_text(json, "text", problem->text);
    json_text_add_text(json, "advice", problem->advice);
}
