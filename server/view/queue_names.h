/* queue_names.h: the setting `queues`, which names keys whose lengths are told.
 *
 * Names are separated by commas, and blanks around them do not count. Each is KEY or DATABASE=KEY. In a key,
 * \xNN stands for that byte, which is not 0.
 */
#ifndef QUEUE_NAMES_H
#define QUEUE_NAMES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { QUEUE_KEY_BYTES_MAX = 1024 };

struct queue_name {
    unsigned database;
    char key[QUEUE_KEY_BYTES_MAX + 1];
};

struct queue_length {
    uint64_t items; /* 0 also if the key is neither a list nor a sorted set */
    bool is_sorted;
};

/* False: `problem` says what is wrong. */
bool queue_names_check(const char *names, char *problem, size_t problem_bytes);
/* True: a name looks like several, or like a part of a list in another form, and `problem` says so. One with
 * \xNN in it never does: who writes that knows the form. */
bool queue_names_find_odd(const char *names, char *problem, size_t problem_bytes);
/* Of names that were checked, or NULL; *names moves on. False: there are no more. */
bool queue_names_next(const char **names, struct queue_name *name);

#endif
