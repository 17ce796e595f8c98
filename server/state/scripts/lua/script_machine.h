/* script_machine.h: the state of an engine's one interpreter, for the folder's own files.
 *
 * lua_getallocf() leads from any lua_State to it, without a look into a table.
 */
#ifndef SCRIPT_MACHINE_H
#define SCRIPT_MACHINE_H

#include "byte_buffer.h"
#include "script_heap.h"
#include "script_host.h"
#include "script_limits.h"

#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>

struct script_machine {
    struct script_heap heap;
    lua_State *lua; /* the main thread; at the same address in every run */
    /* Of the present run: */
    const struct script_host *host;
    lua_State *running; /* the coroutine, or the main thread; NULL: nothing runs */
    uint64_t steps;
    uint64_t begun_ns;      /* by the host's used_ns() */
    uint64_t next_question; /* as a number of steps */
    size_t largest_bytes;   /* of the blocks of this run */
    size_t large_bytes;     /* that large blocks took since the last question */
    size_t collect_bytes;   /* so much memory makes the next question collect garbage */
    enum script_verdict verdict;
    bool read_only;
    int protocol;                     /* of the replies that redis.call() gets: redis.setresp() */
    unsigned short random[3];         /* of math.random() */
    struct function_library *library; /* that FUNCTION LOAD reads, or NULL */
    /* For all runs: */
    struct byte_buffer fresh;   /* the image of an interpreter without a script */
    struct byte_buffer scratch; /* script_scratch.h */
    struct byte_buffer answer;  /* of redis.call(); then the script's own */
    struct argument *arguments; /* of redis.call() */
    size_t arguments_capacity;
};

enum { SCRIPT_KEPT_BYTES = 64 * 1024 }; /* of each buffer, between two runs */

/* In Lua's registry. */
enum {
    SCRIPT_REGISTRY_GLOBALS = 1,   /* the table of all that scripts can call, with KEYS and ARGV */
    SCRIPT_REGISTRY_LOADING = 2,   /* the one that is there in its place while a library is loaded */
    SCRIPT_REGISTRY_FUNCTIONS = 3, /* what that library registered, by name; nil: it is loaded */
    SCRIPT_REGISTRY_CODE = 4,      /* the script or library of the image */
};

static inline struct script_machine *script_machine_of(lua_State *L)
{
    void *machine;
    (void)lua_getallocf(L, &machine);
    return machine;
}

#endif
