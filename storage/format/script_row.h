/* script_row.h: the steps in the row MAP_ROW_SCRIPTS, each as command_codec.h writes a command. Their numbers
 * and arguments are in the log and in snapshots: they keep their meaning for ever.
 *
 * | step           | arguments                                                                          |
 * | -------------- | ---------------------------------------------------------------------------------- |
 * | ADD_TEXT       | a script's text                                                                    |
 * | CLEAR_TEXTS    | how often that has happened so far, with this time (u64, little-endian)            |
 * | PUT_LIBRARY    | name, code, and for each function: name, flags (u32, little-endian), description;  |
 * |                | takes the place of the library of that name                                        |
 * | REMOVE_LIBRARY | name                                                                               |
 * | CLEAR_LIBRARIES |                                                                                   |
 * | ADD_SENT_TEXT  | the text of an EVAL; since rules version 10                                        |
 * | REMOVE_SENT_TEXT | its SHA-1 in hexadecimal, lower case; since rules version 10                     |
 *
 * A text is loaded or sent, never both: ADD_TEXT makes a sent one a loaded one. CLEAR_TEXTS clears both
 * kinds.
 */
#ifndef SCRIPT_ROW_H
#define SCRIPT_ROW_H

enum script_change_step {
    SCRIPT_CHANGE_ADD_TEXT = 1,
    SCRIPT_CHANGE_CLEAR_TEXTS = 2,
    SCRIPT_CHANGE_PUT_LIBRARY = 3,
    SCRIPT_CHANGE_REMOVE_LIBRARY = 4,
    SCRIPT_CHANGE_CLEAR_LIBRARIES = 5,
    SCRIPT_CHANGE_ADD_SENT_TEXT = 6,
    SCRIPT_CHANGE_REMOVE_SENT_TEXT = 7,
};

#endif
