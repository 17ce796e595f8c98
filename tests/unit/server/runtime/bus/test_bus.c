/* test_bus.c: connections of the bus: who may say what on them, who joins, and how the secret is proved. Who
 * is refused is in test_bus_refusals.c. */
#include "bus.h"
#include "bus_codec.h"
#include "bus_proof.h"
#include "bus_stage.h"
#include "unit_test.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* ---- members --------------------------------------------------------------------------------- */

TEST(a_member_is_dialled_again_and_again_and_greeted)
{
    struct bus_stage stage;
    struct bus_message message;

    bus_stage_start(&stage, NULL);
    for (int i = 0; i < 3; i++) {
        int file = bus_stage_accept(&stage);
        struct bus_message hello = bus_stage_hello(&stage);

        bus_stage_expect_hello(file, &message);
        bus_stage_say(file, &hello);
        assert_true(runtime_child_logs(&stage.child, "event=peer-connected"));
        (void)close(file);
    }
    assert_true(runtime_child_logs(&stage.child, "event=peer-disconnected"));
    bus_stage_stop(&stage);
}

static const struct bus_message heartbeat = {
    .type = BUS_MESSAGE_RAFT, .raft = {.type = RAFT_MESSAGE_HEARTBEAT, .from = 2, .to = 1, .term = 1}};

static int connect_as_member(const struct bus_stage *stage)
{
    struct bus_message message, hello = bus_stage_hello(stage);
    int file = runtime_child_connect(stage->bus_port);

    bus_stage_say(file, &hello);
    bus_stage_expect_hello(file, &message);
    return file;
}

/* Nothing has come back on it either. */
static bool is_open(int file)
{
    char byte;

    return recv(file, &byte, 1, MSG_DONTWAIT) == -1 && errno == EAGAIN;
}

TEST(a_member_that_dials_is_greeted_and_another_connection_replaces_the_first)
{
    struct bus_stage stage;

    bus_stage_start(&stage, NULL);
    int first = connect_as_member(&stage), second = connect_as_member(&stage);

    /* A member that is busy or far away has not seen the answer yet, and still uses the first one. */
    (void)usleep(300000);
    assert_true(is_open(first));
    bus_stage_say(second, &heartbeat);
    bus_stage_expect_closed(first);
    (void)usleep(100000);
    assert_true(is_open(second));
    (void)close(second);
    bus_stage_stop(&stage);
}

TEST(a_replaced_connection_stays_while_its_last_messages_arrive)
{
    struct bus_stage stage;
    bool has_stayed = false;

    bus_stage_start(&stage, NULL);
    for (int round = 0; round < 10 && !has_stayed; round++) { /* a busy machine may hold up this test */
        int first = connect_as_member(&stage), second = connect_as_member(&stage);

        bus_stage_say(second, &heartbeat);
        for (int i = 0; i < 30 && is_open(first); i++) {
            bus_stage_say(first, &heartbeat);
            (void)usleep(10000);
            has_stayed = i == 29;
        }
        (void)close(first);
        (void)close(second);
    }
    assert_true(has_stayed);
    bus_stage_stop(&stage);
}

TEST(a_replaced_connection_ends_though_the_member_goes_on_using_it)
{
    for (int speaks = 0; speaks < 2; speaks++) {
        struct bus_stage stage;

        bus_stage_start(&stage, NULL);
        int first = connect_as_member(&stage), second = connect_as_member(&stage);

        if (speaks) {
            bus_stage_say(second, &heartbeat);
        }
        for (int i = 0; is_open(first); i++) {
            assert_true(i < 3000);
            bus_stage_say(first, &heartbeat);
            (void)usleep(10000);
        }
        (void)close(first);
        (void)close(second);
        bus_stage_stop(&stage);
    }
}

