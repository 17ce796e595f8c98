/* script_engine.c: see script_engine.h.
 *
 * Each job runs in a function that the interpreter calls protected. What a script raises is answered in
 * there. What still comes out of it is a lack of time or memory.
 */
#include "script_engine.h"

#include "allocate.h"
#include "function_library.h"
#include "script_cache.h"
#include "script_compile.h"
#include "script_error.h"
#include "script_header.h"
#include "script_interpreter.h"
#include "script_protect.h"
#include "script_reply.h"
#include "script_steps.h"

#include <assert.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

struct script_engine {
    struct script_machine machine;
    struct script_cache compiled;
    uint64_t clears;
};

struct script_engine *script_engine_create(void)
{
    struct script_engine *engine = allocate_zeroed(1, sizeof *engine);
    script_interpreter_init(&engine->machine);
    script_cache_init(&engine->compiled);
    return engine;
}

void script_engine_destroy(struct script_engine *engine)
{
    script_interpreter_deinit(&engine->machine);
    script_cache_clear(&engine->compiled);
    free(engine);
}

void script_engine_forget(struct script_engine *engine, uint64_t clears)
{
    if (engine->clears != clears) {
        engine->clears = clears;
        script_cache_clear(&engine->compiled);
    }
}

uint32_t script_engine_compiled_count(const struct script_engine *engine)
{
    return engine->compiled.count;
}

/* ---- compiling ---- */

struct compile_job {
    struct argument text; /* without its first line, if that is a header */
    const char *name;     /* of the text */
    struct reply *reply;  /* gets the error */
    const char *error;    /* how it begins */
    bool is_done;         /* the code is in machine->answer */
};

static int compile(lua_State *L)
{
    struct compile_job *job = lua_touserdata(L, 1);
    struct byte_buffer *code = &script_machine_of(L)->answer;
    if (script_compile_text(L, (const char *)job->text.bytes, job->text.size, job->name)) {
        script_compile_save(L, code);
        job->is_done = true;
    } else {
        reply_error_format(job->reply, "%s: %s", job->error, lua_tostring(L, -1));
    }
    return 0;
}

/* The compiled text with this header. NULL: an error was answered. */
static struct script_cache_entry *find_or_compile(struct script_engine *engine, const struct script *script,
                                                  bool is_library, struct compile_job *job,
                                                  const struct script_host *host)
{
    struct script_cache_entry *entry = script_cache_find(&engine->compiled, script->sha1, is_library);
    if (entry != NULL) {
        return entry;
    }
    struct byte_buffer *code = &engine->machine.answer;
    byte_buffer_consume(code, byte_buffer_size(code));
    bool is_well = script_interpreter_run(&engine->machine, NULL, host, compile, job);
    if (is_well && job->is_done) {
        entry = script_cache_add(&engine->compiled, script, is_library, byte_buffer_front(code),
                                 byte_buffer_size(code));
    } else if (!is_well) {
        reply_error_format(job->reply, "%s: %s", job->error, script_steps_end_reason(&engine->machine));
    }
    byte_buffer_consume(code, byte_buffer_size(code));
    return entry;
}

const struct script *script_engine_find(struct script_engine *engine, const struct argument *sha1)
{
    char lower[SHA1_HEX_BYTES];
    if (sha1->size != sizeof lower) {
        return NULL;
    }
    for (size_t i = 0; i < sizeof lower; i++) {
        lower[i] = (char)tolower(sha1->bytes[i]);
    }
    struct script_cache_entry *entry = script_cache_find(&engine->compiled, lower, false);
    return entry == NULL ? NULL : &entry->script;
}

const struct script *script_engine_compile(struct script_engine *engine, const struct argument *text,
                                           const struct script_host *host, struct reply *reply)
{
    struct script script = {0};
    struct script_header header;
    if (!script_header_read(&header, text)) {
        reply_error_format(reply, "ERR %s", header.error);
        return NULL;
    }
    script.flags = header.flags;
    sha1_hex(text->bytes, text->size, script.sha1);
    struct compile_job job = {.text = {.bytes = text->bytes + header.size, .size = text->size - header.size},
                              .name = "@user_script",
                              .reply = reply,
                              .error = "ERR Error compiling script (new function)"};
    struct script_cache_entry *entry = find_or_compile(engine, &script, false, &job, host);
    return entry == NULL ? NULL : &entry->script;
}

/* The library's code, compiled. NULL: an error was answered. */
static struct script_cache_entry *compile_library(struct script_engine *engine,
                                                  const struct function_library *library,
                                                  const struct script_host *host, struct reply *reply)
{
    struct script script = {0};
    memcpy(script.sha1, library->sha1, sizeof script.sha1);
    const char *code = memchr(library->code, '\n', library->code_size); /* the first line names the library */
    assert(code != NULL);
    struct compile_job job = {
        .text = {.bytes = (const uint8_t *)code, .size = library->code_size - (size_t)(code - library->code)},
        .name = "@user_function",
        .reply = reply,
        .error = "ERR Error compiling function"};
    return find_or_compile(engine, &script, true, &job, host);
}

