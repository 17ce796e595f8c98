/* test_admin_socket.c: the administrator's way in, whatever stands in its way. */
#include "runtime_child.h"
#include "temp_directory.h"
#include "unit_test.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define FLAGS(...) ((const char *const[]){__VA_ARGS__, NULL})

enum { PLACES = 16, PATIENCE_S = 30, NOBODY = 65534 };

static void expect_answer(int file, const char *request, const char *answer)
{
    assert_true(file >= 0);
    runtime_child_send_text(file, request);
    runtime_child_expect(file, answer);
}

static void expect_pong(const char *path)
{
    const int file = runtime_child_try_socket(path);
    expect_answer(file, "PING\r\n", "+PONG\r\n");
    (void)close(file);
}

static char *default_path(const struct runtime_child *child)
{
    return temp_directory_join(child->directory, "data/admin.sock");
}

static char *ask_for_text(int file, const char *request)
{
    runtime_child_send_text(file, request);
    runtime_child_send_text(file, "QUIT\r\n");
    char *text = runtime_child_read_all(file);
    (void)close(file);
    return text;
}

TEST(it_is_one_redis_server_for_its_owner)
{
    struct runtime_child child;
    struct stat status;
    char who[64];
    runtime_child_start(&child, NULL);
    char *path = default_path(&child);
    assert_int_equal(stat(path, &status), 0);
    assert_true(S_ISSOCK(status.st_mode));
    assert_int_equal(status.st_mode & 07777, 0600);
    const int file = runtime_child_try_socket(path);
    expect_answer(file, "SET k v\r\nGET k\r\n", "+OK\r\n$1\r\nv\r\n");
    char *text = ask_for_text(file, "CLIENT LIST\r\nINFO server\r\n");
    (void)sprintf(who, "addr=unix-uid-%u:%u laddr=unix:0", (unsigned)getuid(), (unsigned)getpid());
    assert_non_null(strstr(text, who));
    assert_non_null(strstr(text, "redis_mode:standalone"));
    free(text);
    assert_int_equal(kill(child.pid, SIGTERM), 0);
    assert_int_equal(runtime_child_wait(&child), 0);
    assert_int_equal(stat(path, &status), -1);
    temp_directory_remove(child.directory);
    free(path);
}

TEST(other_users_are_kept_out)
{
    struct runtime_child child;
    if (getuid() != 0) {
        skip();
    }
    runtime_child_start(&child, NULL);
    char *path = default_path(&child), *data = temp_directory_join(child.directory, "data");
    assert_int_equal(chmod(child.directory, 0755), 0);
    assert_int_equal(chmod(data, 0755), 0);
    assert_int_equal(seteuid(NOBODY), 0);
    const int file = runtime_child_try_socket(path), problem = errno;
    assert_int_equal(seteuid(0), 0);
    assert_int_equal(file, -1);
    assert_int_equal(problem, EACCES);
    expect_pong(path);
    runtime_child_stop(&child);
    free(data);
    free(path);
}

TEST(what_a_killed_node_has_left_is_replaced)
{
    struct runtime_child child;
    struct stat status;
    char *directory = temp_directory_create(), *moved = temp_directory_join(directory, "moved.sock");
    for (int i = 0; i < 2; i++) {
        const char *const *flags = i == 0 ? NULL : FLAGS("--admin-socket", moved);
        runtime_child_start(&child, flags);
        char *path = i == 0 ? default_path(&child) : strdup(moved);
        expect_pong(path);
        assert_int_equal(kill(child.pid, SIGKILL), 0);
        (void)runtime_child_wait(&child);
        assert_int_equal(stat(path, &status), 0);
        assert_int_equal(runtime_child_try_socket(path), -1);
        runtime_child_try_start(&child, child.directory, flags);
        expect_pong(path);
        runtime_child_stop(&child);
        free(path);
    }
    free(moved);
    temp_directory_remove(directory);
}

TEST(a_long_path_is_none_too_many)
{
    struct runtime_child child = {.directory = temp_directory_create()};
    char name[201] = "";
    memset(name, 'd', sizeof name - 1);
    char *data = temp_directory_join(child.directory, name);
    char *path = temp_directory_join(data, "admin.sock");
    runtime_child_try_start(&child, child.directory, FLAGS("--data", data));
    expect_pong(path);
    runtime_child_stop(&child);
    free(path);
    free(data);
}

