/* judgement.h: what is to be made of a cluster: is it well, what is wrong, what to do.
 *
 * Pure. A node judges what it knows itself, for its page and /status.json. kvcli status judges what all nodes
 * have told it; then no member is this node (is_self).
 */
#ifndef JUDGEMENT_H
#define JUDGEMENT_H

#include "advice.h"
#include "json_text.h"
#include "node_view.h"

#include <stdbool.h>
#include <stdint.h>

enum {
    JUDGEMENT_PROBLEMS_MAX = 64,
    JUDGEMENT_TEXT_BYTES_MAX = 640,
    JUDGEMENT_STANDBY_LAG_MS_MAX = 60 * 1000,
    JUDGEMENT_CLOCK_SKEW_MS_MAX = 1000,
    JUDGEMENT_STALLED_MS = 5000,
};

/* With these words a member refuses a node that it does not know. */
#define JUDGEMENT_NO_MEMBER "is not among the members of cluster"

enum judgement_state {
    JUDGEMENT_OK,       /* settings may be warned of */
    JUDGEMENT_WARNING,  /* all clients are served, but somebody has to do something */
    JUDGEMENT_CRITICAL, /* not all clients are served, or data is in danger */
    JUDGEMENT_FORMING,  /* the cluster does not exist yet, or has not taken this node in */
};

struct judgement_problem {
    bool is_critical;
    const char *code;                    /* a word for programs */
    uint64_t node_id;                    /* whom it is about; 0: several, or all */
    char text[JUDGEMENT_TEXT_BYTES_MAX]; /* a sentence */
    char advice[ADVICE_BYTES_MAX];       /* a sentence; "": nothing can be done */
};

struct judgement {
    enum judgement_state state;
    char summary[JUDGEMENT_TEXT_BYTES_MAX];
    const char *advice; /* that of the worst problem */
    uint32_t can_lose;  /* how many more nodes may fail until nothing can be written */
    uint32_t problems_count;
    struct judgement_problem problems[JUDGEMENT_PROBLEMS_MAX]; /* critical ones first */
};

void judgement_make(struct judgement *judgement, const struct node_view *view);
/* Afterwards. They do not change the state. `code` must be a constant. */
void judgement_note(struct judgement *judgement, const char *code, uint64_t node_id, enum advice advice,
                    const char *format, ...) __attribute__((format(printf, 5, 6)));
void judgement_note_setting(struct judgement *judgement, const char *name, const char *values);
const char *judgement_state_name(enum judgement_state state); /* "ok", "warning", "critical", "forming" */
/* Adds code, node, text and advice to the object that is open. */
void judgement_write_problem(struct json_text *json, const struct judgement_problem *problem);

/* NULL: this node can serve. Else why not, in a few words. */
const char *judgement_obstacle(const struct node_view *view);

/* How many entries the leader had applied a moment ago that this node has not. False: not known yet. */
bool judgement_find_lag(const struct node_view *view, uint64_t *entries);

#endif
