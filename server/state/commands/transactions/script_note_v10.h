/* script_note_v10.h: under rules version 10, an ordinary command stands for each kind of note
 * (script_note.h). Scripts leave none of these in the log themselves. */
#ifndef SCRIPT_NOTE_V10_H
#define SCRIPT_NOTE_V10_H

#include "key_rows.h"
#include "node_rows.h"

/* By the number of the kind. Its only argument is the content; DBSIZE has none. */
static const uint16_t SCRIPT_NOTE_V10_OPCODES[] = {0, OPCODE_ping, OPCODE_echo, OPCODE_touch, OPCODE_dbsize};

static inline uint8_t script_note_v10_kind(const struct command *command)
{
    uint8_t kind = sizeof SCRIPT_NOTE_V10_OPCODES / sizeof *SCRIPT_NOTE_V10_OPCODES - 1;

    while (kind > 0 && SCRIPT_NOTE_V10_OPCODES[kind] != command->opcode) {
        kind--;
    }
    return kind;
}

#endif
