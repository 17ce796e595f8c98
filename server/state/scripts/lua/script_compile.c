/* script_compile.c: see script_compile.h.
 *
 * Lua's compiler can take very long for some texts (a chain of elseif, for one, costs its length squared),
 * and calls no hooks. So it gets the text in pieces, and time is looked at between two of them.
 */
#include "script_compile.h"

#include "script_steps.h"

#include <assert.h>

enum { PIECE_BYTES = 1024 };

struct text {
    const char *at;
    size_t left;
    int function; /* index of what brings more; 0: nothing does */
    bool begun;
};

/* The next piece of the text goes into text->at. False: there is none. */
static bool bring_more(lua_State *L, struct text *text)
{
    if (text->function == 0) {
        return false;
    }
    luaL_checkstack(L, 2, "too many nested functions");
    lua_pushvalue(L, text->function);
    lua_call(L, 0, 1);
    if (!lua_isnil(L, -1) && !lua_isstring(L, -1)) {
        luaL_error(L, "reader function must return a string");
    }
    lua_replace(L, text->function + 1); /* where it stays until the compiler has read it */
    text->at = lua_tolstring(L, text->function + 1, &text->left);
    return text->at != NULL && text->left > 0;
}

static const char *read_piece(lua_State *L, void *context, size_t *size)
{
    struct text *text = context;
    script_steps_spend(L, PIECE_BYTES);
    if (text->left == 0 && !bring_more(L, text)) {
        *size = 0;
        return NULL;
    }
    if (!text->begun) {
        text->begun = true;
        if (text->at[0] == LUA_SIGNATURE[0]) {
            *size = 1; /* with a blank before it, byte code is a text like any other */
            return " ";
        }
    }
    const char *piece = text->at;
    *size = text->left < PIECE_BYTES ? text->left : PIECE_BYTES;
    text->at += *size;
    text->left -= *size;
    return piece;
}

static bool compile(lua_State *L, struct text *text, const char *name)
{
    /* The compiler does not hold on to the name: the stack does. */
    lua_pushstring(L, name);
    int status = lua_load(L, read_piece, text, lua_tostring(L, -1));
    lua_remove(L, -2);
    script_steps_check_end(L);
    return status == 0;
}

bool script_compile_text(lua_State *L, const char *text, size_t size, const char *name)
{
    struct text whole = {.at = text, .left = size};
    return compile(L, &whole, name);
}

bool script_compile_pieces(lua_State *L, int function, const char *name)
{
    assert(function > 0 && lua_gettop(L) > function); /* the slot behind it is for the pieces */
    struct text pieces = {.function = function};
    return compile(L, &pieces, name);
}

/* ---- compiled functions ---- */

static int write_bytes(lua_State *L, const void *bytes, size_t size, void *to)
{
    (void)L;
    byte_buffer_append(to, bytes, size);
    return 0;
}

void script_compile_save(lua_State *L, struct byte_buffer *to)
{
    int status = lua_dump(L, write_bytes, to);
    assert(status == 0);
}

static const char *read_bytes(lua_State *L, void *context, size_t *size)
{
    (void)L;
    struct text *bytes = context;
    *size = bytes->left;
    bytes->left = 0;
    return *size == 0 ? NULL : bytes->at;
}

void script_compile_restore(lua_State *L, const void *bytes, size_t size)
{
    struct text saved = {.at = bytes, .left = size};
    if (lua_load(L, read_bytes, &saved, "=") != 0) {
        lua_error(L); /* no memory */
    }
}
