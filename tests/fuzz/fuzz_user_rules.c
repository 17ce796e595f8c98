/* fuzz_user_rules.c: libFuzzer on the words of ACL SETUSER, one a line.
 *
 * Any words: no crash. Without passwords in clear text they mean the same. What they make is told in a form
 * that makes the same user again; and no password is told.
 */
#include "password.h"
#include "rights_check.h"
#include "user.h"

#include <stdlib.h>
#include <string.h>

enum { WORDS_MAX = 200 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(bool condition)
{
    if (!condition) {
        abort();
    }
}

static void check_same(const struct byte_buffer *a, const struct byte_buffer *b)
{
    check(byte_buffer_size(a) == byte_buffer_size(b));
    check(byte_buffer_size(a) == 0 ||
          memcmp(byte_buffer_front(a), byte_buffer_front(b), byte_buffer_size(a)) == 0);
}

/* NULL: the rules are wrong. */
static struct user *make(const struct argument *rules, uint32_t count, struct byte_buffer *told)
{
    struct byte_buffer error = {0};
    struct user *user = user_create();
    if (!user_apply_rules(user, rules, count, &error)) {
        check(byte_buffer_size(&error) > 0);
        user_destroy(user);
        user = NULL;
    } else {
        user_write_rules(user, told);
    }
    byte_buffer_deinit(&error);
    return user;
}

static void ask(const struct user *user)
{
    static const struct argument MGET[] = {
        {(const uint8_t *)"mget", 4}, {(const uint8_t *)"a", 1}, {(const uint8_t *)"", 0}};
    static const struct argument SELECT[] = {{(const uint8_t *)"select", 6}, {(const uint8_t *)"0", 1}};
    struct rights_denial denial;
    uint64_t steps = 0;
    const bool may_read = rights_check(
        user, &(struct command_call){command_find(MGET[0].bytes, MGET[0].size), MGET, 3, 0}, &steps, &denial);
    const bool may_select = rights_check(
        user, &(struct command_call){command_find(SELECT[0].bytes, SELECT[0].size), SELECT, 2, 0}, &steps,
        &denial);
    (void)may_read;
    (void)may_select;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct argument words[3 + WORDS_MAX] = {
        {(const uint8_t *)"acl", 3}, {(const uint8_t *)"setuser", 7}, {(const uint8_t *)"a", 1}};
    uint32_t count = 3;
    for (size_t begin = 0; begin < size && count < 3 + WORDS_MAX; count++) {
        const uint8_t *end = memchr(data + begin, '\n', size - begin);
        words[count] = (struct argument){.bytes = data + begin,
                                         .size = end == NULL ? size - begin : (size_t)(end - data) - begin};
        begin += words[count].size + 1;
    }
    struct byte_buffer told = {0}, told_hidden = {0}, told_again = {0};
    struct hidden_passwords hidden;
    struct user *user = make(words + 3, count - 3, &told);
    if (passwords_hide(words, count, &hidden)) {
        struct user *same = make(hidden.arguments + 3, hidden.count - 3, &told_hidden);
        check((user == NULL) == (same == NULL));
        check_same(&told, &told_hidden);
        user_destroy(same);
        hidden_passwords_deinit(&hidden);
    }
    if (user != NULL) {
        struct user *again = user_read(byte_buffer_front(&told), byte_buffer_size(&told));
        user_write_rules(again, &told_again);
        check_same(&told, &told_again);
        ask(user);
        user_destroy(again);
    }
    user_destroy(user);
    byte_buffer_deinit(&told);
    byte_buffer_deinit(&told_hidden);
    byte_buffer_deinit(&told_again);
    return 0;
}
