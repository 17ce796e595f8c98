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

enum { QUEUE_KEY_BYTES_MAX = 1024, QUEUE_GROUPS_MAX = 100, QUEUE_GROUP_NAME_BYTES_MAX = 256 };

struct queue_name {
    unsigned database;
    char key[QUEUE_KEY_BYTES_MAX + 1];
};

struct queue_group {
    char name[QUEUE_GROUP_NAME_BYTES_MAX]; /* any bytes */
    size_t name_size;
    uint64_t lag;
    uint64_t pending;
    uint64_t idle_ms; /* of the pending entry that was delivered longest ago */
};

#define QUEUE_TYPE_DAMAGED "damaged" /* its length is not known */

struct queue_state {
    const char *type; /* as TYPE answers, or QUEUE_TYPE_DAMAGED */
    uint64_t length;  /* of a list or sorted set; of a stream, the largest lag of `groups`; else 0 */
    size_t groups_count;
    struct queue_group groups[QUEUE_GROUPS_MAX]; /* the first ones, without those whose names are too long */
};

/* False: `problem` says what is wrong. */
bool queue_names_check(const char *names, char *problem, size_t problem_bytes);
/* True: a name looks like several, or like a part of a list in another form, and `problem` says so. One with
 * \xNN in it never does: who writes that knows the form. */
bool queue_names_find_odd(const char *names, char *problem, size_t problem_bytes);
/* Of names that were checked, or NULL; *names moves on. False: there are no more. */
bool queue_names_next(const char **names, struct queue_name *name);

#endif
