/* script_reads.c: see script_reads.h. */
#include "script_reads.h"

#include "command_key_use.h"
#include "command_rows.h"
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
    const struct command *touch = command_by_opcode(OPCODE_touch);
    size_t *bytes = &scripting->job.read_records_bytes;
    for (uint32_t at = 0; *bytes <= RECORDS_BYTES_MAX &&
                          (at = command_next_key(call->command, call->arguments, call->count, at)) != 0;) {
        const struct argument arguments[] = {command_name_argument(touch), call->arguments[at]};
        const struct command_call record = {touch, arguments, 2, 0};
        const struct command_call all = {command_by_opcode(OPCODE_dbsize), arguments, 1, 0};
        *bytes += command_call_size(&record);
        script_output_add(&scripting->writes, *bytes <= RECORDS_BYTES_MAX ? &record : &all);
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
    if (record->command->opcode == OPCODE_dbsize) {
        tracking_note_unknown_reads(client);
    } else {
        tracking_note_read(client, record, false);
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
