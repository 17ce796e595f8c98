/* test_commands_lists.c: lists, small and as trees. */
#include "reply_words.h"
#include "types_testing.h"
#include "unit_test.h"

#include <stdio.h>

#define WRONG_TYPE     "-WRONGTYPE Operation against a key holding the wrong kind of value\r\n"
#define NOT_AN_INTEGER "-ERR value is not an integer or out of range\r\n"
#define SYNTAX         "-ERR syntax error\r\n"

COMMANDS_TEST(elements_come_and_go_at_both_ends)
{
    struct commands_testing *testing = *state;
    expect(testing, "LPUSHX l a", ":0\r\n");
    expect(testing, "LPUSH l c b a", ":3\r\n");
    expect(testing, "RPUSHX l d e f", ":6\r\n");
    expect(testing, "TYPE l", "+list\r\n");
    expect(testing, "LPOP l", "$1\r\na\r\n");
    expect(testing, "LPOP l 0", "*0\r\n");
    expect_words(testing, "RPOP l 2", "f e");
    expect(testing, "LMPOP 2 none l RIGHT", "*2\r\n$1\r\nl\r\n*1\r\n$1\r\nd\r\n");
    expect_words(testing, "LMPOP 1 l left COUNT 9", "l b c");
    expect(testing, "EXISTS l", ":0\r\n");
    expect(testing, "RPOP l", "$-1\r\n");
    expect(testing, "RPOP l 0", "*-1\r\n");
    expect(testing, "LMPOP 1 l LEFT", "*-1\r\n");
    testing->client.protocol = 3;
    expect(testing, "LPOP l 1", "_\r\n");
}

COMMANDS_TEST(elements_move)
{
    expect(*state, "RPUSH l a b c", ":3\r\n");
    expect(*state, "SET s v", "+OK\r\n");
    expect(*state, "RPOPLPUSH none s", "$-1\r\n");
    expect(*state, "RPOPLPUSH l s", WRONG_TYPE);
    expect_words(*state, "RPOPLPUSH l l", "c");
    expect_words(*state, "LMOVE l m LEFT RIGHT", "c");
    expect_words(*state, "LMOVE l m RIGHT RIGHT", "b");
    expect(*state, "PEXPIRE l 100", ":1\r\n");
    expect_words(*state, "LMOVE l l LEFT RIGHT", "a");
    expect(*state, "PTTL l", ":100\r\n");
    expect_words(*state, "LMOVE l m LEFT LEFT", "a");
    expect_words(*state, "LRANGE m 0 -1", "a c b");
    expect(*state, "EXISTS l", ":0\r\n");
}

COMMANDS_TEST(errors_come_in_the_order_of_redis)
{
    expect(*state, "SET s v", "+OK\r\n");
    expect(*state, "RPUSH l a", ":1\r\n");
    expect(*state, "LINDEX none x", "$-1\r\n");
    expect(*state, "LINDEX s x", WRONG_TYPE);
    expect(*state, "LINDEX l x", NOT_AN_INTEGER);
    expect(*state, "LINDEX l -9223372036854775808", "$-1\r\n");
    expect(*state, "LSET none x v", "-ERR no such key\r\n");
    expect(*state, "LSET l -2 v", "-ERR index out of range\r\n");
    expect(*state, "LRANGE s 0 x", NOT_AN_INTEGER);
    expect(*state, "LREM s x a", NOT_AN_INTEGER);
    expect(*state, "LINSERT s ABOVE a b", SYNTAX);
    expect(*state, "LMOVE s l LEFT UP", SYNTAX);
    expect(*state, "LPOP s x", "-ERR value is out of range, must be positive\r\n");
    expect(*state, "RPOP l 1 2", "-ERR wrong number of arguments for 'rpop' command\r\n");
    expect(*state, "LMPOP 0 l LEFT", "-ERR numkeys should be greater than 0\r\n");
    expect(*state, "LMPOP 2 l LEFT", SYNTAX);
    expect(*state, "LMPOP 1 l LEFT COUNT 0 x", "-ERR count should be greater than 0\r\n");
    expect(*state, "LMPOP 1 l LEFT COUNT 1 COUNT 1", SYNTAX);
    expect(*state, "LMPOP 2 s l LEFT", WRONG_TYPE);
    expect(*state, "LPOS s a COUNT -1", "-ERR COUNT can't be negative\r\n");
    expect(*state, "LPOS l a RANK", SYNTAX);
    expect(*state, "LLEN l", ":1\r\n");
}

COMMANDS_TEST(elements_are_searched)
{
    expect(*state, "RPUSH l x a x x b x", ":6\r\n");
    expect(*state, "LPOS l x RANK 2", ":2\r\n");
    expect(*state, "LPOS l x RANK 5", "$-1\r\n");
    expect_words(*state, "LPOS l x RANK -2 COUNT 0", "3 2 0");
    expect_words(*state, "LPOS l x COUNT 9 MAXLEN 3", "0 2");
    expect(*state, "LPOS none x COUNT 0", "*0\r\n");
    expect(*state, "LINSERT l AFTER b c", ":7\r\n");
    expect(*state, "LINSERT l before x y", ":8\r\n");
    expect(*state, "LINSERT l BEFORE z y", ":-1\r\n");
    expect(*state, "LINSERT none BEFORE z y", ":0\r\n");
    expect(*state, "LREM l -3 x", ":3\r\n");
    expect_words(*state, "LRANGE l 0 -1", "y x a b c");
}

