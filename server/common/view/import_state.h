/* import_state.h: whether a cluster is importing data. The numbers are on disk. */
#ifndef IMPORT_STATE_H
#define IMPORT_STATE_H

enum import_state {
    IMPORT_CLOSED,
    IMPORT_OPEN,
    IMPORT_FOLLOWING, /* only the import writes, and nothing expires */
};

static inline const char *import_state_name(enum import_state state)
{
    return state == IMPORT_CLOSED ? "closed" : state == IMPORT_OPEN ? "open" : "following";
}

#endif
