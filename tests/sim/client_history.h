/* client_history.h: can clients have seen what they saw? What they were told is held against the log.
 *
 * The entries that were committed are carried out once more, one command after the other, on a model of the
 * data (data_model.h). The log comes from kvd itself. So it is not believed but compared:
 *   - Every write that was answered stands in the log, in a place of its own, word for word. It was committed
 *     after it was asked and before it was answered, and its answer is that of the model.
 *   - What else is in the log are writes of unknown outcome, each at most once. What was refused is not
 *     there.
 *   - A read has seen what the model has at one place: after all that was committed when it was asked, and
 *     before what was not when it was answered. All its keys are seen at once.
 *   - A write of a collection that was answered and stands nowhere in the log is a read: at its place the
 *     model gives that answer, and changes nothing.
 *   - The commands of a transaction or a script have one place together. Of a script the log has the writes.
 *   - A command of a gateway that has moved on to another node does nothing.
 *   - What was asked on one connection happened in that order.
 * So there is an order of all commands that explains them, each between its call and its answer
 * (linearizability: Herlihy and Wing 1990), and nothing has to be searched for.
 *
 * Pure: no input or output, no globals; memory that cannot be had aborts.
 */
#ifndef CLIENT_HISTORY_H
#define CLIENT_HISTORY_H

#include "sim_witness.h"

#include "data_model.h"

struct client_history;

/* A time of the world, and the last entry that was known to be committed. */
struct client_history_moment {
    uint64_t time_us, committed;
};

enum { CLIENT_HISTORY_DATABASES = 4 }; /* what happens in higher ones is not looked at */
enum { CLIENT_HISTORY_REASON_BYTES = 1000, CLIENT_HISTORY_STEPS_MAX = 4 };

struct client_history *client_history_create(data_window_function *window, const void *context);
void client_history_destroy(struct client_history *history);

/* ---- what clients see ---- */

/* The name is the first argument. Returns the number of the command: 1, 2, 3... Connections have small
 * numbers. */
size_t client_history_ask(struct client_history *history, uint64_t client, uint64_t connection,
                          const struct argument *arguments, uint32_t count, struct client_history_moment now);
/* The same for a transaction or a script whose answer is an array with those of its steps. */
size_t client_history_ask_steps(struct client_history *history, uint64_t client, uint64_t connection,
                                bool is_script, struct client_history_moment now);
/* For this database, and not for number 0. Before any step is added. */
void client_history_select(struct client_history *history, size_t command, uint8_t database);
/* A write, or a read of a collection. */
void client_history_add_step(struct client_history *history, size_t command, const struct argument *arguments,
                             uint32_t count);
void client_history_answer(struct client_history *history, size_t command, const struct answer *answer,
                           struct client_history_moment now);
/* For each that was answered: where to look for it in the log. */
void client_history_place(struct client_history *history, size_t command, struct sim_place place);
/* It may have happened, or may still. A command of which nothing is said has certainly not. */
void client_history_unknown(struct client_history *history, size_t command);
/* Some answered read gets an answer that nobody ever wrote. */
void client_history_alter(struct client_history *history);

/* ---- what the log has ---- */

/* When all have their answers. All three return NULL, or what cannot be: valid as long as the history. */
const char *client_history_begin(struct client_history *history);
/* One entry after the other, from the first one on. `payload`: of an entry of commands; else NULL. */
const char *client_history_commit(struct client_history *history, uint64_t index, const uint8_t *payload,
                                  size_t size);
const char *client_history_end(struct client_history *history);

#endif
