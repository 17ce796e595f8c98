/* test_socket.c: what a socket knows of the end of its connection. */
#include "socket.h"
#include "unit_test.h"

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

enum { WAIT_MS = 150 };

struct pair {
    int client, server;
};

static struct pair send_request(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int listener = socket(AF_INET, SOCK_STREAM, 0);
    struct pair pair = {.client = socket(AF_INET, SOCK_STREAM, 0)};
    assert_int_equal(bind(listener, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(listen(listener, 1), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &(socklen_t){sizeof address}), 0);
    assert_int_equal(connect(pair.client, (struct sockaddr *)&address, sizeof address), 0);
    pair.server = accept(listener, NULL, NULL);
    (void)close(listener);
    /* It leaves with what follows, however long this process is held up. */
    assert_int_equal(send(pair.client, "INCR n\r\n", 8, MSG_MORE), 8);
    return pair;
}

static void wait_a_while(void)
{
    (void)poll(NULL, 0, WAIT_MS);
}

static uint64_t look_later(struct pair pair)
{
    wait_a_while();
    assert_true(socket_has_hung_up(pair.server));
    const uint64_t ms = socket_silence_before_end_ms(pair.server);
    (void)close(pair.client);
    (void)close(pair.server);
    return ms;
}

TEST(a_client_that_has_waited_before_its_end_shows)
{
    const struct pair pair = send_request();
    assert_int_equal(send(pair.client, "\r\n", 2, 0), 2);
    wait_a_while();
    assert_int_equal(shutdown(pair.client, SHUT_WR), 0);
    assert_true(look_later(pair) >= WAIT_MS / 2);
}

TEST(a_client_that_only_sends_and_closes_has_not_waited)
{
    const struct pair pair = send_request();
    assert_int_equal(shutdown(pair.client, SHUT_WR), 0);
    assert_true(look_later(pair) < WAIT_MS / 3);
}

TEST(the_acknowledgement_of_a_late_reply_is_not_taken_for_the_end)
{
    const struct pair pair = send_request();
    assert_int_equal(shutdown(pair.client, SHUT_WR), 0);
    wait_a_while();
    assert_int_equal(send(pair.server, "+OK\r\n", 5, 0), 5);
    assert_int_equal(look_later(pair), 0);
}

/* The kernel asks again and again whether the client has room, and each answer is an ACK. */
TEST(a_client_that_has_not_read_its_replies_yet_has_not_waited)
{
    static const char REPLY[1024 * 1024];
    const struct pair pair = send_request();
    assert_true(send(pair.server, REPLY, sizeof REPLY, MSG_DONTWAIT) > 0);
    (void)poll(NULL, 0, 3 * WAIT_MS); /* until the client's kernel takes no more */
    assert_int_equal(send(pair.client, "INCR n\r\n", 8, MSG_MORE), 8);
    assert_int_equal(shutdown(pair.client, SHUT_WR), 0);
    (void)poll(NULL, 0, 8 * WAIT_MS);
    assert_int_equal(look_later(pair), 0);
}
