/* script_steps.c: see script_steps.h.
 *
 * The interpreter calls on_count() every so many instructions of one coroutine. One that is new counts from
 * the start: so making one costs as many steps as it can run before it is noticed (lib_coroutine.c).
 *
 * After a "no" the interpreter calls after each instruction. The error is raised within that call, in which
 * Lua runs no hooks: no function of the script may run there, so xpcall() does not call its handler then.
 */
#include "script_steps.h"

#include "minimum.h"
#include "script_error.h"

/* One instruction may compare the largest strings, which takes about 35 us for each MiB. */
static void on_count(lua_State *L, lua_Debug *where)
{
    (void)where;
    struct script_machine *machine = script_machine_of(L);
    const int count = lua_gethookcount(L); /* 1: somebody interrupted it, or it has to end */
    const int next = (int)max_u64(SCRIPT_STEPS_BETWEEN_QUESTIONS / (1 + (machine->largest_bytes >> 20)), 2);
    machine->steps += count == 1 ? 0 : (uint64_t)count;
    lua_sethook(L, on_count, LUA_MASKCOUNT, next);
    script_steps_ask(L);
}

const char *script_steps_end_reason(const struct script_machine *machine)
{
    if (machine->library != NULL && machine->verdict == SCRIPT_TIMED_OUT) {
        return "FUNCTION LOAD timeout";
    }
    if (machine->verdict == SCRIPT_TIMED_OUT && machine->host->time_over != NULL) {
        return machine->host->time_over;
    }
    static const char *const REASONS[] = {
        [SCRIPT_GOES_ON] = "not enough memory",
        [SCRIPT_TIMED_OUT] = "Script ran for too long and was stopped. Nothing of it was carried out.",
        [SCRIPT_KILLED] = "Script killed by user with SCRIPT KILL...",
    };
    return REASONS[machine->verdict];
}

static void end(lua_State *L)
{
    lua_sethook(L, on_count, LUA_MASKCOUNT, 1);
    (void)script_error_raise(L, script_steps_end_reason(script_machine_of(L)));
}

/* Lua does not look for garbage when there is no memory left, and lets as much of it grow as there is of the
 * rest. So it is told to before: when half is full, and then at half of what was free after the last time. */
static void collect_garbage(lua_State *L, struct script_machine *machine)
{
    const struct script_heap *heap = &machine->heap;
    if (heap->state.bytes >= machine->collect_bytes) {
        lua_gc(L, LUA_GCCOLLECT, 0);
        size_t middle = heap->state.bytes + (heap->bytes_max - heap->state.bytes) / 2;
        machine->collect_bytes = middle > heap->bytes_max / 2 ? middle : heap->bytes_max / 2;
    }
}

static uint64_t read_used_ns(const struct script_host *host)
{
    return host->used_ns == NULL ? 0 : host->used_ns(host->context);
}

/* A library only has to register its functions. Redis allows half as much, so its libraries load here. */
static bool loads_for_too_long(const struct script_machine *machine)
{
    enum { LOAD_NS_MAX = 1000 * 1000 * 1000 };
    return machine->library != NULL && read_used_ns(machine->host) - machine->begun_ns > LOAD_NS_MAX;
}

void script_steps_ask(lua_State *L)
{
    struct script_machine *machine = script_machine_of(L);
    collect_garbage(L, machine);
    if (machine->verdict == SCRIPT_GOES_ON) {
        const struct script_host *host = machine->host;
        machine->verdict =
            loads_for_too_long(machine) ? SCRIPT_TIMED_OUT : host->may_go_on(host->context, machine->steps);
        machine->next_question = machine->steps + SCRIPT_STEPS_BETWEEN_QUESTIONS;
    }
    if (machine->verdict != SCRIPT_GOES_ON) {
        machine->next_question = 0;
        end(L);
    }
}

void script_steps_check_end(lua_State *L)
{
    if (script_machine_of(L)->verdict != SCRIPT_GOES_ON) {
        end(L);
    }
}

void script_steps_begin(struct script_machine *machine)
{
    machine->steps = 0;
    machine->begun_ns = machine->library == NULL ? 0 : read_used_ns(machine->host);
    machine->next_question = SCRIPT_STEPS_BETWEEN_QUESTIONS;
    machine->verdict = SCRIPT_GOES_ON;
    machine->large_bytes = machine->largest_bytes = 0;
    machine->collect_bytes = machine->heap.bytes_max / 2;
    lua_sethook(machine->lua, on_count, LUA_MASKCOUNT, SCRIPT_STEPS_BETWEEN_QUESTIONS);
    machine->running = machine->lua;
}

void script_steps_interrupt(struct script_machine *machine)
{
    if (machine->running != NULL) {
        lua_sethook(machine->running, on_count, LUA_MASKCOUNT, 1);
    }
}
