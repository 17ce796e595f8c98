/* test_client_stream_print.c: replies of any shape. Those of a real server are in test_kvcli_streams.py. */
#include "allocate.h"
#include "stream_print.h"
#include "text.h"
#include "unit_test.h"

#include <stdlib.h>
#include <string.h>

static struct answer make_answer(unsigned *seed, int depth)
{
    static const char *const words[] = {"1-0", "entries", "pending", "\x1b[2J", ""};
    const int kind = rand_r(seed) % (depth > 0 ? 9 : 4);
    const size_t number = (size_t)rand_r(seed) % 5;
    if (kind < 2) {
        return (struct answer){kind == 0 ? ANSWER_NIL : ANSWER_INTEGER, .integer = (int64_t)number};
    }
    if (kind < 4) {
        const size_t size = strlen(words[number]);
        return (struct answer){ANSWER_STRING, .text = allocate_copy(words[number], size), .size = size};
    }
    struct answer answer = {kind == 4 ? ANSWER_MAP : ANSWER_ARRAY,
                            .count = kind == 4 ? number / 2 * 2 : number};
    answer.elements = answer.count > 0 ? allocate_zeroed(answer.count, sizeof answer) : NULL;
    for (size_t i = 0; i < answer.count; i++) {
        answer.elements[i] = make_answer(seed, depth - 1);
    }
    return answer;
}

TEST(no_reply_crashes_it_or_steers_the_terminal)
{
    static char commands[][2][12] = {{"xrange"},   {"xread"},           {"xautoclaim"},
                                     {"xpending"}, {"xinfo", "stream"}, {"xinfo", "groups"}};
    unsigned seed = 1;
    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++) {
        const struct command_argument arguments[] = {{.bytes = commands[i][0]}, {.bytes = commands[i][1]}};
        size_t printed = 0;
        for (int round = 0; round < 20000; round++) {
            struct answer answer = make_answer(&seed, 2 + round % 3);
            struct byte_buffer text = {0};
            if (stream_print_reply(&text, &answer, arguments, 2)) {
                assert_null(strchr(text_c_string(&text), '\x1b'));
                printed++;
            }
            byte_buffer_deinit(&text);
            answer_deinit(&answer);
        }
        assert_in_range(printed, 1, 10000);
    }
}
