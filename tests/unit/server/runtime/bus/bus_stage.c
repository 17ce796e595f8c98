/* bus_stage.c: see bus_stage.h. */
#include "bus_stage.h"

#include "bus_codec.h"

#include <arpa/inet.h>
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

const struct bus_secret bus_stage_secret = {.size = sizeof BUS_STAGE_SECRET - 1, .bytes = BUS_STAGE_SECRET};

void bus_stage_say(int file, const struct bus_message *message)
{
    struct byte_buffer frame = {0};

    bus_codec_encode(&frame, message);
    runtime_child_send(file, byte_buffer_front(&frame), byte_buffer_size(&frame));
    byte_buffer_deinit(&frame);
}

bool bus_stage_hear(int file, struct bus_message *message)
{
    uint8_t bytes[8192];
    size_t size = 0, consumed, wanted;

    for (;;) {
        enum bus_codec_result result =
            bus_codec_decode(bytes, size, sizeof bytes - BUS_FRAME_HEADER_BYTES, message, &consumed, &wanted);

        assert_int_not_equal(result, BUS_CODEC_ERROR);
        if (result == BUS_CODEC_MESSAGE) {
            return true;
        }
        assert_true(wanted <= sizeof bytes);
        ssize_t got = read(file, bytes + size, wanted - size); /* never more than this frame */

        if (got == 0 || (got < 0 && errno == ECONNRESET)) {
            return false;
        }
        assert_true(got > 0);
        size += (size_t)got;
    }
}

void bus_stage_expect_closed(int file)
{
    char *all = runtime_child_read_all(file);

    free(all);
    (void)close(file);
}

void bus_stage_expect_refused(int file, enum bus_refusal code)
{
    struct bus_message message;

    assert_true(bus_stage_hear(file, &message));
    assert_int_equal(message.type, BUS_MESSAGE_REFUSED);
    assert_int_equal(message.refused.code, code);
    assert_true(strlen(message.refused.reason) > 20);
    bus_stage_expect_closed(file);
}

void bus_stage_expect_hello(int file, struct bus_message *message)
{
    assert_true(bus_stage_hear(file, message));
    assert_int_equal(message->type, BUS_MESSAGE_HELLO);
    assert_int_equal(message->hello.from, 1);
    assert_int_equal(message->hello.to, 2);
}

int bus_stage_accept(const struct bus_stage *stage)
{
    int file = accept4(stage->listening, NULL, NULL, SOCK_CLOEXEC);
    const struct timeval patience = {30, 0};

    assert_true(file >= 0);
    assert_int_equal(setsockopt(file, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience), 0);
    return file;
}

void bus_stage_start(struct bus_stage *stage, const char *secret)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    char cluster[200];
    struct bus_message message;
    const struct timeval patience = {30, 0};

    stage->listening = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(stage->listening, (const struct sockaddr *)(const void *)&address, size), 0);
    assert_int_equal(listen(stage->listening, 16), 0);
    assert_int_equal(getsockname(stage->listening, (struct sockaddr *)(void *)&address, &size), 0);
    assert_int_equal(setsockopt(stage->listening, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience), 0);
    stage->bus_port = runtime_child_free_port();
    (void)snprintf(cluster, sizeof cluster, "1=127.0.0.1:%u,2=127.0.0.1:%u,3=127.0.0.1:%u", stage->bus_port,
                   ntohs(address.sin_port), runtime_child_free_port());
    runtime_child_start(&stage->child,
                        (const char *const[]){"--cluster", cluster,
                                              secret == NULL ? NULL : "--cluster-secret", secret, NULL});
    int file = bus_stage_accept(stage);

    bus_stage_expect_hello(file, &message);
    stage->hello = message.hello;
    (void)close(file);
}

void bus_stage_stop(struct bus_stage *stage)
{
    (void)close(stage->listening);
    runtime_child_stop(&stage->child);
}

struct bus_message bus_stage_hello(const struct bus_stage *stage)
{
    struct bus_message message = {.type = BUS_MESSAGE_HELLO, .hello = stage->hello};

    message.hello.from = 2;
    message.hello.to = 1;
    message.hello.disk_id = 222;
    memset(message.hello.nonce, 7, BUS_NONCE_BYTES);
    memset(message.hello.proof, 0, BUS_PROOF_BYTES);
    return message;
}

struct bus_proof_subject bus_stage_proof_subject(const struct bus_message *hello)
{
    struct bus_proof_subject subject = {.dialler = 2, .acceptor = 1};

    memcpy(subject.dialler_nonce, hello->hello.nonce, BUS_NONCE_BYTES);
    return subject;
}

void bus_stage_add_mark(struct bus_message *hello)
{
    struct bus_proof_subject subject = bus_stage_proof_subject(hello);

    bus_proof_make(&bus_stage_secret, BUS_PROOF_MARK, &subject, hello->hello.proof);
}
