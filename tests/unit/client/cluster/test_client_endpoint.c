/* test_client_endpoint.c: hosts and ports as text. */
#include "endpoint.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void assert_parses(const char *text, const char *host, uint16_t port)
{
    struct endpoint endpoint;
    assert_true(endpoint_parse(text, strlen(text), 0, &endpoint));
    assert_string_equal(endpoint.host, host);
    assert_int_equal(endpoint.port, port);
}

TEST(names_and_addresses_are_read)
{
    assert_parses("node1:7000", "node1", 7000);
    assert_parses("127.0.0.1:1", "127.0.0.1", 1);
    assert_parses("[::1]:7000", "::1", 7000);
    assert_parses(":65535", "", 65535);
}

TEST(the_last_colon_splits_an_address_without_brackets)
{
    assert_parses("::1:7000", "::1", 7000);
    assert_parses("fe80::1%eth0:7001", "fe80::1%eth0", 7001);
}

TEST(nonsense_is_refused)
{
    static const char *const wrong[] = {"",          "host",    "host:",     "host:0", "host:65536",
                                        "host:7a",   "host:-1", "host: 1",   "a b:1",  "[::1]",
                                        "[]:1",      "[::1:1",  "[::1]7000", "::1",    "h:123456",
                                        "a\033[m:1", ":",       "[::1]:",    "a,b:1",  "/run/kvd:1"};
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        struct endpoint endpoint;
        if (endpoint_parse(wrong[i], strlen(wrong[i]), 0, &endpoint)) {
            fail_msg("'%s' was taken", wrong[i]);
        }
    }
}

TEST(a_host_that_is_too_long_is_refused)
{
    char text[400];
    struct endpoint endpoint;
    memset(text, 'a', sizeof text);
    memcpy(text + ENDPOINT_HOST_BYTES_MAX - 1, ":7000", 6);
    assert_true(endpoint_parse(text, strlen(text), 0, &endpoint));
    memset(text, 'a', sizeof text);
    memcpy(text + ENDPOINT_HOST_BYTES_MAX, ":7000", 6);
    assert_false(endpoint_parse(text, strlen(text), 0, &endpoint));
}

TEST(a_socket_is_told_by_its_path)
{
    char text[ENDPOINT_TEXT_BYTES_MAX];
    struct endpoint endpoint = {.host = "host", .port = 1};
    assert_false(endpoint_is_socket(&endpoint));
    assert_true(endpoint_set_socket(&endpoint, "/run/kvd/admin.sock"));
    assert_true(endpoint_is_socket(&endpoint));
    assert_string_equal(endpoint_format(&endpoint, text), "/run/kvd/admin.sock");
    assert_true(endpoint_set_socket(&endpoint, "admin.sock"));
    assert_true(endpoint_is_socket(&endpoint));
    assert_false(endpoint_set_socket(&endpoint, ""));
}

TEST(a_default_port_fills_in)
{
    struct endpoint endpoint;
    assert_true(endpoint_parse("node1", 5, 7000, &endpoint));
    assert_int_equal(endpoint.port, 7000);
    assert_true(endpoint_parse("[::1]", 5, 7000, &endpoint));
    assert_string_equal(endpoint.host, "::1");
}

TEST(text_is_written_as_it_is_read)
{
    char text[ENDPOINT_TEXT_BYTES_MAX];
    struct endpoint endpoint = {.host = "::1", .port = 7000};
    assert_string_equal(endpoint_format(&endpoint, text), "[::1]:7000");
    assert_parses(text, "::1", 7000);
    memset(endpoint.host, ':', sizeof endpoint.host - 1); /* the longest text there is */
    endpoint.port = 65535;
    assert_int_equal(strlen(endpoint_format(&endpoint, text)), ENDPOINT_TEXT_BYTES_MAX - 1);
}

TEST(lists_are_read_and_hold_nothing_twice)
{
    struct endpoint_list list;
    const char *wrong = NULL;
    size_t wrong_size = 0;
    assert_true(endpoint_list_parse(&list, "a:1,b,A:1,[::1]:2", &wrong, &wrong_size));
    assert_int_equal(list.count, 3);
    assert_int_equal(list.items[1].port, ENDPOINT_DEFAULT_PORT);
    assert_false(endpoint_list_parse(&list, "a:1,,b:2", &wrong, &wrong_size));
    assert_int_equal(wrong_size, 0);
    assert_false(endpoint_list_parse(&list, "a:1,b:x,c:3", &wrong, &wrong_size));
    assert_int_equal(wrong_size, 3);
    assert_memory_equal(wrong, "b:x", 3);
    assert_false(endpoint_list_parse(&list, ":7000", NULL, NULL));
    assert_false(endpoint_list_parse(&list, ",", NULL, NULL));
    assert_false(endpoint_list_parse(&list, "a:1\nb:2", NULL, NULL));
    assert_true(endpoint_list_parse(&list, "a:1,\n  b:2,\r\n", NULL, NULL));
    assert_int_equal(list.count, 2);
}

TEST(a_full_list_takes_no_more)
{
    struct endpoint_list list = {.count = 0};
    struct endpoint endpoint = {.host = "a"};
    for (unsigned i = 1; i <= ENDPOINT_LIST_MAX; i++) {
        endpoint.port = (uint16_t)i;
        assert_int_equal(endpoint_list_add(&list, &endpoint), i - 1);
    }
    endpoint.port = 3;
    assert_int_equal(endpoint_list_add(&list, &endpoint), 2);
    endpoint.port = 1000;
    assert_int_equal(endpoint_list_add(&list, &endpoint), ENDPOINT_LIST_MAX);
    assert_int_equal(list.count, ENDPOINT_LIST_MAX);
}
