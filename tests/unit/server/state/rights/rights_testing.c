/* rights_testing.c: see rights_testing.h. */
#include "rights_testing.h"

#include <stdio.h>

struct argument rights_text(const char *text)
{
    return (struct argument){.bytes = (const uint8_t *)text, .size = strlen(text)};
}

struct argument rights_hash(const char *password)
{
    static char hashes[4][PASSWORD_HASH_BYTES];
    static unsigned next;
    const struct argument text = rights_text(password);
    char *hash = hashes[next++ % 4];
    password_hash(&text, hash);
    return (struct argument){.bytes = (const uint8_t *)hash, .size = PASSWORD_HASH_BYTES};
}

struct rights_words rights_split(const char *line)
{
    struct rights_words words = {0};
    while (line != NULL && *line != '\0') {
        const char *end = strchrnul(line, '/');
        assert_true(words.count < RIGHTS_TESTING_WORDS_MAX);
        words.items[words.count++] =
            (struct argument){.bytes = (const uint8_t *)line, .size = (size_t)(end - line)};
        line = *end == '\0' ? end : end + 1;
    }
    return words;
}

struct user *rights_user(const char *rules)
{
    const struct rights_words words = rights_split(rules);
    struct byte_buffer error = {0};
    struct user *user = user_create();
    if (!user_apply_rules(user, words.items, words.count, &error)) {
        fail_msg("%.*s", (int)byte_buffer_size(&error), (const char *)byte_buffer_front(&error));
    }
    return user;
}

const char *rights_told(const char *rules)
{
    static char told[4096];
    const struct rights_words words = rights_split(rules);
    struct byte_buffer text = {0};
    struct user *user = user_create();
    if (user_apply_rules(user, words.items, words.count, &text)) {
        user_write_rules(user, &text);
    }
    snprintf(told, sizeof told, "%.*s", (int)byte_buffer_size(&text), (const char *)byte_buffer_front(&text));
    user_destroy(user);
    byte_buffer_deinit(&text);
    return told;
}

const char *rights_ask(const struct user *user, const char *line)
{
    static char answer[256];
    const struct rights_words words = rights_split(line);
    const struct command *command = command_find(words.items[0].bytes, words.items[0].size);
    struct rights_denial denial;
    uint64_t steps = 0;
    assert_non_null(command);
    if (rights_check(user, &(struct command_call){command, words.items, words.count, 0}, &steps, &denial)) {
        return "yes";
    }
    char name[RIGHTS_NAME_BYTES_MAX];
    rights_write_name(denial.command, denial.subcommand, name);
    snprintf(answer, sizeof answer, "%s %.*s", denial.reason == RIGHTS_COMMAND ? "command" : "key",
             denial.reason == RIGHTS_COMMAND ? (int)strlen(name) : (int)denial.object.size,
             denial.reason == RIGHTS_COMMAND ? name : (const char *)denial.object.bytes);
    return answer;
}
