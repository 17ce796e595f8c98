/* test_shutdown.c: a node that is told to end does so, whatever its disk does. */
#include "runtime_child.h"
#include "temp_directory.h"
#include "unit_test.h"

#include <lmdb.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum { PATIENCE_MS = 30000 };

/* Shared with the node: its disk hangs. */
static atomic_bool *disk_hangs;

/* In the place of the C library's. */
int fdatasync(int file)
{
    while (disk_hangs != NULL && atomic_load(disk_hangs)) {
        (void)usleep(1000);
    }
    return (int)syscall(SYS_fdatasync, file);
}

/* If not 0, the node gets this signal whenever it closes a file of LMDB, as it does at its very end. */
static int late_signal;

/* The linker puts the second in the place of LMDB's. */
void close_env(MDB_env *env) __asm__("__real_mdb_env_close");
void signal_and_close_env(MDB_env *env) __asm__("__wrap_mdb_env_close");

void signal_and_close_env(MDB_env *env)
{
    if (late_signal != 0) {
        (void)kill(getpid(), late_signal);
    }
    close_env(env);
}

static bool has_ended(pid_t pid)
{
    siginfo_t information = {0};

    for (int ms = 0; ms < PATIENCE_MS && information.si_pid == 0; ms += 10) {
        assert_int_equal(waitid(P_PID, (id_t)pid, &information, WEXITED | WNOHANG | WNOWAIT), 0);
        (void)usleep(10000);
    }
    return information.si_pid == pid;
}

/* The log's journal comes to LMDB at the very end, and that was waited for without a limit. */
TEST(test_a_second_signal_ends_a_node_whose_disk_hangs)
{
    struct runtime_child node;

    disk_hangs = mmap(NULL, sizeof *disk_hangs, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_true(disk_hangs != MAP_FAILED);
    runtime_child_start(&node, NULL);
    int client = runtime_child_connect(node.port);

    runtime_child_send_text(client, "SET k v\r\n");
    runtime_child_expect(client, "+OK\r\n");
    atomic_store(disk_hangs, true);
    assert_int_equal(kill(node.pid, SIGTERM), 0);
    assert_true(runtime_child_logs(&node, "stopping"));
    assert_int_equal(kill(node.pid, SIGTERM), 0);
    bool ended = has_ended(node.pid);

    atomic_store(disk_hangs, false);
    assert_int_equal(runtime_child_wait(&node), 0);
    assert_true(ended);
    (void)close(client);
    temp_directory_remove(node.directory);
}

TEST(a_second_signal_stops_at_once)
{
    struct runtime_child child;

    runtime_child_start(&child, NULL);
    assert_int_equal(kill(child.pid, SIGINT), 0);
    (void)kill(child.pid, SIGTERM);
    assert_int_equal(runtime_child_wait(&child), 0);
    temp_directory_remove(child.directory);
}

TEST(a_signal_at_the_very_end_does_not_change_the_exit_code)
{
    static const int signals[] = {SIGTERM, SIGINT, SIGHUP};

    for (size_t i = 0; i < sizeof signals / sizeof *signals; i++) {
        struct runtime_child child;

        late_signal = signals[i];
        runtime_child_start(&child, NULL);
        late_signal = 0;
        runtime_child_stop(&child);
    }
}

/* A start can take long, and nobody reads signals meanwhile. This node starts again when it has its id. */
TEST(a_signal_ends_a_node_that_is_about_to_start_again)
{
    struct runtime_child member, joining;
    char members[40], own[40];

    (void)snprintf(members, sizeof members, "1=127.0.0.1:%u", (unsigned)runtime_child_free_port());
    (void)snprintf(own, sizeof own, "127.0.0.1:%u", (unsigned)runtime_child_free_port());
    runtime_child_start(&member, (const char *[]){"--id", "1", "--cluster", members, NULL});
    late_signal = SIGTERM;
    runtime_child_start(&joining,
                        (const char *[]){"--id", "auto", "--join", members + 2, "--bus-listen", own, NULL});
    late_signal = 0;
    assert_true(has_ended(joining.pid));
    assert_int_equal(runtime_child_wait(&joining), 128 + SIGTERM);
    temp_directory_remove(joining.directory);
    runtime_child_stop(&member);
}