TEST(garbage_and_large_frames_end_the_connection)
{
    struct bus_stage stage;
    /* A header that announces 5000 bytes: too many before a hello. */
    static const uint8_t large[BUS_FRAME_HEADER_BYTES] = {'k', 'v', 'd', 'b', 0x88, 0x13};

    bus_stage_start(&stage, NULL);
    int file = runtime_child_connect(stage.bus_port);

    runtime_child_send_text(file, "GET / HTTP/1.0\r\n\r\n");
    bus_stage_expect_closed(file);
    file = runtime_child_connect(stage.bus_port);
    runtime_child_send(file, large, sizeof large);
    bus_stage_expect_closed(file);
    /* A member that says anything but raft and formation messages is no better. */
    struct bus_message hello = bus_stage_hello(&stage), message;

    file = runtime_child_connect(stage.bus_port);
    bus_stage_say(file, &hello);
    bus_stage_expect_hello(file, &message);
    bus_stage_say(file, &hello);
    bus_stage_expect_closed(file);
    file = runtime_child_connect(stage.bus_port);
    message = (struct bus_message){.type = BUS_MESSAGE_RAFT,
                                   .raft = {.type = RAFT_MESSAGE_VOTE, .from = 2, .to = 1, .term = 100}};
    bus_stage_say(file, &message); /* without a hello */
    bus_stage_expect_closed(file);
    assert_true(runtime_child_logs(&stage.child, "event=stranger-on-the-bus node=1 address=127.0.0.1:"));
    bus_stage_stop(&stage);
}

TEST(a_member_may_not_speak_for_another)
{
    struct bus_stage stage;
    struct bus_message hello, message;

    bus_stage_start(&stage, NULL);
    hello = bus_stage_hello(&stage);
    int file = runtime_child_connect(stage.bus_port);

    bus_stage_say(file, &hello);
    bus_stage_expect_hello(file, &message);
    message = (struct bus_message){.type = BUS_MESSAGE_RAFT,
                                   .raft = {.type = RAFT_MESSAGE_HEARTBEAT, .from = 3, .to = 1, .term = 1}};
    bus_stage_say(file, &message);
    bus_stage_expect_closed(file);
    bus_stage_stop(&stage);
}

/* On the connection that node 1 has dialled. */
TEST(urgent_messages_may_come_back_and_no_others)
{
    struct bus_stage stage;
    struct bus_message hello, message;

    bus_stage_start(&stage, NULL);
    hello = bus_stage_hello(&stage);
    for (int i = 0; i < 3; i++) {
        const struct raft_message messages[] = {
            {.type = RAFT_MESSAGE_HEARTBEAT, .from = 2, .to = 1, .term = 1},
            {.type = RAFT_MESSAGE_HEARTBEAT, .from = 3, .to = 1, .term = 1}, /* for another node */
            {.type = RAFT_MESSAGE_APPEND, .from = 2, .to = 1, .term = 1},
        };
        int file = bus_stage_accept(&stage);

        bus_stage_expect_hello(file, &message);
        bus_stage_say(file, &hello);
        message = (struct bus_message){.type = BUS_MESSAGE_RAFT, .raft = messages[i]};
        bus_stage_say(file, &message);
        if (i == 0) { /* it is we who end it */
            (void)close(file);
            assert_true(runtime_child_logs(&stage.child, "event=peer-disconnected"));
            assert_int_equal(runtime_child_count_logged(&stage.child, "event=peer-not-understood"), 0);
        } else {
            bus_stage_expect_closed(file);
            assert_true(runtime_child_logs(&stage.child, "event=peer-not-understood"));
        }
    }
    bus_stage_stop(&stage);
}

TEST(the_oldest_silent_stranger_goes_when_there_are_too_many)
{
    struct bus_stage stage;
    int files[BUS_GUESTS_MAX + 1];

    bus_stage_start(&stage, NULL);
    for (int i = 0; i <= BUS_GUESTS_MAX; i++) {
        files[i] = runtime_child_connect(stage.bus_port);
    }
    bus_stage_expect_closed(files[0]);
    for (int i = 1; i <= BUS_GUESTS_MAX; i++) {
        (void)close(files[i]);
    }
    bus_stage_stop(&stage);
}

/* Whoever is at another address than they are keeps its place. */
TEST(many_silent_strangers_from_one_host_do_not_keep_others_out)
{
    struct sockaddr_in from = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK + 1)}}, to = from;
    struct bus_stage stage;
    int files[BUS_GUESTS_MAX];
    struct bus_message message;

    bus_stage_start(&stage, NULL);
    struct bus_message hello = bus_stage_hello(&stage);
    int member = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    to.sin_port = htons(stage.bus_port);
    assert_int_equal(bind(member, (const struct sockaddr *)(const void *)&from, sizeof from), 0);
    assert_int_equal(connect(member, (const struct sockaddr *)(const void *)&to, sizeof to), 0);
    for (int i = 0; i < BUS_GUESTS_MAX; i++) {
        files[i] = runtime_child_connect(stage.bus_port);
    }
    bus_stage_expect_closed(files[0]);
    bus_stage_say(member, &hello);
    bus_stage_expect_hello(member, &message);
    for (int i = 1; i < BUS_GUESTS_MAX; i++) {
        (void)close(files[i]);
    }
    (void)close(member);
    bus_stage_stop(&stage);
}

