/* test_sim_data_model.c: the model of the data knows what commands do, as Redis documents it. */
#include "data_model.h"

#include "sim_words.h"
#include "unit_test.h"

#include <stdlib.h>

enum { BEGIN_MS = 1000 };

/* Readers may lose a key from 100 ms before its time on, and have lost it 100 ms after it. */
static struct data_window window(const void *context, const struct data_expiry *expiry)
{
    (void)context;
    return (struct data_window){(expiry->at_ms - 100) * 1000, (expiry->at_ms + 100) * 1000};
}

static int create(void **state)
{
    struct data_model *model = calloc(1, sizeof *model);
    *model = (struct data_model){.window = window, .log_time_ms = BEGIN_MS};
    *state = model;
    return 0;
}

static int destroy(void **state)
{
    data_model_deinit(*state);
    free(*state);
    return 0;
}

static struct data_asker asker_now(const struct data_model *model)
{
    return (struct data_asker){model->log_time_ms * 1000, model->log_time_ms * 1000};
}

static void check_write(struct data_model *model, const char *command, const char *expected)
{
    struct sim_words words;
    struct answer answer, other = sim_words_answer(expected);
    sim_words_split(&words, command);
    assert_true(data_model_write(model, words.arguments, words.count, asker_now(model), &answer));
    if (!data_model_is_same(&answer, &other)) {
        fail_msg("%s is not answered with %s", command, expected);
    }
    answer_deinit(&answer);
    answer_deinit(&other);
}

static bool can_read(struct data_model *model, const char *command, const char *seen)
{
    struct sim_words words;
    struct answer answer = sim_words_answer(seen);
    sim_words_split(&words, command);
    const bool can = data_model_explains(model, words.arguments, words.count, asker_now(model), &answer);
    answer_deinit(&answer);
    return can;
}

struct step {
    const char *command, *answer;
};

static void check_steps(struct data_model *model, const struct step *steps)
{
    for (; steps->command != NULL; steps++) {
        check_write(model, steps->command, steps->answer);
    }
}

#define CASE(name) TEST_WITH(name, create, destroy)

CASE(test_writes_answer_as_redis_documents)
{
    static const struct step steps[] = {
        {"SET k a", "+OK"},        {"SET k b NX", "nil"},
        {"SET k b XX GET", "$a"},  {"SET n b XX", "nil"},
        {"SET n b NX GET", "nil"}, {"GETSET k c", "$b"},
        {"GETDEL k", "$c"},        {"GETDEL k", "nil"},
        {"SETNX k d", ":1"},       {"SETNX k e", ":0"},
        {"DEL k n x", ":2"},       {"MSET a 1 b 2", "+OK"},
        {"MSETNX b 3 c 3", ":0"},  {"MSETNX c 3 d 4", ":1"},
        {"INCR a", ":2"},          {"DECRBY a 5", ":-3"},
        {"APPEND a 0", ":3"},      {"INCRBY a 1", ":-29"},
        {"SET a 01", "+OK"},       {"INCR a", "-ERR"},
        {"APPEND new xy", ":2"},   {"SET a 9223372036854775807", "+OK"},
        {"INCR a", "-ERR"},        {"FLUSHALL", "+OK"},
        {"GETEX a", "nil"},        {NULL, NULL},
    };
    check_steps(*state, steps);
}

CASE(test_times_to_live_are_set_kept_and_removed)
{
    static const struct step steps[] = {
        {"EXPIRE k 5", ":0"},
        {"SET k a", "+OK"},
        {"PERSIST k", ":0"},
        {"EXPIRE k 5 XX", ":0"},
        {"EXPIRE k 5 GT", ":0"},
        {"EXPIRE k 5 LT", ":1"},
        {"EXPIRE k 6 NX", ":0"},
        {"EXPIRE k 4 GT", ":0"},
        {"PEXPIRE k 6000 GT", ":1"},
        {"EXPIREAT k 8 LT", ":0"},
        {"PERSIST k", ":1"},
        {"SET k b EX 5", "+OK"},
        {"SET k c KEEPTTL", "+OK"},
        {"PERSIST k", ":1"},
        {"SETEX k 5 d", "+OK"},
        {"SET k e", "+OK"},
        {"PERSIST k", ":0"},
        {"GETEX k PX 5", "$e"},
        {"GETEX k PERSIST", "$e"},
        {"PERSIST k", ":0"},
        {"EXPIRE k -1", ":1"},
        {"GETDEL k", "nil"},
        {NULL, NULL},
    };
    check_steps(*state, steps);
}

