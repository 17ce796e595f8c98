/* repair_log.h: the part of a repair (repair.h) that concerns the log as a whole: when a node leaves a
 * damaged log, when it is back as a new member, and when its doubt about the last write ends. */
#ifndef REPAIR_LOG_H
#define REPAIR_LOG_H

struct replica;

/* In each turn with Raft, before repair_tick(). */
void repair_log_tick(struct replica *replica);
/* In each turn without Raft. A node that keeps a damaged log shows why it is not added yet. */
void repair_show_wait(struct replica *replica);

/* RAFT TRUST. NULL, or why not. */
const char *repair_trust_log(struct replica *replica);

#endif
