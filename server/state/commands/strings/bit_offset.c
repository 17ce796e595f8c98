/* bit_offset.c: see bit_offset.h. */
#include "bit_offset.h"

#include "command_text.h"
#include "map.h"
#include "number_parse.h"

#include <stdio.h>

const char *bit_offset_parse(const struct argument *word, unsigned width, uint64_t *offset)
{
    const bool counts_fields = width > 0 && word->size > 0 && word->bytes[0] == '#';
    const size_t skipped = counts_fields ? 1 : 0;
    const uint64_t unit = counts_fields ? width : 1;
    int64_t number;
    if (!number_parse_int64(word->bytes + skipped, word->size - skipped, &number) || number < 0 ||
        (uint64_t)number > BIT_OFFSET_MAX / unit) {
        return "ERR bit offset is not an integer or out of range";
    }
    *offset = (uint64_t)number * unit;
    return NULL;
}
