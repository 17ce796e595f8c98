/* requester.h: how entries tell the sessions of clients what became of a command. A session hands its
 * commands to batch.h. The other parts know clients only through these functions.
 */
#ifndef REQUESTER_H
#define REQUESTER_H

#include "client_info.h"
#include "command_call.h"
#include "lane_mark.h"
#include "raft.h"
#include "reply.h"

#include <stdbool.h>
#include <stdint.h>

struct applied_pop;
struct key_change;
struct replica;
struct replica_client;

enum { REQUESTER_REPLY_BYTES_MAX = 8 * 1024 * 1024 + 1024 };

/* The request of a client that waits for a command. `client` is NULL if nobody waits. */
struct requester {
    struct replica_client *client;
    uint64_t number; /* of the request in its client's queue */
};

/* A script of a client of another node: the process that answers it, and the number that it has there. */
struct script_origin {
    uint64_t process_id, number;
    struct lane_mark mark;
};

/* Where a reply is written, and for whom. */
struct answer {
    struct reply reply;             /* .out is NULL: nobody reads the reply */
    const struct client_info *info; /* NULL: nobody waits */
    /* For the command's context. */
    struct byte_buffer *watched;
    struct selection *selection;
    void (*run_inside)(struct command_context *context);
    const struct command *sent; /* by the client; NULL: nobody waits */
    uint32_t capitals;
    bool replies_alone, may_block, has_waited;
    bool *has_changed_users;
    const uint8_t *uploaded;
    struct replica_client *client;
};

/* For each request, one of end_answer(), give_back(), refuse() and leave_unknown() is called, once. */
struct requester_functions {
    /* When the request must be answered, whatever is known by then. */
    uint64_t (*due_ms)(const struct replica *replica, struct requester requester);
    /* Zeros unless it came through a gateway. */
    struct lane_mark (*mark)(struct requester requester);
    /* The command is about to run. */
    struct answer (*begin_answer)(struct replica *replica, struct requester requester);
    /* The command has run. `is_own`: this node has proposed it. Called only with monitors or key listeners,
     * and for the scripts and transactions that another node has proposed. */
    void (*was_run)(struct replica *replica, struct requester requester, const struct command_call *call,
                    bool is_own);
    void (*end_answer)(struct replica *replica, struct requester requester);
    /* In place of was_run() and end_answer(), for COMMAND_OPCODE_POP, whoever waits for it. */
    void (*end_pop)(struct replica *replica, struct requester requester, const struct applied_pop *pop);
    /* The same for a read that has found nothing, and waits. */
    void (*block_read)(struct replica *replica, struct requester requester, struct reply *reply, size_t mark);
    /* The same for a read that takes too long to run within the entry. */
    void (*read_later)(struct replica_client *client, uint64_t number, const struct command_context *quick);
    /* In place of end_answer(), for a reply of more than REQUESTER_REPLY_BYTES_MAX, which is taken. */
    void (*answer_in_parts)(struct replica_client *client, uint64_t number, struct byte_buffer *reply,
                            struct byte_buffer *deferred);
    /* A key has changed; an entry is applied. Called only with replica.key_listeners_count. */
    void (*note_change)(struct replica *replica, const struct key_change *change);
    void (*end_entry)(struct replica *replica);
    /* A snapshot has replaced the map. */
    void (*note_snapshot)(struct replica *replica);
    /* The command is certainly not in the log, and may be tried again. `encoded` is NULL for scripts. */
    void (*give_back)(struct replica *replica, struct requester requester, const uint8_t *encoded);
    /* The command was never proposed, and its time is over. */
    void (*refuse)(struct replica *replica, struct requester requester);
    /* The command was proposed, and its time is over before its outcome is known. */
    void (*leave_unknown)(struct replica *replica, struct requester requester, bool is_read,
                          const uint8_t *encoded);
    /* Leader: runs a script for another node, which hears of it by the log, and which has described its
     * client. */
    void (*run_script)(struct replica *replica, struct script_origin origin, struct argument description,
                       const struct command_call *call);
    /* The core has answered a read index that a session asked for. */
    void (*on_read_index)(struct replica *replica, const struct raft_read_result *result);
};

#endif
