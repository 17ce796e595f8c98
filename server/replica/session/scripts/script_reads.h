/* script_reads.h: how CLIENT TRACKING learns what a script has read.
 *
 * A script reads on the leader, in a draft, and its client may be at another node. So for a tracking client,
 * each read leaves notes of its keys among the script's writes (script_note.h). The client's node tracks the
 * keys when it applies that place of the log.
 */
#ifndef SCRIPT_READS_H
#define SCRIPT_READS_H

#include "client.h"
#include "command_call.h"

/* Whether the leader has to record the reads of this request. */
bool script_reads_are_wanted(const struct replica_client *client, uint64_t number);
/* The script that runs has called this read. */
void script_reads_record(struct scripting *scripting, const struct command_call *read);
/* At the node of a client with tracking on: a note is applied, or a read whose reply nobody wants. */
void script_reads_note(struct replica_client *client, const struct command_call *record);
/* The same for all records of a job that needs no entry. */
void script_reads_note_all(struct scripting *scripting);

#endif
