/* script_engine.h: runs Lua scripts for EVAL and FCALL: the narrow interface of this folder.
 *
 * What it is: pure. Text, arguments and a host's functions in; a reply out. It knows no clock, no map and no
 * client. Whatever a script does, the run ends with a reply, and the next one finds nothing of it:
 *
 * - each run has an interpreter that is as new, with the functions and the protection that Redis 7 gives;
 * - its memory is limited, and to reach the limit is an error of the script;
 * - its time is limited by the host, which is asked again and again, and whose "no" cannot be caught.
 *
 * A script is compiled once. The engine keeps a limited number of compiled ones, by the SHA-1 of their text,
 * and forgets those that were not used for the longest time.
 *
 * One thread uses an engine, one run at a time: the host's functions must not call the engine.
 */
#ifndef SCRIPT_ENGINE_H
#define SCRIPT_ENGINE_H

#include "script_flags.h"
#include "script_host.h"

/* One EVAL or FCALL. */
struct script_run {
    const struct script_host *host;
    const struct argument *keys;
    const struct argument *values; /* ARGV */
    uint32_t keys_count, values_count;
    uint64_t seed;   /* of math.random() */
    bool read_only;  /* EVAL_RO, EVALSHA_RO, FCALL_RO */
    bool in_cluster; /* for the flag no-cluster */
};

struct script_engine;

struct script_engine *script_engine_create(void);
void script_engine_destroy(struct script_engine *engine);

/* A script that one of the next two returns is valid until the engine compiles, runs or forgets another. */

/* By its SHA-1 in hexadecimal, in any case. NULL: the engine does not know it, or does not any more. */
const struct script *script_engine_find(struct script_engine *engine, const struct argument *sha1);
/* The text's script, compiled now if need be. NULL: it has an error, which was answered. */
const struct script *script_engine_compile(struct script_engine *engine, const struct argument *text,
                                           const struct script_host *host, struct reply *reply);
void script_engine_run(struct script_engine *engine, const struct script *script,
                       const struct script_run *run, struct reply *reply);
/* After SCRIPT FLUSH: forgets all scripts when `clears` (script_store.h) is not what it was the last time. */
void script_engine_forget(struct script_engine *engine, uint64_t clears);
uint32_t script_engine_compiled_count(const struct script_engine *engine);

struct function_library;

/* FUNCTION LOAD: runs the library's code, and tells which functions it registers. NULL: an error was
 * answered. The caller frees the library with function_library_destroy(). */
struct function_library *script_engine_load(struct script_engine *engine, const struct argument *text,
                                            const struct script_host *host, struct reply *reply);
/* FCALL. `function` is a position in the library's list. */
void script_engine_call(struct script_engine *engine, const struct function_library *library,
                        uint32_t function, const struct script_run *run, struct reply *reply);

#endif
