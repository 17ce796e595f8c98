/* script_pattern.c: see script_pattern.h.
 *
 * `s` is always a place in the text, and `p` one in the pattern. An *item* stands for one byte: a letter, a
 * dot, a class like %a, or a set in brackets; it goes from p to its end, and what follows says how often it
 * may come.
 */
#include "script_pattern.h"

#include "script_steps.h"

#include <ctype.h>
#include <string.h>

enum { STEPS_AT_ONCE = 1000 };

static void count(struct script_pattern *m, size_t steps)
{
    m->steps += steps;
    if (m->steps >= STEPS_AT_ONCE) {
        steps = m->steps;
        m->steps = 0;
        script_steps_spend(m->L, steps);
    }
}

/* ---- items ---- */

static const char *find_set_end(struct script_pattern *m, const char *p)
{
    p += p[1] == '^' ? 2 : 1;
    do { /* a bracket that comes first is one of the set */
        if (*p == '\0') {
            luaL_error(m->L, "malformed pattern (missing ']')");
        }
        p += p[0] == '%' && p[1] != '\0' ? 2 : 1;
    } while (*p != ']');
    return p + 1;
}

static const char *find_item_end(struct script_pattern *m, const char *p)
{
    if (*p == '[') {
        return find_set_end(m, p);
    }
    if (*p == '%') {
        if (p[1] == '\0') {
            luaL_error(m->L, "malformed pattern (ends with '%%')");
        }
        return p + 2;
    }
    return p + 1;
}

static bool class_has(int class, int byte)
{
    bool has;
    switch (tolower(class)) {
    case 'a':
        has = isalpha(byte);
        break;
    case 'c':
        has = iscntrl(byte);
        break;
    case 'd':
        has = isdigit(byte);
        break;
    case 'l':
        has = islower(byte);
        break;
    case 'p':
        has = ispunct(byte);
        break;
    case 's':
        has = isspace(byte);
        break;
    case 'u':
        has = isupper(byte);
        break;
    case 'w':
        has = isalnum(byte);
        break;
    case 'x':
        has = isxdigit(byte);
        break;
    case 'z':
        has = byte == 0;
        break;
    default:
        return class == byte;
    }
    return has != (isupper(class) != 0);
}

/* `end` is behind the closing bracket. */
static bool set_has(struct script_pattern *m, const char *p, const char *end, int byte)
{
    const char *last = end - 1;
    bool is_negated = p[1] == '^';
    count(m, (size_t)(end - p));
    for (p += is_negated ? 2 : 1; p < last; p++) {
        bool has;
        if (*p == '%') {
            p++;
            has = class_has((unsigned char)*p, byte);
        } else if (p[1] == '-' && p + 2 < last) {
            has = (unsigned char)p[0] <= byte && byte <= (unsigned char)p[2];
            p += 2;
        } else {
            has = (unsigned char)*p == byte;
        }
        if (has) {
            return !is_negated;
        }
    }
    return is_negated;
}

static bool item_fits(struct script_pattern *m, const char *p, const char *end, const char *s)
{
    if (s == m->text_end) {
        return false;
    }
    int byte = (unsigned char)*s;
    count(m, 1);
    switch (*p) {
    case '.':
        return true;
    case '%':
        return class_has((unsigned char)p[1], byte);
    case '[':
        return set_has(m, p, end, byte);
    default:
        return (unsigned char)*p == byte;
    }
}

/* ---- repeated items: `end` is at the sign behind them ---- */

static const char *match(struct script_pattern *m, const char *s, const char *p);

static const char *match_most(struct script_pattern *m, const char *s, const char *p, const char *end)
{
    const char *last = s;
    while (item_fits(m, p, end, last)) {
        last++;
    }
    for (; last >= s; last--) {
        const char *found = match(m, last, end + 1);
        if (found != NULL) {
            return found;
        }
    }
    return NULL;
}

static const char *match_fewest(struct script_pattern *m, const char *s, const char *p, const char *end)
{
    for (;; s++) {
        const char *found = match(m, s, end + 1);
        if (found != NULL || !item_fits(m, p, end, s)) {
            return found;
        }
    }
}

/* ---- captures ---- */

static const char *open_capture(struct script_pattern *m, const char *s, const char *p)
{
    bool is_position = p[1] == ')';
    if (m->captures_count == SCRIPT_PATTERN_CAPTURES_MAX) {
        luaL_error(m->L, "too many captures");
    }
    m->captures[m->captures_count].start = s;
    m->captures[m->captures_count].size = is_position ? SCRIPT_PATTERN_POSITION : SCRIPT_PATTERN_OPEN;
    m->captures_count++;
    const char *found = match(m, s, p + (is_position ? 2 : 1));
    if (found == NULL) {
        m->captures_count--;
    }
    return found;
}

