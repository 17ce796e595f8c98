/* repair_words.h: what the status says of a node in each state of a repair. */
#ifndef REPAIR_WORDS_H
#define REPAIR_WORDS_H

#include "advice.h"

#include <stdbool.h>

struct repair_words {
    const char *code;
    bool is_critical;
    bool tells_damage; /* what was found follows */
    const char *what;  /* behind "Node 2 " */
    enum advice advice;
};

/* By enum node_view_repair. */
extern const struct repair_words REPAIR_WORDS[];

#endif
