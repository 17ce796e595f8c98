/* sim_ledger.h: transactions and scripts on several keys, t0 to t7, and what their answers show.
 *
 * Whoever writes such a key appends the number of its operation: with APPEND, with a script that reads and
 * sets, or by reading, and setting what was read if it has not changed since (WATCH). So all of it is decided
 * at the end by serializability.h. There is none of it in runs with FLUSHALL, and no SWAPDB in runs that have
 * it. Each database has such keys. Transactions and scripts may select another one than their connection has.
 */
#ifndef SIM_LEDGER_H
#define SIM_LEDGER_H

#include "answer.h"
#include "serializability.h"
#include "sim.h"

enum { SIM_LEDGER_KEYS_MAX = 8 };

struct sim_draft;
struct sim_command;

/* What the answer says. */
enum sim_ledger_form {
    SIM_LEDGER_ONE,     /* it is about the one key */
    SIM_LEDGER_EACH,    /* an array: one for each key */
    SIM_LEDGER_WATCHED, /* the same; and the keys are watched from now on */
    SIM_LEDGER_ALL,     /* an array with one OK for all keys */
    SIM_LEDGER_IF_EVEN, /* for each key; it has written only if the first one had an even number of writers */
    SIM_LEDGER_STOPPED, /* an error: the script ran for too long, and has done nothing */
    SIM_LEDGER_REFUSED, /* an error: a command of the transaction is wrong, so nothing is done */
};

/* Part of a command. */
struct sim_transaction {
    uint32_t operation; /* its number; 0: the command is of another kind */
    enum sim_ledger_form form;
    bool selects; /* the database of its keys, as its first step, and the connection's as its last one */
    uint32_t count, keys[SIM_LEDGER_KEYS_MAX]; /* those of all databases are numbered */
};

void sim_ledger_create(struct sim *sim);
void sim_ledger_destroy(struct sim *sim);
bool sim_ledger_is_used(const struct sim *sim);
/* There may be more such commands. */
bool sim_ledger_is_open(const struct sim *sim);

/* The connection watches keys: its next EXEC has to be one of these. */
bool sim_ledger_watches(struct sim_draft *draft);
/* Makes one up. */
void sim_ledger_make(struct sim_draft *draft, bool reads, bool only_reads_of_keys);
/* One that reads all keys. */
void sim_ledger_make_last(struct sim_draft *draft);

/* Those with a transaction only; others are left alone. */
void sim_ledger_answer(struct sim *sim, const struct sim_command *command, const struct answer *answer);
void sim_ledger_end(struct sim *sim, const struct sim_command *command, enum serial_outcome outcome);

/* Fails the run if no order explains what clients saw. */
void sim_ledger_check(struct sim *sim);

#endif
