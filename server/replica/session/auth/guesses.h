/* guesses.h: how many wrong passwords may come from one address.
 *
 * The first GUESSES_AT_ONCE are looked at as they come. Then all passwords from there have to wait until a
 * wrong one is forgotten, which happens GUESSES_PER_SECOND times. Right ones are not counted: whoever knows
 * the password waits once, and a little.
 * - Connections that have not failed yet go first: GUESSES_FOR_NEWCOMERS are kept for them. So somebody who
 *   tries one password after the other on his connection holds up nobody else.
 * - The same wrong password again is no new guess. So a program that has an old one, and comes back with it
 *   all the time, holds up nobody either.
 *
 * The memory is fixed, and is taken with the first wrong password. Addresses share GUESSES_PLACES places, and
 * nobody can foresee with whom. Of IPv6 the first half of an address counts: the other is free to choose.
 */
#ifndef GUESSES_H
#define GUESSES_H

#include <stdbool.h>
#include <stdint.h>

enum {
    GUESSES_AT_ONCE = 20,
    GUESSES_FOR_NEWCOMERS = 5,
    GUESSES_PER_SECOND = 20,
    GUESSES_REMEMBERED = 4, /* wrong passwords of an address */
    GUESSES_PLACES = 4096,
};

struct guesses_place;

struct guesses {
    uint64_t seed;
    struct guesses_place *places; /* NULL: nobody has guessed yet */
};

struct guess {
    const char *address; /* "127.0.0.1:50412", "[::1]:50412" */
    bool has_failed;     /* the same connection, before */
    uint64_t credential; /* a hash of name and password */
};

void guesses_init(struct guesses *guesses, uint64_t seed);
void guesses_deinit(struct guesses *guesses);

/* From when on the password may be looked at, as far as one can tell now; not after `now_ms`: at once. */
uint64_t guesses_due_ms(const struct guesses *guesses, const struct guess *guess, uint64_t now_ms);
/* It is looked at now, and counts as a wrong one until it turns out to be right. */
void guesses_add(struct guesses *guesses, const struct guess *guess, uint64_t now_ms);
void guesses_take_back(struct guesses *guesses, const struct guess *guess);

#endif
