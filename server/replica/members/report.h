/* report.h: what members tell one another beside Raft, and how their digests are compared. See report.c. */
#ifndef REPORT_H
#define REPORT_H

#include "bus_message.h"

#include <stdbool.h>
#include <stdint.h>

struct peer;
struct replica;

enum { REPORT_ROWS = 16 };

struct digest_said {
    uint64_t node_id, digest;
    bool judged;
};

/* The digests that members reported at one entry. */
struct digest_row {
    uint64_t index; /* 0: the row is free */
    uint32_t count;
    struct digest_said said[RAFT_NODES_MAX];
};

struct report_of_repair {
    enum bus_repair state;
    bool cannot_answer;
    uint64_t source, wanted_index; /* this member is asked for a snapshot */
};

struct reports {
    struct report_of_repair repair;
    struct {
        uint64_t index, digest;
    } own; /* the last digest of this node; index 0: none yet */
    struct digest_row rows[REPORT_ROWS];
    uint64_t repeat_ms;
};

void report_send(struct replica *replica, const struct peer *peer);
void report_send_to_all(struct replica *replica);
/* Tells the others if it has changed. */
void report_set_repair(struct replica *replica, struct report_of_repair repair);
void report_tick(struct replica *replica);
uint64_t report_deadline_ms(const struct replica *replica);
/* Called after each whole entry. */
void report_note_applied(struct replica *replica, uint64_t index, uint64_t digest);
/* What this node says about its disk and its time. In a hello, the index is the end of its log, committed or
 * not. */
void report_fill_hello_state(const struct replica *replica, struct bus_state *state);
void report_fill_state(const struct replica *replica, struct bus_state *state);
void report_on_state(struct replica *replica, uint64_t node_id, const struct bus_state *state);
void report_on_message(struct replica *replica, uint64_t node_id, const struct bus_report *report);

#endif
