/* function_library.c: see function_library.h. */
#include "function_library.h"

#include "allocate.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

bool function_name_is_valid(const char *name)
{
    static const char LETTERS[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
    return name[0] != '\0' && name[strspn(name, LETTERS)] == '\0';
}

struct function_library *function_library_create(const char *name, const void *code, size_t code_size)
{
    struct function_library *library = allocate_zeroed(1, sizeof *library);
    library->name = allocate_format("%s", name);
    library->code = allocate_copy(code, code_size);
    library->code_size = code_size;
    sha1_hex(code, code_size, library->sha1);
    return library;
}

void function_library_destroy(struct function_library *library)
{
    if (library == NULL) {
        return;
    }
    for (uint32_t i = 0; i < library->functions_count; i++) {
        free(library->functions[i].name);
        free(library->functions[i].description);
    }
    free(library->functions);
    free(library->code);
    free(library->name);
    free(library);
}

void function_library_add(struct function_library *library, const char *name, const char *description,
                          uint32_t flags)
{
    size_t count = library->functions_count;
    library->functions = allocate_resized(library->functions, count + 1, sizeof *library->functions);
    library->functions[count] = (struct function){
        .name = allocate_format("%s", name),
        .description = description == NULL ? NULL : allocate_format("%s", description),
        .flags = flags,
    };
    library->functions_count++;
}

uint32_t function_library_find(const struct function_library *library, const void *name, size_t size)
{
    uint32_t i = 0;
    while (i < library->functions_count && (strlen(library->functions[i].name) != size ||
                                            strncasecmp(library->functions[i].name, name, size) != 0)) {
        i++;
    }
    return i;
}
