/* all_nodes.h: commands that are about all nodes: CLIENT LIST, KILL and UNBLOCK of a standalone client, and
 * SLOWLOG behind a gateway.
 *
 * Its node first has the other members run the command, and then adds what they have answered to its own
 * reply. A member that does not answer in time is left out.
 */
#ifndef ALL_NODES_H
#define ALL_NODES_H

#include "client.h"

/* For a local command whose turn has come. True: it waits for the members, and its client is woken. */
bool all_nodes_hold(struct replica_client *client, const struct command_call *call);
/* The same for an EXEC behind a gateway, if it has a SLOWLOG. The others' logs are fetched before it runs,
 * and a RESET goes to them when it has run. */
bool all_nodes_are_needed_by_exec(const struct command_call *call);
bool all_nodes_hold_exec(struct replica_client *client);
void all_nodes_note_run_inside(struct replica_client *client, const struct command_call *call);
/* What they have answered for its first request. It lives until the next turn. */
struct node_view_others all_nodes_answers(const struct replica_client *client);
/* BUS_MESSAGE_CLIENTS. */
void all_nodes_on_message(struct replica *replica, uint64_t node_id, const struct raft_payload *message);

#endif
