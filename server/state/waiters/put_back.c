/* put_back.c: see put_back.h. */
#include "put_back.h"

#include "feeding.h"
#include "group_delivery.h"
#include "key_access.h"
#include "map_pace.h"
#include "number_parse.h"

#include <string.h>

/* The next string or score of a reply, from *at on. False: there is none. */
static bool read_word(const struct byte_buffer *reply, size_t *at, struct argument *word)
{
    const uint8_t *bytes = byte_buffer_front(reply);
    const size_t size = byte_buffer_size(reply);
    const uint8_t *line_end;
    while (*at + 1 < size && (line_end = memchr(bytes + *at + 1, '\r', size - *at - 1)) != NULL) {
        const uint8_t kind = bytes[*at];
        const struct argument line = {.bytes = bytes + *at + 1, .size = (size_t)(line_end - bytes) - *at - 1};
        int64_t length;
        *at += line.size + 3;
        if (kind == ',') {
            *word = line;
            return true;
        }
        if (kind == '$' && number_parse_int64(line.bytes, line.size, &length) && length >= 0 &&
            *at + (uint64_t)length < size) {
            *word = (struct argument){.bytes = bytes + *at, .size = (size_t)length};
            *at += word->size + 2;
            return true;
        }
    }
    return false;
}

static struct argument first_word(const struct byte_buffer *reply)
{
    struct argument word = argument_of_text("");
    (void)read_word(reply, &(size_t){0}, &word);
    return word;
}

struct argument put_back_key(const struct blocking_pop *pop, const struct byte_buffer *reply)
{
    return pop->destination != NULL ? pop->keys[0] : first_word(reply);
}

static struct command_call call_of(const struct argument *arguments, uint32_t count, uint8_t database)
{
    return (struct command_call){command_find(arguments[0].bytes, arguments[0].size), arguments, count,
                                 database};
}

uint64_t put_back_by_commands(uint8_t database, const struct blocking_pop *pop,
                              const struct byte_buffer *reply, put_back_write *write, void *writer)
{
    enum { ARGUMENTS_MAX = 256, BYTES_MAX = 1024 * 1024 }; /* of one command, and one item more */
    const bool is_list = pop->type == MAP_VALUE_LIST;
    const size_t item_words = is_list ? 1 : 2, key_words = pop->destination == NULL ? 1 : 0;
    struct byte_buffer gathered = {0};
    struct argument word, arguments[ARGUMENTS_MAX + 1];
    uint64_t items_count = 0;
    for (size_t at = 0; read_word(reply, &at, &word);) {
        byte_buffer_append(&gathered, &word, sizeof word);
    }
    const struct argument *words = (const struct argument *)(const void *)byte_buffer_front(&gathered);
    size_t left = byte_buffer_size(&gathered) / sizeof *words;
    while (left >= key_words + item_words) { /* what was taken last goes back first */
        arguments[0] = argument_of_text(!is_list ? "zadd" : pop->takes_last ? "rpush" : "lpush");
        arguments[1] = put_back_key(pop, reply);
        arguments[2] = argument_of_text("nx"); /* a member that was added again keeps its new score */
        uint32_t count = is_list ? 2 : 3;
        for (size_t bytes = 0; left >= key_words + item_words && count < ARGUMENTS_MAX && bytes < BYTES_MAX;
             items_count++) {
            for (size_t i = 0; i < item_words; i++) {
                arguments[count++] = words[--left];
                bytes += words[left].size;
            }
        }
        const struct command_call call = call_of(arguments, count, database);
        write(writer, &call);
    }
    byte_buffer_deinit(&gathered);
    return items_count;
}

static void run_push(void *context, const struct command_call *call)
{
    struct reply nobody = {.protocol = 2};
    struct command_context push = command_call_caused_by(context, call, &nobody);
    push.write.passes_import = true;
    command_run(&push);
    (void)map_yield(push.map);
}

