/* eval_option.c: see eval_option.h. */
#include "eval_option.h"

#include "byte_buffer.h"
#include "typed_text.h"

#include <errno.h>
#include <string.h>

enum { PIECE_BYTES = 64 * 1024, SCRIPT_BYTES_MAX = 512 * 1024 * 1024 };

/* Returns NULL, or what is wrong. */
static const char *read_script(const char *path, struct byte_buffer *script)
{
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return strerror(errno);
    }
    while (!feof(file) && !ferror(file) && byte_buffer_size(script) <= SCRIPT_BYTES_MAX) {
        byte_buffer_commit(script, fread(byte_buffer_reserve(script, PIECE_BYTES), 1, PIECE_BYTES, file));
    }
    const uint8_t *bytes = byte_buffer_front(script);
    const size_t size = byte_buffer_size(script);
    const char *problem = ferror(file)                       ? strerror(errno)
                          : size > SCRIPT_BYTES_MAX          ? "over 512 MiB"
                          : typed_text_is_utf16(bytes, size) ? "this looks like UTF-16: save it as UTF-8"
                                                             : NULL;
    (void)fclose(file);
    byte_buffer_consume(script, typed_text_mark_size(bytes, size)); /* Lua knows no byte-order mark */
    return problem;
}

bool eval_option_make_command(struct command_line *line, const char *path, char *const *words, int count,
                              FILE *errors)
{
    struct byte_buffer script = {0};
    const char *problem = read_script(path, &script);
    if (problem != NULL) {
        (void)fprintf(errors, "kvcli: --eval %s: %s\n", path, problem);
    } else {
        char number[16];
        int keys_count = 0;
        while (keys_count < count && strcmp(words[keys_count], ",") != 0) {
            keys_count++;
        }
        command_line_add(line, "EVAL", strlen("EVAL"));
        command_line_add(line, byte_buffer_front(&script), byte_buffer_size(&script));
        command_line_add(line, number, (size_t)snprintf(number, sizeof number, "%d", keys_count));
        for (int i = 0; i < count; i++) {
            if (i != keys_count) {
                command_line_add(line, words[i], strlen(words[i]));
            }
        }
    }
    byte_buffer_deinit(&script);
    return problem == NULL;
}
