/* test_io_threads.c: sockets of clients, without connections and without a node. test_connection.c has whole
 * nodes with threads. */
#include "io_threads.h"
#include "unit_test.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

struct seen {
    bool is_open; /* io_client_open() has returned */
    uint32_t ends, closes;
};

struct stage {
    struct loop loop;
    struct io_threads *io;
    struct seen seen;
};

static void on_bytes(void *owner, const uint8_t *bytes, size_t size)
{
    (void)owner;
    (void)bytes;
    (void)size;
}

static void on_written(void *owner, size_t size)
{
    (void)owner;
    (void)size;
}

static void on_end(void *owner, enum io_end end)
{
    struct seen *seen = owner;

    assert_true(seen->is_open);
    assert_true((end & IO_END_OF_OUTPUT) != 0);
    seen->ends++;
}

static void on_closed(void *owner, struct transport transport)
{
    struct seen *seen = owner;

    assert_int_equal(transport.file, -1);
    seen->closes++;
}

static const struct io_events events = {NULL, on_bytes, on_written, on_end, on_closed};

static void start(struct stage *stage, uint32_t threads)
{
    memset(stage, 0, sizeof *stage);
    stage->loop.base = loop_make_base();
    stage->io = io_threads_create(&stage->loop, threads, &events);
}

static void turn(struct stage *stage)
{
    io_threads_send_orders(stage->io);
    (void)usleep(2000); /* a thread does what it can meanwhile */
    assert_int_not_equal(event_base_loop(stage->loop.base, EVLOOP_ONCE | EVLOOP_NONBLOCK), -1);
    io_threads_take_events(stage->io);
}

static void end(struct stage *stage, struct io_client *client)
{
    io_client_close(client);
    io_threads_destroy(stage->io);
    assert_int_equal(stage->seen.closes, 1);
    event_base_free(stage->loop.base);
}

/* As when the system's limit of watched files is reached: epoll takes no regular file. */
TEST(a_socket_that_cannot_be_watched_ends_later)
{
    struct stage stage;

    for (uint32_t threads = 0; threads < 2; threads++) {
        start(&stage, threads);
        struct io_client *client = io_client_open(
            stage.io, transport_plain(open("/proc/self/exe", O_RDONLY | O_CLOEXEC)), &stage.seen);

        stage.seen.is_open = true;
        for (int i = 0; i < 100 && stage.seen.ends == 0; i++) {
            turn(&stage);
        }
        assert_int_equal(stage.seen.ends, 1);
        end(&stage, client);
    }
}

/* By a thread that has output left for it, however long the loop takes to close the socket. */
TEST(that_a_client_is_gone_is_told_once)
{
    static const uint8_t bytes[1024 * 1024];
    struct stage stage;
    size_t taken;
    int files[2];

    start(&stage, 1);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, files), 0);
    struct io_client *client = io_client_open(stage.io, transport_plain(files[0]), &stage.seen);

    stage.seen.is_open = true;
    io_client_set_reading(client, false);
    (void)io_client_send(client, bytes, sizeof bytes, &taken);
    turn(&stage);
    (void)close(files[1]);
    for (int i = 0; i < 20; i++) {
        turn(&stage);
    }
    assert_int_equal(stage.seen.ends, 1);
    end(&stage, client);
}
