/* lib_redis.c: the table `redis`: commands, errors, the log.
 *
 * What controls replication has no effect here and says so by its answers: the log always gets what a script
 * wrote, as one transaction.
 */
#include "allocate.h"
#include "number_parse.h"
#include "script_call.h"
#include "script_error.h"
#include "script_libraries.h"
#include "script_reply.h"
#include "script_scratch.h"
#include "script_steps.h"
#include "sha1.h"

#include <assert.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { REPL_NONE = 0, REPL_AOF = 1, REPL_REPLICA = 2, REPL_ALL = 3 };

/* ---- commands ---- */

static struct argument *reserve_arguments(struct script_machine *machine, size_t count)
{
    if (machine->arguments_capacity < count) {
        free(machine->arguments);
        machine->arguments = allocate_zeroed(count, sizeof *machine->arguments);
        machine->arguments_capacity = count;
    }
    return machine->arguments;
}

enum { NUMBER_BYTES = 40 };

/* Lua's own form has fewer digits. Integers are much faster to print as such. */
static size_t write_number(char text[NUMBER_BYTES], double number)
{
    const bool is_integer =
        fabs(number) < 0x1p53 && (double)(long long)number == number && (number != 0 || !signbit(number));
    return is_integer ? number_write_int64(text, (int64_t)number)
                      : (size_t)snprintf(text, NUMBER_BYTES, "%.17g", number);
}

/* All values of the stack as a command's arguments, which stay there. NULL: an error was pushed. */
static const struct argument *read_arguments(lua_State *L, uint32_t *count)
{
    int top = lua_gettop(L);
    if (top == 0) {
        script_error_push(L, "Please specify at least one argument for this redis lib call");
        return NULL;
    }
    struct argument *arguments = reserve_arguments(script_machine_of(L), (size_t)top);
    for (int i = 1; i <= top; i++) {
        if (lua_type(L, i) == LUA_TNUMBER) {
            char text[NUMBER_BYTES];
            lua_pushlstring(L, text, write_number(text, lua_tonumber(L, i)));
            lua_replace(L, i);
        }
        if (lua_type(L, i) != LUA_TSTRING) {
            lua_settop(L, 0); /* there may be no room for more */
            script_error_push(L, "Lua redis lib command arguments must be strings or integers");
            return NULL;
        }
        arguments[i - 1].bytes = (const uint8_t *)lua_tolstring(L, i, &arguments[i - 1].size);
    }
    *count = (uint32_t)top;
    return arguments;
}

/* Pushes the answer of the command that the stack holds. False: it is an error. */
static bool push_answer(lua_State *L)
{
    struct script_machine *machine = script_machine_of(L);
    struct byte_buffer *answer = &machine->answer;
    struct reply reply = {.out = answer, .protocol = machine->protocol};
    struct script_call call = {.read_only = machine->read_only, .reply = &reply};
    call.arguments = read_arguments(L, &call.arguments_count);
    if (call.arguments == NULL) {
        return false;
    }
    byte_buffer_consume(answer, byte_buffer_size(answer));
    script_steps_spend(L, SCRIPT_STEPS_BETWEEN_QUESTIONS); /* a command takes longer than an instruction */
    machine->host->call(machine->host->context, &call);
    lua_settop(L, 0);
    script_reply_push(L, byte_buffer_front(answer), byte_buffer_size(answer));
    return byte_buffer_front(answer)[0] != '-';
}

static int redis_call(lua_State *L)
{
    return push_answer(L) ? 1 : lua_error(L);
}

static int redis_pcall(lua_State *L)
{
    (void)push_answer(L);
    return 1;
}

static int redis_acl_check_cmd(lua_State *L)
{
    uint32_t count;
    const struct argument *arguments = read_arguments(L, &count);
    if (arguments == NULL) {
        return lua_error(L);
    }
    if (!script_call_is_known(arguments, count)) {
        return script_error_raise(L, "Invalid command passed to redis.acl_check_cmd()");
    }
    const struct script_host *host = script_machine_of(L)->host;
    lua_pushboolean(L, host->allows == NULL || host->allows(host->context, arguments, count));
    return 1;
}

/* ---- replies and texts ---- */

static int redis_error_reply(lua_State *L)
{
    if (lua_gettop(L) != 1 || lua_type(L, 1) != LUA_TSTRING) {
        script_error_push(L, "wrong number or type of arguments");
        return 1;
    }
    const char *text = lua_tostring(L, 1);
    if (text[0] != '-') {
        text = lua_pushfstring(L, "-%s", text);
    }
    script_error_push(L, text);
    return 1;
}

static int redis_status_reply(lua_State *L)
{
    if (lua_gettop(L) != 1 || lua_type(L, 1) != LUA_TSTRING) {
        script_error_push(L, "wrong number or type of arguments");
        return 1;
    }
    lua_createtable(L, 0, 1);
    lua_pushvalue(L, 1);
    lua_setfield(L, -2, "ok");
    return 1;
}

