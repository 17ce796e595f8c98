/* load_names.h: the names of keys, scripts and clients, for those who may see them. */
#ifndef LOAD_NAMES_H
#define LOAD_NAMES_H

#include "load_table.h"
#include "node_view.h"

/* Parts that its kind lacks, or that the reader may not see, have no bytes (NULL). */
struct load_parts {
    struct argument name, user, host;
};

struct load_label {
    char text[384];
};

struct load_parts load_names_split(const struct node_view *view, enum load_kind kind,
                                   const struct load_name *name);
/* Short, and in visible ASCII characters: `"cart:7" in database 2`, `4f2a91c0... of user shop`. */
struct load_label load_names_label(const struct node_view *view, enum load_kind kind,
                                   const struct load_name *name);

#endif
