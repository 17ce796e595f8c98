/* reply_shape.h: replies as one line that keeps arrays and types, but not the sizes of bulks: "*2 a 1.5". */
#ifndef REPLY_SHAPE_H
#define REPLY_SHAPE_H

#include "commands_testing.h"

/* In the place of the last reply. */
static inline const char *reply_shape(struct commands_testing *testing, const char *line)
{
    const char *from = commands_run(testing, line);
    char *const words = (char *)testing->out.bytes, *to = words;
    while (*from != '\0') {
        const size_t size = strcspn(from, "\r");
        if (from[0] != '$' || from[1] == '-') {
            memmove(to, from, size);
            to += size;
            *to++ = ' ';
        }
        from += size + 2;
    }
    to[-1] = '\0';
    return words;
}

#define expect_shape(testing, line, words) assert_string_equal(reply_shape(testing, line), words)

#endif
