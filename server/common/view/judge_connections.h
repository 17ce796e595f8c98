/* judge_connections.h: the part of judgement_make() that is about who runs, and who reaches whom. */
#ifndef JUDGE_CONNECTIONS_H
#define JUDGE_CONNECTIONS_H

#include "node_view.h"
#include "problem_list.h"

/* Is there a leader, and does this node hear it? */
void judge_leader(struct judgement *judgement, const struct node_view *view);
/* Does this member answer, and follow the leader? Also before the cluster is formed. */
void judge_presence(struct judgement *judgement, const struct node_view *view,
                    const struct node_view_member *member);
/* Are all members that answer connected in both directions? The next election needs that only of voters. So
 * it is called twice: for the links between voters, and for all others. */
void judge_links(struct judgement *judgement, const struct node_view *view, bool of_voters);

#endif
