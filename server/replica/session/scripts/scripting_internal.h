/* scripting_internal.h: what the files of this folder share. */
#ifndef SCRIPTING_INTERNAL_H
#define SCRIPTING_INTERNAL_H

#include "byte_buffer.h"
#include "client.h"
#include "command_call.h"
#include "hand_over.h"
#include "json_cache.h"
#include "request_memory.h"
#include "script_engine.h"
#include "script_note.h"
#include "script_state.h"
#include "task.h"
#include "transaction_walk.h"
#include "users_ahead.h"

#include <stdbool.h>
#include <stdint.h>

/* What scripts write, with what they answer, in a log entry. An entry may have entry-bytes before it, and all
 * of that has room in a frame of the bus. */
enum { SCRIPT_OUTPUT_BYTES_MIN = 22 * 1024 * 1024, SCRIPT_OUTPUT_BYTES_MAX = 128 * 1024 * 1024 };

#define SCRIPT_DID_NOTHING ". Nothing of it was carried out. Let it do less at a time."
#define SCRIPT_TIME_OVER                                                                                     \
    "Script ran for too long and was stopped. Nothing of it was carried out. Let it do less at a time, or "  \
    "raise script-timeout."

struct replica;

/* Commands for the log, encoded back to back. There are none between two jobs. */
struct script_output {
    struct byte_buffer commands;
    uint32_t count;
    uint32_t messages_count; /* of these, PUBLISH and its like */
    uint32_t reads_count;    /* ... and records of reads: see script_reads.h */
    size_t keys_at;          /* where the last one begins, if it removes keys */
    uint32_t keys_count;     /* that it has; 0: it is another command */
    uint8_t keys_database;
    const struct command *keys_command; /* DEL or UNLINK: a feed tells which */
};

/* The request that runs: a script, or an EXEC with several. All of it stays valid while it is paused: its
 * client may send more meanwhile, and go. */
struct script_job {
    uint64_t number; /* of the request */
    const struct command *command;
    struct argument_list arguments;   /* name first */
    uint8_t room[SLOT_ROOM_BYTES];    /* of the slot, which may move */
    bool was_counted, is_unconfirmed; /* as in its slot */
    struct byte_buffer answer;
    struct reply reply;
    struct user_account *account; /* of its client; NULL: it has none */
    bool saw_draft;               /* of others; or a time that the log has not reached */
    bool has_no_timeout;          /* an EXEC of commands that have limits of their own */

    bool is_exec;       /* one that is to be carried out */
    uint64_t term;      /* in which this node leads */
    bool records_reads; /* see script_reads.h */
    size_t read_records_bytes;
    bool shows_calls;                 /* to the monitors of another node: see shown_calls.c */
    struct byte_buffer shown;         /* the lines of the script that runs */
    size_t shown_bytes;               /* of those that are in the output */
    struct byte_buffer sums;          /* of the calls of the script that runs: see counted_calls.h */
    struct byte_buffer recorded_sums; /* of the scripts that have ended */
    size_t notes_bytes;               /* of lines and sums in the output */
    /* Its time: */
    uint64_t used_ns, resumed_ns, paused_ns;
    uint64_t counted_ns;   /* against script-timeout, in the parts that have ended */
    uint64_t processor_ns; /* of the thread, when this part began */
    bool is_lost;          /* this node leads no more, or ends; such a job never pauses */
    bool is_killed;        /* SCRIPT KILL */
};

/* The EVAL, FCALL or their like that the job is in. */
struct running_script {
    const struct command *command;
    const struct argument *arguments; /* name first */
    uint32_t count;                   /* 0: it is in none */
    uint64_t begun_ms;
};

