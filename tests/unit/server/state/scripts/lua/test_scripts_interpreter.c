/* test_scripts_interpreter.c: an interpreter that runs out of memory, whichever allocation it is that
 * fails. */
#include "script_compile.h"
#include "script_interpreter.h"
#include "unit_test.h"

#include <string.h>

static enum script_verdict may_go_on(void *context, uint64_t steps)
{
    (void)context;
    (void)steps;
    return SCRIPT_GOES_ON;
}

static const struct script_host HOST = {
    .may_go_on = may_go_on, .memory_bytes_max = 64 << 20, .reply_bytes_max = 16 << 20};

/* A bit of everything that takes memory. */
static const char SCRIPT[] =
    "local t = {} for i = 1, 60 do t[i] = {i, 'x' .. i} t['k' .. i] = i end\n"
    "local s = cjson.encode({a = {1, 2, 'b'}}) assert(cjson.decode(s).a[3] == 'b')\n"
    "assert(cmsgpack.unpack(cmsgpack.pack(t))[5][1] == 5)\n"
    "assert(struct.unpack('>I4', struct.pack('>I4', 7)) == 7)\n"
    "local f = coroutine.wrap(function(a) for i = 1, 5 do a = coroutine.yield(a .. i) end return a end)\n"
    "for i = 1, 5 do f('y') end\n"
    "assert(('hello world'):gsub('o', function(c) return c:upper():rep(20) end):len() > 40)\n"
    "table.sort(t, function(a, b) return a[1] > b[1] end) assert(t[1][1] == 60)\n"
    "local function deep(n) if n > 0 then return 1 + deep(n - 1) end return 0 end assert(deep(100) == 100)\n"
    "assert(loadstring('local a, b = ... return function() return a + b end')(1, 2)() == 3)\n"
    "assert(not pcall(error, {err = 'x'})) assert(not xpcall(error, function(e) return {e} end))\n"
    "assert(table.concat({string.format('%5.2f|%s', 1.5, 'z'), s:reverse()}, ','):len() > 10)\n";

/* Of the present run; `failing` is the number of the one that fails, 0: none does. */
static size_t allocations, failing;

static void *allocate(void *context, void *block, size_t old_bytes, size_t new_bytes)
{
    struct script_machine *machine = context;
    allocations += new_bytes > old_bytes;
    return new_bytes > old_bytes && allocations == failing
               ? NULL
               : script_heap_resize(&machine->heap, block, old_bytes, new_bytes);
}

static int run(lua_State *L)
{
    lua_setallocf(L, allocate, script_machine_of(L));
    if (!script_compile_text(L, SCRIPT, strlen(SCRIPT), "@test")) {
        return lua_error(L);
    }
    lua_call(L, 0, 0);
    *(bool *)lua_touserdata(L, 1) = true;
    return 0;
}

static int note_bytes(lua_State *L)
{
    *(size_t *)lua_touserdata(L, 1) = script_machine_of(L)->heap.state.bytes;
    return 0;
}

static size_t bytes_of_next_run(struct script_machine *machine)
{
    size_t bytes = 0;
    assert_true(LIST_EMPTY(&machine->heap.large));
    assert_true(script_interpreter_run(machine, NULL, &HOST, note_bytes, &bytes));
    return bytes;
}

TEST(any_allocation_may_fail)
{
    struct script_machine machine;
    script_interpreter_init(&machine);
    const size_t base = bytes_of_next_run(&machine);
    size_t ended = 0;
    do {
        bool is_done = false;
        failing++;
        allocations = 0;
        bool is_well = script_interpreter_run(&machine, NULL, &HOST, run, &is_done);
        assert_int_equal(is_well, is_done);
        assert_int_equal(bytes_of_next_run(&machine), base);
        ended += !is_well; /* the others were caught */
    } while (allocations >= failing);
    assert_true(failing > 500 && ended > 500);
    failing = 0;
    script_interpreter_deinit(&machine);
}

TEST(any_limit_may_be_reached)
{
    enum { STEP_BYTES = 64, MORE_BYTES_MAX = 4 * 1024 * 1024 };
    struct script_machine machine;
    script_interpreter_init(&machine);
    const size_t base = bytes_of_next_run(&machine);
    size_t more = 0;
    bool is_done = false;
    while (!is_done) {
        struct script_host host = HOST;
        host.memory_bytes_max = base + more;
        bool is_well = script_interpreter_run(&machine, NULL, &host, run, &is_done);
        assert_int_equal(is_well, is_done);
        assert_int_equal(bytes_of_next_run(&machine), base);
        more += STEP_BYTES;
        assert_true(more < MORE_BYTES_MAX);
    }
    assert_true(more > 100 * STEP_BYTES);
    script_interpreter_deinit(&machine);
}
