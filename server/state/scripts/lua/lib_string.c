/* lib_string.c: Lua's functions on strings that take patterns, and rep().
 *
 * They are Lua's but for the matcher (script_pattern.h). The others only copy bytes, which the memory's limit
 * bounds.
 */
#include "script_libraries.h"
#include "script_pattern.h"
#include "script_scratch.h"
#include "script_steps.h"

#include <limits.h>
#include <string.h>

static int string_rep(lua_State *L)
{
    enum { PART_BYTES = 4 * 1024 * 1024, BYTES_PER_STEP = 1024 };
    size_t size;
    const char *text = luaL_checklstring(L, 1, &size);
    int times = luaL_checkint(L, 2);
    struct byte_buffer *result = script_scratch_begin(L);
    if (size > 0 && times > 0) {
        size_t all = size > UINT32_MAX ? SIZE_MAX : size * (size_t)times;
        uint8_t *to = script_scratch_reserve(L, all);
        memcpy(to, text, size);
        for (size_t done = size, part = size; done < all; done += part) {
            part = done < PART_BYTES ? done : part;
            memcpy(to + done, to, part < all - done ? part : all - done);
            script_steps_spend(L, part / BYTES_PER_STEP);
        }
        byte_buffer_commit(result, all);
    }
    script_scratch_push(L);
    return 1;
}

/* ---- captures ---- */

static void push_capture(struct script_pattern *m, int i, const char *start, const char *end)
{
    if (i >= m->captures_count) {
        if (i != 0) {
            luaL_error(m->L, "invalid capture index");
        }
        lua_pushlstring(m->L, start, (size_t)(end - start)); /* the whole match */
    } else if (m->captures[i].size == SCRIPT_PATTERN_OPEN) {
        luaL_error(m->L, "unfinished capture");
    } else if (m->captures[i].size == SCRIPT_PATTERN_POSITION) {
        lua_pushinteger(m->L, m->captures[i].start - m->text + 1);
    } else {
        lua_pushlstring(m->L, m->captures[i].start, (size_t)m->captures[i].size);
    }
}

/* All captures, or the whole match if there are none; returns how many. */
static int push_captures(struct script_pattern *m, const char *start, const char *end)
{
    int count = m->captures_count == 0 ? 1 : m->captures_count;
    luaL_checkstack(m->L, count, "too many captures");
    for (int i = 0; i < count; i++) {
        push_capture(m, i, start, end);
    }
    return count;
}

static struct script_pattern prepare(lua_State *L, const char *text, size_t size, const char *pattern)
{
    return (struct script_pattern){.L = L, .pattern = pattern, .text = text, .text_end = text + size};
}

/* ---- find and match ---- */

static int find_plain(lua_State *L, const char *text, size_t size, const char *start)
{
    size_t wanted_size;
    const char *wanted = lua_tolstring(L, 2, &wanted_size);
    const char *found = memmem(start, size - (size_t)(start - text), wanted, wanted_size);
    if (found == NULL) {
        lua_pushnil(L);
        return 1;
    }
    lua_pushinteger(L, found - text + 1);
    lua_pushinteger(L, found - text + (ptrdiff_t)wanted_size);
    return 2;
}

/* Where the search begins: the third argument, negative from the end. */
static const char *search_start(lua_State *L, const char *text, size_t size)
{
    ptrdiff_t start = luaL_optinteger(L, 3, 1);
    if (start < 0) {
        start += (ptrdiff_t)size + 1;
    }
    start = start < 1 ? 0 : start - 1;
    return text + (start > (ptrdiff_t)size ? (ptrdiff_t)size : start);
}

static int search(lua_State *L, bool tells_place)
{
    size_t size;
    const char *text = luaL_checklstring(L, 1, &size);
    const char *pattern = luaL_checkstring(L, 2);
    const char *at = search_start(L, text, size);
    if (tells_place && (lua_toboolean(L, 4) != 0 || strpbrk(pattern, "^$*+?.([%-") == NULL)) {
        return find_plain(L, text, size, at);
    }
    bool is_anchored = pattern[0] == '^';
    struct script_pattern m = prepare(L, text, size, pattern + is_anchored);
    for (; at <= m.text_end; at++) {
        const char *end = script_pattern_match(&m, at);
        if (end != NULL && !tells_place) {
            return push_captures(&m, at, end);
        }
        if (end != NULL) {
            lua_pushinteger(L, at - text + 1);
            lua_pushinteger(L, end - text);
            return 2 + (m.captures_count == 0 ? 0 : push_captures(&m, at, end));
        }
        if (is_anchored) {
            break;
        }
    }
    lua_pushnil(L);
    return 1;
}