static const char *close_capture(struct script_pattern *m, const char *s, const char *p)
{
    int i = m->captures_count - 1;
    while (i >= 0 && m->captures[i].size != SCRIPT_PATTERN_OPEN) {
        i--;
    }
    if (i < 0) {
        luaL_error(m->L, "invalid pattern capture");
    }
    m->captures[i].size = s - m->captures[i].start;
    const char *found = match(m, s, p + 1);
    if (found == NULL) {
        m->captures[i].size = SCRIPT_PATTERN_OPEN;
    }
    return found;
}

/* %1 to %9: what was captured, once more. */
static const char *match_captured(struct script_pattern *m, const char *s, char digit)
{
    int i = digit - '1';
    if (i < 0 || i >= m->captures_count || m->captures[i].size == SCRIPT_PATTERN_OPEN) {
        luaL_error(m->L, "invalid capture index");
    }
    ptrdiff_t size = m->captures[i].size;
    if (size == SCRIPT_PATTERN_POSITION || m->text_end - s < size) {
        return NULL;
    }
    count(m, (size_t)size);
    return memcmp(m->captures[i].start, s, (size_t)size) == 0 ? s + size : NULL;
}

/* ---- %b and %f ---- */

static const char *match_balanced(struct script_pattern *m, const char *s, const char *p)
{
    if (p[0] == '\0' || p[1] == '\0') {
        luaL_error(m->L, "unbalanced pattern");
    }
    if (s == m->text_end || *s != p[0]) {
        return NULL;
    }
    int open = 1;
    for (s++; s < m->text_end; s++) {
        count(m, 1);
        if (*s == p[1]) {
            open--;
            if (open == 0) {
                return s + 1;
            }
        } else if (*s == p[0]) {
            open++;
        }
    }
    return NULL;
}

static bool is_frontier(struct script_pattern *m, const char *s, const char *p, const char *end)
{
    int before = s == m->text ? 0 : (unsigned char)s[-1];
    int here = s == m->text_end ? 0 : (unsigned char)*s;
    return !set_has(m, p, end, before) && set_has(m, p, end, here);
}

/* What begins with % and is no item. *p gets what follows in the pattern. NULL: it does not match. */
static const char *match_special(struct script_pattern *m, const char *s, const char **p)
{
    const char *start = *p;
    if (start[1] == 'b') {
        s = match_balanced(m, s, start + 2);
        *p = start + 4;
    } else if (start[1] == 'f') {
        if (start[2] != '[') {
            luaL_error(m->L, "missing '[' after '%%f' in pattern");
        }
        *p = find_set_end(m, start + 2);
        s = is_frontier(m, s, start + 2, *p) ? s : NULL;
    } else {
        s = match_captured(m, s, start[1]);
        *p = start + 2;
    }
    return s;
}

static bool is_special(const char *p)
{
    return p[0] == '%' && (p[1] == 'b' || p[1] == 'f' || isdigit((unsigned char)p[1]));
}

/* ---- the pattern ---- */

static const char *match_on(struct script_pattern *m, const char *s, const char *p)
{
    while (s != NULL && *p != '\0') {
        if (*p == '(') {
            return open_capture(m, s, p);
        }
        if (*p == ')') {
            return close_capture(m, s, p);
        }
        if (*p == '$' && p[1] == '\0') {
            return s == m->text_end ? s : NULL;
        }
        if (is_special(p)) {
            s = match_special(m, s, &p);
            continue;
        }
        const char *end = find_item_end(m, p);
        if (*end == '*') {
            return match_most(m, s, p, end);
        }
        if (*end == '-') {
            return match_fewest(m, s, p, end);
        }
        bool fits = item_fits(m, p, end, s);
        if (*end == '+') {
            return fits ? match_most(m, s + 1, p, end) : NULL;
        }
        if (*end == '?') {
            const char *found = fits ? match(m, s + 1, end + 1) : NULL;
            if (found != NULL) {
                return found;
            }
            p = end + 1;
        } else {
            s = fits ? s + 1 : NULL;
            p = end;
        }
    }
    return s;
}

static const char *match(struct script_pattern *m, const char *s, const char *p)
{
    if (m->depth == SCRIPT_PATTERN_DEPTH_MAX) {
        luaL_error(m->L, "pattern too complex");
    }
    m->depth++;
    const char *found = match_on(m, s, p);
    m->depth--;
    return found;
}

const char *script_pattern_match(struct script_pattern *pattern, const char *at)
{
    pattern->captures_count = 0;
    pattern->depth = 0;
    count(pattern, 1);
    return match(pattern, at, pattern->pattern);
}