CASE(test_writes_go_by_log_time)
{
    struct data_model *model = *state;
    check_write(model, "SET k a PX 500", "+OK");
    check_write(model, "SET w a PXAT 1500", "+OK");
    model->log_time_ms = BEGIN_MS + 499;
    check_write(model, "GETEX k", "$a");
    check_write(model, "GETEX w", "$a");
    model->clock_offset_ms = 1;
    check_write(model, "GETEX w", "nil");
    check_write(model, "GETEX k", "$a");
    model->log_time_ms++;
    check_write(model, "GETEX k", "nil");
}

/* The wall clock is ahead for a while. What was purged then is gone for good, and nothing else is. */
CASE(test_what_was_purged_does_not_come_back)
{
    struct data_model *model = *state;
    check_write(model, "SET gone a PXAT 1500", "+OK");
    check_write(model, "SET later a PXAT 1501", "+OK");
    check_write(model, "SET lasting a PX 500", "+OK");
    check_write(model, "SET stays a", "+OK");
    model->clock_offset_ms = 500;
    model->log_time_ms = BEGIN_MS + 1;
    data_model_purge(model, BEGIN_MS);
    model->clock_offset_ms = 0;
    check_write(model, "GETEX gone", "nil");
    check_write(model, "GETEX later", "$a");
    check_write(model, "GETEX lasting", "$a");
    check_write(model, "GETEX stays", "$a");
}

/* A leader that has just started may take log time for later than it is. */
CASE(test_nothing_is_purged_before_its_log_time)
{
    struct data_model *model = *state;
    check_write(model, "SET k a PX 500", "+OK");
    data_model_purge(model, BEGIN_MS + 500);
    check_write(model, "GETEX k", "$a");
}

CASE(test_databases_have_their_own_keys)
{
    struct data_model *model = *state;
    check_write(model, "SET k zero", "+OK");
    check_write(model, "SET moves a PX 500", "+OK");
    model->database = 1;
    assert_true(can_read(model, "GET k", "nil"));
    check_write(model, "SET k one", "+OK");
    model->database = 0;
    check_write(model, "MOVE k 1", ":0");
    check_write(model, "MOVE x 1", ":0");
    check_write(model, "MOVE moves 1", ":1");
    assert_true(can_read(model, "MGET k moves", "$zero,nil"));
    check_write(model, "SWAPDB 1 0", "+OK");
    assert_true(can_read(model, "MGET k moves", "$one,$a"));
    check_write(model, "PERSIST moves", ":1");
    check_write(model, "FLUSHDB", "+OK");
    assert_true(can_read(model, "MGET k moves", "nil,nil"));
    model->database = 1;
    assert_true(can_read(model, "MGET k moves", "$zero,nil"));
    model->database = 2;
    check_write(model, "FLUSHALL", "+OK");
    model->database = 1;
    assert_true(can_read(model, "GET k", "nil"));
}

CASE(test_reads_see_what_is_there)
{
    struct data_model *model = *state;
    check_write(model, "MSET k abc n 5", "+OK");
    assert_true(can_read(model, "GET k", "$abc") && !can_read(model, "GET k", "nil"));
    assert_true(can_read(model, "MGET k x n", "$abc,nil,$5") &&
                !can_read(model, "MGET k x n", "$abc,nil,nil"));
    assert_true(can_read(model, "EXISTS k", ":1") && !can_read(model, "EXISTS k", ":0"));
    assert_true(can_read(model, "EXISTS k x n", ":2") && !can_read(model, "EXISTS k x n", ":3"));
    assert_true(can_read(model, "TYPE k", "+string") && can_read(model, "TYPE x", "+none"));
    assert_true(can_read(model, "STRLEN k", ":3") && can_read(model, "STRLEN x", ":0"));
    assert_true(can_read(model, "TTL k", ":-1") && can_read(model, "TTL x", ":-2"));
    check_write(model, "EXPIRE k 5", ":1");
    assert_true(can_read(model, "TTL k", ":5") && !can_read(model, "TTL k", ":-1"));
}

