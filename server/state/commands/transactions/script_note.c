/* script_note.c: see script_note.h. */
#include "script_note.h"

struct command_call script_note_write(const struct script_note *note,
                                      struct argument words[SCRIPT_NOTE_WORDS])
{
    const struct command *command = command_by_opcode(COMMAND_OPCODE_NOTE);

    words[0] = command_name_argument(command);
    words[1] = (struct argument){&note->kind, sizeof note->kind};
    words[2] = note->content;
    return (struct command_call){command, words, SCRIPT_NOTE_WORDS, 0};
}

struct script_note script_note_read(const struct command_call *call)
{
    if (call->command->opcode == COMMAND_OPCODE_NOTE && call->count == SCRIPT_NOTE_WORDS &&
        call->arguments[1].size == 1) {
        return (struct script_note){call->arguments[1].bytes[0], call->arguments[2]};
    }
    return (struct script_note){.kind = SCRIPT_NOTE_NONE};
}
