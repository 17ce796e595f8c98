/* test_bus_refusals.c: who is refused on the bus, at either end of a connection, is told why. */
#include "bus.h"
#include "bus_proof.h"
#include "bus_stage.h"
#include "strangers.h"
#include "temp_directory.h"
#include "unit_test.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

TEST(strangers_are_refused_with_a_reason)
{
    struct bus_stage stage;
    static const struct {
        uint64_t from, to;
        uint16_t version;
        enum bus_refusal code;
    } cases[] = {
        {2, 3, 1, BUS_REFUSAL_ADDRESS},
        {1, 1, 1, BUS_REFUSAL_ADDRESS},
        {9, 1, 1, BUS_REFUSAL_NOT_A_MEMBER},
        {2, 1, 99, BUS_REFUSAL_VERSION},
    };

    bus_stage_start(&stage, NULL);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bus_message hello = bus_stage_hello(&stage);
        int file = runtime_child_connect(stage.bus_port);

        hello.hello.from = cases[i].from;
        hello.hello.to = cases[i].to;
        if (cases[i].version != 1) {
            hello.hello.protocol_version = hello.hello.protocol_version_min = cases[i].version;
        }
        bus_stage_say(file, &hello);
        bus_stage_expect_refused(file, cases[i].code);
    }
    struct bus_message hello = bus_stage_hello(&stage);
    int file = runtime_child_connect(stage.bus_port);

    hello.hello.members_hash++;
    bus_stage_say(file, &hello);
    bus_stage_expect_refused(file, BUS_REFUSAL_MEMBERS);
    bus_stage_stop(&stage);
}

static void say_as_node(const struct bus_stage *stage, uint64_t node_id)
{
    struct bus_message hello = bus_stage_hello(stage);
    int file = runtime_child_connect(stage->bus_port);

    hello.hello.from = node_id;
    bus_stage_say(file, &hello);
    bus_stage_expect_refused(file, BUS_REFUSAL_NOT_A_MEMBER);
}

/* One that comes again and again is not told of again and again; others are. */
TEST(a_stranger_that_comes_again_is_logged_once)
{
    struct bus_stage stage;

    bus_stage_start(&stage, NULL);
    say_as_node(&stage, 9);
    assert_true(runtime_child_logs(&stage.child, "reason=\"node 9 is not among"));
    (void)usleep((STRANGERS_INTERVAL_MS + 100) * 1000); /* the next line may be written */
    say_as_node(&stage, 9);
    say_as_node(&stage, 9);
    say_as_node(&stage, 10);
    assert_true(runtime_child_logs(&stage.child, "reason=\"node 10 is not among"));
    assert_int_equal(runtime_child_count_logged(&stage.child, "reason=\"node 9 is not among"), 1);
    bus_stage_stop(&stage);
}

static int count_open_files(pid_t pid)
{
    char path[64];
    int count = 0;

    (void)snprintf(path, sizeof path, "/proc/%ld/fd", (long)pid);
    DIR *directory = opendir(path);

    assert_non_null(directory);
    while (readdir(directory) != NULL) {
        count++;
    }
    (void)closedir(directory);
    return count;
}

/* Each is told why, but a flood of them does not use up the files that clients and members need. */
TEST(a_flood_of_refused_strangers_holds_few_files_open)
{
    enum { STRANGERS = 300 };
    struct bus_stage stage;
    int files[STRANGERS], most = 0;

    bus_stage_start(&stage, NULL);
    int before = count_open_files(stage.child.pid);

    for (int i = 0; i < STRANGERS; i++) {
        struct bus_message hello = bus_stage_hello(&stage), answer;

        hello.hello.from = 9;
        files[i] = runtime_child_connect(stage.bus_port);
        bus_stage_say(files[i], &hello);
        assert_true(bus_stage_hear(files[i], &answer));
        assert_int_equal(answer.type, BUS_MESSAGE_REFUSED);
        int now = count_open_files(stage.child.pid);

        most = now > most ? now : most;
    }
    assert_true(most <= before + BUS_LEAVING_MAX + 8);
    for (int i = 0; i < STRANGERS; i++) {
        (void)close(files[i]);
    }
    bus_stage_stop(&stage);
}

TEST(who_does_not_know_the_secret_is_refused)
{
    struct bus_stage stage;

    bus_stage_start(&stage, BUS_STAGE_SECRET);
    struct bus_message hello = bus_stage_hello(&stage);
    int file = runtime_child_connect(stage.bus_port);

    bus_stage_say(file, &hello); /* none */
    bus_stage_expect_refused(file, BUS_REFUSAL_SECRET);
    file = runtime_child_connect(stage.bus_port);
    hello.hello.proof[0] = 1; /* another */
    bus_stage_say(file, &hello);
    bus_stage_expect_refused(file, BUS_REFUSAL_SECRET);
    bus_stage_stop(&stage);
}

TEST(a_node_without_a_secret_refuses_one_that_has_one)
{
    struct bus_stage stage;

    bus_stage_start(&stage, NULL);
    struct bus_message hello = bus_stage_hello(&stage);
    int file = runtime_child_connect(stage.bus_port);

    bus_stage_add_mark(&hello);
    bus_stage_say(file, &hello);
    bus_stage_expect_refused(file, BUS_REFUSAL_SECRET);
    bus_stage_stop(&stage);
}

