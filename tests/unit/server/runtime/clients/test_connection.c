/* test_connection.c: clients of a real node over real sockets: what arrives in pieces, too much, too long, or
 * half. */
#include "runtime_child.h"
#include "temp_directory.h"
#include "unit_test.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define FLAGS(...) ((const char *const[]){__VA_ARGS__, NULL})

TEST(a_long_pipeline_is_answered_in_order)
{
    enum { COUNT = 20000 };
    struct runtime_child child;
    size_t size = 0;
    char *text = malloc(COUNT * 32), *replies = malloc(COUNT * 16);

    runtime_child_start(&child, FLAGS("--client-pending-bytes", "64KiB"));
    int file = runtime_child_connect(child.port);

    for (int i = 0; i < COUNT; i++) {
        size += (size_t)sprintf(text + size, "INCR counter\r\n");
    }
    /* Sent by another process: the node may stop reading until its replies are taken. */
    pid_t sender = fork();

    if (sender == 0) {
        runtime_child_send(file, text, size);
        _exit(0);
    }
    size = 0;
    for (int i = 1; i <= COUNT; i++) {
        size += (size_t)sprintf(replies + size, ":%d\r\n", i);
    }
    runtime_child_expect(file, replies);
    assert_int_equal(waitpid(sender, NULL, 0), sender);
    (void)close(file);
    free(text);
    free(replies);
    runtime_child_stop(&child);
}

TEST(what_was_sent_before_the_end_is_answered)
{
    struct runtime_child child;

    runtime_child_start(&child, NULL);
    for (int round = 0; round < 20; round++) {
        int file = runtime_child_connect(child.port);

        runtime_child_send_text(file, "SET a 1\r\nINCR a\r\nGET a\r\nPING\r\nINCR a\r\nGET unfinished");
        assert_int_equal(shutdown(file, SHUT_WR), 0);
        char *all = runtime_child_read_all(file);

        assert_string_equal(all, "+OK\r\n:2\r\n$1\r\n2\r\n+PONG\r\n:3\r\n");
        free(all);
        (void)close(file);
    }
    runtime_child_stop(&child);
}

TEST(clients_that_close_their_connections_count_as_no_errors)
{
    struct runtime_child child;

    runtime_child_start(&child, NULL);
    for (int round = 0; round < 2; round++) { /* the second one reads what came of the first */
        int file = runtime_child_connect(child.port);

        runtime_child_send_text(file, "INFO errorstats\r\n");
        assert_int_equal(shutdown(file, SHUT_WR), 0);
        char *all = runtime_child_read_all(file);

        assert_string_equal(all, "$14\r\n# Errorstats\r\n\r\n");
        free(all);
        (void)close(file);
    }
    runtime_child_stop(&child);
}

TEST(quit_is_answered_and_closes)
{
    struct runtime_child child;

    runtime_child_start(&child, NULL);
    int file = runtime_child_connect(child.port);

    runtime_child_send_text(file, "SET a 1\r\nQUIT\r\n");
    char *all = runtime_child_read_all(file);

    assert_string_equal(all, "+OK\r\n+OK\r\n");
    free(all);
    (void)close(file);
    /* Also when the client has closed its side before the QUIT's turn came. */
    for (int round = 0; round < 20; round++) {
        file = runtime_child_connect(child.port);
        runtime_child_send_text(file, "SET a 1\r\nQUIT\r\n");
        assert_int_equal(shutdown(file, SHUT_WR), 0);
        all = runtime_child_read_all(file);
        assert_string_equal(all, "+OK\r\n+OK\r\n");
        free(all);
        (void)close(file);
    }
    runtime_child_stop(&child);
}

/* The error must reach the client, although much of what it sent is never read. */
TEST(a_broken_request_is_answered_after_earlier_ones_and_closes)
{
    struct runtime_child child;
    char *junk = malloc(300000);

    memset(junk, 'x', 300000);
    runtime_child_start(&child, NULL);
    int file = runtime_child_connect(child.port);

    runtime_child_send_text(file, "INCR a\r\n*1\r\n@3\r\nfoo\r\n");
    char *all = runtime_child_read_all(file);

    assert_string_equal(all, ":1\r\n-ERR Protocol error: expected '$', got '@'\r\n");
    free(all);
    (void)close(file);

    file = runtime_child_connect(child.port);
    for (int i = 0; i < 5; i++) {
        (void)send(file, junk, 300000, MSG_NOSIGNAL | MSG_DONTWAIT);
    }
    all = runtime_child_read_all(file);
    assert_string_equal(all,
                        "-ERR Protocol error: too big inline request: at most 65536 bytes are possible\r\n");
    free(all);
    (void)close(file);
    free(junk);
    runtime_child_stop(&child);
}

static bool is_told(const char *answer)
{
    return strncmp(answer, "-ERR no memory", 14) == 0;
}

