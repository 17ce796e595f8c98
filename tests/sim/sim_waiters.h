/* sim_waiters.h: blocked clients as Redis has them, by plain searches in one array. Each has a model that
 * says what it takes.
 *
 * After each command, whoever has waited longest for a key that has something for it is served, before any
 * other write. Reports and verdicts in the log decide whether that stays out
 * (server/state/waiters/README.md).
 */
#ifndef SIM_WAITERS_H
#define SIM_WAITERS_H

#include "sim_entries.h"

#include "waiters.h"

enum { SIM_WAITER_KEYS_MAX = 4, SIM_WAITER_KEY_BYTES = 16 };

struct sim_waiter {
    const struct sim_waiter_functions *functions;
    void *owner; /* for these */
    uint32_t request;
    char keys[SIM_WAITER_KEYS_MAX][SIM_WAITER_KEY_BYTES]; /* under ONCE, the last one is its token */
    uint32_t keys_count, group;
    bool is_once, is_move;
    bool is_only_in_reply; /* what it takes */
    /* From take(): */
    size_t got; /* the owner's number for it */
    char got_key[SIM_WAITER_KEY_BYTES];
    /* The table's own: */
    uint8_t database;
    uint32_t gateway;
    struct ticket ticket;
    struct ticket_news news;
    enum pop_state state;
    struct wait_rank rank;
    bool is_paused;
    uint64_t taken;      /* 0: it has not joined the table */
    uint64_t joined;     /* the sequence at that time */
    uint64_t seen, late; /* of its process: the same in all its waiters */
    bool is_flushed, is_chosen;
    bool is_back; /* for on_returned(); false: the item of a move had gone on, or was flushed */
    uint8_t fate; /* for which it was chosen */
};

struct sim_waiter_functions {
    bool (*is_due)(void *owner, const struct sim_waiter *waiter, const char *key);
    /* POP_WAITING: there was nothing. POP_CLAIMED: its answer is an error. */
    enum pop_state (*take)(void *owner, struct sim_waiter *waiter);
    /* False: nothing could go back. */
    bool (*put_back)(void *owner, const struct sim_waiter *waiter);
    /* Its node may send the answer now, and ONCE keeps it; that was taken back. */
    void (*on_claimed)(void *owner, const struct sim_waiter *waiter);
    void (*on_returned)(void *owner, const struct sim_waiter *waiter);
};

/* {0} is empty. Waiters in different databases have different keys. */
struct sim_waiters {
    struct sim_waiter *all; /* by rank */
    size_t count, capacity;
    char (*ready)[SIM_WAITER_KEY_BYTES];
    size_t ready_count, ready_capacity;
    bool are_all_ready;
    uint64_t sequence;
};

void sim_waiters_note_change(struct sim_waiters *table, const char *key);
/* Before the models see a command: settlements, gateways that move, flushes and SWAPDB. */
void sim_waiters_follow(struct sim_waiters *table, const struct sim_logged *logged);
/* A blocking command of the log. */
void sim_waiters_pop(struct sim_waiters *table, struct sim_waiter waiter, const struct pop_content *content,
                     const struct sim_logged *logged);
/* After each command of an entry of this term. */
void sim_waiters_serve(struct sim_waiters *table, uint64_t term);
/* A request of this owner for which something is held that its node has not claimed; 0: none. */
uint32_t sim_waiters_find_offer(const struct sim_waiters *table, const void *owner);
void sim_waiters_deinit(struct sim_waiters *table);

#endif
