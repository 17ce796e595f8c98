/* old_cluster.h: what becomes of the other nodes when one was made a new cluster (forced_cluster.h).
 *
 * Each member of the new cluster tells any old node that dials it, and names the *successor*: the node that
 * was forced. The old node is then *fenced*: it tells the other old nodes, stops, and does not start again.
 * Its files stay. The bus passes such news on only if the teller has proved the secret.
 *
 * A forced copy of a node says the same as that node would. So the news counts only if the original is
 * silent. Until that is known, the old node is *suspended*: it takes no Raft messages, applies nothing, and
 * lets its clients wait. One message of the original ends that.
 *
 * The new cluster remembers in memory whom it has told, for the status.
 */
#ifndef OLD_CLUSTER_H
#define OLD_CLUSTER_H

#include "member_condition.h"
#include "peers.h"

struct old_cluster {
    struct old_cluster_visit {
        struct member_old_node node; /* id 0: there is none */
        uint64_t time_ms;
    } visits[MEMBER_OLD_NODES_MAX];
};

/* ---- at an old node ---- */

/* At the address of `teller`, a node says that `successor_id` has become a cluster of its own. False: this
 * node knows no such member, so it is just another cluster. */
bool old_cluster_on_news(struct replica *replica, const struct peer *teller, uint64_t successor_id);
/* Fences this node, or ends its suspension. */
void old_cluster_tick(struct replica *replica);
uint64_t old_cluster_deadline_ms(const struct replica *replica);

/* ---- in the new cluster ---- */

/* This old node is being told. */
void old_cluster_note_visit(struct replica *replica, const struct bus_hello *hello);
/* Names those of the last day whose address no member has taken since. */
void old_cluster_fill_condition(const struct replica *replica, struct member_condition *condition);

#endif
