/* user_store.h: all users, as replicated state.
 *
 * The state changes only by user_store_apply(), with bytes that the leader made (acl_commands.h,
 * user_store_set()) and the log carried: so it is the same on every node. A change is a row of steps
 * (user_change.h). The whole state is written as the change that makes it from any other.
 *
 * The user "default" is always there. Until he is changed, everybody is he, and may do everything.
 *
 * The store keeps the users' rules as text, and reads them when somebody is logged in. So a change costs the
 * same with one user and with a hundred thousand.
 *
 * A client holds an account:
 *
 *     client->account = user_store_log_in(store, &name, &hash);       NULL: refused
 *     ...
 *     const struct user *user = user_account_rights(client->account); with each command; NULL: he was
 *                                                                     removed, and the client has to go
 *     if (!rights_check(user, &request, &denial)) ...                 rights_check.h
 *     ...
 *     user_account_release(client->account);
 *
 * Changes are seen at once by all who hold the account. Somebody who was removed and created anew is another
 * user, on every node alike.
 */
#ifndef USER_STORE_H
#define USER_STORE_H

#include "byte_buffer.h"
#include "resp_parser.h"
#include "rights_limits.h"
#include "user.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define USER_DEFAULT_NAME "default"

struct user_account {
    struct user *user; /* NULL: not read yet, or removed */
    bool is_removed;
    uint32_t holders; /* the store is none */
    uint64_t number;  /* 1.. in the order of creation; 0: the first default user */
    uint8_t *rules;
    uint32_t rules_size;
    uint32_t name_size;
    char name[]; /* ends with a zero byte that is not counted */
};

struct user_store {
    struct user_account **accounts; /* sorted by name, as bytes */
    uint32_t count;
    size_t bytes;         /* what user_store_write() would write */
    uint64_t last_number; /* of an account, also of one that is gone */
    uint64_t removals;    /* counts up when an account that somebody holds was removed: look for clients */
};

void user_store_init(struct user_store *store); /* with the default user */
void user_store_deinit(struct user_store *store);

/* False, and nothing is done: these bytes are no change. */
bool user_store_apply(struct user_store *store, const uint8_t *change, size_t size)
    __attribute__((warn_unused_result));
/* Appends the whole state. As a change it first removes everybody: so it may also be put before the changes
 * that followed it, or before none. Accounts that are there again afterwards stay valid. */
void user_store_write(const struct user_store *store, struct byte_buffer *to);

/* On the leader. Applies the words of ACL SETUSER to a user, who is created if he is not there, and appends
 * the change; nothing if he is as before. For requirepass: the default user with "resetpass" and "#hash", or
 * with "nopass". False: `error` has the text, code included.
 * `growth_refusal`: why nobody may be added; NULL: he may. */
bool user_store_set(const struct user_store *store, const struct argument *name, const struct argument *rules,
                    uint32_t count, const char *growth_refusal, struct byte_buffer *change,
                    struct byte_buffer *error) __attribute__((warn_unused_result));

/* NULL: there is none. Valid until the next change, or as long as it is held. */
struct user_account *user_store_find(const struct user_store *store, const void *name, size_t size);
/* Held for the caller. `hash` is that of the password (password_hash()). NULL: unknown, off, or a wrong one;
 * these take the same time. */
struct user_account *user_store_log_in(const struct user_store *store, const struct argument *name,
                                       const struct argument *hash);
/* What a new connection gets, held: the default user, if he needs no password and is on. NULL: log in first
 * (-NOAUTH). */
struct user_account *user_store_welcome(const struct user_store *store);

void user_account_hold(struct user_account *account);
void user_account_release(struct user_account *account); /* NULL is fine */
const struct user *user_account_read(struct user_account *account);
/* Of an account that is held. Valid until the next change. NULL: he was removed. */
static inline const struct user *user_account_rights(struct user_account *account)
{
    return account->user != NULL ? account->user : user_account_read(account);
}

#endif
