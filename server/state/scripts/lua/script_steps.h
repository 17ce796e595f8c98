/* script_steps.h: how long a script may go on.
 *
 * A step is an instruction of Lua, or as much work in C: an element of a reply, a byte that a pattern looks
 * at. Every SCRIPT_STEPS_BETWEEN_QUESTIONS of them the host is asked (script_engine.h). When it says no, an
 * error is raised that nothing catches: pcall(), xpcall() and coroutine.resume() hand it on, and each further
 * instruction raises it again.
 *
 * Whatever works on something that a script can make large counts its steps here. Lua's own functions that do
 * not are replaced (script_libraries.h).
 */
#ifndef SCRIPT_STEPS_H
#define SCRIPT_STEPS_H

#include "script_machine.h"

/* Asks the host at once; raises the error when the script has to end. */
void script_steps_ask(lua_State *L);

static inline void script_steps_spend(lua_State *L, size_t steps)
{
    struct script_machine *machine = script_machine_of(L);
    machine->steps += steps;
    if (machine->steps >= machine->next_question) {
        script_steps_ask(L);
    }
}

/* Raises the error again if the script has to end. After calls that catch errors. */
void script_steps_check_end(lua_State *L);

/* Why a run ended without a reply: no time, or no memory. */
const char *script_steps_end_reason(const struct script_machine *machine);

/* Begins to count, and to ask. */
void script_steps_begin(struct script_machine *machine);

/* Makes the interpreter ask at its next instruction. */
void script_steps_interrupt(struct script_machine *machine);

#endif
