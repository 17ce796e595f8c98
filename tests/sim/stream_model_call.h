/* stream_model_call.h: entries, and the words and the answer of one command. For stream_model.c alone. */
#ifndef STREAM_MODEL_CALL_H
#define STREAM_MODEL_CALL_H

#include "stream_model.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { WORDS_MAX = 24 };
enum { NOT_PENDING, RETURNED, FIRST_CONSUMER };

struct model_pending {
    uint64_t owner, deliveries_count;
    uint64_t since_ms; /* those that were returned count from 1 instead, and so are the oldest */
};

struct model_entry {
    uint64_t id, value, is_deleted;
    uint64_t token_end_ms; /* until then, IDMP knows its value */
    struct model_pending pending[MODEL_GROUPS];
};

struct call {
    struct stream_model *model;
    char text[MODEL_TEXT_BYTES];
    const char *words[WORDS_MAX];
    uint32_t count, key, group;
    struct model_stream *stream;
};

#define FOR_EACH_ENTRY(stream)                                                                               \
    for (struct model_entry *entry = (stream)->entries;                                                      \
         entry != NULL && entry < (stream)->entries + (stream)->count; entry++)

static inline struct model_entry *find_entry(const struct model_stream *stream, uint64_t id)
{
    FOR_EACH_ENTRY (stream) {
        if (entry->id == id) {
            return entry;
        }
    }
    return NULL;
}

static inline uint64_t count_from(const struct model_stream *stream, uint64_t id)
{
    uint64_t count = 0;
    FOR_EACH_ENTRY (stream) {
        count += !entry->is_deleted && entry->id >= id;
    }
    return count;
}

/* Returns what follows the first command. */
static inline const char *split(struct call *call, const char *commands)
{
    const size_t size = strcspn(commands, ";");
    char *rest = memcpy(call->text, commands, size);
    rest[size] = '\0';
    for (uint32_t i = 0; i < WORDS_MAX; i++) {
        call->count += rest != NULL;
        call->words[i] = rest != NULL ? strsep(&rest, " ") : "";
    }
    return commands + size + strspn(commands + size, "; ");
}

/* Its last place; 0: it is not there. */
static inline uint32_t find(const struct call *call, const char *word)
{
    uint32_t at = call->count - 1;
    while (at > 0 && strcmp(call->words[at], word) != 0) {
        at--;
    }
    return at;
}

/* Also the number in a name. */
static inline uint32_t number_at(const struct call *call, uint32_t at)
{
    return (uint32_t)strtoul(call->words[at] + strcspn(call->words[at], "0123456789"), NULL, 10);
}

static inline uint32_t option(const struct call *call, const char *name)
{
    return find(call, name) == 0 ? UINT32_MAX : number_at(call, find(call, name) + 1);
}

static inline void __attribute__((format(printf, 2, 3))) say(const struct call *call, const char *format, ...)
{
    char text[MODEL_TEXT_BYTES];
    va_list arguments;
    va_start(arguments, format);
    const size_t size = (size_t)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    text[size] = ' ';
    byte_buffer_append(&call->model->answer, text, size + 1);
}

static inline void say_entry(const struct call *call, const struct model_entry *entry)
{
    say(call, MODEL_ID, MODEL_ID_PARTS(entry->id));
    if (entry->is_deleted) {
        say(call, "nil");
    } else {
        say(call, "v %" PRIu64, entry->value);
    }
}

#endif