static int redis_sha1hex(lua_State *L)
{
    if (lua_gettop(L) != 1) {
        return script_error_raise(L, "wrong number of arguments");
    }
    size_t size;
    const char *text = lua_tolstring(L, 1, &size);
    char hex[SHA1_HEX_BYTES];
    sha1_hex(text, text == NULL ? 0 : size, hex);
    lua_pushlstring(L, hex, sizeof hex);
    return 1;
}

static int redis_log(lua_State *L)
{
    const struct script_host *host = script_machine_of(L)->host;
    int top = lua_gettop(L);
    if (top < 2) {
        return script_error_raise(L, "redis.log() requires two arguments or more.");
    }
    if (lua_isnumber(L, 1) == 0) {
        return script_error_raise(L, "First argument must be a number (log level).");
    }
    lua_Number level = lua_tonumber(L, 1);
    if (!(level > SCRIPT_LOG_DEBUG - 1 && level < SCRIPT_LOG_WARNING + 1)) {
        return script_error_raise(L, "Invalid debug level.");
    }
    if (host->log != NULL) {
        struct byte_buffer *text = script_scratch_begin(L);
        for (int i = 2; i <= top; i++) {
            size_t size;
            const char *word = lua_tolstring(L, i, &size);
            if (word != NULL) {
                script_scratch_append(L, " ", i > 2);
                script_scratch_append(L, word, size);
            }
        }
        host->log(host->context, (enum script_log_level)level, (const char *)byte_buffer_front(text),
                  byte_buffer_size(text));
        script_scratch_begin(L);
    }
    return 0;
}

/* ---- how the script is run ---- */

static int redis_setresp(lua_State *L)
{
    if (lua_gettop(L) != 1) {
        return script_error_raise(L, "redis.setresp() requires one argument.");
    }
    lua_Number protocol = lua_tonumber(L, 1);
    if (!(protocol >= 2 && protocol < 4)) {
        return script_error_raise(L, "RESP version must be 2 or 3.");
    }
    script_machine_of(L)->protocol = (int)protocol;
    return 0;
}

static int redis_set_repl(lua_State *L)
{
    if (lua_gettop(L) != 1) {
        return script_error_raise(L, "redis.set_repl() requires two arguments.");
    }
    lua_Number what = lua_tonumber(L, 1);
    if (!(what > REPL_NONE - 1 && what < REPL_ALL + 1)) {
        return script_error_raise(
            L, "Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
    }
    return 0;
}

static int redis_replicate_commands(lua_State *L)
{
    lua_pushboolean(L, 1);
    return 1;
}

static int redis_breakpoint(lua_State *L)
{
    lua_pushboolean(L, 0); /* there is no debugger */
    return 1;
}

static int redis_debug(lua_State *L)
{
    (void)L;
    return 0;
}

/* ---- the table ---- */

void lib_redis_set_common(lua_State *L)
{
    lua_pushcfunction(L, redis_log);
    lua_setfield(L, -2, "log");
    lua_pushliteral(L, SCRIPT_REDIS_VERSION);
    lua_setfield(L, -2, "REDIS_VERSION");
    static const struct {
        const char *name;
        int value;
    } NUMBERS[] = {
        {"LOG_DEBUG", SCRIPT_LOG_DEBUG},
        {"LOG_VERBOSE", SCRIPT_LOG_VERBOSE},
        {"LOG_NOTICE", SCRIPT_LOG_NOTICE},
        {"LOG_WARNING", SCRIPT_LOG_WARNING},
        {"REDIS_VERSION_NUM", SCRIPT_REDIS_VERSION_NUMBER},
    };
    for (size_t i = 0; i < sizeof NUMBERS / sizeof NUMBERS[0]; i++) {
        lua_pushinteger(L, NUMBERS[i].value);
        lua_setfield(L, -2, NUMBERS[i].name);
    }
}

void lib_redis_open(lua_State *L)
{
    static const luaL_Reg FUNCTIONS[] = {
        {"call", redis_call},
        {"pcall", redis_pcall},
        {"acl_check_cmd", redis_acl_check_cmd},
        {"error_reply", redis_error_reply},
        {"status_reply", redis_status_reply},
        {"sha1hex", redis_sha1hex},
        {"setresp", redis_setresp},
        {"set_repl", redis_set_repl},
        {"replicate_commands", redis_replicate_commands},
        {"breakpoint", redis_breakpoint},
        {"debug", redis_debug},
        {NULL, NULL},
    };
    static const struct {
        const char *name;
        int value;
    } TARGETS[] = {
        {"REPL_NONE", REPL_NONE},       {"REPL_AOF", REPL_AOF}, {"REPL_SLAVE", REPL_REPLICA},
        {"REPL_REPLICA", REPL_REPLICA}, {"REPL_ALL", REPL_ALL},
    };
    lua_createtable(L, 0, 32);
    luaL_register(L, NULL, FUNCTIONS);
    lib_redis_set_common(L);
    for (size_t i = 0; i < sizeof TARGETS / sizeof TARGETS[0]; i++) {
        lua_pushinteger(L, TARGETS[i].value);
        lua_setfield(L, -2, TARGETS[i].name);
    }
    lua_setfield(L, -2, "redis");
}