/* To the member that answered our dial: what we have against it. A new node ends for that. */
static void refuse_answer(int file)
{
    struct bus_message refused = {.type = BUS_MESSAGE_REFUSED,
                                  .refused = {.code = BUS_REFUSAL_DISK, .reason = "another disk is known"}};

    bus_stage_say(file, &refused);
    bus_stage_expect_closed(file);
}

static void expect_ended_as_refused(struct bus_stage *stage)
{
    assert_true(runtime_child_logs(&stage->child, "event=exiting"));
    assert_int_equal(runtime_child_wait(&stage->child), REPLICA_EXIT_REFUSED);
    temp_directory_remove(stage->child.directory);
    (void)close(stage->listening);
}

TEST(a_node_whose_answer_is_refused_by_a_member_hears_of_it)
{
    struct bus_stage stage;
    struct bus_message answer;

    bus_stage_start(&stage, NULL);
    struct bus_message hello = bus_stage_hello(&stage);
    int file = runtime_child_connect(stage.bus_port);

    bus_stage_say(file, &hello);
    bus_stage_expect_hello(file, &answer);
    refuse_answer(file);
    expect_ended_as_refused(&stage);
}

TEST(a_refusal_is_believed_only_after_the_proof_of_the_secret)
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
    refuse_answer(file);
    file = runtime_child_connect(stage.bus_port); /* it goes on */
    bus_stage_say(file, &hello);
    bus_stage_expect_hello(file, &answer);
    memcpy(subject.acceptor_nonce, answer.hello.nonce, BUS_NONCE_BYTES);
    bus_proof_make(&bus_stage_secret, BUS_PROOF_DIALLER, &subject, proof.proof);
    bus_stage_say(file, &proof);
    refuse_answer(file);
    expect_ended_as_refused(&stage);
}

TEST(who_refuses_an_answer_proves_the_secret_first)
{
    struct bus_stage stage;
    struct bus_message message;

    bus_stage_start(&stage, BUS_STAGE_SECRET);
    struct bus_message hello = bus_stage_hello(&stage);
    int file = bus_stage_accept(&stage);

    bus_stage_expect_hello(file, &message);
    struct bus_proof_subject subject = {.dialler = 1, .acceptor = 2};

    memcpy(subject.dialler_nonce, message.hello.nonce, BUS_NONCE_BYTES);
    memcpy(subject.acceptor_nonce, hello.hello.nonce, BUS_NONCE_BYTES);
    bus_proof_make(&bus_stage_secret, BUS_PROOF_ACCEPTOR, &subject, hello.hello.proof);
    hello.hello.members_hash++;
    bus_stage_say(file, &hello);
    assert_true(bus_stage_hear(file, &message));
    assert_int_equal(message.type, BUS_MESSAGE_PROOF);
    assert_true(bus_proof_check(&bus_stage_secret, BUS_PROOF_DIALLER, &subject, message.proof));
    bus_stage_expect_refused(file, BUS_REFUSAL_MEMBERS);
    bus_stage_stop(&stage);
}

/* Answers the next hello with the news that node 9 has taken over. A new node ends if it believes that. */
static void tell_takeover(const struct bus_stage *stage, const struct bus_secret *secret,
                          uint64_t proven_successor, bool is_fresh)
{
    const struct bus_message refused = {.type = BUS_MESSAGE_REFUSED,
                                        .refused = {.code = BUS_REFUSAL_TAKEN_OVER, .successor = 9}};
    struct bus_proof_subject subject = {.dialler = 1, .acceptor = 2};
    struct bus_message hello, proof = {.type = BUS_MESSAGE_PROOF};
    const int file = bus_stage_accept(stage);

    bus_stage_expect_hello(file, &hello);
    memcpy(subject.dialler_nonce, is_fresh ? hello.hello.nonce : stage->hello.nonce, BUS_NONCE_BYTES);
    subject = bus_proof_of_takeover(&subject, &(struct bus_refused){.successor = proven_successor});
    if (secret != NULL) {
        bus_proof_make(secret, BUS_PROOF_TAKEOVER, &subject, proof.proof);
        bus_stage_say(file, &proof);
    }
    bus_stage_say(file, &refused);
    bus_stage_expect_closed(file);
}

TEST(a_takeover_is_believed_only_with_its_own_proof_of_the_secret)
{
    static const struct bus_secret another = {.size = 16, .bytes = "0123456789abcdef"};
    struct bus_stage stage;

    bus_stage_start(&stage, BUS_STAGE_SECRET);
    tell_takeover(&stage, NULL, 9, true);
    tell_takeover(&stage, &another, 9, true);
    tell_takeover(&stage, &bus_stage_secret, 8, true);
    tell_takeover(&stage, &bus_stage_secret, 9, false);
    tell_takeover(&stage, &bus_stage_secret, 9, true); /* it has dialled again after each of the others */
    expect_ended_as_refused(&stage);
}
