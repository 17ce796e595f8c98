/* counted_calls.h: how INFO, SLOWLOG and ACL LOG at another node learn of a script and its calls.
 *
 * A script runs on the leader, but its calls count at the node of its client. The leader adds them up, and
 * leaves the sums in a note (script_note.h).
 */
#ifndef COUNTED_CALLS_H
#define COUNTED_CALLS_H

#include "acl_log.h"
#include "command_call.h"

struct replica_client;
struct scripting;

/* At the leader, for the script that runs. `error`: the text of the reply, if it is one; else NULL. */
void counted_calls_note_run(struct scripting *scripting, const struct command_context *run,
                            uint64_t nanoseconds, const char *error);
/* `command`: NULL for an unknown one. */
void counted_calls_note_refusal(struct scripting *scripting, const struct command *command,
                                const char *error);
void counted_calls_note_denial(struct replica_client *client, struct acl_log_event event);
/* The script answers with the error of one of its calls. */
void counted_calls_note_own_error(struct scripting *scripting, const char *error);
/* The script has ended after so long: the sums join its writes. */
void counted_calls_record(struct scripting *scripting, uint64_t nanoseconds);
/* The writes of a job that was stopped are dropped by now. Its sums take their place. */
void counted_calls_end_job(struct scripting *scripting);

/* At the client's node. `done`: what the log has for the script or transaction in slot `number`. The scripts
 * themselves are counted here too, because only the slot has their names. */
void counted_calls_take(struct replica_client *client, uint64_t number, const struct command_call *done);

#endif
