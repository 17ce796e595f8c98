/* test_sim_client_history.c: what clients cannot have seen is found, and what they can is not. */
#include "client_history.h"

#include "sim_words.h"

#include "command.h"
#include "command_codec.h"
#include "entry_codec.h"
#include "unit_test.h"

#include <stdlib.h>
#include <string.h>

/* What a client asked, and where its node says that it was carried out. `answer` NULL: there was none; "": it
 * was told that it did not happen. */
struct seen {
    uint64_t connection;
    const char *command;
    uint64_t before; /* entries that were committed when it was asked */
    const char *answer;
    uint64_t after; /* and when it was answered */
    uint64_t index;
};

/* Each entry has one command; the log ends with NULL. NULL: all is well. */
static const char *judge(struct client_history *history, const struct seen *seen, const char *const *log)
{
    struct sim_words words;
    for (; seen->command != NULL; seen++) {
        sim_words_split(&words, seen->command);
        const size_t command =
            client_history_ask(history, 1, seen->connection, words.arguments, words.count,
                               (struct client_history_moment){seen->before * 10, seen->before});
        if (seen->answer == NULL) {
            client_history_unknown(history, command);
        } else if (seen->answer[0] != '\0') {
            struct answer answer = sim_words_answer(seen->answer);
            client_history_answer(history, command, &answer,
                                  (struct client_history_moment){seen->after * 10, seen->after});
            client_history_place(history, command, (struct sim_place){.index = seen->index});
            answer_deinit(&answer);
        }
    }
    const char *reason = client_history_begin(history);
    for (uint64_t index = 1; log[index - 1] != NULL && reason == NULL; index++) {
        uint8_t entry[200];
        const struct entry_header header = {.commands_count = 1, .clock_ms = ENTRY_CLOCK_IS_LOG_TIME | 1000};
        sim_words_split(&words, log[index - 1]);
        const struct command *command = command_find(words.arguments[0].bytes, words.arguments[0].size);
        const uint16_t opcode = command == NULL ? COMMAND_OPCODE_CLOCK : command->opcode; /* no client's */
        entry_codec_write_header(entry, &header);
        command_codec_write(entry + ENTRY_HEADER_BYTES, opcode, words.arguments + 1, words.count - 1);
        reason = client_history_commit(history, index, entry,
                                       ENTRY_HEADER_BYTES +
                                           command_codec_size(words.arguments + 1, words.count - 1));
    }
    return reason == NULL ? client_history_end(history) : reason;
}

#define WRITE(connection, command, before, answer, after, index)                                             \
    {                                                                                                        \
        connection, command, before, answer, after, index                                                    \
    }
#define READ(connection, command, before, answer, after) WRITE(connection, command, before, answer, after, 0)
#define UNKNOWN(connection, command, before)             WRITE(connection, command, before, NULL, 0, 0)
#define DENIED(connection, command, before)              WRITE(connection, command, before, "", 0, 0)
#define LOG(...)                                                                                             \
    (const char *const[])                                                                                    \
    {                                                                                                        \
        __VA_ARGS__, NULL                                                                                    \
    }
#define SEEN(...)                                                                                            \
    (const struct seen[])                                                                                    \
    {                                                                                                        \
        __VA_ARGS__,                                                                                         \
        {                                                                                                    \
            0                                                                                                \
        }                                                                                                    \
    }

static void check(const struct seen *seen, const char *const *log, const char *expected)
{
    struct client_history *history = client_history_create(NULL, NULL);
    const char *reason = judge(history, seen, log);
    if ((reason == NULL) != (expected == NULL) || (reason != NULL && strstr(reason, expected) == NULL)) {
        fail_msg("%s", reason == NULL ? "nothing was found" : reason);
    }
    client_history_destroy(history);
}

TEST(test_what_can_be_is_explained)
{
    check(SEEN(WRITE(1, "SET k a", 0, "+OK", 1, 1), READ(1, "GET k", 0, "$a", 2),
               READ(2, "GET k", 0, "nil", 1), UNKNOWN(2, "INCR n", 0), READ(3, "GET n", 1, "nil", 2),
               READ(3, "GET n", 1, "$1", 2), UNKNOWN(4, "INCR n", 0), DENIED(4, "DEL k", 1)),
          LOG("SET k a", "INCR n"), NULL);
}

TEST(test_an_acknowledged_write_that_is_lost_is_found)
{
    check(SEEN(WRITE(1, "SET k a", 0, "+OK", 1, 0)), LOG("SET k b"), "it is not in the log");
    check(SEEN(WRITE(1, "SET k a", 0, "+OK", 1, 1), UNKNOWN(2, "SET k b", 0)), LOG("SET k b"),
          "another command in its place");
    check(SEEN(WRITE(1, "SET k a", 0, "+OK", 1, 2), UNKNOWN(2, "SET k b", 0)), LOG("SET k b"),
          "nothing that was committed");
    check(SEEN(WRITE(1, "SET k a", 0, "+OK", 1, 1), READ(2, "GET k", 1, "nil", 1)), LOG("SET k a"),
          "asked get k");
}

