/* user_change.h: the steps of a change of user_store.h. Their numbers and arguments are in the log and in
 * snapshots: they keep their meaning for ever. Numbers are u64, little-endian.
 *
 * | step   | arguments                                                                                   |
 * | ------ | ------------------------------------------------------------------------------------------- |
 * | PUT    | name, number of the account, rules (user_write_rules()); takes the place of one of that name |
 * | REMOVE | name                                                                                        |
 * | CLEAR  | the last number so far. Removes everybody                                                   |
 *
 * The default user who is not there afterwards is there again as at the beginning.
 */
#ifndef USER_CHANGE_H
#define USER_CHANGE_H

#include "byte_buffer.h"
#include "resp_parser.h"

#include <stdint.h>

enum user_change_step {
    USER_CHANGE_PUT = 1,
    USER_CHANGE_REMOVE = 2,
    USER_CHANGE_CLEAR = 3,
};

struct user_change_put {
    struct argument name, rules;
    uint64_t number;
};

/* Each appends a step. */
void user_change_put(struct byte_buffer *change, const struct user_change_put *put);
void user_change_remove(struct byte_buffer *change, const struct argument *name);
void user_change_clear(struct byte_buffer *change, uint64_t last_number);
/* What user_change_put() appends. */
size_t user_change_put_bytes(size_t name_size, size_t rules_size);

#endif
