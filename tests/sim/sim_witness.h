/* sim_witness.h: where in the log the answered commands of clients stand, as the replicas have it. Nothing is
 * taken for true because of it: it only says where sim_history is to look.
 */
#ifndef SIM_WITNESS_H
#define SIM_WITNESS_H

#include <stdbool.h>
#include <stdint.h>

struct replica;
struct sim_connection;

/* A command in the log. */
struct sim_place {
    uint64_t index; /* 0: none */
    uint32_t command;
};

/* The replica has started. */
void sim_witness_begin(struct replica *replica);

/* sim_connection: this request, the first one is 0, was carried out there. */
void sim_connection_note_place(struct sim_connection *connection, uint64_t request, struct sim_place place);

struct replica_client;

/* Its node has decided to close it. Requests may still be in flight. */
bool sim_witness_closes(const struct replica_client *client);

#endif
