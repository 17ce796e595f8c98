/* promises.h: refuses nodes whose disk has lost something that it had confirmed. See promises.c. */
#ifndef PROMISES_H
#define PROMISES_H

#include "bus_message.h"
#include "log_identity.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

enum { PROMISES_STORE_MS = 60000 };

struct promises {
    struct log_promises known;  /* the highest numbers that each disk has confirmed */
    struct log_promises stored; /* the part that is on this node's disk, or on its way there */
    uint64_t store_next_ms;
};

/* Reads what this node has stored. */
enum storage_status promises_start(struct replica *replica, struct storage_error *error) STORAGE_MUST_CHECK;
/* This disk of the node has confirmed a term and a committed entry. 0: it says nothing about that one. */
void promises_note(struct replica *replica, uint64_t node_id, uint64_t disk_id, uint64_t term,
                   uint64_t index);
/* For the leader: takes note of what the members have acknowledged. */
void promises_note_acknowledged(struct replica *replica);
/* False: the disk has less than it had confirmed, and *refused says so. */
bool promises_check_hello(struct replica *replica, const struct bus_hello *hello,
                          struct bus_message *refused);
/* Stores the numbers when it is time. promises_store_soon() makes that the next turn. */
void promises_tick(struct replica *replica);
void promises_store_soon(struct replica *replica);

#endif
