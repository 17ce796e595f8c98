/* user_store.c: see user_store.h. */
#include "user_store.h"

#include "allocate.h"
#include "command_codec.h"
#include "command_text.h"
#include "quoted_words.h"
#include "storage_bytes.h"
#include "user_change.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

static const char DEFAULT_RULES[] = "on nopass ~* &* +@all";

/* ---- accounts ---- */

static void set_rules(struct user_account *account, const struct argument *rules)
{
    uint8_t *copy = allocate_copy(rules->bytes, rules->size);
    free(account->rules);
    account->rules = copy;
    account->rules_size = (uint32_t)rules->size;
    user_destroy(account->user);
    account->user = NULL;
}

static struct user_account *create_account(const struct user_change_put *put)
{
    struct user_account *account = allocate_zeroed(1, sizeof *account + put->name.size + 1);
    account->number = put->number;
    account->name_size = (uint32_t)put->name.size;
    memcpy(account->name, put->name.bytes, put->name.size);
    set_rules(account, &put->rules);
    return account;
}

static void destroy_account(struct user_account *account)
{
    user_destroy(account->user);
    free(account->rules);
    free(account);
}

void user_account_hold(struct user_account *account)
{
    account->holders++;
}

void user_account_release(struct user_account *account)
{
    if (account == NULL || --account->holders > 0) {
        return;
    }
    if (account->is_removed) {
        destroy_account(account);
        return;
    }
    user_destroy(account->user);
    account->user = NULL;
}

const struct user *user_account_read(struct user_account *account)
{
    assert(account->holders > 0);
    if (account->user == NULL && !account->is_removed) {
        account->user = user_read(account->rules, account->rules_size);
    }
    return account->user;
}

/* ---- the store ---- */

static size_t account_bytes(const struct user_account *account)
{
    return user_change_put_bytes(account->name_size, account->rules_size);
}