/* ---- joining and snapshots ------------------------------------------------------------------- */

static void expect_join_answer(int file, enum bus_join_step step)
{
    struct bus_message message;

    assert_true(bus_stage_hear(file, &message));
    assert_int_equal(message.type, BUS_MESSAGE_JOIN_ANSWER);
    assert_int_equal(message.join_answer.step, step);
    assert_true(strlen(message.join_answer.reason) > 10);
    bus_stage_expect_closed(file);
}

TEST(one_that_asks_to_join_gets_an_answer_and_no_more)
{
    struct bus_stage stage;
    struct bus_message hello, message;

    bus_stage_start(&stage, NULL);
    hello = bus_stage_hello(&stage);
    hello.hello.from = 9;
    hello.hello.to = 0;
    hello.hello.joining = true;
    int file = runtime_child_connect(stage.bus_port);

    bus_stage_say(file, &hello);
    assert_true(bus_stage_hear(file, &message));
    assert_int_equal(message.type, BUS_MESSAGE_HELLO);
    assert_int_equal(message.hello.from, 1);
    assert_int_equal(message.hello.to, 9);
    expect_join_answer(file, BUS_JOIN_WAIT); /* there is no cluster yet */
    hello.hello.from = 1;
    file = runtime_child_connect(stage.bus_port);
    bus_stage_say(file, &hello);
    bus_stage_expect_refused(file, BUS_REFUSAL_ADDRESS); /* the id is taken */
    bus_stage_stop(&stage);
}

/* Also one that joins proves that it knows the secret, although it does not know whom it asks. */
TEST(one_that_asks_to_join_proves_the_secret_first)
{
    struct bus_stage stage;
    struct bus_message hello, message, proof = {.type = BUS_MESSAGE_PROOF};
    struct bus_proof_subject subject = {.dialler = 9, .acceptor = 0};

    bus_stage_start(&stage, BUS_STAGE_SECRET);
    hello = bus_stage_hello(&stage);
    hello.hello.from = 9;
    hello.hello.to = 0;
    hello.hello.joining = true;
    int file = runtime_child_connect(stage.bus_port);

    bus_stage_say(file, &hello);
    bus_stage_expect_refused(file, BUS_REFUSAL_SECRET);
    for (int right = 0; right < 2; right++) {
        subject = (struct bus_proof_subject){.dialler = 9, .acceptor = 0};
        memcpy(subject.dialler_nonce, hello.hello.nonce, BUS_NONCE_BYTES);
        bus_proof_make(&bus_stage_secret, BUS_PROOF_MARK, &subject, hello.hello.proof);
        file = runtime_child_connect(stage.bus_port);
        bus_stage_say(file, &hello);
        assert_true(bus_stage_hear(file, &message));
        assert_int_equal(message.type, BUS_MESSAGE_HELLO);
        subject.acceptor = 1;
        memcpy(subject.acceptor_nonce, message.hello.nonce, BUS_NONCE_BYTES);
        assert_true(bus_proof_check(&bus_stage_secret, BUS_PROOF_ACCEPTOR, &subject, message.hello.proof));
        bus_proof_make(&bus_stage_secret, BUS_PROOF_DIALLER, &subject, proof.proof);
        proof.proof[0] = (uint8_t)(proof.proof[0] ^ (right ? 0 : 1));
        bus_stage_say(file, &proof);
        if (right) {
            expect_join_answer(file, BUS_JOIN_WAIT);
        } else {
            bus_stage_expect_refused(file, BUS_REFUSAL_SECRET);
        }
    }
    bus_stage_stop(&stage);
}

TEST(a_snapshot_that_is_not_wanted_is_ended_with_the_reason)
{
    struct bus_stage stage;
    struct bus_message hello, message, begin = {.type = BUS_MESSAGE_SNAPSHOT_BEGIN};

    bus_stage_start(&stage, NULL);
    hello = bus_stage_hello(&stage);
    hello.hello.snapshot = true;
    begin.snapshot_begin.upto = (struct raft_entry_id){.term = 1, .index = 10};
    int file = runtime_child_connect(stage.bus_port), member = runtime_child_connect(stage.bus_port);

    bus_stage_say(file, &begin); /* without a hello */
    bus_stage_expect_closed(file);
    file = runtime_child_connect(stage.bus_port);
    bus_stage_say(file, &hello);
    bus_stage_expect_hello(file, &message);
    bus_stage_say(file, &begin);
    assert_true(bus_stage_hear(file, &message));
    assert_int_equal(message.type, BUS_MESSAGE_SNAPSHOT_END);
    assert_false(message.snapshot_end.ok);
    assert_true(strlen(message.snapshot_end.reason) > 10);
    bus_stage_expect_closed(file);
    /* On a member's own connection it is nonsense. */
    hello.hello.snapshot = false;
    bus_stage_say(member, &hello);
    bus_stage_expect_hello(member, &message);
    bus_stage_say(member, &begin);
    bus_stage_expect_closed(member);
    bus_stage_stop(&stage);
}

