/* script_change.h: a change of script_store.h, as the steps of script_row.h. */
#ifndef SCRIPT_CHANGE_H
#define SCRIPT_CHANGE_H

#include "byte_buffer.h"
#include "function_library.h"
#include "resp_parser.h"
#include "script_row.h"
#include "sha1.h"

/* Among a function's flags: it has a description, be it an empty one. */
#define SCRIPT_CHANGE_HAS_DESCRIPTION (UINT32_C(1) << 31)

/* Each appends a step. */
void script_change_add_text(struct byte_buffer *change, const void *text, size_t size);
void script_change_add_sent_text(struct byte_buffer *change, const void *text, size_t size);
void script_change_remove_sent_text(struct byte_buffer *change, const char sha1[SHA1_HEX_BYTES]);
void script_change_clear_texts(struct byte_buffer *change, uint64_t clears);
void script_change_put_library(struct byte_buffer *change, const struct function_library *library);
void script_change_remove_library(struct byte_buffer *change, const char *name);
void script_change_clear_libraries(struct byte_buffer *change);

/* The library that the arguments of PUT_LIBRARY are. NULL: they are none. */
struct function_library *script_change_read_library(const struct argument *arguments, uint32_t count);

#endif
