/* user_selector.h: what a user may do together. A command needs one selector that allows it with all its
 * keys and channels. */
#ifndef USER_SELECTOR_H
#define USER_SELECTOR_H

#include "byte_buffer.h"
#include "command_rights.h"
#include "database_set.h"
#include "pattern_list.h"
#include "resp_parser.h"

#include <stdbool.h>
#include <stdint.h>

struct user_selector {
    struct command_rights commands;
    struct pattern_list keys, channels;
    bool all_keys, all_channels; /* then the list is empty */
    bool is_confined;            /* to these; else it has all databases */
    struct database_set databases;
};

enum user_rule_result {
    USER_RULE_OK,
    USER_RULE_SYNTAX,
    USER_RULE_UNKNOWN_COMMAND,
    USER_RULE_SUBCOMMAND_ARGUMENT,
    USER_RULE_AFTER_ALL_KEYS,     /* a pattern, though every key is allowed already */
    USER_RULE_AFTER_ALL_CHANNELS, /* the same */
    USER_RULE_NO_SUCH_PASSWORD,
    USER_RULE_NO_HASH,
    USER_RULE_TOO_MANY,
    USER_RULE_NO_DATABASE,
};

void user_selector_deinit(struct user_selector *selector);
/* One word, like "~app:*" or "+get". */
enum user_rule_result user_selector_apply(struct user_selector *selector, const struct argument *rule)
    __attribute__((warn_unused_result));

/* "%R~app:* ~tmp", "&news", as ACL GETUSER tells them; "" if there are none. */
void user_selector_write_keys(const struct user_selector *selector, struct byte_buffer *to);
void user_selector_write_channels(const struct user_selector *selector, struct byte_buffer *to);
/* "db=1,3", "resetdbs" or "alldbs" */
void user_selector_write_databases(const struct user_selector *selector, struct byte_buffer *to);
/* The rules that make it, separated by blanks, as ACL LIST tells them. */
void user_selector_write(const struct user_selector *selector, struct byte_buffer *to);

#endif
