/* test_orders.c: the log says who asked for what cannot be undone, and for changes of the members. */
#include "runtime_child.h"

#include "temp_directory.h"
#include "unit_test.h"

#include <stdio.h>
#include <unistd.h>

TEST(whoever_removes_all_keys_or_changes_the_members_is_logged)
{
    struct runtime_child child;

    runtime_child_start(&child, NULL);
    int file = runtime_child_connect(child.port);

    runtime_child_send_text(file, "SET k v\r\nFLUSHALL\r\nFLUSHDB ASYNC\r\nRAFT REMOVE 9\r\n");
    runtime_child_expect(file, "+OK\r\n+OK\r\n+OK\r\n-ERR");
    assert_true(runtime_child_logs(&child, "level=info event=order node=1 client=127.0.0.1:"));
    assert_true(runtime_child_logs(&child, " command=\"flushall\""));
    assert_true(runtime_child_logs(&child, " command=\"flushdb ASYNC\""));
    assert_true(runtime_child_logs(&child, " command=\"raft REMOVE 9\""));
    assert_int_equal(runtime_child_count_logged(&child, "event=order"), 3);
    (void)close(file);
    runtime_child_stop(&child);
}

/* What was not carried out is no order. */
TEST(those_inside_of_transactions_and_scripts_are_logged_too)
{
    struct runtime_child child;

    runtime_child_start(&child, NULL);
    int file = runtime_child_connect(child.port);

    runtime_child_send_text(file, "MULTI\r\nSET k v\r\nFLUSHALL\r\nDISCARD\r\n");
    runtime_child_expect(file, "+OK\r\n+QUEUED\r\n+QUEUED\r\n+OK\r\n");
    runtime_child_send_text(file, "FLUSHALL now\r\nMULTI\r\nSET k v\r\nFLUSHALL SYNC\r\nFLUSHDB\r\nEXEC\r\n");
    runtime_child_expect(file, "-ERR syntax error\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n*3\r\n+OK\r\n");
    assert_true(runtime_child_logs(&child, " command=\"flushall SYNC\""));
    assert_true(runtime_child_logs(&child, " command=\"flushdb\""));
    assert_int_equal(runtime_child_count_logged(&child, "event=order"), 2);
    runtime_child_expect(file, "+OK\r\n+OK\r\n");
    runtime_child_send_text(file, "WATCH k\r\nMULTI\r\nFLUSHDB SYNC\r\nEXEC\r\n");
    runtime_child_expect(file, "+OK\r\n+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n");
    assert_true(runtime_child_logs(&child, " command=\"flushdb SYNC\""));
    assert_int_equal(runtime_child_count_logged(&child, "event=order"), 3);
    runtime_child_send_text(file, "EVAL \"return redis.call('FLUSHALL', 'ASYNC')\" 0\r\n");
    runtime_child_expect(file, "+OK\r\n");
    assert_true(runtime_child_logs(&child, "client=127.0.0.1:"));
    assert_true(runtime_child_logs(&child, " command=\"flushall ASYNC\""));
    assert_int_equal(runtime_child_count_logged(&child, "event=order"), 4);
    (void)close(file);
    runtime_child_stop(&child);
}

/* What a client sends cannot pass for fields or lines of the log. */
TEST(an_order_is_one_field_whatever_is_in_it)
{
    struct runtime_child child;

    runtime_child_start(&child, NULL);
    int file = runtime_child_connect(child.port);

    runtime_child_send_text(file, "*4\r\n$4\r\nRAFT\r\n$3\r\nADD\r\n$1\r\n9\r\n$10\r\na\" b=\\\nc:1\r\n");
    runtime_child_expect(file, "-ERR");
    assert_true(runtime_child_logs(&child, " command=\"raft ADD 9 a\\u0022\\u0020b=\\u005c\\u000ac:1\""));
    (void)close(file);
    runtime_child_stop(&child);
}
