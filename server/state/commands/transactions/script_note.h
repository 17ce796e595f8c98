/* script_note.h: what the leader tells the node of a script's client, among the script's writes.
 *
 * A note is the command kvd.note with two arguments: its kind (1 byte) and its content. No node runs it.
 */
#ifndef SCRIPT_NOTE_H
#define SCRIPT_NOTE_H

#include "command_call.h"

/* The numbers are in the log. */
enum script_note_kind {
    SCRIPT_NOTE_NONE = 0,
    SCRIPT_NOTE_STATISTICS = 1, /* of the script and its calls, for INFO, SLOWLOG and ACL LOG */
    SCRIPT_NOTE_MONITOR_LINES = 2,
    SCRIPT_NOTE_READ_KEY = 3,  /* for CLIENT TRACKING */
    SCRIPT_NOTE_READ_MORE = 4, /* the same, without content: too many keys to name */
};

struct script_note {
    uint8_t kind; /* enum script_note_kind */
    struct argument content;
};

enum { SCRIPT_NOTE_WORDS = 3 };

/* The call borrows the note and `words`. */
struct command_call script_note_write(const struct script_note *note,
                                      struct argument words[SCRIPT_NOTE_WORDS]);
/* For a command inside COMMAND_OPCODE_EFFECTS. */
struct script_note script_note_read(const struct command_call *call);

#endif
