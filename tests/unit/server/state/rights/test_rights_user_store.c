/* test_rights_user_store.c: users as replicated state: only bytes change them, all or nothing. */
#include "rights_testing.h"
#include "unit_test.h"
#include "user_change.h"
#include "user_store.h"

#include <stdio.h>

static struct user_account *find(const struct user_store *store, const char *name)
{
    return user_store_find(store, name, strlen(name));
}

static void apply(struct user_store *store, struct byte_buffer *change)
{
    assert_true(user_store_apply(store, byte_buffer_front(change), byte_buffer_size(change)));
    byte_buffer_consume(change, byte_buffer_size(change));
}

/* NULL, or the error; valid until the next call. */
static const char *set(struct user_store *store, const char *name, const char *rules)
{
    static char text[512];
    const struct rights_words words = rights_split(rules);
    const struct argument argument = rights_text(name);
    struct byte_buffer change = {0}, error = {0};
    const bool is_well = user_store_set(store, &argument, words.items, words.count, NULL, &change, &error);
    snprintf(text, sizeof text, "%.*s", (int)byte_buffer_size(&error),
             (const char *)byte_buffer_front(&error));
    assert_int_equal(is_well, byte_buffer_size(&error) == 0);
    assert_true(is_well || byte_buffer_size(&change) == 0);
    apply(store, &change);
    byte_buffer_deinit(&change);
    byte_buffer_deinit(&error);
    return is_well ? NULL : text;
}

static void remove_user(struct user_store *store, const char *name)
{
    struct byte_buffer change = {0};
    const struct argument argument = rights_text(name);
    user_change_remove(&change, &argument);
    apply(store, &change);
    byte_buffer_deinit(&change);
}

#define expect_rules(store, name, text)                                                                      \
    do {                                                                                                     \
        assert_int_equal(find(store, name)->rules_size, strlen(text));                                       \
        assert_memory_equal(find(store, name)->rules, text, strlen(text));                                   \
    } while (false)

TEST(at_the_beginning_everybody_may_do_everything)
{
    struct user_store store;
    user_store_init(&store);
    assert_int_equal(store.count, 1);
    expect_rules(&store, "default", "on nopass ~* &* +@all");
    struct user_account *account = user_store_welcome(&store);
    assert_ptr_equal(account, find(&store, "default"));
    assert_string_equal(rights_ask(user_account_rights(account), "flushall"), "yes");
    user_account_release(account);
    user_store_deinit(&store);
}

TEST(rules_change_a_user)
{
    struct user_store store;
    user_store_init(&store);
    assert_null(set(&store, "a", "on/+get"));
    assert_null(set(&store, "a", "~x"));
    expect_rules(&store, "a", "on ~x resetchannels -@all +get");
    assert_string_equal(set(&store, "a", "-get/~y/what"),
                        "ERR Error in ACL SETUSER modifier 'what': Syntax error");
    expect_rules(&store, "a", "on ~x resetchannels -@all +get");
    assert_string_equal(set(&store, "a b", "on"), "ERR Usernames can't contain spaces or null characters");
    assert_int_equal(store.count, 2);
    user_store_deinit(&store);
}

TEST(no_change_needs_no_bytes)
{
    struct user_store store;
    struct byte_buffer change = {0}, error = {0};
    user_store_init(&store);
    assert_null(set(&store, "a", "on/+get"));
    const struct argument name = rights_text("a"), rule = rights_text("+get");
    assert_true(user_store_set(&store, &name, &rule, 1, NULL, &change, &error));
    assert_int_equal(byte_buffer_size(&change), 0);
    user_store_deinit(&store);
}

