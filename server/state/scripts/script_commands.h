/* script_commands.h: the commands about scripts, as functions of (arguments, store, engine) -> (reply,
 * change).
 *
 * Two kinds:
 * - EVAL, EVALSHA, FCALL and their forms with _RO run a script. What it writes goes through host->call.
 * - SCRIPT and FUNCTION look at the store and say what is to change in it. The caller puts that into the log
 *   (script_state.h), and answers when it was applied.
 *
 * Arities are checked here; what needs a running script (KILL, the first part of FUNCTION STATS) is answered
 * as if none ran.
 */
#ifndef SCRIPT_COMMANDS_H
#define SCRIPT_COMMANDS_H

#include "script_engine.h"
#include "script_store.h"

#define ERROR_NOT_BUSY "NOTBUSY No scripts in execution right now."

struct script_commands {
    struct script_engine *engine;
    struct script_store *store; /* only which texts were used last changes */
    /* Gets the texts of EVAL that the store lacks, up to SCRIPT_STORE_SENT_BYTES_MAX; NULL: nobody does. */
    struct script_texts *unkept;
    const struct script_host *host;
    const char *growth_refusal; /* why nothing may be added to the store; NULL: it may */
    uint64_t seed;              /* of math.random() in this run */
    bool in_cluster;            /* for scripts with the flag no-cluster */
};

/* A command whose name is arguments[0]. */
struct script_request {
    const struct argument *arguments;
    uint32_t count;
    struct reply *reply;
};

/* EVAL, EVALSHA, EVAL_RO, EVALSHA_RO, FCALL, FCALL_RO. */
void script_commands_run(const struct script_commands *commands, const struct script_request *request);
/* Whether such a command writes nothing, by its name or the script's own flags. A script that is not known
 * here may write: the leader may know it. */
bool script_commands_only_reads(const struct script_commands *commands, const struct script_request *request);

/* SCRIPT and FUNCTION. Appends to `change` what script_store_apply() is to do on all nodes; nothing:
 * nothing. */
void script_commands_manage(const struct script_commands *commands, const struct script_request *request,
                            struct byte_buffer *change);
/* The reply of FUNCTION STATS. `running`: the FCALL that has run for this time; NULL: none. */
void script_commands_write_stats(const struct script_store *store, const struct script_request *running,
                                 uint64_t duration_ms, struct reply *reply);

#endif
