/* users_ahead.c: changes of users that share a log entry.
 *
 * After a change, others have to be judged by other users. So nothing may be behind it in its entry, but for
 * further changes by the same client, as long as none is about that client itself. Thousands of users can be
 * brought in so.
 *
 * Each change is made for the users as those before it leave them. They are in no map yet, so there is a
 * store of them; a change that stays alone in its entry needs none.
 */
#include "users_ahead.h"

#include "access.h"
#include "client.h"
#include "replica_state.h"

#include <assert.h>
#include <string.h>

enum { SPARE_BYTES = 64 * 1024 }; /* of a row that is never replaced, however small the state */

_Static_assert(2 * (USER_STORE_BYTES_MAX + SPARE_BYTES) + COMMAND_REQUEST_BYTES_MAX < MAP_ROW_BYTES_MAX,
               "a row that is not replaced yet, and one more change");

void users_ahead_forget(struct users_ahead *ahead)
{
    if (ahead->has_store) {
        user_store_deinit(&ahead->store);
    }
    byte_buffer_deinit(&ahead->changes);
    *ahead = (struct users_ahead){0};
}

bool users_ahead_allows(const struct users_ahead *ahead, const struct replica_client *client,
                        const struct command *command)
{
    return ahead->client == NULL ||
           (ahead->client == client && !ahead->is_over && command->opcode == COMMAND_OPCODE_LED_ACL);
}

static void apply(struct user_store *store, const struct byte_buffer *change)
{
    const bool is_change = user_store_apply(store, byte_buffer_front(change), byte_buffer_size(change));
    assert(is_change);
    (void)is_change;
}

const struct user_store *users_ahead_store(struct users_ahead *ahead, const struct replica *replica)
{
    const struct user_store *applied = &replica->sessions->access->store;
    if (ahead->client == NULL) {
        return applied;
    }
    if (!ahead->has_store) {
        struct byte_buffer whole = {0};
        user_store_init(&ahead->store);
        ahead->has_store = true;
        user_store_write(applied, &whole);
        apply(&ahead->store, &whole);
        byte_buffer_deinit(&whole);
    }
    if (byte_buffer_size(&ahead->changes) > 0) {
        apply(&ahead->store, &ahead->changes);
        byte_buffer_consume(&ahead->changes, byte_buffer_size(&ahead->changes));
    }
    return &ahead->store;
}

/* The client itself may do something else from now on. */
static bool is_about(const struct replica_client *client, const struct argument_list *arguments)
{
    const struct user_account *account = client->access->account;
    for (uint32_t i = 2; i < arguments->count && account != NULL; i++) {
        const struct argument *name = &arguments->items[i];
        if (name->size == account->name_size && memcmp(name->bytes, account->name, name->size) == 0) {
            return true;
        }
    }
    return false;
}

/* A row much longer than the state is replaced by the state. */
static bool is_long(const struct user_store *store, size_t row_bytes)
{
    return row_bytes > 2 * (store->bytes + SPARE_BYTES);
}

bool users_ahead_add(struct users_ahead *ahead, const struct replica_client *client,
                     const struct argument_list *arguments, const struct byte_buffer *change,
                     struct byte_buffer *entry)
{
    const struct access *access = client->replica->sessions->access;
    const bool is_first = ahead->client == NULL;
    assert(is_first || (ahead->client == client && !ahead->is_over));
    const size_t before = is_first ? access->mark.size : ahead->row_bytes;
    /* Only the first change of an entry: so a row is begun once in it. */
    const bool replaces = is_first && is_long(&access->store, before + byte_buffer_size(change));
    if (replaces) {
        user_store_write(&access->store, entry);
    }
    byte_buffer_append(entry, byte_buffer_front(change), byte_buffer_size(change));
    ahead->client = client;
    ahead->row_bytes = (replaces ? 0 : before) + byte_buffer_size(entry);
    /* A client of another node may be gone before its entry leaves. */
    ahead->is_over = client->kind == CLIENT_REMOTE || is_about(client, arguments) ||
                     (!replaces && is_long(&access->store, ahead->row_bytes));
    byte_buffer_append(&ahead->changes, byte_buffer_front(change), byte_buffer_size(change));
    return replaces;
}