/* ---- beside a plain array ---- */

enum { MODEL_MAX = 8000, KINDS = 5 };

struct model {
    int elements[MODEL_MAX];
    int count;
    uint64_t random;
};

static int draw(struct model *model, int below)
{
    model->random = model->random * 6364136223846793005u + 1442695040888963407u;
    return (int)((model->random >> 33) % (uint64_t)below);
}

static void model_remove(struct model *model, int first, int count)
{
    model->count -= count;
    memmove(&model->elements[first], &model->elements[first + count],
            (size_t)(model->count - first) * sizeof(int));
}

static void change_both(struct commands_testing *testing, struct model *model)
{
    const int element = draw(model, KINDS), count = draw(model, 300), at = draw(model, model->count);
    char line[100];
    switch (draw(model, 4)) {
    case 0:
        snprintf(line, sizeof line, "LREM l %d element-%d", count, element);
        for (int i = 0, left = count == 0 ? MODEL_MAX : count; i < model->count && left > 0; i++) {
            if (model->elements[i] == element) {
                model_remove(model, i--, 1);
                left--;
            }
        }
        break;
    case 1:
        snprintf(line, sizeof line, "LREM l -%d element-%d", count + 1, element);
        for (int i = model->count - 1, left = count + 1; i >= 0 && left > 0; i--) {
            if (model->elements[i] == element) {
                model_remove(model, i, 1);
                left--;
            }
        }
        break;
    case 2:
        snprintf(line, sizeof line, "LTRIM l %d %d", at / 2, at);
        model->count = at + 1;
        model_remove(model, 0, at / 2);
        break;
    default:
        snprintf(line, sizeof line, "LSET l %d element-%d", at - model->count, element);
        model->elements[at] = element;
    }
    assert_int_not_equal(commands_run(testing, line)[0], '-');
}

COMMANDS_TEST(trees_change_as_an_array_does)
{
    struct model model = {.random = 1};
    for (int round = 0; round < 150; round++) {
        while (model.count < 2000) {
            const int element = draw(&model, KINDS),
                      count = 1 + draw(&model, 3) * draw(&model, 3) * draw(&model, 60);
            char word[20];
            snprintf(word, sizeof word, "element-%d", element);
            types_run_many(*state, "RPUSH", "l", word, 0, (uint32_t)count);
            for (int i = 0; i < count; i++) {
                model.elements[model.count++] = element;
            }
        }
        change_both(*state, &model);
        const char *words = reply_words(*state, "LRANGE l 0 -1");
        assert_int_equal((strlen(words) + 1) / 10, model.count);
        for (int i = 0; i < model.count; i++) {
            assert_int_equal(words[10 * i + 8] - '0', model.elements[i]);
        }
    }
}

/* ---- long lists ---- */

COMMANDS_TEST(one_push_may_have_250000_elements)
{
    assert_string_equal(types_run_many(*state, "LPUSH", "l", "a#", 0, 250000), ":250000\r\n");
    assert_string_equal(types_run_many(*state, "RPUSH", "l", "b#", 0, 250000), ":500000\r\n");
    expect_words(*state, "LRANGE l 249998 250001", "a1 a0 b0 b1");
    expect_words(*state, "LINDEX l 4096", "a245903");
    expect_words(*state, "RPOP l 2", "b249999 b249998");
    expect(*state, "LTRIM l 1 2", "+OK\r\n");
    expect_words(*state, "LRANGE l 0 -1", "a249998 a249997");
}

COMMANDS_TEST(limits_count_what_is_done_and_not_what_is_there)
{
    ((struct commands_testing *)*state)->keeps_reply = true;
    static const char TOO_FAR[] = "-ERR the command would look at more than 1000000 elements";
    for (int i = 0; i < 17; i++) {
        types_run_many(*state, "RPUSH", "l", "x", 0, 250000);
    }
    expect(*state, "PEXPIRE l 100", ":1\r\n");
    expect(*state, "LSET l 999999 near", "+OK\r\n");
    expect(*state, "LSET l -5 far", "+OK\r\n");
    expect(*state, "LPOS l near", ":999999\r\n");
    expect(*state, "LPOS l far RANK -1", ":4249995\r\n");
    expect(*state, "LINSERT l AFTER near next", ":4250001\r\n");
    assert_memory_equal(commands_run(*state, "LPOS l next"), TOO_FAR, strlen(TOO_FAR));
    assert_memory_equal(commands_run(*state, "LREM l 0 x"), TOO_FAR, strlen(TOO_FAR));
    assert_memory_equal(commands_run(*state, "LPOP l 1000001"), TOO_FAR, strlen(TOO_FAR));
    expect(*state, "LREM l -1 far", ":1\r\n");
    expect(*state, "LLEN l", ":4250000\r\n");
    expect(*state, "LTRIM l 999998 1000000", "+OK\r\n");
    expect_words(*state, "LRANGE l 0 -1", "x near next");
    expect(*state, "PTTL l", ":100\r\n");
}