struct scripting {
    struct script_engine *engine;
    struct task task; /* of the job. While it is paused, the job's slot is SLOT_SCRIPT */
    struct script_job job;
    struct running_script running;
    uint64_t seeds_count;      /* that scripts have had for their random numbers */
    struct script_state state; /* what SCRIPT LOAD, EVAL and FUNCTION LOAD keep */
    struct {
        struct script_texts texts; /* of EVAL, which `state` lacks: see sent_scripts.c */
        uint64_t clears;           /* of the store, when they came */
    } unkept;
    struct {
        uint64_t number;                /* 1, 2, 3, ... */
        uint64_t index_before;          /* the end of the log when it began */
        uint64_t disk_bytes;            /* that its draft may take of a checkpoint */
        uint64_t clock_ms;              /* log time for the scripts of its next entry */
        uint64_t begun_ms;              /* when the first of them ran */
        struct command_draws draws;     /* of the job that runs */
        struct hand_over_draft waiters; /* whom its scripts have served */
        struct key_events events;       /* fill waiters.ready */
        bool lacks_pops;                /* the last job serves waiters, which the draft does not show */
        bool is_on;   /* there is a draft; so it is while an entry of scripts has not left */
        bool is_over; /* nobody else may see the draft; only while it is on */
    } round;
    struct users_ahead users_ahead; /* changed in this round; none without a round or a job */
    uint64_t remote_behind_batch;   /* of the last script of another node */
    uint64_t rest_until_ms;         /* others have their turn */
    uint64_t others_wait_ns;        /* for scripts, since they got more time */
    uint64_t counted_ms;            /* until when that is counted */
    /* What runs: a script, or an EXEC with several. */
    struct replica *replica;
    struct replica_client *client;
    struct script_output writes;       /* that the script called */
    struct script_output transaction;  /* what the EXEC becomes */
    struct selection selection;        /* of the client, where it is now */
    struct selection script_selection; /* of the script */
    bool has_written;                  /* into the draft */
    bool was_stopped;                  /* nothing of it is kept */
    const char *excess; /* the error of one that wrote more than the log or the memory takes; or NULL */
    struct request_memory memory;
    struct json_cache json_cache; /* empty between two jobs */
    uint64_t json_work;           /* that its writes share: see script_calls_check_limits() */
    bool is_over_maxmemory;       /* and so a script was refused before it ran */
    const char *lack_of_room;     /* the error that a write of the script has got for that; or NULL */
    uint32_t script_flags;        /* of the one that runs */
    bool changes_users, changes_scripts;
    bool sets_caches; /* a command of its transaction has named cache-databases */
    bool has_shared;  /* a pause or a setting for all nodes: no job may follow before that is applied */
    char output_error[COMMAND_ERROR_BYTES_MAX];
    char call_error[64]; /* the last one that a command answered */
    bool is_step;        /* of an import; its position is not in the draft */
    bool is_once;        /* its answer will be a part of the map, and is not in the draft */
};

/* ---- scripting_check.c ---- */

/* Asserts what the comments above say. */
void scripting_check(const struct replica *replica);

/* ---- script_job.c ---- */

/* Runs the job: the answer is in its reply, what it wrote in `writes` or `transaction`. */
void scripting_run_job(void *scripting);
/* The job is over: its client is answered, or the log gets what it did. */
void scripting_end_job(struct scripting *scripting);
/* The request's reply and its writes are a part of the next entry. */
void script_job_propose(struct replica *replica, struct replica_client *client, uint64_t number,
                        const struct command *command, struct argument reply,
                        const struct script_output *output);
void script_job_answer(struct replica *replica, struct replica_client *client, uint64_t number,
                       const struct byte_buffer *answer);

/* ---- script_run.c ---- */

/* Another one for each script of each process. */
uint64_t script_run_next_seed(struct scripting *scripting);
/* A command that may be a script, and has `local`. If it runs for another node, it counts there. */
void script_run_counted(struct scripting *scripting, struct command_context *context);
/* A script, or SCRIPT and the like. What it writes is in `writes`. */
void scripting_run_one(struct scripting *scripting, const struct argument *arguments, uint32_t count,
                       struct reply *reply);
/* The same, of a transaction: it is counted. */
void scripting_run_inside(struct scripting *scripting, const struct transaction_walk *walk,
                          struct reply *reply);

/* ---- sent_scripts.c ---- */

/* Where a script that begins now leaves its text. */
struct script_texts *sent_scripts_unkept(struct scripting *scripting);
/* At the end of a job: whether there are texts for the log. If so, the job has to be proposed. */
bool sent_scripts_are_due(struct scripting *scripting);
/* Puts them behind the job's command, into the same entry. */
void sent_scripts_propose(struct scripting *scripting);

