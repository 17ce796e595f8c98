/* waiters.h: the blocking pops of the whole cluster that are not over, with the items that are held for them.
 *
 * The table is a part of the replicated state: only applying an entry changes it, but for the fields that say
 * otherwise. This file keeps it consistent. README.md says what it means.
 */
#ifndef WAITERS_H
#define WAITERS_H

#include "gateway_table.h"
#include "ready_keys.h"

enum {
    WAITERS_BYTES_MAX = 512 << 20, /* of commands and replies. Beyond that, nobody else is taken or served */
    WAITERS_PLACE_BYTES = 160,     /* that each key of a command takes in the lines */
};

enum { WAITER_HAS_EXPIRED = 1 }; /* as its expiry: its items were claimed because they could not go back */

/* On-disk numbers. */
enum pop_state {
    POP_WAITING, /* it stands in its lines */
    POP_OFFERED, /* items were taken for it. Its node must not send them yet, so they can be taken back */
    POP_CLAIMED, /* its node may have sent the reply */
    POP_STATES,
};

/* waiters_check() asserts what the comments say. */
struct pop_waiter {
    /* First. It has places exactly in POP_WAITING. */
    struct line_member member;
    struct pop_process *process;
    enum pop_state state; /* an offer may wait again; POP_CLAIMED is final */
    uint64_t taken;       /* the table's sequence when it came, or got its reply */
    /* Empty exactly in POP_WAITING. In its client's protocol; of ONCE, REPLY_PROTOCOL_KEPT until it is
     * claimed. */
    struct byte_buffer reply;
    bool is_in_doubt; /* it is claimed, and its items go back if its node fails */
    /* Nothing of it goes back: its database was flushed since, or its reply only takes room. */
    bool is_flushed;
    bool has_rank;      /* in its ticket. Otherwise the next two are 0 */
    bool is_paused;     /* its client may be between two polls. So it is removed instead of being served */
    uint64_t expiry_ms; /* of the key from which its items were taken; 0: none */
    TAILQ_ENTRY(pop_waiter) of_offers;
    struct hash_link by_token;     /* of an offer with ONCE; else its hash is 0 */
    struct hash_link by_key;       /* if its items were taken with an expiry; else the same */
    uint64_t draft;                /* not replicated: it was served on this draft (hand_over.h) */
    struct {                       /* not replicated: what the leader knows of its polls (poll_changes.h) */
        uint64_t serial;           /* of the last message about it */
        struct byte_buffer change; /* empty: the log has it. Otherwise it is in the list `deferred` */
        TAILQ_ENTRY(pop_waiter) link;
    } deferred;
    uint8_t encoded[]; /* its COMMAND_OPCODE_POP */
};

/* A process of a node. It is in the table while it has waiters. */
struct pop_process {
    uint64_t id, node_id;
    uint64_t seen; /* it has claimed its offers up to this sequence */
    uint64_t late; /* until it has seen this sequence, the waiters of others go first */
    uint32_t counts[POP_STATES], in_doubt_count; /* of its waiters */
    uint64_t reply_bytes;                        /* ... */
    TAILQ_HEAD(pop_offers, pop_waiter) offers;   /* those in POP_OFFERED, by `taken` */
    TAILQ_ENTRY(pop_process) of_all;
    /* Not replicated: what the leader notes (late_nodes.c). */
    struct process_watch {
        uint64_t term, alive_ms, connected_ms;
        uint64_t offer, offer_ms; /* the oldest offer that it has not seen, and since when */
        uint64_t verdict_ms;      /* when a verdict was proposed that is not applied yet; 0: there is none */
    } watch;
    bool owes_polls; /* not replicated: a new leader has not heard of its polls (deferred_polls.c) */
};

