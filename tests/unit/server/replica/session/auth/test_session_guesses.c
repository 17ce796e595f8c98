/* test_session_guesses.c: who has to wait after wrong passwords, and for how long. */
#include "guesses.h"
#include "unit_test.h"

#include <stdio.h>

enum { FORGET_MS = 1000 / GUESSES_PER_SECOND };

static const uint64_t NOW_MS = 5;

static struct guess guess_from(const char *address, uint64_t credential)
{
    return (struct guess){.address = address, .credential = credential};
}

static void guess_wrong(struct guesses *guesses, const char *address, uint64_t first, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct guess guess = guess_from(address, first + i);
        guesses_add(guesses, &guess, NOW_MS);
    }
}

static void expect_wait(const struct guesses *guesses, struct guess guess, uint64_t now_ms, uint64_t wait_ms)
{
    assert_int_equal(guesses_due_ms(guesses, &guess, now_ms) - now_ms, wait_ms);
}

TEST(some_wrong_passwords_are_free_and_then_one_after_the_other)
{
    struct guesses guesses;
    guesses_init(&guesses, 1);
    expect_wait(&guesses, guess_from("10.0.0.1:1", 99), NOW_MS, 0);
    guess_wrong(&guesses, "10.0.0.1:1", 100, GUESSES_AT_ONCE - 1);
    expect_wait(&guesses, guess_from("10.0.0.1:2", 99), NOW_MS, 0);
    guess_wrong(&guesses, "10.0.0.1:3", 200, 1);
    expect_wait(&guesses, guess_from("10.0.0.1:4", 99), NOW_MS, FORGET_MS);
    guess_wrong(&guesses, "10.0.0.1:3", 300, 1);
    expect_wait(&guesses, guess_from("10.0.0.1:4", 99), NOW_MS, 2 * FORGET_MS);
    expect_wait(&guesses, guess_from("10.0.0.1:4", 99), NOW_MS + 2 * FORGET_MS - 1, 1);
    expect_wait(&guesses, guess_from("10.0.0.1:4", 99), NOW_MS + 2 * FORGET_MS, 0);
    expect_wait(&guesses, guess_from("10.0.0.2:4", 99), NOW_MS, 0);
    guesses_deinit(&guesses);
}

/* Somebody who goes on guessing on one connection leaves room for others. */
TEST(who_has_failed_goes_after_newcomers)
{
    struct guesses guesses;
    struct guess again = guess_from("10.0.0.1:1", 99);
    again.has_failed = true;
    guesses_init(&guesses, 1);
    guess_wrong(&guesses, "10.0.0.1:1", 100, GUESSES_AT_ONCE - GUESSES_FOR_NEWCOMERS);
    expect_wait(&guesses, again, NOW_MS, FORGET_MS);
    expect_wait(&guesses, guess_from("10.0.0.1:2", 99), NOW_MS, 0);
    guesses_deinit(&guesses);
}

TEST(a_program_with_an_old_password_holds_up_nobody)
{
    struct guesses guesses;
    guesses_init(&guesses, 1);
    for (int i = 0; i < 1000; i++) {
        guess_wrong(&guesses, "10.0.0.1:1", 7, 1);
        guess_wrong(&guesses, "10.0.0.1:1", 8, 1);
    }
    expect_wait(&guesses, guess_from("10.0.0.1:2", 99), NOW_MS, 0);
    guess_wrong(&guesses, "10.0.0.1:1", 100, 2); /* these are new ones */
    expect_wait(&guesses, guess_from("10.0.0.1:2", 8), NOW_MS, 0);
    guess_wrong(&guesses, "10.0.0.1:1", 200, GUESSES_AT_ONCE);
    expect_wait(&guesses, guess_from("10.0.0.1:2", 99), NOW_MS, 5 * FORGET_MS);
    guesses_deinit(&guesses);
}

TEST(right_passwords_do_not_count)
{
    struct guesses guesses;
    guesses_init(&guesses, 1);
    const struct guess right = guess_from("10.0.0.1:1", 7), stranger = guess_from("10.0.0.1:1", 8);
    guesses_take_back(&guesses, &right); /* nobody was there yet */
    for (int i = 0; i < 1000; i++) {
        guesses_add(&guesses, &right, NOW_MS);
        guesses_take_back(&guesses, &right);
        guesses_take_back(&guesses, &stranger);
    }
    guess_wrong(&guesses, "10.0.0.1:1", 100, GUESSES_AT_ONCE - 1);
    expect_wait(&guesses, guess_from("10.0.0.1:2", 99), NOW_MS, 0);
    guess_wrong(&guesses, "10.0.0.1:1", 200, 1);
    expect_wait(&guesses, guess_from("10.0.0.1:2", 99), NOW_MS, FORGET_MS);
    guesses_deinit(&guesses);
}

TEST(an_ipv6_network_is_one_address)
{
    struct guesses guesses;
    guesses_init(&guesses, 1);
    guess_wrong(&guesses, "[fd00:1:2:3::1]:1000", 100, GUESSES_AT_ONCE);
    expect_wait(&guesses, guess_from("[fd00:1:2:3:4:5:6:7]:1", 99), NOW_MS, FORGET_MS);
    expect_wait(&guesses, guess_from("[fd00:1:2:4::1]:1000", 99), NOW_MS, 0);
    expect_wait(&guesses, guess_from("?", 99), NOW_MS, 0);
    guess_wrong(&guesses, "?", 100, GUESSES_AT_ONCE);
    expect_wait(&guesses, guess_from("?", 99), NOW_MS, FORGET_MS);
    guesses_deinit(&guesses);
}

/* Many addresses that guess make others wait seldom, and the memory does not grow. */
TEST(addresses_share_places)
{
    struct guesses guesses;
    char address[40];
    int waiting = 0;
    guesses_init(&guesses, 1);
    for (int i = 0; i < 400; i++) {
        (void)sprintf(address, "10.1.%d.%d:1", i / 256, i % 256);
        guess_wrong(&guesses, address, 100, GUESSES_AT_ONCE);
    }
    for (int i = 0; i < 1000; i++) {
        (void)sprintf(address, "10.2.%d.%d:1", i / 256, i % 256);
        const struct guess guess = guess_from(address, 99);
        waiting += guesses_due_ms(&guesses, &guess, NOW_MS) > NOW_MS;
    }
    assert_in_range(waiting, 30, 200);
    guesses_deinit(&guesses);
}