/* ---- running ---- */

struct run_job {
    struct script_cache_entry *code;
    const struct script_run *run;
    const char *name;     /* in errors */
    const char *function; /* of the library that the code is; NULL: the code itself */
    struct reply *reply;  /* to the machine's own buffer */
};

static void push_arguments(lua_State *L, const struct argument *arguments, uint32_t count)
{
    lua_createtable(L, (int)count, 0);
    for (uint32_t i = 0; i < count; i++) {
        lua_pushlstring(L, (const char *)arguments[i].bytes, arguments[i].size);
        lua_rawseti(L, -2, (int)i + 1);
    }
}

static void push_code(lua_State *L, const struct script_cache_entry *code)
{
    if (code->image != NULL) {
        lua_rawgeti(L, LUA_REGISTRYINDEX, SCRIPT_REGISTRY_CODE);
    } else {
        script_compile_restore(L, code->code, code->code_size);
    }
}

/* Pushes the script as a function without arguments; KEYS and ARGV are global. */
static int push_script(lua_State *L, const struct run_job *job)
{
    lua_rawgeti(L, LUA_REGISTRYINDEX, SCRIPT_REGISTRY_GLOBALS);
    push_arguments(L, job->run->keys, job->run->keys_count);
    lua_setfield(L, -2, "KEYS");
    push_arguments(L, job->run->values, job->run->values_count);
    lua_setfield(L, -2, "ARGV");
    lua_pop(L, 1);
    push_code(L, job->code);
    return 0;
}

/* Runs the code of a library, with the few functions that are there for that time. */
static void load_library(lua_State *L, const struct script_cache_entry *code)
{
    lua_rawgeti(L, LUA_REGISTRYINDEX, SCRIPT_REGISTRY_LOADING);
    script_protect_show(L, LUA_GLOBALSINDEX);
    push_code(L, code);
    lua_call(L, 0, 0);
    lua_rawgeti(L, LUA_REGISTRYINDEX, SCRIPT_REGISTRY_GLOBALS);
    script_protect_show(L, LUA_GLOBALSINDEX);
}

/* Pushes the function of a library, and its two arguments. */
static int push_function(lua_State *L, const struct run_job *job)
{
    load_library(L, job->code);
    lua_rawgeti(L, LUA_REGISTRYINDEX, SCRIPT_REGISTRY_FUNCTIONS);
    lua_getfield(L, -1, job->function);
    lua_remove(L, -2);
    lua_pushnil(L); /* there is nothing more to register */
    lua_rawseti(L, LUA_REGISTRYINDEX, SCRIPT_REGISTRY_FUNCTIONS);
    push_arguments(L, job->run->keys, job->run->keys_count);
    push_arguments(L, job->run->values, job->run->values_count);
    return 2;
}

static int call_script(lua_State *L)
{
    struct run_job *job = lua_touserdata(L, 1);
    lua_call(L, job->function == NULL ? push_script(L, job) : push_function(L, job), 1);
    return 1;
}

static int write_answer(lua_State *L)
{
    struct run_job *job = lua_touserdata(L, 1);
    byte_buffer_consume(job->reply->out, byte_buffer_size(job->reply->out));
    script_reply_write(L, job->reply);
    return 0;
}

static int run_protected(lua_State *L)
{
    enum { JOB = 1, HANDLER };
    struct run_job *job = lua_touserdata(L, JOB);
    lua_pushcfunction(L, script_error_locate);
    lua_pushcfunction(L, call_script);
    lua_pushvalue(L, JOB);
    int status = lua_pcall(L, 1, 1, HANDLER);
    if (status == 0) {
        lua_pushcfunction(L, write_answer);
        lua_insert(L, -2);
        lua_pushvalue(L, JOB);
        lua_insert(L, -2);
        status = lua_pcall(L, 2, 0, 0);
    }
    if (status != 0) {
        byte_buffer_consume(job->reply->out, byte_buffer_size(job->reply->out));
    }
    if (status == LUA_ERRMEM) {
        const size_t bytes_max = script_machine_of(L)->heap.bytes_max;
        reply_error_format(
            job->reply,
            "ERR Error running script %s, not enough memory: its values may take %zu MiB (request-memory)",
            job->name, bytes_max >> 20);
    } else if (status != 0) {
        script_error_answer(L, job->name, job->reply);
    }
    return 0;
}

/* Whether the flags of a script or a function forbid this run; answers it. */
static bool is_refused(uint32_t flags, const struct script_run *run, struct reply *reply)
{
    if ((flags & SCRIPT_NO_CLUSTER) != 0 && run->in_cluster) {
        reply_error(reply, "ERR Can not run script on cluster, 'no-cluster' flag is set.");
        return true;
    }
    if (run->read_only && (flags & (SCRIPT_NO_WRITES | SCRIPT_SAYS_NOTHING)) == 0) {
        reply_error(reply, "ERR Can not execute a script with write flag using *_ro command.");
        return true;
    }
    const char *refusal = run->host->refuses == NULL ? NULL : run->host->refuses(run->host->context, flags);
    if (refusal != NULL) {
        reply_error(reply, refusal);
    }
    return refusal != NULL;
}

