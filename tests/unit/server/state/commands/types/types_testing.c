/* types_testing.c: see types_testing.h. */
#include "types_testing.h"

#include "number_parse.h"

const char *types_run_many(struct commands_testing *testing, const char *name, const char *key,
                           const char *pattern, uint32_t first, uint32_t count)
{
    struct byte_buffer list = {0}, text = {0};
    const struct argument head[] = {{(const uint8_t *)name, strlen(name)},
                                    {(const uint8_t *)key, strlen(key)}};
    char *at =
        (char *)byte_buffer_reserve(&text, (size_t)count * strlen(pattern) * NUMBER_TEXT_BYTES_MAX + 1);
    byte_buffer_append(&list, head, sizeof head);
    for (uint32_t number = first; number < first + count; number++) {
        for (const char *word = pattern; *word != '\0'; word += strspn(word, " ")) {
            const size_t letters = strcspn(word, "# ");
            memcpy(at, word, letters);
            const size_t size =
                letters + (word[letters] == '#' ? number_write_uint64(at + letters, number) : 0);
            byte_buffer_append(&list, &(struct argument){(const uint8_t *)at, size}, sizeof(struct argument));
            at += size;
            word += strcspn(word, " ");
        }
    }
    const char *reply = commands_run_arguments(testing, (const struct argument *)(const void *)list.bytes,
                                               (uint32_t)(list.end / sizeof(struct argument)));
    byte_buffer_deinit(&list);
    byte_buffer_deinit(&text);
    return reply;
}
