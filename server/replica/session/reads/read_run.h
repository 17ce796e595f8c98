/* read_run.h: runs one read on this node's map, and answers it. */
#ifndef READ_RUN_H
#define READ_RUN_H

#include "command_codec.h"
#include "command_local.h"
#include "request_memory.h"

struct replica;
struct replica_client;

struct reader {
    struct replica_client *client;
    uint64_t slot;

    struct cold_read *cold; /* NULL: it has not waited for the disk. See cold_reads.c */
    bool is_stale;          /* the local map is good enough */
};

/* It must stay where it is until the read has ended. */
struct read_run {
    struct reader reader;
    struct command_context context;
    struct command_local local;
    struct reply reply;
    struct selection selection; /* a copy, because the read may run again */
    uint64_t draws;
    struct request_memory memory;
    size_t watched_size;
};

/* Prepares the context; the reply goes to `out`. False: the read was refused, and is answered. */
bool read_run_begin(struct replica *replica, struct read_run *run, struct reader reader,
                    const struct argument_list *arguments, struct byte_buffer *out);
/* After the command, one of these. It has left nothing behind, and can run again: */
void read_run_undo(struct read_run *run);
/* It is answered, or takes a place in the log: */
void read_run_end(struct replica *replica, struct read_run *run);

#endif
