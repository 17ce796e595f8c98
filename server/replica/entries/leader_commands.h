/* leader_commands.h: commands that the leader proposes by itself. See leader_commands.c. */
#ifndef LEADER_COMMANDS_H
#define LEADER_COMMANDS_H

#include "raft.h"
#include "resp_parser.h"

#include <stdint.h>

struct replica;

/* Called before the requests of the turn, so that commands that clients send after the clock was set stand
 * behind the change in the log. */
void leader_commands_set_clock(struct replica *replica);
void leader_commands_purge(struct replica *replica);
void leader_commands_store_memory(struct replica *replica);
uint64_t leader_commands_deadline_ms(const struct replica *replica);

/* An entry of its own, ahead of all batches. It does not move log time. False: the log does not take it. */
bool leader_commands_propose_alone(struct replica *replica, uint16_t opcode, struct argument argument,
                                   uint32_t rules, struct raft_entry_id *id);

#endif