static void expect_node_without(char *directory, const char *path, const char *words)
{
    struct runtime_child child = {.directory = directory};
    runtime_child_try_start(&child, directory, FLAGS("--admin-socket", path));
    assert_int_not_equal(child.port, 0);
    assert_true(runtime_child_logs(&child, "event=admin-socket-missing"));
    assert_true(runtime_child_logs(&child, words));
    const int file = runtime_child_connect(child.port);
    expect_answer(file, "PING\r\n", "+PONG\r\n");
    (void)close(file);
    assert_int_equal(kill(child.pid, SIGTERM), 0);
    assert_int_equal(runtime_child_wait(&child), 0);
}

TEST(a_node_goes_on_without_it)
{
    struct runtime_child other;
    struct stat status;
    char *directory = temp_directory_create(), *file = temp_directory_join(directory, "file");
    char *nowhere = temp_directory_join(directory, "nowhere/admin.sock");
    runtime_child_start(&other, NULL);
    char *taken = default_path(&other);
    assert_int_equal(close(open(file, O_CREAT | O_WRONLY | O_CLOEXEC, 0600)), 0);
    expect_node_without(directory, nowhere, "No such file or directory; set admin-socket to another place");
    expect_node_without(directory, file, "a file that is no socket is there");
    expect_node_without(directory, taken, "Address already in use");
    assert_int_equal(stat(file, &status), 0);
    expect_pong(taken);
    runtime_child_stop(&other);
    free(taken);
    free(nowhere);
    free(file);
    temp_directory_remove(directory);
}

static void await_pong(const char *path)
{
    const struct timespec pause = {.tv_nsec = 50 * 1000 * 1000};
    int file = runtime_child_try_socket(path);
    for (int i = 0; file < 0 && i < PATIENCE_S * 20; i++) {
        (void)nanosleep(&pause, NULL);
        file = runtime_child_try_socket(path);
    }
    expect_answer(file, "PING\r\n", "+PONG\r\n");
    (void)close(file);
}

/* With all of the data directory, and then the old files are moved back over the new ones. */
TEST(it_comes_back_when_it_was_deleted)
{
    struct runtime_child child;
    runtime_child_start(&child, NULL);
    char *path = default_path(&child), *moved = temp_directory_join(child.directory, "moved");
    assert_int_equal(rename(path, moved), 0);
    await_pong(path);
    assert_int_equal(rename(moved, path), 0);
    await_pong(path);
    runtime_child_stop(&child);
    free(moved);
    free(path);
}

TEST(it_can_be_switched_off)
{
    struct runtime_child child;
    struct stat status;
    runtime_child_start(&child, FLAGS("--admin-socket", "no"));
    char *path = default_path(&child);
    assert_int_equal(stat(path, &status), -1);
    assert_int_equal(runtime_child_count_logged(&child, "admin-socket"), 0);
    runtime_child_stop(&child);
    free(path);
}

TEST(clients_who_take_all_places_leave_those_of_the_administrator)
{
    struct runtime_child child;
    int clients[3], administrators[PLACES];
    runtime_child_start(&child, FLAGS("--max-clients", "3"));
    char *path = default_path(&child);
    for (int i = 0; i < 3; i++) {
        clients[i] = runtime_child_connect(child.port);
        expect_answer(clients[i], "PING\r\n", "+PONG\r\n");
    }
    for (int i = 0; i < PLACES; i++) {
        administrators[i] = runtime_child_try_socket(path);
        expect_answer(administrators[i], "PING\r\n", "+PONG\r\n");
    }
    const int late = runtime_child_try_socket(path);
    char *all = runtime_child_read_all(late);
    assert_string_equal(all, "-ERR max number of clients reached\r\n");
    free(all);
    (void)close(late);
    for (int i = 0; i < PLACES; i++) {
        (void)close(administrators[i]);
    }
    for (int i = 0; i < 3; i++) {
        (void)close(clients[i]);
    }
    runtime_child_stop(&child);
    free(path);
}

/* The other two members are not there: no cluster is formed. */
TEST(it_serves_before_there_is_a_cluster)
{
    struct runtime_child child;
    char members[128];
    (void)sprintf(members, "1=127.0.0.1:%u,2=127.0.0.1:%u,3=127.0.0.1:%u", runtime_child_free_port(),
                  runtime_child_free_port(), runtime_child_free_port());
    runtime_child_start(&child, FLAGS("--cluster", members));
    char *path = default_path(&child);
    const int file = runtime_child_try_socket(path);
    expect_answer(file, "CONFIG SET log-level info\r\n", "+OK\r\n");
    char *text = ask_for_text(file, "RAFT STATUS\r\nINFO raft\r\n");
    assert_non_null(strstr(text, "\nrole:forming\n"));
    assert_non_null(strstr(text, "raft_role:forming"));
    free(text);
    runtime_child_stop(&child);
    free(path);
}
