/* script_pattern.h: the patterns of Lua 5.1, with a limit for time and depth.
 *
 * Lua's own matcher can take for ever on a line of text, without asking anybody, and ends the process when a
 * pattern nests too deeply. This one understands the same patterns (section 5.4.1 of the reference manual),
 * counts each byte that it looks at as a step, and raises "pattern too complex" in the second case.
 */
#ifndef SCRIPT_PATTERN_H
#define SCRIPT_PATTERN_H

#include <lua5.1/lua.h>
#include <stddef.h>

enum { SCRIPT_PATTERN_CAPTURES_MAX = 32, SCRIPT_PATTERN_DEPTH_MAX = 1000 };

struct script_pattern {
    lua_State *L;        /* gets the errors and the steps */
    const char *pattern; /* without the '^' at its start; ends with the first zero byte */
    const char *text;
    const char *text_end;
    /* Of the last match: */
    int captures_count;
    struct {
        const char *start;
        ptrdiff_t size; /* or one of the two below */
    } captures[SCRIPT_PATTERN_CAPTURES_MAX];
    /* private */
    int depth;
    size_t steps; /* that were not spent yet */
};

enum { SCRIPT_PATTERN_OPEN = -1, SCRIPT_PATTERN_POSITION = -2 };

/* Where the match that begins at `at` ends. NULL: none does. */
const char *script_pattern_match(struct script_pattern *pattern, const char *at);

#endif
