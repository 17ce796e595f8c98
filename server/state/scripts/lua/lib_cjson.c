/* lib_cjson.c: cjson: its functions for settings, and the module itself, as lua-cjson 2.1.0 has them.
 *
 * Debian's package of that library is no choice here: it ends the process when it finds no memory, and a
 * table of a few entries that contain each other can keep it busy for ever.
 *
 * Settings hold for the present run of the script only.
 */
#include "lib_cjson.h"

#include "script_libraries.h"
#include "script_machine.h"

#include <limits.h>
#include <stdio.h>

static struct lib_cjson_settings *begin(lua_State *L, int arguments_max)
{
    luaL_argcheck(L, lua_gettop(L) <= arguments_max, arguments_max + 1, "found too many arguments");
    lua_settop(L, arguments_max);
    return lua_touserdata(L, lua_upvalueindex(1));
}

static void set_integer(lua_State *L, int argument, int *setting, int min, int max)
{
    if (!lua_isnil(L, argument)) {
        int value = luaL_checkint(L, argument);
        char text[64];
        snprintf(text, sizeof text, "expected integer between %d and %d", min, max);
        luaL_argcheck(L, min <= value && value <= max, 1, text);
        *setting = value;
    }
    lua_pushinteger(L, *setting);
}

/* true, false, or one of the words; the first two of them are other names for false and true. */
static int set_choice(lua_State *L, int argument, int setting, const char *const words[])
{
    if (lua_isboolean(L, argument)) {
        setting = lua_toboolean(L, argument);
    } else if (!lua_isnil(L, argument)) {
        setting = luaL_checkoption(L, argument, NULL, words);
    }
    if (setting <= 1) {
        lua_pushboolean(L, setting);
    } else {
        lua_pushstring(L, words[setting]);
    }
    return setting;
}

static void set_flag(lua_State *L, int argument, bool *setting)
{
    static const char *const WORDS[] = {"off", "on", NULL};
    *setting = set_choice(L, argument, *setting, WORDS) != 0;
}

static int cjson_encode_sparse_array(lua_State *L)
{
    struct lib_cjson_settings *settings = begin(L, 3);
    set_flag(L, 1, &settings->sparse_is_object);
    set_integer(L, 2, &settings->sparse_ratio, 0, INT_MAX);
    set_integer(L, 3, &settings->sparse_safe, 0, INT_MAX);
    return 3;
}

static int cjson_encode_max_depth(lua_State *L)
{
    set_integer(L, 1, &begin(L, 1)->encode_depth_max, 1, INT_MAX);
    return 1;
}

static int cjson_decode_max_depth(lua_State *L)
{
    set_integer(L, 1, &begin(L, 1)->decode_depth_max, 1, INT_MAX);
    return 1;
}

static int cjson_encode_number_precision(lua_State *L)
{
    enum { DIGITS_MAX = 14 };
    set_integer(L, 1, &begin(L, 1)->digits, 1, DIGITS_MAX);
    return 1;
}

static int cjson_encode_keep_buffer(lua_State *L)
{
    set_flag(L, 1, &begin(L, 1)->keeps_buffer);
    return 1;
}

static int cjson_encode_invalid_numbers(lua_State *L)
{
    static const char *const WORDS[] = {"off", "on", "null", NULL};
    struct lib_cjson_settings *settings = begin(L, 1);
    settings->encode_nan = (enum lib_cjson_invalid)set_choice(L, 1, (int)settings->encode_nan, WORDS);
    return 1;
}

static int cjson_decode_invalid_numbers(lua_State *L)
{
    set_flag(L, 1, &begin(L, 1)->decode_lax_numbers);
    return 1;
}

/* Pushes the module, with settings of its own. */
static int cjson_new(lua_State *L)
{
    static const luaL_Reg FUNCTIONS[] = {
        {"encode", lib_cjson_encode},
        {"decode", lib_cjson_decode},
        {"encode_sparse_array", cjson_encode_sparse_array},
        {"encode_max_depth", cjson_encode_max_depth},
        {"decode_max_depth", cjson_decode_max_depth},
        {"encode_number_precision", cjson_encode_number_precision},
        {"encode_keep_buffer", cjson_encode_keep_buffer},
        {"encode_invalid_numbers", cjson_encode_invalid_numbers},
        {"decode_invalid_numbers", cjson_decode_invalid_numbers},
        {"new", cjson_new},
    };
    lua_createtable(L, 0, 16);
    struct lib_cjson_settings *settings = lua_newuserdata(L, sizeof *settings);
    *settings = (struct lib_cjson_settings){.sparse_ratio = 2,
                                            .sparse_safe = 10,
                                            .encode_depth_max = 1000,
                                            .decode_depth_max = 1000,
                                            .digits = 14,
                                            .decode_lax_numbers = true,
                                            .keeps_buffer = true};
    for (size_t i = 0; i < sizeof FUNCTIONS / sizeof FUNCTIONS[0]; i++) {
        lua_pushvalue(L, -1);
        lua_pushcclosure(L, FUNCTIONS[i].func, 1);
        lua_setfield(L, -3, FUNCTIONS[i].name);
    }
    lua_pop(L, 1);
    lua_pushlightuserdata(L, NULL);
    lua_setfield(L, -2, "null");
    lua_pushliteral(L, "cjson");
    lua_setfield(L, -2, "_NAME");
    lua_pushliteral(L, "2.1.0");
    lua_setfield(L, -2, "_VERSION");
    return 1;
}

void lib_cjson_open(lua_State *L)
{
    cjson_new(L);
    lua_setfield(L, -2, "cjson");
}
