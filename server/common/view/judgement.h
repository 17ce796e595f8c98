/* judgement.h: what is to be made of a cluster: is it well, what is wrong, what to do.
 *
 * Pure. A node judges what it knows, and the leader's judgement counts (verdict.h). Without one, kvcli status
 * judges what all nodes have told it; then no member is this node (is_self).
 */
#ifndef JUDGEMENT_H
#define JUDGEMENT_H

#include "json_text.h"
#include "node_view.h"
#include "problem_list.h"

#include <stdbool.h>
#include <stdint.h>

enum {
    JUDGEMENT_STANDBY_LAG_MS_MAX = 60 * 1000,
    JUDGEMENT_CLOCK_SKEW_MS_MAX = 1000,
    JUDGEMENT_STALLED_MS = NODE_VIEW_STALLED_MS,
};

void judgement_make(struct judgement *judgement, const struct node_view *view);
/* Afterwards. It does not change the state. */
void judgement_note_setting(struct judgement *judgement, const char *name, const char *values);
const char *judgement_advice(const struct judgement *judgement); /* that of the worst problem; "": none */
const char *judgement_state_name(enum judgement_state state);    /* "ok", "warning", "critical", "forming" */
/* Adds code, node, text and advice to the object that is open. */
void judgement_write_problem(struct json_text *json, const struct judgement_problem *problem);

/* NULL: this node can serve. Else why not, in a few words. */
const char *judgement_obstacle(const struct node_view *view);

/* How many entries the leader had applied a moment ago that this node has not. False: not known yet. */
bool judgement_find_lag(const struct node_view *view, uint64_t *entries);

#endif
