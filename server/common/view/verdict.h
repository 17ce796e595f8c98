/* verdict.h: a judgement of the cluster, with who has made it. Pure.
 *
 * The leader's verdict counts. It sends it to all members, and they show it: so the answer is the same
 * wherever one asks. A node that hears no leader shows what it knows itself, and never that all is well.
 *
 * Its form is the same on the bus and in RAFT STATUS: lines "key:value", each ended by LF.
 *
 *   verdict            ok, warning, critical or forming
 *   verdict_by         the node that has judged
 *   verdict_leader, verdict_term   0: that node knows of no leader that runs
 *   verdict_links      checked; unchecked: a member runs kvd 0.6.0, which does not tell them
 *   verdict_up         ids of the members that run, as far as any member hears, by commas
 *   verdict_can_lose, verdict_summary
 *   verdict_code_<n>   of a problem: "warning" or "critical", its code, and its node (0: none), by blanks
 *   verdict_text_<n>, verdict_advice_<n>   of that problem
 */
#ifndef VERDICT_H
#define VERDICT_H

#include "byte_buffer.h"
#include "judgement.h"

#define VERDICT_KEY_BEGIN "verdict"

enum { VERDICT_BYTES_MAX = 16 * 1024 }; /* of its lines. The last problems are left out to keep to it */

struct verdict {
    uint64_t judge_id, leader_id, term;
    bool are_links_checked;
    uint32_t up_count;
    uint64_t up[NODE_VIEW_MEMBERS_MAX];
    struct judgement judgement;
};

/* The one that this node shows. */
void verdict_make(struct verdict *verdict, const struct node_view *view);
bool verdict_says_up(const struct verdict *verdict, uint64_t node_id);

void verdict_write(const struct verdict *verdict, struct byte_buffer *to);
/* Skips lines that it does not know. False: there is no verdict among them. */
bool verdict_read(struct verdict *verdict, const char *lines, size_t size);

#endif
