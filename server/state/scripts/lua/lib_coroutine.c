/* lib_coroutine.c: coroutines whose time is counted.
 *
 * Lua counts instructions for each coroutine, and calls us after so many. A new one could run that many
 * unnoticed, and make others that do the same: so making one costs those steps. And coroutine.resume() does
 * not catch the error that ends the script.
 */
#include "script_libraries.h"
#include "script_steps.h"

static const char *state_of(lua_State *L, lua_State *coroutine)
{
    int status = lua_status(coroutine);
    lua_Debug frame;
    if (coroutine == L) {
        return "running";
    }
    if (status == LUA_YIELD) {
        return "suspended";
    }
    if (status == 0 && lua_getstack(coroutine, 0, &frame) != 0) {
        return "normal"; /* it resumed another one */
    }
    return status == 0 && lua_gettop(coroutine) > 0 ? "suspended" : "dead";
}

/* Goes on with the coroutine; the arguments are at the top of L. True: its results are there now; false: its
 * error. */
static bool resume(lua_State *L, lua_State *coroutine, int arguments, int *results)
{
    const char *state = state_of(L, coroutine);
    if (lua_checkstack(coroutine, arguments) == 0) {
        luaL_error(L, "too many arguments to resume");
    }
    if (state[0] != 's') {
        lua_pushfstring(L, "cannot resume %s coroutine", state);
        return false;
    }
    struct script_machine *machine = script_machine_of(L);
    lua_xmove(L, coroutine, arguments);
    lua_setlevel(L, coroutine); /* their depth in C counts together */
    machine->running = coroutine;
    int status = lua_resume(coroutine, arguments);
    machine->running = L;
    if (status != 0 && status != LUA_YIELD) {
        script_steps_check_end(L);
        lua_xmove(coroutine, L, 1);
        return false;
    }
    *results = lua_gettop(coroutine);
    if (lua_checkstack(L, *results + 1) == 0) {
        luaL_error(L, "too many results to resume");
    }
    lua_xmove(coroutine, L, *results);
    return true;
}

static lua_State *check_coroutine(lua_State *L)
{
    lua_State *coroutine = lua_tothread(L, 1);
    luaL_argcheck(L, coroutine != NULL, 1, "coroutine expected");
    return coroutine;
}

static int coroutine_resume(lua_State *L)
{
    lua_State *coroutine = check_coroutine(L);
    int results = 1;
    bool is_well = resume(L, coroutine, lua_gettop(L) - 1, &results);
    lua_pushboolean(L, is_well);
    lua_insert(L, -(results + 1));
    return results + 1;
}

static int resume_wrapped(lua_State *L)
{
    int results = 0;
    if (!resume(L, lua_tothread(L, lua_upvalueindex(1)), lua_gettop(L), &results)) {
        if (lua_isstring(L, -1)) {
            luaL_where(L, 1);
            lua_insert(L, -2);
            lua_concat(L, 2);
        }
        return lua_error(L);
    }
    return results;
}

static int coroutine_create(lua_State *L)
{
    luaL_argcheck(L, lua_isfunction(L, 1) && !lua_iscfunction(L, 1), 1, "Lua function expected");
    script_steps_spend(L, SCRIPT_STEPS_BETWEEN_QUESTIONS);
    lua_State *coroutine = lua_newthread(L);
    lua_pushvalue(L, 1);
    lua_xmove(L, coroutine, 1);
    return 1;
}

static int coroutine_wrap(lua_State *L)
{
    coroutine_create(L);
    lua_pushcclosure(L, resume_wrapped, 1);
    return 1;
}

static int coroutine_status(lua_State *L)
{
    lua_pushstring(L, state_of(L, check_coroutine(L)));
    return 1;
}

void lib_coroutine_open(lua_State *L)
{
    static const luaL_Reg FUNCTIONS[] = {
        {"create", coroutine_create},
        {"resume", coroutine_resume},
        {"status", coroutine_status},
        {"wrap", coroutine_wrap},
        {NULL, NULL},
    };
    lua_getfield(L, -1, "coroutine"); /* has running() and yield() */
    luaL_register(L, NULL, FUNCTIONS);
    lua_pop(L, 1);
}
