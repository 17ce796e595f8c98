/* test_sim_serializability.c: the checker of operations on several keys refuses each kind of wrong history,
 * and takes what lies beside it.
 */
#include "serializability.h"
#include "unit_test.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { A, B, KEYS };

#define LIST(...) (const uint32_t[]){__VA_ARGS__}, sizeof((const uint32_t[]){__VA_ARGS__}) / sizeof(uint32_t)

static struct serial_history *create(void)
{
    return serial_history_create(KEYS);
}

/* `reason` NULL: the history is possible. */
static void expect(struct serial_history *history, const char *reason)
{
    char text[SERIAL_REASON_BYTES];
    const char *found = serial_history_check(history, text);
    if (reason == NULL) {
        assert_null(found);
    } else {
        assert_non_null(found);
        if (strstr(found, reason) == NULL) {
            fail_msg("not \"%s\" but \"%s\"", reason, found);
        }
    }
    serial_history_destroy(history);
}

/* Each on a connection of its own. */
static uint32_t begin(struct serial_history *history, uint64_t now_us)
{
    static uint64_t connection;
    return serial_history_begin(history, ++connection, now_us);
}

/* Writes both keys. */
static uint32_t write_both(struct serial_history *history, uint64_t called_us, uint64_t answered_us,
                           enum serial_outcome outcome)
{
    uint32_t operation = begin(history, called_us);
    serial_history_writes(history, operation, A);
    serial_history_writes(history, operation, B);
    serial_history_end(history, operation, outcome, answered_us);
    return operation;
}

static uint32_t read_at(struct serial_history *history, uint64_t called_us, uint64_t answered_us)
{
    uint32_t operation = begin(history, called_us);
    serial_history_end(history, operation, SERIAL_DONE, answered_us);
    return operation;
}

TEST(test_one_order_explains_all)
{
    struct serial_history *history = create();
    (void)write_both(history, 10, 50, SERIAL_DONE);
    (void)write_both(history, 20, 40, SERIAL_DONE);
    (void)write_both(history, 20, 40, SERIAL_UNKNOWN);
    (void)write_both(history, 20, 90, SERIAL_UNKNOWN);
    (void)write_both(history, 20, 60, SERIAL_NOTHING);
    uint32_t reader = read_at(history, 15, 45);
    serial_history_saw(history, reader, A, LIST(2));
    serial_history_saw(history, reader, B, LIST(2));
    reader = read_at(history, 100, 110);
    serial_history_saw(history, reader, A, LIST(2, 1, 4));
    serial_history_saw(history, reader, B, LIST(2, 1, 4));
    expect(history, NULL);
}

TEST(test_keys_that_tell_two_orders_are_refused)
{
    struct serial_history *history = create();
    (void)write_both(history, 10, 50, SERIAL_DONE);
    (void)write_both(history, 20, 40, SERIAL_DONE);
    uint32_t reader = read_at(history, 100, 110);
    serial_history_saw(history, reader, A, LIST(2, 1));
    serial_history_saw(history, reader, B, LIST(1, 2));
    expect(history, "no order explains");
}

TEST(test_a_key_whose_order_changes_is_refused)
{
    struct serial_history *history = create();
    (void)write_both(history, 10, 50, SERIAL_DONE);
    (void)write_both(history, 20, 40, SERIAL_DONE);
    serial_history_saw(history, read_at(history, 30, 35), A, LIST(1));
    serial_history_saw(history, read_at(history, 100, 110), A, LIST(2, 1));
    expect(history, "another order");
}

TEST(test_a_part_of_an_operation_is_refused)
{
    const enum serial_outcome outcomes[] = {SERIAL_DONE, SERIAL_UNKNOWN};
    for (int i = 0; i < 2; i++) {
        struct serial_history *history = create();
        (void)write_both(history, 10, 20, outcomes[i]);
        serial_history_saw(history, read_at(history, 100, 110), A, LIST(1));
        expect(history, "wrote 1 keys of 2");
    }
}

TEST(test_a_read_that_sees_a_part_is_refused)
{
    struct serial_history *history = create();
    (void)write_both(history, 10, 50, SERIAL_DONE);
    uint32_t reader = read_at(history, 20, 30);
    serial_history_saw(history, reader, A, LIST(1));
    serial_history_saw(history, reader, B, NULL, 0);
    reader = read_at(history, 100, 110);
    serial_history_saw(history, reader, B, LIST(1));
    expect(history, "no order explains");
}

TEST(test_an_order_against_time_is_refused)
{
    for (uint64_t called_us = 50; called_us <= 51; called_us++) { /* what touches is concurrent */
        struct serial_history *history = create();
        (void)write_both(history, 10, 50, SERIAL_DONE);
        (void)write_both(history, called_us, 90, SERIAL_DONE);
        const uint32_t reader = read_at(history, 100, 110);
        serial_history_saw(history, reader, A, LIST(2, 1));
        serial_history_saw(history, reader, B, LIST(2, 1));
        expect(history, called_us == 50 ? NULL : "no order explains");
    }
}

TEST(test_an_old_state_and_one_from_the_future_are_refused)
{
    for (int is_future = 0; is_future < 2; is_future++) {
        struct serial_history *history = create();
        (void)write_both(history, 10, 20, SERIAL_DONE);
        const uint32_t reader = is_future ? read_at(history, 1, 5) : read_at(history, 30, 40);
        serial_history_saw(history, reader, A, (const uint32_t[]){1}, is_future ? 1 : 0);
        const uint32_t last = read_at(history, 100, 110);
        serial_history_saw(history, last, A, LIST(1));
        serial_history_saw(history, last, B, LIST(1));
        expect(history, "no order explains");
    }
}

