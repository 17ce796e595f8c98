/* script_change.h: the steps of a change of script_store.h. Their numbers and arguments are in the log and in
 * snapshots: they keep their meaning for ever.
 *
 * | step           | arguments                                                                          |
 * | -------------- | ---------------------------------------------------------------------------------- |
 * | ADD_TEXT       | a script's text                                                                    |
 * | CLEAR_TEXTS    | how often that has happened so far, with this time (u64, little-endian)            |
 * | PUT_LIBRARY    | name, code, and for each function: name, flags (u32, little-endian), description;  |
 * |                | takes the place of the library of that name                                        |
 * | REMOVE_LIBRARY | name                                                                               |
 * | CLEAR_LIBRARIES |                                                                                   |
 */
#ifndef SCRIPT_CHANGE_H
#define SCRIPT_CHANGE_H

#include "byte_buffer.h"
#include "function_library.h"
#include "resp_parser.h"

enum script_change_step {
    SCRIPT_CHANGE_ADD_TEXT = 1,
    SCRIPT_CHANGE_CLEAR_TEXTS = 2,
    SCRIPT_CHANGE_PUT_LIBRARY = 3,
    SCRIPT_CHANGE_REMOVE_LIBRARY = 4,
    SCRIPT_CHANGE_CLEAR_LIBRARIES = 5,
};

/* Among a function's flags: it has a description, be it an empty one. */
#define SCRIPT_CHANGE_HAS_DESCRIPTION (UINT32_C(1) << 31)

/* Each appends a step. */
void script_change_add_text(struct byte_buffer *change, const void *text, size_t size);
void script_change_clear_texts(struct byte_buffer *change, uint64_t clears);
void script_change_put_library(struct byte_buffer *change, const struct function_library *library);
void script_change_remove_library(struct byte_buffer *change, const char *name);
void script_change_clear_libraries(struct byte_buffer *change);

/* The library that the arguments of PUT_LIBRARY are. NULL: they are none. */
struct function_library *script_change_read_library(const struct argument *arguments, uint32_t count);

#endif
