/* settlement.h: COMMAND_OPCODE_SETTLE: what a process reports of its waiters, or what the leader decides
 * about those of a process that does not report. It may be lost, repeated or overtaken.
 *
 * Its argument is u8 kind | u64 process id | u64 sequence, and in a report {u8 fate | u64 number of a
 * ticket}*. Numbers are little-endian.
 */
#ifndef SETTLEMENT_H
#define SETTLEMENT_H

#include "waiters.h"

enum settlement_kind {
    /* The process has seen the table up to `sequence`, and claims its offers up to there. */
    SETTLEMENT_REPORT,
    /* Verdicts. They are void if the process has seen `sequence`. Each goes further than the one before. */
    SETTLEMENT_LATE,   /* its waiters come last, and others get their offers */
    SETTLEMENT_ABSENT, /* its waiters are removed, and their offers go back */
    SETTLEMENT_FAILED, /* with put-back, what it has claimed goes back */
    SETTLEMENT_DEAD,   /* all else that it has claimed is forgotten */
    SETTLEMENT_POLLS,  /* no verdict, and of no process: changes follow the head (poll_changes.h) */
};

enum ticket_fate {
    TICKET_OPEN,      /* in no report */
    TICKET_CANCELLED, /* it is removed if it still waits */
    TICKET_CONFIRMED, /* its reply has left */
    TICKET_ABANDONED, /* its reply will never leave: its items go back */
    TICKET_WITHDRAWN, /* the same, known before the item was: a claimed move is undone, too */
    /* Only from nodes of 0.5.0. A later flight of its gateway has resumed it. The next item is
     * TICKET_OPEN, with the number of that flight. */
    TICKET_RESUMED,
};

enum { SETTLEMENT_HEAD_BYTES = 17, SETTLEMENT_TICKET_BYTES = 9 };

/* These write the argument. */
void settlement_begin(struct byte_buffer *bytes, enum settlement_kind kind, uint64_t process_id,
                      uint64_t sequence);
void settlement_add(struct byte_buffer *bytes, enum ticket_fate fate, uint64_t number);

/* `term` is that of its entry. hand_over_serve() follows. Returns how many items were put back. */
uint64_t settlement_apply(struct waiters *waiters, const struct command_context *context, uint64_t term);

/* The gateway has changed its node. Its waiters are removed, and their offers go back. What they have
 * claimed is among its kept replies. */
void settlement_drop_gateway(struct waiters *waiters, const struct command_context *context,
                             uint32_t gateway);

#endif
