/* lib_register.c: redis.register_function(), which a library calls while it is loaded.
 *
 * A library is loaded by FUNCTION LOAD, which wants to know its functions, and again in front of each call of
 * one of them. Both times the functions are left in a table by their names.
 */
#include "function_library.h"
#include "script_error.h"
#include "script_flags.h"
#include "script_libraries.h"
#include "script_machine.h"
#include "script_protect.h"
#include "script_steps.h"

#include <string.h>
#include <strings.h>

/* Where the arguments are put on the stack. */
enum { SLOT_NAME = 2, SLOT_FUNCTION, SLOT_DESCRIPTION, SLOTS_END = SLOT_DESCRIPTION };

/* NULL, or what is wrong. The table of flags is at the top of the stack. */
static const char *read_flags(lua_State *L, uint32_t *flags)
{
    if (!lua_istable(L, -1)) {
        return "flags argument to redis.register_function must be a table representing function flags";
    }
    for (int i = 1;; i++) {
        lua_rawgeti(L, -1, i);
        if (lua_isnil(L, -1)) {
            lua_pop(L, 1);
            return NULL;
        }
        size_t size;
        const char *name = lua_tolstring(L, -1, &size);
        uint32_t flag = name == NULL ? 0 : script_flag_find(name, size, true);
        lua_pop(L, 1);
        if (flag == 0) {
            return "unknown flag given";
        }
        *flags |= flag;
    }
}

/* The value at the top of the stack, of the field with this name. */
static const char *read_field(lua_State *L, const char *name, uint32_t *flags)
{
    int slot;
    const char *error = NULL;
    if (strcasecmp(name, "function_name") == 0) {
        slot = SLOT_NAME;
        error = lua_isstring(L, -1)
                    ? NULL
                    : "function_name argument given to redis.register_function must be a string";
    } else if (strcasecmp(name, "description") == 0) {
        slot = SLOT_DESCRIPTION;
        error = lua_isstring(L, -1)
                    ? NULL
                    : "description argument given to redis.register_function must be a string";
    } else if (strcasecmp(name, "callback") == 0) {
        slot = SLOT_FUNCTION;
        error = lua_isfunction(L, -1)
                    ? NULL
                    : "callback argument given to redis.register_function must be a function";
    } else if (strcasecmp(name, "flags") == 0) {
        return read_flags(L, flags);
    } else {
        return "unknown argument given to redis.register_function";
    }
    lua_pushvalue(L, -1);
    lua_replace(L, slot);
    return error;
}

static const char *read_named(lua_State *L, uint32_t *flags)
{
    if (!lua_istable(L, 1)) {
        return "calling redis.register_function with a single argument is only applicable to Lua table "
               "(representing named arguments).";
    }
    lua_settop(L, SLOTS_END);
    for (lua_pushnil(L); lua_next(L, 1) != 0; lua_pop(L, 1)) {
        if (lua_type(L, -2) != LUA_TSTRING) {
            return lua_type(L, -2) == LUA_TNUMBER
                       ? "unknown argument given to redis.register_function"
                       : "named argument key given to redis.register_function is not a string";
        }
        const char *error = read_field(L, lua_tostring(L, -2), flags);
        if (error != NULL) {
            return error;
        }
    }
    return lua_isnil(L, SLOT_NAME)       ? "redis.register_function must get a function name argument"
           : lua_isnil(L, SLOT_FUNCTION) ? "redis.register_function must get a callback argument"
                                         : NULL;
}

static const char *read_positional(lua_State *L)
{
    if (lua_isstring(L, 1) == 0) {
        return "first argument to redis.register_function must be a string";
    }
    if (!lua_isfunction(L, 2)) {
        return "second argument to redis.register_function must be a function";
    }
    lua_pushvalue(L, 1);
    lua_insert(L, SLOT_NAME);
    lua_settop(L, SLOTS_END);
    return NULL;
}

static const char *read_arguments(lua_State *L, uint32_t *flags)
{
    switch (lua_gettop(L)) {
    case 1:
        return read_named(L, flags);
    case 2:
        return read_positional(L);
    default:
        return "wrong number of arguments to redis.register_function";
    }
}

static int redis_register_function(lua_State *L)
{
    struct function_library *library = script_machine_of(L)->library;
    uint32_t flags = 0;
    size_t size;
    lua_rawgeti(L, LUA_REGISTRYINDEX, SCRIPT_REGISTRY_FUNCTIONS);
    if (lua_isnil(L, -1)) { /* a function has kept `redis` from that time */
        return script_error_raise(L, "redis.register_function can only be called on FUNCTION LOAD command");
    }
    lua_pop(L, 1);
    const char *error = read_arguments(L, &flags);
    const char *name = error == NULL ? lua_tolstring(L, SLOT_NAME, &size) : NULL;
    if (name != NULL && library != NULL) {
        script_steps_spend(L, library->functions_count); /* which are compared with it */
        if (strlen(name) != size || !function_name_is_valid(name)) {
            error = FUNCTION_NAME_ERROR;
        } else if (function_library_find(library, name, size) < library->functions_count) {
            error = "Function already exists in the library";
        } else {
            function_library_add(library, name, lua_tostring(L, SLOT_DESCRIPTION), flags);
        }
    }
    if (error != NULL) {
        return script_error_raise(L, error);
    }
    lua_rawgeti(L, LUA_REGISTRYINDEX, SCRIPT_REGISTRY_FUNCTIONS);
    lua_pushvalue(L, SLOT_NAME);
    lua_pushvalue(L, SLOT_FUNCTION);
    lua_rawset(L, -3);
    return 0;
}

void lib_register_push(lua_State *L)
{
    lua_createtable(L, 0, 1);
    lua_createtable(L, 0, 8);
    lua_pushcfunction(L, redis_register_function);
    lua_setfield(L, -2, "register_function");
    lib_redis_set_common(L);
    script_protect_missing(L);
    script_protect_table(L);
    lua_setfield(L, -2, "redis");
    script_protect_missing(L);
}
