/* scripts_testing.h: an engine with a host that is a few made-up commands.
 *
 *   PING               +PONG
 *   ECHO text          the text
 *   GET key            null
 *   REPLY bytes        those bytes as they are: any reply
 *   SET ...            +OK; refused to scripts that only read
 *
 * Time is counted in steps: a script ends after steps_max.
 */
#ifndef SCRIPTS_TESTING_H
#define SCRIPTS_TESTING_H

#include "script_engine.h"
#include "script_store.h"
#include "unit_test.h"

#include <string.h>

struct scripts_testing {
    struct script_engine *engine;
    struct script_host host;
    uint64_t steps_max;
    enum script_verdict verdict; /* beyond steps_max */
    uint64_t steps;              /* at the last question */
    uint32_t questions, calls;
    int protocol;           /* of the client */
    struct byte_buffer out; /* the last reply; ends with a zero byte that is not counted */
    struct byte_buffer log; /* lines of redis.log() */
    struct script_store store;
};

int scripts_testing_setup(void **state);
int scripts_testing_teardown(void **state);

/* EVAL, without keys and arguments. */
const char *scripts_eval(struct scripts_testing *testing, const char *script);
/* Any command about scripts; its words are separated by '|'. What it changes in the store is applied. */
const char *scripts_run(struct scripts_testing *testing, const char *words);
const char *scripts_run_arguments(struct scripts_testing *testing, const struct argument *arguments,
                                  uint32_t count);

#define expect_eval(testing, script, reply) assert_string_equal(scripts_eval(testing, script), reply)
#define expect_run(testing, words, reply)   assert_string_equal(scripts_run(testing, words), reply)
#define expect_part(text, part)             assert_non_null(strstr(text, part))

#define SCRIPTS_TEST(name) TEST_WITH(name, scripts_testing_setup, scripts_testing_teardown)

#endif