/* Only for scripts that run often: an image costs several runs, and others may push it out again. A huge
 * one would be slower than loading, because its pages are given back after each run. */
static void maybe_make_image(struct script_engine *engine, struct script_cache_entry *code,
                             const struct script_host *host)
{
    enum { RUNS = 32, CODE_BYTES_MAX = 512 * 1024 };
    struct byte_buffer image = {0};
    if (code->image == NULL && code->code_size <= CODE_BYTES_MAX && ++code->runs_count % RUNS == 0 &&
        script_interpreter_make_image(&engine->machine, host, (struct argument){code->code, code->code_size},
                                      &image)) {
        script_cache_add_image(&engine->compiled, code, &image);
        byte_buffer_deinit(&image);
    }
}

static void run_job(struct script_engine *engine, struct run_job *job, uint32_t flags, struct reply *reply)
{
    struct script_machine *machine = &engine->machine;
    struct byte_buffer *answer = &machine->answer;
    struct reply own = {.out = answer, .protocol = reply->protocol};
    job->reply = &own;
    machine->read_only = job->run->read_only || (flags & SCRIPT_NO_WRITES) != 0;
    for (int i = 0; i < 3; i++) {
        machine->random[i] = (unsigned short)(job->run->seed >> (16 * i));
    }
    maybe_make_image(engine, job->code, job->run->host);
    if (!script_interpreter_run(machine, job->code->image, job->run->host, run_protected, job)) {
        byte_buffer_consume(answer, byte_buffer_size(answer));
        reply_error_format(&own, "ERR Error running script %s, %s", job->name,
                           script_steps_end_reason(machine));
    }
    if (reply->out != NULL) {
        byte_buffer_append(reply->out, byte_buffer_front(answer), byte_buffer_size(answer));
    }
    byte_buffer_consume(answer, byte_buffer_size(answer));
    byte_buffer_trim(answer, SCRIPT_KEPT_BYTES);
}

void script_engine_run(struct script_engine *engine, const struct script *script,
                       const struct script_run *run, struct reply *reply)
{
    struct run_job job = {
        .code = script_cache_find(&engine->compiled, script->sha1, false), .run = run, .name = script->sha1};
    if (!is_refused(script->flags, run, reply)) {
        run_job(engine, &job, script->flags, reply);
    }
}

void script_engine_call(struct script_engine *engine, const struct function_library *library,
                        uint32_t function, const struct script_run *run, struct reply *reply)
{
    assert(function < library->functions_count);
    const struct function *called = &library->functions[function];
    if (is_refused(called->flags, run, reply)) {
        return;
    }
    struct script_cache_entry *code = compile_library(engine, library, run->host, reply);
    if (code != NULL) {
        struct run_job job = {.code = code, .run = run, .name = called->name, .function = called->name};
        run_job(engine, &job, called->flags, reply);
    }
}

/* ---- FUNCTION LOAD ---- */

struct load_job {
    const struct script_cache_entry *code;
    struct reply *reply;
    bool is_done;
};

static int call_load(lua_State *L)
{
    struct load_job *job = lua_touserdata(L, 1);
    load_library(L, job->code);
    return 0;
}

static int load_protected(lua_State *L)
{
    struct load_job *job = lua_touserdata(L, 1);
    lua_pushcfunction(L, call_load);
    lua_pushvalue(L, 1);
    job->is_done = lua_pcall(L, 1, 0, 0) == 0;
    if (!job->is_done) {
        reply_error_format(job->reply, "ERR Error registering functions: %s", script_error_push_text(L));
    }
    return 0;
}

struct function_library *script_engine_load(struct script_engine *engine, const struct argument *text,
                                            const struct script_host *host, struct reply *reply)
{
    struct script_header header;
    if (!script_header_read_library(&header, text)) {
        reply_error_format(reply, "ERR %s", header.error);
        return NULL;
    }
    struct function_library *library = function_library_create(header.name, text->bytes, text->size);
    free(header.name);
    struct load_job job = {.code = compile_library(engine, library, host, reply), .reply = reply};
    if (job.code != NULL) {
        engine->machine.library = library;
        if (!script_interpreter_run(&engine->machine, job.code->image, host, load_protected, &job)) {
            reply_error_format(reply, "ERR Error registering functions: %s",
                               script_steps_end_reason(&engine->machine));
        } else if (job.is_done && library->functions_count == 0) {
            reply_error(reply, "ERR No functions registered");
        }
        engine->machine.library = NULL;
    }
    if (!job.is_done || library->functions_count == 0) {
        function_library_destroy(library);
        library = NULL;
    }
    return library;
}