struct waiters {
    bool is_serving; /* the changes that are made now are pops for them */
    struct waiting_lines lines;
    TAILQ_HEAD(, pop_process) processes;
    uint64_t sequence;              /* counts what happens to waiters; none in the table is higher */
    uint64_t bytes;                 /* of the waiters, as the row has them */
    uint64_t command_bytes;         /* of their commands, with their places */
    uint64_t bytes_max;             /* WAITERS_BYTES_MAX; tests lower it */
    struct gateway_table *gateways; /* keeps the claimed replies of marked pops */
                                    /* Not replicated: */
    struct hash_chains offers_by_token, expiring_by_key;
    TAILQ_HEAD(, pop_waiter) deferred;
    struct ready_keys ready; /* empty between two commands */
    uint64_t recoveries;     /* how often a prompt waiter may have come to stand before late ones */
    bool has_changed;        /* since the row was written */
    uint64_t look_ms;        /* when the leader has looked at the processes last */
    /* A waiter was claimed, waits again, or may be gone. It must not use the map, nor change the table. */
    void (*note_ticket)(struct replica *listener, struct ticket ticket);
    bool asks_again; /* within that call: it is gone because it was paused, or its reply would be too large */
    struct replica *listener;
};

enum { WAITER_HEAD_BYTES = 21, WAITER_TAIL_BYTES = 17 }; /* in the row */

#define FOR_EACH_WAITER(waiter, waiters)                                                                     \
    for (struct pop_waiter *waiter = (struct pop_waiter *)TAILQ_FIRST(&(waiters)->lines.all);                \
         waiter != NULL; waiter = (struct pop_waiter *)TAILQ_NEXT(&waiter->member, of_all))

#define FOR_EACH_PROCESS(process, waiters)                                                                   \
    for (struct pop_process *process = TAILQ_FIRST(&(waiters)->processes); process != NULL;                  \
         process = TAILQ_NEXT(process, of_all))

void waiters_init(struct waiters *waiters, uint64_t seed);
/* Frees all, and tells nobody. The table is empty then. */
void waiters_clear(struct waiters *waiters);

/* Asserts what this file says. It looks at each waiter, so it is for tests and the simulator. */
void waiters_check(const struct waiters *waiters);
/* In the row. */
uint64_t waiters_bytes_of(const struct pop_waiter *waiter);

/* In `command_bytes`. */
uint64_t waiters_command_bytes_of(const struct pop_waiter *waiter);

/* Both: NULL if there is none. */
struct pop_waiter *waiters_find(const struct waiters *waiters, struct ticket ticket);
struct pop_process *waiters_find_process(const struct waiters *waiters, uint64_t id);
/* The oldest offer with the token of this ONCE, unless it was flushed. NULL: there is none. */
struct pop_waiter *waiters_find_offer(const struct waiters *waiters, const struct pop_content *retry);
/* Its command. pop_ticket_end() follows. */
void waiters_read(const struct pop_waiter *waiter, struct pop_content *content);

static inline bool waiters_are_in_line(const struct waiters *waiters)
{
    return waiters->lines.by_key.count > 0;
}

static inline bool waiters_are_late(const struct pop_process *process)
{
    return process->seen < process->late;
}

/* It may get another reply, of any size. `process` may be NULL. `room_bytes`: as in a ticket. */
static inline bool waiters_have_room(const struct pop_process *process, uint64_t room_bytes)
{
    return process == NULL || room_bytes == 0 || process->reply_bytes < room_bytes;
}

struct pop_process *waiters_add_process(struct waiters *waiters, uint64_t id, uint64_t node_id);
/* `content` is that of `call`. waiters_set_state() follows. */
struct pop_waiter *waiters_add(struct waiters *waiters, const struct command_call *call,
                               const struct pop_content *content);
/* `reply` is moved into the waiter; NULL: it keeps its own, unless it waits again. */
void waiters_set_state(struct waiters *waiters, struct pop_waiter *waiter, const struct pop_content *content,
                       enum pop_state state, struct byte_buffer *reply);
/* It waits, and moves to this place in its lines. */
void waiters_set_rank(struct waiters *waiters, struct pop_waiter *waiter, struct wait_rank rank);
void waiters_drop_deferred(struct waiters *waiters, struct pop_waiter *waiter);
/* Items that were taken from this key while it had an expiry get its new one. */
void waiters_note_expiry(struct waiters *waiters, uint8_t database, const struct argument *key,
                         uint64_t expiry_ms);
/* The databases from `first` to `last` were flushed. */
void waiters_note_flush(struct waiters *waiters, uint8_t first, uint8_t last);
/* Frees it, and its process with its last waiter. */
void waiters_remove(struct waiters *waiters, struct pop_waiter *waiter);

#endif