/* ---- the secret ------------------------------------------------------------------------------ */

TEST(a_dialler_that_proves_the_secret_is_welcome_and_its_proof_is_good_once)
{
    struct bus_stage stage;
    struct bus_message answer, proof = {.type = BUS_MESSAGE_PROOF};

    bus_stage_start(&stage, BUS_STAGE_SECRET);
    struct bus_message hello = bus_stage_hello(&stage);
    struct bus_proof_subject subject = bus_stage_proof_subject(&hello);

    bus_stage_add_mark(&hello);
    int file = runtime_child_connect(stage.bus_port);

    bus_stage_say(file, &hello);
    bus_stage_expect_hello(file, &answer);
    memcpy(subject.acceptor_nonce, answer.hello.nonce, BUS_NONCE_BYTES);
    assert_true(bus_proof_check(&bus_stage_secret, BUS_PROOF_ACCEPTOR, &subject, answer.hello.proof));
    bus_proof_make(&bus_stage_secret, BUS_PROOF_DIALLER, &subject, proof.proof);
    bus_stage_say(file, &proof);
    bus_stage_say(file, &heartbeat);
    char byte;

    (void)usleep(100000);
    assert_int_equal(recv(file, &byte, 1, MSG_DONTWAIT), -1);
    assert_int_equal(errno, EAGAIN);
    (void)close(file);

    /* Somebody who listened repeats hello and proof: the node's nonce is another one now. */
    file = runtime_child_connect(stage.bus_port);
    bus_stage_say(file, &hello);
    bus_stage_expect_hello(file, &answer);
    bus_stage_say(file, &proof);
    bus_stage_expect_refused(file, BUS_REFUSAL_SECRET);

    /* Messages before the proof are not taken. */
    file = runtime_child_connect(stage.bus_port);
    bus_stage_say(file, &hello);
    bus_stage_expect_hello(file, &answer);
    bus_stage_say(file, &heartbeat);
    bus_stage_expect_closed(file);
    bus_stage_stop(&stage);
}

TEST(the_one_that_answers_a_dial_must_prove_the_secret_too)
{
    struct bus_stage stage;
    struct bus_message message, hello;

    bus_stage_start(&stage, BUS_STAGE_SECRET);
    int file = bus_stage_accept(&stage);

    bus_stage_expect_hello(file, &message);
    assert_false(bus_proof_is_absent(message.hello.proof));
    hello = bus_stage_hello(&stage);
    bus_stage_say(file, &hello); /* proves nothing */
    bus_stage_expect_refused(file, BUS_REFUSAL_SECRET);
    file = bus_stage_accept(&stage);
    bus_stage_expect_hello(file, &message);
    memcpy(hello.hello.proof, message.hello.proof, BUS_PROOF_BYTES); /* its own mark sent back */
    bus_stage_say(file, &hello);
    bus_stage_expect_refused(file, BUS_REFUSAL_SECRET);
    file = bus_stage_accept(&stage);
    bus_stage_expect_hello(file, &message);
    struct bus_proof_subject subject = {.dialler = 1, .acceptor = 2};

    memcpy(subject.dialler_nonce, message.hello.nonce, BUS_NONCE_BYTES);
    memcpy(subject.acceptor_nonce, hello.hello.nonce, BUS_NONCE_BYTES);
    bus_proof_make(&bus_stage_secret, BUS_PROOF_ACCEPTOR, &subject, hello.hello.proof);
    bus_stage_say(file, &hello);
    assert_true(bus_stage_hear(file, &message));
    assert_int_equal(message.type, BUS_MESSAGE_PROOF);
    assert_true(bus_proof_check(&bus_stage_secret, BUS_PROOF_DIALLER, &subject, message.proof));
    assert_true(runtime_child_logs(&stage.child, "event=peer-connected"));
    (void)close(file);
    bus_stage_stop(&stage);
}