/* Waits until `least` of the clients were told that there is no memory for what they have sent so far. */
static void wait_until_told(const int *files, bool *told, int count, int least)
{
    for (int tries = 0, sum = 0; sum < least; tries++) {
        assert_true(tries < 3000);
        (void)usleep(tries == 0 ? 0 : 10000);
        for (int i = 0; i < count; i++) {
            char start[64] = "";

            if (!told[i] && recv(files[i], start, sizeof start - 1, MSG_DONTWAIT) > 0) {
                assert_true(is_told(start));
                told[i] = true;
                sum++;
            }
        }
    }
}

/* The others send what was missing, and get the reply or are told now. At least one is served. */
static void expect_some_served(const int *files, const bool *told, int count, const char *rest,
                               const char *reply)
{
    int served = 0;

    for (int i = 0; i < count; i++) {
        char start[64] = "";

        if (!told[i]) {
            (void)send(files[i], rest, strlen(rest), MSG_NOSIGNAL);
            assert_true(recv(files[i], start, sizeof start - 1, 0) > 0);
            assert_true(is_told(start) || strcmp(start, reply) == 0);
            served += !is_told(start);
        }
        (void)close(files[i]);
    }
    assert_true(served > 0);
}

/* Each sends most of a large value and stops. Those that do not fit under client-memory are told so; small
 * requests go on. */
TEST(half_sent_requests_do_not_fill_the_memory)
{
    enum { CLIENTS = 30, SENT_BYTES = 200000 };
    struct runtime_child child;
    int files[CLIENTS];
    bool told[CLIENTS] = {false};
    char *junk = calloc(1, SENT_BYTES + 3);

    memset(junk, 'x', SENT_BYTES);
    runtime_child_start(&child, FLAGS("--client-memory", "1MiB"));
    for (int i = 0; i < CLIENTS; i++) {
        files[i] = runtime_child_connect(child.port);
        runtime_child_send_text(files[i], "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$400000\r\n");
        (void)send(files[i], junk, SENT_BYTES, MSG_NOSIGNAL);
    }
    int other = runtime_child_connect(child.port);

    runtime_child_send_text(other, "SET small 1\r\n");
    runtime_child_expect(other, "+OK\r\n");
    wait_until_told(files, told, CLIENTS, CLIENTS - 10);
    memcpy(junk + SENT_BYTES, "\r\n", 3);
    expect_some_served(files, told, CLIENTS, junk, "+OK\r\n");
    (void)close(other);
    free(junk);
    runtime_child_stop(&child);
}

/* What a short argument costs is more than its bytes. */
TEST(half_sent_requests_of_many_empty_arguments_do_not_fill_the_memory)
{
    enum {
        CLIENTS = 100,
        ARGUMENTS = 2500, /* 15,000 bytes, and four times as much to remember them */
    };
    static const char argument[] = "$0\r\n\r\n";
    struct runtime_child child;
    int files[CLIENTS];
    bool told[CLIENTS] = {false};
    size_t size = 0;
    char *text = malloc(64 + ARGUMENTS * sizeof argument);

    size = (size_t)sprintf(text, "*%d\r\n$3\r\nDEL\r\n", ARGUMENTS + 2);
    for (int i = 0; i < ARGUMENTS; i++) {
        size += (size_t)sprintf(text + size, "%s", argument);
    }
    runtime_child_start(&child, FLAGS("--client-memory", "1MiB"));
    for (int i = 0; i < CLIENTS; i++) {
        files[i] = runtime_child_connect(child.port);
        runtime_child_send(files[i], text, size);
    }
    wait_until_told(files, told, CLIENTS, CLIENTS - 20);
    /* One that was let in is served when it is complete. */
    expect_some_served(files, told, CLIENTS, argument, ":0\r\n");
    free(text);
    runtime_child_stop(&child);
}

/* The signal comes while the turn lasts in which the backup is begun, so that the next turn is the last. */
TEST(a_node_that_is_stopped_as_a_backup_begins_ends_well)
{
    struct runtime_child child;

    for (int round = 0; round < 10; round++) {
        runtime_child_start(&child, NULL);
        int first = runtime_child_connect(child.port), file = runtime_child_connect(child.port);

        runtime_child_send_text(first, "SET a 1\r\nRAFT BACKUP\r\n"); /* all that there is goes to disk */
        free(runtime_child_read_all(first));
        (void)close(first);
        runtime_child_send_text(file, "EVAL \"for i = 1, 2000000 do end return 1\" 0\r\nRAFT BACKUP\r\n");
        (void)usleep(4000);
        assert_int_equal(kill(child.pid, SIGTERM), 0);
        free(runtime_child_read_all(file));
        (void)close(file); /* else the node waits for that */
        assert_int_equal(runtime_child_wait(&child), 0);
        temp_directory_remove(child.directory);
    }
}

static int use_threads(void **state)
{
    (void)state;
    runtime_child_io_threads = "2";
    return 0;
}

TEST_GROUP("the loop reads and writes", NULL, NULL)
TEST_GROUP("threads do", use_threads, NULL)
