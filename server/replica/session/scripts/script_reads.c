/* script_reads.c: see script_reads.h. */
#include "script_reads.h"

#include "command_key_use.h"
#include "minimum.h"
#include "replica_state.h"
#include "scripting.h"
#include "scripting_internal.h"
#include "tracking.h"

enum { RECORDS_BYTES_MAX = 1024 * 1024 }; /* of one job */

bool script_reads_are_wanted(const struct replica_client *client, uint64_t number)
{
    return client->scripting->is_tracked_elsewhere ||
           tracking_remembers(client, client_slot(client, number)->caching);
}

static void record_keys(struct scripting *scripting, const struct command_call *call)
{
    size_t *bytes = &scripting->job.read_records_bytes;
    struct command room;
    const struct command *command =
        command_with_meant_keys(call->command, call->arguments, call->count, &room);
    for (uint32_t at = 0; *bytes <= RECORDS_BYTES_MAX &&
                          (at = command_next_key(command, call->arguments, call->count, at)) != 0;) {
        const struct argument key = call->arguments[at];
        if (*bytes + key.size < RECORDS_BYTES_MAX) {
            *bytes = min_u64(*bytes + script_output_add_note(scripting, SCRIPT_NOTE_READ_KEY, key),
                             RECORDS_BYTES_MAX);
        } else {
            *bytes = RECORDS_BYTES_MAX +
                     script_output_add_note(scripting, SCRIPT_NOTE_READ_MORE, argument_of_text(""));
        }
        scripting->writes.reads_count++;
    }
}

/* Redis 7.0 tracks the KEYS of a script that reads, and later versions the keys that it reads. */
void script_reads_record(struct scripting *scripting, const struct command_call *read)
{
    const struct running_script *script = &scripting->running;
    assert(script->count > 0 && scripting->job.records_reads);
    if (scripting->writes.reads_count == 0) {
        struct command room;
        const struct command *command = command_with_named_keys(script->command, &room);
        record_keys(scripting, &(struct command_call){command, script->arguments, script->count, 0});
    }
    record_keys(scripting, read);
}

void script_reads_note(struct replica_client *client, const struct command_call *record)
{
    const struct script_note note = script_note_read(record);

    if (note.kind == SCRIPT_NOTE_READ_MORE) {
        tracking_note_unknown_reads(client);
    } else if (record->command->opcode != COMMAND_OPCODE_NOTE) {
        tracking_note_read(client, record, false);
    } else if (note.kind == SCRIPT_NOTE_READ_KEY) {
        tracking_note_read_key(client, &note.content);
    }
}

void script_reads_note_all(struct scripting *scripting)
{
    struct replica_client *client = scripting->client;
    const struct byte_buffer *records = &scripting->writes.commands;
    struct argument_list arguments = {0};
    struct command_call record;
    assert(scripting->writes.count == scripting->writes.reads_count); /* else it needs an entry */
    tracking_begin_run(client, scripting->job.number, client_slot(client, scripting->job.number));
    for (size_t at = 0; at < byte_buffer_size(records);) {
        at += command_call_read(byte_buffer_front(records) + at, byte_buffer_size(records) - at, &arguments,
                                &record);
        script_reads_note(client, &record);
    }
    argument_list_deinit(&arguments);
}
