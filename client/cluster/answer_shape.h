/* answer_shape.h: gives the reply to a command for collections its shape: a map, a set, or pairs. Pure.
 *
 * RESP2 sends all of them as flat arrays, and RESP3 some. So the command has to tell. The result is the same
 * for both, and has the same elements in the same order.
 */
#ifndef ANSWER_SHAPE_H
#define ANSWER_SHAPE_H

#include "answer.h"
#include "command_list.h"

/* `count` > 0. Replies to other commands, and those that do not look as expected, stay as they are. */
void answer_shape(struct answer *answer, const struct command_argument *arguments, size_t count);

#endif