TEST(test_an_acknowledged_write_that_is_lost_is_refused)
{
    struct serial_history *history = create();
    (void)write_both(history, 10, 20, SERIAL_DONE);
    expect(history, "is lost");
}

TEST(test_a_refused_write_that_happened_is_refused)
{
    const enum serial_outcome outcomes[] = {SERIAL_NOTHING, SERIAL_CALLED_OFF};
    for (int i = 0; i < 2; i++) {
        struct serial_history *history = create();
        (void)write_both(history, 10, 20, outcomes[i]);
        const uint32_t reader = read_at(history, 100, 110);
        serial_history_saw(history, reader, A, LIST(1));
        serial_history_saw(history, reader, B, LIST(1));
        expect(history, "was refused, and has happened");
    }
}

TEST(test_a_write_that_happened_twice_is_refused)
{
    struct serial_history *history = create();
    (void)write_both(history, 10, 20, SERIAL_UNKNOWN);
    const uint32_t reader = read_at(history, 100, 110);
    serial_history_saw(history, reader, A, LIST(1, 1));
    serial_history_saw(history, reader, B, LIST(1));
    expect(history, "twice");
}

TEST(test_what_nobody_wrote_is_refused)
{
    struct serial_history *history = create();
    serial_history_saw(history, read_at(history, 100, 110), A, LIST(7));
    expect(history, "nobody wrote");
}

TEST(test_the_answer_to_another_is_refused)
{
    struct serial_history *history = create();
    serial_history_was_told(history, write_both(history, 10, 20, SERIAL_DONE), A, 2);
    serial_history_was_told(history, write_both(history, 10, 20, SERIAL_DONE), A, 1);
    const uint32_t reader = read_at(history, 100, 110);
    serial_history_saw(history, reader, A, LIST(1, 2));
    serial_history_saw(history, reader, B, LIST(1, 2));
    expect(history, "was told that it is number 2 in key 0, and is number 1");
}

TEST(test_a_connection_keeps_its_order)
{
    for (int is_known = 0; is_known < 2; is_known++) {
        struct serial_history *history = create();
        for (int i = 0; i < 2; i++) {
            uint32_t operation = serial_history_begin(history, 1, 10);
            serial_history_writes(history, operation, A);
            serial_history_end(history, operation, i == 0 && !is_known ? SERIAL_UNKNOWN : SERIAL_DONE, 20);
        }
        serial_history_saw(history, read_at(history, 100, 110), A, LIST(2, 1));
        expect(history, is_known ? "no order explains" : NULL);
    }
}

/* Watches A from 10 to 20, then writes B from 40 to 50; `outcome` is what it is told. Somebody else writes A
 * from `called_us` to its end, 5 later. */
static struct serial_history *watch(enum serial_outcome outcome, uint64_t called_us)
{
    struct serial_history *history = create();
    const uint32_t watcher = read_at(history, 10, 20);
    serial_history_saw(history, watcher, A, NULL, 0);
    serial_history_has_watched(history, watcher);
    const uint32_t operation = begin(history, 40);
    serial_history_writes(history, operation, B);
    serial_history_depends(history, operation, watcher);
    serial_history_end(history, operation, outcome, 50);
    const uint32_t other = begin(history, called_us);
    serial_history_writes(history, other, A);
    serial_history_end(history, other, SERIAL_DONE, called_us + 5);
    const uint32_t reader = read_at(history, 100, 110);
    serial_history_saw(history, reader, A, LIST(other));
    if (outcome == SERIAL_DONE) {
        serial_history_saw(history, reader, B, LIST(operation));
    }
    return history;
}

TEST(test_a_watch_that_overlooks_a_change_is_refused)
{
    expect(watch(SERIAL_DONE, 30), "no order explains");
    expect(watch(SERIAL_DONE, 45), NULL);
    expect(watch(SERIAL_DONE, 60), NULL);
}

TEST(test_a_watch_that_sees_what_is_not_there_is_refused)
{
    expect(watch(SERIAL_CALLED_OFF, 30), NULL);
    expect(watch(SERIAL_CALLED_OFF, 45), NULL);
    expect(watch(SERIAL_CALLED_OFF, 60), "nothing that it watched has changed");
}

/* A is watched from 10 on, and nobody changes it. */
static struct serial_history *called_off_by_snapshot(bool is_absent, uint64_t snapshot_us)
{
    struct serial_history *history = create();
    const uint32_t writer = begin(history, 1);
    serial_history_writes(history, writer, A);
    serial_history_end(history, writer, is_absent ? SERIAL_NOTHING : SERIAL_DONE, 2);
    const uint32_t watcher = read_at(history, 10, 20);
    serial_history_saw(history, watcher, A, &writer, is_absent ? 0 : 1);
    serial_history_has_watched(history, watcher);
    const uint32_t operation = begin(history, 40);
    serial_history_depends(history, operation, watcher);
    serial_history_forgot_absent(history, operation, snapshot_us);
    serial_history_end(history, operation, SERIAL_CALLED_OFF, 50);
    return history;
}

TEST(test_a_snapshot_changes_only_watched_keys_that_were_absent)
{
    expect(called_off_by_snapshot(true, 30), NULL);
    expect(called_off_by_snapshot(true, 5), "nothing that it watched has changed");
    expect(called_off_by_snapshot(false, 30), "nothing that it watched has changed");
}
