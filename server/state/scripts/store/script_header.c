/* script_header.c: see script_header.h. The line is split as an inline command is, with the same quotes. */
#include "script_header.h"

#include "allocate.h"
#include "function_library.h"
#include "script_flags.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum { WORDS_MAX = 1024, LINE_BYTES_MAX = 64 * 1024 };

/* The text, and the word that it is about; NULL: it is about none. */
static bool refuse(struct script_header *header, const char *text, const struct argument *word)
{
    int size = word == NULL ? 0 : (int)word->size;
    snprintf(header->error, sizeof header->error, "%s%.*s", text, size,
             word == NULL ? "" : (const char *)word->bytes);
    free(header->name);
    header->name = NULL;
    return false;
}

static bool begins_with(const struct argument *text, const char *start)
{
    return text->size >= strlen(start) && memcmp(text->bytes, start, strlen(start)) == 0;
}

/* The size of the first line; 0: it has no end, or a zero byte before it. */
static size_t line_size(const struct argument *text)
{
    const uint8_t *end = memchr(text->bytes, '\n', text->size);
    size_t size = end == NULL ? 0 : (size_t)(end - text->bytes);
    return memchr(text->bytes, '\0', size) == NULL ? size : 0;
}

/* False: a quote is not closed. The words live as long as the parser. */
static bool split(struct resp_parser *parser, const struct argument *text, size_t size)
{
    static const struct resp_limits LIMITS = {.inline_bytes_max = LINE_BYTES_MAX,
                                              .arguments_max = WORDS_MAX,
                                              .bulk_bytes_max = LINE_BYTES_MAX,
                                              .request_bytes_max = LINE_BYTES_MAX};
    resp_parser_init(parser, &LIMITS);
    size_t consumed;
    return resp_parser_feed(parser, text->bytes, size + 1, &consumed) == RESP_PARSER_REQUEST &&
           parser->arguments_count > 0;
}

/* ---- scripts ---- */

static bool read_flags(struct script_header *header, struct argument names)
{
    for (bool more = names.size > 0; more;) {
        const uint8_t *comma = memchr(names.bytes, ',', names.size);
        more = comma != NULL;
        struct argument name = {.bytes = names.bytes,
                                .size = more ? (size_t)(comma - names.bytes) : names.size};
        uint32_t flag = script_flag_find(name.bytes, name.size, false);
        if (flag == 0) {
            return refuse(header, "Unexpected flag in script shebang: ", &name);
        }
        header->flags |= flag;
        names.bytes += name.size + more;
        names.size -= name.size + more;
    }
    return true;
}

static bool read_words(struct script_header *header, const struct argument *words, uint32_t count)
{
    static const char FLAGS[] = "flags=";
    if (words[0].size != strlen("#!lua") || !begins_with(&words[0], "#!lua")) {
        return refuse(header, "Unexpected engine in script shebang: ", &words[0]);
    }
    for (uint32_t i = 1; i < count; i++) {
        if (!begins_with(&words[i], FLAGS)) {
            return refuse(header, "Unknown lua shebang option: ", &words[i]);
        }
        struct argument names = {.bytes = words[i].bytes + strlen(FLAGS),
                                 .size = words[i].size - strlen(FLAGS)};
        if (!read_flags(header, names)) {
            return false;
        }
    }
    return true;
}

bool script_header_read(struct script_header *header, const struct argument *text)
{
    *header = (struct script_header){.flags = SCRIPT_SAYS_NOTHING};
    if (!begins_with(text, "#!")) {
        return true;
    }
    header->flags = 0;
    header->size = line_size(text);
    if (header->size == 0) {
        return refuse(header, "Invalid script shebang", NULL);
    }
    struct resp_parser parser;
    bool is_split = split(&parser, text, header->size);
    bool is_well = is_split ? read_words(header, parser.arguments, parser.arguments_count)
                            : refuse(header, "Invalid engine in script shebang", NULL);
    resp_parser_deinit(&parser);
    return is_well;
}

/* ---- libraries ---- */

static bool read_library_words(struct script_header *header, const struct argument *words, uint32_t count)
{
    static const char NAME[] = "name=";
    for (uint32_t i = 1; i < count; i++) {
        const char *word = (const char *)words[i].bytes;
        if (words[i].size < strlen(NAME) || strncasecmp(word, NAME, strlen(NAME)) != 0) {
            return refuse(header, "Invalid metadata value given: ", &words[i]);
        }
        if (header->name != NULL) {
            return refuse(header, "Invalid metadata value, name argument was given multiple times", NULL);
        }
        header->name = allocate_copy(word + strlen(NAME), words[i].size - strlen(NAME));
    }
    if (header->name == NULL) {
        return refuse(header, "Library name was not given", NULL);
    }
    if (!function_name_is_valid(header->name)) {
        return refuse(header, FUNCTION_NAME_ERROR, NULL);
    }
    struct argument engine = {.bytes = words[0].bytes + 2, .size = words[0].size - 2};
    if (engine.size != strlen("lua") || strncasecmp((const char *)engine.bytes, "lua", engine.size) != 0) {
        refuse(header, "", NULL);
        snprintf(header->error, sizeof header->error, "Engine '%.*s' not found", (int)engine.size,
                 (const char *)engine.bytes);
        return false;
    }
    return true;
}

bool script_header_read_library(struct script_header *header, const struct argument *text)
{
    *header = (struct script_header){0};
    if (!begins_with(text, "#!")) {
        return refuse(header, "Missing library metadata", NULL);
    }
    header->size = line_size(text);
    struct resp_parser parser = {0};
    bool is_split = header->size > 0 && split(&parser, text, header->size);
    bool is_well = is_split ? read_library_words(header, parser.arguments, parser.arguments_count)
                            : refuse(header, "Invalid library metadata", NULL);
    resp_parser_deinit(&parser);
    return is_well;
}
