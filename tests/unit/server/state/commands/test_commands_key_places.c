/* test_commands_key_places.c: commands with keys at two places (command_run.c, command_key_use.c). */
#include "command_key_use.h"
#include "commands_testing.h"
#include "unit_test.h"

static const struct command COUNTED = {.name = "counted",
                                       .arity = -4,
                                       .flags = COMMAND_WRITE,
                                       .first_key = 1,
                                       .last_key = 1,
                                       .key_step = 1,
                                       .key_use = KEY_OW | KEY_UPDATE,
                                       .other_key_use = KEY_RO | KEY_ACCESS,
                                       .keys_count_at = 2};

static uint32_t behind_third(const struct argument *arguments, uint32_t count, uint32_t before)
{
    (void)arguments;
    return count > 3 && before == 0 ? 3 : 0;
}

static const struct command STORING = {.name = "storing",
                                       .arity = -2,
                                       .flags = COMMAND_WRITE,
                                       .first_key = 1,
                                       .last_key = 1,
                                       .key_step = 1,
                                       .key_use = KEY_RO | KEY_ACCESS,
                                       .other_key_use = KEY_OW | KEY_UPDATE,
                                       .next_odd_key = behind_third};

/* As XREAD: the first half of what follows the third word. */
static uint32_t first_half(const struct argument *arguments, uint32_t count, uint32_t before)
{
    (void)arguments;
    const uint32_t next = before == 0 ? 3 : before + 1;
    return next < 3 + (count - 3) / 2 ? next : 0;
}

static const struct command ONLY_ODD = {.name = "odd",
                                        .arity = -3,
                                        .flags = COMMAND_READ,
                                        .key_use = KEY_RO | KEY_ACCESS,
                                        .next_odd_key = first_half};

/* Each key's position, and whether it is read or written. */
static void expect_keys(const struct command *command, const char *number, uint32_t count,
                        const char *expected)
{
    const struct argument words[8] = {[2] = {(const uint8_t *)number, strlen(number)}};
    char text[32] = "", *at = text;
    for (uint32_t key = 0; at < text + 16 && (key = command_next_key(command, words, count, key)) != 0;) {
        *at++ = (char)('0' + key);
        *at++ = command_key_access(command, words, count, key) == COMMAND_KEY_READ ? 'r' : 'w';
    }
    assert_string_equal(text, expected);
}

TEST(a_destination_stands_before_counted_keys)
{
    expect_keys(&COUNTED, "1", 4, "1w3r");
    expect_keys(&COUNTED, "2", 8, "1w3r4r");
    expect_keys(&COUNTED, "3", 5, "");
    expect_keys(&COUNTED, "0", 5, "");
    expect_keys(&COUNTED, "1", 3, "");
}

TEST(a_destination_stands_behind_a_word)
{
    expect_keys(&STORING, "store", 3, "1r");
    expect_keys(&STORING, "store", 4, "1r3w");
    expect_keys(&STORING, "store", 8, "1r3w");
}

TEST(a_function_alone_may_name_all_keys)
{
    expect_keys(&ONLY_ODD, "streams", 3, "");
    expect_keys(&ONLY_ODD, "streams", 5, "3r");
    expect_keys(&ONLY_ODD, "streams", 7, "3r4r");
    char buffer[COMMAND_ERROR_BYTES_MAX];
    const struct argument words[7] = {[4] = {.size = COMMAND_KEY_BYTES_MAX + 1}};
    assert_non_null(command_validate(&ONLY_ODD, words, 7, buffer));
    assert_null(command_validate(&ONLY_ODD, words, 5, buffer));
    assert_true(command_has_keys(&ONLY_ODD));
}

TEST(sizes_are_for_keys_at_both_places)
{
    char buffer[COMMAND_ERROR_BYTES_MAX];
    for (uint32_t i = 0; i < 6; i++) {
        static const uint32_t PLACES[] = {1, 3, 4}; /* the last is no key */
        const struct command *command = i < 3 ? &COUNTED : &STORING;
        const uint32_t place = PLACES[i % 3];
        struct argument words[5] = {[2] = {(const uint8_t *)"1", 1}};
        words[place].size = COMMAND_KEY_BYTES_MAX + 1;
        assert_int_equal(command_validate(command, words, 5, buffer) != NULL, place != 4);
    }
}
