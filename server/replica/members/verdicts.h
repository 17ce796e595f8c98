/* verdicts.h: members tell their condition, and the leader its verdict on the cluster. See verdicts.c. */
#ifndef VERDICTS_H
#define VERDICTS_H

#include "peers.h"
#include "verdict.h"

struct heard_condition {
    uint64_t node_id;    /* 0: this place is free */
    uint64_t process_id; /* that has told it */
    uint64_t heard_ms;
    bool came_one_way; /* this node had no connection to that member then */
    struct member_condition condition;
};

struct verdicts {
    uint64_t told_ms;
    bool has_heard_news;         /* the leader judges again at once */
    struct member_condition own; /* as of the last view */
    struct heard_condition heard[PEERS_MAX];
    uint64_t verdict_heard_ms;
    struct verdict verdict; /* the last one of a leader; judge_id 0: there is none */
};

uint64_t verdicts_deadline_ms(const struct replica *replica);
/* At the deadline, with a new view. */
void verdicts_tell(struct replica *replica, const struct node_view *view);
void verdicts_on_condition(struct replica *replica, uint64_t node_id, const struct raft_payload *bytes);
void verdicts_on_verdict(struct replica *replica, uint64_t node_id, const struct raft_payload *lines);
/* Adds what was heard to a view that has its members, and why their connections have failed. */
void verdicts_fill_view(struct replica *replica, struct node_view *view);

#endif
