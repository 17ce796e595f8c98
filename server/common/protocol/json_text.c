/* json_text.c: see json_text.h. */
#include "json_text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static void append(struct json_text *json, const char *text)
{
    byte_buffer_append(json->to, text, strlen(text));
}

static void append_quoted(struct json_text *json, const char *text)
{
    append(json, "\"");
    while (*text != '\0') {
        const size_t plain = strcspn(text, "\"\\");
        for (size_t i = 0; i < plain; i++) {
            const char c = text[i] >= ' ' && text[i] <= '~' ? text[i] : '?';
            byte_buffer_append(json->to, &c, 1);
        }
        text += plain;
        if (*text != '\0') {
            const char escaped[] = {'\\', *text++};
            byte_buffer_append(json->to, escaped, sizeof escaped);
        }
    }
    append(json, "\"");
}

static void begin_value(struct json_text *json, const char *name)
{
    if (json->has_value) {
        append(json, ",");
    }
    if (name != NULL) {
        append_quoted(json, name);
        append(json, ":");
    }
    json->has_value = true;
}

void json_text_open(struct json_text *json, const char *name, char bracket)
{
    begin_value(json, name);
    byte_buffer_append(json->to, &bracket, 1);
    json->has_value = false;
}

void json_text_close(struct json_text *json, char bracket)
{
    byte_buffer_append(json->to, &bracket, 1);
    json->has_value = true;
}

void json_text_add_text(struct json_text *json, const char *name, const char *value)
{
    begin_value(json, name);
    append_quoted(json, value);
}

void json_text_add_bytes(struct json_text *json, const char *name, const char *bytes, size_t size)
{
    begin_value(json, name);
    append(json, "\"");
    for (const char *at = bytes; at < bytes + size; at++) {
        char text[8] = {*at};
        if (*at < ' ' || *at > '~' || *at == '\\') {
            (void)snprintf(text, sizeof text, "\\\\x%02x", (unsigned char)*at);
        }
        append(json, *at == '"' ? "\\\"" : text);
    }
    append(json, "\"");
}

void json_text_add_number(struct json_text *json, const char *name, uint64_t value)
{
    char digits[24];
    begin_value(json, name);
    (void)snprintf(digits, sizeof digits, "%" PRIu64, value);
    append(json, digits);
}

void json_text_add_bool(struct json_text *json, const char *name, bool value)
{
    begin_value(json, name);
    append(json, value ? "true" : "false");
}

void json_text_add_null(struct json_text *json, const char *name)
{
    begin_value(json, name);
    append(json, "null");
}

void json_text_add_known(struct json_text *json, const char *name, bool is_known, uint64_t value)
{
    if (is_known) {
        json_text_add_number(json, name, value);
    } else {
        json_text_add_null(json, name);
    }
}
