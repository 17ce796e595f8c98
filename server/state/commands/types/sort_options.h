/* sort_options.h: the words behind the key of SORT and SORT_RO. Pure. */
#ifndef SORT_OPTIONS_H
#define SORT_OPTIONS_H

#include "command.h"

/* Positions are those among the arguments; 0: there is none. */
struct sort_options {
    bool is_descending, is_alpha;
    bool keeps_order;      /* a BY had no '*' */
    int64_t offset, count; /* as they were given; a negative count: all */
    uint32_t by, store;    /* the last one counts */
    uint32_t gets_count;
    uint32_t first_reader; /* the first BY or GET that may read other keys: the word, before its pattern */
};

/* NULL, or the error: the options are then those before it. `gets` is NULL, or has room for count / 2
 * positions of patterns. */
const char *sort_options_parse(const struct argument *arguments, uint32_t count, bool may_store,
                               struct sort_options *options, uint32_t *gets);

#endif
