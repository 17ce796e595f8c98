/* serializability.h: could these operations on several keys have happened one after the other, each at one
 * instant between its call and its answer?
 *
 * Each write appends the number of its operation to a key. So a key lists all that have written it, in their
 * order, and what an operation saw of a key says where it stands among them. That leaves nothing to search
 * for. One operation was before another
 *   - if a key lists it earlier;
 *   - if the other saw its number in a key, or it did not see the other's in one that it read;
 *   - if it was answered before the other was called (times that touch count as concurrent);
 *   - if it was sent earlier on the same connection, unless its outcome is unknown.
 * There is an order for all of them exactly if nothing of this goes round in a circle (Adya 1999; Kingsbury
 * and Alvaro 2020 on lists that are appended to). The check takes little more than one look at each.
 *
 * Beside that: what was acknowledged is in all its keys, what was refused in none, what is unknown in all or
 * in none, and nothing is there twice. What an operation had watched is as it was when it wrote; and if it
 * was called off for that, something may have changed.
 *
 * Pure: no input or output, no globals; memory that cannot be had aborts.
 */
#ifndef SERIALIZABILITY_H
#define SERIALIZABILITY_H

#include <stddef.h>
#include <stdint.h>

struct serial_history;

enum serial_outcome {
    SERIAL_DONE,       /* all of it */
    SERIAL_NOTHING,    /* it has written nothing; what it saw counts all the same */
    SERIAL_CALLED_OFF, /* it has written nothing, because something had changed that it watched */
    SERIAL_UNKNOWN,    /* all of it or nothing, at any time after its call */
};

enum { SERIAL_REASON_BYTES = 300 };

struct serial_history *serial_history_create(uint32_t keys_count);
void serial_history_destroy(struct serial_history *history);

/* Returns its number: 1, 2, 3... Connections have small numbers. */
uint32_t serial_history_begin(struct serial_history *history, uint64_t connection, uint64_t now_us);
/* It is to write this key: once. */
void serial_history_writes(struct serial_history *history, uint32_t operation, uint32_t key);
/* It saw these numbers in the key. */
void serial_history_saw(struct serial_history *history, uint32_t operation, uint32_t key,
                        const uint32_t *numbers, size_t count);
/* It was told that with its own number there were so many. */
void serial_history_was_told(struct serial_history *history, uint32_t operation, uint32_t key, size_t count);
/* It is to happen only if nothing has changed of what `watcher` watches: the keys that it saw. */
void serial_history_depends(struct serial_history *history, uint32_t operation, uint32_t watcher);
/* `watcher` has seen its keys after it began to watch them. */
void serial_history_has_watched(struct serial_history *history, uint32_t watcher);
/* Its node was sent a snapshot at that time (0: never). A key that was absent then may count as changed. */
void serial_history_forgot_absent(struct serial_history *history, uint32_t operation, uint64_t at_us);
void serial_history_end(struct serial_history *history, uint32_t operation, enum serial_outcome outcome,
                        uint64_t now_us);

/* The longest list that anybody saw of the key. */
const uint32_t *serial_history_list(const struct serial_history *history, uint32_t key, size_t *count);
/* How much of it this operation saw. */
size_t serial_history_seen(const struct serial_history *history, uint32_t operation, uint32_t key);

/* When all operations have ended, and somebody saw each key after that. NULL: it is possible. Otherwise why
 * not, in `reason`. */
const char *serial_history_check(struct serial_history *history, char reason[SERIAL_REASON_BYTES]);

#endif
