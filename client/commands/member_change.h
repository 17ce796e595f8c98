/* member_change.h: a change of the members, or of who leads: what is wanted, and how far it is by the
 * leader's RAFT STATUS. Pure.
 */
#ifndef CHANGE_H
#define CHANGE_H

#include "node_status.h"

enum member_change_kind {
    MEMBER_CHANGE_ADD,
    MEMBER_CHANGE_PROMOTE,
    MEMBER_CHANGE_REMOVE,
    MEMBER_CHANGE_REPLACE,
    MEMBER_CHANGE_ADDRESS,
    MEMBER_CHANGE_TRANSFER,
};

struct member_change {
    enum member_change_kind kind;
    uint64_t id;               /* TRANSFER: to whom; 0: to whoever is best suited. REPLACE: who leaves */
    uint64_t new_id;           /* REPLACE */
    struct endpoint address;   /* ADD, REPLACE, ADDRESS */
    bool stays_learner;        /* ADD */
    uint64_t leader_id_before; /* TRANSFER; 0: not known */
};

/* `word` and arguments as in own_words.h, as many as that allows. False: *error says what is wrong. */
bool member_change_parse(struct member_change *change, const char *word, const char *const *arguments,
                         int count, char *error, size_t error_bytes) __attribute__((warn_unused_result));

enum member_change_state {
    MEMBER_CHANGE_NOT_BEGUN, /* nothing of it is to be seen */
    MEMBER_CHANGE_UNDER_WAY,
    MEMBER_CHANGE_DONE,
    MEMBER_CHANGE_PREVENTED, /* something else has come of it */
};

enum {
    MEMBER_CHANGE_PHASE_BYTES_MAX = 24,
    MEMBER_CHANGE_TEXT_BYTES_MAX = 360,
    MEMBER_CHANGE_LAG_ENTRIES_MAX = 100
};

struct member_change_view {
    enum member_change_state state;
    char phase[MEMBER_CHANGE_PHASE_BYTES_MAX]; /* a word */
    char text[MEMBER_CHANGE_TEXT_BYTES_MAX];   /* a sentence */
};

/* `status` is that of a leader that is ready: what it shows cannot be taken back but by another change. */
void member_change_judge(const struct member_change *change, const struct node_status *status,
                         struct member_change_view *view);
/* A transfer is judged by who leads alone. True: it is one, and is done, as *view then says. */
bool member_change_has_handed_over(const struct member_change *change, uint64_t leader_id, uint64_t term,
                                   struct member_change_view *view);

#endif