/* Where the account is, or would be. */
static uint32_t position_of(const struct user_store *store, const void *name, size_t size, bool *is_there)
{
    uint32_t low = 0, high = store->count;
    *is_there = false;
    while (low < high) {
        const uint32_t middle = (low + high) / 2;
        const struct user_account *account = store->accounts[middle];
        const size_t common = size < account->name_size ? size : account->name_size;
        int order = common == 0 ? 0 : memcmp(account->name, name, common);
        order = order != 0 ? order : (account->name_size > size) - (account->name_size < size);
        if (order == 0) {
            *is_there = true;
            return middle;
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    return low;
}

struct user_account *user_store_find(const struct user_store *store, const void *name, size_t size)
{
    bool is_there;
    const uint32_t position = position_of(store, name, size, &is_there);
    return is_there ? store->accounts[position] : NULL;
}

/* Whoever holds it finds it removed. */
static void remove_account(struct user_store *store, struct user_account *account)
{
    if (account->holders == 0) {
        destroy_account(account);
        return;
    }
    store->removals++;
    account->is_removed = true;
    user_destroy(account->user);
    account->user = NULL;
}

static void remove_at(struct user_store *store, uint32_t position)
{
    struct user_account *account = store->accounts[position];
    store->bytes -= account_bytes(account);
    store->count--;
    memmove(&store->accounts[position], &store->accounts[position + 1],
            (store->count - position) * sizeof(void *));
    remove_account(store, account);
}

static void put_account(struct user_store *store, const struct user_change_put *put)
{
    bool is_there;
    const uint32_t position = position_of(store, put->name.bytes, put->name.size, &is_there);
    if (is_there && store->accounts[position]->number == put->number) {
        struct user_account *account = store->accounts[position];
        store->bytes -= account_bytes(account);
        set_rules(account, &put->rules);
        store->bytes += account_bytes(account);
        return;
    }
    if (is_there) { /* somebody else had this name */
        remove_at(store, position);
    }
    if ((store->count & (store->count - 1)) == 0) { /* full: its room is a power of two */
        const size_t room = store->count == 0 ? 1 : 2 * (size_t)store->count;
        store->accounts = allocate_resized(store->accounts, room, sizeof(void *));
    }
    memmove(&store->accounts[position + 1], &store->accounts[position],
            (store->count - position) * sizeof(void *));
    store->accounts[position] = create_account(put);
    store->count++;
    store->bytes += account_bytes(store->accounts[position]);
    store->last_number = put->number > store->last_number ? put->number : store->last_number;
}

static void put_default(struct user_store *store)
{
    if (user_store_find(store, USER_DEFAULT_NAME, strlen(USER_DEFAULT_NAME)) == NULL) {
        put_account(store, &(struct user_change_put){.name = argument_of_text(USER_DEFAULT_NAME),
                                                     .rules = argument_of_text(DEFAULT_RULES)});
    }
}

static size_t empty_bytes(void)
{
    const struct argument number = {.size = sizeof(uint64_t)};
    return command_codec_size(&number, 1); /* user_change_clear() */
}

void user_store_init(struct user_store *store)
{
    *store = (struct user_store){.bytes = empty_bytes()};
    put_default(store);
}

void user_store_deinit(struct user_store *store)
{
    while (store->count > 0) {
        remove_at(store, store->count - 1);
    }
    assert(store->bytes == empty_bytes());
    free(store->accounts);
}

/* ---- changes ---- */

/* A store is being changed. */
struct application {
    struct user_store *store;
    struct user_store before; /* who was there before CLEAR */
    bool was_cleared;
};

static void clear(struct application *application, uint64_t last_number)
{
    struct user_store *store = application->store;
    if (!application->was_cleared) {
        application->before = *store;
        application->was_cleared = true;
        *store = (struct user_store){.bytes = empty_bytes(), .removals = store->removals};
    }
    while (store->count > 0) {
        remove_at(store, store->count - 1);
    }
    store->last_number = last_number;
}

/* Who was there before, and is there again, is the same account for those who hold it. */
static void take_over(struct application *application)
{
    struct user_store *store = application->store, *before = &application->before;
    for (uint32_t i = 0; i < before->count; i++) {
        struct user_account *old = before->accounts[i];
        bool is_there;
        const uint32_t position = position_of(store, old->name, old->name_size, &is_there);
        struct user_account *new = is_there ? store->accounts[position] : NULL;
        if (new == NULL || new->number != old->number || old->holders == 0) {
            remove_account(store, old);
            continue;
        }
        set_rules(old, &(struct argument){.bytes = new->rules, .size = new->rules_size});
        store->accounts[position] = old;
        destroy_account(new);
    }
    free(before->accounts);
}

/* Without an application it only looks whether this is a step. */
static bool apply_step(void *context, uint16_t step, const struct argument *arguments, uint32_t count)
{
    struct application *application = context;
    static const uint32_t COUNTS[] = {
        [USER_CHANGE_PUT] = 3, [USER_CHANGE_REMOVE] = 1, [USER_CHANGE_CLEAR] = 1};
    const uint32_t number_at = step == USER_CHANGE_PUT ? 1 : 0;
    if (step == 0 || step >= sizeof COUNTS / sizeof COUNTS[0] || count != COUNTS[step] ||
        (step != USER_CHANGE_REMOVE && arguments[number_at].size != sizeof(uint64_t))) {
        return false;
    }
    if (application == NULL) {
        return true;
    }
    if (step == USER_CHANGE_PUT) {
        put_account(application->store,
                    &(struct user_change_put){.name = arguments[0],
                                              .number = storage_get_u64(arguments[1].bytes),
                                              .rules = arguments[2]});
    } else if (step == USER_CHANGE_REMOVE) {
        bool is_there;
        const uint32_t position =
            position_of(application->store, arguments[0].bytes, arguments[0].size, &is_there);
        if (is_there) {
            remove_at(application->store, position);
        }
    } else {
        clear(application, storage_get_u64(arguments[0].bytes));
    }
    return true;
}

bool user_store_apply(struct user_store *store, const uint8_t *change, size_t size)
{
    if (!command_codec_visit_all(change, size, apply_step, NULL)) {
        return false;
    }
    struct application application = {.store = store};
    const bool is_well = command_codec_visit_all(change, size, apply_step, &application);
    assert(is_well);
    put_default(store);
    if (application.was_cleared) {
        take_over(&application);
    }
    return true;
}

void user_store_write(const struct user_store *store, struct byte_buffer *to)
{
    user_change_clear(to, store->last_number);
    for (uint32_t i = 0; i < store->count; i++) {
        const struct user_account *account = store->accounts[i];
        user_change_put(to, &(struct user_change_put){
                                .name = {.bytes = (const uint8_t *)account->name, .size = account->name_size},
                                .rules = {.bytes = account->rules, .size = account->rules_size},
                                .number = account->number});
    }
}

/* ---- what the leader changes ---- */

static bool name_is_valid(const struct argument *name, struct byte_buffer *error)
{
    for (size_t i = 0; i < name->size; i++) {
        if (name->bytes[i] == '\0' || quoted_words_is_blank(name->bytes[i])) {
            command_text_append(error, "ERR Usernames can't contain spaces or null characters");
            return false;
        }
    }
    if (name->size > USER_NAME_BYTES_MAX) {
        command_text_append(error, "ERR user name is too long: %zu bytes, at most %d are possible",
                            name->size, USER_NAME_BYTES_MAX);
        return false;
    }
    return true;
}

static uint32_t count_words(const struct byte_buffer *rules)
{
    uint32_t count = 1;
    for (size_t i = 0; i < byte_buffer_size(rules); i++) {
        count += byte_buffer_front(rules)[i] == ' ';
    }
    return count;
}

static bool has_room(const struct user_store *store, const struct user_account *account,
                     const struct user_change_put *put, const struct byte_buffer *rules,
                     struct byte_buffer *error)
{
    const size_t before = account == NULL ? 0 : account_bytes(account);
    const size_t after = user_change_put_bytes(put->name.size, put->rules.size);
    if (after <= before) {
        return true;
    }
    if (put->rules.size > USER_RULES_BYTES_MAX || count_words(rules) > USER_RULES_MAX) {
        command_text_append(error,
                            "ERR the rules of this user are too long: at most %d, in %d bytes, are possible",
                            USER_RULES_MAX, USER_RULES_BYTES_MAX);
        return false;
    }
    if (store->bytes - before + after > USER_STORE_BYTES_MAX) {
        command_text_append(error, "ERR no room for this: %u users take %zu bytes, at most %d are possible",
                            store->count, store->bytes, USER_STORE_BYTES_MAX);
        return false;
    }
    return true;
}

bool user_store_set(const struct user_store *store, const struct argument *name, const struct argument *rules,
                    uint32_t count, const char *growth_refusal, struct byte_buffer *change,
                    struct byte_buffer *error)
{
    if (!name_is_valid(name, error)) {
        return false;
    }
    const struct user_account *account = user_store_find(store, name->bytes, name->size);
    struct user *user = account == NULL ? user_create() : user_read(account->rules, account->rules_size);
    struct byte_buffer text = {0};
    bool is_well = user_apply_rules(user, rules, count, error);
    if (is_well && account == NULL && growth_refusal != NULL) {
        command_text_append(error, "%s", growth_refusal);
        is_well = false;
    }
    if (is_well) {
        user_write_rules(user, &text);
        const struct user_change_put put = {
            .name = *name,
            .rules = {.bytes = byte_buffer_front(&text), .size = byte_buffer_size(&text)},
            .number = account == NULL ? store->last_number + 1 : account->number};
        const bool is_same = account != NULL && account->rules_size == put.rules.size &&
                             memcmp(account->rules, put.rules.bytes, put.rules.size) == 0;
        is_well = has_room(store, account, &put, &text, error);
        if (is_well && !is_same) {
            user_change_put(change, &put);
        }
    }
    byte_buffer_deinit(&text);
    user_destroy(user);
    return is_well;
}

/* ---- logins ---- */

struct user_account *user_store_log_in(const struct user_store *store, const struct argument *name,
                                       const struct argument *hash)
{
    static const char NOBODY[] = "off #0000000000000000000000000000000000000000000000000000000000000000";
    struct user_account *account = user_store_find(store, name->bytes, name->size);
    const bool is_right = account == NULL ? user_rules_accept(NOBODY, strlen(NOBODY), hash)
                                          : user_rules_accept(account->rules, account->rules_size, hash);
    if (account == NULL || !is_right) {
        return NULL;
    }
    user_account_hold(account);
    return account;
}

struct user_account *user_store_welcome(const struct user_store *store)
{
    struct user_account *account = user_store_find(store, USER_DEFAULT_NAME, strlen(USER_DEFAULT_NAME));
    user_account_hold(account);
    const struct user *user = user_account_rights(account);
    if (user->is_enabled && user->needs_no_password) {
        return account;
    }
    user_account_release(account);
    return NULL;
}
