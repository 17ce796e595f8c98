/* json_text.h: JSON, written from the front to the back into a buffer.
 *
 * Names are this program's own words. Values may come from anywhere: they are escaped, and what is no visible
 * ASCII character becomes a question mark.
 */
#ifndef JSON_TEXT_H
#define JSON_TEXT_H

#include "byte_buffer.h"

#include <stdbool.h>
#include <stdint.h>

struct json_text {
    struct byte_buffer *to;
    bool has_value; /* something is before the next value, in the same object or list */
};

/* `name` is NULL for a value in a list, and for the whole. */
void json_text_open(struct json_text *json, const char *name, char bracket); /* '{' or '[' */
void json_text_close(struct json_text *json, char bracket);
void json_text_add_text(struct json_text *json, const char *name, const char *value);
/* A key, or the like: a backslash, and what is no visible ASCII character, becomes the text \xNN. */
void json_text_add_bytes(struct json_text *json, const char *name, const char *bytes, size_t size);
void json_text_add_number(struct json_text *json, const char *name, uint64_t value);
void json_text_add_bool(struct json_text *json, const char *name, bool value);
void json_text_add_null(struct json_text *json, const char *name);
/* Null if it is not known. */
void json_text_add_known(struct json_text *json, const char *name, bool is_known, uint64_t value);

#endif
