/* test_http_host.c: names that no stranger can make lead to this node. */
#include "http_host.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct node_view *make_view(void)
{
    struct node_view *view = calloc(1, sizeof *view);
    assert_non_null(view);
    view->members_count = 2;
    (void)snprintf(view->members[0].vitals.http_host, NODE_HOST_BYTES_MAX, "node2.example.org");
    (void)snprintf(view->members[1].host, NODE_HOST_BYTES_MAX, "clients.example.org");
    (void)snprintf(view->members[1].bus_host, NODE_HOST_BYTES_MAX, "bus.example.org");
    return view;
}

static void expect(const char *const *hosts, bool expected)
{
    struct node_view *view = make_view();
    for (; *hosts != NULL; hosts++) {
        if (http_host_is_ours(*hosts, view) != expected) {
            fail_msg("%s", *hosts);
        }
    }
    free(view);
}

TEST(hosts_that_nobody_else_can_have)
{
    static const char *const hosts[] = {"127.0.0.1:8000",
                                        "192.0.2.7",
                                        "[::1]:8000",
                                        "[fd00::4]",
                                        "localhost:8000",
                                        "node1:8000",
                                        "NODE2.example.org:9000",
                                        "clients.example.org",
                                        "bus.example.org:1",
                                        NULL};
    expect(hosts, true);
}

TEST(hosts_that_anybody_can_have)
{
    static const char *const hosts[] = {"",
                                        "evil.example.com:8000",
                                        "127.0.0.1.example.com",
                                        "node1.example.org",
                                        "1.2.3:8000",
                                        ":8000",
                                        "[::1",
                                        NULL};
    expect(hosts, false);
}

TEST(a_host_that_is_too_long_is_none)
{
    char host[2 * NODE_HOST_BYTES_MAX];
    struct node_view *view = make_view();
    memset(host, 'a', sizeof host);
    for (size_t size = NODE_HOST_BYTES_MAX - 1; size <= NODE_HOST_BYTES_MAX + 1; size++) {
        host[size] = '\0';
        assert_int_equal(http_host_is_ours(host, view), size < NODE_HOST_BYTES_MAX);
        host[size] = 'a';
    }
    free(view);
}