/* ---- shown_calls.c ---- */

/* The script that runs has made this call. */
void shown_calls_note(struct scripting *scripting, const struct command_call *call);
/* It has ended: its lines join its writes. */
void shown_calls_record(struct scripting *scripting);

/* ---- script_turns.c ---- */

void script_turns_init(struct replica *replica);
/* Runs the job, or the first part of it. */
void script_turns_begin(struct scripting *scripting);

/* ---- script_time.c ---- */

void script_time_begin_part(struct scripting *scripting, bool is_first);
/* Returns how long it took. */
uint64_t script_time_end_part(struct scripting *scripting, bool is_first);
/* For how long the job has run in this turn. */
uint64_t script_time_part_ns(const struct scripting *scripting);
/* Of its task. A long command pauses also when the time of the whole job is over. */
bool script_time_is_turn_over(void *scripting);
/* Between two commands, or two instructions of Lua. */
void script_time_maybe_pause(struct scripting *scripting);
/* False: the time of the whole job is over, or somebody has ended it. */
bool script_time_is_left(const struct scripting *scripting);

/* ---- script_rounds.c ---- */

/* The next one sees the draft of this round, and may change it. True: others have. */
bool script_rounds_enter(struct replica *replica);
/* `is_proposed`: what came of it belongs to the round's entry. */
void script_rounds_leave(struct replica *replica, bool is_proposed);

/* ---- running_script.c ---- */

/* On this node. */
enum script_busy running_script_find_busy(const struct replica *replica);
/* The request is about the job, and does not wait for its end: SCRIPT KILL, FUNCTION KILL, FUNCTION STATS. */
bool running_script_is_asked_for(struct replica *replica, const struct slot *slot);
/* Carries out such a request, while the job is paused. */
void running_script_answer(struct scripting *scripting, const struct argument *subcommand,
                           struct reply *reply);

/* ---- script_calls.c ---- */

/* For what this client has sent. */
void script_calls_begin(struct replica *replica, struct replica_client *client);
/* A command for the log that its client did not call: all nodes have to keep scripts. */
void script_calls_keep(struct scripting *scripting, const struct script_state_entry *entry);
/* The client came by a port that takes no writes, on this node or on another one. */
bool script_calls_are_at_replica(const struct scripting *scripting);
/* What a script may ask of the server: redis.call() and the like. */
struct script_host script_calls_host(struct scripting *scripting);
/* After a command on the draft: sets `excess` if the job has taken more than request-memory, or its writes
 * have scanned too much JSON. */
void script_calls_check_limits(struct scripting *scripting, struct command_context *context);
/* At the end of a job: sets `excess` if its checkpoint may not fit on the disks (disk_steps.c). */
void script_calls_check_disk(struct scripting *scripting);
/* To run a command on the draft. */
struct command_context script_calls_context(struct scripting *scripting, const struct command_call *call,
                                            struct reply *reply);

/* ---- script_output.c ---- */

void script_output_add(struct script_output *output, const struct command_call *call);
/* The same for a DEL or UNLINK of one key. */
void script_output_add_removal(struct script_output *output, const struct command_call *call);
/* A note is a command behind a script's writes that only its client's node looks at. It counts for none of
 * the script's limits. Returns its size. */
size_t script_output_add_note(struct scripting *scripting, enum script_note_kind kind,
                              struct argument content);
/* In the log, as arguments of one command. */
size_t script_output_size(const struct script_output *output);
/* Of what a script writes, with its reply. */
uint64_t script_output_bytes_max(const struct replica *replica);
/* NULL: the log takes so many bytes. Else an error, with these words before and behind the limit. */
const char *script_output_refuse(struct scripting *scripting, size_t bytes, const char *before,
                                 const char *behind);
void script_output_clear(struct script_output *output);

/* ---- script_transactions.c ---- */

/* Runs an EXEC. True: `transaction` is to be carried out; false: it is not, and `reply` says why. No reply:
 * the map has forgotten what it needs to know of a watched key, and the node of the client has to look. */
bool script_transactions_run(struct scripting *scripting, const struct argument_list *arguments,
                             struct reply *reply);

#endif