TEST(who_is_logged_in_sees_changes)
{
    struct user_store store;
    user_store_init(&store);
    assert_null(set(&store, "a", "on/>pw/~*/+get"));
    const struct argument name = rights_text("a"), password = rights_hash("pw"), wrong = rights_hash("p"),
                          nobody = rights_text("b");
    assert_null(user_store_log_in(&store, &name, &wrong));
    assert_null(user_store_log_in(&store, &nobody, &password));
    struct user_account *account = user_store_log_in(&store, &name, &password);
    assert_string_equal(rights_ask(user_account_rights(account), "get/a"), "yes");
    assert_null(set(&store, "a", "-get/+set"));
    assert_string_equal(rights_ask(user_account_rights(account), "get/a"), "command get");
    assert_int_equal(store.removals, 0);
    remove_user(&store, "a");
    assert_null(user_account_rights(account));
    assert_int_equal(store.removals, 1);
    assert_null(set(&store, "a", "on/>pw/~*/+get"));
    assert_null(user_account_rights(account)); /* that is somebody else */
    user_account_release(account);
    user_store_deinit(&store);
}

TEST(accounts_outlive_the_store)
{
    struct user_store store;
    user_store_init(&store);
    struct user_account *account = user_store_welcome(&store);
    user_store_deinit(&store);
    assert_null(user_account_rights(account));
    user_account_release(account);
}

TEST(the_whole_state_takes_the_place_of_any_other)
{
    struct user_store store, other;
    struct byte_buffer whole = {0};
    user_store_init(&store);
    user_store_init(&other);
    assert_null(set(&store, "a", "on/nopass"));
    assert_null(set(&store, "b", "on/nopass"));
    user_store_write(&store, &whole);
    assert_int_equal(store.bytes, byte_buffer_size(&whole));
    apply(&other, &whole); /* the same users, as on another node */
    assert_null(set(&other, "c", "on/nopass"));
    remove_user(&other, "b");
    assert_null(set(&other, "b", "on/nopass"));
    const struct argument names[] = {rights_text("a"), rights_text("b"), rights_text("c")};
    struct user_account *held[3];
    for (int i = 0; i < 3; i++) {
        const struct argument any = rights_hash("any");
        held[i] = user_store_log_in(&other, &names[i], &any);
    }
    assert_null(set(&store, "a", "+get"));
    user_store_write(&store, &whole);
    apply(&other, &whole);
    assert_ptr_equal(find(&other, "a"), held[0]);
    assert_string_equal(rights_ask(user_account_rights(held[0]), "get/a"), "key a");
    assert_null(user_account_rights(held[1])); /* removed and created anew in between */
    assert_null(user_account_rights(held[2]));
    assert_int_equal(other.count, 3);
    assert_int_equal(other.removals, 2);
    for (int i = 0; i < 3; i++) {
        user_account_release(held[i]);
    }
    byte_buffer_deinit(&whole);
    user_store_deinit(&store);
    user_store_deinit(&other);
}

TEST(what_is_no_change_does_nothing)
{
    struct user_store store;
    struct byte_buffer change = {0};
    user_store_init(&store);
    assert_null(set(&store, "a", "on"));
    const struct argument name = rights_text("a");
    user_change_remove(&change, &name);
    byte_buffer_append(&change, "x", 1);
    assert_false(user_store_apply(&store, byte_buffer_front(&change), byte_buffer_size(&change)));
    assert_non_null(find(&store, "a"));
    byte_buffer_deinit(&change);
    user_store_deinit(&store);
}

/* As bytes that an earlier kvd wrote: never change them. */
TEST(the_form_is_for_ever)
{
    static const uint8_t CHANGE[] =
        "\x14\0\0\0\x03\0\0\0\x01\0\0\0\x08\0\0\0\x07\0\0\0\0\0\0\0"
        "\x2f\0\0\0\x01\0\0\0\x03\0\0\0\x01\0\0\0a\x08\0\0\0\x05\0\0\0\0\0\0\0\x12\0\0\0on nopass -@all +g"
        "\x0d\0\0\0\x02\0\0\0\x01\0\0\0\x01\0\0\0b";
    struct user_store store;
    user_store_init(&store);
    assert_null(set(&store, "b", "on"));
    assert_true(user_store_apply(&store, CHANGE, sizeof CHANGE - 1));
    assert_int_equal(store.count, 2);
    assert_int_equal(store.last_number, 7);
    assert_int_equal(find(&store, "a")->number, 5);
    expect_rules(&store, "a", "on nopass -@all +g");
    user_store_deinit(&store);
}

