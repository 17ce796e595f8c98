/* command_local.h: what a command is given that is about its connection or its node, and not about keys:
 * those with COMMAND_LOCAL, and those that the leader runs before the log (COMMAND_RUNS_SCRIPT). No other
 * command has it (context->local). "Out" is what the command tells its caller.
 */
#ifndef COMMAND_LOCAL_H
#define COMMAND_LOCAL_H

#include "command.h"

struct command_call;
struct node_view;
struct pubsub_functions;
struct user_store;

/* What RAFT ADD and its like ask of the leader. They only say so: the replica does it, on the leader, and
 * answers. */
enum command_change_kind {
    COMMAND_CHANGE_NONE,
    COMMAND_CHANGE_ADD,      /* node_id at `address` */
    COMMAND_CHANGE_PROMOTE,  /* node_id */
    COMMAND_CHANGE_REMOVE,   /* node_id */
    COMMAND_CHANGE_REPLACE,  /* node_id by other_id at `address` */
    COMMAND_CHANGE_ADDRESS,  /* node_id at `address` */
    COMMAND_CHANGE_TRANSFER, /* to node_id; 0: to whoever is best suited */
};

struct command_change {
    enum command_change_kind kind;
    uint64_t node_id;
    uint64_t other_id;
    struct argument address;        /* not checked; lives as long as the arguments */
    bool stays_learner, is_standby; /* ADD */
};

/* RAFT OFFSITE */
struct command_offsite {
    bool is_told, is_archive;
    int64_t ms;
};

enum command_login {
    COMMAND_LOGIN_DONE,
    COMMAND_LOGIN_WRONG,
    COMMAND_LOGIN_NEEDLESS, /* the default user has no password */
    COMMAND_LOGIN_LATER,    /* the command runs again: nothing is written now */
};

/* Who has a connection's writes on disk. */
struct command_copies {
    bool is_local;  /* the node that it is connected to */
    int64_t others; /* members */
};

struct command_local {
    struct client_info *client;
    const struct node_view *node; /* with COMMAND_NEEDS_VIEW */
    struct command_copies copies; /* WAIT, WAITAOF, SAVE */
    bool is_up_to_date;           /* the node has all that was acknowledged when the command arrived */

    /* What only the session can do. */
    const struct pubsub_functions *pubsub; /* NULL: there are no channels here */
    void (*begin_checkpoint)(struct replica_client *client);
    const char *(*compact)(struct replica_client *client, bool cancels); /* NULL, or why not */
    const char *(*trust_log)(struct replica_client *client);             /* the same */
    void (*release_memory)(struct replica_client *client);
    command_function run_tracking; /* CLIENT TRACKING and its like, RESET */
    command_function run_gateway, run_acl;
    /* Makes the connection this user's (NULL: the default one's). `password` is its hash (password.h); NULL:
     * the connection is as a new one. */
    enum command_login (*log_in)(struct command_context *context, const struct argument *user,
                                 const struct argument *password);

    bool is_at_gateway; /* the client has come through one */

    /* Out: what the session does in place of a reply. */
    struct command_change change;
    bool wants_backup;
    struct {
        bool is_wanted;
        uint64_t first;             /* index; 0: no entries */
        int64_t behind_ms;          /* how far the archive is; -1: not told */
    } log;                          /* RAFT LOG */
    bool close_client;              /* out: after the reply */
    struct command_offsite offsite; /* the same */

    /* Only at the leader, before the log. */
    command_function run_script;
    const char *counted_error; /* of a script's command: if the script answers the same, it counts once */
    /* Gives the log a change for all nodes (shared_row.h). NULL: the command is about this node. */
    void (*share)(struct command_context *context, const struct command_call *change);
    bool has_shared;  /* out: `share` was called */
    bool sets_caches; /* with `share`: an earlier command of its transaction names cache-databases */
    uint64_t cluster; /* with `share`: a part of its id */
    const struct user_store *users;   /* that ACL changes */
    struct byte_buffer *users_change; /* out: for the log */
};

#endif
