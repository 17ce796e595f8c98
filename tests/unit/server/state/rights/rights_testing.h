/* rights_testing.h: users made of a line of rules, for the tests of server/state/rights/. Words are separated
 * by '/', which none of them has. */
#ifndef RIGHTS_TESTING_H
#define RIGHTS_TESTING_H

#include "rights_check.h"
#include "user.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

enum { RIGHTS_TESTING_WORDS_MAX = 64 };

struct rights_words {
    struct argument items[RIGHTS_TESTING_WORDS_MAX];
    uint32_t count;
};

/* Views into the line. */
struct rights_words rights_split(const char *line);
struct argument rights_text(const char *text);
/* The hash of a password; valid until the fourth call after this one. */
struct argument rights_hash(const char *password);

/* A new user with these rules; they have to be right. */
struct user *rights_user(const char *rules);
/* What such a user's rules are told as, or the error; valid until the next call. */
const char *rights_told(const char *rules);

/* "yes", or what rights_check() refused: "command get", "key app:1"; valid until the next call. */
const char *rights_ask(const struct user *user, const char *command);

#endif