TEST(test_a_write_that_is_answered_before_it_is_committed_is_found)
{
    check(SEEN(UNKNOWN(1, "SET k a", 0), WRITE(2, "INCR n", 0, ":1", 1, 2)), LOG("SET k a", "INCR n"),
          "asked incr n");
}

TEST(test_a_write_that_happens_twice_is_found)
{
    check(SEEN(WRITE(1, "INCR n", 0, ":1", 2, 1)), LOG("INCR n", "INCR n"), "nobody asked this");
    check(SEEN(UNKNOWN(1, "INCR n", 0)), LOG("INCR n", "INCR n"), "nobody asked this");
    check(SEEN(WRITE(1, "INCR n", 0, ":2", 1, 1)), LOG("INCR n"), "the answer is 1");
    check(SEEN(WRITE(1, "INCR n", 0, ":1", 1, 1), READ(2, "GET n", 1, "$2", 1)), LOG("INCR n"),
          "asked get n");
}

TEST(test_a_write_that_was_denied_and_happens_is_found)
{
    check(SEEN(DENIED(1, "SET k a", 0)), LOG("SET k a"), "nobody asked this");
}

TEST(test_a_stale_read_is_found)
{
    check(SEEN(WRITE(1, "SET k a", 0, "+OK", 1, 1), WRITE(1, "SET k b", 1, "+OK", 2, 2),
               READ(2, "GET k", 2, "$a", 2)),
          LOG("SET k a", "SET k b"), "asked get k");
}

TEST(test_a_read_of_the_future_is_found)
{
    check(SEEN(WRITE(1, "SET k a", 0, "+OK", 1, 1), WRITE(1, "SET k b", 1, "+OK", 2, 2),
               READ(2, "GET k", 0, "$b", 1)),
          LOG("SET k a", "SET k b"), "asked get k");
}

TEST(test_keys_are_read_at_one_moment)
{
    const char *const *log = LOG("SET a 1", "SET b 2");
    check(SEEN(UNKNOWN(1, "SET a 1", 0), UNKNOWN(1, "SET b 2", 0), READ(2, "MGET a b", 0, "$1,nil", 2)), log,
          NULL);
    check(SEEN(UNKNOWN(1, "SET a 1", 0), UNKNOWN(1, "SET b 2", 0), READ(2, "MGET a b", 0, "nil,$2", 2)), log,
          "asked mget");
}

TEST(test_the_order_of_a_connection_counts)
{
    const char *const *log = LOG("SET k a", "SET k b");
    const struct seen a = WRITE(1, "SET k a", 0, "+OK", 2, 1), b = WRITE(1, "SET k b", 0, "+OK", 2, 2);
    check(SEEN(a, b), log, NULL);
    check(SEEN(b, a), log, "what was asked later");
    check(SEEN(a, READ(1, "GET k", 0, "nil", 2), b), log, "asked get k");
    check(SEEN(a, b, READ(2, "GET k", 0, "$b", 2), READ(2, "GET k", 0, "$a", 2)), log, "asked get k");
    check(SEEN(b, UNKNOWN(1, "SET k a", 0)), log, "nobody asked this");
}

/* Its time is over by the first clock, and not by the second one. The numbers are 8 bytes each. */
TEST(test_a_key_that_has_expired_stays_away_when_the_clock_is_set_back)
{
    check(SEEN(UNKNOWN(1, "SET k a PXAT 1500", 0), WRITE(2, "GETDEL k", 0, "nil", 4, 4)),
          LOG("SET k a PXAT 1500", "CLOCK aaaaaaaa", "CLOCK \xff\xff\xff\xff\xff\xff\xff\xff", "GETDEL k"),
          NULL);
}

TEST(test_a_write_that_is_not_in_the_log_must_have_changed_nothing)
{
    const struct seen first = WRITE(1, "HSET h f a", 0, ":1", 1, 1),
                      second = WRITE(1, "HDEL h f", 1, ":1", 2, 2);
    const char *const *log = LOG("HSET h f a", "HDEL h f");
    check(SEEN(first, second, READ(2, "HSET h f a", 0, ":0", 2)), log, NULL);
    check(SEEN(first, second, READ(2, "HSET h f a", 2, ":0", 2)), log, "asked hset h f a");
    check(SEEN(first, second, READ(2, "HSET h f b", 0, ":0", 2)), log, "asked hset h f b");
    check(SEEN(first, second, READ(2, "HSET h g a", 0, ":1", 2)), log, "asked hset h g a");
}
