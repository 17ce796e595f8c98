/* fiber.h: a function that may pause, and goes on later where it was: with a stack of its own.
 *
 * It is for what may take seconds and cannot be cut into steps, as a script. The function runs on the thread
 * of its caller, and only while fiber_begin() or fiber_go_on() has not returned. So there is nothing to lock,
 * and nothing happens at random. But between two of these calls the world goes on: what the function holds
 * over a pause must stay valid that long.
 *
 * A fiber is used for one function after the other. It must not be destroyed while one is paused: have that
 * function end first.
 */
#ifndef FIBER_H
#define FIBER_H

#include <stdbool.h>

struct fiber;

struct fiber *fiber_create(void);
void fiber_destroy(struct fiber *fiber); /* NULL is allowed */

/* Both: true when the function has returned, false when it has paused. */
bool fiber_begin(struct fiber *fiber, void (*function)(void *context), void *context);
bool fiber_go_on(struct fiber *fiber);

/* Called by the function: returns with the next fiber_go_on(). */
void fiber_pause(struct fiber *fiber);

#endif
