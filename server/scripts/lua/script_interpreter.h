/* script_interpreter.h: builds the interpreter, and calls functions in it. */
#ifndef SCRIPT_INTERPRETER_H
#define SCRIPT_INTERPRETER_H

#include "script_machine.h"

void script_interpreter_init(struct script_machine *machine);
void script_interpreter_deinit(struct script_machine *machine);

/* Calls function(L) with `context` as its only argument (a light userdata), in an interpreter that is as new.
 * Nothing of it is there afterwards. False: it raised an error (script_steps_end_reason). */
bool script_interpreter_run(struct script_machine *machine, const struct script_host *host,
                            lua_CFunction function, void *context);

#endif
