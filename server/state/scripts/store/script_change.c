/* script_change.c: see script_change.h. */
#include "script_change.h"

#include "allocate.h"
#include "command_codec.h"
#include "storage_bytes.h"

#include <stdlib.h>

enum { LIBRARY_ARGUMENTS = 2, FUNCTION_ARGUMENTS = 3, FLAGS_BYTES = 4 };

void script_change_add_text(struct byte_buffer *change, const void *text, size_t size)
{
    struct argument argument = {.bytes = text, .size = size};
    command_codec_append(change, SCRIPT_CHANGE_ADD_TEXT, &argument, 1);
}

void script_change_add_sent_text(struct byte_buffer *change, const void *text, size_t size)
{
    struct argument argument = {.bytes = text, .size = size};
    command_codec_append(change, SCRIPT_CHANGE_ADD_SENT_TEXT, &argument, 1);
}

void script_change_remove_sent_text(struct byte_buffer *change, const char sha1[SHA1_HEX_BYTES])
{
    struct argument argument = {.bytes = (const uint8_t *)sha1, .size = SHA1_HEX_BYTES};
    command_codec_append(change, SCRIPT_CHANGE_REMOVE_SENT_TEXT, &argument, 1);
}

void script_change_clear_texts(struct byte_buffer *change, uint64_t clears)
{
    uint8_t bytes[sizeof clears];
    const struct argument argument = {.bytes = bytes, .size = sizeof bytes};
    storage_put_u64(bytes, clears);
    command_codec_append(change, SCRIPT_CHANGE_CLEAR_TEXTS, &argument, 1);
}

void script_change_remove_library(struct byte_buffer *change, const char *name)
{
    struct argument argument = argument_of_text(name);
    command_codec_append(change, SCRIPT_CHANGE_REMOVE_LIBRARY, &argument, 1);
}

void script_change_clear_libraries(struct byte_buffer *change)
{
    command_codec_append(change, SCRIPT_CHANGE_CLEAR_LIBRARIES, NULL, 0);
}

void script_change_put_library(struct byte_buffer *change, const struct function_library *library)
{
    uint32_t count = LIBRARY_ARGUMENTS + FUNCTION_ARGUMENTS * library->functions_count;
    struct argument *arguments = allocate_zeroed(count, sizeof *arguments);
    uint8_t *flags = allocate_zeroed(library->functions_count + 1u, FLAGS_BYTES);
    arguments[0] = argument_of_text(library->name);
    arguments[1] = (struct argument){.bytes = (const uint8_t *)library->code, .size = library->code_size};
    for (uint32_t i = 0; i < library->functions_count; i++) {
        const struct function *function = &library->functions[i];
        struct argument *to = arguments + LIBRARY_ARGUMENTS + (size_t)FUNCTION_ARGUMENTS * i;
        uint8_t *bytes = flags + (size_t)FLAGS_BYTES * i;
        storage_put_u32(bytes, function->flags |
                                   (function->description == NULL ? 0 : SCRIPT_CHANGE_HAS_DESCRIPTION));
        to[0] = argument_of_text(function->name);
        to[1] = (struct argument){.bytes = bytes, .size = FLAGS_BYTES};
        to[2] = argument_of_text(function->description == NULL ? "" : function->description);
    }
    command_codec_append(change, SCRIPT_CHANGE_PUT_LIBRARY, arguments, count);
    free(flags);
    free(arguments);
}

/* A copy that ends with a zero byte. NULL: there is one inside. */
static char *read_text(const struct argument *argument)
{
    if (memchr(argument->bytes, '\0', argument->size) != NULL) {
        return NULL;
    }
    return allocate_copy(argument->bytes, argument->size);
}

static bool read_function(struct function_library *library, const struct argument *arguments)
{
    char *name = read_text(&arguments[0]);
    char *description = read_text(&arguments[2]);
    bool is_well = name != NULL && description != NULL && function_name_is_valid(name) &&
                   arguments[1].size == FLAGS_BYTES;
    if (is_well) {
        uint32_t flags = storage_get_u32(arguments[1].bytes);
        bool has_description = (flags & SCRIPT_CHANGE_HAS_DESCRIPTION) != 0;
        function_library_add(library, name, has_description ? description : NULL,
                             flags & ~SCRIPT_CHANGE_HAS_DESCRIPTION);
    }
    free(name);
    free(description);
    return is_well;
}

struct function_library *script_change_read_library(const struct argument *arguments, uint32_t count)
{
    if (count < LIBRARY_ARGUMENTS || (count - LIBRARY_ARGUMENTS) % FUNCTION_ARGUMENTS != 0) {
        return NULL;
    }
    char *name = read_text(&arguments[0]);
    bool is_well = name != NULL && function_name_is_valid(name) &&
                   memchr(arguments[1].bytes, '\n', arguments[1].size) != NULL;
    struct function_library *library =
        is_well ? function_library_create(name, arguments[1].bytes, arguments[1].size) : NULL;
    free(name);
    for (uint32_t i = LIBRARY_ARGUMENTS; is_well && i < count; i += FUNCTION_ARGUMENTS) {
        is_well = read_function(library, arguments + i);
    }
    if (!is_well) {
        function_library_destroy(library);
        library = NULL;
    }
    return library;
}
