/* test_protocol_command_codec.c */
#include "command_codec.h"
#include "unit_test.h"

#include <stdlib.h>
#include <string.h>

static struct argument text_argument(const char *text)
{
    return (struct argument){.bytes = (const uint8_t *)text, .size = strlen(text)};
}

TEST(the_form_is_the_one_on_disk)
{
    const struct argument arguments[] = {text_argument("k"), text_argument(""), text_argument("value")};
    static const uint8_t EXPECTED[] = {
        26,   0,    0, 0,      /* bytes that follow */
        0x2c, 0x01, 0, 0,      /* opcode 300, database, zero */
        3,    0,    0, 0,      /* arguments */
        1,    0,    0, 0, 'k', /* */
        0,    0,    0, 0,      /* */
        5,    0,    0, 0, 'v', 'a', 'l', 'u', 'e',
    };
    uint8_t bytes[sizeof EXPECTED];
    assert_int_equal(command_codec_size(arguments, 3), sizeof EXPECTED);
    command_codec_write(bytes, 300, arguments, 3);
    assert_memory_equal(bytes, EXPECTED, sizeof EXPECTED);
    command_codec_set_database(bytes, 255);
    assert_int_equal(bytes[6], 255);
    assert_int_equal(command_codec_database(bytes), 255);
    bytes[6] = 0;
    assert_memory_equal(bytes, EXPECTED, sizeof EXPECTED);
}

TEST(commands_are_read_back_one_after_the_other)
{
    const struct argument arguments[] = {text_argument("a\r\nb"), text_argument("")};
    uint8_t bytes[256];
    size_t first = command_codec_size(arguments, 2);
    size_t second = command_codec_size(NULL, 0);
    command_codec_write(bytes, 7, arguments, 2);
    command_codec_write(bytes + first, 65535, NULL, 0);

    uint16_t opcode;
    struct argument_list views = {0};
    assert_int_equal(command_codec_whole_size(bytes), first);
    assert_int_equal(command_codec_read(bytes, first + second, &opcode, &views), first);
    assert_int_equal(opcode, 7);
    assert_int_equal(views.count, 3);
    assert_null(views.items[0].bytes); /* for the name */
    assert_int_equal(views.items[1].size, 4);
    assert_memory_equal(views.items[1].bytes, "a\r\nb", 4);
    assert_int_equal(views.items[2].size, 0);
    assert_int_equal(command_codec_read(bytes + first, second, &opcode, &views), second);
    assert_int_equal(opcode, 65535);
    assert_int_equal(views.count, 4);
    assert_int_equal(command_codec_read(bytes + first + second, 0, &opcode, &views), 0);
    assert_int_equal(views.count, 4);
    argument_list_deinit(&views);
}

TEST(whatever_is_cut_short_is_refused)
{
    const struct argument arguments[] = {text_argument("key"), text_argument("value")};
    uint8_t bytes[64];
    size_t size = command_codec_size(arguments, 2);
    command_codec_write(bytes, 7, arguments, 2);
    uint16_t opcode;
    struct argument_list views = {0};
    for (size_t cut = 0; cut < size; cut++) {
        uint8_t *exact = malloc(cut + 1); /* so that the sanitizer sees a byte too far */
        assert_non_null(exact);
        memcpy(exact, bytes, cut);
        exact = realloc(exact, cut == 0 ? 1 : cut);
        assert_non_null(exact);
        assert_int_equal(command_codec_read(exact, cut, &opcode, &views), 0);
        assert_int_equal(views.count, 0);
        free(exact);
    }
    assert_int_equal(command_codec_read(bytes, size, &opcode, &views), size);
    argument_list_deinit(&views);
}

TEST(lengths_that_do_not_add_up_are_refused)
{
    const struct argument arguments[] = {text_argument("key"), text_argument("value")};
    uint8_t good[64] = {0};
    size_t size = command_codec_size(arguments, 2);
    command_codec_write(good, 7, arguments, 2);
    static const struct {
        size_t at;
        uint8_t byte;
    } CHANGES[] = {
        {0, 7},  {0, 23}, {0, 25},   {3, 255}, /* the whole */
        {7, 1},                                /* the zero */
        {8, 1},  {8, 3},  {11, 255},           /* the number of arguments */
        {12, 2}, {12, 4}, {15, 255}, {19, 4},  {19, 6}, {22, 255},
    };
    for (size_t i = 0; i < sizeof CHANGES / sizeof CHANGES[0]; i++) {
        uint8_t bytes[64];
        uint16_t opcode;
        struct argument_list views = {0};
        memcpy(bytes, good, sizeof bytes);
        assert_int_not_equal(bytes[CHANGES[i].at], CHANGES[i].byte);
        bytes[CHANGES[i].at] = CHANGES[i].byte;
        if (command_codec_read(bytes, size, &opcode, &views) != 0)
            fail_msg("byte %zu as %d was accepted", CHANGES[i].at, CHANGES[i].byte);
        argument_list_deinit(&views);
    }
}

TEST(an_argument_more_is_as_if_it_had_been_there)
{
    const struct argument arguments[] = {{.bytes = (const uint8_t *)"one", .size = 3},
                                         {.bytes = (const uint8_t *)"", .size = 0},
                                         {.bytes = (const uint8_t *)"three", .size = 5}};
    uint8_t whole[64] = {0}, grown[64] = {0};
    command_codec_write(whole, 7, arguments, 3);
    command_codec_write(grown, 7, arguments, 1);
    for (int i = 1; i < 3; i++) {
        const size_t before = command_codec_whole_size(grown);
        command_codec_add_argument(grown, &arguments[i]);
        assert_int_equal(command_codec_whole_size(grown) - before,
                         command_codec_argument_size(&arguments[i]));
    }
    assert_memory_equal(grown, whole, sizeof whole);
}
