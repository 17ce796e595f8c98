/* script_interpreter.h: builds the interpreter, and calls functions in it. */
#ifndef SCRIPT_INTERPRETER_H
#define SCRIPT_INTERPRETER_H

#include "script_machine.h"

void script_interpreter_init(struct script_machine *machine);
void script_interpreter_deinit(struct script_machine *machine);

/* Calls function(L) with `context` as its only argument (a light userdata), in a copy of this image; NULL: in
 * an interpreter that is as new. Nothing of it is there afterwards. False: it raised an error
 * (script_steps_end_reason). */
bool script_interpreter_run(struct script_machine *machine, const uint8_t *image,
                            const struct script_host *host, lua_CFunction function, void *context);

/* Appends the image of an interpreter that has loaded this code of script_compile_save(), as
 * SCRIPT_REGISTRY_CODE. False: there was not enough memory. */
bool script_interpreter_make_image(struct script_machine *machine, const struct script_host *host,
                                   struct argument code, struct byte_buffer *image);

#endif