static int string_find(lua_State *L)
{
    return search(L, true);
}

static int string_match(lua_State *L)
{
    return search(L, false);
}

/* ---- gmatch ---- */

/* Upvalues: the text, the pattern, where to go on. */
static int match_next(lua_State *L)
{
    size_t size;
    const char *text = lua_tolstring(L, lua_upvalueindex(1), &size);
    struct script_pattern m = prepare(L, text, size, lua_tostring(L, lua_upvalueindex(2)));
    for (const char *at = text + lua_tointeger(L, lua_upvalueindex(3)); at <= m.text_end; at++) {
        const char *end = script_pattern_match(&m, at);
        if (end != NULL) {
            lua_pushinteger(L, end - text + (end == at)); /* an empty match goes on behind the next byte */
            lua_replace(L, lua_upvalueindex(3));
            return push_captures(&m, at, end);
        }
    }
    return 0;
}

static int string_gmatch(lua_State *L)
{
    luaL_checkstring(L, 1);
    luaL_checkstring(L, 2);
    lua_settop(L, 2);
    lua_pushinteger(L, 0);
    lua_pushcclosure(L, match_next, 3);
    return 1;
}

/* ---- gsub ---- */

/* The replacement is a text with %0 to %9 in it. */
static void add_text(struct script_pattern *m, luaL_Buffer *result, const char *start, const char *end)
{
    size_t size;
    const char *text = lua_tolstring(m->L, 3, &size);
    for (size_t i = 0; i < size; i++) {
        if (text[i] == '%') {
            i++; /* at the end, it stands for the zero byte there */
            if (text[i] == '0') {
                luaL_addlstring(result, start, (size_t)(end - start));
                continue;
            }
            if (text[i] >= '1' && text[i] <= '9') {
                push_capture(m, text[i] - '1', start, end);
                luaL_addvalue(result);
                continue;
            }
        }
        luaL_addchar(result, text[i]);
    }
}

static void add_replacement(struct script_pattern *m, luaL_Buffer *result, const char *start, const char *end)
{
    lua_State *L = m->L;
    int type = lua_type(L, 3);
    if (type == LUA_TNUMBER || type == LUA_TSTRING) {
        add_text(m, result, start, end);
        return;
    }
    if (type == LUA_TFUNCTION) {
        lua_pushvalue(L, 3);
        lua_call(L, push_captures(m, start, end), 1);
    } else {
        push_capture(m, 0, start, end);
        lua_gettable(L, 3);
    }
    if (lua_toboolean(L, -1) == 0) {
        lua_pop(L, 1);
        lua_pushlstring(L, start, (size_t)(end - start));
    } else if (lua_isstring(L, -1) == 0) {
        luaL_error(L, "invalid replacement value (a %s)", luaL_typename(L, -1));
    }
    luaL_addvalue(result);
}

static int string_gsub(lua_State *L)
{
    size_t size;
    const char *at = luaL_checklstring(L, 1, &size);
    const char *pattern = luaL_checkstring(L, 2);
    int type = lua_type(L, 3);
    int count_max = luaL_optint(L, 4, size < INT_MAX ? (int)size + 1 : INT_MAX);
    luaL_argcheck(L,
                  type == LUA_TNUMBER || type == LUA_TSTRING || type == LUA_TFUNCTION || type == LUA_TTABLE,
                  3, "string/function/table expected");
    bool is_anchored = pattern[0] == '^';
    struct script_pattern m = prepare(L, at, size, pattern + is_anchored);
    luaL_Buffer result;
    luaL_buffinit(L, &result);
    int count = 0;
    for (bool more = true; more && count < count_max;) {
        const char *end = script_pattern_match(&m, at);
        if (end != NULL) {
            count++;
            add_replacement(&m, &result, at, end);
        }
        if (end != NULL && end > at) {
            at = end;
        } else if (at < m.text_end) {
            luaL_addchar(&result, *at);
            at++;
        } else {
            more = false;
        }
        more = more && !is_anchored;
    }
    luaL_addlstring(&result, at, (size_t)(m.text_end - at));
    luaL_pushresult(&result);
    lua_pushinteger(L, count);
    return 2;
}

void lib_string_open(lua_State *L)
{
    static const luaL_Reg FUNCTIONS[] = {
        {"rep", string_rep},
        {"find", string_find},
        {"match", string_match},
        {"gmatch", string_gmatch},
        {"gsub", string_gsub},
        {"gfind", string_gmatch},
        {NULL, NULL},
    };
    lua_getfield(L, -1, "string");
    luaL_register(L, NULL, FUNCTIONS);
    lua_pop(L, 1);
}
