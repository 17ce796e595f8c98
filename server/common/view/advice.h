/* advice.h: each piece of advice that the status and the checks can print, in one table. Pure.
 *
 * Nobody words advice elsewhere, so that the manual and the tests know all of it.
 */
#ifndef ADVICE_H
#define ADVICE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { ADVICE_BYTES_MAX = 384, ADVICE_SETTING_BYTES_MAX = 40 };

enum advice {
    ADVICE_NONE, /* nothing can be done, or nothing needs to be */
    /* The cluster as a whole */
    ADVICE_TOO_FEW_REMEMBER,
    ADVICE_REGAIN_MAJORITY,
    ADVICE_LOOK_FOR_CAUSE,
    ADVICE_READ_LOGS,
    ADVICE_FINISH_SWITCH,
    ADVICE_FINISH_IMPORT,
    ADVICE_LOWER_MEMORY,
    ADVICE_READ_ERROR,
    ADVICE_CHECK_ARCHIVE,
    ADVICE_START_ARCHIVE,
    ADVICE_CHECK_UPLOADS,
    ADVICE_CHECK_GATEWAY,
    ADVICE_CORRECT_GATEWAY,
    ADVICE_SALVAGE_OLD_NODE,
    ADVICE_FINISH_UPGRADE,
    ADVICE_FINALIZE,
    ADVICE_UNPAUSE,
    ADVICE_SET_FOR_ALL,
    ADVICE_COMPACT,
    /* One member */
    ADVICE_JOIN_THIS_NODE,
    ADVICE_JOIN_NODES,
    ADVICE_START_FOUNDER,
    ADVICE_START_ADDED,
    ADVICE_START_AGAIN,
    ADVICE_START_OR_REPLACE,
    ADVICE_MEND_REFUSAL,
    ADVICE_SET_ADDRESS,
    ADVICE_OPEN_BUS_PORT,
    ADVICE_ASK_FOLLOWER,
    ADVICE_ASK_OTHERS,
    ADVICE_ASK_CLUSTER_PORT,
    ADVICE_REACH_STANDBY,
    ADVICE_CHECK_STANDBY,
    ADVICE_REPLACE,
    ADVICE_REPLACE_LATER,
    ADVICE_REPLACE_WRONG_ONE,
    ADVICE_FREE_SPACE,
    ADVICE_FREE_SPACE_FOR_CHECKPOINT,
    ADVICE_SET_CLOCK,
    /* Damage */
    ADVICE_SALVAGE_ONLY_NODE,
    ADVICE_CHECK_DISK,
    ADVICE_FIND_HEALTHY_COPY,
    ADVICE_FREE_SPACE_FOR_REPAIR,
    ADVICE_TRUST_LOG,
    ADVICE_FIND_LEADER_FOR_REPAIR,
    ADVICE_FIND_MAJORITY_TO_REJOIN,
    /* kvcli check and kvd check */
    ADVICE_RUN_STATUS,
    ADVICE_UPGRADE_NODE,
    ADVICE_USE_SSD,
    ADVICE_RAISE_TIMEOUTS,
    ADVICE_USE_LOCAL_DISK,
    ADVICE_RAISE_FILE_LIMIT,
    ADVICE_USE_TLS,
    ADVICE_SET_ROLE_PORT,
    ADVICE_MOVE_VOTER,
    ADVICE_EVEN_OUT_MEMORY,
    ADVICE_ADD_VOTERS,
    ADVICE_SEND_BACKUPS,
    ADVICE_CHECK_BACKUPS,
    ADVICE_KEEP_ONE_PASSWORD,
    ADVICE_WITHDRAW_INVITATION,
    ADVICE_DELETE_GATEWAY_USER,
    ADVICE_CONFINE_USER,
    ADVICE_CONFINE_SELECTORS,
    ADVICE_CHANGE_DATA_DIRECTORY,
    ADVICE_CHECK_ADDRESS,
    ADVICE_RUN_TIME_SERVICE,
    /* From here on the rows are what nodes warn of. They are named as in `warnings` of RAFT STATUS, and end
     * a sentence that begins with "Node 1: ". */
    ADVICE_FIRST_WARNING,
};

struct advice_row {
    const char *name;
    const char *text; /* with places, such as {node} */
    /* Of a warning that tells one case of another: the name of that other one. It is the problem's code. */
    const char *case_of;
    bool is_unhealthy; /* a warning with which the cluster is not healthy */
};

/* What fills the places. Those that a row's text names must be given. */
struct advice_places {
    uint64_t node;       /* {node} */
    const char *nodes;   /* {nodes}: "node 2", or "nodes 2, 3" */
    const char *address; /* {address} */
    const char *size;    /* {size} */
    const char *setting; /* {setting} */
    const char *user;    /* {user} */
    const char *rules;   /* {rules} */
};

extern const struct advice_row advice_rows[]; /* by enum advice */
extern const size_t advice_rows_count;

/* Returns `to`. What does not fit is cut off. */
const char *advice_format(enum advice advice, struct advice_places places, char to[ADVICE_BYTES_MAX]);

/* True: a node's `warnings` have this row, as NAME or as NAME@SETTING, and no case of it. */
bool advice_is_warned_of(const struct advice_row *row, const char *warnings,
                         char setting[ADVICE_SETTING_BYTES_MAX]);

#endif
