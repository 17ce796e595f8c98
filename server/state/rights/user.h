/* user.h: one user: may he log in, with which passwords, and what may he do.
 *
 * A user is made by applying rules, the words of ACL SETUSER, to a new one. user_write_rules() tells them as
 * ACL LIST does. That text is also what the log and the disk hold: user_read() makes the same user of it.
 */
#ifndef USER_H
#define USER_H

#include "byte_buffer.h"
#include "password.h"
#include "resp_parser.h"
#include "user_selector.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct user {
    bool is_enabled;
    bool needs_no_password;           /* "nopass": any is right */
    bool sanitizes, skips_sanitizing; /* only told: kvd checks every payload of RESTORE */
    char (*passwords)[PASSWORD_HASH_BYTES];
    uint32_t passwords_count;
    struct user_selector *selectors; /* the first one is always there: the rules outside of parentheses */
    uint32_t selectors_count;
};

/* Nothing is allowed, and nobody can log in. */
struct user *user_create(void);
/* The user that user_write_rules() told. Commands that only a newer kvd has are kept, without effect; what
 * else this version does not understand leaves a user who is off. */
struct user *user_read(const void *rules, size_t size);
void user_destroy(struct user *user); /* NULL is fine */

/* Applies words of ACL SETUSER, in their order. False: `error` has the text, code included, and the user is
 * of no use any more. */
bool user_apply_rules(struct user *user, const struct argument *rules, uint32_t count,
                      struct byte_buffer *error) __attribute__((warn_unused_result));
/* "on #6b86... ~app:* resetchannels -@all +@read (~tmp:* resetchannels -@all +set)" */
void user_write_rules(const struct user *user, struct byte_buffer *to);

/* Whether he may log in with the password that has this hash, told from what user_write_rules() wrote. Reads
 * no more of it than that takes, and compares with all of his passwords. */
bool user_rules_accept(const void *rules, size_t size, const struct argument *hash);

#endif