TEST(there_is_room_for_many)
{
    enum { USERS = 100 * 1000 };
    struct user_store store;
    struct byte_buffer whole = {0}, change = {0}, error = {0};
    user_store_init(&store);
    char text[200];
    user_change_clear(&whole, USERS);
    for (uint32_t i = 0; i < USERS; i++) {
        char name[16];
        snprintf(name, sizeof name, "app%06u", i);
        snprintf(text, sizeof text, "on #%064u ~app%u:* resetchannels -@all +@read +@write", i, i);
        user_change_put(&whole, &(struct user_change_put){
                                    .name = rights_text(name), .rules = rights_text(text), .number = i + 1});
    }
    apply(&store, &whole);
    assert_int_equal(store.count, USERS + 1);
    assert_true(store.bytes < USER_STORE_BYTES_MAX);
    struct argument name = rights_text("another"), rule = rights_text("on");
    assert_true(user_store_set(&store, &name, &rule, 1, NULL, &change, &error));
    apply(&store, &change);
    /* Beyond the limit, nobody is added; a user may still be made smaller. */
    while (store.bytes < USER_STORE_BYTES_MAX - 70000) {
        snprintf(text, sizeof text, "filler%zu", store.bytes);
        char *rules = malloc(5000);
        memset(rules, 'x', 5000);
        user_change_put(&change, &(struct user_change_put){.name = rights_text(text),
                                                           .rules = {(const uint8_t *)rules, 5000},
                                                           .number = store.last_number + 1});
        apply(&store, &change);
        free(rules);
    }
    char *pattern = malloc(60001);
    memset(pattern, 'y', 60000);
    pattern[0] = '~';
    pattern[60000] = '\0';
    struct argument large = rights_text(pattern);
    name = rights_text("another");
    assert_true(user_store_set(&store, &name, &large, 1, NULL, &change, &error));
    apply(&store, &change);
    name = rights_text("one-more");
    assert_false(user_store_set(&store, &name, &large, 1, NULL, &change, &error));
    assert_memory_equal(byte_buffer_front(&error), "ERR no room for this: ", 22);
    free(pattern);
    byte_buffer_deinit(&error);
    byte_buffer_deinit(&whole);
    byte_buffer_deinit(&change);
    user_store_deinit(&store);
}

/* A row of changes, applied one by one or at once, with or without the whole state before it, is the same. */
TEST(any_row_of_changes_makes_the_same_state)
{
    uint32_t seed = 1;
    for (int round = 0; round < 2000; round++) {
        struct user_store one, other;
        struct byte_buffer row = {0}, a = {0}, b = {0};
        user_store_init(&one);
        user_store_init(&other);
        for (int step = 0; step < 20; step++) {
            struct byte_buffer change = {0}, error = {0};
            seed = seed * 1664525 + 1013904223;
            char text[2] = {(char)('a' + seed / 65536 % 5), '\0'};
            const struct argument name = rights_text(text);
            const struct argument rule = rights_text(seed >> 31 == 0 ? "+get" : "-get");
            if (seed >> 28 == 0) {
                user_store_write(&one, &change);
            } else if (seed >> 24 & 1) {
                user_change_remove(&change, &name);
            } else {
                assert_true(user_store_set(&one, &name, &rule, 1, NULL, &change, &error));
            }
            byte_buffer_append(&row, byte_buffer_front(&change), byte_buffer_size(&change));
            apply(&one, &change);
            byte_buffer_deinit(&change);
        }
        apply(&other, &row);
        user_store_write(&one, &a);
        user_store_write(&other, &b);
        assert_int_equal(byte_buffer_size(&a), byte_buffer_size(&b));
        assert_memory_equal(byte_buffer_front(&a), byte_buffer_front(&b), byte_buffer_size(&a));
        assert_int_equal(one.bytes, byte_buffer_size(&a));
        byte_buffer_deinit(&row);
        byte_buffer_deinit(&a);
        byte_buffer_deinit(&b);
        user_store_deinit(&one);
        user_store_deinit(&other);
    }
}
