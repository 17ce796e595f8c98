/* data_collections.h: what the model's commands for collections share. A collection is an array of items,
 * which is searched from its beginning.
 */
#ifndef DATA_COLLECTIONS_H
#define DATA_COLLECTIONS_H

#include "data_call.h"

/* run() gets the first key, which has the type or does not exist. A table ends with a row without a name. */
struct data_command {
    const char *name;
    void (*run)(const struct data_call *call, struct data_key *key);
};

extern const struct data_command DATA_HASH_COMMANDS[], DATA_LIST_COMMANDS[], DATA_SET_COMMANDS[],
    DATA_SORTED_SET_COMMANDS[];

/* Another key of the command. NULL: it has another type, and that is the answer. */
struct data_key *data_open(const struct data_call *call, uint32_t argument, enum data_type type);
bool data_is_command(const struct data_call *call, const char *name);
/* Whether an argument from `first` on is this word. */
bool data_has_option(const struct data_call *call, uint32_t first, const char *word);

/* ---- items ---- */

/* NULL: there is none with this name. */
struct data_item *data_find_item(const struct data_key *key, struct argument name);
/* The key exists from now on. The item's bytes are the model's already. */
void data_insert_item(struct data_key *key, enum data_type type, size_t position, struct data_item item);
/* The key goes with its last item. */
void data_remove_items(struct data_key *key, size_t first, size_t count);

struct data_range {
    size_t first, count;
};

/* From the position that one argument names to that of the next; negative ones count from the end. */
struct data_range data_range_at(const struct data_call *call, uint32_t argument, const struct data_key *key);

/* ---- answers ---- */

struct answer data_string(struct argument bytes);
struct answer data_number_string(int64_t number);
/* An ANSWER_ARRAY, or for any order an ANSWER_SET or ANSWER_MAP; and one more of its elements. */
void data_answer_many(const struct data_call *call, enum answer_type type);
void data_answer_add(const struct data_call *call, struct answer element);

/* ---- commands that several types have ---- */

void data_run_count(const struct data_call *call, struct data_key *key);
void data_run_has(const struct data_call *call, struct data_key *key);
void data_run_remove(const struct data_call *call, struct data_key *key);

#endif
