/* verdict.c: see verdict.h. */
#include "verdict.h"

#include "member_links.h"
#include "minimum.h"
#include "votes.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    LINE_BYTES_MAX = JUDGEMENT_TEXT_BYTES_MAX + 32,
    PROBLEM_BYTES_MAX = 3 * LINE_BYTES_MAX,
};

/* ---- making -------------------------------------------------------------------------------------- */

/* The leader's word may be a moment old. */
static bool knows_own_trouble(const struct judgement *own, uint64_t node_id)
{
    for (uint32_t i = 0; i < own->troubles_count; i++) {
        if (own->problems[i].node_id == node_id) {
            return true;
        }
    }
    return false;
}

static void find_leader(struct verdict *verdict, const struct node_view *view)
{
    const struct node_view_member *leader = node_view_leader(view),
                                  *follower = member_links_find_follower(view);

    verdict->leader_id = verdict->term = 0;
    if (follower != NULL) {
        verdict->leader_id = follower->condition->leader_id;
        verdict->term = follower->condition->term;
    } else if (leader != NULL && votes_reaches(leader) && !leader->is_late) {
        verdict->leader_id = leader->node_id;
        verdict->term = view->term;
    }
}

void verdict_make(struct verdict *verdict, const struct node_view *view)
{
    judgement_make(&verdict->judgement, view);
    if (view->heard_verdict != NULL && (view->heard_verdict->judgement.state != JUDGEMENT_OK ||
                                        !knows_own_trouble(&verdict->judgement, view->node_id))) {
        *verdict = *view->heard_verdict;
        return;
    }
    verdict->judge_id = view->node_id;
    verdict->are_links_checked = !node_view_has_older_member(view);
    verdict->up_count = 0;
    find_leader(verdict, view);
    for (const struct node_view_member *member = node_view_next_member(view, 0); member != NULL;
         member = node_view_next_member(view, member->node_id)) {
        if (votes_is_up(view, member)) {
            verdict->up[verdict->up_count++] = member->node_id;
        }
    }
}

bool verdict_says_up(const struct verdict *verdict, uint64_t node_id)
{
    for (uint32_t i = 0; i < verdict->up_count; i++) {
        if (verdict->up[i] == node_id) {
            return true;
        }
    }
    return false;
}

/* ---- writing ------------------------------------------------------------------------------------- */

/* Texts have words of other nodes in them, and end up in lines and on terminals. */
static void make_printable(char *text)
{
    for (; *text != '\0'; text++) {
        if (*text < ' ' || *text > '~') {
            *text = '?';
        }
    }
}

static void write_line(struct byte_buffer *to, const char *format, ...) __attribute__((format(printf, 2, 3)));

static void write_line(struct byte_buffer *to, const char *format, ...)
{
    char line[LINE_BYTES_MAX];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    make_printable(line);
    byte_buffer_append(to, line, strlen(line));
    byte_buffer_append(to, "\n", 1);
}

void verdict_write(const struct verdict *verdict, struct byte_buffer *to)
{
    const struct judgement *judgement = &verdict->judgement;
    const size_t end = byte_buffer_size(to) + VERDICT_BYTES_MAX - PROBLEM_BYTES_MAX;
    char up[NODE_VIEW_MEMBERS_MAX * sizeof ",18446744073709551615"] = "";

    for (size_t i = 0, used = 0; i < verdict->up_count; i++) {
        used +=
            (size_t)snprintf(up + used, sizeof up - used, "%s%" PRIu64, i == 0 ? "" : ",", verdict->up[i]);
    }
    write_line(to, "verdict:%s", judgement_state_name(judgement->state));
    write_line(to, "verdict_by:%" PRIu64, verdict->judge_id);
    write_line(to, "verdict_leader:%" PRIu64, verdict->leader_id);
    write_line(to, "verdict_term:%" PRIu64, verdict->term);
    write_line(to, "verdict_links:%s", verdict->are_links_checked ? "checked" : "unchecked");
    write_line(to, "verdict_up:%s", up);
    write_line(to, "verdict_can_lose:%" PRIu32, judgement->can_lose);
    write_line(to, "verdict_summary:%s", judgement->summary);
    for (uint32_t i = 0; i < judgement->problems_count && byte_buffer_size(to) < end; i++) {
        const struct judgement_problem *problem = &judgement->problems[i];

        write_line(to, "verdict_code_%" PRIu32 ":%s %s %" PRIu64, i,
                   problem->is_critical ? "critical" : "warning", problem->code, problem->node_id);
        write_line(to, "verdict_text_%" PRIu32 ":%s", i, problem->text);
        write_line(to, "verdict_advice_%" PRIu32 ":%s", i, problem->advice);
    }
}

