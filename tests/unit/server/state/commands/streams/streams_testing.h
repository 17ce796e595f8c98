/* streams_testing.h: what the tests of stream commands share. */
#ifndef STREAMS_TESTING_H
#define STREAMS_TESTING_H

#include "reply_words.h"
#include "unit_test.h"

/* With the newest rules. The second has nodes so small that a few entries are a high tree. */
int streams_testing_setup(void **state);
int streams_testing_setup_tiny(void **state);
/* With the first rules that had streams. */
int streams_testing_setup_old(void **state);

#define STREAMS_TEST(name)     TEST_WITH(name, streams_testing_setup, commands_testing_teardown)
#define STREAMS_TEST_OLD(name) TEST_WITH(name, streams_testing_setup_old, commands_testing_teardown)
#define STREAMS_TEST_TWICE(name)                                                                             \
    TEST_RUN(name, " with tiny nodes", streams_testing_setup_tiny, commands_testing_teardown)                \
    STREAMS_TEST(name)

/* Adds the entries `first`-0 to `last`-0 to the key s, each with the field f and a value of so many v. */
void streams_fill(struct commands_testing *testing, uint64_t first, uint64_t last, size_t value_bytes);
/* So many entries, which all are pending for the consumer c of the group g. */
void streams_fill_pending(struct commands_testing *testing, uint64_t count);
void streams_set_clock_offset(struct commands_testing *testing, int64_t offset_ms);
/* reply_words(), for a command that may note what nobody is told of: a consumer's time, or a duplicate. */
const char *streams_quietly(struct commands_testing *testing, const char *line);
/* The reply is an error with these words, and nothing has changed. */
void expect_refusal(struct commands_testing *testing, const char *line, const char *words);
void expect_among_words(struct commands_testing *testing, const char *line, const char *words);

#endif