static bool take_from_destination(const struct command_context *context, const struct pop_content *content,
                                  struct argument element)
{
    const struct argument arguments[] = {argument_of_text("lrem"), *content->pop.destination,
                                         argument_of_text(content->pop.adds_last ? "-1" : "1"), element};
    const struct command_call call = call_of(arguments, 4, content->database);
    struct byte_buffer answer = {0};
    struct reply reply = {&answer, 2};
    struct command_context removal = command_call_caused_by(context, &call, &reply);
    removal.write.passes_import = true;
    command_run(&removal);
    const bool was_there = byte_buffer_size(&answer) > 2 && memcmp(byte_buffer_front(&answer), ":1", 2) == 0;
    byte_buffer_deinit(&answer);
    return was_there;
}

/* ---- streams ---- */

/* The number in the line at *at, which is passed. */
static int64_t read_number(const struct byte_buffer *reply, size_t *at)
{
    const uint8_t *line = byte_buffer_front(reply) + *at;
    const uint8_t *end =
        *at + 1 < byte_buffer_size(reply) ? memchr(line + 1, '\r', byte_buffer_size(reply) - *at - 1) : NULL;
    int64_t number = 0;
    if (end != NULL) {
        (void)number_parse_int64(line + 1, (size_t)(end - line) - 1, &number);
        *at += (size_t)(end - line) + 2;
    }
    return number;
}

/* Passes one entry. False: it was not new, but taken by CLAIM, and can be claimed again. */
static bool read_new_entry(const struct byte_buffer *reply, size_t *at, struct stream_id *id)
{
    const bool tells_deliveries = read_number(reply, at) > 2;
    struct argument word;
    const bool has_id = read_word(reply, at, &word) && stream_id_read(word, 0, id);
    for (int64_t left = read_number(reply, at); left > 0 && read_word(reply, at, &word); left--) {
    }
    if (tells_deliveries) {
        (void)read_number(reply, at);
    }
    return (!tells_deliveries || read_number(reply, at) == 0) && has_id;
}

static uint64_t return_entries(const struct command_context *context, const struct pop_content *content,
                               const struct argument *key, const struct byte_buffer *reply, size_t *at)
{
    struct command_context pop = command_call_caused_by(context, &content->walk.call, NULL);
    struct stream_group group;
    struct stream_id id;
    uint64_t count = 0;
    OPEN_STREAM(open);
    const bool has_group =
        open_stream_begin(&open, &pop, key) && stream_find_group(&open.it, content->read.wish.group, &group);
    for (int64_t left = read_number(reply, at); left > 0 && *at < byte_buffer_size(reply); left--) {
        if (read_new_entry(reply, at, &id) && has_group) {
            count += group_delivery_undo(&open.it, &group, &content->read, id);
            open_key_maybe_pause(&open.key);
        }
    }
    if (count > 0) {
        stream_put_group(&open.it, &group);
        open_stream_save(&open, STREAM_GROUPS_CHANGED, NULL);
        feeding_append(&pop);
    }
    return count;
}

static uint64_t return_to_groups(const struct command_context *context, const struct pop_content *content,
                                 const struct byte_buffer *reply)
{
    struct argument key;
    uint64_t count = 0;
    for (size_t at = 0; read_word(reply, &at, &key);) {
        count += return_entries(context, content, &key, reply, &at);
    }
    return count;
}

uint64_t put_back(const struct command_context *context, const struct pop_content *content,
                  const struct byte_buffer *reply)
{
    if (content->pop.type == MAP_VALUE_STREAM) {
        return return_to_groups(context, content, reply);
    }
    const struct argument key = put_back_key(&content->pop, reply);
    struct command_context pop = command_call_caused_by(context, &content->walk.call, NULL);
    struct map_value value;
    if ((key_look(&pop, &key, &value) && value.type != content->pop.type) ||
        (content->pop.destination != NULL && !take_from_destination(context, content, first_word(reply)))) {
        return 0;
    }
    return put_back_by_commands(content->database, &content->pop, reply, run_push, &pop);
}

bool put_back_is_push(const struct command_call *call)
{
    const char *name = call->command->name;
    return strcmp(name, "lpush") == 0 || strcmp(name, "rpush") == 0 || strcmp(name, "zadd") == 0;
}