/* ---- reading ------------------------------------------------------------------------------------- */

static uint64_t read_number(const char *text)
{
    return strtoull(text, NULL, 10);
}

static bool begins_with(const char *text, const char *begin)
{
    return strncmp(text, begin, strlen(begin)) == 0;
}

/* A state of a later release is not "ok". */
static enum judgement_state read_state(const char *name)
{
    for (enum judgement_state state = JUDGEMENT_OK; state <= JUDGEMENT_FORMING; state++) {
        if (strcmp(name, judgement_state_name(state)) == 0) {
            return state;
        }
    }
    return JUDGEMENT_WARNING;
}

static void read_up(struct verdict *verdict, char *ids)
{
    for (const char *id; verdict->up_count < NODE_VIEW_MEMBERS_MAX && (id = strsep(&ids, ",")) != NULL;) {
        if (read_number(id) != 0) {
            verdict->up[verdict->up_count++] = read_number(id);
        }
    }
}

static void read_problem(struct judgement *judgement, char *words)
{
    const char *severity = strsep(&words, " "), *code = strsep(&words, " ");

    if (words != NULL && judgement->problems_count < JUDGEMENT_PROBLEMS_MAX) {
        struct judgement_problem *problem = &judgement->problems[judgement->problems_count++];

        *problem = (struct judgement_problem){.is_critical = strcmp(severity, "critical") == 0,
                                              .node_id = read_number(words)};
        (void)snprintf(problem->code, sizeof problem->code, "%s", code);
    }
}

static void read_line(struct verdict *verdict, const char *key, char *value)
{
    struct judgement *judgement = &verdict->judgement;
    struct judgement_problem *last =
        judgement->problems_count == 0 ? NULL : &judgement->problems[judgement->problems_count - 1];

    if (strcmp(key, "verdict") == 0) {
        judgement->state = read_state(value);
    } else if (strcmp(key, "verdict_by") == 0) {
        verdict->judge_id = read_number(value);
    } else if (strcmp(key, "verdict_leader") == 0) {
        verdict->leader_id = read_number(value);
    } else if (strcmp(key, "verdict_term") == 0) {
        verdict->term = read_number(value);
    } else if (strcmp(key, "verdict_links") == 0) {
        verdict->are_links_checked = strcmp(value, "checked") == 0;
    } else if (strcmp(key, "verdict_up") == 0) {
        read_up(verdict, value);
    } else if (strcmp(key, "verdict_can_lose") == 0) {
        judgement->can_lose = (uint32_t)min_u64(read_number(value), NODE_VIEW_MEMBERS_MAX);
    } else if (strcmp(key, "verdict_summary") == 0) {
        (void)snprintf(judgement->summary, sizeof judgement->summary, "%s", value);
    } else if (begins_with(key, "verdict_code_")) {
        read_problem(judgement, value);
    } else if (begins_with(key, "verdict_text_") && last != NULL) {
        (void)snprintf(last->text, sizeof last->text, "%s", value);
    } else if (begins_with(key, "verdict_advice_") && last != NULL) {
        (void)snprintf(last->advice, sizeof last->advice, "%s", value);
    }
}

bool verdict_read(struct verdict *verdict, const char *lines, size_t size)
{
    struct judgement *judgement = &verdict->judgement;

    verdict->judge_id = verdict->leader_id = verdict->term = 0;
    verdict->are_links_checked = false;
    verdict->up_count = judgement->can_lose = judgement->problems_count = judgement->troubles_count = 0;
    judgement->state = JUDGEMENT_WARNING;
    judgement->summary[0] = '\0';
    for (const char *end; size > 0 && (end = memchr(lines, '\n', size)) != NULL; lines = end + 1) {
        char line[LINE_BYTES_MAX], *value = line;

        (void)snprintf(line, sizeof line, "%.*s", (int)min_u64((size_t)(end - lines), sizeof line), lines);
        make_printable(line);
        const char *key = strsep(&value, ":");

        if (value != NULL) {
            read_line(verdict, key, value);
        }
        size -= (size_t)(end - lines) + 1;
    }
    return verdict->judge_id != 0;
}
