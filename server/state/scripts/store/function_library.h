/* function_library.h: a library of functions as FUNCTION LOAD took it in: its code, and what it
 * registered. */
#ifndef FUNCTION_LIBRARY_H
#define FUNCTION_LIBRARY_H

#include "sha1.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct function {
    char *name;
    char *description; /* NULL: none */
    uint32_t flags;    /* enum script_flag */
};

struct function_library {
    char *name;
    char *code; /* its first line included; ends with a zero byte that is not counted */
    size_t code_size;
    char sha1[SHA1_HEX_BYTES + 1]; /* of the code */
    struct function *functions;    /* in the order in which they were registered */
    uint32_t functions_count;
};

/* Letters, digits and underscores, at least one: names of libraries and of functions. */
bool function_name_is_valid(const char *name);
#define FUNCTION_NAME_ERROR                                                                                  \
    "Library names can only contain letters, numbers, or underscores(_) and must be at least one character " \
    "long"

/* Takes copies. */
struct function_library *function_library_create(const char *name, const void *code, size_t code_size);
void function_library_destroy(struct function_library *library); /* NULL is fine */
void function_library_add(struct function_library *library, const char *name, const char *description,
                          uint32_t flags);

/* The position of the function of this name, in any case; functions_count: there is none. */
uint32_t function_library_find(const struct function_library *library, const void *name, size_t size);

#endif
