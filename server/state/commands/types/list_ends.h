/* list_ends.h: pops and moves, for all commands that take elements from the ends of lists.
 *
 * Those that return bool tell whether the command is over: it has answered, or it is refused. False: there
 * was no element. Nothing was written or changed then, and the caller says what that means.
 */
#ifndef LIST_ENDS_H
#define LIST_ENDS_H

#include "command.h"

enum list_end { LIST_LEFT, LIST_RIGHT };

enum list_pop_reply {
    LIST_POP_ELEMENT,          /* the only one */
    LIST_POP_ELEMENTS,         /* an array */
    LIST_POP_KEY_AND_ELEMENT,  /* the key, and the only one */
    LIST_POP_KEY_AND_ELEMENTS, /* the key, and an array */
};

struct list_pop {
    const struct argument *keys; /* the first one that has elements is taken */
    uint32_t keys_count;
    enum list_end end;
    uint64_t count; /* at most */
    enum list_pop_reply reply;
};

struct list_move {
    const struct argument *source, *destination;
    enum list_end from, to;
};

/* NULL, or the error. */
const char *list_end_parse(const struct argument *word, enum list_end *end);
/* The same for "numkeys key [key ...] LEFT | RIGHT [COUNT count]"; there are three words at least. */
const char *list_pop_parse(const struct argument *words, uint32_t count, struct list_pop *pop);

bool list_pop(struct command_context *context, const struct list_pop *pop);
/* Answers the element. */
bool list_move(struct command_context *context, const struct list_move *move);

#endif
