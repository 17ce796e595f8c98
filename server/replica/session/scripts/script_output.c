/* script_output.c: gathers the commands that a script leaves for the log. */
#include "disk_space.h"
#include "minimum.h"
#include "replica_state.h"
#include "scripting_internal.h"
#include <stdio.h>

enum { OUTPUT_KEEP_BYTES = 64 * 1024 };

size_t script_output_size(const struct script_output *output)
{
    return byte_buffer_size(&output->commands) +
           output->count * command_codec_argument_size(&(struct argument){0});
}

void script_output_add(struct script_output *output, const struct command_call *call)
{
    output->keys_count = 0;
    command_call_append(&output->commands, call);
    output->count++;
    output->messages_count += (call->command->flags & COMMAND_PUBLISHES) != 0;
}

/* Whoever empties a cache removes one key after the other. In the log they share a command, which is shorter
 * and faster. Few of them, for other clients have their turn between two commands. */
void script_output_add_removal(struct script_output *output, const struct command_call *call)
{
    enum { KEYS_MAX = 64 };
    assert(call->count == 2);
    const struct argument *key = &call->arguments[1];
    if (output->keys_count == 0 || output->keys_count == KEYS_MAX ||
        output->keys_database != call->database || output->keys_command != call->command) {
        output->keys_at = byte_buffer_size(&output->commands);
        script_output_add(output, call);
        output->keys_count = 1;
        output->keys_database = call->database;
        output->keys_command = call->command;
        return;
    }
    assert(output->keys_count < KEYS_MAX && output->keys_at < byte_buffer_size(&output->commands));
    const size_t size = command_codec_argument_size(key);
    (void)byte_buffer_reserve(&output->commands, size);
    command_codec_add_argument(output->commands.bytes + output->commands.start + output->keys_at, key);
    byte_buffer_commit(&output->commands, size);
    output->keys_count++;
}

size_t script_output_add_note(struct scripting *scripting, enum script_note_kind kind,
                              struct argument content)
{
    const struct script_note note = {(uint8_t)kind, content};
    struct argument words[SCRIPT_NOTE_WORDS];
    const struct command_call call = script_note_write(&note, words);
    const size_t before = script_output_size(&scripting->writes);

    script_output_add(&scripting->writes, &call);
    const size_t bytes = script_output_size(&scripting->writes) - before;
    scripting->job.notes_bytes += bytes;
    return bytes;
}

void script_output_clear(struct script_output *output)
{
    byte_buffer_consume(&output->commands, byte_buffer_size(&output->commands));
    byte_buffer_trim(&output->commands, OUTPUT_KEEP_BYTES);
    output->count = output->messages_count = output->reads_count = output->keys_count = 0;
}

uint64_t script_output_bytes_max(const struct replica *replica)
{
    enum { PARTS = 8 };
    const uint64_t room =
        min_u64(replica_write_bytes_max(replica), replica->disk_space->log_map_bytes) / PARTS;
    return max_u64(SCRIPT_OUTPUT_BYTES_MIN, min_u64(room, SCRIPT_OUTPUT_BYTES_MAX));
}

const char *script_output_refuse(struct scripting *scripting, size_t bytes, const char *before,
                                 const char *behind)
{
    const size_t notes_bytes = scripting->job.notes_bytes;
    if (bytes <= SCRIPT_OUTPUT_BYTES_MIN ||
        bytes <= script_output_bytes_max(scripting->replica) + notes_bytes) {
        return NULL;
    }
    (void)snprintf(scripting->output_error, sizeof scripting->output_error, "ERR %s %u MiB%s", before,
                   (unsigned)(script_output_bytes_max(scripting->replica) >> 20), behind);
    return scripting->output_error;
}
