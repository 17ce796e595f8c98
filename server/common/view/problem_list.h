/* problem_list.h: what a judgement consists of, and how problems are added to it. Pure. */
#ifndef PROBLEM_LIST_H
#define PROBLEM_LIST_H

#include "advice.h"

#include <stdbool.h>
#include <stdint.h>

enum {
    JUDGEMENT_PROBLEMS_MAX = 64,
    JUDGEMENT_CODE_BYTES_MAX = 40,
    JUDGEMENT_TEXT_BYTES_MAX = 640,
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
    char code[JUDGEMENT_CODE_BYTES_MAX]; /* a word for programs */
    uint64_t node_id;                    /* whom it is about; 0: several, or all */
    char text[JUDGEMENT_TEXT_BYTES_MAX]; /* a sentence */
    char advice[ADVICE_BYTES_MAX];       /* a sentence; "": nothing can be done */
};

struct judgement {
    enum judgement_state state;
    char summary[JUDGEMENT_TEXT_BYTES_MAX];
    uint32_t can_lose; /* how many more nodes may fail until nothing can be written */
    uint32_t problems_count;
    uint32_t troubles_count; /* the first so many have made the state; only judgement_make() tells it */
    struct judgement_problem problems[JUDGEMENT_PROBLEMS_MAX]; /* critical ones first */
};

/* Critical ones stand before the others. Beyond the limit the last one is lost. It has no advice yet. */
struct judgement_problem *problem_add(struct judgement *judgement, bool is_critical, const char *code,
                                      uint64_t node_id, const char *format, ...)
    __attribute__((format(printf, 5, 6)));

/* {node} is the node of the problem. */
void problem_advise(struct judgement_problem *problem, enum advice advice);

/* Both at once, for what does not change the state. */
void judgement_note(struct judgement *judgement, const char *code, uint64_t node_id, enum advice advice,
                    const char *format, ...) __attribute__((format(printf, 5, 6)));
/* Adds those of `from` that have this code, unless they are there. */
void judgement_take_problems(struct judgement *judgement, const struct judgement *from, const char *code);
void judgement_drop_problems(struct judgement *judgement, const char *code);
/* `node_id` 0: about anybody. */
bool judgement_has(const struct judgement *judgement, const char *code, uint64_t node_id);

#endif