CASE(test_a_key_vanishes_for_all_readers_at_once)
{
    struct data_model *model = *state;
    check_write(model, "SET k a PX 500", "+OK");
    assert_false(can_read(model, "GET k", "nil"));
    model->log_time_ms = BEGIN_MS + 450;
    assert_true(can_read(model, "GET k", "$a"));
    assert_true(can_read(model, "GET k", "nil"));
    model->log_time_ms++;
    assert_false(can_read(model, "GET k", "$a"));
    check_write(model, "GETDEL k", "nil");
}

CASE(test_hashes_and_sets_are_read_in_any_order)
{
    struct data_model *model = *state;
    check_write(model, "HSET h a 1 b 2 a 3", ":2");
    assert_true(can_read(model, "HGETALL h", "$a,$3,$b,$2") && can_read(model, "HGETALL h", "$b,$2,$a,$3"));
    assert_false(can_read(model, "HGETALL h", "$a,$2,$b,$3") || can_read(model, "HGETALL h", "$a,$3,$a,$3"));
    check_write(model, "SADD s a b c", ":3");
    assert_true(can_read(model, "SMEMBERS s", "$c,$a,$b"));
    assert_false(can_read(model, "SMEMBERS s", "$a,$b") || can_read(model, "SMEMBERS s", "$a,$b,$b") ||
                 can_read(model, "SMEMBERS s", "$a,$b,$c,$d"));
    assert_true(can_read(model, "SCARD h", "-WRONGTYPE no") && !can_read(model, "SCARD h", "-ERR no"));
}

CASE(test_lists_and_sorted_sets_are_read_in_their_order)
{
    struct data_model *model = *state;
    check_write(model, "RPUSH l a b c", ":3");
    check_write(model, "LMOVE l l RIGHT LEFT", "$c");
    assert_true(can_read(model, "LRANGE l 0 -1", "$c,$a,$b") &&
                !can_read(model, "LRANGE l 0 -1", "$a,$b,$c"));
    check_write(model, "ZADD z 2 a 1 c 2 b", ":3");
    assert_true(can_read(model, "ZRANGE z 0 -1", "$c,$a,$b") &&
                !can_read(model, "ZRANGE z 0 -1", "$c,$b,$a"));
}

CASE(test_spop_takes_what_was_told_or_some_member)
{
    struct data_model *model = *state;
    struct answer told = sim_words_answer("$c");
    check_write(model, "SADD s a b c d", ":4");
    model->told = &told;
    check_write(model, "SPOP s", "$c");
    assert_false(can_read(model, "SPOP s", "$a"));
    model->told = NULL;
    check_write(model, "SPOP s", "nil");
    assert_true(can_read(model, "SMEMBERS s", "$a,$b") && can_read(model, "SMEMBERS s", "$d,$b"));
    assert_false(can_read(model, "SMEMBERS s", "$a,$c") || can_read(model, "SMEMBERS s", "$a,$b,$d"));
    check_write(model, "SPOP s 2", "nil");
    assert_true(can_read(model, "TYPE s", "+none"));
    answer_deinit(&told);
}

CASE(test_a_collection_may_vanish_around_its_time)
{
    struct data_model *model = *state;
    check_write(model, "SADD s a", ":1");
    check_write(model, "PEXPIRE s 500", ":1");
    check_write(model, "RENAME s o", "+OK");
    assert_false(can_read(model, "SCARD o", ":0"));
    model->log_time_ms = BEGIN_MS + 450;
    assert_true(can_read(model, "SCARD o", ":0") && can_read(model, "SCARD o", ":1"));
    model->log_time_ms = BEGIN_MS + 500;
    assert_false(can_read(model, "SCARD o", ":1"));
}
