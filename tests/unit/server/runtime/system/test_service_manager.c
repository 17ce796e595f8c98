/* test_service_manager.c: who waits for a service is told when it is ready. */
#include "service_manager.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* `name` begins with '@' for one without a file, as in NOTIFY_SOCKET. */
static void expect_told(const char *name)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const int file = socket(AF_UNIX, SOCK_DGRAM, 0);
    char text[100] = "";

    memcpy(address.sun_path, name, strlen(name));
    if (name[0] == '@') {
        address.sun_path[0] = '\0';
    }
    const size_t size = offsetof(struct sockaddr_un, sun_path) + strlen(name);

    assert_int_equal(bind(file, (const struct sockaddr *)&address, (socklen_t)size), 0);
    assert_int_equal(setenv("NOTIFY_SOCKET", name, 1), 0);
    service_manager_tell_ready();
    assert_int_equal(recv(file, text, sizeof text - 1, MSG_DONTWAIT), strlen("READY=1"));
    assert_string_equal(text, "READY=1");
    assert_int_equal(close(file), 0);
}

TEST(who_waits_is_told)
{
    char name[100];

    (void)snprintf(name, sizeof name, "@kvd-test-%d", (int)getpid());
    expect_told(name);
    (void)snprintf(name, sizeof name, "/tmp/kvd-test-%d", (int)getpid());
    expect_told(name);
    assert_int_equal(unlink(name), 0);
}

TEST(nothing_happens_where_nobody_waits)
{
    static const char *const NOBODY[] = {"", "/nowhere/at/all", "@"};

    assert_int_equal(unsetenv("NOTIFY_SOCKET"), 0);
    service_manager_tell_ready();
    for (size_t i = 0; i < sizeof NOBODY / sizeof *NOBODY; i++) {
        assert_int_equal(setenv("NOTIFY_SOCKET", NOBODY[i], 1), 0);
        service_manager_tell_ready();
    }
}
