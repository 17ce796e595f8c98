/* script_interpreter.c: see script_interpreter.h.
 *
 * The interpreter is built once, and each run begins with a copy of it (script_heap.h). So it is
 * never closed, and nothing in it may need that: there are no finalizers.
 */
#include "script_interpreter.h"

#include "minimum.h"
#include "script_compile.h"
#include "script_libraries.h"
#include "script_protect.h"
#include "script_steps.h"
#include "script_strings.h"

#include <assert.h>
#include <lua5.1/lualib.h>
#include <stdlib.h>

/* Copying so many bytes takes milliseconds, and Lua can do it in one instruction. */
enum { LARGE_BLOCK_BYTES = 64 * 1024, LARGE_BYTES_BETWEEN_QUESTIONS = 16 * 1024 * 1024 };

/* The first write to each page is the slowest part of that. Here the host can pause. If it says no, the next
 * instruction hears it again. */
static void touch_pages(struct script_machine *machine, volatile uint8_t *bytes, size_t size)
{
    enum { PAGE_BYTES = 4096, PART_BYTES = 4 * 1024 * 1024 };
    for (size_t at = 0; at < size; at += PAGE_BYTES) {
        bytes[at] = 0;
        if (at % PART_BYTES == 0) {
            (void)machine->host->may_go_on(machine->host->context, machine->steps);
        }
    }
}

static void *allocate_for_lua(void *context, void *block, size_t old_bytes, size_t new_bytes)
{
    struct script_machine *machine = context;
    if (new_bytes >= LARGE_BLOCK_BYTES) {
        machine->largest_bytes = max_u64(machine->largest_bytes, new_bytes);
        machine->large_bytes += new_bytes;
        if (machine->large_bytes >= LARGE_BYTES_BETWEEN_QUESTIONS) {
            machine->large_bytes = 0;
            script_steps_interrupt(machine);
        }
    }
    uint8_t *resized = script_heap_resize(&machine->heap, block, old_bytes, new_bytes);
    if (resized != NULL && machine->running != NULL &&
        new_bytes >= old_bytes + LARGE_BYTES_BETWEEN_QUESTIONS) {
        touch_pages(machine, resized + old_bytes, new_bytes - old_bytes);
    }
    return resized;
}

/* Everything that runs is protected, so this is a fault of ours. */
static int panic(lua_State *L)
{
    (void)L;
    abort();
}

static void open_lua_library(lua_State *L, const char *name, lua_CFunction open)
{
    lua_pushcfunction(L, open);
    lua_pushstring(L, name);
    lua_call(L, 1, 0);
}

static void open_libraries(lua_State *L)
{
    open_lua_library(L, "", luaopen_base);
    open_lua_library(L, LUA_TABLIBNAME, luaopen_table);
    open_lua_library(L, LUA_STRLIBNAME, luaopen_string);
    open_lua_library(L, LUA_MATHLIBNAME, luaopen_math);
    lua_pushvalue(L, LUA_GLOBALSINDEX);
    lib_base_open(L);
    lib_coroutine_open(L);
    lib_table_open(L);
    lib_string_open(L);
    lib_math_open(L);
    lib_os_open(L);
    lib_bit_open(L);
    lib_struct_open(L);
    lib_cmsgpack_open(L);
    lib_cjson_open(L);
    lib_redis_open(L);
    lua_pop(L, 1);
}

static void protect_libraries(lua_State *L)
{
    static const char *const NAMES[] = {"string", "table", "math",     "coroutine", "bit",
                                        "struct", "cjson", "cmsgpack", "os",        "redis"};
    for (size_t i = 0; i < sizeof NAMES / sizeof NAMES[0]; i++) {
        lua_getglobal(L, NAMES[i]);
        script_protect_table(L);
        lua_setglobal(L, NAMES[i]);
    }
}

static int build(lua_State *L)
{
    script_strings_check(L);
    open_libraries(L);
    protect_libraries(L);
    lua_pushvalue(L, LUA_GLOBALSINDEX);
    script_protect_missing(L);
    lua_pushvalue(L, -1);
    lua_rawseti(L, LUA_REGISTRYINDEX, SCRIPT_REGISTRY_GLOBALS);
    lua_pushvalue(L, -1);
    script_protect_table(L);
    lua_pushvalue(L, -1);
    lua_setfield(L, -3, "_G");
    lua_replace(L, LUA_GLOBALSINDEX);
    lib_register_push(L);
    lua_rawseti(L, LUA_REGISTRYINDEX, SCRIPT_REGISTRY_LOADING);
    lua_createtable(L, 0, 0);
    lua_rawseti(L, LUA_REGISTRYINDEX, SCRIPT_REGISTRY_FUNCTIONS);
    return 0;
}

void script_interpreter_init(struct script_machine *machine)
{
    *machine = (struct script_machine){0};
    script_heap_init(&machine->heap, SCRIPT_ARENA_BYTES);
    machine->heap.is_for_image = true;
    machine->lua = lua_newstate(allocate_for_lua, machine);
    assert(machine->lua != NULL);
    lua_atpanic(machine->lua, panic);
    int status = lua_cpcall(machine->lua, build, NULL);
    assert(status == 0);
    lua_gc(machine->lua, LUA_GCCOLLECT, 0);
    const bool is_saved = script_heap_save(&machine->heap, &machine->fresh);
    assert(is_saved);
    script_heap_release(&machine->heap);
}

void script_interpreter_deinit(struct script_machine *machine)
{
    script_heap_deinit(&machine->heap);
    byte_buffer_deinit(&machine->fresh);
    byte_buffer_deinit(&machine->scratch);
    byte_buffer_deinit(&machine->answer);
    free(machine->arguments);
}

static void begin_run(struct script_machine *machine, const uint8_t *image, const struct script_host *host)
{
    assert(machine->running == NULL);
    machine->host = host;
    machine->protocol = 2;
    machine->heap.bytes_max = host->memory_bytes_max;
    machine->heap.is_for_image = false;
    script_heap_restore(&machine->heap, image != NULL ? image : byte_buffer_front(&machine->fresh));
    script_steps_begin(machine);
}

static void end_run(struct script_machine *machine)
{
    machine->running = NULL;
    script_heap_release(&machine->heap);
    byte_buffer_consume(&machine->scratch, byte_buffer_size(&machine->scratch));
    byte_buffer_trim(&machine->scratch, SCRIPT_KEPT_BYTES);
}

bool script_interpreter_run(struct script_machine *machine, const uint8_t *image,
                            const struct script_host *host, lua_CFunction function, void *context)
{
    begin_run(machine, image, host);
    const bool is_well = lua_cpcall(machine->lua, function, context) == 0;
    end_run(machine);
    return is_well;
}

/* The collection also sets when the next one begins: short runs need none. */
static int load_code(lua_State *L)
{
    const struct argument *code = lua_touserdata(L, 1);
    script_compile_restore(L, code->bytes, code->size);
    lua_rawseti(L, LUA_REGISTRYINDEX, SCRIPT_REGISTRY_CODE);
    lua_gc(L, LUA_GCCOLLECT, 0);
    return 0;
}

bool script_interpreter_make_image(struct script_machine *machine, const struct script_host *host,
                                   struct argument code, struct byte_buffer *image)
{
    begin_run(machine, NULL, host);
    machine->heap.is_for_image = true;
    const bool is_saved =
        lua_cpcall(machine->lua, load_code, &code) == 0 && script_heap_save(&machine->heap, image);
    end_run(machine);
    return is_saved;
}
